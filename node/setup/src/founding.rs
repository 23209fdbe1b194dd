//! The founding plan of a new cluster. `rakit init` stores it on the node that has the lowest id.
//!
//! Invariant: executing the plan is idempotent and safe at any time. Completed steps are skipped, and the plan is
//! removed only when all its steps are in the Raft log. Only `rakit init` writes a plan, so a node that lost its data
//! never founds a second cluster.

use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use tally::ids::hex;

use crate::durable::{self, Access};
use crate::failure::{Failure, file_error};
use crate::text;
use crate::tls::identity::cluster_from_hex;

/// File name of the founding plan, in the founding node's data directory.
const FILE: &str = "founding.json";
/// Name of the file with the plan's feature level. The `init` of releases up to 0.3.0 wrote none, which means level 1.
const LEVEL_FILE: &str = "founding-level.json";
const LEVEL_FILE_VERSION: u32 = 1;
/// The feature level to assume if the founding plan has no level file.
const LEVEL_FIRST: u32 = 1;

/// The plan that the founding node executes on its first start.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Founding {
    pub name: String,
    pub members: Vec<FoundingMember>,
    pub administrator: Administrator,
    /// The feature level that the cluster starts at.
    #[serde(skip)]
    pub level: u32,
}

#[derive(Deserialize, Serialize)]
struct LevelFile {
    version: u32,
    level: u32,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct FoundingMember {
    pub id: u64,
    /// Incarnation identifier of the member's Raft log, as 32 hexadecimal digits.
    pub incarnation: String,
    pub peer_address: String,
    pub officer_url: String,
    pub public_url: String,
    /// Where operators reach it.
    pub ops_url: String,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Administrator {
    pub username: String,
    /// argon2id hash in PHC form.
    pub password_hash: String,
}

impl Founding {
    /// Writes the plan into the founder's data directory.
    pub fn save(&self, data: &Path) -> Result<(), Failure> {
        // Write the feature level first, so that a crash cannot leave a founding plan without its feature level.
        write(&data.join(LEVEL_FILE), &LevelFile { version: LEVEL_FILE_VERSION, level: self.level })?;
        write(&data.join(FILE), self)
    }

    /// Reads the founding plan from the data directory; `None` if this node has no plan to carry out.
    pub fn load(data: &Path) -> Result<Option<Self>, Failure> {
        let path = data.join(FILE);
        // Read the level file before the plan, because a running founder removes the plan first and the level file
        // second. If the plan is still found afterwards, the founder cannot have removed the level file before this
        // read.
        let level = read_level(&data.join(LEVEL_FILE));
        let Some(plan) = durable::read_json::<Self>(&path)? else { return Ok(None) };
        let readable = plan.members.iter().all(|member| cluster_from_hex(&member.incarnation).is_some());
        if !readable || plan.members.is_empty() {
            return Err(file_error(&path, &io::ErrorKind::InvalidData));
        }
        Ok(Some(Self { level: level?, ..plan }))
    }

    /// Removes the founding plan's files. Call it after the plan has been executed.
    pub fn finished(data: &Path) -> io::Result<()> {
        durable::remove(&data.join(FILE))?;
        durable::remove(&data.join(LEVEL_FILE))
    }
}

impl FoundingMember {
    pub fn of(id: u64, incarnation: &[u8; 16], listeners: &crate::settings::Listeners) -> Self {
        Self {
            id,
            incarnation: hex(incarnation),
            peer_address: listeners.peer.advertised.clone(),
            officer_url: listeners.officer_url(),
            public_url: listeners.public.url.clone(),
            ops_url: listeners.ops.url.clone(),
        }
    }
}

fn write(path: &Path, content: &impl Serialize) -> Result<(), Failure> {
    let bytes = serde_json::to_vec_pretty(content).map_err(|error| Failure::failed(error.to_string()))?;
    durable::write(path, &bytes, Access::Owner).map_err(|error| file_error(path, &error))
}

fn read_level(path: &Path) -> Result<u32, Failure> {
    let Some(LevelFile { version, level }) = durable::read_json(path)? else { return Ok(LEVEL_FIRST) };
    if version == LEVEL_FILE_VERSION && (LEVEL_FIRST..=tally::LEVEL_NEWEST).contains(&level) {
        return Ok(level);
    }
    let shown = path.display();
    Err(Failure::precondition(text!(
        "{shown}: rilis ini tidak dapat mendirikan klaster di tingkat {level} (versi berkas {version}); jalankan rilis yang membuat berkas ini",
        "{shown}: this release cannot found a cluster at level {level} (file version {version}); start the release that wrote this file"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOLDEN_PLAN: &str = include_str!("golden/founding.json");
    const GOLDEN_LEVEL: &str = include_str!("golden/founding-level.json");

    /// Creates a data directory with a founding plan. If `level_file` is set, writes it to the feature level file.
    fn directory(level_file: Option<&str>) -> tempfile::TempDir {
        let data = tempfile::tempdir().unwrap();
        durable::write(&data.path().join(FILE), GOLDEN_PLAN.as_bytes(), Access::Owner).unwrap();
        if let Some(content) = level_file {
            durable::write(&data.path().join(LEVEL_FILE), content.as_bytes(), Access::Owner).unwrap();
        }
        data
    }

    #[test]
    fn saved_plan_and_feature_level_match_golden_files() {
        let (golden, data) = (directory(Some(GOLDEN_LEVEL)), tempfile::tempdir().unwrap());
        let plan = Founding::load(golden.path()).unwrap().unwrap();
        assert_eq!(plan.level, 8);
        plan.save(data.path()).unwrap();
        for (file, content) in [(FILE, GOLDEN_PLAN), (LEVEL_FILE, GOLDEN_LEVEL)] {
            assert_eq!(std::fs::read_to_string(data.path().join(file)).unwrap(), content.trim_end());
        }
        Founding::finished(data.path()).unwrap();
        assert!(!data.path().join(FILE).exists() && !data.path().join(LEVEL_FILE).exists());
    }

    #[test]
    fn plan_without_level_file_defaults_to_feature_level_1() {
        assert_eq!(Founding::load(directory(None).path()).unwrap().unwrap().level, 1);
    }

    #[test]
    fn invalid_level_file_is_an_error_only_if_a_plan_exists() {
        for content in
            [r#"{"version":1,"level":0}"#, r#"{"version":1,"level":999}"#, r#"{"version":2,"level":1}"#, "{"]
        {
            let data = directory(Some(content));
            assert!(Founding::load(data.path()).unwrap_err().to_string().contains(LEVEL_FILE), "{content}");
            durable::remove(&data.path().join(FILE)).unwrap();
            assert_eq!(Founding::load(data.path()).unwrap(), None);
        }
    }
}
