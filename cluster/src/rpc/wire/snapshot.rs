//! Frames for snapshot transfer.
//!
//! Invariant: files are identified by their position in the manifest, so no name from the wire reaches a path.

use bytes::Bytes;
use openraft::raft::SnapshotResponse;

use super::frame::{Codec, Kind};
use super::record::record;
use crate::types::{RaftVote, TypeConfig};

/// The encoded manifest.
pub(crate) const OFFER: Codec<Bytes> = Codec::new(Kind::SnapshotOffer);
/// How many bytes of each file the receiver already has.
pub(crate) const STATE: Codec<Vec<u64>> = Codec::new(Kind::SnapshotState);
pub(crate) const CHUNK: Codec<Chunk> = Codec::new(Kind::SnapshotChunk);
/// The snapshot id and the sender's vote.
pub(crate) const FINISH: Codec<(String, RaftVote)> = Codec::new(Kind::SnapshotFinish);
pub(crate) const RESPONSE: Codec<SnapshotResponse<TypeConfig>> = Codec::new(Kind::SnapshotResponse);

record! {
    #[derive(Clone, Debug, Eq, PartialEq)]
    struct Chunk {
        snapshot: String,
        /// Position of the file in the manifest.
        file: u32,
        offset: u64,
        bytes: Bytes,
    }
}

record!(impl SnapshotResponse<TypeConfig> { vote: RaftVote });
