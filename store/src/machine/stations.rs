//! An in-memory cache of stations, 16 bytes each. A station is not cached if it has a name or is withdrawn.
//!
//! Invariant: a lookup misses if any station in the same village has changed since the reader's log index. Readers
//! never wait: if the table is locked, the lookup misses.

use indexmap::IndexMap;
use parking_lot::RwLock;
use rustc_hash::FxBuildHasher;
use tally::region::{RegionCode, StationCode};
use tally::station::{Station, StationKind};

struct PlainStation {
    number: u16,
    kind: StationKind,
    has_register: bool,
    registered: u32,
    index: u64,
}

#[derive(Default)]
struct Village {
    /// The last log index at which a station of this village changed. Only changes since the database was opened count.
    changed: u64,
    /// Sorted by station number.
    stations: Vec<PlainStation>,
}

impl Village {
    fn set(&mut self, code: StationCode, station: Option<&Station>) {
        let number = code.station_number();
        self.stations.retain(|kept| kept.number != number);
        if let Some(&Station { kind, name: None, registered, index, withdrawal: None, code: _ }) = station {
            let has_register = registered.is_some();
            let registered = registered.unwrap_or(0);
            let place = self.stations.partition_point(|kept| kept.number < number);
            self.stations.insert(place, PlainStation { number, kind, has_register, registered, index });
        }
    }
}

#[derive(Default)]
pub(super) struct StationTable(RwLock<IndexMap<RegionCode, Village, FxBuildHasher>>);

impl StationTable {
    /// Returns the cached station as of log index `at`, or `None` on a cache miss.
    pub(super) fn get(&self, code: StationCode, at: u64) -> Option<Station> {
        let villages = self.0.try_read()?;
        let stations = &villages.get(&code.village()).filter(|village| village.changed <= at)?.stations;
        let place = stations.binary_search_by_key(&code.station_number(), |kept| kept.number).ok()?;
        let PlainStation { kind, has_register, registered, index, .. } = stations[place];
        Some(Station {
            code,
            kind,
            name: None,
            registered: has_register.then_some(registered),
            index,
            withdrawal: None,
        })
    }

    /// Caches a station that was read from the database at log index `at`, unless its village has changed since.
    pub(super) fn offer(&self, station: &Station, at: u64) {
        let mut villages = self.0.write();
        let village = villages.entry(station.code.village()).or_default();
        if village.changed <= at {
            village.set(station.code, Some(station));
        }
    }

    /// Records that a station has changed at log index `at`. Call it before anything reads the state at that index.
    pub(super) fn change(&self, code: StationCode, station: Option<&Station>, at: u64) {
        let mut villages = self.0.write();
        let village = villages.entry(code.village()).or_default();
        village.changed = at;
        village.set(code, station);
    }
}
