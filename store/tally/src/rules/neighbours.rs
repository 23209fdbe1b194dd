//! R25, R26: compares a form with the earlier forms of the other stations in its village.

use alloc::vec::Vec;

use crate::flag::Severity;

use super::identities::vote_fields;
use super::input::{Finding, RuleInput, finding};

/// R25 checks a form only if its village has at least this many other forms.
const OTHERS_MIN: usize = 8;
/// A form's vote shares are compared only if it has at least this many votes.
const VOTES_MIN: u64 = 20;
/// Shares are counted in millionths.
const WHOLE: u64 = 1_000_000;
/// Lower bound (1 %) for the median absolute deviation of vote shares. Without it, a difference of one vote would be an
/// outlier in a village whose stations all vote alike.
const SPREAD_MIN: u64 = 10_000;
/// A vote share is an outlier if its robust z-score exceeds this value. The score is 0.6745 * |share - median| / median
/// absolute deviation.
const Z_MAX: u64 = 6;

/// R25: an option's share is an outlier among the other stations of the village.
pub(super) fn shares_match_village(input: &RuleInput<'_>) -> Option<Finding> {
    let own = &input.form.votes;
    let own_sum = sum(own)?;
    let others = input.circumstances.neighbours?.others(input.station.code);
    let others: Vec<(&[u32], u64)> = others
        .filter(|other| other.votes.len() == own.len())
        .filter_map(|other| Some((other.votes.as_slice(), sum(&other.votes)?)))
        .collect();
    if others.len() < OTHERS_MIN {
        return None;
    }
    let mut column = Vec::with_capacity(others.len());
    let rare = vote_fields(input.form).enumerate().zip(own).filter(|((option, _), votes)| {
        column.clear();
        column.extend(others.iter().filter_map(|(votes, sum)| Some(share(*votes.get(*option)?, *sum))));
        is_outlier(&mut column, share(**votes, own_sum))
    });
    finding(Severity::Note, rare.map(|((_, field), _)| field))
}

/// The sum of the votes; `None` if it is below `VOTES_MIN`.
fn sum(votes: &[u32]) -> Option<u64> {
    let sum = votes.iter().copied().map(u64::from).sum::<u64>();
    (sum >= VOTES_MIN).then_some(sum)
}

/// `votes / sum`, in millionths. The result is at most [`WHOLE`], because `sum` includes `votes`. The divisor is at
/// least [`VOTES_MIN`].
fn share(votes: u32, sum: u64) -> u64 {
    u64::from(votes) * WHOLE / sum
}

/// Whether `share` is an outlier among the shares in `column`. Overwrites `column`.
fn is_outlier(column: &mut [u64], share: u64) -> bool {
    let Some(usual) = median(column) else { return false };
    for other in &mut *column {
        *other = other.abs_diff(usual);
    }
    let Some(spread) = median(column) else { return false };
    let spread = spread.max(SPREAD_MIN);
    share.abs_diff(usual) * 6_745 > spread * Z_MAX * 10_000
}

/// The median; the upper middle value if the length is even. Reorders `numbers`.
fn median(numbers: &mut [u64]) -> Option<u64> {
    (!numbers.is_empty()).then(|| *numbers.select_nth_unstable(numbers.len() / 2).1)
}

/// R26: another station submitted the same photo, or another station in the village submitted the same numbers.
pub(super) fn same_elsewhere(input: &RuleInput<'_>) -> Option<Finding> {
    if input.circumstances.attachment_elsewhere {
        // `finding` needs at least one box, but this flag concerns the whole form. So name all the vote boxes.
        return finding(Severity::Hold, vote_fields(input.form));
    }
    let likeness = input.circumstances.likeness?;
    let mut others = input.circumstances.neighbours?.others(input.station.code);
    if !others.any(|other| other.likeness == Some(likeness)) {
        return None;
    }
    finding(Severity::Note, vote_fields(input.form))
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;
    use core::slice;

    use crate::digest::form_digest;
    use crate::flag::Severity;
    use crate::form::Form;
    use crate::neighbourhood::{NeighbourForm, Neighbourhood};
    use crate::region::StationCode;
    use crate::rules::{Circumstances, check_in};
    use crate::tests::fixtures::{contest, published, station, whole_form};

    fn other(number: u64) -> StationCode {
        StationCode::new(station().code.number() + 500 + number).unwrap()
    }

    fn village(forms: &[Form]) -> Neighbourhood {
        forms.iter().zip(0..).fold(Neighbourhood::default(), |mut village, (form, number)| {
            village.set(
                other(number),
                Some(NeighbourForm::of(other(number), form, &form_digest(form, &contest()))),
            );
            village
        })
    }

    fn found(form: &Form, neighbours: &Neighbourhood, attachment_elsewhere: bool) -> Vec<(u8, Severity)> {
        let likeness = NeighbourForm::of(station().code, form, &form_digest(form, &contest())).likeness;
        let circumstances = Circumstances {
            neighbours: Some(neighbours),
            likeness,
            attachment_elsewhere,
            ..Circumstances::default()
        };
        let flags = check_in(form, &contest(), &station(), circumstances);
        flags.iter().map(|flag| (flag.rule.number(), flag.severity)).collect()
    }

    fn votes(votes: [u32; 3]) -> Form {
        Form { votes: votes.into(), ..Form::default() }
    }

    #[test]
    fn r25_flags_outlier_among_stations_of_a_village() {
        // The usual forms are close to the votes of station 2171101004176 (103, 104, 19). One form is misread in favour
        // of option 3.
        let usual: Vec<Form> = (0..8).map(|off| votes([103 + off, 104 - off, 19 + off / 2])).collect();
        let misread = votes([30, 40, 184]);
        assert_eq!(found(&misread, &village(&usual), false), [(25, Severity::Note)]);
        assert_eq!(found(&votes([110, 95, 21]), &village(&usual), false), []);
        // R25 is skipped if the village has only seven other forms, or if the form has only nineteen votes.
        assert_eq!(found(&misread, &village(&usual[1..]), false), []);
        assert_eq!(found(&votes([1, 2, 16]), &village(&usual), false), []);
    }

    #[test]
    fn r25_tolerates_small_deviation_when_village_has_zero_variance() {
        let usual: Vec<Form> = (0..12).map(|_| votes([200, 20, 30])).collect();
        assert_eq!(found(&votes([195, 22, 33]), &village(&usual), false), []);
        assert_eq!(found(&votes([100, 70, 80]), &village(&usual), false), [(25, Severity::Note)]);
    }

    #[test]
    fn r26_flags_identical_forms_in_village() {
        let form = whole_form();
        assert_eq!(found(&form, &village(slice::from_ref(&form)), false), [(26, Severity::Note)]);
        let mut another = form.clone();
        another.disabled = None;
        assert_eq!(found(&another, &village(&[form]), false), []);
        // Rule R26 (identical forms) skips a form that could match another by chance. Such a form has at most fifty
        // votes, or has values only in its vote boxes.
        let few = published([1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 3, 0, 3]);
        assert!(!found(&few, &village(slice::from_ref(&few)), false).contains(&(26, Severity::Note)));
        let bare = votes([100, 60, 40]);
        assert_eq!(found(&bare, &village(slice::from_ref(&bare)), false), []);
    }

    #[test]
    fn r26_holds_form_with_photo_of_another_station() {
        assert_eq!(found(&whole_form(), &Neighbourhood::default(), true), [(26, Severity::Hold)]);
    }
}
