//! `rakit bench cluster`: measures throughput and latency of a running cluster.
//!
//! Invariant: the benchmark cannot change election results. Each write has an `If-Match` revision that no form ever
//! reaches. The write takes the full path (queue, leader, log, a majority's disks) and is refused when applied.

use std::sync::Arc;
use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::contests::{Contest, Contests};
use api_contract::dto::form::{Ballots, Form, People, Turnout, Votes};
use api_contract::dto::regions::{RegionChild, RegionPage};
use api_contract::dto::submission::TallyBody;
use http::Method;
use node_client::client::{CallError, Client};
use node_client::connection::Connection;
use node_client::operator::block_on;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use tally::units;
use tokio::task::JoinSet;
use tokio::time::Instant;
use uuid::Uuid;

use super::times::Times;

/// A call fails when no node has answered for this long.
const PATIENCE: Duration = Duration::from_secs(30);
/// Number of region levels from the nation to a village.
const LEVELS: usize = 5;

#[derive(Debug, clap::Args)]
pub(in crate::cli) struct Arguments {
    #[command(flatten)]
    connection: Connection,
    /// Seconds to measure writes, and as many for reads
    /// | Lama mengukur tulisan dalam detik, dan sama lama untuk bacaan
    #[arg(long, value_name = "S", default_value_t = 10, value_parser = clap::value_parser!(u16).range(1..=3_600))]
    seconds: u16,
    /// Clients at once, spread over the nodes
    /// | Jumlah klien sekaligus, terbagi ke semua simpul
    #[arg(long, value_name = "N", default_value_t = 32, value_parser = clap::value_parser!(u16).range(1..=1_024))]
    clients: u16,
    /// Do not ask for confirmation
    /// | Tidak meminta konfirmasi
    #[arg(long)]
    yes: bool,
}

/// The request that is benchmarked.
enum Kind {
    Write { path: String, body: Box<TallyBody> },
    Read { path: String },
}

#[derive(Default)]
struct BenchMeasurement {
    times: Times,
    failed: u64,
    /// Message of the last failure.
    why: Option<String>,
}

/// Exits 3 when a call failed.
pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    output.confirm(
        arguments.yes,
        &text!(
            "Petugas yang sedang bekerja akan menunggu lebih lama selama pengukuran. Lanjutkan?",
            "Officers who are at work will wait longer meanwhile. Go on?"
        ),
    )?;
    block_on(async {
        let clients = arguments.connection.officer_at_each(PATIENCE)?;
        let clients: Vec<Arc<Client>> = clients.into_iter().map(Arc::new).collect();
        let first = clients.first().ok_or_else(|| Failure::usage("--officer"))?;
        let (contest, station) = target(first).await?;
        let path = format!("/api/v1/tallies/{}/{station}", contest.id);
        let form = Kind::Write { path, body: Box::new(body(&contest)) };
        let path = format!("/api/v1/results/{}/{}?consistency=linearizable", contest.id, contest.region);
        let writes = measure(arguments, &clients, form).await;
        let reads = measure(arguments, &clients, Kind::Read { path }).await;
        let seconds = u64::from(arguments.seconds);
        output.answer(&json!({"writes": writes.json(seconds), "reads": reads.json(seconds)}), || {
            let (wrote, read) = (writes.text(seconds), reads.text(seconds));
            text!(
                "tulis (ditolak setelah tersimpan di mayoritas): {wrote}\nbaca linearizable: {read}",
                "writes (refused once a majority had them on disk): {wrote}\nlinearizable reads: {read}"
            )
        });
        let failed = writes.failed + reads.failed;
        if failed == 0 {
            return Ok(());
        }
        let why = writes.why.or(reads.why).unwrap_or_default();
        Err(Failure::unhealthy(text!("gagal: {failed}; terakhir: {why}", "failed: {failed}; last: {why}")))
    })
}

impl BenchMeasurement {
    fn per_second(&self, seconds: u64) -> u64 {
        units::to_u64(self.times.count()) / seconds
    }

    fn json(&self, seconds: u64) -> Value {
        json!({"per_second": self.per_second(seconds), "failed": self.failed, "times": self.times.json()})
    }

    fn text(&self, seconds: u64) -> String {
        let (pace, times) = (self.per_second(seconds), self.times.text());
        text!("{pace} per detik; {times}", "{pace} a second; {times}")
    }
}

/// Finds a contest and a station that takes part in it.
async fn target(client: &Client) -> Result<(Contest, String), Failure> {
    let nothing = || {
        Failure::precondition(text!(
            "belum ada kontes dengan TPS; muat dulu dengan rakit import",
            "there is no contest with a station yet; load one with rakit import"
        ))
    };
    let contests = client.get::<Contests>("/api/v1/contests").await?.value.contests;
    let contest = contests.into_iter().next().ok_or_else(nothing)?;
    let mut code = contest.regions.first().cloned().ok_or_else(nothing)?;
    for _ in 0..LEVELS {
        let page = client.get::<RegionPage>(&format!("/api/v1/regions/{code}")).await?.value;
        // Skip regions that have no station.
        let child = page.children.into_iter().find(|child| match child {
            RegionChild::Station(_) => true,
            RegionChild::Region(region) => region.stations > 0,
        });
        match child.ok_or_else(nothing)? {
            RegionChild::Station(station) => return Ok((contest, station.code)),
            RegionChild::Region(region) => code = region.code,
        }
    }
    Err(nothing())
}

/// A form of typical size that passes every rule.
fn body(contest: &Contest) -> TallyBody {
    let of = |total: u32| People { male: total / 2, female: total.div_ceil(2), total };
    let (all, none) = (of(200), of(0));
    let counts = [200].into_iter().chain(std::iter::repeat(0));
    TallyBody {
        form: Form {
            registered: Some(of(250)),
            turnout: Some(Turnout { dpt: all, dptb: none, dpk: none, total: all }),
            registered_total: None,
            turnout_total: None,
            ballots: Some(Ballots { received: 255, used: 200, returned: 0, unused: 55 }),
            disabled: Some(none),
            votes: Votes(contest.options.iter().map(|option| option.id.clone()).zip(counts).collect()),
            valid: Some(200),
            invalid: Some(0),
            total: Some(200),
        },
        confirm: Vec::new(),
        reason: None,
        attachments: Vec::new(),
        observed_at: None,
        count_kind: None,
    }
}

async fn measure(arguments: &Arguments, clients: &[Arc<Client>], kind: Kind) -> BenchMeasurement {
    let (kind, began) = (Arc::new(kind), Instant::now());
    let lasts = Duration::from_secs(u64::from(arguments.seconds));
    let mut tasks = JoinSet::new();
    for client in clients.iter().cycle().take(usize::from(arguments.clients)) {
        let (client, kind) = (Arc::clone(client), Arc::clone(&kind));
        tasks.spawn(async move {
            let mut measured = BenchMeasurement::default();
            while began.elapsed() < lasts {
                let each = Instant::now();
                match send(&client, &kind).await {
                    Ok(()) => measured.times.add(each.elapsed()),
                    Err(failure) => {
                        measured.failed += 1;
                        measured.why = Some(failure.to_string());
                    }
                }
            }
            measured
        });
    }
    let mut all = BenchMeasurement::default();
    while let Some(done) = tasks.join_next().await {
        // A task that panicked has no measurement. The panic hook has reported it.
        let Ok(measured) = done else { continue };
        all.times.append(measured.times);
        all.failed += measured.failed;
        all.why = measured.why.or(all.why);
    }
    all
}

async fn send(client: &Client, kind: &Kind) -> Result<(), Failure> {
    let (path, body) = match kind {
        Kind::Read { path } => {
            client.get::<Value>(path).await?;
            return Ok(());
        }
        Kind::Write { path, body } => (path, body),
    };
    let call = Call::new(Method::PUT, path.clone()).with_json(body).map_err(CallError::from)?;
    let call = call.with_key(Uuid::new_v4()).map_err(CallError::from)?;
    let never = format!("\"{}\"", u32::MAX);
    let call = call.with_header("if-match", &never).map_err(CallError::from)?;
    match client.call::<Value>(&call).await {
        Err(CallError::Problem(problem)) if problem.code == "stale-revision" => Ok(()),
        Err(error) => Err(error.into()),
        Ok(_) => Err(Failure::failed(text!(
            "formulir yang tidak boleh diterima telah diterima",
            "a form was accepted that must not be"
        ))),
    }
}
