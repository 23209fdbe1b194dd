//! Gives the model's checks access to rows, which may be in memory or in a store.

use alloc::borrow::Cow;
use alloc::collections::BTreeMap;

use crate::row::{Row, RowKey};

pub type Rows = BTreeMap<RowKey, Row>;

/// Row lookup by key, from any storage.
pub trait Source {
    /// The row with this key. Returns `None` if it is missing or unreadable. The caller reports unreadable rows during
    /// its full scan.
    fn row(&self, key: &RowKey) -> Option<Cow<'_, Row>>;
}

impl Source for Rows {
    fn row(&self, key: &RowKey) -> Option<Cow<'_, Row>> {
        self.get(key).map(Cow::Borrowed)
    }
}
