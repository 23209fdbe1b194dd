//! R28: nothing is counted before the polls have closed.

use crate::calendar::local_hour;
use crate::flag::Severity;

use super::identities::vote_fields;
use super::input::{Finding, RuleInput, finding};

/// Polling ends at 13.00 local time, and nothing is counted before.
const POLL_END_HOUR: u8 = 13;

/// R28: the form was received before the polls closed, or was read before polling day.
pub(super) fn counted_after_the_poll(input: &RuleInput<'_>) -> Option<Finding> {
    let day = input.contest.poll_day?;
    let station = input.station.code;
    let received = input.circumstances.received_at;
    let early =
        received.is_some_and(|at| local_hour(station, day, POLL_END_HOUR).is_some_and(|end| at < end));
    let observed = input.circumstances.observed_at;
    let read_early = observed.is_some_and(|at| local_hour(station, day, 0).is_some_and(|start| at < start));
    if early || read_early { finding(Severity::Note, vote_fields(input.form)) } else { None }
}

#[cfg(test)]
mod tests {
    use crate::calendar::Day;
    use crate::contest::Contest;
    use crate::ids::LogTime;
    use crate::rules::{Circumstances, check_in};
    use crate::tests::fixtures::{contest, station, whole_form};

    /// The time at which the polls closed: 14 February 2024, 13:00 WIB (UTC+7).
    const POLL_END: u64 = 1_707_890_400_000;
    const MIDNIGHT: u64 = POLL_END - 13 * 60 * 60 * 1_000;

    fn noted(received_at: u64, observed_at: Option<u64>) -> bool {
        let contest = Contest { poll_day: Some(Day(19_767)), ..contest() };
        let circumstances = Circumstances {
            received_at: Some(LogTime(received_at)),
            observed_at: observed_at.map(LogTime),
            ..Circumstances::default()
        };
        let flags = check_in(&whole_form(), &contest, &station(), circumstances);
        assert!(flags.iter().all(|flag| flag.rule.number() == 28));
        !flags.is_empty()
    }

    #[test]
    fn r28_flags_form_received_before_the_polls_close() {
        assert!(noted(POLL_END - 1, None));
        assert!(!noted(POLL_END, None));
        assert!(noted(POLL_END, Some(MIDNIGHT - 1)));
        assert!(!noted(POLL_END, Some(MIDNIGHT)));
    }
}
