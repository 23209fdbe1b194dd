//! A region with its path and its children.

use api_contract::dto::amendments::Closure;
use api_contract::dto::regions::{ClosedChild, PathStep, RegionChild, RegionLine, RegionPage, StationLine};
use api_contract::dto::text::station_name;
use tally::region::{Level, RegionCode};
use tally::row::{Row, RowKey};

use crate::ports::{ReadError, StateView};

/// The ancestors of a region, from the nation down.
pub fn path_above(view: &dyn StateView, region: RegionCode) -> Result<Vec<PathStep>, ReadError> {
    region.parent().map_or_else(|| Ok(Vec::new()), |parent| path_to(view, parent))
}

/// The path from the nation down to a region, inclusive.
pub fn path_to(view: &dyn StateView, region: RegionCode) -> Result<Vec<PathStep>, ReadError> {
    let mut path = Vec::new();
    for code in region.ancestry() {
        let name = view.region(code)?.map(|region| region.name).unwrap_or_default();
        path.push(PathStep { code: code.to_string(), name });
    }
    path.reverse();
    Ok(path)
}

/// Reads the page of a region; `None` when there is no such region.
pub fn read(view: &dyn StateView, code: RegionCode) -> Result<Option<RegionPage>, ReadError> {
    let Some(region) = view.region(code)? else { return Ok(None) };
    let children = if code.level() == Level::Village {
        let stations = view.stations_of(code)?;
        stations
            .iter()
            .map(|station| {
                RegionChild::Station(StationLine {
                    code: station.code.to_string(),
                    number: station.code.station_number(),
                    name: station_name(station),
                    kind: station.kind.name().to_owned(),
                    registered: station.registered,
                })
            })
            .collect()
    } else {
        let below = view.regions_below(code)?;
        below
            .into_iter()
            .map(|region| {
                let code = region.code.to_string();
                RegionChild::Region(RegionLine { code, name: region.name, stations: region.stations })
            })
            .collect()
    };
    Ok(Some(RegionPage {
        code: code.to_string(),
        name: region.name,
        level: code.level().name().to_owned(),
        path: path_above(view, code)?,
        stations: region.stations,
        children,
        closure: region.successor.map(Closure::of_region),
        closed_children: closed_children(view, code)?,
    }))
}

/// For a village, returns its withdrawn stations. For any other region, returns its dissolved child regions.
pub fn closed_children(view: &dyn StateView, code: RegionCode) -> Result<Vec<ClosedChild>, ReadError> {
    let regions = code.children().map(|(first, last)| (RowKey::Region(first), RowKey::Region(last)));
    let stations = code.stations().map(|(first, last)| (RowKey::Station(first), RowKey::Station(last)));
    let Some((first, last)) = regions.or(stations) else { return Ok(Vec::new()) };
    let closed = |(_, row)| {
        if let Row::Station(station) = &row {
            let closure = Closure::of_station(station.withdrawal?);
            return Some(ClosedChild {
                code: station.code.to_string(),
                name: station_name(station),
                closure,
            });
        }
        let Row::Region(region) = row else { return None };
        Some(ClosedChild {
            code: region.code.to_string(),
            name: region.name,
            closure: Closure::of_region(region.successor?),
        })
    };
    // No row limit is needed: a region has a bounded number of child codes.
    Ok(view.range(&first, &last, usize::MAX)?.into_iter().filter_map(closed).collect())
}
