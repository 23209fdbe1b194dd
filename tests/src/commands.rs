//! Runs `rakit` against a test cluster: imports its regions and contests, and adds nodes.

use kit::command::CommandOutput;
use kit::country::{contests_json, regions_csv};
use kit::node::Node;
use kit::process::Process;
use serde_json::Value;

use crate::cluster::{Cluster, ready};
use crate::files::text;
use crate::program::{command, run, write_file};

impl Cluster {
    /// Runs `rakit` with the arguments `words`, and passes this cluster's file as `--cluster`.
    pub async fn rakit(&self, words: &[&str]) -> CommandOutput {
        run(command().args(words).arg("--cluster").arg(self.file_path())).await
    }

    pub async fn rakit_json(&self, words: &[&str]) -> CommandOutput {
        self.rakit(&[words, &["--json"]].concat()).await
    }

    /// Writes a file into the cluster's folder, and returns its path for a command line.
    pub fn write(&self, name: &str, content: &str) -> String {
        let path = self.folder().join(name);
        write_file(&path, content);
        text(&path).to_owned()
    }

    /// Adds a learner or an edge with the environment of the first node, and waits until it is ready.
    pub async fn add_node(&self, name: &str, edge: bool) -> (Node, Process) {
        let (guest, process) = self.start_guest(name, edge).await;
        ready(&guest).await;
        (guest, process)
    }

    /// Like [`Self::add_node`], but does not wait until the node has caught up.
    pub async fn start_guest(&self, name: &str, edge: bool) -> (Node, Process) {
        let invitation = self.folder().join(format!("{name}.json"));
        let host = self.invite(&invitation, if edge { &["--edge"] } else { &[] }).await;
        let mut guest = self.guest(name, edge);
        guest.environment.extend(self.nodes()[0].environment.clone());
        run(&mut guest.join(&invitation)).await.expect_code(0);
        guest.id = host.guest().await.unwrap();
        let process = guest.start().unwrap();
        (guest, process)
    }

    /// Imports these villages with their station counts, and the contest of [`kit::country`].
    pub async fn load<Village: AsRef<str>>(&self, villages: &[(Village, u32)]) {
        self.load_tables(&regions_csv(villages), &contests_json()).await;
    }

    /// Imports a table of regions and a list of contests.
    pub async fn load_tables(&self, regions: &str, contests: &Value) {
        let regions = self.write("regions.csv", regions);
        let contests = self.write("contests.json", &contests.to_string());
        self.rakit_json(&["import", "regions", &regions]).await.expect_code(0);
        self.rakit_json(&["import", "contests", &contests]).await.expect_code(0);
    }
}
