//! A published page of results. It is kept in memory until the recount reaches the page's log index. Its numbers are
//! kept as varints, because the pages of a general election have millions of rows.
//!
//! Invariant: each row is a different child of the page's region, and the rows' form counts add up to the region's
//! count. So if every row matches the recount, the page omits no child that has a form.

use std::sync::Arc;

use api_contract::dto::results::{FigureForms, Progress, ResultChild, ResultShares, ResultsPage, Totals};
use node_setup::text;
use tally::contest::OPTIONS_MAX;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode, StationCode};
use tally::shares::Shares;
use tally::station::TallyState;

use super::finding::{FindingKind, Mismatch};
use super::markup::PageText;

/// Maximum rows per page. A child's code adds at most four digits, so no region has more children than this.
const ROWS_MAX: usize = 10_000;
const FIELD_COUNT: usize = 9;

/// The region or station that a row of a page is about.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum RowPlace {
    Region(RegionCode),
    Station(StationCode),
}

impl RowPlace {
    /// The name of each number in [`Numbers::fields`]. A station's `state` is encoded as in a log entry, and is 0 if
    /// the station has no form.
    pub(crate) const fn fields(self) -> [&'static str; FIELD_COUNT] {
        let [third, fourth] = match self {
            Self::Region(_) => ["certified", "partial"],
            Self::Station(_) => ["state", "revision"],
        };
        ["reported", "held", third, fourth, "valid", "invalid", "total", "registered", "turnout"]
    }
}

/// The numbers in a row that can be recomputed from the log.
#[derive(Default)]
pub(crate) struct Numbers {
    pub(crate) fields: [u64; FIELD_COUNT],
    /// The votes of each option, indexed by the option's position. Missing entries count as 0.
    pub(crate) votes: Vec<u64>,
    /// The votes that remain after disqualifications; `None` if no option is disqualified.
    pub(crate) counted: Option<Vec<u64>>,
    pub(crate) shares: Shares,
    /// The number of forms behind each figure, if a JSON page states it, in the order of [`FORMS`].
    pub(crate) stated_forms: Option<[u64; 5]>,
}

/// The names of the numbers in `totals.forms`.
pub(crate) const FORMS: [&str; 5] = ["valid", "invalid", "total", "registered", "turnout"];

/// The numbers of `totals.forms`. Without that object, each figure rests on all `counted` forms.
pub(crate) fn form_counts(forms: Option<FigureForms>, counted: u64) -> [u64; 5] {
    forms.map_or([counted; 5], |of| [of.valid, of.invalid, of.total, of.registered, of.turnout])
}

impl Numbers {
    /// The number of forms that are in the sums. A page shows it as "TPS masuk".
    pub(crate) const fn counted_forms(&self) -> u64 {
        let [reported, held, ..] = self.fields;
        reported.saturating_sub(held)
    }

    pub(crate) fn votes_at(&self, position: usize) -> u64 {
        self.votes.get(position).copied().unwrap_or(0)
    }

    pub(crate) fn counted(&self) -> &[u64] {
        self.counted.as_ref().unwrap_or(&self.votes)
    }

    pub(crate) fn counted_at(&self, position: usize) -> u64 {
        self.counted().get(position).copied().unwrap_or(0)
    }

    /// The sum of the counted votes. Call it only on recounted numbers, whose sum is known to fit into `u64`.
    pub(crate) fn counted_sum(&self) -> u64 {
        self.counted().iter().sum()
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Page {
    /// The ID of the contest, or of the whole election, that the page shows.
    pub contest: ContestId,
    pub region: RegionCode,
    /// The log index shown on the page.
    pub index: u64,
    /// Whether this is a top page: the home page, or the page for the top region of an election or standalone contest.
    pub(crate) is_top: bool,
    pub(crate) is_rehearsal: bool,
    pub(crate) content: Content,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Content {
    Json(Rows),
    Html { path: String, text: Box<PageText> },
}

impl Page {
    pub fn path(&self) -> String {
        match &self.content {
            Content::Json(_) => json_path(self.contest, self.region),
            Content::Html { path, .. } => path.clone(),
        }
    }

    pub const fn is_json(&self) -> bool {
        matches!(self.content, Content::Json(_))
    }
}

pub(crate) fn json_path(contest: ContestId, region: RegionCode) -> String {
    format!("/api/v1/results/{contest}/{region}")
}

/// A row's counts of forms, stations, flagged forms and registered voters.
pub(crate) type Counts = [u64; 4];

/// Checks that the rows are in ascending order of code and add up to the page's counts.
pub(crate) fn check_rows(own: Counts, rows: &[(u64, Counts)]) -> Result<(), Mismatch> {
    if !rows.is_sorted_by(|(one, _), (next, _)| one < next) {
        let text = text!("barisnya berulang atau tidak urut", "its rows are repeated or out of order");
        return Err((FindingKind::Ambiguous, text));
    }
    // The counts come from the site, so their sums may exceed `u64`.
    let (own, mut sums) = (own.map(u128::from), [0_u128; 4]);
    for (_, counts) in rows {
        for (sum, count) in sums.iter_mut().zip(counts) {
            *sum += u128::from(*count);
        }
    }
    let ([forms, ..], [listed, ..]) = (own, sums);
    if listed < forms {
        let text = text!(
            "barisnya hanya memuat {listed} dari {forms} formulir",
            "its rows have only {listed} of its {forms} forms"
        );
        return Err((FindingKind::Missing, text));
    }
    if sums != own
        || rows.iter().any(|(_, [forms, stations, flagged, _])| forms > stations || flagged > forms)
    {
        let text = text!("progresnya tidak cocok dengan barisnya", "its progress does not match its rows");
        return Err((FindingKind::Total, text));
    }
    Ok(())
}

fn counts(progress: &Progress) -> Counts {
    [progress.reported, progress.stations, progress.flagged, progress.registered.unwrap_or(0)]
}

/// Checks a JSON page's counts against the sums of its rows. The rows must have passed [`Rows::of`].
pub(crate) fn check_page(page: &ResultsPage, region: RegionCode) -> Result<(), Mismatch> {
    let row = |child: &ResultChild| match child {
        ResultChild::Region(line) => (line.code.parse().unwrap_or(0), counts(&line.progress)),
        ResultChild::Station(line) => {
            let is_flagged = line.flags > 0 || line.state == TallyState::Disputed.name();
            (line.code.parse().unwrap_or(0), [(line.state != "absent").into(), 1, is_flagged.into(), 0])
        }
    };
    let below = page.children.iter().filter_map(|child| match child {
        ResultChild::Region(line) => Some(&line.progress),
        ResultChild::Station(_) => None,
    });
    let agrees = |of: &Progress| {
        of.counted.is_none_or(|counted| Some(counted) == of.reported.checked_sub(of.held))
            && of.counted_basis_points.is_none_or(|share| Some(share.into()) == progress_share(of))
            && of.missing.is_none_or(|missing| Some(missing) == of.stations.checked_sub(of.reported))
    };
    let [reported, stations, flagged, registered] = counts(&page.progress);
    // Station rows omit the number of registered voters, so a village's total of them cannot be checked.
    let registered = if region.level() == Level::Village { 0 } else { registered };
    check_rows(
        [reported, stations, flagged, registered],
        &page.children.iter().map(row).collect::<Vec<_>>(),
    )?;
    if !below.chain([&page.progress]).all(agrees) {
        let text = text!(
            "angka progresnya saling bertentangan",
            "the numbers of its progress contradict each other"
        );
        return Err((FindingKind::Total, text));
    }
    if !contestants_agree(page) {
        let text = text!(
            "suara atau persentase pesertanya tidak cocok dengan jumlahnya",
            "its contestants' votes or shares do not match its totals"
        );
        return Err((FindingKind::Total, text));
    }
    Ok(())
}

/// Hundredths of a percent, rounded half up. `None` if `whole` is 0.
fn basis_points(part: u64, whole: u128) -> Option<u128> {
    (u128::from(part) * 20_000 + whole).checked_div(2 * whole)
}

/// The share of stations that are in the sums. It is 0 or 100 % only if it is so exactly.
fn progress_share(progress: &Progress) -> Option<u128> {
    let counted = progress.reported.checked_sub(progress.held)?;
    let most = if counted < progress.stations { 9_999 } else { 10_000 };
    Some(basis_points(counted, progress.stations.into())?.clamp((counted > 0).into(), most))
}

/// Whether `contestants` repeats the totals: each option at most once, and all votes. A directory of release 0.4.0
/// lists none.
fn contestants_agree(page: &ResultsPage) -> bool {
    let mut left: std::collections::BTreeMap<&String, u128> =
        page.totals.counted().0.iter().map(|(id, votes)| (id, u128::from(*votes))).collect();
    let whole: u128 = left.values().sum();
    let each = page.contestants.iter().all(|one| {
        let ids = || one.candidates.iter().chain([&one.id]);
        let votes: Option<u128> = ids().map(|id| left.remove(id)).sum();
        let on_forms = || ids().map(|id| page.totals.votes.of(id).map(u128::from)).sum::<Option<u128>>();
        votes == Some(one.votes.into())
            && one.votes_on_forms.is_none_or(|shown| on_forms() == Some(shown.into()))
            && basis_points(one.votes, whole) == one.share_basis_points.map(u128::from)
    });
    page.contestants.is_empty() || (each && left.values().all(|votes| *votes == 0))
}

/// The vote counts and other numbers from one JSON results page.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct Rows {
    pub(crate) options: Arc<[String]>,
    /// One row for the region, then one for each child. A row holds the code, the numeric fields, the forms behind
    /// each figure, and the votes of each option.
    varints: Box<[u8]>,
    /// Whether each row in `varints` ends with a second list of votes: those that remain after disqualifications.
    has_counted: bool,
    /// The region's percentages. A page without them is of release 0.4.0 or earlier, and states no bases either.
    pub(crate) shares: Option<Box<ResultShares>>,
}

fn push_varint(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        let [low, ..] = number.to_le_bytes();
        bytes.push(low | 0x80);
        number >>= 7;
    }
    let [low, ..] = number.to_le_bytes();
    bytes.push(low);
}

fn push_row(
    rows: &mut Vec<u8>,
    start: [u64; 5],
    totals: Option<&Totals>,
    options: &[String],
    has_counted: bool,
) -> Option<()> {
    let numbers = totals.map_or([0; 5], |of| [of.valid, of.invalid, of.total, of.registered, of.turnout]);
    let [_, reported, held, ..] = start;
    let forms = form_counts(totals.and_then(|totals| totals.forms), reported.saturating_sub(held));
    start.into_iter().chain(numbers).chain(forms).for_each(|number| push_varint(rows, number));
    let counted = has_counted.then(|| totals.map(Totals::counted));
    for votes in [totals.map(|totals| &totals.votes)].into_iter().chain(counted) {
        votes.is_none_or(|votes| votes.0.iter().map(|(option, _)| option).eq(options)).then_some(())?;
        (0..options.len()).for_each(|place| push_varint(rows, votes.map_or(0, |votes| votes.at(place))));
    }
    Some(())
}

impl Rows {
    /// Converts a page's rows to a compact form, and also returns the page's child regions. `None` if a row is not a
    /// child of `region`, or if a row's options differ from `options`.
    pub(crate) fn of(
        page: &ResultsPage,
        region: RegionCode,
        options: Arc<[String]>,
    ) -> Option<(Self, Vec<RegionCode>)> {
        // Refuse oversized pages to limit memory use. A row without totals is tiny in JSON, but its packed form takes
        // one byte per option.
        (options.len() <= OPTIONS_MAX && page.children.len() <= ROWS_MAX).then_some(())?;
        let (mut rows, mut children) = (Vec::new(), Vec::new());
        let below = page.children.iter().filter_map(|child| match child {
            ResultChild::Region(line) => Some(&line.totals),
            ResultChild::Station(line) => line.totals.as_ref(),
        });
        let has_counted = below.chain([&page.totals]).any(|totals| totals.counted_votes.is_some());
        let start =
            |code: RegionCode, of: &Progress| [code.number(), of.reported, of.held, of.certified, of.partial];
        push_row(&mut rows, start(region, &page.progress), Some(&page.totals), &options, has_counted)?;
        for child in &page.children {
            let (first, totals) = match child {
                ResultChild::Region(line) => {
                    let code = RegionCode::parse(&line.code).filter(|code| code.parent() == Some(region))?;
                    children.push(code);
                    (start(code, &line.progress), Some(&line.totals))
                }
                ResultChild::Station(line) => {
                    let code = StationCode::parse(&line.code).filter(|code| code.village() == region)?;
                    let state = TallyState::ALL.into_iter().find(|state| state.name() == line.state);
                    (state.is_some() || line.state == "absent").then_some(())?;
                    let (reported, held) = (state.is_some().into(), (state == Some(TallyState::Held)).into());
                    let state = state.map_or(0, TallyState::number).into();
                    ([code.number(), reported, held, state, line.revision.into()], line.totals.as_ref())
                }
            };
            push_row(&mut rows, first, totals, &options, has_counted)?;
        }
        Some((
            Self { options, varints: rows.into(), has_counted, shares: page.shares.map(Box::new) },
            children,
        ))
    }

    /// Decodes the rows of the page for `region`. The first row is that of the region itself.
    pub(crate) fn decode(&self, region: RegionCode) -> Vec<(RowPlace, Numbers)> {
        let varint = |bytes: &[u8]| bytes.iter().rev().fold(0, |sum, byte| sum << 7 | u64::from(byte & 0x7f));
        let numbers: Vec<u64> = self.varints.split_inclusive(|byte| *byte < 0x80).map(varint).collect();
        let width = self.options.len() * (1 + usize::from(self.has_counted)) + FIELD_COUNT + FORMS.len() + 1;
        let row = |(position, row): (usize, &[u64])| {
            let (code, numbers) = row.split_first()?;
            let (fields, rest) = numbers.split_first_chunk()?;
            let (forms, votes) = rest.split_first_chunk()?;
            let place = match region.child_level() {
                _ if position == 0 => RowPlace::Region(region),
                Some(level) => RowPlace::Region(RegionCode::new(level, *code)?),
                None => RowPlace::Station(StationCode::new(*code)?),
            };
            let (votes, counted) = votes.split_at_checked(self.options.len())?;
            let counted = self.has_counted.then(|| counted.to_vec());
            let stated_forms = self.shares.is_some().then_some(*forms);
            Some((
                place,
                Numbers {
                    fields: *fields,
                    votes: votes.to_vec(),
                    counted,
                    stated_forms,
                    ..Numbers::default()
                },
            ))
        };
        numbers.chunks(width).enumerate().filter_map(row).collect()
    }
}
