//! A processor profile of this process, as folded stacks: `thread;outer;inner COUNT`.
//!
//! Invariant: the profiler's timer and signal handler exist only while a profile is taken, and one is taken at a time.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;

use api_reads::ports::OperationError;
use pprof::{ProfilerGuardBuilder, Report};

/// Samples per second of CPU time. The odd rate avoids sampling in lockstep with timers.
const SAMPLES_PER_SECOND: i32 = 99;
/// Samples inside these libraries are dropped. Unwinding there could deadlock on a lock that the thread holds.
const UNSAFE_LIBRARIES: [&str; 5] = ["libc", "libgcc", "pthread", "vdso", "ld-linux"];

pub(super) async fn folded_stacks(time: Duration) -> Result<String, OperationError> {
    let builder = ProfilerGuardBuilder::default().frequency(SAMPLES_PER_SECOND).blocklist(&UNSAFE_LIBRARIES);
    let profiler =
        builder.build().map_err(|error| OperationError::Precondition(texts::profiler_busy(error)))?;
    tokio::time::sleep(time).await;
    // Resolving function names reads the executable, which blocks.
    let folded = tokio::task::spawn_blocking(move || profiler.report().build().map(|report| fold(&report)));
    let folded = folded.await.map_err(|error| OperationError::Failed(error.to_string()))?;
    folded.map_err(|error| OperationError::Failed(error.to_string()))
}

fn fold(report: &Report) -> String {
    let stacks = report.data.iter().map(|(frames, count)| {
        let functions = frames.frames.iter().flatten().rev().map(|symbol| symbol.name().replace(';', ","));
        (std::iter::once(frames.thread_name_or_id()).chain(functions).collect::<Vec<_>>().join(";"), *count)
    });
    let counts = stacks.fold(BTreeMap::<String, isize>::new(), |mut counts, (stack, count)| {
        *counts.entry(stack).or_default() += count;
        counts
    });
    counts.into_iter().fold(String::new(), |mut text, (stack, count)| {
        // Writing to a string cannot fail.
        writeln!(text, "{stack} {count}").ok();
        text
    })
}
