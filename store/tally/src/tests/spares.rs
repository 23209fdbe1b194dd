//! The spare ballot papers of a regional election (Pilkada).

use crate::amendment::Amendment;
use crate::command::Command;
use crate::contest::{Contest, SPARES_LEVEL};
use crate::form::Form;
use crate::ids::ContestId;
use crate::outcome::Outcome;
use crate::row::{Row, RowKey};
use crate::rules::check;
use crate::sample::{self, World};

use super::fixtures;
use super::world::{ADMIN, at_level};

fn of_kind(kind: &str) -> Contest {
    Contest { id: ContestId::parse("daerah").unwrap(), kind: kind.into(), ..sample::contest() }
}

/// The largest total that R15 allows at a station with 410 listed voters, on a form without part II.
fn total_max(world: &World) -> u32 {
    let Some(Row::Contest(contest)) = world.model.rows().get(&RowKey::Contest(of_kind("").id)) else {
        panic!("no contest")
    };
    let passes = |total: &u32| {
        let votes = [*total, 0, 0].into();
        let form = Form { registered_total: Some(410), total: Some(*total), votes, ..Form::default() };
        check(&form, contest, &fixtures::station()).iter().all(|flag| flag.rule.number() != 15)
    };
    (410..450).take_while(passes).last().unwrap()
}

#[test]
fn r15_allows_two_and_a_half_percent_only_in_a_regional_election() {
    // The spares are 8.2 or 10.25 papers, rounded up.
    for (kind, total) in [("pkwkk", 421), ("pkwkp", 421), ("pdpd", 419)] {
        let mut world = at_level(SPARES_LEVEL);
        world.accept(ADMIN, Command::DefineContest(of_kind(kind)));
        assert_eq!(total_max(&world), total, "{kind}");
        let again = world.accept(ADMIN, Command::DefineContest(of_kind(kind)));
        assert_eq!(again, Outcome::Defined { created: 0, changed: 0, unchanged: 1 });
    }
}

#[test]
fn contest_from_an_earlier_level_keeps_its_spares_until_its_kind_changes() {
    let mut world = at_level(SPARES_LEVEL - 1);
    world.accept(ADMIN, Command::DefineContest(of_kind("pkwkk")));
    world.accept(crate::principal::Principal::Operator, Command::RaiseLevel { level: SPARES_LEVEL });
    world.accept(ADMIN, Command::DefineContest(of_kind("pkwkk")));
    let correct = |contest| sample::amend(Amendment::CorrectContest(contest));
    world.accept(ADMIN, correct(Contest { name: "Wali Kota".into(), ..of_kind("pkwkk") }));
    assert_eq!(total_max(&world), 419);
    world.accept(ADMIN, correct(of_kind("pkwkp")));
    assert_eq!(total_max(&world), 421);
}
