//! A running cluster, and the stopwatch for its verbs and routes.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use reqwest::{Client, RequestBuilder, StatusCode};
use rustix::process::Signal;
use serde_json::Value;
use tests::client::{Officer, trusting};
use tests::process;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

use crate::demo::{Demo, SAMPLE_INTERVAL, peak_mib, pid, text};
use crate::site::Site;

const VERB_MAX: Duration = Duration::from_hours(1);
/// The nodes are quiet once they use less processor time than this in one [`SAMPLE_INTERVAL`].
const QUIET_MS: u64 = 120;
const QUIET_SAMPLES_MAX: usize = 600;

#[derive(Default)]
pub(super) struct Timings {
    /// Each figure's name, unit and value.
    pub(super) figures: Vec<(String, &'static str, f64)>,
    pub(super) failures: Vec<String>,
    /// Only the verbs whose names contain one of these run, and those that they need. Empty for all.
    filter: Vec<String>,
}

impl Timings {
    pub(super) fn of(filter: &[String]) -> Self {
        Self { filter: filter.to_vec(), ..Self::default() }
    }

    pub(super) fn wants(&self, what: &str) -> bool {
        self.filter.is_empty() || self.filter.iter().any(|word| what.contains(word))
    }

    pub(super) fn get(&self, what: &str) -> Option<f64> {
        self.figures.iter().find(|(name, ..)| name == what).map(|(.., value)| *value)
    }

    pub(super) fn add(&mut self, what: &str, unit: &'static str, value: f64) {
        eprintln!("measured {what}: {value:.2} {unit}");
        self.figures.push((what.to_owned(), unit, value));
    }

    /// Records the failure of `outcome`, if it has one.
    pub(super) fn checked<T>(&mut self, what: &str, outcome: Result<T, String>) -> Option<T> {
        outcome.map_err(|why| self.failures.push(format!("{what} failed: {why}"))).ok()
    }

    /// Runs `work`, and records its time if it succeeds.
    pub(super) async fn time<T>(
        &mut self,
        what: &str,
        work: impl Future<Output = Result<T, String>>,
    ) -> Option<T> {
        eprintln!("measuring {what}");
        let began = Instant::now();
        let result = self.checked(what, work.await)?;
        self.add(what, "s", began.elapsed().as_secs_f64());
        Some(result)
    }

    /// Like [`Self::time`], for work that nothing else needs.
    pub(super) async fn time_if_wanted<T>(
        &mut self,
        what: &str,
        work: impl Future<Output = Result<T, String>>,
    ) {
        if self.wants(what) {
            self.time(what, work).await;
        }
    }
}

pub(super) struct Run {
    pub(super) program: PathBuf,
    /// The working directory of all commands.
    pub(super) folder: PathBuf,
    pub(super) file: Value,
    pub(super) http: Client,
    pub(super) demo: Demo,
}

impl Run {
    pub(super) fn of(program: &Path, folder: &Path, demo: Demo) -> Self {
        let file = demo.file();
        let http = trusting(&fs::read(text(&file["ca"])).expect("the authority's certificate"));
        Self { program: program.to_owned(), folder: folder.to_owned(), file, http, demo }
    }

    fn pids(&self) -> impl Iterator<Item = i32> {
        self.file["nodes"].as_array().into_iter().flatten().map(pid)
    }

    pub(super) fn site(&self, node: usize) -> Site<'_> {
        Site { http: &self.http, base: text(&self.file["nodes"][node]["public"]) }
    }

    pub(super) async fn admin(&self) -> Officer {
        let [name, password] = ["username", "password"].map(|key| text(&self.file["admin"][key]));
        Officer::login(&self.http, text(&self.file["nodes"][0]["officer"]), name, password).await
    }

    /// Runs a command, and returns its standard output.
    async fn finish(&self, command: &mut Command) -> Result<String, String> {
        let output = kit::command::run(command.current_dir(&self.folder), VERB_MAX).await;
        let output = output.map_err(|error| error.to_string())?;
        if output.done() { Ok(output.stdout) } else { Err(output.reason().to_owned()) }
    }

    /// Runs the program with these words, which name no cluster.
    pub(super) async fn offline(&self, words: &str) -> Result<String, String> {
        self.finish(&mut kit::command::rakit(&self.program, words.split(' '))).await
    }

    /// Runs a verb against the cluster.
    pub(super) async fn verb(&self, words: &str) -> Result<String, String> {
        let mut command = kit::command::rakit(&self.program, words.split(' '));
        self.finish(command.arg("--cluster").arg(self.demo.file_path())).await
    }

    pub(super) async fn shell(&self, script: &str) -> Result<String, String> {
        self.finish(Command::new("bash").args(["-euo", "pipefail", "-c", script])).await
    }

    pub(super) fn get(&self, path: &str) -> RequestBuilder {
        self.http.get(format!("{}{path}", self.site(0).base))
    }

    /// Reads a response into a file of the working directory, or into nothing. Asks again after a 503, as a client
    /// would. Returns the seconds until the first byte.
    pub(super) async fn download(&self, request: RequestBuilder, file: Option<&str>) -> Result<f64, String> {
        let began = Instant::now();
        let mut response = loop {
            let attempt = request.try_clone().expect("a request without a body").timeout(VERB_MAX);
            let response = attempt.send().await.map_err(|error| error.to_string())?;
            if response.status() != StatusCode::SERVICE_UNAVAILABLE || began.elapsed() > VERB_MAX {
                break response.error_for_status().map_err(|error| error.to_string())?;
            }
            tokio::time::sleep(SAMPLE_INTERVAL).await;
        };
        let (mut first, mut saved) = (None, None);
        if let Some(name) = file {
            saved = Some(tokio::fs::File::create(self.folder.join(name)).await.expect("a file"));
        }
        while let Some(chunk) = response.chunk().await.map_err(|error| error.to_string())? {
            first.get_or_insert_with(|| began.elapsed());
            if let Some(saved) = &mut saved {
                saved.write_all(&chunk).await.and(saved.flush().await).expect("the disk takes the file");
            }
        }
        Ok(first.unwrap_or_else(|| began.elapsed()).as_secs_f64())
    }

    /// Waits until the nodes have finished what a verb has left them, so that the next verb does not pay for it.
    pub(super) async fn quiet(&self) {
        let used = || self.pids().filter_map(process::cpu_ms).sum::<u64>();
        for _ in 0..QUIET_SAMPLES_MAX {
            let before = used();
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            if used().saturating_sub(before) < QUIET_MS {
                return;
            }
        }
    }

    pub(super) fn peak_mib(&self) -> f64 {
        self.pids().map(peak_mib).fold(0.0, f64::max)
    }

    /// Stops the demo and its nodes, and keeps their data.
    pub(super) async fn stop(&mut self) {
        let demo = &mut self.demo.children[0];
        drop((demo.kill(), demo.wait()));
        for pid in self.pids().filter(|pid| process::runs(*pid)) {
            process::signal(pid, Signal::TERM);
            process::gone(pid).await;
        }
    }
}
