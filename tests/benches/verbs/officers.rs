//! Measures how long officers wait for their receipts during bulk work.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use kit::country::CONTEST;
use kit::form;
use reqwest::Method;
use tests::client::{Officer, send};
use uuid::Uuid;

use super::run::{Run, Timings};
use crate::load::{Sample, percentile_ms};

pub(super) const NAME: &str = "officers' p99";
const FORMS_PER_SECOND: u32 = 100;
/// The number of forms that may wait at once.
const OFFICERS: usize = 50;
const QUIET_TIME: Duration = Duration::from_secs(5);

async fn put(officer: &Officer, station: &str) -> Result<u32, String> {
    let number: u32 = station[10..].parse().expect("a station's number");
    let request = officer
        .request(Method::PUT, &format!("/api/v1/tallies/single/{station}"))
        .header("Idempotency-Key", Uuid::new_v4().to_string())
        .header("If-None-Match", "*");
    let answer = send(request.json(&form::body(&form::of_votes([100 + number, 60, 20], 4)))).await?;
    if answer.status == 201 { Ok(1) } else { Err(format!("{} {}", answer.status, answer.text)) }
}

/// `import` are the words of an import. Latency counts from a form's due time.
pub(super) async fn beside_bulk_work(run: &Run, stations: &[String], import: &str, timings: &mut Timings) {
    let (admin, stations) = (run.admin().await, RefCell::new(stations.iter()));
    for during in ["no bulk work", "an import", "an export", "a backup"] {
        run.quiet().await;
        let (began, taken, has_ended) = (Instant::now(), Cell::new(0), Cell::new(false));
        let work = async {
            let outcome = match during {
                "an import" => run.verb(import).await.map(drop),
                "an export" => {
                    run.download(run.get(&format!("/api/v1/exports/{CONTEST}/0.csv")), None).await.map(drop)
                }
                "a backup" => run.verb("backup busy-backups").await.map(drop),
                _ => {
                    tokio::time::sleep(QUIET_TIME).await;
                    Ok(())
                }
            };
            has_ended.set(true);
            outcome
        };
        let write = async |_| {
            let mut sample = Sample::default();
            loop {
                let due = began + Duration::from_secs(1) * taken.replace(taken.get() + 1) / FORMS_PER_SECOND;
                tokio::time::sleep_until(due.into()).await;
                let next = (!has_ended.get()).then(|| stations.borrow_mut().next()).flatten();
                let Some(station) = next else { return sample };
                sample.add(due, put(&admin, station).await);
            }
        };
        let (outcome, parts) = tokio::join!(work, join_all((0..OFFICERS).map(write)));
        let (sample, what) = (Sample::joined(parts, began), format!("{NAME} during {during}"));
        let forms = sample.reason.map_or(Ok(()), |why| Err(format!("{} forms: {why}", sample.failures)));
        if timings.checked(&what, outcome.and(forms)).is_some() && !sample.micros.is_empty() {
            timings.add(&what, "ms", percentile_ms(&sample.micros, 0.99));
        }
    }
}
