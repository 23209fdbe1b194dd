//! Signals a process by its PID, waits for it to exit, and measures its CPU and memory use.

use std::fs;

use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process, test_kill_process};

use crate::wait;

/// Sends a signal. It is not an error if the process has already exited.
pub fn signal(pid: i32, signal: Signal) {
    let sent = Pid::from_raw(pid).map(|known| kill_process(known, signal));
    assert!(!matches!(sent, Some(Err(Errno::PERM))), "process {pid} is not ours to signal");
}

/// Whether a process runs. A zombie counts as running until its last thread is gone, because it holds its ports and
/// locks until then. Low-priority threads exit slowly on a busy machine.
pub fn runs(pid: i32) -> bool {
    let Some(known) = Pid::from_raw(pid) else { return false };
    let zombie = fs::read_to_string(format!("/proc/{pid}/stat"))
        .is_ok_and(|stat| stat.rsplit(") ").next().is_some_and(|rest| rest.starts_with('Z')));
    let threads = fs::read_dir(format!("/proc/{pid}/task")).map_or(0, Iterator::count);
    test_kill_process(known).is_ok() && threads > usize::from(zombie)
}

/// Waits for the end of a process.
pub async fn gone(pid: i32) {
    wait::until_true(&format!("the end of process {pid}"), async || !runs(pid)).await;
}

/// Processor time a process has used so far, user and system, in milliseconds.
pub fn cpu_ms(pid: i32) -> Option<u64> {
    cpu_ms_of(&format!("/proc/{pid}/stat"))
}

/// Like [`cpu_ms`], for the threads whose names start with `prefix`.
pub fn threads_cpu_ms(pid: i32, prefix: &str) -> Option<u64> {
    let mut sum = 0;
    for thread in fs::read_dir(format!("/proc/{pid}/task")).ok()?.flatten() {
        let name = fs::read_to_string(thread.path().join("comm")).unwrap_or_default();
        if name.starts_with(prefix) {
            sum += cpu_ms_of(thread.path().join("stat").to_str()?).unwrap_or_default();
        }
    }
    Some(sum)
}

/// The name of each running thread and its processor time, in microseconds.
pub fn threads_cpu_us(pid: i32) -> Vec<(String, u64)> {
    let used = |thread: fs::DirEntry| {
        let read = |file: &str| fs::read_to_string(thread.path().join(file)).ok();
        let nanoseconds: u64 = read("schedstat")?.split(' ').next()?.parse().ok()?;
        Some((read("comm")?.trim().to_owned(), nanoseconds / 1_000))
    };
    fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten().filter_map(used).collect()
}

fn cpu_ms_of(path: &str) -> Option<u64> {
    let stat = fs::read_to_string(path).ok()?;
    let fields: Vec<&str> = stat.rsplit(") ").next()?.split(' ').collect();
    // `utime` and `stime` are fields 14 and 15 of proc(5), in ticks of 10 ms. `fields` starts at field 3.
    let ticks = fields.get(11)?.parse::<u64>().ok()? + fields.get(12)?.parse::<u64>().ok()?;
    Some(ticks * 10)
}

pub fn resident_kib(pid: i32) -> Option<u64> {
    status_kib(pid, "VmRSS:")
}

pub fn resident_kib_max(pid: i32) -> Option<u64> {
    status_kib(pid, "VmHWM:")
}

fn status_kib(pid: i32, name: &str) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    status.lines().find_map(|line| line.strip_prefix(name)?.trim().strip_suffix(" kB")?.trim().parse().ok())
}
