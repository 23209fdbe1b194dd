//! Why a read, a write or an operator's request fails.

/// Why a read failed. A read never falls back to older data than requested.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum ReadError {
    /// This node's data is older than the read allows, or the node did not catch up in time.
    #[error("data on this node is older than requested")]
    Stale,
    /// No leader confirmed the read in time.
    #[error("no leader confirmed the read in time")]
    NoLeader,
    /// Too many reads of this kind are waiting.
    #[error("too many reads wait")]
    Overloaded,
    /// This node is quarantined because its state is wrong. The client should read from another node.
    #[error("this node's state is quarantined")]
    Quarantined,
    /// The store could not be read.
    #[error("the store could not be read: {0}")]
    Store(String),
}

/// Why a submitted write got no result from the state machine.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum SubmitError {
    /// Not stored: no leader was found in time.
    #[error("no leader was found in time")]
    NoLeader,
    /// Not stored: too many writes are waiting.
    #[error("too many writes are waiting")]
    Overloaded { retry_after_s: u32 },
    /// Not stored: a majority lacks disk space.
    #[error("too little disk space")]
    DiskFull,
    /// Not stored: an item exceeds the size limit of a log entry.
    #[error("exceeds the size limit of a log entry")]
    TooLarge,
    /// Not stored: the write refers to an attachment that no node has.
    #[error("an attachment is unknown")]
    AttachmentUnknown,
    /// Not stored: the write refers to an attachment that fewer than a majority of the nodes have.
    #[error("an attachment is not on a majority")]
    AttachmentNotHeld,
    /// The write may or may not be stored. Retry with the same key to find out.
    #[error("outcome unknown")]
    Unknown,
}

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum OperationError {
    /// A precondition does not hold. The text says what to do.
    #[error("{}", .0.english())]
    Precondition(texts::Message),
    /// No leader, or no answer in time.
    #[error("{}", .0.english())]
    Unavailable(texts::Message),
    #[error("{0}")]
    Failed(String),
}
