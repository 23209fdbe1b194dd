//! Batches sightings for the audit log. A sighting is a request that this node rejected, such as a failed sign-in.
//!
//! Equal sightings within a few seconds become one entry with a count. The table is bounded; when it is full, new
//! sightings are counted without username and address. A batch with an unknown outcome is retried under the same
//! idempotency key, so it is counted once.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use api_reads::ports::Commands;
use parking_lot::Mutex;
use tally::account::USERNAME_BYTES_MAX;
use tally::audit::{Address, Observation, ObservedRequest, REQUEST_BYTES_MAX, RejectionKind};
use tally::command::{Command, Item, OBSERVATIONS_MAX, Principal, RequestIdentity};
use tally::ids::{Fingerprint, RequestKey};

/// How long rejected requests are collected into one batch for the audit log, in milliseconds.
const GATHER_MS: u64 = 2_000;
/// Number of rejection kinds. `Table` reserves one overflow entry per kind. Once the table is full, that entry counts
/// the rejected requests that have no entry of their own.
const KINDS: usize = RejectionKind::ALL.len();

/// The number of equal sightings, and the request of the first.
type SightingCounts = BTreeMap<(RejectionKind, String, Address), (u32, String)>;

/// Counts of rejected requests that are not in the audit log yet, and whether a flush task is running.
#[derive(Default)]
struct Table {
    counts: SightingCounts,
    writer_running: bool,
}

/// The requests that this node rejected and that are not in the audit log yet.
#[derive(Clone, Default)]
pub(crate) struct Sightings(Arc<Mutex<Table>>);

/// Converts an address to the audit log's format.
pub(crate) fn address(address: IpAddr) -> Address {
    match address {
        IpAddr::V4(address) => address.to_ipv6_mapped().octets(),
        IpAddr::V6(address) => address.octets(),
    }
}

impl Sightings {
    /// Counts a rejected request. It reaches the audit log a few seconds later. `request` may be empty.
    pub(crate) fn record_rejection(
        &self,
        commands: &Arc<dyn Commands>,
        sighting: RejectionKind,
        username: &str,
        from: IpAddr,
        request: &str,
    ) {
        let first = {
            let mut table = self.0.lock();
            table.count(sighting, truncate_username(username), address(from), request);
            !std::mem::replace(&mut table.writer_running, true)
        };
        if first {
            let write = |(sightings, commands): (Self, Arc<dyn Commands>)| async move {
                sightings.write_all(commands.as_ref()).await;
            };
            tokio::spawn(api_http::supervise("audit log", (self.clone(), Arc::clone(commands)), write));
        }
    }

    /// Writes batches to the audit log until the table is empty. A failed batch is retried with the same idempotency
    /// key before a newer batch is written.
    async fn write_all(&self, commands: &dyn Commands) {
        let mut unwritten: Option<Item> = None;
        loop {
            tokio::time::sleep(Duration::from_millis(GATHER_MS)).await;
            let Some(item) = unwritten.take().or_else(|| self.take()) else { return };
            let outcomes = commands.submit(Principal::System, vec![item.clone()]).await;
            if outcomes.first().is_none_or(Result::is_err) {
                tracing::warn!("cannot write refusals to the audit log; will retry");
                unwritten = Some(item);
            }
        }
    }

    /// Takes the pending batch and gives it a new idempotency key. After a `None`, the flush task ends. The next
    /// request that this node rejects starts a new flush task.
    fn take(&self) -> Option<Item> {
        let mut table = self.0.lock();
        if table.counts.is_empty() {
            table.writer_running = false;
            return None;
        }
        let mut key = [0; 16];
        if let Err(error) = getrandom::fill(&mut key) {
            tracing::error!(%error, "cannot generate a key; refusals not written to the audit log");
            table.writer_running = false;
            return None;
        }
        let request = RequestIdentity { key: RequestKey(key), fingerprint: Fingerprint(key) };
        let observed = |((sighting, username, address), (count, request))| ObservedRequest {
            observation: Observation { sighting, username, address, count },
            request,
        };
        let seen: Vec<_> = std::mem::take(&mut table.counts).into_iter().map(observed).collect();
        let command = if seen.iter().all(|one| one.request.is_empty()) {
            Command::Observe(seen.into_iter().map(|one| one.observation).collect())
        } else {
            Command::ObserveRequests(seen)
        };
        Some(Item { request: Some(request), command })
    }
}

impl Table {
    fn count(&mut self, sighting: RejectionKind, username: String, from: Address, request: &str) {
        let key = (sighting, username, from);
        let full = self.counts.len() >= OBSERVATIONS_MAX - KINDS;
        let key = if full && !self.counts.contains_key(&key) {
            (key.0, String::new(), Address::default())
        } else {
            key
        };
        let first = || (0, request[..request.floor_char_boundary(REQUEST_BYTES_MAX)].to_owned());
        let (counted, _) = self.counts.entry(key).or_insert_with(first);
        *counted = counted.saturating_add(1);
    }
}

fn truncate_username(username: &str) -> String {
    let end = username.floor_char_boundary(USERNAME_BYTES_MAX.min(username.len()));
    username.get(..end).unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use futures_util::future::BoxFuture;
    use tally::outcome::{Answer, Outcome};

    use super::*;
    use api_reads::ports::SubmitError;

    /// A fake cluster that commits every write but loses its first responses.
    struct LossyCluster {
        lost: usize,
        sent: Mutex<Vec<Item>>,
    }

    impl Commands for LossyCluster {
        fn submit(
            &self,
            _: Principal,
            mut items: Vec<Item>,
        ) -> BoxFuture<'_, Vec<Result<Answer, SubmitError>>> {
            let mut sent = self.sent.lock();
            sent.append(&mut items);
            let answer = if sent.len() > self.lost {
                Ok(Answer { outcome: Outcome::Done, replay: false })
            } else {
                Err(SubmitError::Unknown)
            };
            Box::pin(async move { vec![answer] })
        }
    }

    fn counts(item: &Item) -> Vec<(String, u32)> {
        let Command::Observe(counts) = &item.command else { panic!("something else: {item:?}") };
        counts.iter().map(|observation| (observation.username.clone(), observation.count)).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn batch_with_unknown_outcome_is_retried_under_same_key() {
        let cluster = Arc::new(LossyCluster { lost: 2, sent: Mutex::default() });
        let commands: Arc<dyn Commands> = Arc::<LossyCluster>::clone(&cluster);
        let (sightings, address) = (Sightings::default(), IpAddr::from([127, 0, 0, 1]));
        let record_rejection = |name: &str| {
            sightings.record_rejection(&commands, RejectionKind::SignInFailed, name, address, "");
        };
        record_rejection("a");
        record_rejection("a");
        tokio::time::sleep(Duration::from_millis(GATHER_MS + GATHER_MS / 2)).await;
        // A new rejection goes into the next batch, not into the one being retried.
        record_rejection("b");
        tokio::time::sleep(Duration::from_millis(10 * GATHER_MS)).await;
        let sent = cluster.sent.lock().clone();
        let written: Vec<_> = sent.iter().map(counts).collect();
        let (first, next) = (vec![("a".to_owned(), 2)], vec![("b".to_owned(), 1)]);
        assert_eq!(written, [first.clone(), first.clone(), first, next]);
        assert!(sent[0].request.is_some() && sent[0] == sent[1] && sent[1] == sent[2]);
        assert_ne!(sent[2].request, sent[3].request);
        // A rejection after the flush task has ended starts a new task.
        record_rejection("c");
        tokio::time::sleep(Duration::from_millis(2 * GATHER_MS)).await;
        assert_eq!(cluster.sent.lock().len(), 5);
    }

    #[test]
    fn rejected_requests_are_counted_even_when_the_buffer_is_full() {
        let mut table = Table::default();
        for number in 0..1_000_u32 {
            table.count(RejectionKind::SignInFailed, number.to_string(), Address::default(), "");
            table.count(RejectionKind::Denied, number.to_string(), Address::default(), "GET /");
        }
        assert!(table.counts.len() <= OBSERVATIONS_MAX);
        assert_eq!(table.counts.values().map(|(count, _)| count).sum::<u32>(), 2_000);
    }

    #[test]
    fn long_username_is_truncated_at_character_boundary() {
        assert_eq!(truncate_username("petugas"), "petugas");
        assert_eq!(truncate_username(&"\u{e9}".repeat(40)).len(), 64);
        assert!(truncate_username(&format!("a{}", "\u{e9}".repeat(40))).len() <= 64);
    }
}
