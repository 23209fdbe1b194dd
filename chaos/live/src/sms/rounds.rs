//! Delivers rounds of messages and online writes, and collects the answers.
//!
//! Invariant: a round ends only when the gateways report empty queues, so the history has all its answers.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::time::Duration;

use api_contract::client::ClientError;
use api_contract::dto::sms::Gateways;
use chaos_checkers::sms::{OnlineWrite, SmsAnswer, SmsHistory};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use kit::wait::{PATIENCE, poll, poll_every};
use uuid::Uuid;

use super::channels::{Provider, Spool};
use super::network::Arrival;
use super::register::{GATEWAYS, Register};
use super::traffic::{Event, Traffic};
use crate::transport::HttpClient;
use crate::{RunError, harness, violation};

/// The positions of the gateways in [`GATEWAYS`].
pub(super) const MODEM: usize = 0;
const PROVIDER: usize = 1;
/// Maximum number of events in progress at the same time.
pub(super) const CONCURRENT_MAX: usize = 64;
/// The modem pauses while the inbox has this many files.
const BACKLOG_MAX: usize = 2_000;
/// Longest wait for the gateways to empty their queues after a round.
const DRAIN_MAX: Duration = Duration::from_mins(10);
const REPORT_POLL: Duration = Duration::from_millis(100);
/// Number of distinct status reports to await from a gateway. The first two reports may show the gateway's state from
/// before the wait began.
const REPORTS_FRESH: usize = 3;

/// Delivers the phones' messages and online writes, and records the answers.
pub(super) struct Courier<'r> {
    pub(super) register: &'r Register,
    pub(super) traffic: &'r Traffic,
    pub(super) admin: &'r HttpClient,
    pub(super) spool: Spool,
    pub(super) provider: Provider,
    pub(super) history: RefCell<SmsHistory>,
    /// Number of events started so far, across all rounds.
    pub(super) progress: Cell<usize>,
    /// Traffic pauses when `progress` reaches this limit. This keeps it from ending before the next planned kill.
    pub(super) progress_max: Cell<usize>,
    /// Upper bound for the number of files in the inbox.
    pub(super) backlog: Cell<usize>,
    /// The posted messages that got no SMS answer in the HTTP response, each with its ID.
    pub(super) unanswered: RefCell<Vec<(usize, Arrival)>>,
}

impl Courier<'_> {
    fn record_answer(&self, gateway: usize, recipient: u64, text: String) {
        self.history.borrow_mut().answers.push(SmsAnswer { gateway, recipient, text });
    }

    /// Sends the answers that are currently in the modem's outbox. Returns how many were sent.
    pub(super) fn run_modem(&self, keep_files: bool) -> Result<usize, RunError> {
        self.backlog.set(self.spool.backlog()?);
        let answers = self.spool.send(keep_files)?;
        let count = answers.len();
        for (phone, text) in answers {
            self.record_answer(MODEM, phone, text);
        }
        Ok(count)
    }

    /// Posts a message. Returns the message for a later retry if the HTTP response contains no SMS answer.
    async fn post(&self, (id, arrival): (usize, Arrival)) -> Result<Option<(usize, Arrival)>, RunError> {
        let sent_at = self.traffic.timestamp(arrival.sent_s)?;
        let answer =
            self.provider.post(&id.to_string(), arrival.delivery.sender, &arrival.text, sent_at).await?;
        let Some(text) = answer else {
            return Ok(Some((id, arrival)));
        };
        self.record_answer(PROVIDER, arrival.delivery.sender, text);
        Ok(None)
    }

    /// Sends a form from the data entry app over HTTP. Without `new_key`, the request reuses the idempotency key of the
    /// form's SMS. With `new_key`, the request corrects the revision that the SMS created.
    pub(super) async fn write_online(
        &self,
        position: usize,
        new_key: Option<Uuid>,
    ) -> Result<OnlineWrite, RunError> {
        let form = self.traffic.sent.get(position).zip(self.traffic.forms.get(position));
        let (sent, form) = form.ok_or_else(|| harness("no such form"))?;
        let officer = self.register.officers.get(form.village).ok_or_else(|| harness("no such officer"))?;
        let replaces = sent.id.revision - u32::from(new_key.is_none());
        let (target, body) = ((sent.id.contest.as_str(), sent.id.station.as_str()), self.traffic.body(form)?);
        let receipt =
            match officer.client.put_tally(target, replaces, new_key.unwrap_or(form.key), &body).await {
                Ok(response) => Ok(response.value.receipt),
                Err(error @ ClientError::Refused(_)) => Err(error.to_string()),
                Err(error) => return Err(violation(error)),
            };
        let receipt = receipt.map(|receipt| (receipt.revision, receipt.index, receipt.digest));
        Ok(OnlineWrite { form: position, receipt })
    }

    async fn deliver(&self, event: Event) -> Result<(), RunError> {
        let is_open = || self.progress.get() < self.progress_max.get() && self.backlog.get() < BACKLOG_MAX;
        if !is_open() {
            let opened = poll(PATIENCE * 2, async || is_open().then_some(())).await;
            opened.ok_or_else(|| violation("the gateway does not empty its inbox"))?;
        }
        let id = self.progress.replace(self.progress.get() + 1);
        let arrival = match event {
            Event::Sms(arrival) => arrival,
            Event::Online(position) => {
                let write = self.write_online(position, None).await?;
                self.history.borrow_mut().online.push(write);
                return Ok(());
            }
        };
        self.history.borrow_mut().deliveries.push(arrival.delivery);
        if arrival.delivery.gateway == MODEM {
            self.backlog.set(self.backlog.get() + 1);
            return self.spool.receive(&arrival, self.traffic.timestamp(arrival.sent_s)?);
        }
        let unanswered = self.post((id, arrival)).await?;
        self.unanswered.borrow_mut().extend(unanswered);
        Ok(())
    }

    /// Waits until a gateway reports that it has passed on and answered every message.
    async fn drain(&self, gateway: usize, name: &str) -> Result<(), RunError> {
        let delivered = self.history.borrow().deliveries.iter().filter(|it| it.gateway == gateway).count();
        let (mut times, mut last) = (BTreeSet::new(), None);
        let drained = poll_every(REPORT_POLL, DRAIN_MAX, async || {
            let reports = self.admin.read::<Gateways>("/api/v1/sms/gateways").await.ok()?.value.gateways;
            let mut entry = reports.into_iter().find(|entry| entry.username == name)?;
            times.insert(entry.reported_at);
            entry.report.rejections.clear();
            let report = last.insert(entry.report);
            // The gateway may count two copies of a message as one if they have the same file name. Its count may then
            // never reach `delivered`, so also trust the report once `REPORTS_FRESH` reports have arrived.
            let is_fresh = usize::try_from(report.received) == Ok(delivered) || times.len() >= REPORTS_FRESH;
            let is_answered = gateway == PROVIDER || report.answers_waiting == 0;
            (is_fresh && report.waiting == 0 && is_answered).then_some(())
        });
        let drained = drained.await;
        drained.ok_or_else(|| violation(format!("{name} does not finish {delivered} messages: {last:?}")))
    }

    /// Delivers the events, roughly in their order.
    pub(super) async fn deliver_all(&self, events: Vec<Event>) -> Result<(), RunError> {
        let deliveries = stream::iter(events).map(|event| self.deliver(event));
        deliveries.buffer_unordered(CONCURRENT_MAX).try_collect().await
    }

    /// Delivers the events, and waits until the gateways have answered the messages.
    pub(super) async fn round(&self, events: Vec<Event>) -> Result<(), RunError> {
        self.deliver_all(events).await?;
        let is_empty = poll(DRAIN_MAX, async || (self.backlog.get() == 0).then_some(())).await;
        is_empty.ok_or_else(|| violation("the gateway does not empty its inbox"))?;
        let drains = GATEWAYS.into_iter().enumerate().map(|(gateway, name)| self.drain(gateway, name));
        futures_util::future::try_join_all(drains).await?;
        self.run_modem(false)?;
        // Some messages got an HTTP response without an SMS answer. Post them again to collect their answers.
        let posts = stream::iter(self.unanswered.take()).map(|post| self.post(post));
        posts.buffer_unordered(CONCURRENT_MAX).map_ok(drop).try_collect().await
    }
}
