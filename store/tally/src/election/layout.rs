//! The constituencies and parties of one election.
//!
//! Invariant: constituencies and parties are only ever appended, so the position of a party in the sums never changes.

use alloc::collections::BTreeMap;
use alloc::string::{String, ToString as _};
use alloc::sync::Arc;
use alloc::vec::Vec;
use alloc::{format, vec};

use super::kind::Kind;
use crate::contest::{Contest, ContestOption, ContestStatus, OPTIONS_MAX, same_name};
use crate::ids::ContestId;
use crate::options::Options;
use crate::region::RegionCode;

/// One contest of an election, with a mapping from the contest's options to the election's parties.
#[derive(Debug, Eq, PartialEq)]
pub struct Constituency {
    pub contest: Arc<Contest>,
    parties: Vec<usize>,
    /// The number of parties in this contest and in the contests that were added to the election before it.
    party_count: usize,
}

impl Constituency {
    /// Adds up the options' votes for each party. The result has an element only for the parties that the election had
    /// right after this contest was added. Parties that were added later have none.
    pub fn by_party(&self, votes: impl IntoIterator<Item = u64>) -> Vec<u64> {
        let mut sums = vec![0_u64; self.party_count];
        for (party, count) in self.parties.iter().zip(votes) {
            sums[*party] += count;
        }
        sums
    }

    /// For each option, the position of its party in the election. Empty in an election without parties.
    pub fn parties(&self) -> &[usize] {
        &self.parties
    }

    /// Whether a party is on this ballot. `position` is the party's index in the election's list of parties.
    pub fn has_party(&self, position: usize) -> bool {
        self.parties.contains(&position)
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Layout {
    pub(super) kind: &'static Kind,
    pub(super) summary: Contest,
    pub(super) constituencies: BTreeMap<ContestId, Arc<Constituency>>,
    /// The constituency of each area (a region that a contest is defined for).
    pub(super) areas: BTreeMap<RegionCode, Arc<Constituency>>,
    /// For each region above an area: the constituencies that lie within that region, sorted by identifier.
    above: BTreeMap<RegionCode, Vec<Arc<Constituency>>>,
}

impl Layout {
    pub(super) fn new(id: ContestId, kind: &'static Kind, first: &Contest) -> Self {
        let summary = Contest {
            id,
            name: kind.name.into(),
            regions: vec![RegionCode::NATION],
            options: Options::default(),
            exemptions: Vec::new(),
            status: ContestStatus { index: first.status.index, ..ContestStatus::default() },
            ..first.clone()
        };
        Self {
            kind,
            summary,
            constituencies: BTreeMap::new(),
            areas: BTreeMap::new(),
            above: BTreeMap::new(),
        }
    }

    /// The constituency that contains the whole region.
    pub(super) fn containing(&self, region: RegionCode) -> Option<&Arc<Constituency>> {
        region.ancestry().find_map(|area| self.areas.get(&area))
    }

    pub(super) fn constituencies_in(&self, region: RegionCode) -> &[Arc<Constituency>] {
        match self.containing(region) {
            Some(only) => core::slice::from_ref(only),
            None => self.above.get(&region).map_or(&[], Vec::as_slice),
        }
    }

    /// Adds a contest. Returns `None` and changes nothing if the contest overlaps another one or has votes that belong
    /// to no party.
    pub(super) fn join(&mut self, contest: &Arc<Contest>) -> Option<()> {
        if contest.regions.iter().any(|region| !self.constituencies_in(*region).is_empty()) {
            return None;
        }
        let parties = if self.kind.council.is_some() { self.parties_of(contest)? } else { Vec::new() };
        let party_count = self.summary.options.len();
        let constituency = Arc::new(Constituency { contest: Arc::clone(contest), parties, party_count });
        for area in contest.areas() {
            self.areas.insert(area, Arc::clone(&constituency));
            for region in area.ancestry().skip(1) {
                let list = self.above.entry(region).or_default();
                if let Err(position) = list.binary_search_by_key(&contest.id, |other| other.contest.id) {
                    list.insert(position, Arc::clone(&constituency));
                }
            }
        }
        self.constituencies.insert(contest.id, constituency);
        Some(())
    }

    fn parties_of(&mut self, contest: &Contest) -> Option<Vec<usize>> {
        let known = self.summary.options.len();
        let lines = contest.options.iter().filter(|option| option.is_party());
        let positions: BTreeMap<&str, usize> =
            lines.map(|line| (line.name.as_str(), self.party(line))).collect();
        let position = |option: &ContestOption| positions.get(option.party.as_deref()?).copied();
        let parties: Option<Vec<usize>> = contest.options.iter().map(position).collect();
        if parties.is_none() || self.summary.options.len() > OPTIONS_MAX {
            self.summary.options.truncate(known);
            return None;
        }
        parties
    }

    /// Returns a party's position, and adds the party if it is new. Two parties are the same only if both ballot number
    /// and name agree. A missed match is safer than a wrong one: the public would notice a party listed twice, but not
    /// two parties merged by mistake.
    fn party(&mut self, line: &ContestOption) -> usize {
        let parties = &mut self.summary.options;
        let same = |party: &ContestOption| party.order == line.order && same_name(&party.name, &line.name);
        parties.iter().position(same).unwrap_or_else(|| {
            let id: String = match parties.iter().filter(|party| party.order == line.order).count() {
                0 => line.order.to_string(),
                others => format!("{}_{others}", line.order),
            };
            parties.push(ContestOption { id, ..line.clone() });
            parties.len() - 1
        })
    }
}
