//! Forms whose voter list or turnout is known only as a total.

use alloc::vec::Vec;

use proptest::prelude::*;

use crate::flag::Flag;
use crate::form::{Field, Form, LONE_TOTAL_LEVEL};
use crate::outcome::Refusal;
use crate::repair::repairs;
use crate::rules::check;
use crate::sample::to_lone_totals;
use crate::station::{Station, Submission};

use super::fixtures::{self, whole_form};
use super::strategies::{form, wild_form};
use super::world::{
    ADMIN, FIRST, OFFICER, READERS, at_level, correction_of, ppwp, region, report_of, review_of, whole,
};

fn reduced(form: &Form, parts: u64) -> Form {
    let mut form = form.clone();
    to_lone_totals(&mut form, parts);
    form
}

fn submission(parts: u64) -> Submission {
    Submission { form: reduced(&whole_form(), parts), ..whole() }
}

#[test]
fn lone_totals_require_feature_level_10() {
    let mut world = at_level(LONE_TOTAL_LEVEL - 1);
    world.accept(ADMIN, report_of(FIRST, whole()));
    for parts in 1..4 {
        let steps = [
            (ADMIN, report_of(FIRST, submission(parts))),
            (ADMIN, correction_of(FIRST, 1, submission(parts))),
            (READERS[0], review_of(FIRST, 1, submission(parts).form)),
        ];
        for (principal, command) in steps {
            assert_eq!(world.refusal(principal, command), Refusal::LevelTooLow { level: 9 });
        }
    }
}

#[test]
fn lone_totals_are_summed_and_leave_the_form_partial() {
    let mut world = at_level(LONE_TOTAL_LEVEL);
    assert!(matches!(world.refusal(OFFICER, report_of(FIRST, submission(1))), Refusal::InvalidForm(_)));
    world.accept(ADMIN, report_of(FIRST, submission(3)));
    assert_eq!(world.tally(FIRST).flags, []);
    let sums = world.model.aggregate(ppwp(), region("0")).unwrap();
    assert_eq!([sums.totals.registered, sums.totals.turnout, sums.partial], [293, 253, 1]);
    world.accept(OFFICER, correction_of(FIRST, 1, whole()));
    let sums = world.model.aggregate(ppwp(), region("0")).unwrap();
    assert_eq!([sums.totals.registered, sums.totals.turnout, sums.partial], [293, 253, 0]);
}

#[test]
fn misread_lone_total_gets_a_repair() {
    let form = Form { turnout_total: Some(258), ..reduced(&whole_form(), 3) };
    let found = repairs(&form, &fixtures::contest(), &fixtures::station());
    let boxes: Vec<_> = found.into_iter().map(|repair| repair.boxes).collect();
    assert_eq!(boxes, [[(Field::TURNOUT_TOTAL, 253)]]);
}

proptest! {
    /// So an unknown box neither raises a flag, nor hides one that the known boxes justify.
    #[test]
    fn lone_totals_keep_exactly_the_flags_of_known_boxes(
        whole in prop_oneof![form(), wild_form()],
        parts in 1_u64..4,
        registered in proptest::option::of(0_u32..400),
    ) {
        let form = reduced(&whole, parts);
        let known: Vec<Field> = form.boxes().map(|(field, _)| field).collect();
        prop_assert!(known.is_sorted_by(|left, right| left < right));
        prop_assert!(form.boxes().all(|one| whole.boxes().any(|other| one == other)));
        let station = Station { registered, ..fixtures::station() };
        let [flags, whole_flags] = [&form, &whole].map(|form| check(form, &fixtures::contest(), &station));
        for flag in &flags {
            prop_assert!(flag.fields.iter().all(|field| known.contains(field)), "{:?}", flag);
            let covers = |other: &Flag| {
                (other.rule, other.severity) == (flag.rule, flag.severity)
                    && flag.fields.iter().all(|field| other.fields.contains(field))
            };
            // R21 also holds a form whose only counts above zero were in the boxes that it has lost.
            let is_empty = form.boxes().all(|(_, count)| count == 0);
            prop_assert!(is_empty || whole_flags.iter().any(covers), "{:?}", flag);
        }
        for flag in whole_flags.iter().filter(|flag| flag.fields.iter().all(|field| known.contains(field))) {
            prop_assert!(flags.iter().any(|other| other.rule == flag.rule), "{:?}", flag);
        }
    }
}
