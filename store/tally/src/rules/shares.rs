//! R22, R23, R24: unusual percentages of votes or turnout that deserve a check. These flags do not mean that a form is
//! wrong.

use crate::amendment::AMENDMENTS_LEVEL;
use crate::flag::Severity;
use crate::form::Field;

use super::identities::vote_fields;
use super::input::{Finding, RuleInput, finding};

/// R22 flags a unanimous result only if the form has at least this many votes.
const VOTES_MIN: u64 = 50;

/// R22: one option has all the votes, and there are at least fifty votes.
pub(super) fn one_option_has_all(input: &RuleInput<'_>) -> Option<Finding> {
    let sum = input.form.votes_sum();
    if sum < VOTES_MIN || input.form.votes.len() < 2 {
        return None;
    }
    let all = vote_fields(input.form).zip(&input.form.votes).filter(|(_, votes)| u64::from(**votes) == sum);
    finding(Severity::Note, all.map(|(field, _)| field))
}

/// R23: adds a note if turnout is below 30 % of the voter list, or is 100 % or more.
pub(super) fn turnout_is_usual(input: &RuleInput<'_>) -> Option<Finding> {
    let voted = u64::from(input.form.voted()?);
    let voter_list = u64::from(input.form.voter_list()?);
    let rare = voted >= voter_list || voted * 10 < voter_list * 3;
    // Skip an empty voter list, because its turnout percentage is undefined. A form with only zeros is therefore
    // skipped too; R21 flags it.
    let rare = rare && voter_list > 0 && (voted > 0 || input.circumstances.level >= AMENDMENTS_LEVEL);
    if rare { finding(Severity::Note, [Field::REGISTERED_TOTAL, Field::TURNOUT_TOTAL]) } else { None }
}

/// R24: more than 10 % of the votes are invalid, or special voters exceed 10 % of the voter list.
pub(super) fn invalid_and_special_are_few(input: &RuleInput<'_>) -> Option<Finding> {
    let more_than_a_tenth = |part: u32, whole: u32| u64::from(part) * 10 > u64::from(whole);
    let form = input.form;
    let invalid =
        form.invalid.zip(form.total).is_some_and(|(invalid, total)| more_than_a_tenth(invalid, total));
    let invalid = invalid.then_some([Field::INVALID, Field::TOTAL]);
    let special = form.turnout.zip(form.voter_list()).is_some_and(|(turnout, voter_list)| {
        voter_list > 0 && more_than_a_tenth(turnout.dpk.total, voter_list)
    });
    let special = special.then_some([Field::REGISTERED_TOTAL, Field::TURNOUT_DPK_TOTAL]);
    finding(Severity::Note, invalid.into_iter().chain(special).flatten())
}

#[cfg(test)]
mod tests {
    use crate::rules::Severity::Note;
    use crate::tests::fixtures::{flags, flags_of, whole_form};

    #[test]
    fn r22_flags_all_votes_for_one_option() {
        let mut form = whole_form();
        let sum = form.votes_sum();
        form.votes = [0, u32::try_from(sum).unwrap(), 0].into();
        assert_eq!(flags_of(&form), [(22, Note, [257].into())]);
        let few = |votes: u32| {
            let form = crate::form::Form { votes: [votes, 0, 0].into(), ..crate::form::Form::default() };
            flags_of(&form)
        };
        assert_eq!((few(49).len(), few(50).len()), (0, 1));
    }

    #[test]
    fn r23_flags_full_or_very_low_turnout() {
        // Station 1101102012002: turnout is 233, including 2 special voters, with 233 on the voter list.
        let row = [190, 40, 3, 233, 116, 117, 231, 115, 116, 0, 0, 0, 2, 1, 1, 233, 116, 117, 233, 0, 233];
        assert_eq!(flags(row), [(23, Note, [2, 14].into())]);
        let row = [60, 9, 0, 233, 116, 117, 69, 34, 35, 0, 0, 0, 0, 0, 0, 69, 34, 35, 69, 0, 69];
        assert_eq!(flags(row), [(23, Note, [2, 14].into())]);
        let row = [61, 9, 0, 233, 116, 117, 70, 35, 35, 0, 0, 0, 0, 0, 0, 70, 35, 35, 70, 0, 70];
        assert_eq!(flags(row), []);
    }

    #[test]
    fn r24_flags_many_invalid_votes_or_special_voters() {
        let row = [150, 20, 10, 233, 116, 117, 201, 100, 101, 0, 0, 0, 0, 0, 0, 201, 100, 101, 180, 21, 201];
        assert_eq!(flags(row), [(24, Note, [23, 24].into())]);
        let row = [150, 20, 10, 233, 116, 117, 157, 78, 79, 0, 0, 0, 24, 12, 12, 181, 90, 91, 180, 1, 181];
        assert_eq!(flags(row), [(24, Note, [2, 11].into())]);
    }
}
