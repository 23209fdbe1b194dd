//! A running `rakit node invite`, which waits for one node to join.

use std::io;
use std::path::{Path, PathBuf};

use serde_json::Value;
use tokio::process::{Child, Command};

use crate::command::finish;
use crate::wait::{PATIENCE, poll};

/// An open invitation. The command is killed on drop.
#[derive(Debug)]
pub struct Invitation {
    child: Child,
    /// The file for `rakit join`.
    pub file: PathBuf,
}

impl Invitation {
    /// Runs `invite` with the CA in `authority`, and waits until it has written `file`. `invite` must be
    /// `rakit --json node invite` with the flags that name the cluster.
    pub async fn open(mut invite: Command, authority: &Path, file: &Path) -> io::Result<Self> {
        let mut child = invite.arg("--ca-dir").arg(authority).arg("--out").arg(file).spawn()?;
        poll(PATIENCE, async || (file.exists() || !matches!(child.try_wait(), Ok(None))).then_some(())).await;
        if file.exists() {
            return Ok(Self { child, file: file.to_owned() });
        }
        Err(io::Error::other(format!("the invitation failed: {}", finish(child, PATIENCE).await?.reason())))
    }

    /// Waits for the join, and returns the ID that the new node received.
    pub async fn guest(self) -> io::Result<u64> {
        let output = finish(self.child, PATIENCE).await?;
        let id = serde_json::from_str::<Value>(&output.stdout).ok().and_then(|answer| answer["id"].as_u64());
        id.filter(|_| output.done())
            .ok_or_else(|| io::Error::other(format!("the invitation failed: {output:?}")))
    }
}
