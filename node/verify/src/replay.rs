//! Downloads the log's entries and forms in order, and recomputes the totals from them.
//!
//! Invariant: after [`Replay::advance`] has succeeded, the downloaded entries, the site's hash tiles and the totals all
//! match the signed checkpoint. After a fault the replay holds unverified entries and must be dropped.
//!
//! An unknown entry may change any sum, so counting ends before it. The later entries are still checked against the
//! signed root, and their forms against their digests. The totals are not: see [`Replay::unknown_entry`].

use std::collections::{BTreeMap, btree_map};

use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use node_setup::failure::Failure;
use node_setup::text;
use tally::aggregate::Totals;
use tally::ids::{ContestId, LogTime};
use tally::log::Entry;
use tally::region::{RegionCode, StationCode};
use tally::shares::Shares;
use tally::station::{EventKind, TallyState};
use tlog::tile::{self, FULL_WIDTH, Tile, TileKind};
use tlog::tree::{Frontier, Hash, leaf_hash};
use transparency::forms::Options;
use transparency::recount::{CheckedEntry, Recount, RecountError};
use transparency::totals::Sums;
use transparency::unknown::is_unknown;

use super::finding::{AuditError, Finding, FindingKind};
use super::kept::KeptCheckpoint;
use super::pages::{Numbers, RowPlace};
use super::signed::SignedCheckpoint;
use super::site::{IN_FLIGHT_MAX, Site};
use super::tiles::{TileFile, Tiles};

const TILE_WIDTH: usize = 256;
/// The first byte of an encoded form says which parts of the form are known. This value means that all parts are known.
const ALL_PARTS: u8 = 0x7f;

/// What the log says about one region in one contest.
#[derive(Clone, Copy, Default)]
pub struct RegionLog {
    /// The Raft log index and time of the region's last entry in the transparency log; 0 if it has none.
    pub(crate) index: u64,
    pub(crate) at: LogTime,
    /// The region's page must include all entries up to this log index. It is the index of the region's last entry at
    /// or before [`Replay::deadline`].
    pub due_index: u64,
    /// The number of the region's stations that have a form.
    pub(crate) forms: u64,
    certified: u64,
    partial: u64,
    shares: Shares,
}

/// The state of a station's form after the station's last log entry.
#[derive(Clone, Copy, Default)]
struct StationLog {
    /// The state of the station's form; `None` if it has no form.
    state: Option<TallyState>,
    revision: u32,
    is_partial: bool,
}

impl StationLog {
    /// The revision of the station's form, and whether it is in the sums.
    fn adds(self) -> Option<(u32, bool)> {
        self.state.map(|state| (self.revision, state != TallyState::Held))
    }

    /// What this station adds (0 or 1) to three counters of its region: all forms, certified forms and partial forms.
    fn counts(self) -> [u64; 3] {
        let has_form = self.state.is_some();
        [has_form, self.state == Some(TallyState::Certified), has_form && self.is_partial].map(u64::from)
    }
}

/// What the log says about one contest.
struct LoggedContest {
    options: Options,
    ids: Vec<String>,
    regions: BTreeMap<RegionCode, RegionLog>,
    stations: BTreeMap<StationCode, StationLog>,
}

/// An entry bundle with its forms and its hash tile.
struct Bundle {
    tile: Tile,
    entries: Bytes,
    forms: Bytes,
    hashes: Bytes,
}

#[derive(Default)]
pub struct Replay {
    /// The site under verification must show every log entry up to this log time.
    pub deadline: LogTime,
    pub kept: Option<KeptCheckpoint>,
    recount: Recount,
    contests: BTreeMap<ContestId, LoggedContest>,
    /// The root hash of each full bundle. These are the hashes in tile level 1.
    bundle_roots: Vec<Hash>,
    /// How many tiles at the start of tile level 1 are already verified.
    verified_tiles: u64,
    /// The position of the first entry that needs a later release.
    first_unknown: Option<u64>,
}

fn root(hashes: &[Hash]) -> Hash {
    hashes.iter().copied().collect::<Frontier>().head().root
}

/// What a station's form adds to the shares of its regions.
fn shares_of(recount: &Recount, contest: ContestId, station: StationCode) -> Shares {
    recount.counted_form(contest, station).map(|form| Shares::of(&form)).unwrap_or_default()
}

fn tile_fault(site: &Site, tile: Tile) -> Finding {
    let path = TileFile::Tile(tile).path();
    let text = text!("{path} tidak cocok dengan entri log", "{path} does not match the log's entries");
    Finding::new(FindingKind::Tile, site.name(), text)
}

fn form_fault(site: &Site, position: u64, entry: &Entry, error: RecountError) -> Finding {
    let Entry { contest, station, revision, .. } = entry;
    let cause = match error {
        RecountError::MalformedForm => text!("formulirnya rusak", "its form is malformed"),
        RecountError::Digest => text!(
            "formulir yang disajikan bukan formulir yang dicatat log",
            "the served form is not the one that the log names"
        ),
        RecountError::History => text!("tidak melanjutkan riwayatnya", "it does not continue its history"),
    };
    let text = text!(
        "entri {position} ({contest}, TPS {station}, revisi {revision}): {cause}",
        "entry {position} ({contest}, station {station}, revision {revision}): {cause}"
    );
    Finding::new(FindingKind::Form, site.name(), text)
}

async fn download(tiles: &Tiles<'_>, tile: Tile) -> Result<Bundle, AuditError> {
    Ok(Bundle {
        tile,
        entries: tiles.get(TileFile::Tile(tile)).await?,
        forms: tiles.get(TileFile::Forms(tile)).await?,
        hashes: tiles.get(TileFile::Tile(Tile { kind: TileKind::Hashes(0), ..tile })).await?,
    })
}

async fn logged_contest(site: &Site, contest: ContestId) -> Result<LoggedContest, AuditError> {
    let (name, path) = (site.name(), format!("/log/contests/{contest}"));
    let bytes = site.get(&path).await?;
    let text = text!("{name}: {path} tidak ada atau rusak", "{name}: {path} is missing or malformed");
    if bytes.is_none() && site.is_live() {
        return Err(Failure::unavailable(text).into());
    }
    let options = bytes.and_then(|bytes| Options::parse(contest, std::str::from_utf8(&bytes).ok()?));
    let options = options.ok_or_else(|| Finding::new(FindingKind::Form, name, text))?;
    let ids = options.ids().map(str::to_owned).collect();
    Ok(LoggedContest { options, ids, regions: BTreeMap::new(), stations: BTreeMap::new() })
}

impl Replay {
    pub const fn size(&self) -> u64 {
        self.recount.size()
    }

    /// The notice about an entry that ended the count. If there is one, the signed totals were not recounted.
    pub fn unknown_entry(&self) -> Option<String> {
        let position = self.first_unknown?;
        Some(text!(
            "jenis entri {position} tidak dikenal, jadi total dan halaman sesudahnya tidak dihitung ulang; pakai rakit yang lebih baru",
            "entry {position} is of an unknown kind, so the totals and pages after it were not recounted; use a newer rakit"
        ))
    }

    pub fn forms(&self) -> usize {
        self.recount.stations().count()
    }

    pub fn contests(&self) -> impl Iterator<Item = ContestId> {
        self.contests.keys().copied()
    }

    /// A contest's option identifiers, in the order in which the log lists the votes.
    pub(crate) fn options(&self, contest: ContestId) -> &[String] {
        self.contests.get(&contest).map_or(&[], |logged| &logged.ids)
    }

    /// A region's state in one contest, according to the log entries replayed so far.
    pub(crate) fn region(&self, contest: ContestId, region: RegionCode) -> RegionLog {
        self.contests
            .get(&contest)
            .and_then(|logged| logged.regions.get(&region))
            .copied()
            .unwrap_or_default()
    }

    /// The recounted numbers of a region or station. All are 0 if it has no form.
    pub(crate) fn numbers(&mut self, contest: ContestId, place: RowPlace) -> Numbers {
        let (sums, [third, fourth], shares) = match place {
            RowPlace::Region(region) => {
                let log = self.region(contest, region);
                (self.recount.sums(contest, region), [log.certified, log.partial], log.shares)
            }
            RowPlace::Station(station) => {
                let log = self.contests.get(&contest).and_then(|logged| logged.stations.get(&station));
                let StationLog { state, revision, .. } = log.copied().unwrap_or_default();
                let sums = self.recount.station(contest, station).map(|row| row.sums);
                (
                    sums,
                    [state.map_or(0, TallyState::number).into(), revision.into()],
                    shares_of(&self.recount, contest, station),
                )
            }
        };
        let Some(Sums { reported, held, totals }) = sums else { return Numbers::default() };
        let Totals { votes, valid, invalid, total, registered, turnout } = totals;
        Numbers {
            fields: [reported, held, third, fourth, valid, invalid, total, registered, turnout],
            votes,
            counted: None,
            shares,
            stated_forms: None,
        }
    }

    /// Recounts the entries up to `checkpoint`, and checks the checkpoint's root and totals. `tiles` must cover those
    /// entries. Calls `reached` with a log index whenever the recount holds exactly the entries up to that index.
    pub async fn advance(
        &mut self,
        tiles: &Tiles<'_>,
        checkpoint: &SignedCheckpoint,
        reached: &mut impl FnMut(u64, &mut Self),
    ) -> Result<(), AuditError> {
        let (statement, name) = (&checkpoint.statement, tiles.site.name());
        let size = statement.head.size;
        let fault = |kind, text| AuditError::from(Finding::new(kind, name, text).with_note(&checkpoint.note));
        let indexes = self.size() / 256..size.div_ceil(256);
        let bundles = indexes.filter_map(|index| Tile::in_tree(TileKind::Entries, index, tiles.head.size));
        let mut downloads = stream::iter(bundles).map(|tile| download(tiles, tile)).buffered(IN_FLIGHT_MAX);
        while let Some(bundle) = downloads.next().await {
            self.count(tiles.site, &bundle?, size, reached).await.map_err(|error| match error {
                AuditError::Fault(finding) => finding.with_note(&checkpoint.note).into(),
                AuditError::Incomplete(_) => error,
            })?;
            // Lets downloads and signals proceed between two bundles.
            tokio::task::yield_now().await;
        }
        if self.recount.head() != statement.head || self.recount.index() > statement.index {
            let text = text!(
                "{size} entri yang disajikan bukan entri yang ditandatangani checkpoint",
                "the {size} served entries are not those that the checkpoint signs"
            );
            return Err(fault(FindingKind::Tile, text));
        }
        self.check_upper_tiles(tiles).await?;
        if self.first_unknown.is_some() {
            return Ok(());
        }
        if statement.totals.is_some_and(|signed| signed != self.recount.totals().root()) {
            let text = text!(
                "total yang ditandatangani bukan jumlah formulir dari {size} entri itu",
                "the signed totals are not the sums of the forms of those {size} entries"
            );
            return Err(fault(FindingKind::TotalsRoot, text));
        }
        reached(statement.index, self);
        Ok(())
    }

    /// Adds the bundle's new entries to the recount, up to position `end` (excluded).
    async fn count(
        &mut self,
        site: &Site,
        bundle: &Bundle,
        end: u64,
        reached: &mut impl FnMut(u64, &mut Self),
    ) -> Result<(), AuditError> {
        let Bundle { tile, entries, forms, hashes } = bundle;
        let entries = tile::entries(entries, tile.width).ok_or_else(|| tile_fault(site, *tile))?;
        let forms = tile::entries(forms, tile.width).ok_or_else(|| tile_fault(site, *tile))?;
        let leaves: Vec<Hash> = entries.iter().map(|entry| leaf_hash(entry)).collect();
        if leaves.as_flattened() != hashes.as_ref() {
            return Err(tile_fault(site, Tile { kind: TileKind::Hashes(0), ..*tile }).into());
        }
        let (counted, positions) = (self.size(), tile.index * u64::from(FULL_WIDTH)..end);
        for (position, (entry, form)) in positions.zip(entries.into_iter().zip(forms)) {
            if position < counted {
                continue;
            }
            if is_unknown(entry) {
                self.first_unknown.get_or_insert(position);
                self.recount.skip(leaf_hash(entry));
            } else {
                let entry = Entry::decode(entry).ok_or_else(|| tile_fault(site, *tile))?;
                if let btree_map::Entry::Vacant(place) = self.contests.entry(entry.contest) {
                    place.insert(logged_contest(site, entry.contest).await?);
                }
                if self.first_unknown.is_none() && entry.index > self.recount.index() {
                    reached(entry.index - 1, self);
                }
                self.push(entry, form).map_err(|error| form_fault(site, position, &entry, error))?;
            }
            if let Some(kept) = &mut self.kept {
                kept.reach(self.recount.size(), || self.recount.head());
            }
            if self.size().is_multiple_of(FULL_WIDTH.into()) {
                self.bundle_roots.push(root(&leaves));
            }
        }
        Ok(())
    }

    fn push(&mut self, entry: Entry, form: &[u8]) -> Result<(), RecountError> {
        let logged = self.contests.get_mut(&entry.contest).ok_or(RecountError::MalformedForm)?;
        let checked = CheckedEntry::new(entry, form, &logged.options)?;
        if self.first_unknown.is_some() {
            self.recount.skip(checked.leaf());
            return Ok(());
        }
        let shares_before = shares_of(&self.recount, entry.contest, entry.station);
        self.recount.push(checked)?;
        let shares_after = shares_of(&self.recount, entry.contest, entry.station);
        let station = logged.stations.entry(entry.station).or_default();
        let (before, added_before) = (station.counts(), station.adds());
        *station = StationLog {
            state: (entry.kind != EventKind::Withdrawal).then_some(entry.state),
            revision: entry.revision,
            is_partial: form.first().map_or(station.is_partial, |parts| *parts != ALL_PARTS),
        };
        if let Some(kept) = self.kept.as_mut().filter(|_| station.adds() != added_before) {
            kept.note_change(self.recount.size(), (entry.contest, entry.station), added_before.is_some());
        }
        for region in entry.station.village().ancestry() {
            let log = logged.regions.entry(region).or_default();
            (log.index, log.at) = (entry.index, entry.at);
            log.shares.add(shares_after);
            log.shares.remove(shares_before);
            if entry.at <= self.deadline {
                log.due_index = entry.index;
            }
            let counts = [&mut log.forms, &mut log.certified, &mut log.partial];
            for ((count, before), after) in counts.into_iter().zip(before).zip(station.counts()) {
                *count = *count + after - before;
            }
        }
        Ok(())
    }

    /// Checks the log's hash tiles above tree level 0 against the hashes computed from the recounted entries.
    async fn check_upper_tiles(&mut self, tiles: &Tiles<'_>) -> Result<(), AuditError> {
        let (mut level, mut hashes) = (1, self.bundle_roots.clone());
        while !hashes.is_empty() {
            let first = if level == 1 { self.verified_tiles } else { 0 };
            for (index, expected) in (0..).zip(hashes.chunks(TILE_WIDTH)).filter(|(index, _)| *index >= first)
            {
                let Some(tile) = Tile::in_tree(TileKind::Hashes(level), index, tiles.head.size) else {
                    continue;
                };
                if !tiles.get(TileFile::Tile(tile)).await?.starts_with(expected.as_flattened()) {
                    return Err(tile_fault(tiles.site, tile).into());
                }
            }
            hashes = hashes.as_chunks::<TILE_WIDTH>().0.iter().map(|full| root(full)).collect();
            level += 1;
        }
        self.verified_tiles = self.size() / 65_536;
        Ok(())
    }
}
