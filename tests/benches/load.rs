//! Closed-loop load: each client sends the next request when the last one was answered.

use std::time::{Duration, Instant};

use futures_util::StreamExt as _;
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

pub(crate) async fn drive<W: Writer>(writers: &mut [W], time: Duration) -> Sample {
    let started = Instant::now();
    let deadline = started + time;
    let parts: FuturesUnordered<_> = writers.iter_mut().map(|writer| one(writer, deadline)).collect();
    Sample::joined(parts.collect().await, started)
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

/// A percentile of the values, or 0 if there are none. `share` ranges from 0 to 1.
pub(crate) fn percentile(values: &mut [u32], share: f64) -> u32 {
    values.sort_unstable();
    let last = u32::try_from(values.len().saturating_sub(1)).unwrap_or(u32::MAX);
    let place = (f64::from(last) * share).round();
    values.iter().zip(0_u32..).find(|(_, index)| f64::from(*index) >= place).map_or(0, |(value, _)| *value)
}
