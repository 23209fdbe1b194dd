//! Builds time series of results from the change feed, and saves them.
//!
//! Invariant: after loading series from a file, the node serves them only once their sums match the stored sums.

use std::collections::BTreeMap;

use api_reads::ports::{ChangeEntry, ReadError, StateView};
use tally::form::Form;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::row::Change;
use transparency::encoding::{put_varint, take, take_varint};

use super::basis::BasisCache;
use super::check::{self, Place};
use super::series::{Point, Series};
use super::step::{StepBuilder, begins_count};
use super::subjects::SERIES_MAX;

/// Maximum events read while the lock is held.
const BATCH_EVENTS: usize = 2_000;
const FILE_HEADER: &[u8] = b"rakit/trends@v1\n";

/// The station's form that was counted in the sums before this event, if any.
fn counted_before(view: &dyn StateView, entry: &ChangeEntry) -> Result<Option<Form>, ReadError> {
    if begins_count(entry.event.kind) {
        return Ok(None);
    }
    // Use point lookups: a scan would read a block of every sorted run, while a lookup skips most runs.
    let mut is_newest = true;
    for sequence in (1..entry.sequence).rev() {
        let change = Change { contest: entry.contest, station: entry.station, event: sequence };
        let event = view.event(&change.contest, change.station, sequence)?;
        let event = event.ok_or_else(|| view.missing_event(change))?;
        if std::mem::take(&mut is_newest) && !event.state.counted() {
            break;
        }
        if event.form.is_some() {
            return Ok(event.form);
        }
    }
    Ok(None)
}

fn checksum(bytes: &[u8]) -> [u8; 4] {
    let mut checksum = flate2::Crc::new();
    checksum.update(bytes);
    checksum.sum().to_be_bytes()
}

/// All series at one log index.
#[derive(Debug, Default)]
pub(super) struct History {
    basis: [u8; 32],
    basis_cache: BasisCache,
    /// The log index up to which the change feed has been read.
    pub(super) index: u64,
    pub(super) series: BTreeMap<Place, Series>,
    /// Whether the series were loaded from a file and have not yet been checked against the node's state.
    pub(super) is_unconfirmed: bool,
    /// Whether events were read since the last save.
    pub(super) is_unsaved: bool,
}

impl History {
    /// Reads one batch of the change feed atomically. After a restart, the series saved on disk may be newer than the
    /// node's state. In that case, nothing is read until the state catches up or a leader confirms that it is current.
    ///
    /// If the saved series turn out to differ from the stored sums, discards them and returns the first wrong one.
    pub(super) fn advance(&mut self, view: &dyn StateView) -> Result<Option<Place>, ReadError> {
        if !self.prepare(view)? {
            return Ok(None);
        }
        let page = view.changes(self.index, BATCH_EVENTS)?;
        let read = |entry: &ChangeEntry| Ok((view.contest(&entry.contest)?, counted_before(view, entry)?));
        let rows: Vec<_> = page.changes.iter().map(read).collect::<Result<_, ReadError>>()?;
        for (entry, (contest, before)) in page.changes.iter().zip(rows) {
            let after = Some(&entry.form).filter(|_| entry.event.state.counted());
            if let Some(builder) = contest.as_deref().and_then(|contest| StepBuilder::of(view, contest))
                && let Some(step) =
                    builder.step(entry.station.village(), entry.event.at, [before.as_ref(), after])
            {
                step.add_to(&mut self.series, builder.subject);
            }
        }
        self.index = self.index.max(page.next_after);
        self.is_unsaved |= !page.changes.is_empty();
        if !self.is_unconfirmed || self.index != view.index() {
            return Ok(None);
        }
        let difference = check::difference(view, self.ends())?;
        self.is_unconfirmed = false;
        if difference.is_some() {
            *self = Self::default();
        }
        Ok(difference)
    }

    /// Discards the series if they have another basis than `view`, or if they belong to a state that was lost. Returns
    /// whether they are ready to be continued.
    pub(super) fn prepare(&mut self, view: &dyn StateView) -> Result<bool, ReadError> {
        let is_ahead = self.is_unconfirmed && self.index > view.index();
        // After a crash, this node's state may be older than the series loaded from disk. Keep the series until a
        // leader has confirmed that the state is current.
        if is_ahead && view.confirmed().age_ms() < 0 {
            return Ok(false);
        }
        let basis = self.basis_cache.basis(view)?;
        if is_ahead || basis != self.basis || self.has_moved_contest(view)? {
            *self = Self { basis, basis_cache: std::mem::take(&mut self.basis_cache), ..Self::default() };
        }
        Ok(true)
    }

    /// Whether the region that a retired contest covers has changed since the contest's series were built. Active
    /// contests need no such check, because their regions are part of the hash that `basis` computes.
    fn has_moved_contest(&self, view: &dyn StateView) -> Result<bool, ReadError> {
        let mut last = None;
        // Keys are sorted, so the first key of each contest holds the region that the contest covers. That key may be
        // missing once there are `SERIES_MAX` series. In that case the filter skips the whole loop.
        for &(subject, top) in self.series.keys().filter(|_| self.series.len() < SERIES_MAX) {
            if last.replace(subject) != Some(subject)
                && view.catalog().election(&subject).is_none()
                && view
                    .contest(&subject)?
                    .is_some_and(|contest| contest.status.retired && contest.region() != top)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The newest point of each series.
    pub(super) fn ends(&self) -> BTreeMap<Place, Point> {
        self.series.iter().map(|(place, series)| (*place, series.newest.clone())).collect()
    }

    /// Encodes all series for the file that they are saved in.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = [FILE_HEADER, &self.basis, &self.index.to_be_bytes()].concat();
        for ((subject, region), series) in &self.series {
            bytes.extend(subject.bytes());
            bytes.push(region.level().number());
            put_varint(&mut bytes, region.number());
            series.encode(&mut bytes);
        }
        bytes.extend(checksum(&bytes));
        bytes
    }

    /// `None` if the bytes are damaged or of another version.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let (content, _) = bytes.split_last_chunk().filter(|(content, sum)| checksum(content) == **sum)?;
        let rest = &mut content.strip_prefix(FILE_HEADER)?;
        let (basis, index, mut series) = (take(rest)?, u64::from_be_bytes(take(rest)?), BTreeMap::new());
        while !rest.is_empty() {
            let (subject, [level]) = (ContestId::from_bytes(take(rest)?)?, take(rest)?);
            let region = RegionCode::new(Level::from_number(level)?, take_varint(rest)?)?;
            series.insert((subject, region), Series::decode(rest)?);
        }
        Some(Self { basis, index, series, is_unconfirmed: true, ..Self::default() })
    }
}
