//! Copies the photos that forms name from the nodes, and checks the copies. `blobs/` has the layout of a node's
//! `data/blobs`, and all histories share it.
//!
//! Invariant: a photo is stored only if it has the hash in its name.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::Path;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use node_client::transfer::archived;
use node_setup::failure::Failure;
use node_setup::text;
use store::attachments::{is_intact, path_of};
use tally::ids::{AttachmentId, hex};

use crate::medium::Medium;
use crate::photo_files::{self, FILE_BYTES_MAX, TRANSFERS_MAX};
use crate::place::{Place, Unreadable};
use crate::source::Source;

fn folder_of(id: AttachmentId) -> String {
    path_of(id).rsplit_once('/').map(|(folder, _)| folder.to_owned()).unwrap_or_default()
}

/// Those of `ids` that have no intact copy in the place. Reads every one.
pub(crate) async fn unsound<D: Medium>(
    place: &Place<D>,
    ids: &[AttachmentId],
) -> Result<Vec<AttachmentId>, Failure> {
    let check =
        async |id: &AttachmentId| match (place.read(&path_of(*id), FILE_BYTES_MAX).await?, &place.bucket) {
            (Err(Unreadable::Archived), Some(bucket)) => Err(archived(bucket, &path_of(*id))),
            (read, _) => Ok((!read.is_ok_and(|file| is_intact(*id, &file))).then_some(*id)),
        };
    let checked: Vec<_> = stream::iter(ids).map(check).buffered(TRANSFERS_MAX).try_collect().await?;
    Ok(checked.into_iter().flatten().collect())
}

pub(crate) struct PhotoCopy<'a, S, D: Medium> {
    sources: &'a [S],
    /// The node that answered last.
    preferred: Cell<usize>,
    place: &'a Place<D>,
    /// The data directory of a node on this machine, whose photos are linked if that is possible.
    pub(crate) data: Option<&'a Path>,
}

impl<'a, S: Source, D: Medium> PhotoCopy<'a, S, D> {
    pub(crate) const fn new(sources: &'a [S], preferred: usize, place: &'a Place<D>) -> Self {
        Self { sources, preferred: Cell::new(preferred), place, data: None }
    }

    /// The answer of the first node that has one. `None` only if every node says that it has none.
    async fn ask<T>(
        &self,
        question: impl AsyncFn(&S) -> Result<Option<T>, Failure>,
    ) -> Result<Option<T>, Failure> {
        let (count, first) = (self.sources.len(), self.preferred.get());
        let mut outcome = Ok(None);
        for position in (0..count).map(|step| (first + step) % count) {
            match question(&self.sources[position]).await {
                Ok(Some(answer)) => {
                    self.preferred.set(position);
                    return Ok(Some(answer));
                }
                Ok(None) => {}
                Err(failure) => outcome = Err(failure),
            }
        }
        outcome
    }

    /// Copies the photos that the place lacks. Tries all, and returns their number or the last failure.
    pub(crate) async fn copy_missing(&self, ids: &[AttachmentId]) -> Result<u64, Failure> {
        self.for_each(ids, async |id| {
            if self.place.size(&path_of(id)).await?.is_some() { Ok(0) } else { self.copy(id).await }
        })
        .await
    }

    async fn for_each(
        &self,
        ids: &[AttachmentId],
        copy: impl AsyncFn(AttachmentId) -> Result<u64, Failure>,
    ) -> Result<u64, Failure> {
        let copies = stream::iter(ids).map(|id| copy(*id)).buffer_unordered(TRANSFERS_MAX);
        copies.fold(Ok(0), async |sum: Result<u64, Failure>, copied| Ok(copied? + sum?)).await
    }

    /// Stores a photo, or replaces it. Returns 0 for one that the cluster has lost; `verify` counts those.
    async fn copy(&self, id: AttachmentId) -> Result<u64, Failure> {
        if self.data.is_some_and(|data| photo_files::link_one(data, self.place, id)) {
            return Ok(1);
        }
        let Some(file) = self.ask(async |source| source.photo(id).await).await? else { return Ok(0) };
        if !is_intact(id, &file) {
            let name = hex(&id.0);
            return Err(Failure::failed(text!(
                "foto {name} tiba dalam keadaan rusak",
                "photo {name} arrived damaged"
            )));
        }
        self.place.add(&path_of(id), &file).await.map(|()| 1)
    }

    async fn page(&self, after: Option<AttachmentId>) -> Result<Vec<AttachmentId>, Failure> {
        let ids = self.ask(async |source| source.photo_ids(after).await.map(Some)).await?.unwrap_or_default();
        Ok(if ids.last().copied() > after { ids } else { Vec::new() })
    }

    /// Copies every named photo that the place lacks, and calls `on_lack` before. Tries all, and returns their number
    /// or the last failure.
    pub(crate) async fn complete(&self, on_lack: &dyn Fn()) -> Result<u64, Failure> {
        let (mut outcome, mut after) = (Ok(0), None);
        // A folder can span many pages, and is listed once.
        let (mut listed, mut stored) = (String::new(), BTreeSet::new());
        loop {
            let ids = self.page(after).await?;
            let Some(last) = ids.last() else { return outcome };
            after = Some(*last);
            let mut lacking = Vec::new();
            for id in ids {
                if listed != folder_of(id) {
                    listed = folder_of(id);
                    stored = self.place.files(&listed).await?.into_iter().map(|(name, _)| name).collect();
                }
                if !stored.contains(&hex(&id.0)) {
                    on_lack();
                    lacking.push(id);
                }
            }
            let copied = self.for_each(&lacking, async |id| self.copy(id).await).await;
            outcome = copied.and_then(|copied| Ok(copied + outcome?));
        }
    }

    /// Reads the copies of one page of photos, and replaces those that are missing or damaged. Returns where the next
    /// page begins, and how many it has replaced.
    pub(crate) async fn scrub(
        &self,
        after: Option<AttachmentId>,
    ) -> Result<(Option<AttachmentId>, u64), Failure> {
        let mut ids = self.page(after).await?;
        if ids.is_empty() && after.is_some() {
            ids = self.page(None).await?;
        }
        let replaced =
            self.for_each(&unsound(self.place, &ids).await?, async |id| self.copy(id).await).await?;
        Ok((ids.last().copied(), replaced))
    }
}
