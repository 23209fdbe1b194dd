//! What a place holds, and the decisions that follow from it. Nothing here reads or writes.
//!
//! A place has one history, until a clone, a rollback, a recovery or a restore adds another. A history that is known to
//! come after another *succeeds* it, as long as that one does not grow. A history that none succeeds is a *head*.
//!
//! Invariant: no decision compares sizes. Times only find a point that the operator has named by its time.

mod ancestry;
mod choose;
mod names;

use std::collections::BTreeMap;

use node_setup::text;
use serde::{Deserialize, Serialize};
use store::backup::LogLink;
use tally::ids::LogTime;

pub(crate) use self::ancestry::{Ancestor, Evidence, Lineage, Standing};
pub use self::names::HistoryId;
pub(crate) use self::names::{backup_name, parse_backup_name};

#[derive(Clone, Debug, Default)]
pub(crate) struct Catalog {
    /// Each has a full backup or a log.
    pub(crate) histories: BTreeMap<HistoryId, History>,
}

#[derive(Clone, Debug)]
pub(crate) struct History {
    pub(crate) id: HistoryId,
    /// Oldest first.
    pub(crate) backups: Vec<StoredBackup>,
    pub(crate) log_end: Option<(LogLink, Summary)>,
    /// `None` if its record is missing or damaged.
    pub(crate) succeeds: Option<Successions>,
}

#[derive(Clone, Debug)]
pub(crate) struct StoredBackup {
    pub(crate) id: String,
    pub(crate) link: LogLink,
    /// `None` if the manifest is unreadable.
    pub(crate) summary: Option<Summary>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Summary {
    pub(crate) cluster: [u8; 16],
    pub(crate) log_time: LogTime,
}

pub(crate) type Successions = BTreeMap<HistoryId, Succession>;

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Succession {
    /// The last index that the earlier history had then.
    pub(crate) through: u64,
    /// The later history has its entries up to this index. `None` if that is not known.
    pub(crate) kept: Option<u64>,
}

impl History {
    pub(crate) const fn new(id: HistoryId) -> Self {
        Self { id, backups: Vec::new(), log_end: None, succeeds: None }
    }

    /// Whether its members were proved to continue each other.
    pub(crate) const fn is_proved(&self) -> bool {
        self.id.random.is_some()
    }

    /// The ends of its newest full backup and of its log, the lower first.
    pub(crate) fn ends(&self) -> Vec<LogLink> {
        let backup = self.backups.last().map(|backup| backup.link);
        let mut ends: Vec<LogLink> = backup.into_iter().chain(self.log_end.map(|(link, _)| link)).collect();
        ends.sort_by_key(|link| link.id.index);
        ends
    }

    pub(crate) fn last_index(&self) -> u64 {
        self.ends().last().map_or(0, |link| link.id.index)
    }

    fn summaries(&self) -> impl Iterator<Item = Summary> {
        self.backups.iter().filter_map(|backup| backup.summary).chain(self.log_end.map(|(_, end)| end))
    }

    pub(crate) fn cluster(&self) -> Option<[u8; 16]> {
        self.summaries().next().map(|summary| summary.cluster)
    }

    pub(crate) fn last_time(&self) -> LogTime {
        self.summaries().map(|summary| summary.log_time).max().unwrap_or_default()
    }

    /// How this history follows `earlier`, unless that has grown since.
    pub(crate) fn succession(&self, earlier: &Self) -> Option<Succession> {
        let succession = *self.succeeds.as_ref()?.get(&earlier.id)?;
        (!self.backups.is_empty() && earlier.last_index() <= succession.through).then_some(succession)
    }

    pub(crate) fn describe(&self) -> String {
        let (id, index, time) = (self.id, self.last_index(), api_contract::dto::text::time(self.last_time()));
        text!("{id} (sampai indeks {index}, {time})", "{id} (up to index {index}, {time})")
    }
}

impl Catalog {
    pub(crate) fn all(&self) -> impl Iterator<Item = &History> {
        self.histories.values()
    }

    /// Never empty if there is a history: two that succeed each other are both heads.
    pub(crate) fn heads(&self) -> Vec<&History> {
        let is_head = |history: &&History| !self.all().any(|later| later.succession(history).is_some());
        let heads: Vec<&History> = self.all().filter(is_head).collect();
        if heads.is_empty() { self.all().collect() } else { heads }
    }

    /// The heads that succeed the history `id`.
    pub(crate) fn heads_after(&self, id: HistoryId) -> Vec<HistoryId> {
        let heads =
            self.heads().into_iter().filter(|head| self.earlier(head).any(|(earlier, _)| earlier.id == id));
        heads.map(|head| head.id).collect()
    }

    /// The histories that `head` succeeds.
    fn earlier<'a>(&'a self, head: &'a History) -> impl Iterator<Item = (&'a History, Succession)> {
        self.all().filter_map(|history| Some((history, head.succession(history)?)))
    }

    /// A warning for each earlier history that may have entries which `history` lacks.
    pub(crate) fn left_behind(&self, history: &History) -> Vec<String> {
        let warning = |(earlier, Succession { kept, .. }): (&History, Succession)| {
            let (own, id) = (history.id, earlier.id);
            match kept.map(|kept| (kept, earlier.last_index().saturating_sub(kept))) {
                Some((_, 0)) => None,
                Some((kept, count)) => Some(text!(
                    "peringatan: riwayat {id} punya {count} entri sesudah indeks {kept} yang tidak ada di {own}; `rakit restore --history {id}` memulihkannya",
                    "warning: history {id} has {count} entries after index {kept} that {own} lacks; `rakit restore --history {id}` restores them"
                )),
                None => Some(text!(
                    "peringatan: tidak terbukti bahwa riwayat {own} memuat semua isi {id}; `rakit restore --history {id}` memulihkan yang lama",
                    "warning: history {own} is not proved to contain all of {id}; `rakit restore --history {id}` restores the earlier one"
                )),
            }
        };
        // The only head comes after all others, also after one that only another of them is known to succeed.
        let is_only_head = matches!(self.heads()[..], [head] if head.id == history.id);
        let unproved = is_only_head.then_some(Succession { through: 0, kept: None });
        let others = self.all().filter(|other| other.id != history.id);
        others
            .filter_map(|other| Some((other, history.succession(other).or(unproved)?)))
            .filter_map(warning)
            .collect()
    }

    /// Says why a restore needs a choice. `None` if it needs none.
    pub(crate) fn rivalry(&self) -> Option<String> {
        let heads = self.heads();
        (heads.len() > 1).then(|| rivalry(&heads))
    }
}

fn rivalry(heads: &[&History]) -> String {
    let heads = heads.iter().map(|head| head.describe()).collect::<Vec<_>>().join(", ");
    text!(
        "di sini ada riwayat yang tidak saling melanjutkan, misalnya dari klon, latihan, atau diska yang dimundurkan: {heads}; pilih dengan --history, atau jalankan `rakit backup DIR --take-over YANG-LAIN` pada klaster yang asli",
        "these histories do not continue each other, as after a clone, a drill or a rollback: {heads}; choose one with --history, or run `rakit backup DIR --take-over OTHER` on the real cluster"
    )
}
