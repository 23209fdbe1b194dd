//! Operating system metrics of this process.
//!
//! Invariant: only `/proc` is read. A value that cannot be read is omitted.

use api_reads::exposition::{Exposition, Figure};
use rustix::param::clock_ticks_per_second;
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, Timespec, clock_gettime};
use tally::ids::LogTime;

/// Index of the start time in `/proc/self/stat`. Index 0 is the first field after the process name. In proc(5), the
/// start time is field 22 and the name is field 2.
const START_FIELD: usize = 19;

/// Source of the `process_*` metrics.
#[derive(Clone, Copy, Debug)]
pub struct Process {
    /// Start time of the process, in milliseconds since 1970.
    started_ms: u64,
}

impl Process {
    /// Determines when this process started. `now` is the current wall-clock time.
    pub fn of(now: LogTime) -> Self {
        let since_boot_ms = micros(clock_gettime(ClockId::Boottime)) / 1_000;
        let age_ms = started_after_boot_ms().map_or(0, |started_ms| since_boot_ms.saturating_sub(started_ms));
        Self { started_ms: now.0.saturating_sub(age_ms) }
    }

    /// Writes the current resource usage.
    pub fn export(self, figures: &mut Exposition) {
        let started = Figure::Milliseconds(i64::try_from(self.started_ms).unwrap_or(i64::MAX));
        figures.gauge("process_start_time_seconds", "Start of the process, as Unix time").value(started);
        let used = Figure::Microseconds(micros(clock_gettime(ClockId::ProcessCPUTime)));
        figures.counter("process_cpu_seconds_total", "Processor time used, user and system").value(used);
        if let Some(kib) = resident_kib() {
            let bytes = kib * 1_024;
            figures.gauge("process_resident_memory_bytes", "Resident memory").value(bytes);
        }
        if let Ok(open) = std::fs::read_dir("/proc/self/fd") {
            // Subtract the descriptor that `read_dir` itself holds open.
            figures.gauge("process_open_fds", "File descriptors open").value(open.count() - 1);
        }
        if let Some(most) = getrlimit(Resource::Nofile).current {
            figures.gauge("process_max_fds", "Limit of open file descriptors").value(most);
        }
    }
}

/// Bytes that this process has read and written so far; 0 if unavailable.
pub fn io_bytes() -> u64 {
    let counters = std::fs::read_to_string("/proc/self/io").unwrap_or_default();
    let moved =
        counters.lines().filter_map(|line| line.strip_prefix("rchar: ").or(line.strip_prefix("wchar: ")));
    moved.filter_map(|bytes| bytes.parse::<u64>().ok()).sum()
}

fn micros(time: Timespec) -> u64 {
    let seconds = u64::try_from(time.tv_sec).unwrap_or_default();
    let nanos = u64::try_from(time.tv_nsec).unwrap_or_default();
    seconds * 1_000_000 + nanos / 1_000
}

fn started_after_boot_ms() -> Option<u64> {
    let stat = std::fs::read_to_string("/proc/self/stat").ok()?;
    let ticks: u64 = stat.rsplit(") ").next()?.split(' ').nth(START_FIELD)?.parse().ok()?;
    (ticks * 1_000).checked_div(clock_ticks_per_second())
}

fn resident_kib() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    line.trim().strip_suffix("kB")?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_metrics_report_start_time_and_usage() {
        let now = LogTime(1_700_000_000_000);
        let process = Process::of(now);
        // The test process started less than an hour ago.
        assert!((now.0 - 3_600_000..=now.0).contains(&process.started_ms), "{process:?}");
        let mut output = Exposition::default();
        process.export(&mut output);
        let output = output.into_text();
        for name in ["cpu_seconds_total", "resident_memory_bytes", "open_fds", "start_time_seconds"] {
            let line = output.lines().find_map(|line| line.strip_prefix(&format!("process_{name} ")));
            assert!(
                line.is_some_and(|figure| figure.starts_with(|digit: char| digit.is_ascii_digit())),
                "{output}"
            );
        }
    }
}
