//! R16, R29: a form must fit the station's voters in the register. A small difference only adds a note. A large
//! difference puts the form on hold, because it may be mistyped or belong to another station.

use crate::amendment::AMENDMENTS_LEVEL;
use crate::flag::Severity;
use crate::form::Field;
use crate::phases::PHASES_LEVEL;

use super::identities::vote_fields;
use super::input::{Finding, RuleInput, finding};

/// R16: the form is put on hold if its voter list total is above 150 % or below 67 % of the total in the register.
pub(super) fn voter_list_matches_register(input: &RuleInput<'_>) -> Option<Finding> {
    let form = u64::from(input.form.voter_list()?);
    let register = u64::from(input.station.registered?);
    // From `AMENDMENTS_LEVEL` on, a voter count of 0 in the register means "not known".
    if form == register || (register == 0 && input.circumstances.level >= AMENDMENTS_LEVEL) {
        return None;
    }
    let above = form * 2 > register * 3;
    let below = form * 100 < register * 67;
    let severity = if above || below { Severity::Hold } else { Severity::Note };
    finding(severity, [Field::REGISTERED_TOTAL])
}

/// R29: compares the votes with the register, unless R15 or R23 compares them with the form's own voter list. Voters
/// from other stations can exceed the spare ballot papers, so the form is held only above 150 % of the register.
pub(super) fn votes_match_register(input: &RuleInput<'_>) -> Option<Finding> {
    let RuleInput { form, contest, station, circumstances } = input;
    let is_compared = form.voter_list().is_some() && (form.ballots.is_none() || form.voted().is_some());
    if circumstances.level < PHASES_LEVEL || is_compared {
        return None;
    }
    let register = station.registered.filter(|count| *count > 0)?;
    let (votes, listed) = (form.votes_shown(), u64::from(register));
    let is_high = votes > listed + contest.spare_ballots(register);
    // Only a short form is known to have all votes: an import may lack the invalid ones.
    let is_low = contest.status.short_form && form.invalid.is_some() && votes * 10 < listed * 3;
    if !is_high && !is_low {
        return None;
    }
    let severity = if is_high && votes * 2 > listed * 3 { Severity::Hold } else { Severity::Note };
    finding(severity, vote_fields(form).chain(form.invalid.map(|_| Field::INVALID)))
}

#[cfg(test)]
mod tests {
    use crate::rules::Severity::{self, Hold, Note};
    use crate::rules::check;
    use crate::station::Station;
    use crate::tests::fixtures::{contest, published, station};

    /// The form of station 1101012001003. Its voter list total is 293.
    const ROW: [u32; 21] =
        [202, 38, 7, 293, 138, 155, 248, 118, 130, 1, 0, 1, 4, 2, 2, 253, 120, 133, 247, 6, 253];

    fn found(register: u32) -> Option<Severity> {
        let station = Station { registered: Some(register), ..station() };
        let flags = check(&published(ROW), &contest(), &station);
        assert!(flags.len() <= 1 && flags.iter().all(|flag| flag.rule.number() == 16));
        flags.first().map(|flag| flag.severity)
    }

    #[test]
    fn r16_severity_depends_on_the_difference_from_the_register() {
        assert_eq!(found(293), None);
        assert_eq!(found(294), Some(Note));
        // Above 150 % of the register, the form is held. Its 293 voters are 149.5 % of 196, and 150.3 % of 195.
        assert_eq!((found(196), found(195)), (Some(Note), Some(Hold)));
        // The lower limit is 67 %. The form's 293 voters are 67.05 % of 437 registered voters, but 66.9 % of 438.
        assert_eq!((found(437), found(438)), (Some(Note), Some(Hold)));
        assert_eq!(found(0), Some(Hold));
    }

    #[test]
    fn r16_is_skipped_if_the_register_has_no_voter_count() {
        let station = Station { registered: None, ..station() };
        assert_eq!(check(&published(ROW), &contest(), &station), []);
    }
}
