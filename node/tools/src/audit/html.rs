//! Compares the HTML page of a region with the recount.
//!
//! Invariant: each block is written again from the recount, with none of the code that renders pages, and must have the
//! same texts in the same order. Only values that the log lacks are taken from the page, such as counts of stations.

use api_contract::ballot::{Choice, ballot};
use api_contract::dto::text::grouped;
use node_setup::text;
use tally::contest::{Contest, ContestOption, same_name};
use tally::election::Election;
use tally::region::RegionCode;
use tally::shares::Ratio;

use super::finding::{FindingKind, excerpt};
use super::markup::{CELL, PageText, ROW};
use super::pages::{Numbers, check_rows};

/// Most options that have a column each, and most in a link preview.
const COLUMNS_MAX: usize = 6;
const PREVIEW_OPTIONS_MAX: usize = 4;
/// Hundredths of a percent in a whole.
const WHOLE: u128 = 10_000;

type Mismatch = (FindingKind, String);
type Line<'c> = Choice<'c, ContestOption>;

macro_rules! texts {
    ($($text:expr),* $(,)?) => { Vec::from([$(String::from($text)),*]) };
}

/// In hundredths of a percent, rounded half up.
fn share(part: u64, whole: u64) -> Option<u128> {
    (u128::from(part) * WHOLE * 2 + u128::from(whole)).checked_div(u128::from(whole) * 2)
}

/// A share that is 0 only before the first form, and whole only after the last.
fn progress(reported: u64, stations: u64) -> Option<u128> {
    let most = if reported < stations { WHOLE - 1 } else { u128::MAX };
    share(reported, stations).map(|share| share.min(most).max((reported > 0).into()))
}

fn percent(share: Option<u128>) -> String {
    share.map_or_else(|| "\u{2013}".to_owned(), |share| format!("{},{:02}\u{a0}%", share / 100, share % 100))
}

fn width(share: Option<u128>) -> String {
    let share = share.map(|share| share.min(WHOLE));
    share.map_or_else(|| "0%".to_owned(), |share| format!("{}.{:02}%", share / 100, share % 100))
}

fn marks<const N: usize>(counts: [(u64, &str); N]) -> impl Iterator<Item = String> {
    counts
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, words)| format!("{} {words}", grouped(count)))
}

/// The counts of stations and of flagged forms that these texts show.
fn unlogged_counts(texts: &[String]) -> (u64, u64) {
    let count = |text: &str| text.split(' ').next()?.replace('.', "").parse::<u64>().ok();
    let stations = texts.iter().rev().find_map(|text| count(text.split_once(" dari ")?.1));
    let flagged = texts.iter().rev().find_map(|text| count(text.split_once(" ditandai")?.0));
    (stations.unwrap_or(0), flagged.unwrap_or(0))
}

fn text_at(texts: &[String], position: usize) -> &str {
    texts.get(position).map_or("", String::as_str)
}

/// Constituencies may differ in how they write a party's name. In a number, punctuation matters.
fn same_text(shown: &str, expected: &str) -> bool {
    shown.eq_ignore_ascii_case(expected)
        || (!expected.contains(|letter: char| letter.is_numeric() || letter == '\n')
            && same_name(shown, expected))
}

fn same(block: &str, shown: &[String], expected: &[String]) -> Result<(), Mismatch> {
    let trimmed = expected
        .iter()
        .map(|text| if text == ROW || text == CELL { text.as_str() } else { text.trim_ascii() });
    let expected: Vec<&str> = trimmed.filter(|text| !text.is_empty()).collect();
    let equal =
        shown.iter().zip(&expected).take_while(|(shown, expected)| same_text(shown, expected)).count();
    if equal == shown.len() && equal == expected.len() {
        return Ok(());
    }
    let (shown, expected) = (excerpt(text_at(shown, equal)), excerpt(expected.get(equal).unwrap_or(&"")));
    let text = text!(
        "bagian {block} menampilkan {shown}, seharusnya {expected}",
        "part {block} shows {shown} in place of {expected}"
    );
    Err((FindingKind::Total, text))
}

/// A party's line and then its candidates, or an option that stands alone.
#[derive(Clone, Copy)]
struct List<'l> {
    head: &'l Line<'l>,
    candidates: &'l [Line<'l>],
}

impl List<'_> {
    fn votes(self, numbers: &Numbers) -> u64 {
        let lines = self.candidates.iter().chain([self.head]);
        lines.map(|line| numbers.counted_at(line.position)).fold(0, u64::saturating_add)
    }

    fn votes_on_forms(self, numbers: &Numbers) -> u64 {
        self.candidates.iter().chain([self.head]).map(|line| numbers.votes_at(line.position)).sum()
    }
}

/// The note on a line that has fewer votes than the forms give it; empty without one.
fn disqualified(on_forms: u64, counted: u64) -> String {
    let word = if counted == 0 { "Dibatalkan" } else { "Sebagian dibatalkan" };
    if counted < on_forms {
        format!("{word}; di formulir {} suara", grouped(on_forms))
    } else {
        String::new()
    }
}

fn lists<'l>(mut lines: &'l [Line<'l>]) -> Vec<List<'l>> {
    let mut lists = Vec::new();
    while let Some((head, rest)) = lines.split_first() {
        let is_candidate = |line: &&Line<'_>| {
            head.option.is_party() && !line.option.is_party() && line.option.party == head.option.party
        };
        let (candidates, rest) = rest.split_at(rest.iter().take_while(is_candidate).count());
        lists.push(List { head, candidates });
        lines = rest;
    }
    lists
}

/// A page, and the ballot that it must show.
struct Layout<'l> {
    page: &'l PageText,
    contest: &'l Contest,
    election: Option<&'l Election>,
    /// In ballot order.
    lines: &'l [Line<'l>],
    lists: Vec<List<'l>>,
}

/// Compares the page of a region above the villages. `election` is set if `contest` is its summary.
pub(crate) fn compare(
    page: &PageText,
    (contest, election): (&Contest, Option<&Election>),
    region: RegionCode,
    mut recounted: impl FnMut(RegionCode) -> Numbers,
) -> Result<(), Mismatch> {
    let mut lines = ballot(&contest.options);
    if election.is_some() {
        // Parties with one number are in the order of their definition, which is not public.
        lines.sort_by_cached_key(|line| {
            let mut shown = page.block("thead").iter().chain(page.block("suara"));
            (line.option.order, shown.position(|text| same_text(text, &line.option.name)))
        });
    }
    let mut lists = lists(&lines);
    if let Some(parts) = election.map(|election| election.constituencies_in(region)) {
        lists.retain(|list| parts.iter().any(|part| part.has_party(list.head.position)));
    }
    let (layout, numbers) = (Layout { page, contest, election, lines: &lines, lists }, recounted(region));
    layout.options(&numbers)?;
    layout.summary(&numbers)?;
    layout.table(region, &numbers, &mut recounted)
}

impl Layout<'_> {
    fn block(&self, name: &str, expected: &[String]) -> Result<(), Mismatch> {
        same(name, self.page.block(name), expected)
    }

    /// The bars, the candidates of each party, and the current shares next to an earlier election's.
    fn options(&self, numbers: &Numbers) -> Result<(), Mismatch> {
        let (mut bars, mut candidates) = (Vec::new(), Vec::new());
        for list in &self.lists {
            let (option, number, votes) = (list.head.option, list.head.number(), list.votes(numbers));
            let share = share(votes, numbers.counted_sum());
            bars.extend(texts![ROW, &number, &option.name]);
            bars.extend(option.party.clone().filter(|_| !option.is_party()));
            bars.extend(texts![
                disqualified(list.votes_on_forms(numbers), votes),
                percent(share),
                grouped(votes) + " suara",
                "100%",
                width(share),
                width(share)
            ]);
            if !list.candidates.is_empty() {
                let row = |label: String, votes| texts![ROW, CELL, label, CELL, grouped(votes)];
                candidates.extend(texts![&number, &option.name]);
                candidates
                    .extend(row("Suara partai saja".to_owned(), numbers.counted_at(list.head.position)));
                candidates.extend(list.candidates.iter().flat_map(|line| {
                    let (label, votes) = (
                        format!("{} {}", line.number(), line.option.name),
                        numbers.counted_at(line.position),
                    );
                    texts![
                        ROW,
                        CELL,
                        label,
                        disqualified(numbers.votes_at(line.position), votes),
                        CELL,
                        grouped(votes)
                    ]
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
            same("banding", cell, &texts![expected.unwrap_or_default(), text_at(cell, 1)])?;
        }
        Ok(())
    }

    /// The progress, the sums, the log index and the link preview.
    fn summary(&self, numbers: &Numbers) -> Result<(), Mismatch> {
        let [reported, held, certified, partial, ..] = numbers.fields;
        let (stations, flagged) = unlogged_counts(self.page.block("progres"));
        let done = progress(reported, stations);
        let counts = format!("{} dari {} TPS masuk", grouped(reported), grouped(stations));
        let mut expected = texts![percent(done), counts, "100%", width(done)];
        expected.extend(marks([(held, "ditahan, tidak dijumlahkan"), (flagged, "ditandai janggal")]));
        expected.extend(marks([(partial, "belum lengkap"), (certified, "disahkan")]));
        self.block("progres", &expected)?;

        let (version, index) = (text_at(self.page.block("asal"), 1), grouped(self.page.index));
        let expected = if reported == 0 && version == "versi 0" {
            texts!["Belum ada formulir yang masuk"]
        } else {
            texts!["Data per", text_at(self.page.block("per"), 1), percent(done) + " TPS masuk"]
        };
        self.block("per", &expected)?;
        self.block("asal", &texts!["Data wilayah ini:", version, ",", format!("indeks {index}"), "."])?;

        self.sums(numbers)?;

        let mut strongest: Vec<_> = self.lists.iter().map(|list| list.votes(numbers)).enumerate().collect();
        strongest.sort_by_key(|(_, votes)| std::cmp::Reverse(*votes));
        strongest.truncate(PREVIEW_OPTIONS_MAX);
        strongest.sort_unstable();
        let counts = strongest.into_iter().map(|(_, votes)| votes).filter(|votes| *votes > 0);
        let shares = counts.filter_map(|votes| share(votes, numbers.counted_sum()));
        self.block("meta", &done.into_iter().chain(shares).map(Some).map(percent).collect::<Vec<_>>())
    }

    fn sums(&self, numbers: &Numbers) -> Result<(), Mismatch> {
        let [reported, held, _, _, valid, invalid, total, registered, turnout] = numbers.fields;
        // Release 0.3.0 does not say how many forms a share has. Its share must be right all the same.
        let names_forms = self.page.block("jumlah").iter().any(|text| text.starts_with("dari "));
        let line = |name: &str, count, Ratio { forms, part, whole }| {
            let mut texts = texts![name, grouped(count)];
            if whole > 0 {
                texts.push(percent(share(part, whole)));
                let basis = format!("dari {} formulir yang memuat kedua angkanya", grouped(forms));
                texts.extend((names_forms && forms + held < reported).then_some(basis));
            }
            texts
        };
        let (plain, void) =
            (Ratio::default(), numbers.votes.iter().sum::<u64>().saturating_sub(numbers.counted_sum()));
        let lines = [
            line("Suara sah", valid, plain),
            if void > 0 { line("Suara yang kemudian dibatalkan", void, plain) } else { Vec::new() },
            line("Suara tidak sah", invalid, numbers.shares.invalid),
            line("Jumlah suara", total, plain),
            line("Pengguna hak pilih", turnout, numbers.shares.turnout),
            line("Pemilih dalam DPT", registered, plain),
        ];
        self.block("jumlah", &lines.concat())
    }

    /// The rows of the regions below, and their tiles on the map.
    fn table(
        &self,
        region: RegionCode,
        own: &Numbers,
        recounted: &mut impl FnMut(RegionCode) -> Numbers,
    ) -> Result<(), Mismatch> {
        let (mut expected, mut rows, mut tiles) = (Vec::new(), Vec::new(), Vec::new());
        for shown in self.page.block("baris").split(|text| text == ROW).skip(1) {
            let code = text_at(shown, 1).rsplit('/').next().and_then(RegionCode::parse);
            let Some(code) = code.filter(|code| code.parent() == Some(region)) else { break };
            let only = self.election.and_then(|election| election.only_contest_in(code));
            let link = format!("/{}/{code}", only.map_or(self.contest.id, |contest| contest.id));
            let numbers = recounted(code);
            let [reported, held, ..] = numbers.fields;
            let (stations, flagged) =
                unlogged_counts(shown.rsplit(|text| text == CELL).next().unwrap_or(&[]));
            let done = progress(reported, stations);
            let counts = format!("{} dari {}", grouped(reported), grouped(stations));
            expected.extend(texts![ROW, CELL, &link, text_at(shown, 2)]);
            expected.extend(self.cells(&numbers));
            expected.extend(done.map(Some).map(percent));
            expected.extend((stations > 0 && reported == stations).then(|| "\u{2713}".to_owned()));
            expected.push(counts.clone());
            expected.extend(marks([(held, "ditahan"), (flagged, "ditandai")]));
            rows.push((code.number(), [reported, stations, flagged, 0]));
            let done = done.map_or_else(|| "0\u{a0}%".to_owned(), |done| percent(Some(done)));
            tiles.push((format!("/{}/{code}", self.contest.id), format!("{done}, {counts} TPS masuk")));
        }
        self.block("baris", &expected)?;
        let (stations, flagged) = unlogged_counts(self.page.block("progres"));
        let [reported, ..] = own.fields;
        check_rows([reported, stations, flagged, 0], &rows)?;
        for shown in self.page.block("petak").chunks(3) {
            let (name, _) = text_at(shown, 1).rsplit_once(": ").unwrap_or_default();
            let tile = tiles.iter().find(|(link, _)| link == text_at(shown, 0));
            let expected =
                tile.map(|(link, title)| texts![link, format!("{name}: {title}"), text_at(shown, 2)]);
            same("petak", shown, &expected.unwrap_or_default())?;
        }
        self.block("thead", &if rows.is_empty() { Vec::new() } else { self.head() })
    }

    fn head(&self) -> Vec<String> {
        let mut head = texts![ROW, CELL, text_at(self.page.block("thead"), 2)];
        if self.lines.len() > COLUMNS_MAX {
            head.extend(texts![CELL, "Terbanyak"]);
        } else {
            head.extend(self.lines.iter().flat_map(|line| texts![CELL, line.number(), &line.option.name]));
        }
        head.extend(texts![CELL, "Suara", CELL, "TPS masuk"]);
        head
    }

    /// The cells of a row between its name and its progress.
    fn cells(&self, numbers: &Numbers) -> Vec<String> {
        let ([.., valid, _, _, _, _], whole) = (numbers.fields, numbers.counted_sum());
        let mut cells = if self.lines.len() <= COLUMNS_MAX {
            let votes = self.lines.iter().map(|line| numbers.counted_at(line.position));
            votes.flat_map(|votes| texts![CELL, percent(share(votes, whole)), grouped(votes)]).collect()
        } else if whole == 0 {
            texts![CELL, percent(None)]
        } else {
            let most = self.lists.iter().map(|list| list.votes(numbers)).max().unwrap_or(0);
            let leaders: Vec<_> = self.lists.iter().filter(|list| list.votes(numbers) == most).collect();
            let name = if let [only] = leaders.as_slice() {
                only.head.option.name.clone()
            } else {
                let tied: Vec<_> = leaders.iter().map(|list| list.head.number()).collect();
                format!("Seri: nomor {}", tied.join(", "))
            };
            texts![CELL, percent(share(most, whole)), name]
        };
        cells.extend(texts![CELL, grouped(if self.lines.is_empty() { valid } else { whole }), CELL]);
        cells
    }
}
