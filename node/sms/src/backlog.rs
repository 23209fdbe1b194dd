//! Builds the gateway's status report, with the numbers of waiting messages and of unsent answers.

use api_contract::dto::sms::GatewayReport;
use tally::units;

use super::state::{Group, State, Totals};

/// The number of waiting items, and the arrival time of the oldest.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(super) struct Backlog {
    pub(super) count: u64,
    since: Option<u64>,
}

impl Backlog {
    pub(super) fn add(&mut self, count: usize, since: Option<u64>) {
        self.count += units::to_u64(count);
        self.since = self.since.into_iter().chain(since).min();
    }

    fn age_s(self, now: u64) -> u64 {
        self.since.map_or(0, |since| now.saturating_sub(since) / 1_000)
    }
}

impl State {
    /// Builds the gateway's status report. Files in gammu's inbox count as waiting messages, and files in its outbox
    /// count as waiting answers.
    pub(super) fn report(&self, inbox: Backlog, outbox: Backlog, now: u64) -> GatewayReport {
        let Totals { received, accepted, rejected, unknown, dropped, answered, .. } = self.totals;
        let (mut waiting, mut unsent) = (inbox, outbox);
        for submission in self.submissions.values() {
            waiting.add(submission.texts.len(), Some(submission.at));
        }
        for answer in self.answers.values() {
            unsent.add(1, Some(answer.at));
        }
        GatewayReport {
            received,
            accepted,
            rejected,
            unknown,
            dropped,
            answered,
            waiting: waiting.count,
            waiting_s: waiting.age_s(now),
            incomplete: units::to_u64(self.groups.values().map(Group::missed_parts).sum()),
            answers_waiting: unsent.count,
            answers_waiting_s: unsent.age_s(now),
            rejections: self.rejections.iter().cloned().collect(),
        }
    }
}
