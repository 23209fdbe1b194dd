//! The state machine: applies entries and returns answers.
//!
//! Invariant: each apply round, which is one or more entries, takes effect atomically. The database holds the state
//! at one log index. A view is a snapshot and never changes. After the first error nothing more is applied.

mod apply;
mod attachments;
mod buffer;
mod cache;
pub(crate) mod chain;
mod derived;
mod dirty;
pub(crate) mod fence;
mod filter;
mod flush;
mod hash;
mod open;
mod party_totals;
mod preload;
pub(crate) mod quarantine;
mod recent;
mod round;
mod rows;
mod scrub;
mod shares;
mod snapshots;
mod stations;
mod verify;
mod view;

use std::any::Any;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock, Weak};

use arc_swap::{ArcSwap, ArcSwapOption};
use bytes::Bytes;
use parking_lot::Mutex;
use tally::Levels;

pub use crate::records::{BUCKETS, StateSums};
pub use attachments::NewAttachments;
pub use dirty::Dirty;
pub use hash::{HashPoint, Sums, SumsPoint, bucket_name};
pub(crate) use hash::{SumsBuilder, recompute, sums};
pub(crate) use open::{
    check_level, check_level_of, create, open, read_applied, read_ledger, read_points, read_sums,
};
pub use party_totals::PartyTotalsChecks;
pub(crate) use rows::read_row;
pub use scrub::differing_parts;
pub(crate) use snapshots::describe;
pub use snapshots::{IncomingSnapshot, VerifiedSnapshot};
pub use view::View;

use crate::attachments::AttachmentFiles;
use crate::codec::AppliedRecord;
use crate::engine::{Disk, Engine, EngineError};
use crate::entry::LogId;
use crate::error::StoreError;
use crate::identity::Identity;
use crate::options::StateMemory;
use crate::snapshot::SnapshotDirectory;
use dirty::DirtyRegions;
use recent::RecentSums;
use view::StateSnapshot;

/// The state hash and its bucket sums at each recent `Command::Mark` entry, oldest first. The list is in an `Arc`,
/// because all views share it.
type Points = Arc<Vec<SumsPoint>>;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct AppliedPosition {
    pub id: Option<LogId>,
    /// The log entry that holds the last applied membership.
    pub membership_id: Option<LogId>,
    /// The last applied membership, as the cluster layer encoded it.
    pub membership: Option<Bytes>,
}

impl AppliedPosition {
    fn of(record: &AppliedRecord) -> Self {
        Self { id: record.id, membership_id: record.membership_id, membership: record.membership.clone() }
    }
}

/// State that only the applying thread uses.
struct Core<E: Engine> {
    engine: E,
    /// Directory of the database, relative to the disk's root.
    directory: String,
    recent: RecentSums,
    /// The first error, after which nothing is applied.
    failure: Option<String>,
}

struct Shared<E: Engine> {
    disk: E::Disk,
    identity: Identity,
    levels: Levels,
    memory: StateMemory,
    core: Mutex<Core<E>>,
    state: ArcSwap<StateSnapshot<E>>,
    dirty: Mutex<DirtyRegions>,
    attachments: Mutex<NewAttachments>,
    /// This mutex is held during a flush. After a failed flush, the mutex holds the error.
    flushing: Mutex<Option<EngineError>>,
    /// Directories of states replaced by snapshots, each with a handle that shows whether it is still open.
    retired: Mutex<Vec<(String, Weak<dyn Any + Send + Sync>)>>,
    entries_since_flush: AtomicU64,
    bytes_since_flush: AtomicU64,
    party_totals_checks: AtomicU64,
    party_totals_rebuilds: AtomicU64,
    quarantine: ArcSwapOption<String>,
    fence: OnceLock<String>,
    snapshots: SnapshotDirectory<E>,
    attachment_files: AttachmentFiles<E::Disk>,
    /// The lock on the data directory, held until the last clone of the machine is dropped.
    _lock: Arc<<E::Disk as Disk>::Lock>,
}

/// A handle to the state machine. Clones share one state.
pub struct Machine<E: Engine> {
    shared: Arc<Shared<E>>,
}

impl<E: Engine> Clone for Machine<E> {
    fn clone(&self) -> Self {
        Self { shared: Arc::clone(&self.shared) }
    }
}

impl<E: Engine> Machine<E> {
    pub fn identity(&self) -> Identity {
        self.shared.identity
    }

    /// The feature levels that this build supports. The state's level is always within them.
    pub fn levels(&self) -> Levels {
        self.shared.levels
    }

    pub fn applied(&self) -> AppliedPosition {
        self.shared.state.load().applied.clone()
    }

    /// Returns a consistent view of the newest state.
    pub fn view(&self) -> View<E> {
        View::of(self.shared.state.load_full())
    }

    /// The running hash of all rows, at the last applied index.
    pub fn state_hash(&self) -> HashPoint {
        self.shared.state.load_full().hash()
    }

    /// The hash sums at the last 64 hash points, oldest first. A hash point is a log entry that contains a
    /// `Command::Mark`.
    pub fn hash_points(&self) -> Arc<Vec<SumsPoint>> {
        Arc::clone(&self.shared.state.load().points)
    }

    /// Recomputes the hash by reading all rows, which is slow. If the result differs from [`Self::state_hash`] at the
    /// same index, the state is damaged.
    pub fn recompute_hash(&self) -> Result<HashPoint, StoreError> {
        let state = self.shared.state.load_full();
        Ok(HashPoint { index: state.index(), hash: recompute(&state.rows())?.hash })
    }

    pub fn take_dirty(&self) -> Dirty {
        let log = std::mem::replace(&mut *self.shared.dirty.lock(), DirtyRegions::EMPTY);
        log.finish()
    }

    /// Marks all regions as dirty for the next [`Self::take_dirty`].
    pub fn mark_dirty(&self) {
        *self.shared.dirty.lock() = DirtyRegions::ALL;
    }

    /// Returns the attachments that were newly referenced by forms since the last call, and resets the list.
    pub fn take_new_attachments(&self) -> NewAttachments {
        std::mem::take(&mut *self.shared.attachments.lock())
    }

    /// The attachment store. It is in the same directory but not part of the state.
    pub fn attachment_files(&self) -> &AttachmentFiles<E::Disk> {
        &self.shared.attachment_files
    }

    /// The database. It contains the state as of the last flush.
    pub(crate) fn engine(&self) -> E {
        self.shared.core.lock().engine.clone()
    }

    pub(crate) fn snapshots(&self) -> &SnapshotDirectory<E> {
        &self.shared.snapshots
    }

    pub(crate) fn disk(&self) -> &E::Disk {
        &self.shared.disk
    }
}
