//! Wire types for attachments.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::sets;

/// Response of `POST /attachments`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Uploaded {
    /// SHA-256 of the stored file, hexadecimal. Forms refer to the file by this hash.
    pub sha256: String,
    /// Its media type.
    #[schema(value_type = sets::MediaType)]
    pub media_type: String,
    /// The file's size in bytes.
    pub size: u64,
    /// Result of the virus scan. It is always `clean`.
    #[schema(value_type = sets::ScanResult)]
    pub scan: String,
}

/// Progress of a node's attachment rescan.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Rescanned {
    /// `never`, `running`, `done` or `failed`.
    #[schema(value_type = sets::RescanState)]
    pub state: String,
    /// The node.
    pub node: u64,
    /// When the rescan began.
    #[schema(required)]
    pub began_at: Option<String>,
    /// When the rescan ended.
    #[schema(required)]
    pub ended_at: Option<String>,
    /// Files scanned.
    pub scanned: u64,
    /// Total size of the scanned files, in bytes.
    pub bytes: u64,
    /// Infected files. They are not served.
    pub infected: u64,
    /// SHA-256 hashes of the first 1,000 infected files.
    pub found: Vec<String>,
    /// The scan engine and virus signatures that were last used.
    #[schema(required)]
    pub engine: Option<String>,
    /// The error, if the state is `failed`.
    #[schema(required)]
    pub failure: Option<String>,
}

/// Response of `GET /attachments/lost`. Each page checks up to 4,096 attachments and lists the lost ones.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct LostAttachments {
    /// Attachments that belong to accepted forms but are not stored on any responding node.
    pub lost: Vec<LostAttachment>,
    /// Nodes that did not answer. They may have copies.
    pub unanswered: Vec<u64>,
    /// Cursor for the next page, to be sent as the `next` parameter. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
}

/// A lost attachment, and the first form that referred to it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct LostAttachment {
    /// SHA-256, hexadecimal.
    pub sha256: String,
    /// The form's contest.
    pub contest: String,
    /// The form's station.
    pub station: String,
}
