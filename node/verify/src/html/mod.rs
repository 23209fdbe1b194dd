//! Compares the HTML page of a region with the recount.
//!
//! Invariant: this module computes the expected texts of each page block from the recount. The page must show them in
//! the same order. The module shares only names and colours with the code that renders pages. It trusts a value on the
//! page only if the log lacks that value, such as the number of stations.
//!
//! The module knows one layout. [`api_contract::layout::PAGE_LAYOUT`] says when a change here needs a new number.

mod figures;
mod headline;
mod layout;
mod map;
mod rule;
mod seats;

use api_contract::ballot::ballot;
use api_contract::dto::text::grouped;
use api_contract::labels::OptionLabel;
use layout::{
    COLUMNS_MAX, Child, Layout, WHOLE, disqualified, lists, marks, percent, progress, same, same_text, share,
    strings, text_at, unlogged_counts, width,
};
use rule::Axis;
use tally::contest::Contest;
use tally::election::Election;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::shares::FigureKind;

use super::finding::Mismatch;
use super::markup::{CELL, PageText, ROW};
use super::pages::{Numbers, check_rows};

const PREVIEW_OPTIONS_MAX: usize = 4;

/// Compares an HTML page with the recount. The page's region must be above village level. If the page shows a whole
/// election, pass that election as `election` and its summary as `contest`.
pub(crate) fn compare(
    page: &PageText,
    contest: &Contest,
    labels: Vec<OptionLabel>,
    election: Option<&Election>,
    region: RegionCode,
    mut recounted: impl FnMut(ContestId, RegionCode) -> Result<Numbers, Mismatch>,
) -> Result<(), Mismatch> {
    let mut lines = ballot(&contest.options);
    if election.is_some() {
        // Parties that share a ballot number appear in order of definition. That order is not public, so take it from
        // the page.
        lines.sort_by_cached_key(|line| {
            let mut shown = page.block("thead").iter().chain(page.block("suara"));
            (line.option.order, shown.position(|text| same_text(text, &line.option.name)))
        });
    }
    let mut lists = lists(&lines);
    if let Some(parts) = election.map(|election| election.constituencies_in(region)) {
        lists.retain(|list| parts.iter().any(|part| part.has_party(list.head.position)));
    }
    let (layout, numbers) =
        (Layout { page, contest, election, lines: &lines, lists, labels }, recounted(contest.id, region)?);
    let children = layout.table(region, &numbers, &mut |child| recounted(contest.id, child))?;
    let axis = layout.axis(region, &numbers, &children)?;
    layout.options(&numbers, axis)?;
    layout.seats(region, &numbers, axis.line.unwrap_or(0), |part| recounted(part, region))?;
    layout.summary(&numbers)?;
    layout.headline(&numbers)?;
    layout.map(region, &children)
}

impl Layout<'_> {
    /// Checks the vote bars and the candidates of each party. If the page compares this election with an earlier one,
    /// also checks the current vote shares shown there.
    fn options(&self, numbers: &Numbers, axis: Axis) -> Result<(), Mismatch> {
        let (mut bars, mut candidates) = (Vec::new(), Vec::new());
        for list in &self.lists {
            let (option, number, votes) = (list.head.option, list.head.number(), list.votes(numbers));
            let share = share(votes, numbers.counted_sum());
            let (name, length) = (self.name(list.head), |share| width(Some(share * WHOLE / axis.scale)));
            bars.extend(strings![ROW, &number, &name]);
            bars.extend((name != option.name).then(|| option.name.clone()));
            bars.extend(option.party.clone().filter(|_| !option.is_party()));
            bars.extend(strings![
                disqualified(list.votes_on_forms(numbers), votes),
                percent(share),
                grouped(votes) + " suara",
                "100%"
            ]);
            bars.push(share.map_or_else(|| width(None), length));
            bars.extend(axis.line.into_iter().flat_map(|line| [length(line), length(line)]));
            if !list.candidates.is_empty() {
                let row = |label: String, votes| strings![ROW, CELL, label, CELL, grouped(votes)];
                candidates.extend(strings![&number, &option.name]);
                candidates
                    .extend(row("Suara partai saja".to_owned(), numbers.counted_at(list.head.position)));
                candidates.extend(list.candidates.iter().flat_map(|line| {
                    let label = format!("{} {}", line.number(), line.option.name);
                    let votes = numbers.counted_at(line.position);
                    let note = disqualified(numbers.votes_at(line.position), votes);
                    strings![ROW, CELL, label, note, CELL, grouped(votes)]
                }));
                candidates.extend(row("Jumlah".to_owned(), votes));
            }
        }
        self.block("suara", &bars)?;
        self.block("calon", &candidates)?;
        for cell in self.page.block("banding").split(|text| text == CELL) {
            let Some(number) = text_at(cell, 1).strip_prefix("nomor ") else { continue };
            let lists = self.lists.iter().filter(|list| list.head.number() == number);
            let shares = lists.map(|list| percent(share(list.votes(numbers), numbers.counted_sum())));
            let expected = shares.max_by_key(|share| share == text_at(cell, 0));
            same("banding", cell, &strings![expected.unwrap_or_default(), text_at(cell, 1)])?;
        }
        Ok(())
    }

    /// Compares the progress, the sums, the version and the link preview.
    fn summary(&self, numbers: &Numbers) -> Result<(), Mismatch> {
        let [reported, held, certified, partial, ..] = numbers.fields;
        let (stations, flagged) = unlogged_counts(self.page.block("progres"));
        let done = progress(numbers.counted_forms(), stations);
        let counts = format!("{} dari {} TPS masuk", grouped(numbers.counted_forms()), grouped(stations));
        let mut expected = strings![percent(done), counts, "100%", width(done)];
        let missing = if held > 0 { stations.saturating_sub(reported) } else { 0 };
        expected.extend(marks([
            (held, "ditahan, tidak dijumlahkan"),
            (missing, "belum masuk"),
            (flagged, "ditandai"),
        ]));
        // The log does not say which form a contest asks for.
        let is_short = self.page.block("progres").iter().any(|text| text.ends_with("formulir ringkas"));
        let partial_words = if is_short { "formulir ringkas" } else { "belum lengkap" };
        expected.extend(marks([(partial, partial_words), (certified, "disahkan")]));
        self.block("progres", &expected)?;

        let version = text_at(self.page.block("asal"), 1);
        let expected = if reported == 0 && version == "versi 0" {
            strings!["Belum ada formulir yang masuk"]
        } else {
            strings!["Data per", text_at(self.page.block("per"), 1)]
        };
        self.block("per", &expected)?;
        self.block("asal", &strings!["Data wilayah ini:", version, "."])?;

        self.figures(numbers)?;

        let mut strongest: Vec<_> = self.lists.iter().map(|list| list.votes(numbers)).enumerate().collect();
        strongest.sort_by_key(|(_, votes)| std::cmp::Reverse(*votes));
        strongest.truncate(PREVIEW_OPTIONS_MAX);
        strongest.sort_unstable();
        let counts = strongest.into_iter().map(|(_, votes)| votes).filter(|votes| *votes > 0);
        let shares = counts.filter_map(|votes| share(votes, numbers.counted_sum()));
        self.block("meta", &done.into_iter().chain(shares).map(Some).map(percent).collect::<Vec<_>>())
    }

    /// Compares the table of child regions, and returns those regions.
    fn table(
        &self,
        region: RegionCode,
        own: &Numbers,
        recounted: &mut impl FnMut(RegionCode) -> Result<Numbers, Mismatch>,
    ) -> Result<Vec<Child>, Mismatch> {
        let (mut expected, mut rows, mut children) = (Vec::new(), Vec::new(), Vec::new());
        for shown in self.page.block("baris").split(|text| text == ROW).skip(1) {
            let code = text_at(shown, 1).rsplit('/').next().and_then(RegionCode::parse);
            let Some(code) = code.filter(|code| code.parent() == Some(region)) else { break };
            let only = self.election.and_then(|election| election.only_contest_in(code));
            let link = format!("/{}/{code}", only.map_or(self.contest.id, |contest| contest.id));
            let numbers = recounted(code)?;
            let [reported, held, ..] = numbers.fields;
            let (stations, flagged) =
                unlogged_counts(shown.rsplit(|text| text == CELL).next().unwrap_or(&[]));
            let counted = numbers.counted_forms();
            let done = progress(counted, stations);
            expected.extend(strings![ROW, CELL, &link, text_at(shown, 2)]);
            expected.extend(self.cells(&numbers));
            expected.extend(done.map(Some).map(percent));
            expected.extend((stations > 0 && counted == stations).then(|| "\u{2713}".to_owned()));
            expected.push(format!("{} dari {}", grouped(counted), grouped(stations)));
            expected.extend(marks([(held, "ditahan"), (flagged, "ditandai")]));
            rows.push((code.number(), [reported, stations, flagged, 0]));
            children.push(Child {
                code: code.number(),
                link: format!("/{}/{code}", self.contest.id),
                name: text_at(shown, 2).to_owned(),
                stations,
                numbers,
            });
        }
        self.block("baris", &expected)?;
        let (stations, flagged) = unlogged_counts(self.page.block("progres"));
        let [reported, ..] = own.fields;
        check_rows([reported, stations, flagged, 0], &rows)?;
        self.block("thead", &if rows.is_empty() { Vec::new() } else { self.head() })?;
        Ok(children)
    }

    fn head(&self) -> Vec<String> {
        let mut head = strings![ROW, CELL, text_at(self.page.block("thead"), 2)];
        if self.lines.len() > COLUMNS_MAX {
            head.extend(strings![CELL, "Terbanyak"]);
        } else {
            head.extend(self.lines.iter().flat_map(|line| strings![CELL, line.number(), self.name(line)]));
        }
        head.extend(strings![CELL, "Suara", CELL, "TPS masuk"]);
        head
    }

    /// The expected cells of a table row, between the region's name and its progress.
    fn cells(&self, numbers: &Numbers) -> Vec<String> {
        let whole = numbers.counted_sum();
        let bar = |votes| share(votes, whole).map(|share| width(Some(share)));
        let cell = |votes, detail: String| {
            strings![CELL, percent(share(votes, whole)), detail, bar(votes).unwrap_or_default()]
        };
        let (most, leaders) = self.leaders(numbers);
        let mut cells = match &leaders[..] {
            _ if self.lines.len() <= COLUMNS_MAX => {
                let votes = self.lines.iter().map(|line| numbers.counted_at(line.position));
                votes.flat_map(|votes| cell(votes, grouped(votes))).collect()
            }
            [] => strings![CELL, percent(None)],
            [only] => cell(most, self.name(only.head)),
            tied => {
                let tied: Vec<_> = tied.iter().map(|list| list.head.number()).collect();
                strings![CELL, percent(share(most, whole)), format!("Seri: nomor {}", tied.join(", "))]
            }
        };
        let votes = match figures::figure(numbers, FigureKind::Valid) {
            _ if !self.lines.is_empty() => grouped(whole),
            (number, Some(basis)) => format!("{number} ({basis})"),
            (number, None) => number,
        };
        cells.extend(strings![CELL, votes, CELL]);
        cells
    }
}
