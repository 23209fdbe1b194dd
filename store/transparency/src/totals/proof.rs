//! The proof that leads from a contest's national total down to one station.

use std::fmt;

use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};
use tlog::note::Note;
use tlog::proof::includes;
use tlog::tree::{Hash, TreeHead};

use super::table::{self, Sums, TableRow};
use super::tree::contest_leaf;
use crate::checkpoint::Statement;
use crate::encoding::{from_base64, parse_hash, to_base64};
use crate::error::ProofError;

pub const HEADER: &str = "rakit/totals-proof@v1";

/// The tables of all regions that contain a station, and a checkpoint that commits to those tables.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct TotalsProof {
    pub contest: ContestId,
    /// The position of `contest` in the list of all contests that have at least one form.
    pub position: u64,
    /// The number of contests that have a form.
    pub contests: u64,
    pub station: StationCode,
    /// The contest's inclusion proof.
    pub path: Vec<Hash>,
    /// The tables of the nation, the province, the regency, the district and the village.
    pub tables: Vec<Vec<TableRow>>,
    /// The signed checkpoint.
    pub note: Note,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ProvenTotals {
    /// The checkpoint.
    pub statement: Statement,
    /// The sums from the nation down to the village.
    pub regions: Vec<(RegionCode, Sums)>,
    /// The station's numbers and the digest of its form.
    pub station: TableRow,
}

impl TotalsProof {
    /// Parses the file, as `Display` writes it.
    pub fn parse(text: &str) -> Result<Self, ProofError> {
        let malformed = ProofError::Malformed("proof");
        let (lines, note) = text.split_once("\n\n").ok_or_else(|| malformed.clone())?;
        Self::parse_lines(lines, Note::parse(note)?)
            .filter(|proof| proof.to_string() == text)
            .ok_or(malformed)
    }

    fn parse_lines(text: &str, note: Note) -> Option<Self> {
        let lines = |prefix: &'static str| text.split('\n').filter_map(move |line| line.strip_prefix(prefix));
        let mut contest = lines("contest ").next()?.split(' ');
        Some(Self {
            contest: ContestId::parse(contest.next()?)?,
            position: contest.next()?.parse().ok()?,
            contests: contest.next()?.parse().ok()?,
            station: StationCode::parse(lines("station ").next()?)?,
            path: lines("path ").map(parse_hash).collect::<Option<_>>()?,
            tables: lines("table ").map(|line| table::decode(&from_base64(line)?)).collect::<Option<_>>()?,
            note,
        })
    }

    /// Checks every commitment and sum, from the station up to the checkpoint's totals root.
    /// [`crate::keys::KeyList::verify`] checks the signatures.
    pub fn verify(&self) -> Result<ProvenTotals, ProofError> {
        let statement = Statement::unverified(&self.note)?;
        let root = statement.totals.ok_or(ProofError::Malformed("checkpoint"))?;
        let upwards: Vec<RegionCode> = self.station.village().ancestry().collect();
        let row_of = |table: &[TableRow], code: u64| table.iter().find(|row| row.code == code).cloned();
        if self.tables.len() != upwards.len() {
            return Err(ProofError::NotIncluded);
        }
        let station = self.tables.last().and_then(|table| row_of(table, self.station.number()));
        let station = station.ok_or(ProofError::NotIncluded)?;
        let mut regions = Vec::new();
        let mut child: Option<(RegionCode, TableRow)> = None;
        for (region, table) in upwards.into_iter().zip(self.tables.iter().rev()) {
            if let Some((below, computed)) = child {
                let stated = row_of(table, below.number()).filter(|row| row.hash == computed.hash);
                if stated.ok_or(ProofError::Commitment(below))?.sums != computed.sums {
                    return Err(ProofError::Sum(below));
                }
            }
            let computed = TableRow::of_table(region.number(), table);
            regions.insert(0, (region, computed.sums.clone()));
            child = Some((region, computed));
        }
        let leaf = contest_leaf(self.contest, &child.ok_or(ProofError::NotIncluded)?.1.hash);
        if !includes(&TreeHead { size: self.contests, root }, self.position, &leaf, &self.path) {
            return Err(ProofError::NotIncluded);
        }
        Ok(ProvenTotals { statement, regions, station })
    }
}

impl fmt::Display for TotalsProof {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { contest, position, contests, station, path, tables, note } = self;
        writeln!(formatter, "{HEADER}\ncontest {contest} {position} {contests}\nstation {station}")?;
        path.iter().try_for_each(|hash| writeln!(formatter, "path {}", to_base64(hash)))?;
        tables
            .iter()
            .try_for_each(|rows| writeln!(formatter, "table {}", to_base64(&table::encode(rows))))?;
        write!(formatter, "\n{note}")
    }
}
