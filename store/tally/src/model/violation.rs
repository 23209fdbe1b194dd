//! The invariant violations that a state can have.
//!
//! Invariant: each guarantee about the stored rows has one variant here. Only the `invariants` module creates
//! violations.

use crate::ids::{AccountId, AttachmentId, ContestId, SessionId};
use crate::region::{RegionCode, StationCode};
use crate::row::RowKey;

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum Violation {
    /// The stored sums differ from the recount.
    #[error("sums of {0} in {1} are not those of its forms")]
    Sums(ContestId, RegionCode),
    /// The stored sums differ from the sum of the regions below.
    #[error("sums of {0} in {1} are not those of the regions below")]
    Children(ContestId, RegionCode),
    /// The stored counts of a region differ from a recount of its stations.
    #[error("counts of region {0} are not those of its stations")]
    Region(RegionCode),
    /// A region's parent or a station's village is not defined.
    #[error("region {0} is needed but not defined")]
    RegionMissing(RegionCode),
    /// A form's contest is undefined or not held at its station, or the station is undefined or withdrawn.
    #[error("{0} at {1} has a form but is not held there")]
    NotHeld(ContestId, StationCode),
    /// A form does not match its history of events, or that history has a gap.
    #[error("history of {0} at {1} does not lead to its form")]
    History(ContestId, StationCode),
    /// A form's stored digest differs from the digest computed from the form.
    #[error("digest of {0} at {1} is not that of its form")]
    Digest(ContestId, StationCode),
    /// The change feed does not match the events in a form's history.
    #[error("the change feed differs from the history of {0} at {1}")]
    Change(ContestId, StationCode),
    /// The transparency log and the events differ.
    #[error("the transparency log is not that of the change feed")]
    Log,
    /// A counter in the state's `Ledger` row is wrong.
    #[error("the ledger's {0} are wrong")]
    Ledger(&'static str),
    /// An account's row does not match the lookup table of user names.
    #[error("account {0:?} and its name differ")]
    Account(AccountId),
    #[error("session {0:?} belongs to no account")]
    Session(SessionId),
    /// The request queue and the idempotency records disagree at this sequence number.
    #[error("remembered request {0} and its place in the queue differ")]
    Request(u64),
    /// An attachment's row and an event disagree on whether the event references that attachment.
    #[error("attachment {0:?} and the event that names it differ")]
    Attachment(AttachmentId),
    /// A village's summary does not match the forms of its stations.
    #[error("the forms of {0} in {1} differ from their village's summary")]
    Neighbourhood(ContestId, RegionCode),
    /// The number of forms in the village summaries differs from the number of stored forms.
    #[error("the village summaries do not list every form exactly once")]
    Neighbours,
    /// A form's complaints do not match its stored complaint counts.
    #[error("the complaints about {0} at {1} are not those that were counted")]
    Complaints(ContestId, StationCode),
    /// A row's kind does not match its key.
    #[error("a row of the wrong kind is stored under {0:?}")]
    Kind(RowKey),
}
