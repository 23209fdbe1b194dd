//! Replicates attachments to a majority and records which nodes store them. This happens before a command references
//! the attachments.
//!
//! Invariant: a node counts as a holder only if it has just confirmed that it stores the whole attachment durably. A
//! withdrawn attachment needs no copy and counts as held, so that a form that names it again keeps its numbers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use store::Engine;
use tally::ids::{AttachmentId, LogTime, NodeId};
use tokio::sync::mpsc;

use super::{AttachmentFailure, Attachments};
use crate::dial::Purpose;
use crate::quorum::is_majority;
use crate::rpc::route::Route;
use crate::rpc::wire;
use crate::runtime::{self, Instant};
use crate::settings::{ATTACHMENT_NAMES_MAX, ATTACHMENT_RENEW_MS};

/// Timeout of a hold request, which asks a peer to store attachments. It includes the time to fetch them.
pub(super) const HOLD_DEADLINE: Duration = Duration::from_secs(20);

/// When a peer asks this node to store attachments, fetching the missing ones may take this long. The timeout is
/// shorter than [`HOLD_DEADLINE`], so that the response reaches the peer in time.
const LOCAL_FETCH_DEADLINE: Duration = Duration::from_secs(15);

/// How long to retry voters that were unreachable or could not fetch an attachment. Long enough for a voter to restart
/// and reconnect.
const RETRY_MAX: Duration = Duration::from_secs(3);

const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// For each attachment, the nodes that confirmed that they store it. Only responses that arrived in time count.
#[derive(Debug, Default)]
pub(crate) struct Holders {
    holders: BTreeMap<AttachmentId, BTreeSet<u64>>,
    /// Whether every voter answered.
    complete: bool,
}

impl Holders {
    pub(super) fn of(&self, id: AttachmentId) -> BTreeSet<u64> {
        self.holders.get(&id).cloned().unwrap_or_default()
    }

    /// The nodes that hold all of `ids`. `None` if every voter answered and one of the attachments has no holder.
    pub(crate) fn of_all(&self, ids: &[AttachmentId]) -> Option<BTreeSet<u64>> {
        let mut common: Option<BTreeSet<u64>> = None;
        for id in ids {
            let holders = self.of(*id);
            if holders.is_empty() && self.complete {
                return None;
            }
            common = Some(match common {
                None => holders,
                Some(common) => common.intersection(&holders).copied().collect(),
            });
        }
        Some(common.unwrap_or_default())
    }
}

impl<E: Engine> Attachments<E> {
    /// Asks the voters to store `ids`, and returns the nodes that hold them. The wait ends when a majority holds every
    /// attachment, when no voter has one of the attachments, or on timeout. Running fetches continue.
    pub(crate) async fn hold(self: &Arc<Self>, ids: &[AttachmentId], deadline: Instant) -> Holders {
        let retry_until = runtime::now() + RETRY_MAX.min(runtime::remaining(deadline));
        loop {
            let holding = self.hold_once(ids, deadline).await;
            let enough = |common: BTreeSet<u64>| is_majority(&self.node.configurations(), &common);
            let settled = ids.is_empty() || holding.of_all(ids).is_none_or(enough);
            if settled || runtime::remaining(retry_until) <= RETRY_PAUSE {
                return holding;
            }
            runtime::sleep(RETRY_PAUSE).await;
        }
    }

    async fn hold_once(self: &Arc<Self>, ids: &[AttachmentId], deadline: Instant) -> Holders {
        let configurations = self.node.configurations();
        let voters: BTreeSet<u64> = configurations.iter().flatten().copied().collect();
        let at = self.storing_time();
        let (sender, mut answers) = mpsc::channel(voters.len().max(1));
        for voter in &voters {
            let attachments = Arc::clone(self);
            let sender = sender.clone();
            let voter = *voter;
            let ids = ids.to_vec();
            runtime::spawn(async move {
                let held = attachments.ask_to_hold(voter, at, ids).await;
                // The caller may have returned already. The attachments are stored anyway.
                sender.send((voter, held)).await.ok();
            });
        }
        drop(sender);
        let mut holding = Holders { complete: true, ..Holders::default() };
        for _ in 0..voters.len() {
            let answer = runtime::timeout(runtime::remaining(deadline), answers.recv()).await;
            let Ok(Some((voter, held))) = answer else {
                holding.complete = false;
                return holding;
            };
            let Some(held) = held else {
                holding.complete = false;
                continue;
            };
            for (id, _) in ids.iter().zip(held).filter(|(_, held)| *held) {
                holding.holders.entry(*id).or_default().insert(voter);
            }
            let common = holding.of_all(ids).unwrap_or_default();
            if is_majority(&configurations, &common) {
                return holding;
            }
        }
        holding
    }

    /// Asks a voter to store `ids`. Returns for each id whether the voter holds it; `None` if it does not answer.
    async fn ask_to_hold(
        self: &Arc<Self>,
        voter: u64,
        at: LogTime,
        ids: Vec<AttachmentId>,
    ) -> Option<Vec<bool>> {
        if voter == self.node.id().0 {
            return Some(self.store_locally(ids, at, None).await);
        }
        let member = self.node.member(NodeId(voter))?;
        let link = self.node.peers().link(&member, Purpose::Bulk);
        let mut held = Vec::with_capacity(ids.len());
        for names in ids.chunks(ATTACHMENT_NAMES_MAX) {
            let request = wire::attachments::HOLD_REQUEST.encode(&(at, names.to_vec()));
            let answer = link.call(Route::AttachmentHold, request, HOLD_DEADLINE).await.ok()?;
            let flags = wire::attachments::HOLD_RESPONSE.decode(answer).ok()?;
            if flags.len() != names.len() {
                return None;
            }
            held.extend(flags);
        }
        Some(held)
    }

    /// Renews the timestamps of stored attachments and fetches the others. Returns for each id whether it is stored.
    pub(super) async fn store_locally(
        self: &Arc<Self>,
        ids: Vec<AttachmentId>,
        at: LogTime,
        from: Option<NodeId>,
    ) -> Vec<bool> {
        let at = at.max(self.storing_time());
        let deadline = runtime::now() + LOCAL_FETCH_DEADLINE;
        let names = ids.clone();
        let here = self.on_disk(move |files| {
            names.into_iter().map(|id| renew_if_stored(files, id, at)).collect::<Result<Vec<bool>, _>>()
        });
        let here = here.await.unwrap_or_else(|error| {
            tracing::warn!(%error, "stored attachments could not be checked");
            vec![false; ids.len()]
        });
        let fetched = ids.into_iter().zip(here).map(|(id, here)| async move {
            here || self.is_withdrawn(id) || self.fetch(id, from, deadline).await.is_ok()
        });
        futures_util::future::join_all(fetched).await
    }

    pub(crate) async fn hold_for_peer(
        self: &Arc<Self>,
        at: LogTime,
        ids: Vec<AttachmentId>,
        peer: NodeId,
    ) -> Result<Vec<bool>, AttachmentFailure> {
        if ids.len() > ATTACHMENT_NAMES_MAX {
            return Err(AttachmentFailure::Refused("too many attachment ids".into()));
        }
        Ok(self.store_locally(ids, at, Some(peer)).await)
    }
}

/// Returns whether the attachment is stored. Renews its timestamp if it is older than `ATTACHMENT_RENEW_MS`.
fn renew_if_stored<F: store::engine::Disk>(
    files: &store::AttachmentFiles<F>,
    id: AttachmentId,
    at: LogTime,
) -> Result<bool, store::StoreError> {
    match files.record(id) {
        Ok(Some(record)) => {
            files.flush_directory(id)?;
            let is_old = at.0.saturating_sub(record.stored_at.0) > ATTACHMENT_RENEW_MS;
            if is_old { files.renew(id, at) } else { Ok(true) }
        }
        // Report a damaged copy as missing, so that a fetch replaces it.
        Ok(None) | Err(store::StoreError::AttachmentDamaged(_)) => Ok(false),
        Err(error) => Err(error),
    }
}
