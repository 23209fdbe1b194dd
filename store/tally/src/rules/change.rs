//! R27: a second person must approve a large correction before the form is certified.

use alloc::vec::Vec;

use crate::flag::Severity;
use crate::form::Field;

use super::identities::vote_fields;
use super::input::{Finding, RuleInput, finding};

/// A correction needs approval if it changes an option's votes by more than this number.
const VOTES_CHANGE_MAX: u32 = 50;

/// R27: a correction is large if it changes which option has the most votes, or changes an option by over fifty votes.
/// Any correction is large if the form was certified, or if an earlier correction still awaits approval.
pub(super) fn large_change(input: &RuleInput<'_>) -> Option<Finding> {
    let before = input.circumstances.before?;
    let old = &before.form.votes;
    let new = &input.form.votes;
    let changed = vote_fields(input.form).zip(old.iter().zip(new));
    let much =
        changed.filter(|(_, (old, new))| old.abs_diff(**new) > VOTES_CHANGE_MAX).map(|(field, _)| field);
    let mut fields: Vec<Field> = much.collect();
    if leader(old) != leader(new) {
        fields.extend([leader(old), leader(new)].into_iter().flatten().filter_map(Field::votes));
    }
    if fields.is_empty() && (before.certified.is_some() || before.approval_pending) {
        fields.extend(vote_fields(input.form));
    }
    finding(Severity::Note, fields)
}

/// The option with the most votes; `None` on a tie.
fn leader(votes: &[u32]) -> Option<usize> {
    let most = votes.iter().max()?;
    let mut leaders = votes.iter().enumerate().filter(|(_, votes)| *votes == most);
    let (leader, _) = leaders.next()?;
    if leaders.next().is_some() { None } else { Some(leader) }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use crate::form::Form;
    use crate::region::Level;
    use crate::rules::{Circumstances, check_in};
    use crate::station::Tally;
    use crate::tests::fixtures::{contest, published, station, tally};

    fn fields(before: &Tally, votes: [u32; 3]) -> Option<Vec<u16>> {
        let form = Form { votes: votes.into(), ..published([0; 21]) };
        let circumstances = Circumstances { before: Some(before), ..Circumstances::default() };
        let flags = check_in(&form, &contest(), &station(), circumstances);
        let flag = flags.iter().find(|flag| flag.rule.number() == 27)?;
        Some(flag.fields.iter().map(|field| field.0).collect())
    }

    fn reported(votes: [u32; 3]) -> Tally {
        tally(Form { votes: votes.into(), ..Form::default() })
    }

    #[test]
    fn r27_flags_large_change_or_new_leading_option() {
        // At station 2171101004176, the votes 302, 404 and 849 were corrected to 103, 104 and 19.
        assert_eq!(fields(&reported([302, 404, 849]), [103, 104, 19]), Some([256, 257, 258].into()));
        // Station 1310022008014: 59 was corrected to 69.
        assert_eq!(fields(&reported([42, 59, 2]), [42, 69, 2]), None);
        assert_eq!(fields(&reported([42, 41, 2]), [41, 42, 2]), Some([256, 257].into()));
        assert_eq!(fields(&reported([42, 42, 2]), [42, 41, 2]), Some([256].into()));
        assert_eq!(
            (fields(&reported([0, 0, 100]), [0, 0, 50]), fields(&reported([0, 0, 100]), [0, 0, 49])),
            (None, Some([258].into()))
        );
    }

    #[test]
    fn r27_flags_small_change_if_form_is_certified_or_awaits_approval() {
        let certified = Tally { certified: Some(Level::District), ..reported([42, 59, 2]) };
        assert_eq!(fields(&certified, [42, 60, 2]), Some([256, 257, 258].into()));
        let pending = Tally { approval_pending: true, ..reported([42, 59, 2]) };
        assert_eq!(fields(&pending, [42, 60, 2]), Some([256, 257, 258].into()));
    }
}
