//! Tracks free disk space on this node and its peers, and restricts writes when space is low.
//!
//! Invariant: client writes are refused before a majority runs out of space. Votes, membership changes and system
//! entries are always allowed. Each restriction lifts automatically once free space is slightly above its threshold.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};

use openraft::type_config::TypeConfigExt as _;
use store::Engine;
use tally::command::Principal;
use tally::ids::NodeId;

use crate::greeting::Greetings;
use crate::local::LocalNode;
use crate::runtime::{self, Instant};
use crate::space::DiskLevel;
use crate::types::{RaftEntry, TypeConfig, voters};

/// Tracks the free space on this node's disk, and the disk space levels that peers report.
pub(crate) struct DiskMonitor<E: Engine> {
    node: Arc<LocalNode<E>>,
    greetings: Arc<Greetings<E>>,
    /// This node's disk space level, encoded with [`DiskLevel::number`].
    pressure: AtomicU8,
    free_bytes: AtomicU64,
}

impl<E: Engine> DiskMonitor<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>, greetings: Arc<Greetings<E>>) -> Self {
        Self { node, greetings, pressure: AtomicU8::new(0), free_bytes: AtomicU64::new(0) }
    }

    pub(crate) fn pressure(&self) -> DiskLevel {
        DiskLevel::of_number(self.pressure.load(Ordering::Relaxed)).unwrap_or_default()
    }

    /// Free bytes on this node's disk at the last check.
    pub(crate) fn free_bytes(&self) -> u64 {
        self.free_bytes.load(Ordering::Relaxed)
    }

    /// Re-reads free space. Call before refusing a write or reporting to a peer.
    pub(crate) async fn measure(&self) -> DiskLevel {
        let machine = self.node.machine().clone();
        match TypeConfig::spawn_blocking(move || machine.space()).await {
            Ok(Ok(space)) => {
                let before = self.pressure();
                let pressure = DiskLevel::after(before, space);
                self.free_bytes.store(space.free_bytes, Ordering::Relaxed);
                self.pressure.store(pressure.number(), Ordering::Relaxed);
                if pressure != before {
                    let before = before.name();
                    let room = pressure.name();
                    tracing::warn!(before, room, free_bytes = space.free_bytes, "disk space level changed");
                }
            }
            Ok(Err(error)) => tracing::warn!(%error, "free disk space could not be read"),
            Err(error) => tracing::warn!(%error, "free disk space could not be read"),
        }
        self.pressure()
    }

    /// Measures free space and updates the file that reserves disk space. A nearly full disk gets that space back.
    pub(crate) async fn refresh(&self) {
        let machine = self.node.machine().clone();
        let pressure = self.measure().await;
        let kept = TypeConfig::spawn_blocking(move || machine.keep_reserve(pressure <= DiskLevel::NoUploads));
        match kept.await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::warn!(%error, "the disk space reserve could not be updated"),
            Err(error) => tracing::warn!(%error, "the disk space reserve could not be updated"),
        }
    }

    /// A member's last reported disk space level, or `Plenty` if it has not reported.
    pub(crate) fn pressure_of(&self, id: NodeId) -> DiskLevel {
        if id == self.node.id() {
            return self.pressure();
        }
        self.greetings.reports().get(&id).map(|report| report.pressure).unwrap_or_default()
    }

    /// Whether a majority of the voters is at this disk space level or a worse one.
    pub(crate) fn majority_is(&self, pressure: DiskLevel) -> bool {
        // Fast path: every write calls this, and disks are rarely low on space.
        if self.pressure() < pressure && !self.greetings.any_report(|report| report.pressure >= pressure) {
            return false;
        }
        let metrics = self.node.metrics();
        let voters = voters(metrics.membership_config.membership());
        let short = voters.iter().filter(|id| self.pressure_of(NodeId(**id)) >= pressure).count();
        short > voters.len() / 2
    }

    /// Whether disk space allows a write by `principal`. Refreshes stale disk reports before refusing: if space was
    /// freed on one disk while another filled up, stale reports could show both disks as full.
    pub(crate) async fn allows_write_by(&self, principal: Principal, deadline: Instant) -> bool {
        if !is_client(principal) || !self.majority_is(DiskLevel::Scarce) {
            return true;
        }
        if self.greetings.polled_recently() {
            return false;
        }
        let refresh = async {
            self.measure().await;
            if self.majority_is(DiskLevel::Scarce) {
                self.greetings.poll_peers().await;
            }
        };
        runtime::timeout(runtime::remaining(deadline), refresh).await.ok();
        !self.majority_is(DiskLevel::Scarce)
    }

    /// On a follower: whether to accept these entries. Entries with client writes are refused while disk space is
    /// critically low.
    pub(crate) fn accepts(&self, entries: &[RaftEntry]) -> bool {
        self.pressure() < DiskLevel::Critical || !entries.iter().any(is_client_entry)
    }
}

fn is_client_entry(entry: &RaftEntry) -> bool {
    let openraft::EntryPayload::Normal(proposal) = &entry.payload else { return false };
    let decoded = store::codec::decode_proposal(&proposal.0);
    decoded.is_ok_and(|proposal| is_client(proposal.header.principal))
}

/// Whether space limits apply to this principal. System and operator writes are exempt, because they may free space.
const fn is_client(principal: Principal) -> bool {
    match principal {
        Principal::Session { .. }
        | Principal::Import { .. }
        | Principal::Resend { .. }
        | Principal::Shown { .. }
        | Principal::Sms { .. }
        | Principal::Public => true,
        Principal::System | Principal::Operator => false,
    }
}
