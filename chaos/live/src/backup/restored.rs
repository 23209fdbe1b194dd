//! Backs up a running cluster, verifies the backup and restores it as a new cluster.
//!
//! Invariant: the backup is checked in three ways. It must pass `rakit backup verify`. Each node that still has a state
//! hash for the backup's index must report the same hash as the backup. A second backup, taken from the restored
//! cluster, must have the same content hash.

use serde_json::Value;

use super::epoch::check;
use crate::fleet::Fleet;
use crate::operator;
use crate::record::Record;
use crate::{RunError, harness, print, violation};

/// A backup that was taken and verified.
pub(super) struct BackupCopy {
    dir: String,
    index: u64,
    content_hash: String,
}

fn text(answer: &Value, key: &str) -> Result<String, RunError> {
    let value = answer.get(key).and_then(Value::as_str);
    value.map(str::to_owned).ok_or_else(|| harness(format!("no {key} in {answer}")))
}

async fn backed_up(fleet: &Fleet) -> Result<(String, Value), RunError> {
    let (dir, _) = fleet.back_up().await?;
    let mut verify = kit::command::rakit(fleet.rakit(), ["--json", "backup", "verify", &dir, "--no-photos"]);
    Ok((dir, operator::json(&mut verify, "the verification of a backup").await?))
}

/// Takes a backup while officers write, and verifies it.
pub(super) async fn take(fleet: &Fleet) -> Result<BackupCopy, RunError> {
    let (dir, verified) = backed_up(fleet).await?;
    let index = operator::number(&verified, "index")?;
    let hash = text(&verified, "state_hash")?;
    let mut hashes = 0;
    // A node keeps state hashes for only some indexes, so skip any node that returns no hash for this one.
    for node in fleet.operators() {
        if let Ok(answer) = node.state_hash(Some(index)).await {
            hashes += 1;
            if answer.value.hash != hash {
                let value = answer.value.hash;
                return Err(violation(format!(
                    "at index {index} the backup has state {hash}, a node says {value}"
                )));
            }
        }
    }
    print(&format!("backup at index {index}: {hashes} nodes remember that index, with its hash"));
    Ok(BackupCopy { dir, index, content_hash: text(&verified, "content_hash")? })
}

/// Restores the backup as a new cluster, which must have exactly the acknowledged writes up to the backup's index.
pub(super) async fn restore(fleet: &Fleet, backup: &BackupCopy, record: &Record) -> Result<(), RunError> {
    let (restored, printed) = fleet.restore_beside(&backup.dir).await?;
    if text(&printed, "content_hash")? != backup.content_hash {
        return Err(violation(format!("the restored data differs from the backup: {printed}")));
    }
    // Back up before signing in. A sign-in would change the account's state, so the content hashes would differ.
    let (_, again) = backed_up(&restored).await?;
    if text(&again, "content_hash")? != backup.content_hash {
        return Err(violation(format!("the restored cluster differs from the backup: {again}")));
    }
    let writes = check(&restored, record, backup.index).await?;
    print(&format!(
        "the restored cluster has the {writes} writes up to index {} and no others",
        backup.index
    ));
    Ok(())
}
