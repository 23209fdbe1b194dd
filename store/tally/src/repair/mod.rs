//! Proposes likely repairs for a form whose sums do not add up: R19 (misread) and R20 (swapped).
//!
//! Invariant: a repair undoes one reading or typing error, fixes at least one broken sum and breaks none. It is only
//! proposed, never applied, because it may be wrong. Some forms of February 2024 had exactly one possible one-digit
//! repair. For 9 % of those forms, the repair contradicted the paper.

mod digits;
mod edits;

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::cmp::Reverse;

use crate::contest::Contest;
use crate::flag::{Flag, RuleId, RuleSet, Severity};
use crate::form::{Field, Form};
use crate::rules::{self};
use crate::station::Station;

pub use edits::Slip;

/// Maximum number of proposed repairs. A longer list would not help the reader.
pub const REPAIRS_MAX: usize = 20;
/// The rules whose violations a repair can fix: R07 to R13, which check sums.
const SUMS: core::ops::RangeInclusive<u8> = 7..=13;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Repair {
    /// Boxes with their proposed values.
    pub boxes: Vec<(Field, u32)>,
    /// The reading or typing error that this repair would undo.
    pub slip: Slip,
    /// The broken rules that it fixes, by number.
    pub rules: Vec<RuleId>,
}

/// Returns at most [`REPAIRS_MAX`] repairs, likeliest first. They are sorted by how many sums they fix, then by how
/// common the error is, then by box. How common a misreading is depends on the two digits that were confused.
pub fn repairs(form: &Form, contest: &Contest, station: &Station) -> Vec<Repair> {
    // A flag with severity `Note` is no reason to doubt the numbers.
    let is_serious = |flag: &&Flag| flag.severity > Severity::Note;
    let broken = |flags: &[Flag]| flags.iter().filter(is_serious).map(|flag| flag.rule).collect::<RuleSet>();
    let mut flags = rules::check(form, contest, station);
    let before = broken(&flags);
    // A place is a broken rule together with one box that its flag names. Comparing rules alone is not enough: an edit
    // could break a second row or column under a rule that is already broken, and the set of rules would not change.
    let places = |flags: &[Flag]| -> BTreeSet<(RuleId, Field)> {
        flags
            .iter()
            .filter(is_serious)
            .flat_map(|flag| flag.fields.iter().map(|field| (flag.rule, *field)))
            .collect()
    };
    let places_before = places(&flags);
    flags.retain(|flag| SUMS.contains(&flag.rule.number()));
    let sums: Vec<RuleId> = flags.iter().map(|flag| flag.rule).collect();
    let named: BTreeSet<Field> = flags.into_iter().flat_map(|flag| flag.fields).collect();
    if sums.is_empty() {
        return Vec::new();
    }
    let mut found: Vec<(u32, Repair)> = Vec::new();
    for edit in edits::edits(form, &named, station.kind.count_max()) {
        let Some(changed) = edit.apply(form) else { continue };
        let flags = rules::check(&changed, contest, station);
        let after = broken(&flags);
        // Skip an edit that breaks another rule, or that breaks the same rule in another row or column.
        if after.0 & !before.0 != 0 || !places(&flags).is_subset(&places_before) {
            continue;
        }
        let held: Vec<RuleId> = sums.iter().copied().filter(|rule| !after.contains(*rule)).collect();
        if !held.is_empty() {
            found.push((edit.weight, Repair { boxes: edit.boxes, slip: edit.slip, rules: held }));
        }
    }
    found.sort_by_cached_key(|(weight, repair)| {
        (Reverse((repair.rules.len(), *weight)), repair.boxes.first().copied())
    });
    found.into_iter().map(|(_, repair)| repair).take(REPAIRS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use alloc::vec;

    use super::*;
    use crate::tests::fixtures::{contest, station, whole_form};

    /// A form in which only the options' votes and the number of valid votes are known.
    fn counted(votes: [u32; 3], valid: u32) -> Form {
        Form { votes: votes.into(), valid: Some(valid), ..Form::default() }
    }

    fn proposed(form: &Form) -> Vec<(Vec<(u16, u32)>, Slip)> {
        let plain = |repair: Repair| {
            (repair.boxes.iter().map(|(field, count)| (field.0, *count)).collect(), repair.slip)
        };
        repairs(form, &contest(), &station()).into_iter().map(plain).collect()
    }

    #[test]
    fn consistent_form_needs_no_repair() {
        assert_eq!(proposed(&whole_form()), vec![]);
    }

    #[test]
    fn repair_removes_extra_digit() {
        // Station 3175091001100: 97 was misread as 897.
        let found = proposed(&counted([897, 106, 27], 230));
        assert_eq!(found.first(), Some(&(vec![(Field::VOTES, 97)], Slip::ExtraDigit)));
    }

    #[test]
    fn repair_replaces_misread_digit() {
        // Station 1310022008014: 69 was misread as 59.
        let found = proposed(&counted([42, 59, 2], 113));
        let second = Field::VOTES + 1;
        assert!(found.contains(&(vec![(second, 69)], Slip::Misread { read: 5, written: 6 })), "{found:?}");
    }

    #[test]
    fn top_ranked_repair_fixes_the_most_sums() {
        // The number of valid votes is misread, so two sums are wrong (rules R07 and R08). Only a repair of that box
        // fixes both.
        let form = Form { valid: Some(241), ..whole_form() };
        let found = repairs(&form, &contest(), &station());
        let numbers: Vec<u8> = found[0].rules.iter().map(|rule| rule.number()).collect();
        assert_eq!((found[0].boxes.clone(), numbers), (vec![(Field::VALID, 247)], vec![7, 8]));
    }

    #[test]
    fn repair_undoes_swapped_boxes() {
        let mut form = whole_form();
        // Swap the second option's votes with the invalid votes.
        form.invalid = Some(38);
        form.votes[1] = 6;
        let found = proposed(&form);
        let wanted = (vec![(Field::INVALID.0, 6), (Field::VOTES + 1, 38)], Slip::Swapped);
        assert_eq!(found.first(), Some(&wanted));
        let mut form = whole_form();
        let people = form.registered.as_mut().unwrap();
        core::mem::swap(&mut people.male, &mut people.total);
        let found = proposed(&form);
        assert!(found.iter().any(|(_, slip)| *slip == Slip::Swapped), "{found:?}");
    }

    #[test]
    fn misread_turnout_is_repaired_despite_an_unrelated_wrong_sum() {
        // The form has two unrelated errors. The total of disabled voters is wrong on the paper itself. One turnout box
        // is misread, which breaks one row sum and one column sum.
        let mut form = whole_form();
        form.disabled.as_mut().unwrap().total += 1;
        let male = &mut form.turnout.as_mut().unwrap().dpt.male;
        assert_eq!(*male, 118);
        *male = 113;
        let found = repairs(&form, &contest(), &station());
        assert_eq!(found[0].boxes, vec![(Field(3), 118)], "{found:?}");
    }

    #[test]
    fn repair_breaks_no_other_rule() {
        // R08 fails: 247 valid + 9 invalid is 256, but the total is 253. Changing the total would break R09 and R10.
        let form = Form { invalid: Some(9), ..whole_form() };
        let found = repairs(&form, &contest(), &station());
        assert!(!found.is_empty());
        assert!(found.iter().all(|repair| !repair.boxes.iter().any(|(field, _)| *field == Field::TOTAL)));
    }
}
