//! Why a proof does not hold.

use tally::region::RegionCode;
use tlog::note::NoteError;

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum ProofError {
    #[error(transparent)]
    Note(#[from] NoteError),
    /// One part of the input is malformed. The string says which part.
    #[error("the {0} is malformed")]
    Malformed(&'static str),
    /// The checkpoint and the keys belong to different logs.
    #[error("the checkpoint is of the log {found}, but the keys are of {expected}")]
    OtherOrigin {
        /// The origin (log name) that the keys belong to.
        expected: String,
        found: String,
    },
    /// A signature names a known key and does not verify.
    #[error("the signature of node {node} does not match the checkpoint")]
    InvalidSignature { node: u64 },
    /// Too few known keys have signed.
    #[error("{signers} known keys have signed the checkpoint, and {quorum} must")]
    NoQuorum {
        /// The number of known keys that signed.
        signers: usize,
        quorum: usize,
    },
    /// The hashes do not lead to the checkpoint's root.
    #[error("the proof does not lead to the root of the checkpoint")]
    NotIncluded,
    /// The hash of a region's table differs from the commitment in its parent's table.
    #[error("the table of region {0} does not match its commitment")]
    Commitment(RegionCode),
    /// A region's total is not the sum of its children's rows.
    #[error("the total of region {0} is not the sum of its parts")]
    Sum(RegionCode),
}
