//! The headline and axis of a region's bar chart: the leading contestant, and the majority or threshold line.
//!
//! Invariant: the wording is the same for every contestant. It states a lead, and never declares a winner.

use api_contract::dto::results::{ResultChild, ResultsPage, Totals};
use api_contract::dto::text::grouped;

use super::number::{Share, percent, points_between};
use super::options::{List, leaders};

/// The region code of the votes abroad. They do not count as a province.
pub(super) const ABROAD: &str = "99";
/// For a ballot with many options, the scale of the bars is rounded up to a multiple of this percentage.
const SCALE_STEP: u64 = 5;

/// One sentence: `{leaders} {middle} {runner_up}{end}`.
pub(super) struct Headline {
    pub(super) leaders: String,
    pub(super) middle: String,
    pub(super) runner_up: String,
    pub(super) end: String,
}

/// The vote share that a contestant needs. The chart draws it as a line across the bars.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Goal {
    /// In a presidential election, the goal is more than half of the votes.
    Majority,
    /// The share that a party needs for seats, in hundredths of a percent.
    Threshold(u32),
}

/// How the bars are drawn.
pub(super) struct Axis {
    /// The percentage that a whole bar stands for.
    pub(super) scale: u32,
    /// The position of the majority or threshold line, as an SVG length.
    pub(super) line: Option<String>,
    /// Sentences that explain the scale, and the majority or threshold line.
    pub(super) notes: Vec<String>,
}

/// Says who leads; `None` before the first vote. `progress` is the share of stations that have reported.
pub(super) fn headline(lists: &[List<'_>], totals: &Totals, progress: &str) -> Option<Headline> {
    let (first, whole) = (leaders(lists, totals), totals.counted().sum());
    let most = first.first()?.votes(totals);
    let second = lists.iter().map(|list| list.votes(totals)).filter(|votes| (1..most).contains(votes)).max();
    let share = percent(most, whole);
    let (middle, runner_up) = match second {
        _ if first.len() > 1 => (format!("sama kuat, masing-masing {share}"), String::new()),
        None => (format!("meraih {share}"), String::new()),
        Some(votes) => {
            let points = |votes| Share::of(votes, whole).map_or(0, Share::basis_points);
            let (margin, points) = (grouped(most - votes), points_between(points(most) - points(votes)));
            let next: Vec<_> = lists.iter().filter(|list| list.votes(totals) == votes).collect();
            let name = if let [only] = next[..] { &only.label.short_name } else { "peringkat kedua" };
            let points = points.trim_start_matches('+');
            (format!("unggul dengan {share}, selisih {margin} suara ({points} poin) dari"), name.to_owned())
        }
    };
    let names: Vec<&str> = first.iter().map(|list| list.label.short_name.as_str()).collect();
    Some(Headline {
        leaders: names.join(" dan "),
        middle,
        runner_up,
        end: format!(", setelah {progress} TPS masuk."),
    })
}

/// Chooses the scale of the bars. With `fitted`, the longest bar nearly fills the width; otherwise the scale is 100 %.
pub(super) fn axis(lists: &[List<'_>], page: &ResultsPage, goal: Option<Goal>, fitted: bool) -> Axis {
    let line = goal.map(|goal| match goal {
        Goal::Majority => Share::from_basis_points(5_000),
        Goal::Threshold(basis_points) => Share::from_basis_points(basis_points),
    });
    let shares =
        lists.iter().filter_map(|list| Share::of(list.votes(&page.totals), page.totals.counted().sum()));
    let longest =
        shares.chain(line).map(|share| share.basis_points().unsigned_abs()).max().filter(|_| fitted);
    let scale = longest.map_or(100, |longest| longest.div_ceil(SCALE_STEP * 100).max(1) * SCALE_STEP);
    let scale = u32::try_from(scale).unwrap_or(100);
    let mut notes = match goal.zip(line) {
        Some((Goal::Majority, _)) => first_round(lists, page),
        Some((Goal::Threshold(_), line)) => vec![format!("Garis tegak: ambang batas {}.", line.text())],
        None => Vec::new(),
    };
    notes.extend((scale < 100).then(|| format!("Batang penuh: {scale}% suara.")));
    Axis { scale, line: line.map(|line| line.on_scale(scale).length()), notes }
}

/// Returns notes that explain the rule for a first-round win (UUD 1945, article 6A(3)) and say whether the leading
/// candidate pair meets it. If only two pairs run, a majority is enough (Constitutional Court, 50/PUU-XII/2014).
fn first_round(lists: &[List<'_>], page: &ResultsPage) -> Vec<String> {
    if lists.len() < 3 {
        return vec!["Untuk menang perlu lebih dari 50% suara (garis tegak).".to_owned()];
    }
    let provinces: Vec<&Totals> = (page.children.iter())
        .filter_map(|child| match child {
            ResultChild::Region(line) if line.code != ABROAD => Some(&line.totals),
            ResultChild::Region(_) | ResultChild::Station(_) => None,
        })
        .collect();
    let (all, needed) = (provinces.len(), provinces.len() / 2 + 1);
    let mut notes = vec![format!(
        "Menang satu putaran perlu lebih dari 50% suara (garis tegak), dan sedikitnya 20% di {needed} dari {all} provinsi."
    )];
    if let [leader] = leaders(lists, &page.totals)[..] {
        let has_fifth = |of: &Totals| leader.votes(of) > 0 && leader.votes(of) * 5 >= of.counted().sum();
        let spread = provinces.iter().filter(|totals| has_fifth(totals)).count();
        let is_met = spread >= needed && leader.votes(&page.totals) * 2 > page.totals.counted().sum();
        let state = if is_met { "memenuhi" } else { "belum memenuhi" };
        let (name, share) =
            (&leader.label.short_name, percent(leader.votes(&page.totals), page.totals.counted().sum()));
        notes.push(format!(
            "Sejauh ini {name} {state} syarat itu: {share} suara, dan sedikitnya 20% di {spread} provinsi."
        ));
    }
    notes
}
