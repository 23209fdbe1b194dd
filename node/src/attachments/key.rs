//! Follows changes of `bucket.credentials_file`.
//!
//! Invariant: a new key replaces the one in use only after the store has accepted it.

use std::io::Read as _;
use std::sync::Arc;

use bucket::{Bucket, BucketError};
use node_setup::settings;
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;

use super::{AttachmentStore, WATCH_INTERVAL, unavailable};

const FILE_BYTES_MAX: u64 = 64 * 1024;

/// The file's content; `None` if there is none, or it is unreadable. This call blocks on the disk.
pub(super) fn read(settings: &settings::Bucket) -> Option<Vec<u8>> {
    let file = std::fs::File::open(settings.credentials_file.as_ref()?).ok()?;
    let mut bytes = Vec::new();
    file.take(FILE_BYTES_MAX).read_to_end(&mut bytes).ok().map(|_| bytes)
}

impl AttachmentStore {
    /// `content` is the file's content at the node's start.
    pub(super) async fn watch_key(self: Arc<Self>, settings: settings::Bucket, mut content: Option<Vec<u8>>) {
        // A client that is not in use yet. It is tried in every round, because a store may learn a new key late.
        let mut candidate = None;
        loop {
            tokio::time::sleep(WATCH_INTERVAL).await;
            let (settings, known) = (settings.clone(), content.clone());
            let change = spawn_blocking(move || {
                let content = Some(read(&settings)).filter(|content| *content != known)?;
                Some((
                    content,
                    node_setup::bucket::connect(&settings, Handle::current()).map_err(unavailable),
                ))
            });
            if let Ok(Some((changed, client))) = change.await {
                content = changed;
                candidate = Some(client);
            }
            let Some(client) = candidate.clone() else { continue };
            let failure = self.switch_to(client).await.err();
            if failure.is_none() {
                tracing::info!("the node uses the new key in bucket.credentials_file");
                candidate = None;
            }
            self.state.lock().key_failure = failure.map(|cause| {
                format!(
                    "the new key in bucket.credentials_file does not work, so the old one is in use: {cause}"
                )
            });
        }
    }

    async fn switch_to(&self, client: Result<Bucket, BucketError>) -> Result<(), BucketError> {
        let bucket = client?;
        bucket.check(!self.cluster.settings().edge).await?;
        *self.bucket.lock() = Ok(bucket);
        Ok(())
    }
}
