//! The contests of a file, and those of the cluster.
//!
//! Invariant: contests wait in a temporary file, so only their identifiers and regions stay in memory.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead as _, BufReader, Seek as _, Write as _};

use api_contract::dto::catalog::{CatalogEntry, CatalogPage, ContestPage};
use node_client::client::Client;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::contest_checks::{as_stored, validate};
use super::register::first_unknown;

/// Maximum number of contests in one request. It is below the limit on amendments per request.
const PART_CONTESTS_MAX: usize = 500;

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

    /// An empty spool with the same limit on a contest's size.
    pub(super) fn empty_like(&self) -> Result<Self, Failure> {
        Self::new(self.encode)
    }

    fn lines(&self) -> Result<impl Iterator<Item = Result<String, Failure>>, Failure> {
        (&self.file).rewind().map_err(io_failure)?;
        Ok(BufReader::new(&self.file).lines().map(|line| line.map_err(io_failure)))
    }

    pub(super) fn values(&self) -> Result<impl Iterator<Item = Result<Value, Failure>>, Failure> {
        Ok(self.lines()?.map(|line| serde_json::from_str(&line?).map_err(io_failure)))
    }

    /// The contests in parts. A part ends once it has `bytes` of JSON.
    pub(super) fn parts(
        &self,
        bytes: usize,
    ) -> Result<impl Iterator<Item = Result<Vec<Value>, Failure>>, Failure> {
        let mut lines = self.lines()?;
        let mut next_part = move || {
            let (mut part, mut filled) = (Vec::new(), 0);
            while filled < bytes && part.len() < PART_CONTESTS_MAX {
                let Some(line) = lines.next().transpose()? else { break };
                filled += line.len();
                part.push(serde_json::from_str::<Value>(&line).map_err(io_failure)?);
            }
            Ok::<_, Failure>(Some(part).filter(|part| !part.is_empty()))
        };
        Ok(std::iter::from_fn(move || next_part().transpose()))
    }

    /// The contest, if there is exactly one.
    pub fn only(&self) -> Result<Option<Contest>, Failure> {
        self.values()?.next().filter(|_| self.ids.len() == 1).map(|value| validate(&value?, 0)).transpose()
    }

    pub(super) async fn check_regions(&self, client: &Client) -> Result<(), Failure> {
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

/// Lists all stored contests without their options.
pub async fn catalog(client: &Client) -> Result<Vec<CatalogEntry>, Failure> {
    let (mut entries, mut next) = (Vec::new(), String::new());
    loop {
        let page = client.get::<CatalogPage>(&format!("/api/v1/catalog/0?limit=1000{next}")).await?.value;
        entries.extend(page.contests);
        let Some(after) = page.next else { return Ok(entries) };
        next = format!("&next={after}");
    }
}

pub async fn stored(client: &Client, id: &str) -> Result<Contest, Failure> {
    let missing = || {
        Failure::failed(text!(
            "kontes \"{id}\" belum ada; muat dulu dengan `rakit import contests`",
            "there is no contest \"{id}\"; load it first with `rakit import contests`"
        ))
    };
    let path = format!("/api/v1/contests/{}", ContestId::parse(id).ok_or_else(missing)?);
    let page = client.find::<ContestPage>(&path).await?.map(|page| page.value);
    // The identifier may belong to a whole election rather than a contest. An election accepts no forms.
    let page = page.filter(|page| page.election.as_deref() != Some(id)).ok_or_else(missing)?;
    let mut contest = as_stored(&page.contest)?;
    contest.status.short_form = page.short_form;
    Ok(contest)
}
