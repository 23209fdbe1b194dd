//! Stored metadata: identity, vote, `SYNCED` marks, applied position, hashes and manifests.

use bytes::Bytes;

use super::frame::{
    CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Format, Stored, seal, unseal,
};
use super::v1::{choice, record};
use crate::entry::{LogId, Payload, Vote};
use crate::identity::Identity;
use crate::records::{
    AttachmentMetadata, AttachmentRecord, BUCKETS, BackupManifest, BackupObject, BatchEntry, LogBatch,
    LogLink, Manifest, ManifestFile, MediaType, ObjectKind, Scan, ScanResult, SnapshotMeta, StateSums,
    Totals,
};

/// Records how much of the log has been applied to the state. This row is written atomically with the applied changes.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct AppliedRecord {
    pub(crate) id: Option<LogId>,
    pub(crate) membership_id: Option<LogId>,
    pub(crate) membership: Option<Bytes>,
    /// Running hash of the rows.
    pub(crate) hash: u128,
}

/// The durable position of the log, recorded in the `SYNCED` file to detect lost flushes.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct Mark {
    /// Incremented with each write. Of the slots in the `SYNCED` file, the one with the higher generation is newer.
    pub(crate) generation: u64,
    /// The highest sequence number known to be flushed. If the log uses segment files, this is the number of the last
    /// flushed group of entries. Otherwise it is the log database's sequence number.
    pub(crate) sequence: u64,
    /// The Raft vote at the time of the recorded flush.
    pub(crate) vote: Option<Vote>,
    /// The last log entry at the time of the recorded flush.
    pub(crate) last: Option<LogId>,
}

/// The state of the log after one flush. It is stored at the end of the data that the flush adds to a segment.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct LogPositions {
    pub(crate) vote: Option<Vote>,
    pub(crate) committed: Option<LogId>,
    pub(crate) purged: Option<LogId>,
    pub(crate) last: Option<LogId>,
    /// The oldest segment that the log needs.
    pub(crate) first_segment: u64,
}

record! {
    LogIdV1 for LogId { term: u64, index: u64 }
}

record! {
    VoteV1 for Vote { term: u64, node: u64, committed: bool }
}

record! {
    IdentityV1 for Identity { cluster: [u8; 16], epoch: u64, node: u64, incarnation: [u8; 16], edge: bool }
}

record! {
    AppliedV1 for AppliedRecord {
        id: Option<LogIdV1>,
        membership_id: Option<LogIdV1>,
        membership: Option<Vec<u8>>,
        hash: u128,
    }
}

record! {
    SumsV1 for StateSums { hash: u128, buckets: [u64; BUCKETS] }
}

record! {
    MarkV1 for Mark { generation: u64, sequence: u64, vote: Option<VoteV1>, last: Option<LogIdV1> }
}

record! {
    LogPositionsV1 for LogPositions {
        vote: Option<VoteV1>,
        committed: Option<LogIdV1>,
        purged: Option<LogIdV1>,
        last: Option<LogIdV1>,
        first_segment: u64,
    }
}

record! {
    SnapshotMetaV1 for SnapshotMeta {
        cluster: [u8; 16],
        epoch: u64,
        applied: Option<LogIdV1>,
        membership_id: Option<LogIdV1>,
        membership: Option<Vec<u8>>,
        hash: u128,
        level: u32,
    }
}

record! {
    ManifestFileV1 for ManifestFile { name: String, size: u64, sha256: [u8; 32] }
}

record! {
    ManifestV1 for Manifest { id: String, meta: SnapshotMetaV1, files: Vec<ManifestFileV1> }
}

record! {
    ScanV1 for Scan { at: u64, engine: String, verdict: u8 }
}

record! {
    AboutV1 for AttachmentMetadata { media_type: u8, scan: Option<ScanV1> }
}

record! {
    AttachmentRecordV1 for AttachmentRecord { generation: u64, id: [u8; 32], size: u64, stored_at: u64, about: AboutV1 }
}

record! {
    TotalsV1 for Totals { count: u64, bytes: u64, exact: bool }
}

impl Stored<MediaType> for u8 {
    fn of(value: &MediaType) -> Self {
        value.number()
    }

    fn restore(self) -> Result<MediaType, CodecError> {
        MediaType::from_number(self).ok_or(CodecError::Value("MediaType"))
    }
}

impl Stored<ScanResult> for u8 {
    fn of(value: &ScanResult) -> Self {
        value.number()
    }

    fn restore(self) -> Result<ScanResult, CodecError> {
        ScanResult::from_number(self).ok_or(CodecError::Value("Verdict"))
    }
}

choice! {
    ObjectKindV1 for ObjectKind {
        1 => State,
    }
}

record! {
    BackupObjectV1 for BackupObject { kind: ObjectKindV1, name: String, size: u64, sha256: [u8; 32] }
}

record! {
    BackupV1 for BackupManifest {
        id: String,
        name: String,
        node: u64,
        log_time: u64,
        revisions: u64,
        meta: SnapshotMetaV1,
        objects: Vec<BackupObjectV1>,
    }
}

choice! {
    PayloadV1 for Payload {
        1 => Blank,
        2 => Proposal(frame: Vec<u8>),
        3 => Membership(frame: Vec<u8>),
    }
}

record! {
    BatchEntryV1 for BatchEntry { term: u64, payload: PayloadV1, state_hash: Option<u128> }
}

/// A link without its chain hash.
type LogLinkV1 = (LogIdV1, Option<u64>);

impl Stored<LogLink> for LogLinkV1 {
    fn of(link: &LogLink) -> Self {
        (LogIdV1::of(&link.id), link.fingerprint)
    }

    fn restore(self) -> Result<LogLink, CodecError> {
        Ok(LogLink { id: self.0.restore()?, fingerprint: self.1, chain: None })
    }
}

record! {
    LogBatchV1 for LogBatch {
        cluster: [u8; 16],
        epoch: u64,
        previous: LogLinkV1,
        log_time: u64,
        entries: Vec<BatchEntryV1>,
    }
}

impl Stored<Bytes> for Vec<u8> {
    fn of(value: &Bytes) -> Self {
        value.to_vec()
    }

    fn restore(self) -> Result<Bytes, CodecError> {
        Ok(self.into())
    }
}

/// Defines the encoder and decoder of each format.
macro_rules! frames {
    ($($(#[$only:meta])? $encode:ident, $decode:ident: $value:ty as $stored:ty, $format:ident;)*) => {$(
        $(#[$only])?
        pub(crate) fn $encode(value: &$value) -> Vec<u8> {
            seal(Format::$format, &<$stored as Stored<$value>>::of(value))
        }

        pub(crate) fn $decode(frame: &[u8]) -> Result<$value, CodecError> {
            Stored::<$value>::restore(unseal::<$stored>(Format::$format, frame)?)
        }
    )*};
}

frames! {
    encode_identity, decode_identity: Identity as IdentityV1, MetaV1;
    #[cfg(any(test, fuzzing))] encode_log_id, decode_log_id: LogId as LogIdV1, MetaV1;
    #[cfg(any(test, fuzzing))] encode_vote, decode_vote: Vote as VoteV1, MetaV1;
    encode_applied, decode_applied: AppliedRecord as AppliedV1, MetaV1;
    encode_mark, decode_mark: Mark as MarkV1, MetaV1;
    encode_positions, decode_positions: LogPositions as LogPositionsV1, MetaV1;
    encode_sums, decode_sums: StateSums as SumsV1, MetaV1;
    encode_attachment_record, decode_attachment_record: AttachmentRecord as AttachmentRecordV1, AttachmentV1;
    encode_attachment_totals, decode_attachment_totals: Totals as TotalsV1, AttachmentV1;
    encode_manifest, decode_manifest: Manifest as ManifestV1, ManifestV1;
    encode_backup, decode_backup: BackupManifest as BackupV1, BackupV1;
}

/// Format 2 is format 1, followed by the chain hash of the entry before the batch.
pub(crate) fn encode_log_batch(batch: &LogBatch) -> Vec<u8> {
    match batch.previous.chain {
        None => seal(Format::LogBatchV1, &LogBatchV1::of(batch)),
        Some(chain) => seal(Format::LogBatchV2, &(LogBatchV1::of(batch), chain)),
    }
}

pub(crate) fn decode_log_batch(frame: &[u8]) -> Result<LogBatch, CodecError> {
    if frame.first() != Some(&Format::LogBatchV2.byte()) {
        return unseal::<LogBatchV1>(Format::LogBatchV1, frame)?.restore();
    }
    let (stored, chain) = unseal::<(LogBatchV1, u64)>(Format::LogBatchV2, frame)?;
    let mut batch: LogBatch = stored.restore()?;
    batch.previous.chain = Some(chain);
    Ok(batch)
}
