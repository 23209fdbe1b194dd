//! Search finds villages whose names are mistyped.
//!
//! Invariant: all 83,763 shipped villages are loaded. A seeded generator picks 10,000 names and adds one typo to each:
//! an insertion, deletion, substitution or swap.
//!
//! Each name is searched twice. In a search for the name alone, any region with the correct name counts as a hit. In a
//! search that adds the district and regency, only the village itself counts.

use std::collections::BTreeMap;

use tests::cluster::Cluster;
use tests::random::Random;
use tests::regions::{self, ShippedRegion};
use tests::wait;

const VILLAGES: usize = 10_000;
const SEED: u64 = 20_240_214;
/// A search is a hit only if the expected region is among the top `FIRST` results.
const FIRST: usize = 5;
/// Minimum percentage of searches that must find the expected region.
const FOUND_MIN: usize = 95;
/// Concurrent clients.
const ASKERS: usize = 4;

fn letter(random: &mut Random) -> char {
    char::from(*random.pick(b"abcdefghijklmnopqrstuvwxyz"))
}

/// The name with one error in one of its letters.
fn mistyped(random: &mut Random, name: &str) -> String {
    let letters: Vec<char> = name.chars().collect();
    let places: Vec<usize> = (0..letters.len()).filter(|place| letters[*place].is_alphabetic()).collect();
    loop {
        let (mut typed, place) = (letters.clone(), places[random.below(places.len())]);
        match random.below(4) {
            0 => typed.insert(place, letter(random)),
            1 => drop(typed.remove(place)),
            2 => typed[place] = letter(random),
            _ => {
                if places.contains(&(place + 1)) {
                    typed.swap(place, place + 1);
                }
            }
        }
        let typed: String = typed.into_iter().collect();
        if plain(&typed) != plain(name) && !plain(&typed).is_empty() {
            return typed;
        }
    }
}

/// Reduces a name to letters and digits for comparison.
fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase()).collect()
}

struct SearchCase {
    text: String,
    right: ExpectedHit,
}

enum ExpectedHit {
    Name(String),
    Code(String),
}

async fn answered(cluster: &Cluster, asked: &SearchCase) -> bool {
    let url = format!("{}/api/v1/search", cluster.nodes()[0].public);
    let query = [("q", asked.text.as_str()), ("limit", "5")];
    let url = reqwest::Url::parse_with_params(&url, query).expect("an address");
    let answer =
        tests::client::send(cluster.http().get(url)).await.expect("an answer").expect_status(200).json();
    let found = answer["results"].as_array().expect("a list");
    assert!(found.len() <= FIRST, "{answer}");
    found.iter().any(|found| match &asked.right {
        ExpectedHit::Name(name) => plain(found["name"].as_str().expect("a name")) == *name,
        ExpectedHit::Code(code) => found["code"] == code.as_str(),
    })
}

/// Returns the number of hits and the mean latency in microseconds.
async fn found(cluster: &Cluster, questions: &[SearchCase]) -> (usize, u128) {
    let started = tokio::time::Instant::now();
    let ask = |mine: usize| async move {
        let mut right = 0;
        for asked in questions.iter().skip(mine).step_by(ASKERS) {
            right += usize::from(answered(cluster, asked).await);
        }
        right
    };
    let (a, b, c, d) = tokio::join!(ask(0), ask(1), ask(2), ask(3));
    let count = u128::try_from(questions.len()).expect("a number");
    (a + b + c + d, started.elapsed().as_micros() / count)
}

/// Builds two lists of searches: by village name alone, and by name with district and regency.
fn questions(regions: &[ShippedRegion]) -> [Vec<SearchCase>; 2] {
    let names: BTreeMap<&str, &str> =
        regions.iter().map(|region| (region.code.as_str(), region.name.as_str())).collect();
    let villages: Vec<&ShippedRegion> = regions.iter().filter(|region| region.code.len() == 10).collect();
    let mut chance = Random(SEED);
    let mut asked = [Vec::new(), Vec::new()];
    for _ in 0..VILLAGES {
        let village = villages[chance.below(villages.len())];
        let typed = mistyped(&mut chance, &village.name);
        let (district, regency) = (names[&village.code[..6]], names[&village.code[..4]]);
        asked[1].push(SearchCase {
            text: format!("{typed} {district} {regency}"),
            right: ExpectedHit::Code(village.code.clone()),
        });
        asked[0].push(SearchCase { text: typed, right: ExpectedHit::Name(plain(&village.name)) });
    }
    asked
}

#[tokio::test]
async fn search_ranks_a_misspelt_village_in_the_top_five() {
    let cluster = Cluster::single().await;
    let regions = regions::shipped();
    let defined = serde_json::json!({"contests": regions::contest()["contests"]});
    cluster.load_tables(&regions::table(&regions, |_| 0), &defined).await;
    let last = regions.last().expect("a region");
    // Searches get 503 until the background task has built the index.
    let path = format!("/api/v1/search?q={}", last.name.replace(' ', "+"));
    wait::until("the names of all regions", async || {
        let answer = cluster.public(0, &path).await.json();
        answer["results"].as_array()?.iter().any(|found| found["code"] == last.code.as_str()).then_some(())
    })
    .await;
    let by_code = SearchCase { text: last.code.clone(), right: ExpectedHit::Code(last.code.clone()) };
    assert!(answered(&cluster, &by_code).await);
    for (kind, questions) in ["by name", "with district and regency"].into_iter().zip(questions(&regions)) {
        let (right, microseconds) = found(&cluster, &questions).await;
        eprintln!(
            "MEASURED: {kind}, {right} of {VILLAGES} found, {microseconds} us a query with {ASKERS} askers"
        );
        assert!(right * 100 >= VILLAGES * FOUND_MIN, "{kind}: only {right} of {VILLAGES} were found");
    }
}
