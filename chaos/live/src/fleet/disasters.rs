//! Destroys nodes, and replaces a destroyed cluster by one restored from a backup.

use kit::ports;
use serde_json::Value;

use super::Fleet;
use crate::{RunError, harness, operator};

impl Fleet {
    /// Kills a node and deletes its data.
    pub(crate) fn destroy(&mut self, place: usize) -> Result<(), RunError> {
        self.kill(place);
        self.set_member(place, false);
        std::fs::remove_dir_all(self.data_of(place)?).map_err(harness)
    }

    /// Runs `rakit restore`, appends the restored nodes to the fleet and starts them. Returns the command's JSON
    /// output. Call after all members are destroyed.
    pub(crate) async fn restore(&mut self, backups: &str, nodes: usize) -> Result<Value, RunError> {
        let made = self.folder().join("made");
        std::fs::rename(&made, made.with_extension("old")).map_err(harness)?;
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
