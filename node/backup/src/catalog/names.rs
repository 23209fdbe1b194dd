//! The names of histories and of full backups.
//!
//! Invariant: a backup's name has its history and the hash of its log, so a damaged manifest hides neither.

use std::fmt;
use std::str::FromStr;

use node_setup::text;
use store::LogId;
use store::backup::LogLink;
use store::restore::INDEX_LEAP;

/// Names a line of states, each of which contains those before it: `EPOCH-RANDOM`.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct HistoryId {
    pub(crate) epoch: u64,
    /// `None` for all that 0.5.0 and earlier releases stored of an epoch. They recorded no ancestry.
    pub(crate) random: Option<u32>,
}

impl fmt::Display for HistoryId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.epoch)?;
        self.random.map_or(Ok(()), |random| write!(formatter, "-{random:08x}"))
    }
}

impl FromStr for HistoryId {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let (epoch, random) =
            name.split_once('-').map_or((name, None), |(epoch, random)| (epoch, Some(random)));
        let random = random.map(|random| u32::from_str_radix(random, 16)).transpose();
        let id = epoch.parse().ok().zip(random.ok()).map(|(epoch, random)| Self { epoch, random });
        id.filter(|id| id.to_string() == name).ok_or_else(|| {
            text!(
                "harus nama riwayat dari `rakit backup list`, misalnya 1-3fa9c2d1",
                "must name a history of `rakit backup list`, such as 1-3fa9c2d1"
            )
        })
    }
}

/// The name of a stored backup: `INDEX-TERM-NUMBER.HISTORY.HASH`. `offered` is the node's name for it.
pub(crate) fn backup_name(offered: &str, history: HistoryId, link: LogLink) -> String {
    match (link.chain, link.fingerprint) {
        (Some(chain), _) => format!("{offered}.{history}.c{chain:016x}"),
        (None, Some(fingerprint)) => format!("{offered}.{history}.f{fingerprint:016x}"),
        (None, None) => format!("{offered}.{history}.n"),
    }
}

/// The history and the last entry of the backup with this name. `epoch` is that of its manifest, if it is readable.
pub(crate) fn parse_backup_name(name: &str, epoch: Option<u64>) -> (HistoryId, LogLink) {
    let mut parts = name.split('.');
    let mut numbers = parts.next().unwrap_or_default().split('-').map(|number| number.parse().unwrap_or(0));
    let id = LogId { index: numbers.next().unwrap_or(0), term: numbers.next().unwrap_or(0) };
    let unnamed = HistoryId { epoch: epoch.unwrap_or(id.index / INDEX_LEAP + 1), random: None };
    let history = parts.next().and_then(|history| history.parse().ok()).unwrap_or(unnamed);
    let hash = parts.next().unwrap_or_default();
    let of_kind = |kind: char| u64::from_str_radix(hash.strip_prefix(kind)?.get(..16)?, 16).ok();
    (history, LogLink { id, fingerprint: of_kind('f'), chain: of_kind('c') })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_of_a_backup_gives_its_history_and_link_back() {
        let history: HistoryId = "2-00000abc".parse().unwrap();
        let bare = LogLink::at(LogId { term: 3, index: INDEX_LEAP + 9 });
        let offered = "00000000001000000009-0000000003-1";
        for link in
            [bare, LogLink { chain: Some(7), ..bare }, LogLink { fingerprint: Some(u64::MAX), ..bare }]
        {
            // A second backup of the same name gets a number.
            for suffix in ["", "-002"] {
                assert_eq!(
                    parse_backup_name(&(backup_name(offered, history, link) + suffix), None),
                    (history, link)
                );
            }
        }
        assert_eq!(parse_backup_name(offered, None), ("2".parse().unwrap(), bare));
        for wrong in ["", "2-abc", "02", "2-", "2-00000ABC", "LOCK"] {
            assert!(wrong.parse::<HistoryId>().is_err(), "{wrong}");
        }
    }
}
