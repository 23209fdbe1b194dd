//! The state as a decision sees it: rows that it reads and changes in place.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::contest::Contest;
use crate::ids::ContestId;
use crate::log::FeedPosition;
use crate::row::{Change, Row, RowKey};

/// All contests, retired ones too.
pub type Contests = Arc<BTreeMap<ContestId, Arc<Contest>>>;

/// A row cannot be read, or its kind does not match its key. The input never causes this.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("a decision needs a row that is unreadable or of another kind: {0:?}")]
pub struct RowError(pub RowKey);

/// The state, with the changes of all earlier items.
pub trait State {
    fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, RowError>;

    /// One row, to change it. Setting it to `None` deletes it.
    fn row_mut(&mut self, key: RowKey) -> Result<&mut Option<Arc<Row>>, RowError>;

    fn contests(&self) -> Contests;

    /// The first `limit` entries of the change feed from a position on.
    fn feed(&mut self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, RowError>;
}
