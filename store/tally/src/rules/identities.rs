//! R07 to R13: the sums on a form must add up. If a sum is wrong, the officer must either correct the entered numbers
//! or confirm that they match the paper form.

use crate::flag::Severity;
use crate::form::{Field, Form, People};

use super::input::{Finding, RuleInput, finding};

/// R07 puts a form on hold if the sum of the options' votes differs from the valid votes by at least this number. A
/// smaller difference needs a confirmation.
const VOTES_DIFFERENCE_HELD: u64 = 50;

pub(super) fn vote_fields(form: &Form) -> impl Iterator<Item = Field> {
    (0..form.votes.len()).filter_map(Field::votes)
}

/// A row's counts as `[male, female, total]`, which is the order of their boxes.
pub(super) const fn columns(people: People) -> [u32; 3] {
    [people.male, people.female, people.total]
}

/// R07: the votes of all options add up to the number of valid votes.
pub(super) fn votes_sum_to_valid(input: &RuleInput<'_>) -> Option<Finding> {
    let difference = input.form.votes_sum().abs_diff(u64::from(input.form.valid?));
    if difference == 0 {
        return None;
    }
    let held = difference >= VOTES_DIFFERENCE_HELD;
    let severity = if held { Severity::Hold } else { Severity::Confirm };
    finding(severity, vote_fields(input.form).chain([Field::VALID]))
}

/// R08: valid + invalid = total.
pub(super) fn valid_and_invalid_are_total(input: &RuleInput<'_>) -> Option<Finding> {
    let sum = u64::from(input.form.valid?) + u64::from(input.form.invalid?);
    let broken = sum != u64::from(input.form.total?);
    if broken { finding(Severity::Confirm, [Field::VALID, Field::INVALID, Field::TOTAL]) } else { None }
}

/// R09: the total of votes equals the number of voters who voted.
pub(super) fn total_is_turnout(input: &RuleInput<'_>) -> Option<Finding> {
    let broken = input.form.total? != input.form.voted()?;
    if broken { finding(Severity::Confirm, [Field::TURNOUT_TOTAL, Field::TOTAL]) } else { None }
}

/// R10: the total of votes equals the number of ballot papers used.
pub(super) fn total_is_ballots_used(input: &RuleInput<'_>) -> Option<Finding> {
    let broken = input.form.total? != input.form.ballots?.used;
    if broken { finding(Severity::Confirm, [Field::BALLOTS_USED, Field::TOTAL]) } else { None }
}

/// R11: listed, moved and special voters add up to the voters who voted, in each column.
pub(super) fn turnout_rows_sum_to_total(input: &RuleInput<'_>) -> Option<Finding> {
    let turnout = input.form.turnout?;
    let broken = (0_u16..3).filter(|&column| {
        let count = |row: People| u64::from(columns(row)[usize::from(column)]);
        count(turnout.dpt) + count(turnout.dptb) + count(turnout.dpk) != count(turnout.total)
    });
    let fields = broken.flat_map(|column| [3, 6, 9, 12].map(|row: u16| Field(row + column)));
    finding(Severity::Confirm, fields)
}

/// R12: male + female = total, in each of the six rows.
pub(super) fn male_plus_female_is_total(input: &RuleInput<'_>) -> Option<Finding> {
    let broken =
        |people: People| u64::from(people.male) + u64::from(people.female) != u64::from(people.total);
    let rows = input.form.people_rows().filter(|(_, people)| broken(*people));
    finding(Severity::Confirm, rows.flat_map(|(first, _)| (first.0..).take(3).map(Field)))
}

/// R13: for ballot papers, used + returned + unused = received.
pub(super) fn ballots_sum_to_received(input: &RuleInput<'_>) -> Option<Finding> {
    let ballots = input.form.ballots?;
    let parts = [ballots.used, ballots.returned, ballots.unused];
    let broken = parts.into_iter().map(u64::from).sum::<u64>() != u64::from(ballots.received);
    let fields =
        [Field::BALLOTS_RECEIVED, Field::BALLOTS_USED, Field::BALLOTS_RETURNED, Field::BALLOTS_UNUSED];
    if broken { finding(Severity::Confirm, fields) } else { None }
}

#[cfg(test)]
mod tests {
    use crate::form::Ballots;
    use crate::rules::Severity::{Confirm, Hold};
    use crate::tests::fixtures::{published, serious_flags, serious_flags_of, whole_form};

    #[test]
    fn r07_severity_depends_on_the_size_of_the_difference() {
        // Station 1101022018003: the votes add up to 210, but the form has 220 valid votes.
        let row = [203, 4, 3, 231, 107, 124, 222, 103, 119, 0, 0, 0, 2, 1, 1, 224, 104, 120, 220, 4, 224];
        assert_eq!(serious_flags(row), [(7, Confirm, [22, 256, 257, 258].into())]);
        // Station 1101032006002: the votes add up to 131, not 191. The form is put on hold, and no confirmation is
        // requested.
        let row = [25, 55, 51, 203, 101, 102, 192, 94, 98, 0, 0, 0, 2, 1, 1, 194, 95, 99, 191, 3, 194];
        assert_eq!(serious_flags(row), [(7, Hold, [22, 256, 257, 258].into())]);
    }

    #[test]
    fn r07_holds_form_if_vote_sum_is_off_by_fifty_or_more() {
        let severity = |missing: u32| {
            let mut form = whole_form();
            form.votes[0] -= missing;
            serious_flags_of(&form)[0].1
        };
        assert_eq!((severity(49), severity(50)), (Confirm, Hold));
    }

    #[test]
    fn r08_flags_wrong_sum_of_valid_and_invalid() {
        // Station 1102142009002: 202 valid and 16 invalid votes do not add up to the total of 215.
        let row = [103, 96, 3, 239, 112, 127, 215, 109, 106, 0, 0, 0, 0, 0, 0, 215, 109, 106, 202, 16, 215];
        assert_eq!(serious_flags(row), [(8, Confirm, [22, 23, 24].into())]);
    }

    #[test]
    fn r09_flags_fewer_votes_than_voters() {
        // Station 1101012001001: 239 people voted, but the form's total is only 166 votes.
        let row = [144, 19, 2, 284, 139, 145, 236, 110, 126, 1, 0, 1, 2, 2, 0, 239, 112, 127, 165, 1, 166];
        assert_eq!(serious_flags(row), [(9, Confirm, [14, 24].into())]);
    }

    #[test]
    fn r10_flags_total_differing_from_used_ballots() {
        // Station 1101012001003 breaks no rule. Part II of its form (ballot papers) was never published, so the test
        // adds one that satisfies R13.
        let row = [202, 38, 7, 293, 138, 155, 248, 118, 130, 1, 0, 1, 4, 2, 2, 253, 120, 133, 247, 6, 253];
        assert_eq!(serious_flags(row), []);
        let mut form = published(row);
        form.ballots = Some(Ballots { received: 299, used: 254, returned: 0, unused: 45 });
        assert_eq!(serious_flags_of(&form), [(10, Confirm, [16, 24].into())]);
    }

    #[test]
    fn r11_flags_wrong_turnout_column_sum() {
        // Station 1101012001002: the turnout rows sum to 136 women and 117 men, but the total row says 137 and 116.
        let row = [209, 37, 6, 296, 138, 158, 248, 115, 133, 2, 0, 2, 3, 2, 1, 253, 116, 137, 252, 1, 253];
        assert_eq!(serious_flags(row), [(11, Confirm, [3, 4, 6, 7, 9, 10, 12, 13].into())]);
    }

    #[test]
    fn r12_flags_wrong_sum_of_male_and_female() {
        // Station 1101102012001: the 116 men on the voter list were misread as 736.
        let row = [190, 9, 3, 223, 736, 107, 202, 101, 101, 2, 1, 1, 0, 0, 0, 204, 102, 102, 202, 2, 204];
        assert_eq!(serious_flags(row), [(12, Confirm, [0, 1, 2].into())]);
        let mut form = whole_form();
        form.disabled.as_mut().unwrap().total += 1;
        assert_eq!(serious_flags_of(&form), [(12, Confirm, [19, 20, 21].into())]);
    }

    #[test]
    fn r13_flags_wrong_ballot_sum() {
        // Station 1101012001003. Part II (ballot papers) below accounts for only 298 of the 299 papers received.
        let row = [202, 38, 7, 293, 138, 155, 248, 118, 130, 1, 0, 1, 4, 2, 2, 253, 120, 133, 247, 6, 253];
        let mut form = published(row);
        form.ballots = Some(Ballots { received: 299, used: 253, returned: 1, unused: 44 });
        assert_eq!(serious_flags_of(&form), [(13, Confirm, [15, 16, 17, 18].into())]);
    }

    #[test]
    fn rules_skip_missing_form_parts() {
        let row = [209, 37, 6, 296, 138, 158, 248, 115, 133, 2, 0, 2, 3, 2, 1, 253, 116, 137, 252, 1, 253];
        let mut form = published(row);
        form.turnout = None;
        assert_eq!(serious_flags_of(&form), []);
        form.votes[0] += 1;
        form.valid = None;
        assert_eq!(serious_flags_of(&form), []);
    }
}
