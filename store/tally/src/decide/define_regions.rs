//! `DefineRegions`: regions are defined or renamed, parents before children.
//!
//! Invariant: a defined region's parent is defined. The nation is created implicitly with the first province.

use alloc::borrow::ToOwned;
use alloc::collections::BTreeMap;
use alloc::string::String;

use crate::amendment::{Obstacle, Subject, ValueChange};
use crate::audit::AuditEvent;
use crate::command::{NAME_BYTES_MAX, RegionDefinition};
use crate::outcome::DefinitionProblem;
use crate::region::{Level, Region, RegionCode};
use crate::row::{Row, RowKey};
use crate::state::RowError;

use super::amend::edit::Edit;
use super::definitions::{Count, check_length, malformed, with_positions};
use super::draft::{Case, Draft};
use super::error::{CommandResult, Stop};

/// Default name of the nation.
const NATION_NAME: &str = "INDONESIA";

/// Defines or renames the regions. If the nation's row is created implicitly, the outcome does not count it as a
/// created region.
pub(super) fn decide(edit: Edit<'_>, draft: &mut Draft, definitions: &[RegionDefinition]) -> CommandResult {
    let Edit { case, caller, .. } = edit;
    caller.master_data(|scope| definitions.iter().all(|definition| scope.covers_region(definition.code)))?;
    check_length(definitions)?;
    let mut regions = Regions { case, changed: BTreeMap::new() };
    let mut count = Count::default();
    for (position, definition) in with_positions(definitions) {
        let name = &definition.name;
        if name.is_empty() || name.len() > NAME_BYTES_MAX {
            return Err(malformed(position));
        }
        if let Some(parent) = definition.code.parent() {
            regions.parent_defined(parent, position)?;
        }
        match regions.get(definition.code)? {
            Some(region) if region.name == *name => count.unchanged(),
            Some(region) => {
                let renamed = Region { name: name.clone(), index: case.place.index, ..region.clone() };
                regions.changed.insert(definition.code, renamed);
                count.changed();
            }
            None => {
                let parent =
                    definition.code.parent().map(|parent| regions.get(parent)).transpose()?.flatten();
                if let Some(parent) = parent.filter(|parent| parent.successor.is_some()) {
                    return Err(Obstacle::RegionMissing(parent.code).into());
                }
                regions.create(definition.code, name.clone());
                count.created();
            }
        }
    }
    for (code, region) in regions.changed {
        if let Some(before) = case.rows.region(code)? {
            let change = ValueChange::of("name", Some(before.name.clone()), Some(region.name.clone()));
            edit.record(draft, Subject::Region(code), change.into_iter().collect());
        }
        draft.put(RowKey::Region(code), Row::Region(region));
    }
    if let Some((created, changed)) = count.touched() {
        draft.note(AuditEvent::RegionsDefined { created, changed });
    }
    Ok(count.outcome())
}

/// A view of the stored regions that includes the changes this command has made so far.
struct Regions<'a, 'case> {
    case: &'a Case<'case>,
    changed: BTreeMap<RegionCode, Region>,
}

impl Regions<'_, '_> {
    fn get(&self, code: RegionCode) -> Result<Option<&Region>, RowError> {
        match self.changed.get(&code) {
            Some(region) => Ok(Some(region)),
            None => self.case.rows.region(code),
        }
    }

    fn create(&mut self, code: RegionCode, name: String) {
        let index = self.case.place.index;
        let region =
            Region { code, name, stations: 0, registered: 0, stations_registered: 0, index, successor: None };
        self.changed.insert(code, region);
    }

    fn parent_defined(&mut self, parent: RegionCode, position: u32) -> Result<(), Stop> {
        if self.get(parent)?.is_some() {
            return Ok(());
        }
        if parent.level() != Level::Nation {
            return Err(DefinitionProblem::ParentUnknown { position }.into());
        }
        self.create(parent, NATION_NAME.to_owned());
        Ok(())
    }
}
