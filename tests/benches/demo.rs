//! Runs `rakit demo` for the parts that need a large count.
//!
//! Invariant: the nodes are killed at the end, even after a failure.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::Signal;
use serde_json::Value;
use tests::{process, wait};

use crate::load::number;

/// Timeout for one progress step of the demo, which covers 300,000 stations.
const STEP_MAX: Duration = Duration::from_mins(45);
pub(crate) const START_MAX: Duration = Duration::from_mins(10);
pub(crate) const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is a text"))
}

fn read_json(path: &Path) -> Option<Value> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

pub(crate) fn pid(node: &Value) -> i32 {
    node["pid"].as_i64().and_then(|pid| pid.try_into().ok()).expect("a process id")
}

pub(crate) fn peak_mib(pid: i32) -> f64 {
    number(process::resident_kib_max(pid).expect("the node runs")) / 1_024.0
}

/// Kills the demo, its nodes and any restarted node on drop.
pub(crate) struct Demo {
    pub(crate) dir: PathBuf,
    pub(crate) children: Vec<Child>,
}

impl Drop for Demo {
    fn drop(&mut self) {
        for child in &mut self.children {
            drop((child.kill(), child.wait()));
        }
        let file = read_json(&self.file_path()).unwrap_or_default();
        let nodes = file["nodes"].as_array().into_iter().flatten().map(pid);
        nodes.filter(|pid| process::runs(*pid)).for_each(|pid| process::signal(pid, Signal::KILL));
    }
}

impl Demo {
    fn start(program: &Path, dir: PathBuf, flags: &[&str]) -> Self {
        let mut demo = Command::new(program);
        demo.arg("demo").args(flags);
        if !dir.exists() {
            demo.args(["--base-port", &kit::ports::free(3).expect("free ports").to_string()]);
        }
        demo.arg("--dir").arg(&dir).stdin(Stdio::null()).stdout(std::io::stderr());
        drop(fs::remove_file(dir.join("cluster.json")));
        Self { dir, children: vec![demo.spawn().expect("the demo starts")] }
    }

    pub(crate) fn file_path(&self) -> PathBuf {
        self.dir.join("cluster.json")
    }

    /// The content of `cluster.json`.
    pub(crate) fn file(&self) -> Value {
        read_json(&self.file_path()).expect("cluster.json")
    }

    fn has_started(&mut self) -> bool {
        assert!(matches!(self.children[0].try_wait(), Ok(None)), "the demo has ended");
        read_json(&self.file_path()).is_some()
    }

    /// Three nodes without master data.
    pub(crate) async fn empty(program: &Path, dir: PathBuf) -> Self {
        let mut demo = Self::start(program, dir, &["--no-play"]);
        wait::until_true("the demo's start", async || demo.has_started()).await;
        demo
    }

    /// Runs the demo until it has sent the five ballots of all stations. Also returns the seconds that sending took.
    pub(crate) async fn general_election(program: &Path, dir: PathBuf, stations: u64) -> (Self, f64) {
        let flags = ["--ballots", "5", "--speed", "1000000", "--stations", &stations.to_string()];
        let (mut began, progress) = (Instant::now(), dir.join("progress.json"));
        let (mut demo, mut played) = (Self::start(program, dir, &flags), 0);
        while played < stations {
            played = wait::until_within(STEP_MAX, "the demo's progress", async || {
                tokio::time::sleep(SAMPLE_INTERVAL).await;
                let progress = read_json(&progress).filter(|_| demo.has_started())?;
                if progress["stations"] != stations {
                    began = Instant::now();
                }
                progress["played"].as_u64().filter(|now| *now > played)
            })
            .await;
        }
        // Kill the demo process but not its nodes. Its last step would read the whole feed and disturb the measurement.
        drop(demo.children[0].kill());
        (demo, began.elapsed().as_secs_f64())
    }
}
