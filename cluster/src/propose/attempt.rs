//! The outcome of one attempt to write a chunk of items as one log entry.

use tally::outcome::Answer;

use crate::error::ProposeError;

pub(super) enum Attempt {
    /// The proposal was written. Holds the answers to its items.
    Answered(Vec<Answer>),
    /// Certainly not written. A retry is safe.
    NotWritten,
    /// The proposal may have been written, or may still be written later.
    Unknown,
    /// Refused. The error goes to the caller without a retry.
    Refused(ProposeError),
}
