//! The gateway's durable state, and the journal records that change it.
//!
//! Invariant: a record sets or removes one entry, so a journal that lacks a line still gives a usable state. Times are
//! milliseconds since 1970. The JSON of these types is version 1 of the journal.

use std::collections::{BTreeMap, VecDeque};

use api_contract::dto::sms::{REJECTIONS_MAX, SmsRejection};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tally::ids::hex;

use super::sender::Sender;

pub(super) const HOUR_MS: u64 = 60 * 60 * 1_000;
/// How long message identities, parts of incomplete forms and unsent answers are kept.
pub(super) const RETENTION_MS: u64 = 48 * HOUR_MS;
/// A sender gets at most one answer to unrecognised texts within this period.
pub(super) const UNKNOWN_PERIOD_MS: u64 = 24 * HOUR_MS;
/// Maximum number of stored `Identity` hashes. Above it, the oldest is dropped. Each takes up to 400 bytes.
const IDENTITIES_MAX: usize = 400_000;

/// A hash that is the same for each delivery of one message.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub(super) struct Identity(String);

impl Identity {
    pub(super) fn of(fields: &[&str]) -> Self {
        let framed = |hash: Sha256, field: &&str| hash.chain_update(format!("{}:{field}", field.len()));
        let hash = fields.iter().fold(Sha256::new(), framed).finalize();
        Self(hex(hash.get(..16).unwrap_or_default()))
    }
}

/// The channel on which a message arrived. Its answer uses the same channel.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Route {
    Gammu,
    Http,
}

/// A single message or a complete multipart form, waiting to be submitted to the cluster.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Submission {
    pub(super) number: u64,
    pub(super) at: u64,
    /// The hash that identifies the message. For a multipart form, this is the message that completed the form.
    pub(super) identity: Identity,
    pub(super) route: Route,
    pub(super) sender: Sender,
    pub(super) texts: Vec<String>,
    pub(super) sent_at: Option<u64>,
}

/// The SMS parts received so far for a form that still lacks some parts.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Group {
    pub(super) sender: Sender,
    pub(super) name: String,
    /// When the last new part arrived.
    pub(super) at: u64,
    pub(super) route: Route,
    /// One slot per part; `None` until that part arrives.
    pub(super) parts: Vec<Option<String>>,
    pub(super) reminded: bool,
    /// Whether the cluster has already accepted this form, so that these parts are duplicates.
    pub(super) repeat: bool,
}

impl Group {
    /// The number of stored parts that the cluster has not received. Returns 0 if the cluster has already accepted this
    /// form.
    pub(super) fn missed_parts(&self) -> usize {
        if self.repeat { 0 } else { self.parts.iter().flatten().count() }
    }
}

/// A record for detecting duplicates. It stands for a received SMS, or for an accepted form that came in parts.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Arrival {
    pub(super) at: u64,
    pub(super) reply: Reply,
}

/// The answer to put into the HTTP response when a provider posts the message.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Reply {
    /// The cluster has not accepted or rejected the message yet.
    Pending,
    /// No answer is due, or the answer is sent another way.
    Empty,
    /// An answer that has not been sent in an HTTP response yet.
    Ready(String),
    /// An answer that was already sent in an HTTP response.
    Delivered(String),
}

/// An SMS reply that is not sent yet. It will go to gammu's outbox or to the URL for sending SMS.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Answer {
    pub(super) number: u64,
    pub(super) at: u64,
    pub(super) route: Route,
    pub(super) to: Sender,
    pub(super) text: String,
}

/// When a sender without a valid MAC or one-time code was answered. These times are used to rate-limit the answers.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Quota {
    pub(super) unknown_at: Option<u64>,
    pub(super) rejected_at: Vec<u64>,
}

/// The counters shown in the gateway's status report.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Totals {
    pub(super) received: u64,
    pub(super) accepted: u64,
    pub(super) rejected: u64,
    pub(super) unknown: u64,
    pub(super) dropped: u64,
    pub(super) answered: u64,
    /// The last sequence number assigned. Submissions and answers share one sequence.
    pub(super) number: u64,
}

/// A change of one entry of the state.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Record {
    Arrival(Identity, Arrival),
    Submission(Submission),
    Decided(u64),
    Group(Group),
    GroupEnded(Sender, String),
    Answer(Answer),
    Answered(u64),
    Quota(Sender, Quota),
    Rejection(SmsRejection),
    Totals(Totals),
}

#[derive(Debug, Default, Eq, PartialEq)]
pub(super) struct State {
    pub(super) arrivals: BTreeMap<Identity, Arrival>,
    /// The keys of `arrivals`, oldest first.
    order: VecDeque<Identity>,
    pub(super) submissions: BTreeMap<u64, Submission>,
    pub(super) groups: BTreeMap<(Sender, String), Group>,
    pub(super) answers: BTreeMap<u64, Answer>,
    pub(super) quotas: BTreeMap<Sender, Quota>,
    /// The most recent rejections, newest first.
    pub(super) rejections: VecDeque<SmsRejection>,
    pub(super) totals: Totals,
}

/// Whether `at` is less than `period_ms` before or after `now`. The limit also applies to future times, because the
/// clock can be set back.
pub(super) const fn is_within(at: u64, now: u64, period_ms: u64) -> bool {
    now.abs_diff(at) < period_ms
}

impl State {
    pub(super) fn apply(&mut self, record: Record) {
        match record {
            Record::Arrival(identity, arrival) => {
                if self.arrivals.insert(identity.clone(), arrival).is_none() {
                    self.order.push_back(identity);
                }
                if self.order.len() > IDENTITIES_MAX {
                    self.forget_oldest();
                }
            }
            Record::Submission(submission) => {
                self.totals.number = self.totals.number.max(submission.number);
                self.submissions.insert(submission.number, submission);
            }
            Record::Decided(number) => drop(self.submissions.remove(&number)),
            Record::Group(group) => {
                self.groups.insert((group.sender.clone(), group.name.clone()), group);
            }
            Record::GroupEnded(sender, name) => drop(self.groups.remove(&(sender, name))),
            Record::Answer(answer) => {
                self.totals.number = self.totals.number.max(answer.number);
                self.answers.insert(answer.number, answer);
            }
            Record::Answered(number) => drop(self.answers.remove(&number)),
            Record::Quota(sender, quota) => drop(self.quotas.insert(sender, quota)),
            Record::Rejection(rejection) => {
                self.rejections.push_front(rejection);
                self.rejections.truncate(REJECTIONS_MAX);
            }
            Record::Totals(totals) => self.totals = totals,
        }
    }

    fn forget_oldest(&mut self) {
        if let Some(oldest) = self.order.pop_front() {
            self.arrivals.remove(&oldest);
        }
    }

    /// Removes expired identities and quotas. Needs no journal record, because they are still expired after a restart.
    pub(super) fn expire(&mut self, now: u64) {
        while let Some(oldest) = self.order.front().and_then(|oldest| self.arrivals.get(oldest))
            && !is_within(oldest.at, now, RETENTION_MS)
        {
            self.forget_oldest();
        }
        self.quotas.retain(|_, quota| {
            quota.unknown_at.is_some_and(|at| is_within(at, now, UNKNOWN_PERIOD_MS))
                || quota.rejected_at.iter().any(|at| is_within(*at, now, HOUR_MS))
        });
    }

    /// The journal records that rebuild this state.
    pub(super) fn records(&self) -> impl Iterator<Item = Record> {
        let arrival = |key: &Identity| Some(Record::Arrival(key.clone(), self.arrivals.get(key)?.clone()));
        (self.order.iter().filter_map(arrival))
            .chain(self.submissions.values().cloned().map(Record::Submission))
            .chain(self.groups.values().cloned().map(Record::Group))
            .chain(self.answers.values().cloned().map(Record::Answer))
            .chain(self.quotas.iter().map(|(sender, quota)| Record::Quota(sender.clone(), quota.clone())))
            .chain(self.rejections.iter().rev().cloned().map(Record::Rejection))
            .chain([Record::Totals(self.totals)])
    }
}
