//! Takes backups, destroys nodes, and restores a cluster from a backup.

use kit::ports;
use kit::wait::{PATIENCE, poll};
use serde_json::Value;

use super::{Fleet, NODES};
use crate::{RunError, harness, operator, violation};

impl Fleet {
    /// Repeats a command until it succeeds, like the shell's `until` loops in the runbooks.
    pub(crate) async fn run_until_done(&self, args: &[&str]) -> Result<(), RunError> {
        let mut reason = String::new();
        let attempt = async || {
            let ended = self.run_command(args).await.ok()?;
            ended.reason().clone_into(&mut reason);
            ended.done().then_some(())
        };
        poll(PATIENCE, attempt).await.ok_or_else(|| violation(format!("rakit {}: {reason}", args.join(" "))))
    }

    /// Kills a node and deletes its data.
    pub(crate) fn destroy(&mut self, place: usize) -> Result<(), RunError> {
        self.kill(place);
        self.set_member(place, false);
        std::fs::remove_dir_all(self.data_of(place)?).map_err(harness)
    }

    /// Takes a backup without photos, so that the phones must bring them back. Returns its directory and its log index.
    pub(crate) async fn back_up(&self) -> Result<(String, u64), RunError> {
        let backups = self.folder().join("backups").display().to_string();
        let taken =
            operator::json(&mut self.command(&["--json", "backup", &backups, "--no-photos"]), "a backup")
                .await?;
        Ok((backups, operator::number(&taken, "index")?))
    }

    /// Restores a backup as a second cluster and starts it. Also returns the JSON output of `rakit restore`.
    pub(crate) async fn restore_beside(&self, backups: &str) -> Result<(Self, Value), RunError> {
        let folder = tempfile::tempdir_in(self.folder()).map_err(harness)?;
        let made = self.folder().join("made");
        let mut fleet = Self::empty(folder, &made, self.second_cluster_port(), &self.rakit, &self.overrides)?;
        let printed = fleet.restore(backups, NODES).await?;
        Ok((fleet, printed))
    }

    /// Runs `rakit restore`, appends the restored nodes to the fleet and starts them. Returns the command's JSON
    /// output. Call after all members are destroyed.
    pub(crate) async fn restore(&mut self, backups: &str, nodes: usize) -> Result<Value, RunError> {
        let made = self.folder().join("made");
        if made.exists() {
            std::fs::rename(&made, made.with_extension("old")).map_err(harness)?;
        }
        let places: Vec<usize> = (self.nodes.len()..).take(nodes).collect();
        let [port, ..] = ports::of(self.base_port, self.nodes.len());
        let args =
            ["--json", "restore", backups, "--nodes", &nodes.to_string(), "--base-port", &port.to_string()];
        let mut command = kit::command::rakit(&self.rakit, args);
        let printed = operator::json(command.arg("--cluster-dir").arg(made), "a restore").await?;
        for spec in kit::node::parse(&self.rakit, &printed.to_string()).map_err(harness)? {
            self.add("restored", spec);
        }
        self.trust(&std::fs::read(self.authority()).map_err(harness)?)?;
        self.start(&places).await?;
        Ok(printed)
    }
}
