//! Runs `rakit backup follow`, and waits for what it stores.

use std::fs::{self, File};
use std::path::PathBuf;
use std::time::Duration;

use kit::wait::{PATIENCE, poll_every};
use rustix::process::Signal;
use serde_json::Value;
use tokio::process::{Child, Command};

use crate::cluster::Cluster;
use crate::program::{command, run};
use crate::{process, wait};

/// A running follower. It is killed on drop.
pub struct Follower {
    child: Child,
    place: String,
    environment: Vec<(String, String)>,
    log: PathBuf,
}

impl Follower {
    /// Follows all nodes into `place`, a directory or a bucket. A failing test prints the follower's output.
    pub fn start(cluster: &Cluster, place: &str, environment: &[(String, String)]) -> Self {
        let log = cluster.folder().join(format!("follower-{}.log", uuid::Uuid::new_v4()));
        let file = File::create(&log).unwrap();
        let mut follow = command();
        follow.args(["backup", "follow", place, "--json", "--cluster"]).arg(cluster.file_path());
        follow.envs(environment.to_vec()).env("TMPDIR", cluster.folder());
        let child = follow.stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap();
        Self { child, place: place.to_owned(), environment: environment.to_vec(), log }
    }

    /// Waits until the follower has printed `part`.
    pub async fn prints(&self, part: &str) {
        wait::until_true(part, async || fs::read_to_string(&self.log).unwrap().contains(part)).await;
    }

    /// Waits until the follower has a full backup and reads the log.
    pub async fn follows(&self) {
        self.prints("\"following\"").await;
    }

    /// Waits until the stored log reaches `index`, and returns the JSON of `rakit backup list`.
    pub async fn stores(&self, index: u64) -> Value {
        let listed = poll_every(Duration::from_millis(250), PATIENCE, async || {
            let listed = run(&mut self.list()).await;
            let listed = listed.done().then(|| listed.json())?;
            (listed["log"].as_array()?.last()?["last"].as_u64()? >= index).then_some(listed)
        });
        listed.await.unwrap_or_else(|| panic!("the stored log does not reach index {index}"))
    }

    fn list(&self) -> Command {
        let mut list = command();
        list.args(["backup", "list", &self.place, "--json"]).envs(self.environment.clone());
        list
    }

    /// Sends a signal, and returns the exit code. `None` if the signal ended the process.
    pub async fn stop(self, signal: Signal) -> Option<i32> {
        process::signal(i32::try_from(self.child.id().expect("the follower runs")).unwrap(), signal);
        self.ends().await
    }

    /// Waits for the follower's end, and returns its exit code.
    pub async fn ends(mut self) -> Option<i32> {
        wait::until("the follower's end", async || self.child.try_wait().unwrap()).await.code()
    }
}
