//! Counts the election again from the log's entries and their forms.
//!
//! Invariant: a form is counted only if it has the digest in its log entry. The sums are added up from the forms, with
//! none of the code that maintains a node's sums.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;

use tally::form::Form;
use tally::ids::{ContestId, FormDigest};
use tally::log::Entry;
use tally::region::{Level, RegionCode, StationCode};
use tally::station::{EventKind, TallyState};
use tlog::tree::{Frontier, Hash, TreeHead, leaf_hash};

use crate::forms::{self, Options};
use crate::totals::{Sums, TableRow, TotalsTree, district_of, villages};

#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum RecountError {
    /// The form's bytes are malformed, missing or unexpected.
    #[error("its form is malformed")]
    MalformedForm,
    /// The form does not match the digest in the entry.
    #[error("its form does not have the digest that the log names")]
    Digest,
    /// The entry's event number is not the next one for its form, or its Raft log index is lower than the previous
    /// entry's.
    #[error("it does not continue the history")]
    History,
}

/// An entry whose form was checked. Checking takes most of a recount's time and can run in parallel.
#[derive(Clone, Debug)]
pub struct CheckedEntry {
    entry: Entry,
    leaf: Hash,
    form: Option<Box<[u8]>>,
}

impl CheckedEntry {
    /// Checks that `form`, an item of a forms bundle, matches the digest in `entry`. `options` must be those of the
    /// entry's contest.
    pub fn new(entry: Entry, form: &[u8], options: &Options) -> Result<Self, RecountError> {
        if entry.has_form() {
            let decoded = forms::decode(form).ok_or(RecountError::MalformedForm)?;
            if options.digest(&decoded) != Some(entry.digest) {
                return Err(RecountError::Digest);
            }
        } else if !form.is_empty() {
            return Err(RecountError::MalformedForm);
        }
        Ok(Self { entry, leaf: leaf_hash(&entry.encode()), form: entry.has_form().then(|| form.into()) })
    }

    pub const fn entry(&self) -> &Entry {
        &self.entry
    }

    pub const fn leaf(&self) -> Hash {
        self.leaf
    }
}

/// A station's form as of the station's latest log entry.
#[derive(Clone, Debug)]
struct LastForm {
    bytes: Box<[u8]>,
    digest: FormDigest,
    event: u32,
    /// `None` if the form has been withdrawn.
    state: Option<TallyState>,
}

impl LastForm {
    fn row(&self, station: StationCode) -> Option<TableRow> {
        Some(TableRow::of_station(station, self.digest, &forms::decode(&self.bytes)?, self.state?))
    }
}

type Forms = BTreeMap<ContestId, BTreeMap<StationCode, LastForm>>;

/// One table row for each of the region's stations that have a form.
fn rows(forms: &Forms, contest: ContestId, region: RegionCode) -> Vec<TableRow> {
    let Some(((first, last), forms)) = region.station_range().zip(forms.get(&contest)) else {
        return Vec::new();
    };
    forms.range(first..=last).filter_map(|(station, form)| form.row(*station)).collect()
}

/// The vote count, recomputed from the log entries read so far.
#[derive(Clone, Debug, Default)]
pub struct Recount {
    frontier: Frontier,
    index: u64,
    forms: Forms,
    tree: TotalsTree,
    /// The districts that have changed since the tree was computed.
    changed: BTreeSet<(ContestId, RegionCode)>,
}

impl Recount {
    /// Adds the log's next entry to the count. On an error, the count is unchanged.
    pub fn push(&mut self, checked: CheckedEntry) -> Result<(), RecountError> {
        let CheckedEntry { entry, leaf, form } = checked;
        let forms = self.forms.entry(entry.contest).or_default();
        let before = forms.get(&entry.station);
        // When a station moves to a new code, its form keeps its earlier events. So a `Move` entry may skip event
        // numbers.
        let follows = before.map_or(0, |before| before.event).checked_add(1) == Some(entry.event);
        if entry.index < self.index || !(follows || entry.kind == EventKind::Move) {
            return Err(RecountError::History);
        }
        let kept =
            || before.filter(|before| before.digest == entry.digest).map(|before| before.bytes.clone());
        let bytes = form.or_else(kept).ok_or(RecountError::Digest)?;
        let state = (entry.kind != EventKind::Withdrawal).then_some(entry.state);
        forms.insert(entry.station, LastForm { bytes, digest: entry.digest, event: entry.event, state });
        self.changed.insert((entry.contest, district_of(entry.station)));
        self.frontier.push(leaf);
        self.index = entry.index;
        Ok(())
    }

    /// Adds the next entry to the Merkle tree without counting it. The sums then stay those of the earlier entries.
    pub fn skip(&mut self, leaf: Hash) {
        self.frontier.push(leaf);
    }

    /// The size and root of the Merkle tree over the entries counted so far.
    pub fn head(&self) -> TreeHead {
        self.frontier.head()
    }

    /// The number of entries so far.
    pub const fn size(&self) -> u64 {
        self.frontier.size()
    }

    /// The Raft log index of the last transparency log entry that was counted.
    pub const fn index(&self) -> u64 {
        self.index
    }

    /// The sum tree. Recomputes the districts that have changed since the last call.
    pub fn totals(&mut self) -> &TotalsTree {
        let changed: Vec<_> = std::mem::take(&mut self.changed).into_iter().collect();
        self.recompute(&changed);
        &self.tree
    }

    fn recompute(&mut self, districts: &[(ContestId, RegionCode)]) {
        let mut table =
            |(contest, district), _| Ok::<_, Infallible>(villages(&rows(&self.forms, contest, district)));
        let Ok(()) = self.tree.update(districts, &mut table);
    }

    /// The sums of any region; `None` if it has no form.
    pub fn sums(&mut self, contest: ContestId, region: RegionCode) -> Option<Sums> {
        if matches!(region.level(), Level::Village | Level::District) {
            return Some(Sums::of_rows(&rows(&self.forms, contest, region))).filter(|sums| sums.reported > 0);
        }
        let own = (contest, RegionCode::NATION)..;
        let below = self.changed.range(own).take_while(|(id, _)| *id == contest);
        let below: Vec<_> = below.filter(|(_, district)| region.contains(*district)).copied().collect();
        for district in &below {
            self.changed.remove(district);
        }
        self.recompute(&below);
        self.tree.sums(contest, region)
    }

    /// The digest and numbers of a station's form; `None` if it has none.
    pub fn station(&self, contest: ContestId, station: StationCode) -> Option<TableRow> {
        self.forms.get(&contest)?.get(&station)?.row(station)
    }

    /// A station's form, if it has one that is counted.
    pub fn counted_form(&self, contest: ContestId, station: StationCode) -> Option<Form> {
        let form = self.forms.get(&contest)?.get(&station)?;
        form.state?.counted().then(|| forms::decode(&form.bytes))?
    }

    /// The (contest, station) pairs that have a form, in order.
    pub fn stations(&self) -> impl Iterator<Item = (ContestId, StationCode)> {
        self.forms.iter().flat_map(|(contest, forms)| {
            forms.iter().filter(|(_, form)| form.state.is_some()).map(|(station, _)| (*contest, *station))
        })
    }
}
