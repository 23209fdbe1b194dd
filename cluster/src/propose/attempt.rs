//! The outcome of one attempt to write a chunk of items as one log entry.

use tally::outcome::Answer;

use crate::error::ProposeError;

pub(super) enum Attempt {
    /// Written, with these answers.
    Answered(Vec<Answer>),
    /// Certainly not written. A retry is safe.
    NotWritten,
    /// Possibly written, now or later.
    Unknown,
    /// Refused. The error goes to the caller without a retry.
    Refused(ProposeError),
}
