//! Probes cgroup limits, under cgroup v1 and v2.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::command::finish;
use super::probe::{Probe, ProbeResult, Scratch, write_control};
use super::process::Sleeper;

pub(super) const PROBES: &[Probe] = &[
    Probe { fault: "cgroup freezer", purpose: "a node that stops without a signal", run: freezer },
    Probe { fault: "cgroup cpu quota", purpose: "a starved node", run: cpu },
    Probe { fault: "cgroup memory limit", purpose: "the kernel kills for memory", run: memory },
    Probe { fault: "cgroup block throttle", purpose: "a slow disk", run: block },
];

const ROOT: &str = "/sys/fs/cgroup";

/// A private cgroup, removed on drop. Its processes must have exited by then.
struct Group {
    path: PathBuf,
    /// Whether the machine has cgroup v2, with one hierarchy for all controllers.
    unified: bool,
}

impl Group {
    fn new(scratch: &Scratch, controller: &str) -> Result<Self, String> {
        let root = Path::new(ROOT);
        let unified = root.join("cgroup.controllers").exists();
        let parent = if unified { root.to_path_buf() } else { root.join(controller) };
        if !parent.exists() {
            return Err(format!("{}: no such controller", parent.display()));
        }
        if unified && controller != "freezer" {
            let name = if controller == "blkio" { "io" } else { controller };
            write_control(&parent.join("cgroup.subtree_control"), &format!("+{name}"))?;
        }
        let path = parent.join(format!("{}-{controller}", scratch.tag));
        std::fs::create_dir(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        Ok(Self { path, unified })
    }

    /// Writes one setting of the group. The two cgroup versions differ in the name and the syntax of its file, so the
    /// caller gives `(file name, text)` for both. Only the pair for this machine's version is used.
    fn set(&self, v1: (&str, &str), v2: (&str, &str)) -> Result<(), String> {
        let (name, text) = if self.unified { v2 } else { v1 };
        write_control(&self.path.join(name), text)
    }

    fn read(&self, v1: &str, v2: &str) -> Result<String, String> {
        let path = self.path.join(if self.unified { v2 } else { v1 });
        std::fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))
    }

    /// Runs a shell command inside the group. Returns whether it succeeded.
    fn run(&self, line: &str) -> Result<bool, String> {
        let script = format!("echo $$ > '{}' && {line}", self.path.join("cgroup.procs").display());
        finish(Command::new("sh").args(["-c", &script])).map(|(success, _printed)| success)
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        // Removal fails while the last process is still exiting. The empty group left behind is harmless.
        drop(std::fs::remove_dir(&self.path));
    }
}

/// The number after a word in a file of `word number` lines.
fn counter(text: &str, word: &str) -> u64 {
    text.lines().find_map(|line| line.strip_prefix(word)?.trim().parse().ok()).unwrap_or_default()
}

fn freezer(scratch: &Scratch) -> ProbeResult {
    let group = Group::new(scratch, "freezer")?;
    let sleeper = Sleeper::new()?;
    write_control(&group.path.join("cgroup.procs"), &sleeper.pid().as_raw_nonzero().to_string())?;
    group.set(("freezer.state", "FROZEN"), ("cgroup.freeze", "1"))?;
    let state = group.read("freezer.state", "cgroup.freeze")?;
    // Thaw the group before the child is killed: a frozen process does not die.
    group.set(("freezer.state", "THAWED"), ("cgroup.freeze", "0"))?;
    drop(sleeper);
    let state = state.trim();
    if matches!(state, "FROZEN" | "FREEZING" | "1") {
        Ok(format!("child {state}"))
    } else {
        Err(format!("state {state}"))
    }
}

fn cpu(scratch: &Scratch) -> ProbeResult {
    let group = Group::new(scratch, "cpu")?;
    group.set(("cpu.cfs_quota_us", "5000"), ("cpu.max", "5000 100000"))?;
    group.run("i=0; while [ $i -lt 60000 ]; do i=$((i+1)); done")?;
    match counter(&group.read("cpu.stat", "cpu.stat")?, "nr_throttled") {
        0 => Err("a busy child was never throttled".to_owned()),
        periods => Ok(format!("5 % of one core, throttled in {periods} periods")),
    }
}

fn memory(scratch: &Scratch) -> ProbeResult {
    let group = Group::new(scratch, "memory")?;
    group.set(("memory.limit_in_bytes", "8388608"), ("memory.max", "8388608"))?;
    // This uses unlimited memory: `tail` buffers the last line, and `/dev/zero` has no newline.
    let survived = group.run("exec tail /dev/zero")?;
    let kills = counter(&group.read("memory.oom_control", "memory.events")?, "oom_kill ");
    if survived || kills == 0 {
        Err(format!("no kill at 8 MiB ({kills} counted)"))
    } else {
        Ok("killed at 8 MiB".to_owned())
    }
}

fn block(scratch: &Scratch) -> ProbeResult {
    let group = Group::new(scratch, "blkio")?;
    let stat = rustix::fs::stat(scratch.folder.path()).map_err(|error| error.to_string())?;
    let device = format!("{}:{}", rustix::fs::major(stat.st_dev), rustix::fs::minor(stat.st_dev));
    group.set(
        ("blkio.throttle.write_iops_device", &format!("{device} 1000")),
        ("io.max", &format!("{device} wiops=1000")),
    )?;
    let limits = group.read("blkio.throttle.write_iops_device", "io.max")?;
    if limits.contains(&device) {
        Ok(format!("limit on device {device} accepted"))
    } else {
        Err("limit does not show".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::counter;

    #[test]
    fn cgroup_counter_is_parsed_by_name() {
        let text = "nr_periods 12\nnr_throttled 7\n";
        assert_eq!(counter(text, "nr_throttled"), 7);
        assert_eq!(counter(text, "oom_kill "), 0);
    }
}
