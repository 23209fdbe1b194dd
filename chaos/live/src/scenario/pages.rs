//! A reader who compares HTML pages with their JSON data.
//!
//! Invariant: numbers are parsed from the visible text. A page that cannot be parsed is a violation.

use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::results::{ResultChild, ResultsPage, Totals};
use chaos_checkers::pages::{PageNumbers, Pages};
use chaos_checkers::rng::Rng;
use chaos_checkers::sum_reported;
use http::Method;
use tokio::time::{Instant, sleep};

use super::readers::ReaderContext;
use crate::country;
use crate::record::Record;
use crate::report::OperationOutcome;
use crate::transport::HttpClient;

const PAUSE: Duration = Duration::from_millis(50);
/// Deadline for all nodes to show the final version after writes stop.
const PATIENCE: Duration = Duration::from_secs(20);

/// Reads pages until stopped.
pub(super) async fn browse(context: ReaderContext<'_>, mut rng: Rng) -> Pages {
    let (regions, mut pages) = (country::region_codes(), Pages::default());
    while !context.stop.get() {
        sleep(PAUSE).await;
        let Some((place, node)) = rng.pick_indexed(context.nodes) else { break };
        let Some(region) = rng.pick(&regions) else { break };
        read_region(place, node, context.record, region, &mut pages).await;
    }
    pages
}

/// Checks that pages and data converge to one version on all nodes. Call after writes have stopped.
pub(super) async fn finish(nodes: &[HttpClient], record: &Record, pages: &mut Pages) {
    let began = Instant::now();
    for region in country::region_codes() {
        loop {
            let mut versions = Vec::new();
            for (place, node) in nodes.iter().enumerate() {
                versions.extend(read_region(place, node, record, &region, pages).await);
            }
            let all = nodes.len() * 2;
            let same = versions.iter().all(|version| versions.first() == Some(version));
            if same && versions.len() == all {
                break;
            }
            if began.elapsed() > PATIENCE {
                let detail =
                    format!("region {region}: writes have stopped, but pages show versions {versions:?}");
                record.checked("pages", Some(detail));
                return;
            }
            sleep(PAUSE).await;
        }
    }
}

/// Reads a region's page and data from one node. Returns the versions shown.
async fn read_region(
    place: usize,
    node: &HttpClient,
    record: &Record,
    region: &str,
    pages: &mut Pages,
) -> Vec<u64> {
    let mut versions = Vec::new();
    let mut saw = |kind: &'static str, called_us: u64, answer: Option<Result<(u64, PageNumbers), String>>| {
        let call = (format!("{kind} at node {place}"), region.to_owned(), called_us);
        let (version, shown) = match answer {
            None => return record.did(call, kind, OperationOutcome::Refused, 0, 0),
            Some(Ok(shown)) => shown,
            Some(Err(detail)) => return record.checked("pages", Some(detail)),
        };
        record.did(call, kind, OperationOutcome::Done, version, shown.index);
        versions.push(version);
        match pages.saw(&format!("{kind} at node {place}"), region, version, shown) {
            Ok(true) => record.checked("pages", None),
            Ok(false) => {}
            Err(detail) => record.checked("pages", Some(detail)),
        }
    };
    let called_us = record.now_us();
    let answer = node.send(&Call::new(Method::GET, format!("/{}/{region}", country::CONTEST))).await;
    let page = answer.ok().map(|(response, _)| {
        let html = String::from_utf8_lossy(response.body());
        read(&html).ok_or_else(|| format!("the page of region {region} at node {place} cannot be parsed"))
    });
    saw("read-page", called_us, page);
    let called_us = record.now_us();
    let answer = node.results(country::CONTEST, region).await;
    saw("read-data", called_us, answer.ok().map(|page| Ok(shown(&page.value))));
    versions
}

/// Extracts the version and the vote counts from the JSON data of a results page.
fn shown(page: &ResultsPage) -> (u64, PageNumbers) {
    let votes = |totals: &Totals| country::OPTIONS.map(|option| totals.votes.of(option).unwrap_or_default());
    let row = |child: &ResultChild| {
        let votes = match child {
            ResultChild::Region(line) => votes(&line.totals),
            ResultChild::Station(line) => line.totals.as_ref().map(votes).unwrap_or_default(),
        };
        votes.into_iter().chain([sum_reported(votes)]).collect()
    };
    let totals = &page.totals;
    let shown = PageNumbers {
        index: page.as_of.index,
        reported: page.progress.reported,
        stations: page.progress.stations,
        votes: votes(totals).into(),
        sums: vec![totals.valid, totals.invalid, totals.total, totals.turnout, totals.registered],
        children: page.children.iter().map(row).collect(),
    };
    (page.as_of.version, shown)
}

/// Parses a page's version and numbers. `None` if the markup is unexpected.
fn read(html: &str) -> Option<(u64, PageNumbers)> {
    let as_of = part(html, "id=\"per\"", "</p>")?;
    let (version, index) = if as_of.contains("Belum ada formulir") {
        (0, 0)
    } else {
        let version = part(part(html, "id=\"asal\"", "</p>")?, "versi ", "<")?;
        (number(version)?, number(part(html, "data-index=\"", "\"")?)?)
    };
    let (reported, stations) =
        part(part(html, "id=\"progres\"", "</p>")?, "</strong>", " TPS")?.split_once(" dari ")?;
    let votes = numbers(part(html, "id=\"suara\"", "</ol>")?, "class=\"got\"", |option| {
        number(part(option, "<small>", " suara")?)
    })?;
    let sums = numbers(part(html, "id=\"jumlah\"", "</dl>")?, "<dd", |sum| number(part(sum, ">", "<")?))?;
    let row = |row: &str| {
        numbers(row, "<td class=\"count", |cell| {
            let cell = part(cell, ">", "</td>")?;
            // A cell that shows a percentage has the votes in `<small>`.
            number(part(cell, "<small>", "</small>").unwrap_or(cell))
        })
    };
    let children =
        part(html, "id=\"baris\"", "</tbody>")?.split("<tr>").skip(1).map(row).collect::<Option<_>>()?;
    // The page leaves held forms out of its progress, and gives their number beside it.
    let held =
        part(html, "data-bases", " ditahan, tidak dijumlahkan").and_then(|marks| marks.rsplit('>').next());
    let (reported, stations) = (number(reported)? + held.map_or(Some(0), number)?, number(stations)?);
    Some((version, PageNumbers { index, reported, stations, votes, sums, children }))
}

/// The text between `from` and the next `to`.
fn part<'t>(text: &'t str, from: &str, to: &str) -> Option<&'t str> {
    let (_, rest) = text.split_once(from)?;
    rest.split_once(to).map(|(part, _)| part)
}

/// Parses one number after each occurrence of `each`.
fn numbers(text: &str, each: &str, read: impl Fn(&str) -> Option<u64>) -> Option<Vec<u64>> {
    text.split(each).skip(1).map(read).collect()
}

/// Parses a formatted number. A dash or an empty text is zero.
fn number(text: &str) -> Option<u64> {
    let digits: String = text.trim().chars().filter(|letter| *letter != '.').collect();
    if digits.is_empty() || digits == "\u{2013}" { Some(0) } else { digits.parse().ok() }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An excerpt of a rendered results page with two table rows. It keeps only the parts that contain numbers. The
    /// tests replace each `~` with an en dash.
    const PAGE: &str = r#"<body data-index="20300"><h1><small>Presiden</small>DESA</h1>
<p class="as-of" id="per" data-live>Data per <strong>14 Februari 2024 15.50.03 WIB</strong></p>
<p class="note" id="asal" data-live>Data wilayah ini: <span>versi 1.012</span>.</p>
<section class="card progress" id="progres" data-live aria-label="Progres">
<p><strong>50,00 %</strong> 1 dari 2 TPS masuk</p>
<ol class="options" id="suara" data-live>
<li><span class="number">1</span><span class="who">A<small>P</small></span>
<span class="got"><strong>10,00 %</strong><small>1.000 suara</small></span></li>
<li><span class="got"><strong>90,00 %</strong><small>9.000 suara</small></span></li></ol>
<dl class="sums" id="jumlah" data-live>
<div><dt>Suara sah</dt><dd>10.000</dd></div><div><dt>Suara tidak sah</dt><dd>5 <small>0,05 %</small></dd></div></dl>
<table><thead><tr><th scope="col" class="count">1</th></tr></thead>
<tbody id="baris" data-live-rows>
<tr><th scope="row"><a href="/x">TPS 1</a></th><td class="count">10,00 %<small>1.000</small></td><td class="count most">90,00 %<small>9.000</small></td>
<td class="count all">10.000</td><td class="status">dilaporkan<small class="warn">2 tanda</small></td></tr>
<tr><th scope="row"><a href="/y">TPS 2</a></th><td class="count">~<small></small></td><td class="count">~<small></small></td>
<td class="count all">~</td><td class="status">belum ada</td></tr>
</tbody></table>"#;

    #[test]
    fn vote_totals_are_parsed_from_html() {
        let page = PAGE.replace('~', "\u{2013}");
        let shown = PageNumbers {
            index: 20_300,
            reported: 1,
            stations: 2,
            votes: vec![1_000, 9_000],
            sums: vec![10_000, 5],
            children: vec![vec![1_000, 9_000, 10_000], vec![0, 0, 0]],
        };
        assert_eq!(read(&page), Some((1_012, shown)));
        let empty = page.replace("Data per", "Belum ada formulir yang masuk");
        assert_eq!(read(&empty).map(|(version, shown)| (version, shown.index)), Some((0, 0)));
    }

    #[test]
    fn incomplete_page_fails_to_parse() {
        let page = PAGE.replace('~', "\u{2013}");
        for lost in ["versi 1.012", "id=\"suara\"", "1 dari 2", "</dl>", "</tbody>"] {
            assert_eq!(read(&page.replace(lost, "")), None, "{lost}");
        }
        assert_eq!(read("<html>"), None);
    }
}
