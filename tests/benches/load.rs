//! Drives clients in a closed or an open loop, and turns their latencies into figures.

use std::cell::Cell;
use std::time::{Duration, Instant};

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;

pub(crate) trait Writer {
    /// Sends one request and waits for the answer. Returns the number of records (forms or etcd keys) made durable.
    async fn write(&mut self) -> Result<u32, String>;
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Sample {
    /// Acknowledged records: forms, etcd keys, or successful requests in a benchmark of reads or sign-ins.
    pub(crate) rows: u32,
    /// Number of failed requests. `reason` says why the last one failed.
    pub(crate) failures: u32,
    pub(crate) reason: Option<String>,
    /// Latency of each acknowledged request, in microseconds.
    pub(crate) micros: Vec<u32>,
    pub(crate) seconds: f64,
}

/// Closed loop: each client sends the next request when the last one was answered.
pub(crate) async fn drive<W: Writer>(writers: &mut [W], time: Duration) -> Sample {
    let started = Instant::now();
    let deadline = started + time;
    let parts: FuturesUnordered<_> = writers.iter_mut().map(|writer| one(writer, deadline)).collect();
    Sample::joined(parts.collect().await, started)
}

/// Open loop: requests are due at a steady rate, and each goes to any client that is idle. `send` gets the request's
/// number. Latency counts from the due time, so a stall shows in every request that it delays.
pub(crate) async fn drive_at_rate<C>(
    clients: impl IntoIterator<Item = C>,
    per_second: u32,
    seconds: u64,
    send: impl AsyncFn(&mut C, usize) -> Result<u32, String>,
) -> Sample {
    let all = per_second * u32::try_from(seconds).expect("a run of some minutes");
    let began = Instant::now();
    let taken = Cell::new(0);
    let run = async |mut client: C| {
        let mut sample = Sample::default();
        while taken.get() < all {
            let number = taken.replace(taken.get() + 1);
            let due = began + Duration::from_secs(1) * number / per_second;
            tokio::time::sleep_until(due.into()).await;
            sample.add(due, send(&mut client, number.try_into().expect("a small number")).await);
        }
        sample
    };
    Sample::joined(join_all(clients.into_iter().map(run)).await, began)
}

impl Sample {
    /// Records a request that started, or was due, at `began`.
    pub(crate) fn add(&mut self, began: Instant, outcome: Result<u32, String>) {
        match outcome {
            Ok(rows) => {
                self.rows += rows;
                self.micros.push(u32::try_from(began.elapsed().as_micros()).unwrap_or(u32::MAX));
            }
            Err(reason) => {
                self.failures += 1;
                self.reason = Some(reason);
            }
        }
    }

    /// Merges the samples of clients that started at `began`.
    pub(crate) fn joined(parts: Vec<Self>, began: Instant) -> Self {
        let mut whole = Self { seconds: began.elapsed().as_secs_f64(), ..Self::default() };
        for part in parts {
            whole.rows += part.rows;
            whole.failures += part.failures;
            whole.reason = part.reason.or(whole.reason);
            whole.micros.extend(part.micros);
        }
        whole
    }
}

async fn one<W: Writer>(writer: &mut W, deadline: Instant) -> Sample {
    let mut sample = Sample::default();
    while Instant::now() < deadline {
        let started = Instant::now();
        let outcome = writer.write().await;
        sample.add(started, outcome);
    }
    sample
}

/// A percentile of latencies in microseconds, as milliseconds; 0 if there are none. `share` ranges from 0 to 1.
pub(crate) fn percentile_ms(micros: &[u32], share: f64) -> f64 {
    let mut sorted = micros.to_vec();
    sorted.sort_unstable();
    let place = (number(sorted.len().saturating_sub(1)) * share).round();
    let found = sorted.into_iter().enumerate().find(|(index, _)| number(*index) >= place);
    found.map_or(0.0, |(_, micros)| f64::from(micros) / 1_000.0)
}

/// A count as a figure; not a number if it exceeds 32 bits.
pub(crate) fn number(count: impl TryInto<u32>) -> f64 {
    count.try_into().map_or(f64::NAN, f64::from)
}
