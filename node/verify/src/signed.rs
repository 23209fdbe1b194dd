//! A site's signed checkpoints, and the key list that verifies them.
//!
//! Invariant: a key list replaces the trusted list only if a checkpoint names its hash and is signed by a quorum of the
//! trusted list.

use std::path::Path;
use std::time::Duration;

use api_contract::dto::text::time;
use bytes::Bytes;
use node_setup::failure::Failure;
use node_setup::text;
use serde::Deserialize;
use tally::log::WITNESSES_MAX;
use tlog::note::Note;
use transparency::checkpoint::Statement;
use transparency::keys::KeyList;

use super::finding::{AuditError, Finding, FindingKind};
use super::saved;
use super::site::Site;

pub const CHECKPOINT: &str = "/log/checkpoint";
pub const TOTALS: &str = "/log/totals";
pub const KEYS: &str = "/log/keys";
pub const WITNESSES: &str = "/log/witnesses";
/// Pause between two reads of a live site's checkpoints.
pub const POLL_PAUSE: Duration = Duration::from_millis(500);
/// A live site is read up to this many times before its files count as inconsistent. Retries are needed because a site
/// does not replace all files at once.
const READS_MAX: u32 = 4;
/// A live site may at first serve only one of `/log/checkpoint` and `/log/totals`. This is the maximum number of polls
/// for the missing one.
const START_POLLS_MAX: u32 = 20;

/// A parsed checkpoint. Its signatures are unverified.
#[derive(Clone, Debug)]
pub struct SignedCheckpoint {
    pub note: Note,
    pub statement: Statement,
}

impl SignedCheckpoint {
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let note = Note::parse(std::str::from_utf8(bytes).ok()?).ok()?;
        Some(Self { statement: Statement::parse(&note.text)?, note })
    }

    /// Whether a quorum of `keys` has signed this checkpoint.
    pub(crate) fn counts_under(&self, keys: &KeyList) -> bool {
        keys.verify(&self.note).is_ok()
    }

    /// Whether it has fewer entries or a lower log index than the other.
    pub const fn is_older_than(&self, other: &Self) -> bool {
        self.statement.head.size < other.statement.head.size || self.statement.index < other.statement.index
    }

    /// The checkpoint's timestamp, in RFC 3339 format.
    pub fn time(&self) -> String {
        time(self.statement.at)
    }
}

pub fn read_keys(path: &Path) -> Result<KeyList, Failure> {
    let shown = path.display();
    KeyList::parse(&saved::read(path)?).ok_or_else(|| {
        Failure::usage(text!(
            "{shown}: bukan daftar kunci; simpan {KEYS} dari situs hasil",
            "{shown}: not a key list; save {KEYS} of the result site"
        ))
    })
}

#[derive(Deserialize)]
struct WitnessList {
    witnesses: Vec<ListedWitness>,
}

/// One entry of the list that a site serves at [`WITNESSES`].
#[derive(Deserialize)]
pub struct ListedWitness {
    pub name: String,
    pub key: String,
    checkpoint: Option<String>,
}

impl ListedWitness {
    /// The last checkpoint that this witness cosigned, according to the site.
    pub fn cosigned(&self) -> Option<SignedCheckpoint> {
        SignedCheckpoint::parse(self.checkpoint.as_ref()?.as_bytes())
    }
}

/// A site's witnesses; `None` if it has no readable list.
pub async fn witnesses(site: &Site) -> Result<Option<Vec<ListedWitness>>, Failure> {
    let list =
        site.get(WITNESSES).await?.and_then(|bytes| serde_json::from_slice::<WitnessList>(&bytes).ok());
    Ok(list.map(|list| list.witnesses.into_iter().take(WITNESSES_MAX).collect()))
}

/// The signed checkpoints and the key list that one site serves.
#[derive(Clone, Debug)]
pub struct LogView {
    pub checkpoint: SignedCheckpoint,
    pub totals: SignedCheckpoint,
    /// The key list that the site serves. Its hash appears in `checkpoint`, in `totals` or in both.
    pub keys: KeyList,
}

fn required(site: &Site, path: &str, file: Option<Bytes>) -> Result<Bytes, Failure> {
    let name = site.name();
    file.ok_or_else(|| {
        Failure::unavailable(text!(
            "{name}: {path} tidak ada; log baru ada setelah mayoritas menandatanganinya",
            "{name}: there is no {path}; the log exists once a majority has signed it"
        ))
    })
}

fn parse_checkpoint(site: &Site, path: &str, file: Option<Bytes>) -> Result<SignedCheckpoint, AuditError> {
    let parsed = SignedCheckpoint::parse(&required(site, path, file)?);
    let parsed = parsed.filter(|parsed| path != TOTALS || parsed.statement.totals.is_some());
    parsed.ok_or_else(|| {
        let text = text!("{path} bukan checkpoint bertanda tangan", "{path} is not a signed checkpoint");
        Finding::new(FindingKind::Signature, site.name(), text).into()
    })
}

impl LogView {
    /// Reads the files and passes them to `accept`. On a live site, retries a few times if either step finds a fault.
    pub async fn read<T>(site: &Site, accept: impl Fn(Self) -> Result<T, Finding>) -> Result<T, AuditError> {
        let attempt = async || Ok(accept(Self::read_once(site).await?)?);
        for _ in 1..READS_MAX {
            match attempt().await {
                Err(AuditError::Fault(_)) if site.is_live() => tokio::time::sleep(POLL_PAUSE).await,
                result => return result,
            }
        }
        attempt().await
    }

    async fn read_once(site: &Site) -> Result<Self, AuditError> {
        // After a new log or key list, `CHECKPOINT` and `TOTALS` appear some seconds apart. Wait for both.
        let (mut totals, mut checkpoint) = (site.get(TOTALS).await?, site.get(CHECKPOINT).await?);
        for _ in 0..START_POLLS_MAX {
            if !site.is_live() || totals.is_some() == checkpoint.is_some() {
                break;
            }
            tokio::time::sleep(POLL_PAUSE).await;
            (totals, checkpoint) = (site.get(TOTALS).await?, site.get(CHECKPOINT).await?);
        }
        let totals = parse_checkpoint(site, TOTALS, totals)?;
        let checkpoint = parse_checkpoint(site, CHECKPOINT, checkpoint)?;
        let keys = required(site, KEYS, site.get(KEYS).await?)?;
        let named = [checkpoint.statement.keys, totals.statement.keys];
        let keys = std::str::from_utf8(&keys).ok().and_then(KeyList::parse);
        let Some(keys) = keys.filter(|keys| named.contains(&keys.hash())) else {
            let text = text!(
                "{KEYS} bukan daftar kunci yang disebut checkpoint",
                "{KEYS} is not the key list that the checkpoint names"
            );
            return Err(Finding::new(FindingKind::Keys, site.name(), text)
                .with_note(&checkpoint.note)
                .into());
        };
        if totals.statement.origin != checkpoint.statement.origin {
            let text = text!(
                "{TOTALS} dan {CHECKPOINT} berasal dari log yang berbeda",
                "{TOTALS} and {CHECKPOINT} belong to different logs"
            );
            let finding = Finding::new(FindingKind::SplitView, site.name(), text);
            return Err(finding.with_note(&checkpoint.note).with_note(&totals.note).into());
        }
        Ok(Self { checkpoint, totals, keys })
    }

    /// Both checkpoints, the older one first. The older one is usually `totals`, but a cache may serve a stale
    /// `checkpoint`.
    pub const fn in_order(&self) -> [&SignedCheckpoint; 2] {
        if self.checkpoint.is_older_than(&self.totals) {
            [&self.checkpoint, &self.totals]
        } else {
            [&self.totals, &self.checkpoint]
        }
    }

    /// The newer of the two checkpoints. The tiles of its tree are enough to verify both.
    pub const fn newest(&self) -> &SignedCheckpoint {
        let [_, newest] = self.in_order();
        newest
    }

    pub fn origin(&self) -> &str {
        &self.checkpoint.statement.origin
    }

    /// Checks that a quorum of `trusted` has signed each of the two checkpoints. One exception: a checkpoint signed by
    /// that quorum may contain the hash of the served key list. Then the other checkpoint may instead be signed by a
    /// quorum of the served list.
    pub fn verify(&self, trusted: &KeyList, url: &str) -> Result<(), Finding> {
        let both = [&self.totals, &self.checkpoint];
        let hash = self.keys.hash();
        let vouched = both.iter().any(|one| one.statement.keys == hash && one.counts_under(trusted));
        let counts =
            |one: &SignedCheckpoint| one.counts_under(trusted) || (vouched && one.counts_under(&self.keys));
        let Some(unsigned) = both.into_iter().find(|one| !counts(one)) else { return Ok(()) };
        let (origin, size) = (self.origin(), unsigned.statement.head.size);
        let text = text!(
            "checkpoint {origin} dengan {size} entri tidak ditandatangani mayoritas kunci yang dipercaya; bila operator mengganti kunci, minta daftar barunya dan berikan dengan --keys",
            "a majority of the trusted keys has not signed the checkpoint of {origin} with {size} entries; if the operators replaced keys, get the new list from them and pass it with --keys"
        );
        Err(Finding::new(FindingKind::Signature, url, text).with_note(&unsigned.note))
    }
}
