//! The table of a region: one row for each child, with the child's sums and commitment.
#![warn(clippy::arithmetic_side_effects)]

use sha2::{Digest as _, Sha256};
use tally::aggregate::{Aggregate, Totals};
use tally::contest::OPTIONS_MAX;
use tally::form::Form;
use tally::ids::FormDigest;
use tally::region::StationCode;
use tally::station::TallyState;
use tally::units::to_u64;
use tlog::tree::Hash;

use crate::encoding::{put_varint, take, take_varint};

/// The hash prefix of a commitment. It differs from RFC 6962's prefixes for leaves (0) and inner nodes (1).
const COMMITMENT_PREFIX: [u8; 1] = [2];

/// The totals and form counts of a station or region. These are the figures that the log proves.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Sums {
    /// Stations with a form.
    pub reported: u64,
    /// Number of reported forms that are on hold, and therefore left out of `totals`.
    pub held: u64,
    /// The sums of the counted forms. Forms on hold are left out.
    pub totals: Totals,
}

impl Sums {
    pub fn of(form: &Form, state: TallyState) -> Self {
        let totals = if state.counted() { Totals::of(form) } else { Totals::zero(form.votes.len()) };
        Self { reported: 1, held: u64::from(!state.counted()), totals }
    }

    /// The sums of a table. They saturate at `u64::MAX`, which no real count reaches.
    pub fn of_rows<'a>(rows: impl IntoIterator<Item = &'a TableRow>) -> Self {
        let mut sums = Self::default();
        for TableRow { sums: part, .. } in rows {
            let Totals { votes, valid, invalid, total, registered, turnout } = &mut sums.totals;
            let counts = [&mut sums.reported, &mut sums.held, valid, invalid, total, registered, turnout];
            votes.resize(votes.len().max(part.totals.votes.len()), 0);
            let amounts = part.counts().into_iter().chain(part.totals.votes.iter().copied());
            for (sum, amount) in counts.into_iter().chain(votes).zip(amounts) {
                *sum = sum.saturating_add(amount);
            }
        }
        sums
    }

    const fn counts(&self) -> [u64; 7] {
        let Totals { valid, invalid, total, registered, turnout, .. } = self.totals;
        [self.reported, self.held, valid, invalid, total, registered, turnout]
    }
}

impl From<&Aggregate> for Sums {
    fn from(stored: &Aggregate) -> Self {
        Self { reported: stored.reported, held: stored.held, totals: stored.totals.clone() }
    }
}

/// One child of a region.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct TableRow {
    pub code: u64,
    /// If the child is a region, its commitment (the hash of its table). If it is a station, the digest of its form.
    pub hash: Hash,
    pub sums: Sums,
}

impl TableRow {
    pub(crate) fn of_station(
        station: StationCode,
        digest: FormDigest,
        form: &Form,
        state: TallyState,
    ) -> Self {
        Self { code: station.number(), hash: digest.0, sums: Sums::of(form, state) }
    }

    /// The row of a region in its parent's table.
    pub(super) fn of_table(code: u64, table: &[Self]) -> Self {
        Self::of_encoded(code, table, &encode(table))
    }

    /// Like [`Self::of_table`], for a caller that has the table's bytes.
    pub(super) fn of_encoded(code: u64, table: &[Self], bytes: &[u8]) -> Self {
        let hash = Sha256::new_with_prefix(COMMITMENT_PREFIX).chain_update(bytes).finalize().into();
        Self { code, hash, sums: Sums::of_rows(table) }
    }
}

pub(super) fn encode(table: &[TableRow]) -> Vec<u8> {
    #[expect(clippy::arithmetic_side_effects, reason = "a length in memory")]
    let row_bytes = |row: &TableRow| 2 * row.sums.totals.votes.len() + 64;
    let mut bytes = Vec::with_capacity(table.iter().map(row_bytes).sum());
    for TableRow { code, hash, sums } in table {
        bytes.extend(code.to_be_bytes());
        bytes.extend(hash);
        let votes = &sums.totals.votes;
        for number in sums.counts().into_iter().chain([to_u64(votes.len())]).chain(votes.iter().copied()) {
            put_varint(&mut bytes, number);
        }
    }
    bytes
}

/// Decodes a table. Refuses rows that are out of order or repeated, so that a station cannot count twice.
pub(super) fn decode(mut bytes: &[u8]) -> Option<Vec<TableRow>> {
    let mut table: Vec<TableRow> = Vec::new();
    while !bytes.is_empty() {
        let code = u64::from_be_bytes(take(&mut bytes)?);
        let hash = take(&mut bytes)?;
        let mut next = || take_varint(&mut bytes);
        let reported = next()?;
        let held = next()?;
        let valid = next()?;
        let invalid = next()?;
        let total = next()?;
        let registered = next()?;
        let turnout = next()?;
        let mut votes = vec![0; usize::try_from(next()?).ok().filter(|options| *options <= OPTIONS_MAX)?];
        for count in &mut votes {
            *count = next()?;
        }
        let totals = Totals { votes, valid, invalid, total, registered, turnout };
        table.push(TableRow { code, hash, sums: Sums { reported, held, totals } });
    }
    table.is_sorted_by(|left, right| left.code < right.code).then_some(table)
}
