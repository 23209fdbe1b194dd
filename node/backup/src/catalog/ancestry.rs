//! Decides which history a cluster continues, and which ones it succeeds.
//!
//! Invariant: a cluster adds to a history only if its log has that history's last entry, with the same hash.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use node_setup::failure::Failure;
use node_setup::text;
use store::backup::LogLink;
use tally::ids::hex;

use super::{Catalog, History, HistoryId, Succession, Successions};
use crate::injected::Bug;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Lineage {
    pub(crate) cluster: [u8; 16],
    pub(crate) epoch: u64,
}

/// An epoch that a restore or a recovery has ended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ancestor {
    pub(crate) lineage: Lineage,
    /// The last index that the next epoch took over.
    pub(crate) kept: u64,
}

/// What a node knows of one index.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Evidence {
    /// The entry there. A lower one if the node has not come that far, and a higher one if it has purged it.
    pub(crate) nearest: LogLink,
    pub(crate) chain: Option<u64>,
}

impl Evidence {
    /// Whether the node's log has the entry `link`, and all before it. `None` if it cannot tell.
    pub(crate) fn has(self, link: LogLink) -> Option<bool> {
        match (self.nearest.id.index.cmp(&link.id.index), link.chain) {
            (Ordering::Less, _) => Some(false),
            _ if Bug::GuessedAncestry.is_injected() => Some(true),
            (_, Some(chain)) => Some(self.chain == Some(chain)),
            (Ordering::Equal, None) => link.proves(self.nearest),
            (Ordering::Greater, None) => None,
        }
    }
}

/// A cluster, as far as the histories of a place are concerned.
pub(crate) struct Standing {
    pub(crate) lineage: Lineage,
    pub(crate) ancestors: Vec<Ancestor>,
    /// By index, for all of [`Self::questions`].
    pub(crate) evidence: BTreeMap<u64, Evidence>,
}

impl Standing {
    fn is_of(history: &History, lineage: Lineage) -> bool {
        history.id.epoch == lineage.epoch
            && history.cluster().is_none_or(|cluster| cluster == lineage.cluster)
    }

    fn ancestor_of(&self, history: &History) -> Option<&Ancestor> {
        self.ancestors.iter().find(|ancestor| Self::is_of(history, ancestor.lineage))
    }

    /// The links of `history` that this cluster must have in order to come from it.
    fn shared_ends(&self, history: &History) -> Vec<LogLink> {
        let Some(ancestor) = self.ancestor_of(history) else {
            return if Self::is_of(history, self.lineage) { history.ends() } else { Vec::new() };
        };
        let links =
            history.backups.iter().map(|backup| backup.link).chain(history.log_end.map(|(link, _)| link));
        Vec::from_iter(links.filter(|link| link.id.index <= ancestor.kept).max_by_key(|link| link.id.index))
    }

    /// The indexes that the decisions need evidence of.
    pub(crate) fn questions(&self, catalog: &Catalog) -> Vec<u64> {
        catalog.all().flat_map(|history| self.shared_ends(history)).map(|link| link.id.index).collect()
    }

    /// Whether the cluster has those links. `None` if that is not known.
    fn has(&self, history: &History) -> Option<bool> {
        let has = |link: &LogLink| self.evidence.get(&link.id.index)?.has(*link);
        let answers: Vec<Option<bool>> = self.shared_ends(history).iter().map(has).collect();
        if answers.contains(&Some(false)) { Some(false) } else { answers.last().copied().flatten() }
    }

    /// Refuses a place that holds only backups of unrelated clusters.
    pub(crate) fn refuse_other_cluster(&self, catalog: &Catalog) -> Result<(), Failure> {
        let own = self.lineage.cluster;
        let is_related =
            |cluster| cluster == own || self.ancestors.iter().any(|one| one.lineage.cluster == cluster);
        let clusters = || catalog.all().filter_map(History::cluster);
        let Some(stored) = clusters().next().filter(|_| !clusters().any(is_related)) else { return Ok(()) };
        let (expected, found) = (hex(&stored), hex(&own));
        Err(Failure::precondition(text!(
            "direktori ini memuat cadangan klaster {expected}, bukan {found}; pilih direktori lain",
            "this directory holds backups of cluster {expected}, not of {found}; choose another one"
        )))
    }

    /// The history that the cluster adds to. `own` is one that it has just begun, and counts unless it is disproved.
    pub(crate) fn continued<'a>(&self, catalog: &'a Catalog, own: Option<HistoryId>) -> Option<&'a History> {
        let is_continued = |history: &&History| {
            history.is_proved()
                && Self::is_of(history, self.lineage)
                && self.has(history).unwrap_or(Some(history.id) == own)
        };
        // A later history has succeeded an earlier one of the same index.
        let rank = |history: &&History| (history.last_index(), history.succeeds.as_ref().map(BTreeMap::len));
        catalog.all().filter(is_continued).max_by_key(rank)
    }

    /// How the cluster follows `history`. `None` if it has another past.
    fn succession(&self, history: &History) -> Option<Succession> {
        let through = history.last_index();
        match (self.has(history), self.ancestor_of(history)) {
            (Some(false), _) => None,
            (_, Some(ancestor)) => Some(Succession { through, kept: Some(ancestor.kept.min(through)) }),
            (has, None) if Self::is_of(history, self.lineage) => {
                Some(Succession { through, kept: has.map(|_| through) })
            }
            (_, None) => None,
        }
    }

    /// The record of the cluster's history `own`. A history that has grown beside it needs proof, or `taken_over`.
    pub(crate) fn successions(
        &self,
        catalog: &Catalog,
        own: HistoryId,
        taken_over: &[HistoryId],
    ) -> Successions {
        let recorded = catalog.histories.get(&own).and_then(|history| history.succeeds.clone());
        let is_new = recorded.is_none();
        let mut successions = recorded.unwrap_or_default();
        let mut inherited = Successions::new();
        for history in catalog.all().filter(|history| history.id != own) {
            let through = history.last_index();
            let found = self.succession(history).filter(|found| is_new || found.kept == Some(through));
            let named = taken_over.contains(&history.id).then_some(Succession { through, kept: None });
            if let Some(succession) = found.or(named) {
                successions.insert(history.id, succession);
                // The cluster has of that history's predecessors no more than it has of the history itself.
                let earlier = history.succeeds.iter().flatten().filter(|(id, _)| **id != own);
                inherited.extend(earlier.map(|(id, earlier)| {
                    let kept = earlier.kept.zip(succession.kept).map(|(one, other)| one.min(other));
                    (*id, Succession { kept, ..*earlier })
                }));
            }
        }
        for (id, succession) in inherited {
            successions.entry(id).or_insert(succession);
        }
        successions.retain(|id, _| catalog.histories.contains_key(id));
        successions
    }
}
