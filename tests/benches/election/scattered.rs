//! Sends forms to random villages after the count has finished. No two forms share both contest and village, so each
//! form forces the node to recompute one village in the signed totals.

use std::cell::RefCell;
use std::time::SystemTime;

use futures_util::{StreamExt as _, stream};
use reqwest::Method;
use serde_json::{Value, json};
use tests::client::{Officer, send};
use uuid::Uuid;

use crate::Arguments;
use crate::demo::{SAMPLE_INTERVAL, text};
use crate::load::{Sample, drive_at_rate, number};
use crate::site::{READERS, Site};

const BALLOTS: usize = 5;
const STATIONS_PER_CALL: usize = 1_000;

#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Kind {
    /// Each village gets a new station. The new station reports the same forms as the village's first station.
    FirstForms,
    /// Each village's first station sends its forms again as corrections.
    Corrections,
}

pub(super) struct Write {
    /// `CONTEST/STATION`.
    pub(super) path: String,
    revision: u64,
    body: String,
}

/// Builds one write for each form of the village's first station. Returns a definition for a new station in the
/// village, together with the writes.
async fn of_village(site: &Site<'_>, stations: &[String], kind: Kind) -> (Value, Vec<Write>) {
    let first = &stations[0];
    let mut codes = (first.parse::<u64>().expect("a code")..u64::MAX).map(|code| format!("{code:013}"));
    let added = codes.find(|code| !stations.contains(code)).expect("a free number");
    let (station, mut writes) = (site.json(&format!("/api/v1/stations/{first}")).await, Vec::new());
    for contest in station["contests"].as_array().into_iter().flatten().map(text) {
        let page = site.json(&format!("/api/v1/stations/{first}/{contest}")).await;
        let flags = page["flags"].as_array().into_iter().flatten();
        let confirm: Vec<_> =
            flags.filter(|flag| flag["severity"] == "confirm").map(|flag| &flag["rule"]).collect();
        let body = json!({"form": page["form"], "confirm": confirm, "reason": "sesuai formulir", "attachments": [], "observed_at": null});
        let Some(revision) = page["revision"].as_u64().filter(|revision| *revision > 0) else { continue };
        let (code, revision) = if kind == Kind::FirstForms { (&added, 0) } else { (first, revision) };
        writes.push(Write { path: format!("{contest}/{code}"), revision, body: body.to_string() });
    }
    (json!({"code": added, "kind": station["kind"], "registered": station["registered"]}), writes)
}

/// Returns at least `count` writes in random order. Creates any new stations that the writes need.
pub(super) async fn prepare(site: &Site<'_>, admin: &Officer, kind: Kind, count: usize) -> Vec<Write> {
    let mut places = vec!["0".to_owned()];
    for _ in ["provinces", "regencies", "districts", "villages"] {
        places = site.below(places).await.concat();
    }
    places.sort_by_cached_key(|_| Uuid::new_v4());
    // Pick enough villages even if each has only `BALLOTS - 1` forms: Jakarta and stations abroad have fewer ballots.
    places.truncate(count / (BALLOTS - 1));
    let villages = site.below(places).await;
    let read = villages.iter().map(|stations| of_village(site, stations, kind));
    let (stations, writes): (Vec<_>, Vec<_>) = stream::iter(read).buffer_unordered(READERS).unzip().await;
    for stations in stations.chunks(STATIONS_PER_CALL).filter(|_| kind == Kind::FirstForms) {
        admin.post("/api/v1/master/regions", &json!({"stations": stations})).await.expect_status(200);
    }
    let mut writes: Vec<Write> = writes.into_iter().flatten().collect();
    writes.sort_by_cached_key(|_| Uuid::new_v4());
    assert!(writes.len() >= count, "{} forms are too few for this rate and duration", writes.len());
    writes
}

async fn put(officer: &Officer, Write { path, revision, body }: &Write) -> Result<u32, String> {
    let (condition, value, status) = if *revision == 0 {
        ("If-None-Match", "*".to_owned(), 201)
    } else {
        ("If-Match", format!("\"{revision}\""), 200)
    };
    let request = officer
        .request(Method::PUT, &format!("/api/v1/tallies/{path}"))
        .header("Idempotency-Key", Uuid::new_v4().to_string())
        .header(condition, value)
        .header("Content-Type", "application/json");
    let answer = send(request.body(body.clone())).await?;
    if answer.status == status { Ok(1) } else { Err(format!("{} {}", answer.status, answer.text)) }
}

/// Sends the forms on schedule, and samples the age of the signed vote totals meanwhile. Returns the forms' latencies
/// and the highest sampled age, in seconds.
pub(super) async fn send_all(
    officers: &[Officer],
    site: &Site<'_>,
    forms: &[Write],
    arguments: &Arguments,
) -> (Sample, f64) {
    let now_ms =
        || u64::try_from(SystemTime::UNIX_EPOCH.elapsed().expect("a clock").as_millis()).expect("a clock");
    let began_ms = now_ms();
    let sending = drive_at_rate(officers, arguments.forms, arguments.duration, async |officer, number| {
        put(officer, &forms[number]).await
    });
    let age_ms = RefCell::new(0);
    let sampling = async {
        loop {
            // Measure the age of the signed totals from the start of the run at the earliest. Totals that were signed
            // before the run were still up to date when it began.
            let time = site.totals_time().await.unwrap_or(0).max(began_ms);
            age_ms.replace_with(|age_ms| now_ms().saturating_sub(time).max(*age_ms));
            tokio::time::sleep(SAMPLE_INTERVAL).await;
        }
    };
    let sample = tokio::select! {
        sample = sending => sample,
        never = sampling => never,
    };
    (sample, number(age_ms.take()) / 1_000.0)
}
