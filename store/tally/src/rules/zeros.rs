//! R21: a form that contains only zeros is put on hold. Such a form was either not filled in or not read.

use crate::flag::Severity;
use crate::form::Field;

use super::input::{Finding, RuleInput, finding};

/// R21: all known boxes are zero, or the total of votes is zero although the turnout is not.
pub(super) fn all_zeros(input: &RuleInput<'_>) -> Option<Finding> {
    let form = input.form;
    if form.boxes().all(|(_, count)| count == 0) {
        return finding(Severity::Hold, form.boxes().map(|(field, _)| field));
    }
    let uncounted = form.total? == 0 && form.voted()? > 0;
    if uncounted { finding(Severity::Hold, [Field::TURNOUT_TOTAL, Field::TOTAL]) } else { None }
}

#[cfg(test)]
mod tests {
    use alloc::vec;

    use crate::form::Form;
    use crate::rules::Severity::{Confirm, Hold};
    use crate::tests::fixtures::{published, serious_flags, serious_flags_of, whole_form};

    #[test]
    fn r21_holds_form_of_zeros() {
        let form = Form { votes: vec![0; 3], ..Form::default() };
        assert_eq!(serious_flags_of(&form), [(21, Hold, [256, 257, 258].into())]);
        let all = serious_flags_of(&published([0; 21]));
        assert_eq!(all.last().unwrap().0, 21);
    }

    #[test]
    fn r21_holds_form_with_turnout_but_zero_vote_total() {
        // Station 1101042014003: 211 voters voted and the options have votes, but valid, invalid and total are zero.
        let row = [183, 18, 5, 250, 118, 132, 209, 91, 118, 1, 0, 1, 1, 1, 0, 211, 92, 119, 0, 0, 0];
        let votes = [22, 256, 257, 258];
        let expected = [(7, Hold, votes.into()), (9, Confirm, [14, 24].into()), (21, Hold, [14, 24].into())];
        assert_eq!(serious_flags(row), expected);
    }

    #[test]
    fn r21_is_skipped_if_the_vote_total_is_missing() {
        let mut form = whole_form();
        form.total = None;
        assert_eq!(serious_flags_of(&form), []);
    }
}
