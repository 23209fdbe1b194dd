//! Compares the code of a place with its names.
//!
//! Invariant: a code is never accepted beside the name of one of its neighbours, unless the operator confirms it.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use tally::region::{Level, RegionCode};

use super::answers::Answers;
use super::gazetteer::Gazetteer;
use super::name::{Name, spelling};
use super::resolution::{Doubt, DoubtKind, Place, Resolution};

/// If this many neighbours have the listed names, the file has the list's numbering.
const WITNESSES_MIN: usize = 2;

/// Each region of a place's code that the place also names, from the top down.
fn named_regions(place: &Place) -> impl Iterator<Item = (RegionCode, &str)> {
    let region = |level: Level| place.code?.ancestry().find(|region| region.level() == level);
    place.names.iter().filter_map(move |(level, name)| Some((region(*level)?, name.as_str())))
}

fn neighbours_named(gazetteer: &Gazetteer, region: RegionCode, name: &str) -> Vec<RegionCode> {
    gazetteer.named(region.level(), name, region.parent().as_slice())
}

pub(super) fn check(
    gazetteer: &Gazetteer,
    root: RegionCode,
    places: &[Place],
    answers: &Answers,
    resolution: &mut Resolution,
) {
    let pairs: BTreeSet<(RegionCode, &str)> = places.iter().flat_map(named_regions).collect();
    let agreeing: BTreeSet<(RegionCode, &str)> = pairs
        .into_iter()
        .filter(|(region, name)| neighbours_named(gazetteer, *region, name).contains(region))
        .collect();
    let confirmed: BTreeSet<RegionCode> = agreeing.iter().map(|(region, _)| *region).collect();
    let mut doubts: BTreeMap<(RegionCode, String), usize> = BTreeMap::new();
    for (index, place) in places.iter().enumerate() {
        let Some(village) = place.code else { continue };
        resolution.villages[index] = Ok(village);
        let mut scope = root;
        for (region, name) in named_regions(place) {
            let above = std::mem::replace(&mut scope, region);
            if agreeing.contains(&(region, name)) {
                continue;
            }
            let key = place.key(region.level());
            let is_answered = answers.code(&key) == Some(region);
            let conflict =
                if is_answered { None } else { conflict(gazetteer, &confirmed, above, region, name) };
            let Some((kind, candidates)) = conflict else {
                resolution.spell(region, name);
                if confirmed.contains(&region) {
                    resolution.variants.insert(region);
                }
                continue;
            };
            resolution.villages[index] = Err(match doubts.entry((region, spelling(name))) {
                Entry::Occupied(known) => *known.get(),
                Entry::Vacant(new) => {
                    resolution.doubts.push(Doubt {
                        place: index,
                        level: region.level(),
                        kind,
                        key,
                        candidates,
                    });
                    *new.insert(resolution.doubts.len() - 1)
                }
            });
            break;
        }
    }
}

/// Why `name` cannot be another spelling of `region`, a new name for it, or a new region. `scope` is the lowest region above
/// it that the row names.
fn conflict(
    gazetteer: &Gazetteer,
    confirmed: &BTreeSet<RegionCode>,
    scope: RegionCode,
    region: RegionCode,
    name: &str,
) -> Option<(DoubtKind, Vec<RegionCode>)> {
    let neighbours = neighbours_named(gazetteer, region, name);
    if !neighbours.is_empty() {
        return Some((DoubtKind::OtherCode(region), neighbours));
    }
    let namesakes = gazetteer.named(region.level(), name, &[scope]);
    let is_listed = gazetteer.name(region).is_some();
    let is_alike = is_listed && Name::new(region.level(), name).is_like(&gazetteer.parsed(region));
    let family = region.parent().and_then(RegionCode::children);
    let witnesses = family.into_iter().flat_map(|(first, last)| confirmed.range(first..=last));
    let fits_numbering =
        !confirmed.contains(&region) && witnesses.take(WITNESSES_MIN).count() == WITNESSES_MIN;
    if namesakes.is_empty() {
        return (is_listed && !is_alike && !fits_numbering)
            .then(|| (DoubtKind::OtherName(region), Vec::new()));
    }
    (!(is_alike && fits_numbering)).then_some((DoubtKind::OtherCode(region), namesakes))
}
