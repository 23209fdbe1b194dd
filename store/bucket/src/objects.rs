//! Stores attachments as objects named `FOLDER/HH/SHA256`. An object's headers hold its media type and its malware scan
//! result.
//!
//! Invariant: each list request covers one flat directory, because object stores differ in how they paginate nested
//! directories.

use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use object_store::{Attribute, Attributes};
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use tally::attachment::{AttachmentMetadata, ENGINE_BYTES_MAX, MediaType, Scan, ScanResult, parse_name};
use tally::ids::{AttachmentId, LogTime, hex};

use crate::client::Bucket;
use crate::error::BucketError;

/// The header `x-amz-meta-rakit-scan`. It holds the format number (1), the verdict, the time and the escaped name of
/// the scan engine.
const SCAN: Attribute = Attribute::Metadata(std::borrow::Cow::Borrowed("rakit-scan"));
/// Maximum number of list requests sent to fetch one page. The limit ends the loop if a store keeps returning results
/// without any attachment.
const LISTS_MAX: usize = 100;

/// A folder in the bucket, below the configured key prefix.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Folder {
    /// New uploads are stored here.
    Photos,
    /// Attachments that no form has referenced for a long time. They can still be read and restored.
    Trash,
}

/// An attachment whose bytes match its id.
#[derive(Clone, Debug)]
pub struct Attachment {
    /// The SHA-256 of the bytes.
    pub id: AttachmentId,
    pub bytes: Bytes,
    /// The media type and the malware scan result.
    pub about: AttachmentMetadata,
}

#[derive(Clone, Copy, Debug)]
pub struct ListedObject {
    pub id: AttachmentId,
    /// When it was written, in seconds on the store's clock.
    pub written_s: i64,
}

/// One page of a folder's listing: all attachments within a range of ids.
#[derive(Debug)]
pub struct Page {
    /// Sorted by id.
    pub objects: Vec<ListedObject>,
    /// The last id of the range.
    pub through: AttachmentId,
}

impl Page {
    /// The `after` argument for the next page; `None` if this is the last page.
    pub fn next(&self) -> Option<AttachmentId> {
        Some(self.through).filter(|id| id.0 != [u8::MAX; 32])
    }
}

impl Attachment {
    /// Whether the last scan found malware.
    pub fn is_infected(&self) -> bool {
        self.about.scan.as_ref().is_some_and(|scan| scan.verdict == ScanResult::Infected)
    }
}

impl Folder {
    fn directory(self, shard: u8) -> String {
        format!("{}/{shard:02x}/", if self == Self::Photos { "photos" } else { "trash" })
    }

    /// The object key of an attachment, relative to the prefix in the bucket's URL.
    pub fn key(self, id: AttachmentId) -> String {
        self.directory(id.0[0]) + &hex(&id.0)
    }
}

fn last_of(shard: u8) -> AttachmentId {
    let mut id = [u8::MAX; 32];
    id[0] = shard;
    AttachmentId(id)
}

/// The headers stored with an attachment. A CDN in front of the bucket passes them on to browsers.
fn attributes(about: &AttachmentMetadata) -> Attributes {
    let mut attributes = Attributes::from_iter([
        (Attribute::ContentType, about.media_type.name()),
        (Attribute::CacheControl, "public, max-age=31536000, immutable"),
        (Attribute::ContentDisposition, "attachment"),
    ]);
    if let Some(Scan { at, engine, verdict }) = &about.scan {
        let engine = utf8_percent_encode(engine, NON_ALPHANUMERIC);
        attributes.insert(SCAN, format!("1,{},{},{engine}", verdict.number(), at.0).into());
    }
    attributes
}

fn about(attributes: &Attributes) -> Option<AttachmentMetadata> {
    let media_type = MediaType::parse(attributes.get(&Attribute::ContentType)?)?;
    let Some(scan) = attributes.get(&SCAN) else {
        return Some(AttachmentMetadata { media_type, scan: None });
    };
    let ["1", verdict, at, engine] = scan.split(',').collect::<Vec<_>>()[..] else { return None };
    let engine =
        percent_decode_str(engine).decode_utf8().ok().filter(|engine| engine.len() <= ENGINE_BYTES_MAX)?;
    let verdict = ScanResult::from_number(verdict.parse().ok()?)?;
    let scan = Scan { at: LogTime(at.parse().ok()?), engine: engine.into_owned(), verdict };
    Some(AttachmentMetadata { media_type, scan: Some(scan) })
}

impl Bucket {
    pub async fn id_of(&self, bytes: Bytes) -> Result<AttachmentId, BucketError> {
        // On a processor without SHA instructions, aws-lc is faster than the crate `sha2`.
        let hash = self.spawn(async move { digest(&SHA256, &bytes) }).await?;
        let mut id = [0; 32];
        id.copy_from_slice(hash.as_ref());
        Ok(AttachmentId(id))
    }

    /// Stores an attachment, replacing any earlier copy. Returns once the store has confirmed the write.
    pub async fn put(&self, folder: Folder, attachment: &Attachment) -> Result<(), BucketError> {
        self.write(&folder.key(attachment.id), attachment.bytes.clone(), attributes(&attachment.about)).await
    }

    /// Reads an attachment and checks it against its id.
    pub async fn get(&self, folder: Folder, id: AttachmentId) -> Result<Option<Attachment>, BucketError> {
        let key = folder.key(id);
        let Some(object) = self.read(&key, false).await? else { return Ok(None) };
        let is_intact = self.id_of(object.bytes.clone()).await? == id;
        let about = about(&object.attributes).filter(|_| is_intact).ok_or_else(|| self.damaged(&key))?;
        Ok(Some(Attachment { id, bytes: object.bytes, about }))
    }

    /// The size and metadata of an attachment. Its bytes are not checked.
    pub async fn head(
        &self,
        folder: Folder,
        id: AttachmentId,
    ) -> Result<Option<(u64, AttachmentMetadata)>, BucketError> {
        let key = folder.key(id);
        let Some(object) = self.read(&key, true).await? else { return Ok(None) };
        Ok(Some((object.meta.size, about(&object.attributes).ok_or_else(|| self.damaged(&key))?)))
    }

    /// Removes an attachment, if it is there.
    pub async fn delete(&self, folder: Folder, id: AttachmentId) -> Result<(), BucketError> {
        self.remove(&folder.key(id)).await
    }

    /// Lists up to a thousand attachments whose ids come after `after`. A page may be empty even if more pages follow.
    pub async fn page(&self, folder: Folder, after: Option<AttachmentId>) -> Result<Page, BucketError> {
        let (shard, offset) = match after {
            None => (0, None),
            Some(id) if id == last_of(id.0[0]) && id.0[0] < u8::MAX => (id.0[0] + 1, None),
            Some(id) => (id.0[0], Some(folder.key(id))),
        };
        let directory = folder.directory(shard);
        let mut token = None;
        let prefix = self.key(&directory);
        for _ in 0..LISTS_MAX {
            let listed = self.list(&directory, offset.as_deref(), token).await?;
            let objects = listed.result.objects.iter().filter_map(|object| {
                let id = parse_name(object.location.as_ref().strip_prefix(&prefix)?)?;
                (id.0[0] == shard).then_some(ListedObject { id, written_s: object.last_modified.timestamp() })
            });
            let objects: Vec<ListedObject> = objects.collect();
            if !after
                .into_iter()
                .chain(objects.iter().map(|object| object.id))
                .is_sorted_by(|left, right| left < right)
            {
                return Err(BucketError::Unavailable("the store does not list keys in order".to_owned()));
            }
            token = listed.page_token;
            let through =
                if token.is_some() { objects.last().map(|last| last.id) } else { Some(last_of(shard)) };
            if let Some(through) = through {
                return Ok(Page { objects, through });
            }
        }
        Err(BucketError::Unavailable(format!("{prefix} has too many keys that are not attachments")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_and_headers_match_golden_text() {
        assert_eq!(Folder::Photos.key(AttachmentId([0x0a; 32])), format!("photos/0a/{}", "0a".repeat(32)));
        assert_eq!(Folder::Trash.key(AttachmentId([0xff; 32])), format!("trash/ff/{}", "ff".repeat(32)));
        let scan =
            Scan { at: LogTime(9), engine: "ClamAV 1,\u{e9}\n".to_owned(), verdict: ScanResult::Infected };
        let metadata = AttachmentMetadata { media_type: MediaType::Pdf, scan: Some(scan) };
        let headers = attributes(&metadata);
        assert_eq!(headers.get(&SCAN).unwrap().as_ref(), "1,2,9,ClamAV%201%2C%C3%A9%0A");
        assert_eq!(about(&headers), Some(metadata));
    }

    #[test]
    fn malformed_scan_header_is_rejected() {
        for scan in ["", "2,1,9,x", "1,3,9,x", "1,1,x,x", "1,1,9", "1,1,9,%FF"] {
            assert_eq!(
                about(&Attributes::from_iter([(Attribute::ContentType, "image/png"), (SCAN, scan)])),
                None
            );
        }
    }
}
