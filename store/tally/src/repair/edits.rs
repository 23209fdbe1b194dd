//! Generates candidate edits that each undo one reading or typing error.
//!
//! Invariant: each edit targets a sum that does not add up. If the sum determines a box's value, only that value is
//! tried. So the work is linear in the number of boxes, however many options a contest has.

use alloc::collections::BTreeSet;
use alloc::string::ToString as _;
use alloc::vec;
use alloc::vec::Vec;

use super::digits;
use crate::form::{Field, Form, People};

/// A kind of error made when the numbers on paper are entered into the system.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Slip {
    Misread {
        /// The digit that was entered.
        read: u8,
        /// The digit on paper.
        written: u8,
    },
    /// The entered number has a digit that the number on paper lacks.
    ExtraDigit,
    /// The entered number lacks a digit of the number on paper.
    DroppedDigit,
    /// Two boxes have each other's numbers.
    Swapped,
}

/// An edit that undoes one error.
#[derive(Clone, Debug)]
pub(super) struct Edit {
    /// Boxes with their proposed values.
    pub(super) boxes: Vec<(Field, u32)>,
    pub(super) slip: Slip,
    /// Relative frequency of this error.
    pub(super) weight: u32,
}

/// The weight (relative frequency) of one specific extra leading digit. Of 933 wrong numbers, 358 had an extra leading
/// digit. Divided among the digits 1 to 9, that is about 40 each.
const EXTRA_FIRST_DIGIT: u32 = 40;
/// The next three weights are estimates: these errors were seen occasionally but not counted.
const EXTRA_DIGIT: u32 = 5;
const SWAPPED: u32 = 8;
const DROPPED_DIGIT: u32 = 2;

impl Edit {
    /// The form with this edit applied; `None` if the edit refers to a box that the form lacks.
    pub(super) fn apply(&self, form: &Form) -> Option<Form> {
        let mut changed = form.clone();
        for (field, count) in &self.boxes {
            *place(&mut changed, *field)? = *count;
        }
        Some(changed)
    }
}

fn column(people: &mut People, column: u16) -> Option<&mut u32> {
    match column {
        0 => Some(&mut people.male),
        1 => Some(&mut people.female),
        2 => Some(&mut people.total),
        _ => None,
    }
}

/// A mutable reference to a box of the form; `None` if the form lacks that box.
fn place(form: &mut Form, field: Field) -> Option<&mut u32> {
    if let Some(position) = field.option_position() {
        return form.votes.get_mut(position);
    }
    let first = |row: u16| field.0 - row;
    match field.0 {
        2 if form.registered.is_none() => form.registered_total.as_mut(),
        14 if form.turnout.is_none() => form.turnout_total.as_mut(),
        0..=2 => column(form.registered.as_mut()?, first(0)),
        3..=5 => column(&mut form.turnout.as_mut()?.dpt, first(3)),
        6..=8 => column(&mut form.turnout.as_mut()?.dptb, first(6)),
        9..=11 => column(&mut form.turnout.as_mut()?.dpk, first(9)),
        12..=14 => column(&mut form.turnout.as_mut()?.total, first(12)),
        15 => Some(&mut form.ballots.as_mut()?.received),
        16 => Some(&mut form.ballots.as_mut()?.used),
        17 => Some(&mut form.ballots.as_mut()?.returned),
        18 => Some(&mut form.ballots.as_mut()?.unused),
        19..=21 => column(form.disabled.as_mut()?, first(19)),
        22 => form.valid.as_mut(),
        23 => form.invalid.as_mut(),
        24 => form.total.as_mut(),
        _ => None,
    }
}

/// The sum of the options' votes, and the number of valid votes. R07 requires them to be equal.
struct Votes {
    sum: u64,
    valid: Option<u64>,
}

impl Votes {
    /// Whether the options' votes add up to the valid votes (rule R07) if one option changes from `before` to `after`.
    fn fit(&self, before: u32, after: u32) -> bool {
        let sum = self.sum - u64::from(before) + u64::from(after);
        self.valid == Some(sum)
    }
}

/// Generates candidate edits for the boxes in `named`. Each edit undoes one possible copying error. Digit edits that
/// give a value above `count_max` are left out.
pub(super) fn edits(form: &Form, named: &BTreeSet<Field>, count_max: u32) -> Vec<Edit> {
    let votes = Votes { sum: form.votes_sum(), valid: form.valid.map(u64::from) };
    let one_digit = form.boxes().filter(|(field, _)| named.contains(field)).flat_map(|(field, count)| {
        let mut edits = one_digit(field, count);
        // Keep an edit of an option's votes only if it satisfies rule R07. No other sum includes those votes.
        let may_hold = |after: u32| field.option_position().is_none() || votes.fit(count, after);
        edits.retain(|edit| edit.boxes.iter().all(|(_, after)| *after <= count_max && may_hold(*after)));
        edits
    });
    one_digit.chain(swapped_columns(form, named)).chain(swapped_invalid(form, &votes)).collect()
}

fn number(digits: &[u8]) -> u32 {
    // Saturate: inserting a digit can overflow `u32`. The caller drops such an edit, because it exceeds `count_max`.
    digits.iter().fold(0_u32, |sum, digit| sum.saturating_mul(10).saturating_add(u32::from(*digit)))
}

fn one_digit(field: Field, count: u32) -> Vec<Edit> {
    let digits: Vec<u8> = count.to_string().bytes().map(|byte| byte - b'0').collect();
    let mut found = Vec::new();
    let mut add = |digits: &[u8], slip: Slip, weight: u32| {
        // Numbers have no leading zero.
        if digits.len() == 1 || digits.first().is_some_and(|first| *first != 0) {
            found.push(Edit { boxes: vec![(field, number(digits))], slip, weight });
        }
    };
    for (position, read) in digits.iter().copied().enumerate() {
        for written in (0..10).filter(|digit| *digit != read) {
            let mut changed = digits.clone();
            changed[position] = written;
            // Add 1 to the observed count, because a misreading that was never observed is still possible.
            let weight = digits::times(read, written) + 1;
            add(&changed, Slip::Misread { read, written }, weight);
        }
        if digits.len() > 1 {
            let mut changed = digits.clone();
            changed.remove(position);
            let weight = if position == 0 { EXTRA_FIRST_DIGIT } else { EXTRA_DIGIT };
            add(&changed, Slip::ExtraDigit, weight);
        }
    }
    for (position, digit) in (0..=digits.len()).flat_map(|place| (0..10).map(move |digit| (place, digit))) {
        let mut changed = digits.clone();
        changed.insert(position, digit);
        add(&changed, Slip::DroppedDigit, DROPPED_DIGIT);
    }
    // Removing either of two adjacent equal digits gives the same number. Keep only the edit with the higher weight.
    found.sort_by(|one, other| (&one.boxes, other.weight).cmp(&(&other.boxes, one.weight)));
    found.dedup_by(|later, first| later.boxes == first.boxes);
    found
}

fn swapped(one: (Field, u32), other: (Field, u32)) -> Edit {
    Edit { boxes: vec![(one.0, other.1), (other.0, one.1)], slip: Slip::Swapped, weight: SWAPPED }
}

/// Edits that swap two of the three boxes (male, female, total) in a row. At least one of the swapped boxes must be in
/// `named`.
fn swapped_columns(form: &Form, named: &BTreeSet<Field>) -> Vec<Edit> {
    let pairs = form.people_rows().flat_map(|(first, People { male, female, total })| {
        let at = |place: u16| Field(first.0 + place);
        let male = (at(0), male);
        let female = (at(1), female);
        let total = (at(2), total);
        [(male, female), (male, total), (female, total)]
    });
    let concerned = pairs.filter(|(one, other)| named.contains(&one.0) || named.contains(&other.0));
    concerned.filter(|(one, other)| one.1 != other.1).map(|(one, other)| swapped(one, other)).collect()
}

/// Edits that swap the invalid votes with an option's votes. Swaps of two options are not tried: they change no sum.
fn swapped_invalid(form: &Form, votes: &Votes) -> Vec<Edit> {
    let Some(invalid) = form.invalid else { return Vec::new() };
    let options = form.votes.iter().enumerate().filter(|(_, count)| **count != invalid);
    let fitting = options.filter(|(_, count)| votes.fit(**count, invalid));
    let boxes = fitting.filter_map(|(position, count)| Some((Field::votes(position)?, *count)));
    boxes.map(|option| swapped((Field::INVALID, invalid), option)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::fixtures::whole_form;

    #[test]
    fn edit_changes_only_the_targeted_form_field() {
        let form = whole_form();
        for (field, count) in form.boxes() {
            let boxes = vec![(field, count + 1)];
            let changed = Edit { boxes, slip: Slip::ExtraDigit, weight: 1 }.apply(&form).unwrap();
            let differing: Vec<_> =
                form.boxes().zip(changed.boxes()).filter(|(old, new)| old != new).collect();
            assert_eq!(differing, [((field, count), (field, count + 1))]);
        }
        let foreign = Edit { boxes: vec![(Field(99), 1)], slip: Slip::Swapped, weight: 1 };
        assert_eq!(foreign.apply(&form), None);
    }

    #[test]
    fn edits_replace_remove_or_insert_one_digit() {
        let counts: Vec<u32> = one_digit(Field::VALID, 41).iter().map(|edit| edit.boxes[0].1).collect();
        assert!([91, 40, 4, 1, 141, 401, 410].iter().all(|count| counts.contains(count)), "{counts:?}");
        // Only removing the 4 gives the value 1. Replacing the 4 with 0 is skipped, because "01" has a leading zero.
        assert_eq!(counts.iter().filter(|count| **count == 1).count(), 1);
        let zero: Vec<u32> = one_digit(Field::VALID, 0).iter().map(|edit| edit.boxes[0].1).collect();
        assert!(zero.contains(&7) && zero.contains(&10));
    }

    #[test]
    fn repeated_digits_yield_no_duplicate_edits() {
        let mut counts: Vec<u32> = one_digit(Field::VALID, 114).iter().map(|edit| edit.boxes[0].1).collect();
        let all = counts.len();
        counts.dedup();
        assert_eq!(counts.len(), all);
        let edits = one_digit(Field::VALID, 114);
        let fewer = edits.iter().find(|edit| edit.boxes[0].1 == 14).unwrap();
        assert_eq!(fewer.weight, EXTRA_FIRST_DIGIT);
    }

    fn all_named(form: &Form) -> BTreeSet<Field> {
        form.boxes().map(|(field, _)| field).collect()
    }

    #[test]
    fn edit_count_stays_small_with_many_options() {
        let count = |options: usize| {
            let form =
                Form { votes: vec![120; options], valid: Some(7), invalid: Some(9), ..Form::default() };
            edits(&form, &all_named(&form), 999).len()
        };
        // Editing an option's votes cannot fix this sum. So the number of edits does not depend on the options.
        assert_eq!(count(2_000), count(3));
        assert!(count(3) < 100, "{}", count(3));
    }

    #[test]
    fn edited_counts_never_exceed_the_maximum() {
        let form = whole_form();
        let most = |count_max: u32| {
            let edits = edits(&form, &all_named(&form), count_max);
            edits.iter().flat_map(|edit| &edit.boxes).map(|(_, count)| *count).max()
        };
        assert!(most(999).is_some_and(|most| most > 900 && most < 1_000));
        assert!(most(9_999).is_some_and(|most| most > 9_000 && most < 10_000));
    }
}
