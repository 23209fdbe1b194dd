//! Finds villages by their names, one level after the other.
//!
//! An unknown name of a district is explained by the villages below it. An unknown name of a village is explained only in a
//! district that the file lists in full, by the one similar village that is left.

use std::collections::{BTreeMap, BTreeSet};

use tally::region::{Level, RegionCode};

use super::answers::Answers;
use super::gazetteer::{Gazetteer, has_kind};
use super::name::{Name, spelling};
use super::resolution::{DOUBTS_SHOWN_MAX, Doubt, DoubtKind, Place, Resolution};

/// This many names below an unknown one identify it even if it is unlike the listed name.
const WITNESSES_MIN: usize = 3;
/// With more unknown names in one district, none is explained.
const UNKNOWN_MAX: usize = 30;
/// KPU tells namesakes apart by a serial number of at least this many digits.
const SERIAL_DIGITS_MIN: usize = 4;

/// The places that have the same name at one level, below the same regions.
struct Group<'p> {
    name: &'p str,
    places: Vec<usize>,
    found: Vec<RegionCode>,
    /// Whether `found` rests on other evidence than the name.
    is_inferred: bool,
}

struct Search<'s> {
    gazetteer: &'s Gazetteer,
    root: RegionCode,
    places: &'s [Place],
    answers: &'s Answers,
    /// The regions that the file names as the list does, or that the operator has given.
    claimed: BTreeSet<RegionCode>,
}

pub(super) fn resolve(
    gazetteer: &Gazetteer,
    root: RegionCode,
    places: &[Place],
    answers: &Answers,
    resolution: &mut Resolution,
) {
    let claimed = places.iter().filter_map(|place| place.code).collect();
    let mut search = Search { gazetteer, root, places, answers, claimed };
    // For each place that is not settled yet, the regions that it may lie in.
    let mut scopes: BTreeMap<usize, Vec<RegionCode>> = BTreeMap::new();
    for (index, place) in places.iter().enumerate() {
        if place.code.is_none() && place.name(Level::Village).is_some() {
            scopes.insert(index, vec![root]);
        }
    }
    for level in [Level::Province, Level::Regency, Level::District, Level::Village] {
        for (scope, mut groups) in search.groups(level, &scopes) {
            search.infer(level, &scope, &mut groups);
            for group in &groups {
                let is_found = group.found.len() == 1 || level != Level::Village && !group.found.is_empty();
                for index in &group.places {
                    scopes.remove(index);
                }
                if is_found {
                    scopes.extend(group.places.iter().map(|index| (*index, group.found.clone())));
                    search.accept(group, resolution);
                } else {
                    search.doubt(level, &scope, group, resolution);
                }
            }
        }
    }
}

impl<'s> Search<'s> {
    fn answer(&self, place: usize, level: Level) -> Option<RegionCode> {
        let code = self.answers.code(&self.places[place].key(level))?;
        (code.level() == level && (self.root.contains(code) || code.contains(self.root))).then_some(code)
    }

    /// Looks up each name of a level once.
    fn groups(
        &mut self,
        level: Level,
        scopes: &BTreeMap<usize, Vec<RegionCode>>,
    ) -> Vec<(Vec<RegionCode>, Vec<Group<'s>>)> {
        let mut by_scope: BTreeMap<&Vec<RegionCode>, BTreeMap<String, Group<'s>>> = BTreeMap::new();
        for (index, scope) in scopes {
            let Some(name) = self.places[*index].name(level) else { continue };
            let new = || Group { name, places: Vec::new(), found: Vec::new(), is_inferred: false };
            by_scope.entry(scope).or_default().entry(spelling(name)).or_insert_with(new).places.push(*index);
        }
        let mut all = Vec::new();
        for (scope, groups) in by_scope {
            let mut groups: Vec<Group<'s>> = groups.into_values().collect();
            for group in &mut groups {
                let answer = group.places.iter().find_map(|place| self.answer(*place, level));
                group.found =
                    answer.map_or_else(|| self.gazetteer.named(level, group.name, scope), |code| vec![code]);
                if group.found.len() == 1 || level != Level::Village {
                    self.claimed.extend(&group.found);
                }
            }
            all.push((scope.clone(), groups));
        }
        all
    }

    fn inside(&self, level: Level, scope: &[RegionCode]) -> impl Iterator<Item = RegionCode> {
        scope.iter().flat_map(move |parent| self.gazetteer.inside(level, *parent))
    }

    fn unclaimed(&self, level: Level, scope: &[RegionCode]) -> impl Iterator<Item = RegionCode> {
        self.inside(level, scope).filter(|code| !self.claimed.contains(code))
    }

    fn infer(&mut self, level: Level, scope: &[RegionCode], groups: &mut [Group<'s>]) {
        if level == Level::Village {
            self.infer_namesakes(scope, groups);
            self.infer_rest(scope, groups);
            return;
        }
        for group in groups.iter_mut().filter(|group| group.found.is_empty()) {
            group.found.extend(self.by_witnesses(level, scope, group));
            group.is_inferred = true;
        }
    }

    /// The region in which most of the names below a group are found.
    fn by_witnesses(&self, level: Level, scope: &[RegionCode], group: &Group<'_>) -> Option<RegionCode> {
        let below = |index: &usize| self.places[*index].names.iter().find(|(own, _)| *own > level);
        let witnesses: BTreeSet<(Level, String)> =
            group.places.iter().filter_map(below).map(|(own, name)| (*own, spelling(name))).collect();
        let mut votes: BTreeMap<RegionCode, usize> = BTreeMap::new();
        for (own, name) in &witnesses {
            let found = self.gazetteer.named(*own, name, scope).into_iter();
            let regions = found.filter_map(|code| code.ancestry().find(|above| above.level() == level));
            for region in regions.collect::<BTreeSet<_>>() {
                *votes.entry(region).or_default() += 1;
            }
        }
        let name = Name::new(level, group.name);
        votes.retain(|region, count| {
            let is_renamed = *count >= WITNESSES_MIN && !self.claimed.contains(region);
            *count * 2 >= witnesses.len() && (is_renamed || name.is_like(&self.gazetteer.parsed(*region)))
        });
        let most = *votes.values().max()?;
        only(votes.into_iter().filter(|(_, count)| *count == most).map(|(region, _)| region))
    }

    /// KPU writes `Koto 14455` and `Koto 14465` for two villages `Koto` in one district. Its numbers rise with the codes.
    fn infer_namesakes(&mut self, scope: &[RegionCode], groups: &mut [Group<'s>]) {
        let mut by_name: BTreeMap<String, Vec<(u64, usize)>> = BTreeMap::new();
        for (index, group) in groups.iter().enumerate().filter(|(_, group)| group.found.is_empty()) {
            if let Some((name, serial)) = group.name.rsplit_once(' ')
                && serial.len() >= SERIAL_DIGITS_MIN
                && let Ok(serial) = serial.parse()
            {
                by_name.entry(spelling(name)).or_default().push((serial, index));
            }
        }
        for (name, mut serials) in by_name {
            let mut namesakes = self.gazetteer.named(Level::Village, &name, scope);
            namesakes.sort_unstable();
            serials.sort_unstable();
            let is_free =
                |code: &RegionCode| !self.claimed.contains(code) && code.parent() == namesakes[0].parent();
            if namesakes.len() > 1 && namesakes.len() == serials.len() && namesakes.iter().all(is_free) {
                for ((_, index), code) in serials.into_iter().zip(namesakes) {
                    self.assign(&mut groups[index], code);
                }
            }
        }
    }

    /// Where the file leaves no more villages than it has unsettled names, gives each name the one that is like it.
    fn infer_rest(&mut self, scope: &[RegionCode], groups: &mut [Group<'s>]) {
        let unsettled: Vec<usize> =
            (0..groups.len()).filter(|index| groups[*index].found.len() != 1).collect();
        if unsettled.is_empty() || unsettled.len() > UNKNOWN_MAX || unsettled.len() == groups.len() {
            return;
        }
        let left: Vec<RegionCode> = self.unclaimed(Level::Village, scope).take(unsettled.len() + 1).collect();
        if left.len() > unsettled.len() {
            return;
        }
        let mut pairs = Vec::new();
        for index in unsettled {
            pairs.extend(self.alike(&groups[index], &left).into_iter().map(|code| (index, code)));
        }
        // A name with one candidate goes first, and may leave one for its namesake.
        let is_clear = |pairs: &[(usize, RegionCode)], (index, code): (usize, RegionCode)| {
            let has_one = |index: usize| pairs.iter().filter(|pair| pair.0 == index).count() == 1;
            let is_rival = |pair: &(usize, RegionCode)| pair.1 == code && pair.0 != index;
            has_one(index) && !pairs.iter().any(|pair| is_rival(pair) && has_one(pair.0))
        };
        while let Some((index, code)) = pairs.iter().copied().find(|pair| is_clear(&pairs, *pair)) {
            pairs.retain(|pair| pair.1 != code);
            let has_listed_name = !groups[index].found.is_empty();
            self.assign(&mut groups[index], code);
            groups[index].is_inferred = !has_listed_name;
        }
    }

    /// Those of `villages` that a name may mean. A prefix such as `Negeri` chooses among namesakes.
    fn alike(&self, group: &Group<'_>, villages: &[RegionCode]) -> Vec<RegionCode> {
        if !group.found.is_empty() {
            return villages.iter().copied().filter(|code| group.found.contains(code)).collect();
        }
        let name = Name::new(Level::Village, group.name);
        let bare = name.bare();
        let is_like = |code: &RegionCode| {
            let listed = self.gazetteer.parsed(*code);
            name.is_like(&listed) || bare.as_ref().is_some_and(|bare| bare.is_like(&listed))
        };
        let mut alike: Vec<RegionCode> = villages.iter().copied().filter(is_like).collect();
        let are_namesakes =
            alike.windows(2).all(|pair| self.gazetteer.name(pair[0]) == self.gazetteer.name(pair[1]));
        if bare.is_some() && alike.len() > 1 && are_namesakes {
            alike.retain(|code| has_kind(*code, &name));
        }
        alike
    }

    fn assign(&mut self, group: &mut Group<'s>, code: RegionCode) {
        group.found = vec![code];
        group.is_inferred = true;
        self.claimed.insert(code);
    }

    fn accept(&self, group: &Group<'_>, resolution: &mut Resolution) {
        let [region] = *group.found.as_slice() else { return };
        if region.level() == Level::Village {
            for index in &group.places {
                resolution.villages[*index] = Ok(region);
            }
        }
        if group.is_inferred || self.gazetteer.name(region).is_none() {
            resolution.spell(region, group.name);
            if region.level() != Level::Village && self.claimed.contains(&region) {
                resolution.variants.insert(region);
            }
        }
    }

    fn doubt(&self, level: Level, scope: &[RegionCode], group: &Group<'_>, resolution: &mut Resolution) {
        let mut first = None;
        for index in &group.places {
            // An answer for the village settles the names above it too.
            let answer = self.answer(*index, Level::Village);
            resolution.villages[*index] = answer.ok_or(resolution.doubts.len());
            match (answer, self.places[*index].name(Level::Village)) {
                (Some(code), Some(name)) if self.gazetteer.name(code).is_none() => {
                    resolution.spell(code, name);
                }
                (Some(_), _) => {}
                (None, _) => first = first.or(Some(*index)),
            }
        }
        let Some(place) = first else { return };
        let (kind, candidates) = if !group.found.is_empty() {
            (DoubtKind::Ambiguous, group.found.clone())
        } else if resolution.doubts.len() < DOUBTS_SHOWN_MAX {
            (DoubtKind::Unknown, self.suggestions(level, scope, group.name))
        } else {
            (DoubtKind::Unknown, Vec::new())
        };
        resolution.doubts.push(Doubt { place, level, kind, key: self.places[place].key(level), candidates });
    }

    /// The regions that an unknown name may mean: its namesakes nearby, and then similar names or the last one left.
    fn suggestions(&self, level: Level, scope: &[RegionCode], name: &str) -> Vec<RegionCode> {
        let wider: Vec<RegionCode> = scope.iter().filter_map(|region| region.parent()).collect();
        let mut found = self.gazetteer.named(level, name, &wider);
        found.retain(|code| self.root.contains(*code) && !self.claimed.contains(code));
        found.truncate(WITNESSES_MIN);
        if found.is_empty() {
            found = self.gazetteer.nearest(name, self.unclaimed(level, scope));
        }
        if found.is_empty() {
            found = self.gazetteer.nearest(name, self.inside(level, scope));
            found.extend(only(self.unclaimed(level, scope)));
        }
        if found.is_empty() {
            let around = wider.iter().filter(|region| self.root.contains(**region));
            found =
                self.gazetteer.nearest(name, around.flat_map(|region| self.gazetteer.inside(level, *region)));
        }
        found
    }
}

fn only(mut regions: impl Iterator<Item = RegionCode>) -> Option<RegionCode> {
    let first = regions.next()?;
    regions.next().is_none().then_some(first)
}
