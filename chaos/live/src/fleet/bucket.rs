//! The object store of a fleet that keeps its photos in a bucket.

use kit::seaweed::Seaweed;

use super::Fleet;
use crate::{RunError, harness};

impl Fleet {
    /// Moves the photos to the bucket of `store`. The nodes must have started with its settings.
    pub(crate) async fn use_bucket(&mut self, store: Seaweed) -> Result<(), RunError> {
        self.store = Some(store);
        self.order(&["attachments", "move", "--to", "bucket"]).await
    }

    pub(crate) fn store(&mut self) -> Result<&mut Seaweed, RunError> {
        self.store.as_mut().ok_or_else(|| harness("there is no object store"))
    }
}
