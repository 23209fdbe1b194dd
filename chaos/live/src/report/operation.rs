//! A client's operation, as `history.jsonl` records it.

use serde::Serialize;

#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum OperationOutcome {
    Done,
    Refused,
    Unknown,
}

#[derive(Clone, Debug, Serialize)]
pub struct Operation {
    pub client: String,
    /// The kind of operation: `write`, `read-local` and so on.
    pub kind: &'static str,
    /// What the operation reads or writes, such as a station or region.
    pub object: String,
    pub called_us: u64,
    pub ended_us: u64,
    pub ended: OperationOutcome,
    /// The revision or index that was requested or seen.
    pub revision: u64,
    /// Log index in the answer.
    pub index: u64,
}

/// The `kind` of a write that is sent once, to one node, without retries. An unanswered write of this kind counts as
/// one failed attempt. It does not count as an abandoned form.
pub const WRITE_ONCE: &str = "write-once";

impl Operation {
    /// Whether it submits a form, alone or in a batch.
    pub fn is_write(&self) -> bool {
        matches!(self.kind, "write" | "batch" | WRITE_ONCE)
    }
}
