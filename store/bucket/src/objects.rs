//! Stores attachments as objects named `FOLDER/HH/SHA256`. An object's headers hold its media type and its malware scan
//! result. A copy of the bucket may lose them, so the type comes from the bytes, and an "infected" verdict is also the
//! content of an object.
//!
//! Invariant: each list request covers one flat directory, because object stores differ in how they paginate nested
//! directories.

use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use object_store::{Attribute, Attributes};
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use tally::attachment::{
    AttachmentMetadata, CACHE_CONTROL, ENGINE_BYTES_MAX, MediaType, Scan, ScanResult, parse_name,
};
use tally::ids::{AttachmentId, LogTime, hex};

use crate::client::{Bucket, Object};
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
        (Attribute::CacheControl, CACHE_CONTROL),
        (Attribute::ContentDisposition, "attachment"),
    ]);
    if let Some(scan) = &about.scan {
        attributes.insert(SCAN, scan_text(scan).into());
    }
    attributes
}

fn scan_text(Scan { at, engine, verdict }: &Scan) -> String {
    format!("1,{},{},{}", verdict.number(), at.0, utf8_percent_encode(engine, NON_ALPHANUMERIC))
}

fn parse_scan(text: &str) -> Option<Scan> {
    let ["1", verdict, at, engine] = text.split(',').collect::<Vec<_>>()[..] else { return None };
    let engine =
        percent_decode_str(engine).decode_utf8().ok().filter(|engine| engine.len() <= ENGINE_BYTES_MAX)?;
    let verdict = ScanResult::from_number(verdict.parse().ok()?)?;
    Some(Scan { at: LogTime(at.parse().ok()?), engine: engine.into_owned(), verdict })
}

fn header_scan(object: &Object) -> Option<Scan> {
    parse_scan(object.attributes.get(&SCAN)?)
}

fn header_type(object: &Object) -> Option<MediaType> {
    MediaType::parse(object.attributes.get(&Attribute::ContentType)?)
}

/// The key of the object that holds an attachment's "infected" verdict.
fn finding_key(id: AttachmentId) -> String {
    format!("infected-v1/{}", hex(&id.0))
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
        self.keep_finding(attachment).await?;
        self.write(&folder.key(attachment.id), attachment.bytes.clone(), attributes(&attachment.about)).await
    }

    /// If the attachment is infected, makes sure that this verdict survives the loss of its headers.
    pub async fn keep_finding(&self, attachment: &Attachment) -> Result<(), BucketError> {
        let Some(scan) = attachment.about.scan.as_ref().filter(|_| attachment.is_infected()) else {
            return Ok(());
        };
        if self.finding(attachment.id).await?.is_some() {
            return Ok(());
        }
        self.write(&finding_key(attachment.id), scan_text(scan).into(), Attributes::new()).await
    }

    /// Undoes [`Self::keep_finding`].
    pub async fn remove_finding(&self, id: AttachmentId) -> Result<(), BucketError> {
        self.remove(&finding_key(id)).await
    }

    async fn finding(&self, id: AttachmentId) -> Result<Option<Scan>, BucketError> {
        let object = self.read(&finding_key(id), false).await?;
        Ok(object.and_then(|object| parse_scan(str::from_utf8(&object.bytes).ok()?)))
    }

    async fn scan_of(&self, id: AttachmentId, object: &Object) -> Result<Option<Scan>, BucketError> {
        match header_scan(object) {
            None => self.finding(id).await,
            scan => Ok(scan),
        }
    }

    /// Reads an attachment and checks it against its id. Only wrong bytes count as damage.
    pub async fn get(&self, folder: Folder, id: AttachmentId) -> Result<Option<Attachment>, BucketError> {
        Ok(self.inspect(folder, id).await?.map(|(attachment, _)| attachment))
    }

    /// Like [`Self::get`]. Also returns whether the headers are right; if not, [`Self::put`] repairs them.
    pub async fn inspect(
        &self,
        folder: Folder,
        id: AttachmentId,
    ) -> Result<Option<(Attachment, bool)>, BucketError> {
        let key = folder.key(id);
        let Some(object) = self.read(&key, false).await? else { return Ok(None) };
        if self.id_of(object.bytes.clone()).await? != id {
            return Err(self.damaged(&key));
        }
        // Every upload shows its type in its first bytes. Anything else is safest as a document, which no page embeds.
        let media_type = MediaType::detect(&object.bytes).unwrap_or(MediaType::Pdf);
        let scan = self.scan_of(id, &object).await?;
        // Releases up to 0.5.0 let caches keep an object for a year.
        let caching = object.attributes.get(&Attribute::CacheControl);
        let is_immutable = caching.is_some_and(|caching| caching.contains("immutable"));
        let has_headers =
            header_type(&object) == Some(media_type) && header_scan(&object) == scan && !is_immutable;
        let about = AttachmentMetadata { media_type, scan };
        Ok(Some((Attachment { id, bytes: object.bytes, about }, has_headers)))
    }

    /// The size and metadata of an attachment. Its bytes are read only if its headers have no type.
    pub async fn head(
        &self,
        folder: Folder,
        id: AttachmentId,
    ) -> Result<Option<(u64, AttachmentMetadata)>, BucketError> {
        let Some(object) = self.read(&folder.key(id), true).await? else { return Ok(None) };
        let about = match header_type(&object) {
            Some(media_type) => {
                Some(AttachmentMetadata { media_type, scan: self.scan_of(id, &object).await? })
            }
            None => self.get(folder, id).await?.map(|attachment| attachment.about),
        };
        Ok(about.map(|about| (object.meta.size, about)))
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
        assert_eq!(parse_scan(headers.get(&SCAN).unwrap()), metadata.scan);
        assert_eq!(finding_key(AttachmentId([0x0a; 32])), format!("infected-v1/{}", "0a".repeat(32)));
    }

    #[test]
    fn malformed_scan_header_is_rejected() {
        for scan in ["", "2,1,9,x", "1,3,9,x", "1,1,x,x", "1,1,9", "1,1,9,%FF"] {
            assert_eq!(parse_scan(scan), None);
        }
    }
}
