//! Decides whether each message is submitted, kept as a part or dropped, and whether its sender gets an answer.
//!
//! Invariant: every change of the state also creates a record for the next journal commit. This module does no I/O and
//! reads no clock.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use api_contract::dto::sms::{SmsOutcome, SmsRejection, SmsResult};
use api_contract::dto::text::time;
use sms::part::Part;
use tally::ids::LogTime;
use tally::units;

use super::sender::Sender;
use super::state::{
    Answer, Arrival, Group, HOUR_MS, Identity, RETENTION_MS, Record, Reply, Route, State, Submission, Totals,
    UNKNOWN_PERIOD_MS, is_within,
};

/// Limit for waiting submissions. Further messages stay in gammu's inbox, or get 503.
const SUBMISSIONS_MAX: usize = 100_000;
/// Maximum number of incomplete forms. When it is exceeded, the oldest 10% of them are dropped.
const GROUPS_MAX: usize = 50_000;
/// Maximum number of SMS answers that wait to be sent. Further answers are dropped.
const ANSWERS_MAX: usize = 100_000;
/// Maximum number of senders with an answer quota. The quota covers messages without a valid MAC or one-time code. At
/// this limit, such messages from a new sender get no answer.
const QUOTAS_MAX: usize = 200_000;
/// Maximum number of answers per hour to a sender whose messages have no valid MAC or one-time code. Each answer costs
/// money.
const UNAUTHENTICATED_ANSWERS_MAX: usize = 5;
/// The sender of an incomplete form gets a reminder after this long without a new part.
const REMINDER_MS: u64 = 10 * 60 * 1_000;

/// Prefix for the name of a `Group` that collects the segments of a concatenated SMS.
pub(super) const SEGMENTS: &str = "segments";

/// A message from a modem or provider.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Message {
    pub(super) identity: Identity,
    pub(super) route: Route,
    pub(super) sender: Sender,
    pub(super) text: String,
    pub(super) sent_at: Option<u64>,
    /// Set if the provider posts each segment of a concatenated SMS in a separate request.
    pub(super) segment: Option<Place>,
}

/// The position of one piece within its group. A piece is a part of a multipart form, or a segment of a concatenated
/// SMS.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Place {
    pub(super) group: String,
    /// The number of this piece, from 1 to `count`.
    pub(super) number: usize,
    pub(super) count: usize,
}

/// The SMS gateway's state, and the changes to it since the last journal commit.
pub(super) struct Messages {
    state: State,
    records: Vec<Record>,
    committed: Totals,
    /// Maximum number of submissions that one sender can have queued. A sender can also have at most this many
    /// incomplete forms.
    sender_waiting_max: usize,
    has_send_url: bool,
}

fn add(counter: &mut u64, count: usize) {
    *counter = counter.saturating_add(units::to_u64(count));
}

/// Truncates an overlong text to slightly more than `sms::TEXT_BYTES_MAX`. The result is still too long on purpose, so
/// that the receiving node classifies the message as unknown.
fn truncate_text(text: &mut String) {
    text.truncate(text.ceil_char_boundary(const { sms::TEXT_BYTES_MAX + 1 }));
}

fn group_name(part: &Part) -> String {
    format!("{}{}", part.count, part.group)
}

/// The key for a multipart form in `State::arrivals`. An entry under this key means that the form was accepted.
fn completion(sender: &Sender, name: &str) -> Identity {
    Identity::of(&["group", sender.as_str(), name])
}

fn rejection(sender: &Sender, text: Option<&String>, cause: &str, now: u64) -> SmsRejection {
    SmsRejection {
        at: time(LogTime(now)),
        sender: sender.as_str().to_owned(),
        text: text.map(|text| sms::masked(text)).unwrap_or_default(),
        cause: cause.to_owned(),
        answer: String::new(),
        station: None,
    }
}

impl Messages {
    pub(super) const fn new(state: State, sender_waiting_max: usize, has_send_url: bool) -> Self {
        Self { committed: state.totals, state, records: Vec::new(), sender_waiting_max, has_send_url }
    }

    pub(super) const fn state(&self) -> &State {
        &self.state
    }

    /// The changes since the last call.
    pub(super) fn take_records(&mut self) -> Vec<Record> {
        if self.committed != self.state.totals {
            self.committed = self.state.totals;
            self.records.push(Record::Totals(self.committed));
        }
        std::mem::take(&mut self.records)
    }

    fn record(&mut self, record: Record) {
        self.state.apply(record.clone());
        self.records.push(record);
    }

    /// The sequence number for a new submission or answer. The addition saturates, because the previous number comes
    /// from the journal file and could have any value.
    const fn next_number(&self) -> u64 {
        self.state.totals.number.saturating_add(1)
    }

    fn set_reply(&mut self, identity: &Identity, reply: Reply, now: u64) {
        let at = self.state.arrivals.get(identity).map_or(now, |arrival| arrival.at);
        self.record(Record::Arrival(identity.clone(), Arrival { at, reply }));
    }

    /// Whether the queue of submissions is full, so that new messages must stay in gammu's inbox or at the provider.
    pub(super) fn is_full(&self) -> bool {
        self.state.submissions.len() >= SUBMISSIONS_MAX
    }

    /// Records an incoming SMS, unless it is a duplicate. If the SMS completes a submission, returns that submission's
    /// number. `waiting` is the number of submissions that the sender already has in the queue.
    pub(super) fn receive(&mut self, message: Message, waiting: usize, now: u64) -> Option<u64> {
        let Message { identity, route, sender, mut text, sent_at, segment } = message;
        if self.state.arrivals.contains_key(&identity) {
            return None;
        }
        add(&mut self.state.totals.received, 1);
        truncate_text(&mut text);
        let from = (&sender, route);
        let text = match segment {
            _ if waiting >= self.sender_waiting_max => self.drop_message(&sender, &text, now),
            Some(place) => self.join(place, text, from, now),
            None => Some(text),
        };
        let texts = text.and_then(|text| match Part::parse(&text) {
            Ok(part) if part.count > 1 => {
                let place = Place { group: group_name(&part), number: part.number, count: part.count };
                self.collect(place, text, from, now)
            }
            Ok(_) | Err(_) => Some(vec![text]),
        });
        self.set_reply(&identity, if texts.is_some() { Reply::Pending } else { Reply::Empty }, now);
        let (number, texts) = (self.next_number(), texts?);
        self.record(Record::Submission(Submission {
            number,
            at: now,
            identity,
            route,
            sender,
            texts,
            sent_at,
        }));
        Some(number)
    }

    /// Drops and counts a message whose sender has reached the queue limit. Only one such rejection per sender is
    /// recorded, so that a flood cannot fill the list of recent rejections.
    fn drop_message<T>(&mut self, sender: &Sender, text: &String, now: u64) -> Option<T> {
        add(&mut self.state.totals.dropped, 1);
        let is_same = |earlier: &SmsRejection| earlier.cause == "rate" && earlier.sender == sender.as_str();
        if !self.state.rejections.iter().any(is_same) {
            self.record(Record::Rejection(rejection(sender, Some(text), "rate", now)));
        }
        None
    }

    /// Stores a segment. Returns the whole text once all segments have arrived.
    fn join(&mut self, place: Place, text: String, from: (&Sender, Route), now: u64) -> Option<String> {
        // Phones reuse the reference numbers that link the segments of an SMS. So the stored group may belong to an
        // earlier message. Discard the group if it is old, or if it has a different text for this segment.
        let is_other = |group: &&Group| {
            let stored = place.number.checked_sub(1).and_then(|index| group.parts.get(index)?.as_ref());
            !is_within(group.at, now, HOUR_MS) || stored.is_some_and(|stored| *stored != text)
        };
        if let Some(group) = self.state.groups.get(&(from.0.clone(), place.group.clone())).filter(is_other) {
            add(&mut self.state.totals.rejected, group.missed_parts());
            self.record(Record::GroupEnded(from.0.clone(), place.group.clone()));
        }
        let mut whole = self.collect(place, text, from, now)?.concat();
        truncate_text(&mut whole);
        Some(whole)
    }

    /// Stores a part. Returns all parts of the group once it is complete.
    fn collect(
        &mut self,
        place: Place,
        text: String,
        from: (&Sender, Route),
        now: u64,
    ) -> Option<Vec<String>> {
        let (sender, route, name) = (from.0.clone(), from.1, place.group);
        let completion = completion(&sender, &name);
        let mut group = if let Some(group) = self.state.groups.get(&(sender.clone(), name.clone())) {
            group.clone()
        } else {
            let own = self.state.groups.range((sender.clone(), String::new())..).map(|(_, group)| group);
            let open = own.take_while(|group| group.sender == sender).filter(|group| !group.repeat);
            if open.count() >= self.sender_waiting_max {
                return self.drop_message(&sender, &text, now);
            }
            let (parts, repeat) = (vec![None; place.count], self.state.arrivals.contains_key(&completion));
            Group { sender, name, at: now, route, parts, reminded: false, repeat }
        };
        if group.parts.get_mut(place.number.checked_sub(1)?)?.replace(text).is_none() {
            group.at = now;
        }
        let Some(texts) = group.parts.iter().cloned().collect() else {
            self.record(Record::Group(group));
            self.limit_groups();
            return None;
        };
        self.record(Record::GroupEnded(group.sender, group.name));
        Some(texts)
    }

    /// Remembers an accepted form, so that its parts count as duplicates if they arrive again. Rejected forms are not
    /// remembered, because the officer may resend them.
    fn remember_group(&mut self, sender: &Sender, part: &Part, now: u64) {
        let name = group_name(part);
        self.set_reply(&completion(sender, &name), Reply::Empty, now);
        if let Some(group) = self.state.groups.get(&(sender.clone(), name)).cloned() {
            self.record(Record::Group(Group { repeat: true, ..group }));
        }
    }

    fn limit_groups(&mut self) {
        if self.state.groups.len() <= GROUPS_MAX {
            return;
        }
        let mut groups: Vec<&Group> = self.state.groups.values().collect();
        groups.sort_by_key(|group| (!group.repeat, group.at));
        for group in groups.into_iter().take(GROUPS_MAX / 10).cloned().collect::<Vec<_>>() {
            add(&mut self.state.totals.dropped, group.missed_parts());
            self.record(Record::GroupEnded(group.sender, group.name));
        }
    }

    /// Counts one reply against the sender's quota. Returns false if the quota is used up. The quota limits replies to
    /// unauthenticated messages, which have no valid MAC or one-time code.
    fn use_quota(&mut self, sender: &Sender, is_unknown: bool, now: u64) -> bool {
        let known = self.state.quotas.get(sender).cloned();
        if !sender.is_phone() || (known.is_none() && self.state.quotas.len() >= QUOTAS_MAX) {
            return false;
        }
        let mut quota = known.unwrap_or_default();
        let is_allowed = if is_unknown {
            quota.unknown_at.replace(now).is_none_or(|at| !is_within(at, now, UNKNOWN_PERIOD_MS))
        } else {
            quota.rejected_at.retain(|at| is_within(*at, now, HOUR_MS));
            quota.rejected_at.push(now);
            quota.rejected_at.len() <= UNAUTHENTICATED_ANSWERS_MAX
        };
        if is_allowed {
            self.record(Record::Quota(sender.clone(), quota));
        }
        is_allowed
    }

    fn queue_answer(&mut self, route: Route, to: Sender, text: String, now: u64) {
        if self.state.answers.len() >= ANSWERS_MAX {
            return add(&mut self.state.totals.dropped, 1);
        }
        let number = self.next_number();
        self.record(Record::Answer(Answer { number, at: now, route, to, text }));
    }

    fn can_send(&self, route: Route) -> bool {
        route == Route::Gammu || self.has_send_url
    }

    /// Records a node's result for a submission. `result` is `None` if the node refused the request as invalid. If
    /// `is_awaited` is set, the answer goes into the HTTP response to the provider.
    pub(super) fn decide(&mut self, number: u64, result: Option<SmsResult>, is_awaited: bool, now: u64) {
        let Some(submission) = self.state.submissions.get(&number).cloned() else { return };
        let Submission { identity, route, sender, texts, .. } = submission;
        self.record(Record::Decided(number));
        let (outcome, totals) = (result.as_ref().map(|result| result.outcome), &mut self.state.totals);
        let counter = match outcome {
            Some(SmsOutcome::Accepted) => &mut totals.accepted,
            Some(SmsOutcome::Unknown) => &mut totals.unknown,
            Some(SmsOutcome::Rejected) | None => &mut totals.rejected,
        };
        add(counter, texts.len());
        if outcome != Some(SmsOutcome::Accepted) {
            let cause = result.as_ref().and_then(|result| result.cause.as_deref()).unwrap_or("refused");
            self.record(Record::Rejection(SmsRejection {
                answer: result.as_ref().map(|result| result.answer.clone()).unwrap_or_default(),
                station: result.as_ref().and_then(|result| result.station.clone()),
                ..rejection(&sender, texts.first(), cause, now)
            }));
        } else if let [first, _, ..] = texts.as_slice()
            && let Ok(part) = Part::parse(first)
        {
            self.remember_group(&sender, &part, now);
        }
        let due = result.filter(|result| {
            let is_unknown = result.outcome == SmsOutcome::Unknown;
            let is_possible = sender.is_phone() && !result.answer.is_empty();
            is_possible && (result.authenticated || self.use_quota(&sender, is_unknown, now))
        });
        let reply = match due {
            None => Reply::Empty,
            Some(result) if is_awaited || !self.can_send(route) => Reply::Ready(result.answer),
            Some(result) => {
                self.queue_answer(route, sender, result.answer, now);
                Reply::Empty
            }
        };
        self.set_reply(&identity, reply, now);
    }

    /// Whether a message still awaits the cluster's decision.
    pub(super) fn is_pending(&self, identity: &Identity) -> bool {
        self.state.arrivals.get(identity).is_some_and(|arrival| arrival.reply == Reply::Pending)
    }

    /// Returns the answer to put into the HTTP response to the provider. The `answered` counter counts each answer
    /// once, even if it is returned again.
    pub(super) fn deliver(&mut self, identity: &Identity, now: u64) -> Option<String> {
        match self.state.arrivals.get(identity)?.reply.clone() {
            Reply::Pending | Reply::Empty => None,
            Reply::Delivered(text) => Some(text),
            Reply::Ready(text) => {
                add(&mut self.state.totals.answered, 1);
                self.set_reply(identity, Reply::Delivered(text.clone()), now);
                Some(text)
            }
        }
    }

    /// Removes an answer from the queue, and counts it as answered or dropped.
    pub(super) fn end_answer(&mut self, number: u64, is_sent: bool) {
        if self.state.answers.contains_key(&number) {
            let totals = &mut self.state.totals;
            add(if is_sent { &mut totals.answered } else { &mut totals.dropped }, 1);
            self.record(Record::Answered(number));
        }
    }

    /// Reminds the senders of incomplete forms.
    pub(super) fn remind(&mut self, now: u64) {
        let is_due =
            |group: &&Group| !group.reminded && !group.repeat && !is_within(group.at, now, REMINDER_MS);
        for group in self.state.groups.values().filter(is_due).cloned().collect::<Vec<_>>() {
            let places = (1..).zip(&group.parts);
            let missing: Vec<usize> =
                places.filter_map(|(number, part)| part.is_none().then_some(number)).collect();
            // A phone cannot resend a single segment. So an incomplete concatenated SMS is recorded as a rejection, but
            // its sender gets no reminder.
            let is_form = !group.name.starts_with(SEGMENTS);
            let answer =
                if is_form { sms::answer::parts_missing(&missing, group.parts.len()) } else { String::new() };
            if is_form && self.can_send(group.route) && self.use_quota(&group.sender, false, now) {
                self.queue_answer(group.route, group.sender.clone(), answer.clone(), now);
            }
            let rejection = rejection(&group.sender, group.parts.iter().flatten().next(), "incomplete", now);
            self.record(Record::Rejection(SmsRejection { answer, ..rejection }));
            self.record(Record::Group(Group { reminded: true, ..group }));
        }
    }

    /// Removes expired state: records for detecting duplicates, rate limits, incomplete forms and unsent answers.
    pub(super) fn expire(&mut self, now: u64) {
        self.state.expire(now);
        let is_over =
            |group: &&Group| !is_within(group.at, now, if group.repeat { REMINDER_MS } else { RETENTION_MS });
        for group in self.state.groups.values().filter(is_over).cloned().collect::<Vec<_>>() {
            add(&mut self.state.totals.rejected, group.missed_parts());
            self.record(Record::GroupEnded(group.sender, group.name));
        }
        let old = self.state.answers.values().filter(|answer| !is_within(answer.at, now, RETENTION_MS));
        for number in old.map(|answer| answer.number).collect::<Vec<_>>() {
            self.end_answer(number, false);
        }
    }
}
