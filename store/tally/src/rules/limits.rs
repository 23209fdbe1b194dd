//! R14, R15, R17: upper limits set by the voter list (DPT), the ballot papers and the size of a station.

use crate::flag::Severity;
use crate::form::{Field, Form};
use crate::phases::PHASES_LEVEL;
use crate::station::StationKind;

use super::identities::{columns, vote_fields};
use super::input::{Finding, RuleInput, finding};

/// R14: turnout among listed voters must not exceed the number on the voter list. Men, women and the total are each
/// checked, where the voter list has them.
pub(super) fn turnout_within_voter_list(input: &RuleInput<'_>) -> Option<Finding> {
    let voted = columns(input.form.turnout?.dpt);
    let voter_list = match input.form.registered {
        Some(people) => columns(people).map(Some),
        None => [None, None, input.form.voter_list()],
    };
    let exceeded = (0_u16..)
        .zip(voted.into_iter().zip(voter_list))
        .filter(|(_, (voted, voter_list))| voter_list.is_some_and(|listed| *voted > listed));
    let fields = exceeded.flat_map(|(column, _)| [column, column + 3]);
    finding(Severity::Confirm, fields.map(Field))
}

/// R15: the total of votes must not exceed the ballot papers received. If part II (ballot papers) is unknown, the limit
/// is the number that should have been sent: the voter list total plus the contest's spares.
pub(super) fn total_within_ballots(input: &RuleInput<'_>) -> Option<Finding> {
    let form = input.form;
    let total =
        if input.circumstances.level >= PHASES_LEVEL { form.votes_shown() } else { form.total?.into() };
    let (limit, field) = if let Some(ballots) = form.ballots {
        (u64::from(ballots.received), Field::BALLOTS_RECEIVED)
    } else {
        let voter_list = form.voter_list()?;
        (u64::from(voter_list) + input.contest.spare_ballots(voter_list), Field::REGISTERED_TOTAL)
    };
    if total <= limit {
        return None;
    }
    if form.total.map(u64::from) == Some(total) {
        finding(Severity::Hold, [field, Field::TOTAL])
    } else {
        finding(Severity::Hold, vote_fields(form).chain([field]))
    }
}

/// The size limits of an ordinary domestic station.
struct StationSize {
    contest_kind: &'static str,
    /// Maximum number of voters on the voter list.
    registered_max: u32,
    /// Maximum sum of the votes of all options.
    votes_max: u64,
    /// Maximum votes for one option: the number of tally marks that fit on the paper form.
    option_votes_max: u32,
}

/// In the 2024 election, a station has at most 300 listed voters, and gets 2 % spare ballot papers.
const STATION_SIZES: [StationSize; 1] =
    [StationSize { contest_kind: "ppwp", registered_max: 300, votes_max: 306, option_votes_max: 300 }];

/// R17: checks that an ordinary domestic station is within the legal limits on voters and votes.
pub(super) fn station_size(input: &RuleInput<'_>) -> Option<Finding> {
    if input.station.kind != StationKind::Home {
        return None;
    }
    let size = STATION_SIZES.iter().find(|size| size.contest_kind == input.contest.kind)?;
    let form = input.form;
    let registered = form.voter_list().filter(|voters| *voters > size.registered_max);
    let registered = registered.map(|_| Field::REGISTERED_TOTAL);
    finding(Severity::Hold, registered.into_iter().chain(excess_vote_fields(form, size)))
}

/// The vote boxes to flag. If the sum of the votes is too large, returns all of them. Otherwise returns those above the
/// limit for one option.
fn excess_vote_fields<'a>(form: &'a Form, size: &'a StationSize) -> impl Iterator<Item = Field> + 'a {
    let all = form.votes_sum() > size.votes_max;
    vote_fields(form)
        .zip(&form.votes)
        .filter(move |(_, votes)| all || **votes > size.option_votes_max)
        .map(|(field, _)| field)
}

#[cfg(test)]
mod tests {
    use crate::contest::Contest;
    use crate::form::Ballots;
    use crate::rules::Severity::{Confirm, Hold};
    use crate::rules::check;
    use crate::station::{Station, StationKind};
    use crate::tests::fixtures::{contest, published, serious_flags, serious_flags_of, station, whole_form};

    #[test]
    fn r14_flags_turnout_above_voter_list() {
        // Station 1101022018001: 113 listed women voted, but the voter list has only 112.
        let row = [193, 17, 2, 219, 107, 112, 214, 101, 113, 0, 0, 0, 0, 0, 0, 214, 101, 113, 212, 2, 214];
        assert_eq!(serious_flags(row), [(14, Confirm, [1, 4].into())]);
    }

    #[test]
    fn r15_holds_form_with_more_votes_than_ballots() {
        // Station 1101022011006: 260 votes, but only 259 papers (253 listed voters and 6 spares).
        let row = [228, 28, 3, 253, 134, 119, 253, 134, 119, 0, 0, 0, 7, 3, 4, 260, 137, 123, 259, 1, 260];
        assert_eq!(serious_flags(row), [(15, Hold, [2, 24].into())]);
        // If part II of the form is known, the limit is the number of ballot papers received. The voter list is then
        // ignored.
        let mut form = published(row);
        form.ballots = Some(Ballots { received: 260, used: 260, returned: 0, unused: 0 });
        assert_eq!(serious_flags_of(&form), []);
        form.ballots = Some(Ballots { received: 259, used: 260, returned: 0, unused: 0 });
        assert_eq!(
            serious_flags_of(&form),
            [(13, Confirm, [15, 16, 17, 18].into()), (15, Hold, [15, 24].into())]
        );
    }

    #[test]
    fn r15_rounds_spare_ballots_up() {
        // With 251 listed voters, the 2 % of spare ballot papers come to 5.02, which rounds up to 6.
        let votes = |total: u32| {
            let mut form = published([0; 21]);
            form.registered.as_mut().unwrap().total = 251;
            form.turnout = None;
            form.registered.as_mut().unwrap().male = 251;
            form.votes = [total, 0, 0].into();
            form.valid = Some(total);
            form.total = Some(total);
            serious_flags_of(&form)
        };
        assert_eq!(votes(257), []);
        assert_eq!(votes(258), [(15, Hold, [2, 24].into())]);
    }

    #[test]
    fn r17_holds_form_with_over_300_listed_voters() {
        // Station 5104042004002 has 302 listed voters.
        let row = [4, 172, 73, 302, 157, 145, 256, 136, 120, 6, 5, 1, 0, 0, 0, 262, 141, 121, 249, 13, 262];
        assert_eq!(serious_flags(row), [(17, Hold, [2].into())]);
        let abroad = Station { kind: StationKind::Tpsln, ..station() };
        assert_eq!(check(&published(row), &contest(), &abroad), []);
        let governor = Contest { kind: "pkwkp".into(), ..contest() };
        assert_eq!(check(&published(row), &governor, &station()), []);
    }

    #[test]
    fn r17_holds_form_with_more_votes_than_a_station_allows() {
        // Station 1174052004013: the options add up to 437 votes, but the form has 218 valid votes.
        let row = [146, 69, 222, 290, 135, 155, 218, 103, 115, 3, 2, 1, 0, 0, 0, 221, 105, 116, 218, 3, 221];
        let votes = [256, 257, 258];
        assert_eq!(serious_flags(row), [(7, Hold, [22, 256, 257, 258].into()), (17, Hold, votes.into())]);
    }

    #[test]
    fn r17_holds_form_with_over_300_votes_for_one_option() {
        let mut form = whole_form();
        form.votes = [0, 301, 0].into();
        let found = serious_flags_of(&form);
        assert_eq!(found.last(), Some(&(17, Hold, [257].into())));
    }
}
