//! Reads each outlet as its readers do, and compares it with the model.

use std::io::Read as _;
use std::sync::Arc;

use api_contract::dto::text::grouped;
use api_reads::sirekap::SirekapFile;
use api_reads::standing::{Outlet, Standing};
use api_reads::{elections, results};
use askama::Template as _;
use serde_json::{Value, json};
use tally::contest::Contest;
use tally::region::RegionCode;

use super::model::{Expected, FIGURES};
use super::wording::part;
use super::{Case, votes};
use crate::export::region::tests::export;
use crate::export::region::{Format, Order};
use crate::export::tests::pdf_text;
use crate::publisher::Event;
use crate::trend::Trends;
use crate::web::summary::Summary;
use crate::web::tests::text;
use crate::web::{Conditions, Target, picture, render, trend};

pub(super) fn check(outlet: Outlet, case: &Case) {
    // These pages show an election without parties as the constituency of the region, which has its own cases.
    let is_narrowed = case.contest().options.is_empty()
        && elections::narrowed(&*case.view, &case.contest(), case.code).id != case.id;
    match outlet {
        Outlet::Page | Outlet::Television | Outlet::Embed if is_narrowed => {}
        Outlet::Page => page(case),
        Outlet::Television => {
            let html = case.html("/layar").unwrap();
            case.expected.assert_headline(&text(&html));
            let foot = text(part(&html, "class=\"foot\"", "</p>"));
            case.expected.assert_notices(&foot);
            case.expected.assert_progress_once_reported(&text(&html));
        }
        Outlet::Embed => {
            let html = case.html("/sisip").unwrap();
            case.expected.assert_headline(&text(&html));
            case.expected.assert_notices(&text(part(&html, "<body", "<h1")));
            case.expected.assert_progress_once_reported(&text(part(&html, "id=\"per\"", "</p>")));
        }
        Outlet::Picture => {
            let standing = Standing::read(&*case.view, outlet, &case.contest(), case.code).unwrap().unwrap();
            let drawn =
                picture::draw(&Summary::of(&*case.view, &standing, Conditions::quiet(0))).texts.join(" ");
            case.expected.assert_progress(&drawn);
            case.expected.assert_notices(&drawn);
            case.expected.assert_leading_share(&drawn, " ");
        }
        Outlet::Trend => trends(case),
        Outlet::Seats => {
            let Some(html) = case.html("/kursi") else { return };
            case.expected.assert_progress(&text(part(&html, "id=\"per\"", "</p>")));
            case.expected.assert_notices(&banners(&html));
            let page = json!(api_reads::seats::read(&*case.view, case.id, case.code).unwrap());
            assert_head(&page, &case.expected);
        }
        Outlet::Anomalies => case.expected.assert_notices(&banners(&case.html("/janggal").unwrap())),
        Outlet::Results => {
            let page = json!(results::read(&*case.view, outlet, &case.contest(), case.code).unwrap());
            assert_results(&page, &case.expected);
            for (code, child) in &case.expected.children {
                let rows = page["children"].as_array().unwrap();
                assert_numbers(rows.iter().find(|row| row["code"] == **code).unwrap(), child);
            }
        }
        Outlet::Events => {
            let event = Event::of(&*case.view, &case.contest(), case.code).unwrap().unwrap();
            let data = str::from_utf8(&event.bytes).unwrap().split_once("data: ").unwrap().1;
            assert_results(&serde_json::from_str(data).unwrap(), &case.expected);
        }
        Outlet::Pdf => pdf(case),
        Outlet::Cdf => cdf(case),
        Outlet::StationList => station_lists(case),
        Outlet::SirekapRegion if case.id.as_str() == "pkwkp" => {
            sirekap(case, SirekapFile::HeadResults(case.id, case.code));
        }
        Outlet::SirekapRegion => sirekap(case, SirekapFile::Results(case.id, case.code)),
        Outlet::SirekapConstituency
            if case.code != RegionCode::NATION || !case.id.as_str().starts_with("pdpr") => {}
        Outlet::SirekapConstituency if case.id.as_str() == "pdpr" => {
            sirekap(case, SirekapFile::Council(case.id, case.code));
        }
        Outlet::SirekapConstituency => {
            if case.view.catalog().election_of(&case.id).is_some() {
                sirekap(case, SirekapFile::Constituency(case.id, case.code));
            }
        }
    }
}

impl Case {
    fn contest(&self) -> Arc<Contest> {
        elections::find(&*self.view, &self.id).unwrap().unwrap()
    }

    fn html(&self, prefix: &str) -> Option<String> {
        self.html_at(&format!("{prefix}/{}/{}", self.id, self.code))
    }

    pub(super) fn html_at(&self, path: &str) -> Option<String> {
        let target = Target::parse(path).unwrap();
        let page = render(&*self.view, target, Conditions::quiet(0)).unwrap()?;
        Some(String::from_utf8(page.body.to_vec()).unwrap())
    }

    fn file(&self, format: Format) -> Vec<u8> {
        export(Arc::clone(&self.view), Order { contest: self.id, region: self.code, format, packed: false })
    }
}

/// The text of a page's notices.
fn banners(html: &str) -> String {
    let starts = ["role=\"region\" aria-label=\"Demo\">", "<p class=\"banner"];
    let banners = starts.into_iter().flat_map(|start| html.split(start).skip(1));
    let banners = banners.map(|rest| rest.split("</").next().unwrap());
    banners.filter(|banner| !banner.contains("Perkiraan ini")).collect::<Vec<_>>().join(" ")
}

fn page(case: &Case) {
    let (html, expected) = (case.html("").unwrap(), &case.expected);
    expected.assert_headline(&text(&html));
    expected.assert_notices(&banners(&html));
    votes::page(&html, expected);
    votes::stations(case);
    let progress = text(part(&html, "aria-label=\"Progres\"", "</section>"));
    expected.assert_has(&progress, &format!("{} {} TPS masuk", expected.progress(), expected.fraction()));
    assert_eq!(progress.contains(&format!(" {} ditahan", expected.held)), expected.held > 0, "{progress}");
    for (name, key) in FIGURES {
        expected.assert_figure(key, &text(part(&html, &format!("<dt>{name}</dt>"), "</dd>")));
    }
    let preview = part(&html, "og:description\" content=\"", "\"");
    expected.assert_progress(preview);
    expected.assert_notices(preview);
    expected.assert_leading_share(preview, ": ");
    for (code, child) in &expected.children {
        let row = text(part(part(&html, "id=\"baris\"", "</tbody>"), &format!("/{code}\""), "</tr>"));
        let tick = if child.counted() == child.stations { " \u{2713}" } else { "" };
        let share = if child.stations > 0 { format!("{}{tick} ", child.progress()) } else { String::new() };
        let held = if child.held > 0 { format!(" {} ditahan", child.held) } else { String::new() };
        child.assert_has(&row, &format!("{share}{}{held}", child.fraction()));
        if html.contains("id=\"petak\"") {
            let tile = part(part(&html, "id=\"petak\"", "</div>"), &format!("/{code}\""), "</title>");
            child.assert_has(tile, &child.with_held(&child.fraction()));
            if let [(number, _)] = child.leaders()[..] {
                child.assert_has(tile, &format!("nomor {number} unggul"));
            }
        }
    }
}

fn trends(case: &Case) {
    let Some(contest) = crate::trend::find(&*case.view, (case.id, case.code)).unwrap() else { return };
    let (trends, expected) = (Trends::default(), &case.expected);
    trends.advance(&*case.view).unwrap();
    let data = json!(trends.read(&*case.view, &contest, case.code).unwrap());
    assert_notices(&data["as_of"]["notices"], expected);
    let page = trend::render(&*case.view, &trends, &contest, case.code, Conditions::quiet(0));
    let html = page.unwrap().unwrap().render().unwrap();
    expected.assert_progress(&text(part(&html, "class=\"as-of\"", "</p>")));
    expected.assert_headline(&text(&html));
    expected.assert_notices(&banners(&html));
}

#[track_caller]
fn assert_notices(notices: &Value, expected: &Expected) {
    let notices = notices.as_array().unwrap();
    let mut kinds: Vec<&str> = notices.iter().map(|notice| notice["kind"].as_str().unwrap()).collect();
    kinds.dedup();
    assert_eq!(kinds, expected.notices);
    expected
        .assert_notices(&notices.iter().map(|notice| notice["text"].as_str().unwrap()).collect::<String>());
}

fn assert_progress(progress: &Value, expected: &Expected) {
    let (counted, held) = (expected.counted(), expected.held);
    let shown = ["counted", "held", "reported", "missing"].map(|key| progress[key].as_u64());
    assert_eq!(
        shown,
        [counted, held, counted + held, expected.stations - counted - held].map(Some),
        "{progress}"
    );
}

fn assert_head(page: &Value, expected: &Expected) {
    assert_progress(&page["progress"], expected);
    assert_notices(&page["as_of"]["notices"], expected);
}

/// Checks the progress and the totals of a page or of one of its rows.
fn assert_numbers(row: &Value, expected: &Expected) {
    assert_progress(&row["progress"], expected);
    let totals = &row["totals"];
    for (_, key) in FIGURES {
        let forms = totals["forms"][key].as_u64().unwrap_or(expected.counted());
        assert_eq!((totals[key].as_u64().unwrap(), forms), expected.figure(key), "{key}: {row}");
    }
    let mut counted: Vec<u64> = Vec::new();
    // The options are in ballot order, and only a candidate on a party's list has a dash.
    for (id, votes) in totals.get("counted_votes").unwrap_or(&totals["votes"]).as_object().unwrap() {
        if !id.contains('-') {
            counted.push(0);
        }
        *counted.last_mut().unwrap() += votes.as_u64().unwrap();
    }
    assert_eq!(counted, expected.contestants.values().map(|one| one.votes).collect::<Vec<_>>(), "{row}");
}

fn assert_results(page: &Value, expected: &Expected) {
    assert_head(page, expected);
    assert_numbers(page, expected);
    for key in ["turnout", "invalid"] {
        let shown = ["part", "whole", "forms"].map(|name| page["shares"][key][name].as_u64().unwrap());
        assert_eq!(shown, expected.share(key, true), "{key}: {page}");
    }
}

fn pdf(case: &Case) {
    let (expected, (_, text)) = (&case.expected, pdf_text(&case.file(Format::Pdf)));
    votes::pdf(&text, expected);
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ") + " ";
    expected.assert_statement(&text);
    expected.assert_has(part(&text, "Dari ", "Halaman"), &expected.pdf_cells(expected.held > 0));
    let mut rows = part(part(&text, "Dari ", "Halaman"), "", "Jumlah").split("WILAYAH").skip(1);
    for (_, child) in &expected.children {
        let row = rows.next().unwrap();
        child.assert_has(row, &child.pdf_cells(expected.held > 0));
    }
}

fn cdf(case: &Case) {
    let (expected, report) =
        (&case.expected, serde_json::from_slice::<Value>(&case.file(Format::Cdf)).unwrap());
    expected.assert_statement(&format!("{} ", report["Notes"].as_str().unwrap()));
    assert_eq!(
        report["Status"] == "unofficial-complete",
        expected.stations > 0 && expected.counted() == expected.stations
    );
    assert_eq!(report["IsTest"] == true, expected.has("demo") || expected.has("rehearsal"));
    let children = expected.children.iter().map(|(code, child)| (code.clone(), child));
    for (code, unit) in children.chain([(case.code.to_string(), expected)]) {
        let find = |list: &Value, key: &str| {
            list.as_array()
                .unwrap()
                .iter()
                .find(|one| one[key] == format!("unit-{code}"))
                .cloned()
                .unwrap_or_default()
        };
        let complete = |key| {
            Some(unit.figure(key)).filter(|(_, forms)| *forms == unit.counted() && !unit.is_unknown(key))
        };
        let (total, rejected) =
            (complete("total").map(|(sum, _)| sum), complete("invalid").map(|(sum, _)| sum));
        let ballots = find(&report["Election"][0]["BallotCounts"], "GpUnitId");
        assert_eq!([ballots["BallotsCast"].as_u64(), ballots["BallotsRejected"].as_u64()], [total, rejected]);
        let (shown, [voted, registered, forms]) =
            (find(&report["GpUnit"], "@id"), unit.share("turnout", false));
        let voters = (forms > 0 || unit.counted() + unit.held == 0).then_some((voted, registered));
        assert_eq!(
            shown["VotersParticipated"].as_u64().zip(shown["VotersRegistered"].as_u64()),
            voters,
            "{shown}"
        );
    }
}

/// The XML of a workbook's sheet.
fn worksheet(bytes: Vec<u8>) -> String {
    let (mut archive, mut xml) = (zip::ZipArchive::new(std::io::Cursor::new(bytes)).unwrap(), String::new());
    archive.by_name("xl/worksheets/sheet1.xml").unwrap().read_to_string(&mut xml).unwrap();
    xml
}

fn station_lists(case: &Case) {
    let expected = &case.expected;
    assert_head(&serde_json::from_slice(&case.file(Format::Json)).unwrap(), expected);
    let workbook = worksheet(case.file(Format::PeopleXlsx));
    votes::workbook(&workbook, expected);
    let workbook = text(&workbook);
    expected.assert_progress(&workbook);
    expected.assert_notices(&workbook);
    let [programs, people] =
        [Format::Csv, Format::PeopleCsv].map(|format| String::from_utf8(case.file(format)).unwrap());
    let count = |state: &str| u64::try_from(programs.matches(state).count()).unwrap();
    let missing = expected.stations - expected.counted() - expected.held;
    assert_eq!(
        [count("\n") - 1, count(",held,"), count(",absent,")],
        [expected.stations, expected.held, missing]
    );
    votes::csv(&people, expected);
    people.lines().skip(1).for_each(|row| expected.assert_notices(row));
    for file in [programs, text(&worksheet(case.file(Format::Xlsx)))].iter().filter(|_| expected.stations > 0)
    {
        if ["closed", "disqualified", "dissolved"].iter().any(|kind| expected.has(kind)) {
            expected.assert_notices(file);
        }
        assert_eq!(
            [file.contains("Angka rekaan"), file.contains("rehearsal")],
            ["demo", "rehearsal"].map(|kind| expected.has(kind))
        );
    }
}

fn sirekap(case: &Case, file: SirekapFile) {
    let is_of_heads = matches!(file, SirekapFile::HeadResults(..));
    let (expected, mut file) = (&case.expected, file.read(&*case.view).unwrap().unwrap());
    // Unlike the election's pages, this file shows the votes of its contests: for the nation, once there is a form.
    if is_of_heads {
        let is_shown = case.code != RegionCode::NATION || expected.counted() + expected.held > 0;
        let notices = file.get_mut("notices").and_then(Value::as_array_mut);
        let partial = notices.map_or(0, |all| all.extract_if(.., |one| one["kind"] == "partial").count());
        assert_eq!(partial, usize::from(is_shown && expected.has_partial_contest), "{file}");
    }
    assert_eq!(file["progres"], json!({"total": expected.stations, "progres": expected.counted()}));
    for (code, child) in &expected.children {
        let Some(percent) = file["table"][code].get("persen") else { continue };
        let hundredths = (child.counted() * 10_000).checked_div(child.stations).unwrap_or(0);
        let shown = format!("{:.2}", percent.as_f64().unwrap());
        assert_eq!(shown, format!("{}.{:02}", hundredths / 100, hundredths % 100), "{file}");
    }
    assert_eq!(file["demo"].is_string(), expected.has("demo"));
    if expected.notices.iter().any(|kind| !["unofficial", "demo"].contains(kind)) {
        assert_notices(&file["notices"], expected);
    }
    if let Some(chart) = file["chart"].as_object() {
        let votes: u64 =
            chart.iter().filter(|(key, _)| *key != "persen").filter_map(|(_, votes)| votes.as_u64()).sum();
        assert_eq!(votes, expected.contestants.values().map(|one| one.on_forms).sum::<u64>(), "{file}");
    }
}

/// Checks the sheet from which the kiosk draws its screen and its slip.
pub(super) fn kiosk(sheet: &Value, expected: &Expected) {
    let progress = |counted: &Value, of: &Expected| {
        let held = if of.held > 0 { json!(format!("{} ditahan", of.held)) } else { json!(false) };
        let shown = json!([counted["share"]["text"], counted["text"], counted["held"]]);
        assert_eq!(shown, json!([of.progress(), of.fraction(), held]));
    };
    progress(&sheet["counted"], expected);
    for (code, child) in &expected.children {
        progress(
            &sheet["children"].as_array().unwrap().iter().find(|row| row["code"] == **code).unwrap()["counted"],
            child,
        );
    }
    // The banner that the result is not official is part of every screen.
    expected.assert_notices(&format!("bukan hasil resmi {} {}", sheet["contestName"], sheet["notices"]));
    for ((name, key), shown) in FIGURES.into_iter().zip(sheet["sums"].as_array().unwrap()) {
        let figure = match expected.figure(key) {
            _ if expected.is_unknown(key) => json!([name, "\u{2013}"]),
            (sum, forms) if forms < expected.counted() => {
                json!([name, grouped(sum), format!("dari {forms} formulir")])
            }
            (sum, _) => json!([name, grouped(sum)]),
        };
        assert_eq!(*shown, figure);
    }
}
