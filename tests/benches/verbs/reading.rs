//! Times downloads, first views of pages, the back office and the change feed.

use kit::country::CONTEST;
use reqwest::{Method, RequestBuilder};
use serde_json::Value;
use tests::client::send;

use super::run::{Run, Timings};
use crate::load::percentile_ms;

pub(super) const NATIONAL_CSV: &str = "export ppwp/0.csv";
const FORMATS: [&str; 6] = ["people.csv", "xlsx", "json", "stations.csv", "pdf", "cdf.json"];
/// The number of places whose pages are timed.
const PLACES: usize = 50;

/// Paths of the public listener. `{village}` and `{station}` stand for each of the places.
const PUBLIC: [&str; 16] = [
    "/ppwp/{village}",
    "/tps/{station}/ppwp",
    "/gambar/ppwp/{village}.png",
    "/janggal/ppwp/{province}",
    "/cari?q={village}",
    "/cari?q=sukamjau+tps+5",
    "/log/receipts/ppwp/{station}/1",
    "/log/totals/ppwp/{station}",
    "/api/v1/results/ppwp/{village}",
    "/api/v1/regions/{village}",
    "/api/v1/stations/{station}/ppwp",
    "/api/v1/anomalies/ppwp/{province}",
    "/api/v1/trend/ppwp/{province}",
    "/api/v1/catalog/{village}",
    "/api/v1/exports/ppwp/{village}.xlsx",
    "/api/v1/contests",
];
const BACK_OFFICE: [&str; 12] = [
    "/meja/",
    "/meja/formulir?pemilihan=ppwp&wilayah={province}",
    "/meja/formulir?pemilihan=ppwp&wilayah=0&berkas=csv",
    "/meja/formulir?pemilihan=ppwp&wilayah=0&berkas=xlsx",
    "/meja/formulir/ppwp/{station}",
    "/meja/rekap?pemilihan=ppwp&wilayah={province}",
    "/meja/rekap?pemilihan=ppwp&wilayah=0&berkas=pdf",
    "/meja/laporan",
    "/meja/akun",
    "/meja/catatan",
    "/meja/perawatan",
    "/api/v1/readiness",
];

pub(super) async fn all(run: &Run, ballots: &[&str], timings: &mut Timings) {
    let lists = ballots.iter().map(|ballot| format!("{ballot}/0.csv"));
    for file in lists.chain(FORMATS.map(|format| format!("{CONTEST}/0.{format}"))) {
        let what = format!("export {file}");
        if timings.wants(&what) {
            let download = run.download(run.get(&format!("/api/v1/exports/{file}")), None);
            if let Some(seconds) = timings.time(&what, download).await {
                timings.add(&format!("{what}, until it begins"), "ms", seconds * 1_000.0);
            }
        }
    }
    if timings.wants("views") {
        let (stations, admin) = (stations(run).await, run.admin().await);
        for path in PUBLIC {
            first_views(run, path, &stations, |path| run.get(path), timings).await;
        }
        let probe = admin.request(Method::GET, "/").build().expect("a request");
        let token = probe.headers()["authorization"].to_str().expect("a token is text");
        let cookie = token.replace("Bearer ", "__Host-rakit=");
        for path in BACK_OFFICE {
            let request = |path: &str| admin.request(Method::GET, path).header("cookie", &cookie);
            first_views(run, path, &stations, request, timings).await;
        }
    }
    timings.time_if_wanted("the whole change feed", feed(run)).await;
}

/// Stations that have a form, from all over the change feed.
async fn stations(run: &Run) -> Vec<String> {
    let index = run.site(0).json("/api/v1/status").await["index"].as_u64().expect("an index");
    let mut stations = Vec::new();
    for after in (0..index).step_by(usize::try_from(index).expect("an index").div_ceil(PLACES)) {
        let page = run.site(0).json(&format!("/api/v1/changes?after={after}&limit=500")).await;
        let change =
            page["changes"].as_array().into_iter().flatten().find(|change| change["contest"] == CONTEST);
        stations.extend(change.and_then(|change| change["station"].as_str()).map(str::to_owned));
    }
    stations
}

/// Requests a path once for each place, and records the median and the longest time.
async fn first_views(
    run: &Run,
    pattern: &str,
    stations: &[String],
    request: impl Fn(&str) -> RequestBuilder,
    timings: &mut Timings,
) {
    let path = |station: &String| {
        let path = pattern.replace("{province}", &station[..2]).replace("{village}", &station[..10]);
        path.replace("{station}", station)
    };
    let mut micros = Vec::new();
    for path in stations.iter().map(path).collect::<std::collections::BTreeSet<_>>() {
        let began = std::time::Instant::now();
        if timings.checked(&path, run.download(request(&path), None).await).is_none() {
            return;
        }
        micros.push(u32::try_from(began.elapsed().as_micros()).unwrap_or(u32::MAX));
    }
    timings.add(&format!("views of {pattern}, median"), "ms", percentile_ms(&micros, 0.5));
    if micros.len() > 1 {
        timings.add(&format!("views of {pattern}, longest"), "ms", percentile_ms(&micros, 1.0));
    }
}

async fn feed(run: &Run) -> Result<(), String> {
    #[derive(serde::Deserialize)]
    struct Page {
        changes: Vec<serde::de::IgnoredAny>,
        next_after: Value,
    }
    let mut after = Value::from(0);
    loop {
        let answer = send(run.get(&format!("/api/v1/changes?after={after}&limit=1000"))).await?;
        let page: Page = serde_json::from_str(&answer.text).map_err(|_| answer.text.clone())?;
        if page.changes.is_empty() {
            return Ok(());
        }
        after = page.next_after;
    }
}
