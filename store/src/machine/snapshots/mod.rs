//! Builds a snapshot of the state, and replaces the state with a received one. The `snapshot` module manages the
//! finished files.
//!
//! Invariant: a manifest's metadata is read from the database checkpoint itself. A crash at any step of an installation
//! leaves the old state or the new one.

mod build;
mod history;
mod install;
mod receive;

pub use receive::{IncomingSnapshot, VerifiedSnapshot};

use super::open::{read_applied, read_level};
use crate::codec::AppliedRecord;
use crate::engine::Reader;
use crate::error::StoreError;
use crate::identity::Identity;
use crate::records::SnapshotMeta;

const STAGING: &str = "staging";

pub(crate) fn describe<R: Reader>(rows: &R, identity: &Identity) -> Result<SnapshotMeta, StoreError> {
    let AppliedRecord { id, membership_id, membership, hash } = read_applied(rows)?;
    let level = read_level(rows)?;
    let Identity { cluster, epoch, .. } = *identity;
    Ok(SnapshotMeta { cluster, epoch, applied: id, membership_id, membership, hash, level })
}
