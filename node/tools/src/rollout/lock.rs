//! The lock that allows one rollout command at a time.
//!
//! Invariant: each state file has one lock, and only the lock's holder restarts nodes. A `rakit rollout` command holds
//! the lock. If that command is killed while its `--restart` hook runs, the hook keeps the lock.

use std::fs::{File, OpenOptions, TryLockError};
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use tokio::time::Instant;

use super::state::StateFile;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// An exclusive lock on a rollout's state file.
#[derive(Debug)]
pub struct Lock(File);

impl Lock {
    /// Takes the lock for a state file, waiting up to `patience`. The empty lock file is never removed, because
    /// removing it would allow two holders.
    pub async fn take(state: &StateFile, patience: Duration, output: &Output) -> Result<Self, Failure> {
        let mut path = state.0.clone().into_os_string();
        path.push(".lock");
        let path = PathBuf::from(path);
        let shown = path.display();
        let failed = |error: std::io::Error| {
            Failure::precondition(text!(
                "{shown}: tidak dapat dikunci: {error}; sebutkan berkas lain dengan --state",
                "{shown}: cannot be locked: {error}; name another file with --state"
            ))
        };
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(&path);
        let file = file.map_err(failed)?;
        let deadline = Instant::now() + patience;
        let mut reported = false;
        loop {
            match file.try_lock() {
                Ok(()) => return Ok(Self(file)),
                Err(TryLockError::Error(error)) => return Err(failed(error)),
                Err(TryLockError::WouldBlock) => {}
            }
            if Instant::now() >= deadline {
                return Err(Failure::precondition(text!(
                    "pergantian lain, atau perintah --restart yang ditinggalkannya, masih berjalan; tunggu atau akhiri (prosesnya: fuser {shown}), lalu jalankan lagi",
                    "another rollout, or the --restart command that it left behind, is still at work; wait for it or end it (its processes: fuser {shown}), then run again"
                )));
            }
            if !reported {
                output.note(&text!(
                    "menunggu pergantian lain, atau perintah --restart yang ditinggalkannya, berakhir",
                    "waiting for another rollout, or the --restart command that it left behind, to end"
                ));
                reported = true;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Duplicates the handle of the empty lock file. A hook that gets it as standard input holds the lock while it is
    /// open.
    pub(super) fn shared(&self) -> std::io::Result<Stdio> {
        self.0.try_clone().map(Stdio::from)
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[tokio::test]
    async fn rollout_lock_is_held_until_orphaned_hook_exits() {
        let folder = tempfile::tempdir().expect("a folder");
        let (state, output) = (StateFile(folder.path().join("rollout.json")), Output::new(true));
        let lock = Lock::take(&state, Duration::ZERO, &output).await.expect("nobody has it");
        let input = lock.shared().expect("a file");
        let mut hook = Command::new("sleep").arg("60").stdin(input).spawn().expect("a hook");
        drop(lock);
        let refused = Lock::take(&state, POLL_INTERVAL, &output).await.expect_err("the hook has it");
        assert!(refused.text.contains("--restart"), "{refused}");
        hook.kill().expect("it runs");
        hook.wait().expect("it ends");
        drop(Lock::take(&state, Duration::ZERO, &output).await.expect("it is free again"));
    }
}
