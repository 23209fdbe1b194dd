//! Crawls the whole region tree through every link.
//!
//! Invariant: every page adds up at any time. At one version, a region has the same numbers on its own page and in its
//! parent's row, at every node. No link is broken.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kit::country::{CONTEST, stations};
use kit::form;
use serde_json::Value;
use tests::client::Officer;
use tests::cluster::Cluster;
use tests::wait;

use super::sheet::{Sheet, Versions};
use super::{counted, form_of};

/// Number of regions in the register: the nation, provinces, regencies, districts and villages.
const REGIONS: usize = 1 + 2 + 3 + 4 + 6;

/// The links of a page that stay on this site.
fn links(html: &str) -> Vec<String> {
    let named = ["href=\"", "src=\""].into_iter().flat_map(|start| html.split(start).skip(1));
    let named = named.filter_map(|rest| rest.split('"').next());
    let own = named.filter(|address| address.starts_with('/') && !address.starts_with("//"));
    own.map(|address| {
        address.split('#').next().unwrap_or_default().replace("&amp;", "&").replace("&#38;", "&")
    })
    .collect()
}

#[derive(Default)]
struct CrawlResult {
    seen: BTreeSet<String>,
    pages: BTreeMap<String, Sheet>,
    data: BTreeMap<String, Sheet>,
}

async fn crawl(cluster: &Cluster) -> CrawlResult {
    let mut found = CrawlResult::default();
    let mut waiting = VecDeque::from([("/".to_owned(), String::new())]);
    while let Some((address, named_by)) = waiting.pop_front() {
        if !found.seen.insert(address.clone()) {
            continue;
        }
        let answer = cluster.public(found.seen.len() % cluster.nodes().len(), &address).await;
        assert_eq!(answer.status, 200, "{address}, which {named_by} leads to: {answer:?}");
        if address.starts_with("/api/v1/results/") {
            let sheet = Sheet::of_data(&answer.json());
            found.data.insert(sheet.own.code.clone(), sheet);
        } else if answer.header("content-type").starts_with("text/html") {
            waiting.extend(links(&answer.text).into_iter().map(|link| (link, address.clone())));
            if let Some(sheet) = Sheet::of_page(&answer.text) {
                found.pages.insert(sheet.own.code.clone(), sheet);
            }
        }
    }
    found
}

#[tokio::test]
async fn every_link_resolves_and_all_pages_add_up() {
    let (cluster, _) = counted().await;
    // Wait until all nodes have the signed transparency log, because the crawl may read a proof link at one node and
    // fetch the proof from another.
    cluster.signed_by_all(60).await;
    let CrawlResult { seen, pages, data } = crawl(&cluster).await;
    assert_eq!((pages.len(), data.len()), (REGIONS, REGIONS), "{seen:?}");
    for station in stations() {
        assert!(seen.contains(&format!("/tps/{station}/{CONTEST}")), "{station} is not reached");
    }
    for path in ["/cari", "/tentang", "/docs", "/status", "/kios", "/openapi.json", "/janggal/ppwp/0"] {
        assert!(seen.contains(path), "{path} is not reached");
    }
    let mut versions = Versions::default();
    for (code, sheet) in &data {
        sheet.adds_up(code);
        versions.note(sheet);
        let page = &pages[code];
        page.adds_up(code);
        assert_eq!((page.version, &page.own.numbers), (sheet.version, &sheet.as_on_the_page()), "{code}");
        let codes = |sheet: &Sheet| sheet.rows.iter().map(|row| row.code.clone()).collect::<Vec<_>>();
        assert_eq!(codes(page), codes(sheet), "{code}");
    }
    assert_eq!(versions.again, REGIONS - 1, "without writes, every row has the version of its own page");
    assert_eq!(data["0"].own.numbers[9], 60, "forms that are in: {:?}", data["0"]);
}

/// Reports the remaining stations one by one.
async fn write(officer: &Officer, has_read: &Cell<bool>, done: &Cell<bool>) {
    for (place, station) in (100..).zip(stations()) {
        // Nodes give writes priority over reads, so the writes could end before `read` completes a round. Pause halfway
        // until it has completed one.
        if place == 220 {
            wait::until_true("a round of reads", async || has_read.get()).await;
        }
        if station[10..].parse::<u32>().unwrap() > super::REPORTED {
            officer.put(&station, 0, &form::body(&form_of(place))).await.expect_status(201);
        }
    }
    done.set(true);
}

/// Reads every region as HTML and JSON, in rounds that rotate through the nodes, until the writes end. Returns the
/// number of rounds and the versions seen.
async fn read(
    cluster: &Cluster,
    codes: &[String],
    has_read: &Cell<bool>,
    done: &Cell<bool>,
) -> (usize, Versions) {
    let (mut rounds, mut versions) = (0, Versions::default());
    loop {
        let last = done.get();
        for (place, code) in codes.iter().enumerate() {
            let node = (place + rounds) % cluster.nodes().len();
            let page = cluster.public(node, &format!("/{CONTEST}/{code}")).await.expect_status(200);
            Sheet::of_page(&page.text).expect("a sheet").adds_up(code);
            let data: Value = cluster
                .public(node, &format!("/api/v1/results/{CONTEST}/{code}"))
                .await
                .expect_status(200)
                .json();
            let sheet = Sheet::of_data(&data);
            sheet.adds_up(code);
            versions.note(&sheet);
        }
        rounds += 1;
        has_read.set(true);
        if last {
            return (rounds, versions);
        }
    }
}

#[tokio::test]
async fn every_page_adds_up_while_forms_arrive() {
    let (cluster, officer) = counted().await;
    let codes: BTreeSet<String> =
        stations().iter().flat_map(|code| [2, 4, 6, 10].map(|digits| code[..digits].to_owned())).collect();
    let codes: Vec<String> = std::iter::once("0".to_owned()).chain(codes).collect();
    assert_eq!(codes.len(), REGIONS);
    let (has_read, done) = (Cell::new(false), Cell::new(false));
    let ((), (rounds, versions)) =
        tokio::join!(write(&officer, &has_read, &done), read(&cluster, &codes, &has_read, &done));
    assert!(rounds > 2 && versions.again > 0, "{rounds} rounds during the writes are too few");
}
