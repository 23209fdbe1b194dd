//! The interface through which the state machine reads rows and changes them in place while it decides a command.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::contest::Contest;
use crate::ids::ContestId;
use crate::log::FeedPosition;
use crate::row::{Change, Row, RowKey};

/// All contests, retired ones too.
pub type Contests = Arc<BTreeMap<ContestId, Arc<Contest>>>;

/// A row cannot be read, or its kind does not match its key. Invalid input never causes this error.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("a decision needs a row that is unreadable or of another kind: {0:?}")]
pub struct RowError(pub RowKey);

/// The state that a command sees. It includes the changes of all earlier commands.
pub trait State {
    fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, RowError>;

    /// Mutable access to one row. Setting the value to `None` deletes the row.
    fn row_mut(&mut self, key: RowKey) -> Result<&mut Option<Arc<Row>>, RowError>;

    fn contests(&self) -> Contests;

    /// Up to `limit` entries of the change feed, starting at position `first`.
    fn feed(&mut self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, RowError>;
}
