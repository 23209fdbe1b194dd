//! Errors, grouped by what the caller does next.

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The settings conflict with each other or with the data directory. The text says how.
    #[error("{0}")]
    Settings(String),
    /// The store failed or contains unreadable data.
    #[error("storage: {0}")]
    Storage(String),
}

/// Why a proposed item got no answer. In every case it is safe to send the same item again with the same idempotency
/// key.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum ProposeError {
    /// There is no leader, or none was reached within the deadline; nothing was written.
    #[error("no leader within the deadline")]
    NoLeader,
    /// Too many writes are in flight. Nothing was written; retry later.
    #[error("too many writes are in flight")]
    Overloaded,
    /// A majority is low on disk space. Nothing was written.
    #[error("a majority of the voters is low on disk space")]
    DiskFull,
    /// The item may or may not have been written. Send it again with the same key.
    #[error("the outcome is not known")]
    Unknown,
    /// No reachable node stores a referenced attachment. Nothing was written.
    #[error("a referenced attachment is unknown")]
    AttachmentUnknown,
    /// A referenced attachment could not be replicated to a majority in time. Nothing was written.
    #[error("a referenced attachment is not on a majority")]
    AttachmentNotHeld,
    /// The item exceeds the size limit of a log entry. A retry cannot succeed.
    #[error("the item exceeds the size limit of a log entry")]
    TooLarge,
}

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum ReadError {
    #[error("index {wanted} was not reached in time; applied is {applied}")]
    BehindIndex { wanted: u64, applied: u64 },
    #[error("the last contact with the leader is older than the read allows")]
    TooOld {
        /// The age of the last contact with the leader in milliseconds, or -1 if there was none.
        age_ms: i64,
    },
    #[error("no leader confirmed the read in time")]
    NoLeader,
    /// This node's state is quarantined. The text says why.
    #[error("this node's state is quarantined: {0}")]
    Quarantined(String),
}

/// Why a membership change, leadership transfer or bootstrap failed.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum OperateError {
    /// A precondition does not hold. The text says what to do.
    #[error("{}", .0.english())]
    Precondition(texts::Message),
    /// No leader or no answer in time; the text says which.
    #[error("{}", .0.english())]
    Unavailable(texts::Message),
    #[error("{0}")]
    Failed(String),
}

impl OperateError {
    pub(crate) fn failed(error: impl std::fmt::Display) -> Self {
        Self::Failed(error.to_string())
    }
}
