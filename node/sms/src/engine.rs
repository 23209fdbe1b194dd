//! The gateway's loop. It reads events and inbox files, commits the resulting journal records with one flush, and then
//! acts on them.
//!
//! Invariant: a file is removed or moved, and a request or response is sent, only after the related records are
//! committed to the journal.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api_contract::dto::sms::{GatewayReport, SmsResult};
use node_setup::failure::Failure;
use node_setup::text;
use tally::units;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};

use super::inbox::{Files, Inbox};
use super::journal::Journal;
use super::lanes::{Attempt, Lanes};
use super::log::{self, Warnings};
use super::messages::{Message, Messages};
use super::nodes::Nodes;
use super::now_ms;
use super::outbox::Outbox;
use super::responses::{Post, Responses};
use super::send_url::SendUrl;
use super::sender::Sender;
use super::state::{Answer, Record, Route};
use super::steps::Steps;

/// Limit for the events in the channel, and in one commit.
const EVENTS_MAX: usize = 1_024;
/// The next two constants limit concurrent requests: submissions to the cluster, and SMS replies to the send URL.
const SUBMISSIONS_IN_FLIGHT_MAX: usize = 64;
const ANSWERS_IN_FLIGHT_MAX: usize = 8;
/// Maximum number of outbox files staged per commit. Each holds an open file descriptor.
const STAGED_MAX: usize = 128;
/// A sender may queue as many messages as its rate limit lets through in this many windows of ten minutes. Further
/// messages from that sender are dropped, so that one phone cannot fill the gateway.
const WAITING_WINDOWS: usize = 10;
/// How long the idle engine waits for an event before it runs its loop again.
const TICK: Duration = Duration::from_millis(100);
/// Interval for updating the report, sending reminders and removing expired entries.
const UPKEEP_MS: u64 = 3_000;
/// For this long after startup, the gateway sends no reminders about missing parts, because the modem or provider may
/// still hold those parts.
const REMINDER_DELAY_MS: u64 = 60_000;
/// How long shutdown waits for requests to the send URL. An unfinished request is repeated after the next start.
const STOP_MS_MAX: u64 = 5_000;

/// An event that the network thread sends to the engine.
pub struct Event(EventKind);

enum EventKind {
    Post(Post),
    Submitted(Sender, u64, Attempt<SmsResult>),
    Sent(Sender, u64, Attempt<()>),
    Stop,
}

impl Event {
    pub const STOP: Self = Self(EventKind::Stop);

    pub(super) const fn post(post: Post) -> Self {
        Self(EventKind::Post(post))
    }
}

pub struct Engine {
    journal: Journal,
    messages: Messages,
    gammu: Option<(Inbox, Outbox)>,
    nodes: Arc<Nodes>,
    send_url: Option<SendUrl>,
    submissions: Lanes,
    /// Answers that wait to be sent through the SMS provider's URL.
    answers: Lanes,
    answers_in_flight: usize,
    responses: Responses,
    events: mpsc::Receiver<Event>,
    sender: mpsc::Sender<Event>,
    reports: watch::Sender<GatewayReport>,
    warnings: Warnings,
    steps: Steps,
    began: Instant,
    /// The uptime in milliseconds at which the next upkeep is due. `stop_at` is also an uptime: the deadline of a
    /// requested stop.
    upkeep_at: u64,
    stop_at: Option<u64>,
}

impl Engine {
    /// Opens the engine and reads its journal. For each sender, at most `rate` messages are submitted to the cluster in
    /// ten minutes.
    pub fn open(
        directory: &Path,
        spool: Option<&Path>,
        rate: usize,
        nodes: Arc<Nodes>,
        send_url: Option<SendUrl>,
    ) -> Result<Self, Failure> {
        let inbox = spool.map(Inbox::open).transpose()?;
        let (journal, state) = Journal::open(directory)?;
        let outbox = spool.map(|spool| Outbox::open(spool, state.answers.values())).transpose()?;
        let mut submissions = Lanes::new(rate, SUBMISSIONS_IN_FLIGHT_MAX);
        for submission in state.submissions.values() {
            submissions.push(&submission.sender, submission.number);
        }
        let mut answers = Lanes::new(usize::MAX, ANSWERS_IN_FLIGHT_MAX);
        for answer in state.answers.values().filter(|answer| answer.route == Route::Http) {
            answers.push(&answer.to, answer.number);
        }
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        Ok(Self {
            journal,
            messages: Messages::new(state, rate * WAITING_WINDOWS, send_url.is_some()),
            gammu: inbox.zip(outbox),
            nodes,
            send_url,
            submissions,
            answers,
            answers_in_flight: 0,
            responses: Responses::default(),
            events,
            sender,
            reports: watch::Sender::default(),
            warnings: Warnings::default(),
            steps: Steps::default(),
            began: Instant::now(),
            upkeep_at: 0,
            stop_at: None,
        })
    }

    /// The channel for events. It closes when the engine ends.
    pub fn events(&self) -> mpsc::Sender<Event> {
        self.sender.clone()
    }

    fn uptime(&self) -> u64 {
        units::millis(self.began.elapsed())
    }

    /// Runs until [`Event::STOP`], or until a file cannot be written. Call it on one of tokio's blocking threads.
    pub fn run(mut self) -> Result<(), Failure> {
        self.upkeep();
        self.nodes.spawn_reporters(&self.reports.subscribe());
        let mut is_busy = true;
        while self.stop_at.is_none_or(|at| self.answers_in_flight > 0 && self.uptime() < at) {
            is_busy = self.round(if is_busy { Duration::ZERO } else { TICK })?;
        }
        Ok(())
    }

    /// Runs one iteration of the loop. Returns whether work remains: unread inbox files, or answers to move into the
    /// outbox.
    fn round(&mut self, wait: Duration) -> Result<bool, Failure> {
        let mut events = Vec::new();
        let received = tokio::time::timeout(wait, self.events.recv_many(&mut events, EVENTS_MAX));
        drop(Handle::current().block_on(received));
        for Event(event) in events {
            self.handle(event);
        }
        let files = self.read_inbox();
        if self.uptime() >= self.upkeep_at {
            self.upkeep();
        }
        let deadline = if self.stop_at.is_some() { u64::MAX } else { self.uptime() };
        self.responses.prepare(&mut self.messages, deadline, now_ms());
        self.commit()?;
        self.responses.send();
        if self.stop_at.is_none() {
            self.start_submissions();
            self.start_answers();
        }
        let mut has_unread = false;
        if let Some((inbox, _)) = &mut self.gammu {
            for files in &files {
                inbox.remove(files);
            }
            has_unread = inbox.has_unread() && !self.messages.is_full() && self.stop_at.is_none();
        }
        let staged = self.fill_outbox()?;
        self.journal.compact_if_due(self.messages.state())?;
        Ok(has_unread || staged == STAGED_MAX)
    }

    fn commit(&mut self) -> Result<(), Failure> {
        let records = self.messages.take_records();
        self.journal.commit(&records)?;
        for record in &records {
            if let Record::Rejection(rejection) = record {
                log::rejection(rejection);
            } else if let Record::Answer(Answer { route: Route::Http, to, number, .. }) = record {
                self.answers.push(to, *number);
            }
        }
        Ok(())
    }

    fn receive(&mut self, message: Message) {
        let sender = message.sender.clone();
        if let Some(number) = self.messages.receive(message, self.submissions.waiting(&sender), now_ms()) {
            self.submissions.push(&sender, number);
        }
    }

    fn read_inbox(&mut self) -> Vec<Files> {
        let inbox = self.gammu.as_mut().filter(|_| !self.messages.is_full() && self.stop_at.is_none());
        let taken = inbox.map(|(inbox, _)| inbox.take()).unwrap_or_default();
        let receive = |(message, files)| {
            self.receive(message);
            files
        };
        taken.into_iter().map(receive).collect()
    }

    fn handle(&mut self, event: EventKind) {
        let uptime = self.uptime();
        match event {
            EventKind::Post(Post { message, carries_answer, responder }) => {
                let is_known = self.messages.state().arrivals.contains_key(&message.identity);
                if is_known || !self.messages.is_full() {
                    self.responses.add(message.identity.clone(), carries_answer, responder, uptime);
                    self.receive(message);
                }
            }
            EventKind::Submitted(sender, number, attempt) => {
                self.submissions.finish(&sender, &attempt, uptime);
                self.submitted(number, attempt);
            }
            EventKind::Sent(to, number, attempt) => {
                self.answers.finish(&to, &attempt, uptime);
                self.answers_in_flight -= 1;
                self.sent(number, attempt);
            }
            EventKind::Stop => self.stop_at = Some(uptime + STOP_MS_MAX),
        }
    }

    fn submitted(&mut self, number: u64, attempt: Attempt<SmsResult>) {
        let result = match attempt {
            Attempt::Done(result) => Some(result),
            Attempt::Invalid(fault) => {
                self.warnings.warn(
                    "refused",
                    &text!("simpul menolak permintaan: {fault}", "a node refuses a request: {fault}"),
                );
                None
            }
            Attempt::Throttled(_) => return,
            Attempt::Failed(fault) => {
                let text = text!("pesan menunggu klaster: {fault}", "messages wait for the cluster: {fault}");
                return self.warnings.warn("cluster", &text);
            }
        };
        let submission = self.messages.state().submissions.get(&number);
        let is_awaited = submission.is_some_and(|submission| self.responses.awaits(&submission.identity));
        self.messages.decide(number, result, is_awaited, now_ms());
    }

    fn sent(&mut self, number: u64, attempt: Attempt<()>) {
        match attempt {
            Attempt::Done(()) => self.messages.end_answer(number, true),
            Attempt::Invalid(fault) => {
                self.messages.end_answer(number, false);
                let text =
                    text!("--send-url menolak jawaban: {fault}", "--send-url refuses an answer: {fault}");
                self.warnings.warn("answer", &text);
            }
            Attempt::Throttled(_) => {}
            Attempt::Failed(fault) => {
                let text =
                    text!("jawaban menunggu --send-url: {fault}", "answers wait for --send-url: {fault}");
                self.warnings.warn("provider", &text);
            }
        }
    }

    fn start_submissions(&mut self) {
        let uptime = self.uptime();
        while let Some((sender, number)) = self.submissions.start(uptime) {
            let Some(submission) = self.messages.state().submissions.get(&number).cloned() else {
                self.submissions.finish(&sender, &Attempt::Done(()), uptime);
                continue;
            };
            let (nodes, events) = (Arc::clone(&self.nodes), self.events());
            tokio::spawn(async move {
                let attempt = Attempt::run(async move { Box::pin(nodes.submit(submission)).await }).await;
                drop(events.send(Event(EventKind::Submitted(sender, number, attempt))).await);
            });
        }
    }

    fn start_answers(&mut self) {
        let uptime = self.uptime();
        while let Some(send_url) = &self.send_url
            && let Some((to, number)) = self.answers.start(uptime)
        {
            // An answer can expire while it waits.
            let Some(answer) = self.messages.state().answers.get(&number).cloned() else {
                self.answers.finish(&to, &Attempt::Done(()), uptime);
                continue;
            };
            self.answers_in_flight += 1;
            let (send_url, events) = (send_url.clone(), self.events());
            tokio::spawn(async move {
                let attempt = Attempt::run(async move { send_url.send(&answer).await }).await;
                drop(events.send(Event(EventKind::Sent(to, number, attempt))).await);
            });
        }
    }

    /// Moves the next answers into gammu's outbox, and returns how many it moved.
    fn fill_outbox(&mut self) -> Result<usize, Failure> {
        let Some((_, outbox)) = self.gammu.as_ref().filter(|(_, outbox)| !outbox.is_full()) else {
            return Ok(0);
        };
        let answers = self.messages.state().answers.values().filter(|answer| answer.route == Route::Gammu);
        let answers: Vec<&Answer> = answers.take(STAGED_MAX).collect();
        if answers.is_empty() {
            return Ok(0);
        }
        outbox.stage(&answers)?;
        let numbers: Vec<u64> = answers.iter().map(|answer| answer.number).collect();
        for number in &numbers {
            self.messages.end_answer(*number, true);
        }
        self.journal.commit(&self.messages.take_records())?;
        outbox.release()?;
        Ok(numbers.len())
    }

    fn upkeep(&mut self) {
        let (uptime, now) = (self.uptime(), now_ms());
        self.upkeep_at = uptime + UPKEEP_MS;
        self.submissions.expire(uptime);
        self.answers.expire(uptime);
        if self.steps.is_settled(now, uptime) {
            self.messages.expire(now);
            // Delay reminders while the inbox has unread files, because a missing part may be among them.
            let has_unread = self.gammu.as_ref().is_some_and(|(inbox, _)| inbox.has_unread());
            if uptime >= REMINDER_DELAY_MS && !has_unread {
                self.messages.remind(now);
            }
        }
        let backlogs = self.gammu.as_mut().map(|(inbox, outbox)| (inbox.backlog(), outbox.backlog()));
        let (inbox, outbox) = backlogs.unwrap_or_default();
        let report = self.messages.state().report(inbox, outbox, now);
        if *self.reports.borrow() != report {
            self.reports.send_replace(report);
        }
    }
}
