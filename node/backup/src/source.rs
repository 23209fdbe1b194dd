//! What the engine asks of a node.

use bytes::Bytes;
use node_setup::failure::Failure;
use node_setup::text;
use store::backup::{BackupManifest, BackupObject, LogBatch};
use tally::ids::AttachmentId;

use crate::catalog::{Ancestor, Catalog, Evidence, Lineage, Standing};

/// An index that no node has reached. The answer then names the node's last entry.
pub(crate) const END: u64 = i64::MAX.unsigned_abs();

pub(crate) struct Offer {
    pub(crate) manifest: BackupManifest,
    /// Whether a leader has confirmed that it has every write that was acknowledged before the request.
    pub(crate) is_current: bool,
}

pub(crate) struct LogAnswer {
    pub(crate) batch: LogBatch,
    /// The chain hash at the index that was asked for.
    pub(crate) chain: Option<u64>,
    /// Whether the node hears a leader.
    pub(crate) is_fresh: bool,
}

impl LogAnswer {
    pub(crate) fn new(mut batch: LogBatch, after: u64, chain: Option<u64>, is_fresh: bool) -> Self {
        if batch.previous.id.index == after {
            batch.previous.chain = chain;
        }
        Self { batch, chain, is_fresh }
    }

    pub(crate) const fn lineage(&self) -> Lineage {
        Lineage { cluster: self.batch.cluster, epoch: self.batch.epoch }
    }
}

pub(crate) trait Source {
    fn name(&self) -> &str;
    /// A new full backup. Fails if no leader confirms it, unless it `may_be_stale`.
    async fn offer(&self, may_be_stale: bool) -> Result<Offer, Failure>;
    /// The next bytes of an object. `None` if the offer has ended.
    async fn chunk(&self, offer: &str, object: &BackupObject, offset: u64) -> Result<Option<Bytes>, Failure>;
    async fn log(&self, after: u64) -> Result<LogAnswer, Failure>;
    async fn ancestors(&self) -> Result<Vec<Ancestor>, Failure>;
    /// `None` from a node of 0.5.0.
    async fn settings(&self) -> Result<Option<Bytes>, Failure>;
    /// The next photos that forms name, in order. Empty at the end.
    async fn photo_ids(&self, after: Option<AttachmentId>) -> Result<Vec<AttachmentId>, Failure>;
    /// A photo's file. `None` if the cluster has no copy.
    async fn photo(&self, id: AttachmentId) -> Result<Option<Bytes>, Failure>;

    /// What the node knows of `index`. Fails if it is no longer of `lineage`.
    async fn evidence(&self, lineage: Lineage, index: u64) -> Result<Evidence, Failure> {
        let answer = self.log(index).await?;
        if answer.lineage() != lineage {
            let name = self.name();
            return Err(Failure::unavailable(text!(
                "{name}: simpul ini ada di epoch lain; jalankan lagi",
                "{name}: this node is in another epoch; run it again"
            )));
        }
        Ok(Evidence { nearest: answer.batch.previous, chain: answer.chain })
    }

    /// How the node's cluster stands to the histories of `catalog`.
    async fn standing(&self, lineage: Lineage, catalog: &Catalog) -> Result<Standing, Failure> {
        let ancestors = if lineage.epoch > 1 { self.ancestors().await? } else { Vec::new() };
        let mut standing = Standing { lineage, ancestors, evidence: [].into() };
        for index in standing.questions(catalog) {
            standing.evidence.insert(index, self.evidence(lineage, index).await?);
        }
        Ok(standing)
    }
}
