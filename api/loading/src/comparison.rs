//! Compares a file of regions or stations with the cluster's master data.
//!
//! Invariant: only differences are sent. If the file omits one of a station's values, the stored value is kept.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::master::{Defined, RegionEntry, RegionsBody, StationEntry};
use api_contract::dto::regions::{RegionChild, RegionPage, StationLine};
use api_contract::dto::text::numbered_name;
use api_contract::error::ProblemBody;
use futures_util::stream::{self, StreamExt as _};
use serde::Serialize;
use table::{Cause, Position};
use tally::region::{Level, RegionCode, StationCode};
use tally::station::StationKind;
use tally::units;
use texts::text;

use crate::register::{Register, StationRow};

const READS_AT_ONCE: usize = 16;
/// Maximum number of entries per request. With this many, the body stays below its size limit even with the longest
/// names.
const ENTRIES_MAX: usize = 5_000;
/// Maximum number of changes listed. Further changes are only counted.
const CHANGES_MAX: usize = 1_000;

/// A difference between a stored value and the value in the file being loaded.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Change {
    /// The code or name of the row.
    pub key: String,
    pub column: String,
    /// The stored value; empty if there is none.
    pub stored: String,
    /// The value in the file.
    pub new: String,
}

impl Change {
    /// Records a change if the values differ and the list is not full. Returns whether they differ.
    pub fn note(changes: &mut Vec<Self>, key: &str, column: &str, [stored, new]: [&str; 2]) -> bool {
        if stored != new && changes.len() < CHANGES_MAX {
            let [key, column, stored, new] = [key, column, stored, new].map(str::to_owned);
            changes.push(Self { key, column, stored, new });
        }
        stored != new
    }
}

/// What loading a file would do.
#[derive(Debug, Default)]
pub struct Comparison {
    /// The rows that differ.
    register: Register,
    stored: BTreeSet<RegionCode>,
    /// The dissolved regions, each with the code of its successor.
    dissolved: BTreeMap<RegionCode, String>,
    /// Counts of created, changed and unchanged rows.
    pub counts: Defined,
    /// The first changes, at most `CHANGES_MAX`.
    pub changes: Vec<Change>,
    /// Rows that are not loaded because their parent region is in neither the file nor the cluster, or is dissolved.
    /// Keyed by the row's position.
    pub orphans: BTreeMap<Position, Cause>,
}

impl Comparison {
    /// Compares `register` with the cluster's master data. `fetch` reads `/regions/{code}`. It is called only for a
    /// region that the cluster already stores and that has a descendant in the file.
    pub async fn of<E, F: Future<Output = Result<Option<RegionPage>, E>>>(
        register: Register,
        fetch: impl Fn(RegionCode) -> F,
    ) -> Result<Self, E> {
        let villages: BTreeSet<RegionCode> =
            register.stations.keys().map(|station| station.village()).collect();
        let parents = register.regions.keys().map(|region| region.parent().unwrap_or(*region));
        let parents: BTreeSet<RegionCode> = parents.chain(villages).flat_map(RegionCode::ancestry).collect();
        let mut comparison = Self { register, stored: [RegionCode::NATION].into(), ..Self::default() };
        for level in Level::ALL {
            let mut codes: Vec<RegionCode> = parents.intersection(&comparison.stored).copied().collect();
            codes.retain(|code| code.level() == level);
            let mut pages = stream::iter(codes).map(&fetch).buffered(READS_AT_ONCE);
            while let Some(page) = pages.next().await {
                page?.iter().for_each(|page| comparison.page(page));
            }
        }
        comparison.remove_orphans();
        let (regions, stations) = comparison.register.size();
        let differing = units::to_u64(regions + stations);
        comparison.counts.created = differing.saturating_sub(comparison.counts.changed);
        Ok(comparison)
    }

    fn page(&mut self, page: &RegionPage) {
        if page.path.is_empty() {
            self.region(&page.code, &page.name);
        }
        for child in &page.children {
            match child {
                RegionChild::Region(line) => self.region(&line.code, &line.name),
                RegionChild::Station(line) => self.station(line),
            }
        }
        // Treat withdrawn stations and dissolved regions as existing, so that an outdated file does not restore them.
        for child in &page.closed_children {
            self.region(&child.code, &child.name);
            self.dissolved.extend(RegionCode::parse(&child.code).zip(child.closure.successor.clone()));
            if StationCode::parse(&child.code).and_then(|code| self.register.stations.remove(&code)).is_some()
            {
                self.count(false);
            }
        }
    }

    fn count(&mut self, changed: bool) {
        let count = if changed { &mut self.counts.changed } else { &mut self.counts.unchanged };
        *count += 1;
    }

    fn region(&mut self, text: &str, stored_name: &str) {
        let Some(code) = RegionCode::parse(text) else { return };
        self.stored.insert(code);
        let Some(row) = self.register.regions.get(&code) else { return };
        let changed = row.renames && Change::note(&mut self.changes, text, "name", [stored_name, &row.name]);
        self.count(changed);
        if !changed {
            self.register.regions.remove(&code);
        }
    }

    fn station(&mut self, line: &StationLine) {
        let Some(code) = StationCode::parse(&line.code) else { return };
        let Some(row) = self.register.stations.get_mut(&code) else { return };
        let kind = StationKind::ALL.into_iter().find(|kind| kind.name() == line.kind);
        let stored = StationRow {
            position: Position::default(),
            kind,
            name: Some(line.name.as_str().into()),
            registered: line.registered,
        };
        let stored = entry(code, &stored);
        row.kind = row.kind.or(kind);
        row.name = row.name.take().or_else(|| stored.name.as_deref().map(Box::from));
        row.registered = row.registered.or(stored.registered);
        let [stored, new] = [stored, entry(code, row)].map(|entry| {
            [
                entry.kind,
                entry.name.unwrap_or_default(),
                entry.registered.map(|count| count.to_string()).unwrap_or_default(),
            ]
        });
        let mut changed = false;
        for ((column, stored), new) in ["kind", "name", "registered"].into_iter().zip(stored).zip(new) {
            changed |= Change::note(&mut self.changes, &line.code, column, [&stored, &new]);
        }
        self.count(changed);
        if !changed {
            self.register.stations.remove(&code);
        }
    }

    fn remove_orphans(&mut self) {
        let Self { register, stored, dissolved, orphans, .. } = self;
        let mut has_parent = |known: &BTreeSet<RegionCode>, position: Position, parent: RegionCode| {
            let cause = match parent.ancestry().find_map(|above| dissolved.get_key_value(&above)) {
                Some((region, successor)) => text!(both:
                    "menambah TPS atau wilayah di {region}, yang sudah digabung atau dipindah ke {successor}; hapus baris ini, atau pakai kode yang baru",
                    "adds a station or region to {region}, which was merged into or moved to {successor}; remove this row, or use the new code"
                ),
                None if known.contains(&parent) => return true,
                None => {
                    // Name the highest missing region. The rows below it are refused only because of that one.
                    let missing =
                        parent.ancestry().take_while(|above| !known.contains(above)).last().unwrap_or(parent);
                    text!(both:
                        "ada di wilayah {missing}, yang belum terdaftar; perbaiki kodenya, atau muat wilayah itu lebih dahulu",
                        "lies in region {missing}, which is not registered; correct the code, or load that region first"
                    )
                }
            };
            orphans.entry(position).or_insert(cause);
            false
        };
        // Codes are ordered by level, so parents come first.
        register.regions.retain(|code, row| {
            let kept = stored.contains(code)
                || code.parent().is_none_or(|parent| has_parent(stored, row.position, parent));
            stored.extend(kept.then_some(*code));
            kept
        });
        register.stations.retain(|code, row| has_parent(stored, row.position, code.village()));
    }

    /// The requests that store the differences, in the order in which they must be sent.
    pub fn bodies(&self) -> impl Iterator<Item = RegionsBody> {
        let mut regions = self.register.regions.keys().filter_map(|code| self.region_entry(*code));
        let mut stations = self.register.stations.iter().map(|(code, row)| entry(*code, row));
        std::iter::from_fn(move || {
            let regions: Vec<RegionEntry> = regions.by_ref().take(ENTRIES_MAX).collect();
            let stations: Vec<StationEntry> = stations.by_ref().take(ENTRIES_MAX - regions.len()).collect();
            (!regions.is_empty() || !stations.is_empty()).then_some(RegionsBody { regions, stations })
        })
    }

    /// The regions that earlier requests store above the rows of `body`. A dry run of `body` needs them first.
    pub fn parents_of(&self, body: &RegionsBody) -> Option<RegionsBody> {
        let own: BTreeSet<_> =
            body.regions.iter().filter_map(|entry| RegionCode::parse(&entry.code)).collect();
        let villages =
            body.stations.iter().filter_map(|entry| Some(StationCode::parse(&entry.code)?.village()));
        let above: BTreeSet<_> = villages.chain(own.iter().copied()).flat_map(RegionCode::ancestry).collect();
        let regions: Vec<_> = above.difference(&own).filter_map(|code| self.region_entry(*code)).collect();
        (!regions.is_empty()).then_some(RegionsBody { regions, stations: Vec::new() })
    }

    /// The differences at these stations and in the regions above them; `None` if no station differs.
    pub fn body_for(&self, stations: impl Iterator<Item = StationCode>) -> Option<RegionsBody> {
        let stations = stations.filter_map(|code| Some(entry(code, self.register.stations.get(&code)?)));
        let mut body = RegionsBody { regions: Vec::new(), stations: stations.collect() };
        body.regions = self.parents_of(&body).unwrap_or_default().regions;
        (!body.stations.is_empty()).then_some(body)
    }

    fn region_entry(&self, code: RegionCode) -> Option<RegionEntry> {
        Some(RegionEntry { code: code.to_string(), name: self.register.regions.get(&code)?.name.clone() })
    }
}

/// Splits a request in two if the node refused it for the budget of work. That happens to stations with very many
/// contests or options. The halves are in reverse order, as for a stack.
pub fn halves(mut body: RegionsBody, problem: &ProblemBody) -> Option<[RegionsBody; 2]> {
    problem.extra.cause.as_ref().filter(|cause| cause.code == "too_much_work" && body.stations.len() > 1)?;
    let stations = body.stations.split_off(body.stations.len() / 2);
    Some([RegionsBody { regions: Vec::new(), stations }, body])
}

fn entry(code: StationCode, row: &StationRow) -> StationEntry {
    let kind = row.kind.unwrap_or_else(|| StationKind::usual_for(code));
    // Lists and exports show a default name for an unnamed station. If the file contains that default, do not store it
    // as a custom name.
    let name = row.name.as_deref().filter(|name| **name != numbered_name(kind, code)).map(str::to_owned);
    StationEntry { code: code.to_string(), kind: kind.name().to_owned(), name, registered: row.registered }
}
