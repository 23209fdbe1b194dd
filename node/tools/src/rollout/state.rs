//! The state file of a rollout. It lets the operator rerun the command and resume after Ctrl-C or a lost terminal.
//!
//! Invariant: the file is written atomically. A file with an unknown version is refused.

use std::collections::BTreeMap;
use std::path::PathBuf;

use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;
use serde::{Deserialize, Serialize};
use tally::Levels;
use tally::ids::NodeId;

use super::plan::{Goal, NodeBaseline, Rollout};
use crate::poller::NodeAddress;

/// Version of the file that this release writes. Version 1 does not record whether a node is being restarted.
const VERSION: u32 = 2;

#[derive(Clone, Debug)]
pub struct StateFile(pub PathBuf);

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct RolloutRecord {
    version: u32,
    cluster: String,
    goal: Goal,
    before: BTreeMap<u64, BaselineRecord>,
    done: Vec<u64>,
    current: Option<u64>,
    #[serde(default)]
    restarting: bool,
    /// Each node's addresses. They are saved so that the rollout can resume while a node is down.
    addresses: BTreeMap<u64, NodeAddress>,
    finished: bool,
}

pub type Addresses = BTreeMap<NodeId, NodeAddress>;

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct BaselineRecord {
    run: String,
    release: String,
    oldest_level: u32,
    newest_level: u32,
    certificates: Vec<String>,
}

impl StateFile {
    /// The unfinished rollout; `None` if there is no file or the rollout has ended.
    pub fn load(&self) -> Result<Option<(Rollout, Addresses)>, Failure> {
        Ok(self.read()?.filter(|record| !record.finished).map(from_record))
    }

    /// The last rollout, finished or not. It records what the nodes ran before.
    pub fn last(&self) -> Result<Option<Rollout>, Failure> {
        Ok(self.read()?.map(|record| from_record(record).0))
    }

    fn read(&self) -> Result<Option<RolloutRecord>, Failure> {
        let shown = self.0.display();
        let bytes = durable::read(&self.0).map_err(|error| {
            Failure::precondition(text!(
                "{shown}: tidak terbaca: {error}",
                "{shown}: cannot be read: {error}"
            ))
        })?;
        let Some(bytes) = bytes else { return Ok(None) };
        let version = serde_json::from_slice::<serde_json::Value>(&bytes);
        let version = version.ok().and_then(|value| value.get("version")?.as_u64());
        if version.is_some_and(|version| version > u64::from(VERSION)) {
            return Err(Failure::precondition(text!(
                "{shown}: dari rilis yang lebih baru; teruskan dengan rilis itu",
                "{shown}: of a newer release; go on with that one"
            )));
        }
        serde_json::from_slice(&bytes).map(Some).map_err(|error| {
            Failure::precondition(text!(
                "{shown}: bukan catatan pergantian: {error}; sebutkan berkas lain dengan --state",
                "{shown}: not the state of a rollout: {error}; name another file with --state"
            ))
        })
    }

    pub fn save(&self, rollout: &Rollout, addresses: &Addresses) -> Result<(), Failure> {
        self.write(rollout, addresses, false)
    }

    pub fn finish(&self, rollout: &Rollout) -> Result<(), Failure> {
        self.write(rollout, &Addresses::new(), true)
    }

    fn write(&self, rollout: &Rollout, addresses: &Addresses, finished: bool) -> Result<(), Failure> {
        let shown = self.0.display();
        let failed = |error: &dyn std::fmt::Display| {
            Failure::precondition(text!(
                "{shown}: tidak dapat ditulis: {error}; sebutkan berkas lain dengan --state",
                "{shown}: cannot be written: {error}; name another file with --state"
            ))
        };
        let mut bytes = serde_json::to_vec_pretty(&to_record(rollout, addresses, finished))
            .map_err(|error| failed(&error))?;
        bytes.push(b'\n');
        durable::write(&self.0, &bytes, Access::Everyone).map_err(|error| failed(&error))
    }
}

fn to_record(rollout: &Rollout, addresses: &Addresses, finished: bool) -> RolloutRecord {
    let before = |(node, before): (&NodeId, &NodeBaseline)| {
        let record = BaselineRecord {
            run: before.run.clone(),
            release: before.release.clone(),
            oldest_level: before.levels.oldest,
            newest_level: before.levels.newest,
            certificates: before.certificates.clone(),
        };
        (node.0, record)
    };
    RolloutRecord {
        version: VERSION,
        cluster: rollout.cluster.clone(),
        goal: rollout.goal.clone(),
        before: rollout.before.iter().map(before).collect(),
        done: rollout.done.iter().map(|node| node.0).collect(),
        current: rollout.current.map(|node| node.0),
        restarting: rollout.restarting,
        addresses: addresses.iter().map(|(node, address)| (node.0, address.clone())).collect(),
        finished,
    }
}

fn from_record(record: RolloutRecord) -> (Rollout, Addresses) {
    let before = |(node, before): (u64, BaselineRecord)| {
        let levels = Levels { oldest: before.oldest_level, newest: before.newest_level };
        let BaselineRecord { run, release, certificates, .. } = before;
        (NodeId(node), NodeBaseline { run, release, levels, certificates })
    };
    let addresses = record.addresses.into_iter().map(|(node, address)| (NodeId(node), address)).collect();
    let rollout = Rollout {
        cluster: record.cluster,
        goal: record.goal,
        before: record.before.into_iter().map(before).collect(),
        done: record.done.into_iter().map(NodeId).collect(),
        current: record.current.map(NodeId),
        restarting: record.restarting,
    };
    (rollout, addresses)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_rollout_is_loaded_only_while_unfinished() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = StateFile(folder.path().join("rollout.json"));
        assert_eq!(file.load().expect("nothing"), None);
        let before = NodeBaseline {
            run: "a".into(),
            release: "0.1.0".into(),
            levels: Levels { oldest: 1, newest: 2 },
            certificates: vec!["a".into()],
        };
        let mut rollout = Rollout::new("c".into(), Goal::Release("0.2.0".into()));
        rollout.before.insert(NodeId(3), before);
        rollout.current = Some(NodeId(3));
        rollout.restarting = true;
        let found = NodeAddress { ops: "http://127.0.0.1:8083".into(), host: "127.0.0.1".into() };
        let addresses = Addresses::from([(NodeId(3), found)]);
        file.save(&rollout, &addresses).expect("kept");
        assert_eq!(file.load().expect("read"), Some((rollout.clone(), addresses)));
        file.finish(&rollout).expect("kept");
        assert_eq!((file.load().expect("read"), file.last().expect("read")), (None, Some(rollout)));
        let later =
            std::fs::read_to_string(&file.0).expect("text").replace("\"version\": 2", "\"version\": 3");
        durable::write(&file.0, later.as_bytes(), Access::Everyone).expect("written");
        assert!(file.load().expect_err("of a later release").text.contains("newer"));
    }

    #[test]
    fn version_1_state_file_is_resumed() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = StateFile(folder.path().join("rollout.json"));
        let record = br#"{"version": 1, "cluster": "c", "goal": "settings",
            "before": {"2": {"run": "a", "release": "0.1.0", "oldest_level": 1, "newest_level": 1, "certificates": []}},
            "done": [1], "current": 2, "addresses": {"2": {"ops": "o", "host": "h"}}, "finished": false}"#;
        durable::write(&file.0, record, Access::Everyone).expect("written");
        let (rollout, _) = file.load().expect("read").expect("under way");
        assert_eq!((rollout.goal, rollout.current), (Goal::Settings, Some(NodeId(2))));
        assert!(!rollout.restarting);
        assert!(rollout.done.contains(&NodeId(1)) && rollout.before.contains_key(&NodeId(2)));
    }
}
