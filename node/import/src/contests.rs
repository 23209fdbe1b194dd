//! Loads any number of contests: all are checked first, then sent in parts.
//!
//! Invariant: nothing is stored before the whole input has passed the checks. Contests wait in a temporary file, so
//! only their identifiers and regions stay in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufRead as _, BufReader, Seek as _, Write as _};

use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::catalog::{CatalogEntry, CatalogPage, ContestPage};
use api_contract::dto::contests;
use api_contract::dto::master::Defined;
use api_contract::loading::Change;
use indicatif::ProgressBar;
use node_client::client::Client;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tally::contest::Contest;
use tally::contest_changes::contest_changes;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::units;

use super::contest_checks::{as_stored, validate};
use super::contest_corrections::{Difference, compare};
use super::register::first_unknown;
use crate::amend::Amender;

/// Contests are sent in parts, one request each. A part is sent once it reaches this many bytes.
const PART_BYTES: usize = 512 * 1024;
/// Maximum number of corrections in one request. Even with the largest contests, the request stays below the body size
/// limit.
const CORRECTIONS_AT_ONCE: usize = 16;

/// Returns the bytes that a node stores for a contest. The limit on a contest's size applies to them.
pub type EncodeContest = fn(Contest) -> Vec<u8>;

/// Contests that have been checked and not yet sent.
pub struct Spool {
    encode: EncodeContest,
    file: File,
    /// The contest identifier of each line of `file`, in line order.
    ids: Vec<ContestId>,
    digests: BTreeMap<ContestId, [u8; 32]>,
    /// Maps each region to a contest that includes it. If several contests do, only one is recorded.
    regions: BTreeMap<RegionCode, ContestId>,
}

fn io_failure(error: impl std::fmt::Display) -> Failure {
    Failure::failed(text!(
        "berkas sementara: {error}; periksa TMPDIR",
        "temporary file: {error}; check TMPDIR"
    ))
}

impl Spool {
    pub fn new(encode: EncodeContest) -> Result<Self, Failure> {
        let file = tempfile::tempfile().map_err(io_failure)?;
        Ok(Self { encode, file, ids: Vec::new(), digests: BTreeMap::new(), regions: BTreeMap::new() })
    }

    /// Validates a contest and appends it to the temporary file.
    pub fn push(&mut self, value: &Value) -> Result<(), Failure> {
        let contest = validate(value, self.ids.len())?;
        let (id, line) = (contest.id, format!("{value}\n"));
        self.regions.extend(contest.regions.iter().map(|region| (*region, id)));
        let stored = (self.encode)(contest);
        if stored.len() > tally::command::PROPOSAL_BYTES_MAX {
            return Err(Failure::failed(text!(
                "{id}: lebih dari 256 KiB; pendekkan nama",
                "{id}: more than 256 KiB; shorten its names"
            )));
        }
        let digest: [u8; 32] = Sha256::digest(stored).into();
        if self.digests.insert(id, digest).is_some_and(|other| other != digest) {
            return Err(Failure::failed(text!(
                "{id}: muncul dua kali dengan isi berbeda; hapus salah satunya",
                "{id}: appears twice with different content; remove one of them"
            )));
        }
        self.ids.push(id);
        self.file.write_all(line.as_bytes()).map_err(io_failure)
    }

    /// Sends all contests. Safe to repeat. A dry run only compares them with the stored ones.
    pub async fn send(
        &self,
        client: &Client,
        dry_run: bool,
        progress: &ProgressBar,
    ) -> Result<Defined, Failure> {
        self.check_regions(client).await?;
        let stored: BTreeSet<String> = catalog(client).await?.into_iter().map(|entry| entry.id).collect();
        if dry_run {
            return self.preview(client, &stored).await;
        }
        let mut defined = Defined::default();
        // First send the contests that the cluster already has. If one conflicts, the import ends with nothing added.
        for known in [true, false] {
            (&self.file).rewind().map_err(io_failure)?;
            let lines = BufReader::new(&self.file).lines().zip(&self.ids);
            let mut lines = lines.filter(|(_, id)| stored.contains(id.as_str()) == known).peekable();
            let (mut part, mut bytes) = (Vec::new(), 0_usize);
            while let Some((line, _)) = lines.next() {
                let line = line.map_err(io_failure)?;
                bytes += line.len();
                part.push(serde_json::from_str(&line).map_err(io_failure)?);
                progress.inc(1);
                if bytes >= PART_BYTES || lines.peek().is_none() {
                    defined.add(send_part(client, &std::mem::take(&mut part)).await?);
                    bytes = 0;
                }
            }
        }
        Ok(defined)
    }

    fn values(&self) -> Result<impl Iterator<Item = Result<Value, Failure>>, Failure> {
        (&self.file).rewind().map_err(io_failure)?;
        let lines = BufReader::new(&self.file).lines();
        Ok(lines.map(|line| serde_json::from_str(&line.map_err(io_failure)?).map_err(io_failure)))
    }

    /// The contest, if there is exactly one.
    pub fn only(&self) -> Result<Option<Contest>, Failure> {
        self.values()?.next().filter(|_| self.ids.len() == 1).map(|value| validate(&value?, 0)).transpose()
    }

    /// Corrects the stored contests that differ, and defines the new ones. Safe to repeat.
    pub async fn correct(
        &self,
        amender: &Amender<'_>,
        dry_run: bool,
        progress: &ProgressBar,
    ) -> Result<(Defined, Vec<Change>), Failure> {
        self.check_regions(amender.client).await?;
        let (mut defined, mut changes) = (Defined::default(), Vec::new());
        let mut new = Self::new(self.encode)?;
        let mut corrected = Self::new(self.encode)?;
        for value in self.values()? {
            let value = value?;
            match compare(amender, value.clone(), &mut changes).await? {
                Difference::New => new.push(&value)?,
                Difference::Same => defined.add(Defined { unchanged: 1, ..Defined::default() }),
                Difference::Corrected(contest) => corrected.push(&json!(contests::Contest::of(&contest)))?,
            }
        }
        let mut values = corrected.values()?.peekable();
        while values.peek().is_some() {
            let entry = |value: Result<Value, Failure>| {
                Ok(AmendmentEntry::CorrectContest {
                    definition: serde_json::from_value(value?).map_err(io_failure)?,
                })
            };
            let part =
                values.by_ref().take(CORRECTIONS_AT_ONCE).map(entry).collect::<Result<Vec<_>, Failure>>()?;
            let count = units::to_u64(part.len());
            defined.add(if dry_run {
                Defined { changed: count, ..Defined::default() }
            } else {
                amender.send(part).await?
            });
            progress.inc(count);
        }
        if !new.ids.is_empty() {
            defined.add(new.send(amender.client, dry_run, progress).await?);
        }
        Ok((defined, changes))
    }

    async fn preview(&self, client: &Client, stored_ids: &BTreeSet<String>) -> Result<Defined, Failure> {
        let mut defined = Defined::default();
        for value in self.values()? {
            let contest = validate(&value?, 0)?;
            let (id, known) = (contest.id, stored_ids.contains(contest.id.as_str()));
            if known
                && let stored = stored(client, id.as_str()).await?
                && !contests::is_cleaned(&contest, &stored)
                && let Some(change) = contest_changes(&stored, &contest).first()
            {
                let field = &change.field;
                return Err(Failure::failed(text!(
                    "{id}: sudah tersimpan dengan {field} lain; koreksi dengan --corrections --reason TEKS",
                    "{id}: is stored with another {field}; correct it with --corrections --reason TEXT"
                )));
            }
            defined.add(Defined { created: (!known).into(), unchanged: known.into(), ..Defined::default() });
        }
        Ok(defined)
    }

    async fn check_regions(&self, client: &Client) -> Result<(), Failure> {
        if self.ids.is_empty() {
            return Err(Failure::failed(text!("berkas tidak berisi kontes", "the file has no contest")));
        }
        let Some((region, id)) = first_unknown(client, &self.regions).await? else { return Ok(()) };
        Err(Failure::failed(text!(
            "{id}: wilayah {region} belum ada; perbaiki kodenya, atau muat dengan `rakit import regions`",
            "{id}: there is no region {region}; correct the code, or load it with `rakit import regions`"
        )))
    }
}

async fn send_part(client: &Client, part: &[Value]) -> Result<Defined, Failure> {
    let answer = client.post("/api/v1/master/contests", &json!({ "contests": part }), None).await;
    answer.map(|answer| answer.value).map_err(|error| {
        // The error names a contest by its position in the request. Show the operator the contest's ID instead.
        let mut failure = Failure::from(error);
        for (position, contest) in part.iter().enumerate().rev() {
            let id = contest.get("id").and_then(Value::as_str).unwrap_or_default();
            failure.text = failure.text.replace(&format!("/contests/{position}"), id);
        }
        failure
    })
}

/// Lists all stored contests without their options. The list is empty if the cluster runs a release before 0.3.0.
pub async fn catalog(client: &Client) -> Result<Vec<CatalogEntry>, Failure> {
    let (mut entries, mut next) = (Vec::new(), String::new());
    while let Some(page) = client.find::<CatalogPage>(&format!("/api/v1/catalog/0?limit=1000{next}")).await? {
        entries.extend(page.value.contests);
        let Some(after) = page.value.next else { break };
        next = format!("&next={after}");
    }
    Ok(entries)
}

pub async fn stored(client: &Client, id: &str) -> Result<Contest, Failure> {
    let missing = || {
        Failure::failed(text!(
            "kontes \"{id}\" belum ada; muat dulu dengan `rakit import contests`",
            "there is no contest \"{id}\"; load it first with `rakit import contests`"
        ))
    };
    let path = format!("/api/v1/contests/{}", ContestId::parse(id).ok_or_else(missing)?);
    let contest = if let Some(page) = client.find::<ContestPage>(&path).await? {
        // The identifier may belong to a whole election rather than a contest. An election accepts no forms.
        (page.value.election.as_deref() != Some(id)).then_some(page.value.contest)
    } else {
        // Releases before 0.3.0 serve only the list of all contests.
        let all = client.get::<contests::Contests>("/api/v1/contests").await?;
        all.value.contests.into_iter().find(|contest| contest.id == id)
    };
    as_stored(&contest.ok_or_else(missing)?)
}
