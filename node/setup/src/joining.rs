//! The saved progress of `rakit join`, so that the command can resume.
//!
//! Until the data directory is complete, `TLS-DIRECTORY.joining` holds the node's keys, the join request and the
//! cluster's answer. After that, `DATA/joined.json` records the invitation until the node starts serving.
//!
//! Invariant: a node does not serve until its join has finished. Until then it has not voted or acknowledged anything
//! since it began to join, so a resumed join can safely create an empty log.

use std::path::{Path, PathBuf};

use api_contract::dto::joining::{JoinAnswer, JoinBody};
use serde::{Deserialize, Serialize};

use crate::ca::NodeKeys;
use crate::durable::{self, Access};
use crate::failure::{Failure, file_error};
use crate::settings::Settings;
use crate::text;

/// Format version of the file that records a join's progress. This release reads and writes only this version.
pub const FORMAT: u32 = 1;
const RECEIPT: &str = "joined.json";

/// A join that is under way.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Progress {
    pub format: u32,
    /// Digest of the invitation. Only the same invitation resumes the join.
    pub invitation_sha256: String,
    pub keys: NodeKeys,
    /// The request, sent unchanged on each attempt.
    pub request: JoinBody,
    /// The cluster's answer to the join request. It is saved only after any older data has been moved away. So once
    /// this field is set, everything in the data and TLS directories comes from this join.
    pub answer: Option<JoinAnswer>,
}

/// The record of a finished join.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Receipt {
    pub format: u32,
    /// Digest of the invitation that was used.
    pub invitation_sha256: String,
    pub id: u64,
}

fn progress_path(settings: &Settings) -> PathBuf {
    let directory = settings.tls.peer_key.parent().filter(|parent| parent.file_name().is_some());
    directory.unwrap_or(Path::new("tls")).with_added_extension("joining")
}

fn write(path: &Path, value: &impl Serialize) -> Result<(), Failure> {
    let bytes = serde_json::to_vec(value).map_err(|error| file_error(path, &error))?;
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    let written = parent
        .map_or(Ok(()), durable::create_directory)
        .and_then(|()| durable::write(path, &bytes, Access::Owner));
    written.map_err(|error| file_error(path, &error))
}

impl Progress {
    /// Reads the saved progress of a join. Returns `None` if no join is under way.
    pub fn load(settings: &Settings) -> Result<Option<Self>, Failure> {
        let path = progress_path(settings);
        match durable::read_json::<Self>(&path)? {
            Some(progress) if progress.format != FORMAT => {
                Err(file_error(&path, &format!("format {}", progress.format)))
            }
            progress => Ok(progress),
        }
    }

    /// Writes the record durably.
    pub fn save(&self, settings: &Settings) -> Result<(), Failure> {
        write(&progress_path(settings), self)
    }

    pub fn remove(settings: &Settings) -> Result<(), Failure> {
        let path = std::path::absolute(progress_path(settings))
            .map_err(|error| Failure::failed(error.to_string()))?;
        durable::remove(&path).map_err(|error| file_error(&path, &error))
    }
}

impl Receipt {
    /// Reads the receipt; `None` if it is missing or damaged.
    pub fn load(settings: &Settings) -> Option<Self> {
        durable::read_json(&settings.node.data.join(RECEIPT)).ok()?
    }

    /// Writes this record of the finished join durably to the data directory.
    pub fn save(&self, settings: &Settings) -> Result<(), Failure> {
        write(&settings.node.data.join(RECEIPT), self)
    }
}

/// Keeps a node from serving while its join is half done.
pub fn refuse_unfinished(settings: &Settings) -> Result<(), Failure> {
    if Progress::load(settings)?.is_some_and(|progress| progress.answer.is_some()) {
        return Err(Failure::precondition(text!(
            "`rakit join` di mesin ini terputus; jalankan lagi perintah yang sama",
            "`rakit join` was interrupted on this machine; run the same command again"
        )));
    }
    Ok(())
}

/// Removes the join's files, so that the join cannot be resumed. Call this when the node starts serving, because the
/// invitation is then used up.
pub fn forget(settings: &Settings) {
    for forgotten in [
        durable::remove(&settings.node.data.join(RECEIPT)).map_err(|error| error.to_string()),
        Progress::remove(settings).map_err(|failure| failure.text),
    ] {
        if let Err(error) = forgotten {
            tracing::debug!(error, "a file of the join was not removed");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_and_receipt_match_golden_json() {
        let progress = r#"{"format":1,"invitation_sha256":"ab","keys":{"peer":"p","server":"s","peer_request":"q","server_request":"r"},"request":{"peer_request":"q","server_request":"r","hosts":["h"],"incarnation":"01","peer_address":"h:8082","officer_url":"o","public_url":"u"},"answer":{"id":4,"edge":false,"epoch":1,"peer_certificate":"c","server_certificate":"d","authority":"a"}}"#;
        let read: Progress = serde_json::from_str(progress).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), progress);
        let receipt = r#"{"format":1,"invitation_sha256":"ab","id":4}"#;
        let read: Receipt = serde_json::from_str(receipt).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), receipt);
    }
}
