//! `DefineStations`: defines or changes stations, and updates the counts of every region above them.
//!
//! Invariant: a withdrawn station never changes. From feature level 4 on, a change in a station's number of registered
//! voters causes its stored forms to be checked again against the rules R16 and R29.

use alloc::collections::BTreeMap;
use alloc::string::ToString as _;

use crate::amendment::{AMENDMENTS_LEVEL, Obstacle, Subject, ValueChange};
use crate::audit::AuditEvent;
use crate::command::{NAME_BYTES_MAX, StationDefinition};
use crate::outcome::DefinitionProblem;
use crate::region::StationCode;
use crate::row::{Row, RowKey};
use crate::station::Station;

use super::amend::edit::Edit;
use super::amend::{forms, open_region};
use super::closing;
use super::definitions::{Count, check_length, malformed, with_positions};
use super::draft::Draft;
use super::error::{CommandResult, Stop};
use super::region_counts::RegionCounts;

pub(super) fn decide(edit: Edit<'_>, draft: &mut Draft, definitions: &[StationDefinition]) -> CommandResult {
    let Edit { case, caller, .. } = edit;
    caller.master_data(|scope| definitions.iter().all(|definition| scope.covers(definition.code)))?;
    check_length(definitions)?;
    let mut stations: BTreeMap<StationCode, Station> = BTreeMap::new();
    let mut counts = RegionCounts::default();
    let mut count = Count::default();
    for (position, definition) in with_positions(definitions) {
        if !well_formed(definition) {
            return Err(malformed(position));
        }
        let village = definition.code.village();
        if case.rows.region(village)?.is_none() {
            return Err(DefinitionProblem::ParentUnknown { position }.into());
        }
        let before = match stations.get(&definition.code) {
            Some(station) => Some(station),
            None => case.rows.station(definition.code)?,
        };
        if before.is_some_and(|station| station.withdrawal.is_some() || same(station, definition)) {
            count.unchanged();
            continue;
        }
        if !open_region(case, village)? {
            return Err(Obstacle::RegionMissing(village).into());
        }
        if before.is_some() {
            count.changed();
        } else {
            count.created();
        }
        let after = defined(definition, case.place.index);
        counts.replace(before, &after)?;
        stations.insert(definition.code, after);
    }
    for (code, station) in stations {
        if let Some(before) = case.rows.station(code)?.filter(|_| draft.ledger.level >= AMENDMENTS_LEVEL) {
            propagate_change(edit, draft, before, &station)?;
        }
        draft.put(RowKey::Station(code), Row::Station(station));
    }
    counts.write(case, draft)?;
    if let Some((created, changed)) = count.touched() {
        draft.note(AuditEvent::StationsDefined { created, changed });
    }
    Ok(count.outcome())
}

/// Writes the history of a changed station and evaluates its forms again.
fn propagate_change(
    edit: Edit<'_>,
    draft: &mut Draft,
    before: &Station,
    after: &Station,
) -> Result<(), Stop> {
    if before.registered != after.registered && draft.ledger.leaves > 0 {
        for contest in &edit.case.rows.contests_at(after.code) {
            if !closing::is_frozen(edit.case, contest) {
                forms::reevaluate(edit, draft, contest, after)?;
            }
        }
    }
    let values = |station: &Station| {
        let registered = station.registered.map(|voters| voters.to_string());
        [
            ("kind", Some(station.kind.name().into())),
            ("name", station.name.clone()),
            ("registered", registered),
        ]
    };
    // Filling in a value that was unknown is not recorded as a change.
    let known = values(before).into_iter().zip(values(after)).filter(|((_, old), _)| old.is_some());
    let changes = known.filter_map(|((field, old), (_, new))| ValueChange::of(field, old, new));
    edit.record(draft, Subject::Station(after.code), changes.collect());
    Ok(())
}

/// Whether the definition is valid: the name's length is within limits, and the station code suits the station's kind.
fn well_formed(definition: &StationDefinition) -> bool {
    let named = definition.name.as_ref().is_none_or(|name| !name.is_empty() && name.len() <= NAME_BYTES_MAX);
    named && definition.kind.fits(definition.code)
}

fn same(station: &Station, definition: &StationDefinition) -> bool {
    station.kind == definition.kind
        && station.name == definition.name
        && station.registered == definition.registered
}

fn defined(definition: &StationDefinition, index: u64) -> Station {
    let StationDefinition { code, kind, name, registered } = definition.clone();
    Station { code, kind, name, registered, index, withdrawal: None }
}
