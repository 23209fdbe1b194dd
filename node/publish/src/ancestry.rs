//! Proves that the nodes' transparency log continues the published one.
//!
//! A disk that was put back keeps the cluster's identifier, epoch and history. Only the log's hashes tell it apart.

use std::fmt::Display;
use std::fs;

use node_setup::failure::Failure;
use node_setup::text;
use node_verify::signed::{CHECKPOINT, POLL_PAUSE, SignedCheckpoint};
use node_verify::tiles::Tiles;

use super::address::SitePath;
use super::draft::Base;
use super::source::Source;

/// A log counts as behind after this many reads, or one from each node if there are more nodes.
const READS_MIN: usize = 6;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Ancestry {
    /// Also if either log is missing, or a rehearsal has begun a later one.
    Continues,
    /// No node has reached the published log. They may only be late.
    Behind,
    Conflicts,
}

impl Ancestry {
    pub(crate) async fn of(source: &Source, base: &Base) -> Result<Self, Failure> {
        let file = SitePath::parse(CHECKPOINT).and_then(|path| fs::read(base.folder.join(path.file())).ok());
        let Some(published) = file.and_then(|bytes| SignedCheckpoint::parse(&bytes)) else {
            return Ok(Self::Continues);
        };
        let (site, published) = (&source.log, published.statement);
        for turn in 0..source.nodes.max(READS_MIN) {
            let served = site.get(CHECKPOINT).await?.and_then(|bytes| SignedCheckpoint::parse(&bytes));
            let Some(served) = served.map(|served| served.statement) else { return Ok(Self::Continues) };
            if served.origin != published.origin {
                if served.index >= published.index {
                    return Ok(Self::Continues);
                }
            } else if served.head == published.head {
                return Ok(Self::Continues);
            } else if served.head.size >= published.head.size {
                let extends = Tiles::open(site, served.head).await?.extends(&published.head).await?;
                return Ok(if extends { Self::Continues } else { Self::Conflicts });
            }
            tokio::time::sleep(POLL_PAUSE).await;
            site.begin_at(turn.checked_rem(source.nodes).unwrap_or(0));
        }
        Ok(Self::Behind)
    }

    /// Refuses to replace the site at `place`, unless the log continues it or the flag has the site's `name`.
    pub(crate) fn check(
        self,
        place: impl Display,
        name: &str,
        take_over: Option<&str>,
    ) -> Result<(), Failure> {
        if self == Self::Continues || take_over == Some(name) {
            return Ok(());
        }
        let text = text!(
            "{place}: berisi formulir yang tidak ada di log simpul; bila semua mesin dikembalikan ke salinan lama, ikuti docs/operating/rolled-back.md, atau ganti situsnya dengan --take-over {name}",
            "{place}: holds forms that the nodes' log lacks; if all machines were put back to an older copy, follow docs/operating/rolled-back.md, or replace the site with --take-over {name}"
        );
        Err(if self == Self::Behind { Failure::unavailable(text) } else { Failure::precondition(text) })
    }
}
