//! What the outlets must say, computed from the rows of forms, stations and contests.
//!
//! Invariant: this module reads no stored sum, and shares no calculation with the code under test.

use std::collections::BTreeMap;

use api_contract::dto::text::grouped;
use tally::contest::{Contest, ContestOption};
use tally::form::Form;
use tally::ids::ContestId;
use tally::model::Rows;
use tally::region::{Level, RegionCode, StationCode};
use tally::row::{Row, RowKey};
use tally::station::TallyState;

/// The label of each figure, and its key in JSON.
pub(super) const FIGURES: [(&str, &str); 5] = [
    ("Suara sah", "valid"),
    ("Suara tidak sah", "invalid"),
    ("Jumlah suara", "total"),
    ("Pengguna hak pilih", "turnout"),
    ("Pemilih dalam DPT", "registered"),
];

/// A party with its candidates, or a single candidate.
#[derive(Debug, Default)]
pub(super) struct Contestant {
    pub(super) name: String,
    pub(super) on_forms: u64,
    pub(super) votes: u64,
    /// A party's own box at 0, and its candidates by their numbers. Empty unless the ballot lists candidates.
    pub(super) boxes: BTreeMap<u32, Votes>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Votes {
    pub(super) on_forms: u64,
    /// The votes that count after disqualifications.
    pub(super) counted: u64,
}

impl Contestant {
    pub(super) const fn total(&self) -> Votes {
        Votes { on_forms: self.on_forms, counted: self.votes }
    }
}

#[derive(Debug, Default)]
pub(super) struct Expected {
    pub(super) stations: u64,
    pub(super) held: u64,
    /// The counted forms.
    pub(super) forms: Vec<Form>,
    /// By ballot number.
    pub(super) contestants: BTreeMap<u32, Contestant>,
    /// The kinds of notice.
    pub(super) notices: Vec<&'static str>,
    /// Whether one of an election's contests is a partial count.
    pub(super) has_partial_contest: bool,
    /// The child regions, by code. Empty for a village.
    pub(super) children: Vec<(String, Self)>,
    /// The votes of each form of a village, held or not. Empty for a whole election.
    pub(super) station_votes: Vec<(StationCode, Self)>,
}

fn lies_in(code: &impl ToString, region: RegionCode) -> bool {
    region == RegionCode::NATION || code.to_string().starts_with(&region.to_string())
}

pub(super) fn percent(part: u64, whole: u64) -> Option<String> {
    let hundredths = (part * 20_000 + whole).checked_div(whole * 2)?;
    Some(format!("{},{:02}%", hundredths / 100, hundredths % 100))
}

/// The contest with this identifier, or the contests of this election, as far as they reach into the region.
fn contests(rows: &Rows, id: ContestId, region: RegionCode) -> Vec<&Contest> {
    let catalog = tally::model::catalog(rows);
    let is_member =
        |contest: &Contest| catalog.election(&id).is_some_and(|all| all.constituency(&contest.id).is_some());
    let overlaps = |area: &RegionCode| lies_in(area, region) || lies_in(&region, *area);
    let all =
        rows.values().filter_map(|row| if let Row::Contest(contest) = row { Some(&**contest) } else { None });
    all.filter(|contest| (contest.id == id || is_member(contest)) && contest.regions.iter().any(overlaps))
        .collect()
}

/// The rows with the register that a closed contest had at its closing, and without a later rehearsal.
fn as_counted(rows: &Rows, id: ContestId) -> Rows {
    let mut then = rows.clone();
    let Some(Row::Contest(contest)) = rows.get(&RowKey::Contest(id)) else { return then };
    if !contest.status.retired {
        return then;
    }
    // The earliest closing comes last, and wins.
    for (key, row) in rows.iter().rev() {
        let (key, past) = match (key, row) {
            (&RowKey::PastRegion(code, at), Row::PastRegion(past)) if at >= contest.status.closing => {
                (RowKey::Region(code), past.clone().map(Row::Region))
            }
            (&RowKey::PastStation(code, at), Row::PastStation(past)) if at >= contest.status.closing => {
                (RowKey::Station(code), past.clone().map(Row::Station))
            }
            _ => continue,
        };
        then.remove(&key);
        then.extend(past.map(|past| (key, past)));
    }
    if let Some(Row::Ledger(ledger)) = then.get_mut(&RowKey::Ledger) {
        ledger.master_data.rehearsal.take_if(|rehearsal| {
            !rows.iter().any(|row| matches!(row, (RowKey::Event(of, ..), Row::Event(event)) if *of == id && event.index > rehearsal.index))
        });
    }
    then
}

/// Whether the contest says that it is partial, or is a president's with stations in only one of the two provinces.
fn is_partial(rows: &Rows, contest: &Contest) -> bool {
    let has_station = |province: &&str| {
        rows.values().any(|row| matches!(row, Row::Station(one) if one.withdrawal.is_none() && one.code.to_string().starts_with(province)))
    };
    contest.status.coverage.is_some()
        || (contest.kind == "ppwp" && ["11", "12"].into_iter().filter(has_station).count() == 1)
}

impl Expected {
    /// `None` if the contest has no result in the region.
    pub(super) fn of(rows: &Rows, id: ContestId, region: RegionCode) -> Option<Self> {
        let rows = &as_counted(rows, id);
        let mut expected = Self::without_children(rows, id, region)?;
        for key in rows.keys() {
            if let RowKey::Region(code) = key
                && code.parent() == Some(region)
            {
                let child = Self::without_children(rows, id, *code).filter(|child| !child.has("dissolved"));
                expected.children.extend(child.map(|child| (code.to_string(), child)));
            }
        }
        if region.level() == Level::Village
            && let Some(Row::Contest(contest)) = rows.get(&RowKey::Contest(id))
        {
            expected.station_votes = Self::of_stations(rows, contest, region);
        }
        Some(expected)
    }

    fn of_stations(rows: &Rows, contest: &Contest, village: RegionCode) -> Vec<(StationCode, Self)> {
        let station = |(key, row): (&RowKey, &Row)| match (key, row) {
            (RowKey::Tally(id, code), Row::Tally(tally)) if *id == contest.id && lies_in(code, village) => {
                let mut own = Self { forms: vec![tally.form.clone()], ..Self::default() };
                own.add_votes(contest, 0, true);
                own.add_short_names(rows, contest);
                Some((*code, own))
            }
            _ => None,
        };
        rows.iter().filter_map(station).collect()
    }

    fn without_children(rows: &Rows, id: ContestId, region: RegionCode) -> Option<Self> {
        let contests = contests(rows, id, region);
        let (Row::Region(place), Row::Ledger(ledger)) =
            (rows.get(&RowKey::Region(region))?, &rows[&RowKey::Ledger])
        else {
            return None;
        };
        contests.first()?;
        let (mut expected, mut is_disqualified) = (Self::default(), false);
        for contest in &contests {
            let first = expected.forms.len();
            expected.add_stations(rows, contest, region);
            // An election without parties adds up no votes.
            if contest.id == id || contest.kind == "pdpr" {
                expected.add_votes(contest, first, contest.id == id);
                expected.add_short_names(rows, contest);
            }
            let is_listed =
                |option: &str| contest.id == id || contest.kind != "pdpr" || !option.contains('-');
            is_disqualified |= contest.status.disqualified.iter().any(|mark| is_listed(&mark.option));
        }
        let notices = [
            ("unofficial", true),
            ("demo", ledger.name == "rakit-demo"),
            ("rehearsal", ledger.master_data.rehearsal.is_some()),
            ("partial", contests.iter().any(|contest| contest.id == id && is_partial(rows, contest))),
            ("closed", contests.iter().any(|contest| contest.status.retired)),
            ("disqualified", is_disqualified),
            ("dissolved", place.successor.is_some()),
        ];
        expected.has_partial_contest = contests.iter().any(|contest| is_partial(rows, contest));
        expected.notices = notices.into_iter().filter(|(_, holds)| *holds).map(|(kind, _)| kind).collect();
        Some(expected)
    }

    fn add_stations(&mut self, rows: &Rows, contest: &Contest, region: RegionCode) {
        for row in rows.values() {
            let Row::Station(station) = row else { continue };
            let takes_part = contest.regions.iter().any(|area| lies_in(&station.code, *area))
                && !contest.status.left_out.contains(&station.code);
            if station.withdrawal.is_some() || !takes_part || !lies_in(&station.code, region) {
                continue;
            }
            self.stations += 1;
            match rows.get(&RowKey::Tally(contest.id, station.code)) {
                Some(Row::Tally(tally)) if tally.state == TallyState::Held => self.held += 1,
                Some(Row::Tally(tally)) => self.forms.push(tally.form.clone()),
                _ => {}
            }
        }
    }

    /// A chosen short name holds while its option keeps the name that it was chosen for.
    fn add_short_names(&mut self, rows: &Rows, contest: &Contest) {
        let Some(Row::Profiles(profiles)) = rows.get(&RowKey::Profiles(contest.id)) else { return };
        for option in &contest.options {
            let own = profiles.iter().find(|one| one.option == option.id && one.name == option.name);
            if let Some(name) = own.and_then(|own| own.short_name.clone()) {
                self.contestants.entry(option.order).or_default().name = name;
            }
        }
    }

    /// Adds the votes of the forms from position `first` on. A party keeps the votes of a disqualified candidate.
    fn add_votes(&mut self, contest: &Contest, first: usize, with_boxes: bool) {
        let party_of = |option: &ContestOption| {
            contest.options.iter().find(|other| Some(&other.name) == option.party.as_ref())
        };
        let is_listed = |option: &ContestOption| party_of(option).is_some_and(|party| party.id != option.id);
        let with_boxes = with_boxes && contest.options.iter().any(is_listed);
        let counts = |id: &String| contest.status.disqualified.iter().all(|mark| mark.option != *id);
        for (position, option) in contest.options.iter().enumerate() {
            let party = party_of(option);
            let head = party.unwrap_or(option);
            let votes: u64 = self.forms[first..].iter().map(|form| u64::from(form.votes[position])).sum();
            let contestant = self.contestants.entry(head.order).or_default();
            contestant.name.clone_from(&head.name);
            contestant.on_forms += votes;
            let counted = if counts(&head.id) { votes } else { 0 };
            contestant.votes += counted;
            if with_boxes && party.is_some() {
                let own = if option.id == head.id { 0 } else { option.order };
                contestant.boxes.entry(own).or_default().on_forms += votes;
                contestant.boxes.entry(if counts(&option.id) { own } else { 0 }).or_default().counted +=
                    counted;
            }
        }
    }

    pub(super) fn has(&self, notice: &str) -> bool {
        self.notices.contains(&notice)
    }

    pub(super) fn counted(&self) -> u64 {
        self.forms.len().try_into().unwrap()
    }

    pub(super) fn votes(&self) -> u64 {
        self.contestants.values().map(|one| one.votes).sum()
    }

    /// Whether some party's total differs from its own box.
    fn has_lists(&self) -> bool {
        self.contestants.values().any(|one| one.boxes.get(&0).is_some_and(|own| own.on_forms < one.on_forms))
    }

    /// Whether a disqualification changes any votes.
    pub(super) fn is_amended(&self) -> bool {
        let mut all =
            self.contestants.values().flat_map(|one| one.boxes.values().copied().chain([one.total()]));
        all.any(|votes| votes.counted != votes.on_forms)
    }

    pub(super) fn leaders(&self) -> Vec<(u32, &Contestant)> {
        let most = self.contestants.values().map(|one| one.votes).max().unwrap_or(0);
        self.contestants
            .iter()
            .filter(|(_, one)| most > 0 && one.votes == most)
            .map(|(number, one)| (*number, one))
            .collect()
    }

    /// The sum of a figure and the number of forms in it.
    pub(super) fn figure(&self, key: &str) -> (u64, u64) {
        let number = |form: &Form| match key {
            "valid" => form.valid,
            "invalid" => form.invalid,
            "total" => form.total,
            "turnout" => form.voted(),
            _ => form.voter_list().filter(|voters| *voters > 0),
        };
        self.forms
            .iter()
            .filter_map(number)
            .fold((0, 0), |(sum, forms), number| (sum + u64::from(number), forms + 1))
    }

    /// Whether forms have arrived, but no counted form gives the figure.
    pub(super) fn is_unknown(&self, key: &str) -> bool {
        self.figure(key).1 == 0 && self.counted() + self.held > 0
    }

    /// The numerator, the denominator and the forms of a figure's percentage. With `by_votes`, a form's votes stand in
    /// for its voters.
    pub(super) fn share(&self, key: &str, by_votes: bool) -> [u64; 3] {
        let pair = |form: &Form| {
            let credible = |count: &u32| *count > 0 || form.votes.iter().all(|votes| *votes == 0);
            let cast = form.votes_cast().filter(|count| by_votes && credible(count));
            match key {
                "invalid" => form.invalid.zip(form.total),
                "turnout" => form.voted().filter(credible).or(cast).zip(form.voter_list()),
                _ => None,
            }
        };
        let pairs = self.forms.iter().filter_map(pair).filter(|(_, whole)| *whole > 0);
        pairs.fold([0; 3], |sum, (part, whole)| {
            [sum[0] + u64::from(part), sum[1] + u64::from(whole), sum[2] + 1]
        })
    }

    /// The share of stations in the sums. The countries are too small for it to round to 0 or 100 %.
    pub(super) fn progress(&self) -> String {
        percent(self.counted(), self.stations).unwrap_or_else(|| "\u{2013}".to_owned())
    }

    pub(super) fn fraction(&self) -> String {
        format!("{} dari {}", grouped(self.counted()), grouped(self.stations))
    }

    /// `amount`, followed by the words that name the held forms.
    pub(super) fn with_held(&self, amount: &str) -> String {
        let held = if self.held > 0 { format!(" ({} ditahan)", self.held) } else { String::new() };
        format!("{amount} TPS masuk{held}")
    }

    /// The situations that this case covers.
    pub(super) fn situations(&self) -> Vec<&'static str> {
        let any = |holds: &dyn Fn(&str) -> bool| FIGURES.iter().any(|(_, key)| holds(key));
        let is_whole = self.forms.iter().all(|form| !form.partial());
        let has_lists = self.has_lists();
        let situations = [
            ("held beside counted", self.held > 0 && self.counted() > 0),
            ("leader", !self.leaders().is_empty()),
            ("party list", has_lists),
            ("party list beside held", has_lists && self.held > 0),
            ("party list of a station", self.station_votes.iter().any(|(_, own)| own.has_lists())),
            ("party list with void votes", has_lists && self.is_amended()),
            ("partial figure", any(&|key| (1..self.counted()).contains(&self.figure(key).1))),
            ("unknown figure", self.votes() > 0 && any(&|key| self.is_unknown(key))),
            ("turnout by votes", self.share("turnout", true) != self.share("turnout", false)),
            ("voter list of 0", is_whole && (1..self.counted()).contains(&self.figure("registered").1)),
        ];
        let situations = situations.into_iter().filter(|(_, holds)| *holds).map(|(name, _)| name);
        situations.chain(self.notices.iter().copied()).collect()
    }
}
