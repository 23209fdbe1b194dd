//! Golden bytes of the metadata records. A separate program computed them from `docs/developing/data-format.md`, so
//! they test this code against the format. To change an encoding, add a new format byte; never change the bytes here.

use bytes::Bytes;
use tally::ids::{AttachmentId, LogTime, hex};

use super::group::{OpenGroup, Salt, decode_group, has_later_group};
use super::{
    AppliedRecord, CodecError, LogPositions, Mark, decode_applied, decode_attachment_record,
    decode_attachment_totals, decode_entry, decode_identity, decode_log_id, decode_mark, decode_sums,
    decode_vote, encode_applied, encode_attachment_record, encode_attachment_totals, encode_entry,
    encode_identity, encode_log_id, encode_mark, encode_sums, encode_vote,
};
use crate::entry::{LogEntry, LogId, Payload, Vote};
use crate::identity::Identity;
use crate::records::{
    AttachmentMetadata, AttachmentRecord, BUCKETS, MediaType, Scan, ScanResult, StateSums, Totals,
};

const ID: LogId = LogId { term: 7, index: 1000 };
const VOTE: Vote = Vote { term: 300, node: 2, committed: true };
const HASH: u128 = 0x0123_4567_89ab_cdef_0123_4567_89ab_cdef;

const TOTALS: Totals = Totals { count: 2, bytes: 70_000, exact: true };

fn attachment_record() -> AttachmentRecord {
    let scan = Scan { at: LogTime(9), engine: "clamav 1.4".to_owned(), verdict: ScanResult::Clean };
    let about = AttachmentMetadata { media_type: MediaType::Jpeg, scan: Some(scan) };
    AttachmentRecord { generation: 2, id: AttachmentId([7; 32]), size: 300, stored_at: LogTime(8), about }
}

fn identity() -> Identity {
    Identity { cluster: [0x11; 16], epoch: 1, node: 3, incarnation: [0x22; 16], edge: false }
}

fn applied() -> AppliedRecord {
    let membership = Some(Bytes::from_static(&[1, 2, 3]));
    AppliedRecord { id: Some(ID), membership_id: None, membership, hash: HASH }
}

fn mark() -> Mark {
    Mark { generation: 5, sequence: 70_000, vote: Some(VOTE), last: Some(ID) }
}

fn sums() -> StateSums {
    let mut buckets = [0; BUCKETS];
    buckets[..3].copy_from_slice(&[250, 251, u64::MAX]);
    StateSums { hash: HASH, buckets }
}

fn entries() -> [LogEntry; 3] {
    let entry = |term, index, payload| LogEntry { id: LogId { term, index }, payload };
    [
        entry(7, 1000, Payload::Blank),
        entry(7, 1001, Payload::Proposal(Bytes::from_static(b"frame"))),
        entry(8, 1002, Payload::Membership(Bytes::from_static(&[0, 0xff]))),
    ]
}

#[test]
fn meta_frames_match_golden_bytes() {
    let frames = [
        encode_identity(&identity()),
        encode_log_id(&ID),
        encode_vote(&VOTE),
        encode_applied(&applied()),
        encode_mark(&mark()),
        encode_sums(&sums()),
        encode_attachment_record(&attachment_record()),
        encode_attachment_totals(&TOTALS),
    ];
    let golden = [
        "41780cef881111111111111111111111111111111101032222222222222222222222222222222200",
        "41a9f2abfc07fbe803",
        "41dc1ffb66fb2c010201",
        "415824b8650107fbe803000103010203feefcdab8967452301efcdab8967452301",
        "41dbef936305fc7011010001fb2c0102010107fbe803",
        concat!(
            "41573fec36feefcdab8967452301efcdab8967452301fafbfb00fdffffffffffffffff",
            "000000000000000000000000000000000000000000000000000000000000",
            "00000000000000000000000000000000000000000000000000000000000000",
        ),
        "614461598c020707070707070707070707070707070707070707070707070707070707070707fb2c01080101090a636c616d617620312e3401",
        "6147c569a202fc7011010001",
    ];
    assert_eq!(frames.map(|frame| hex(&frame)), golden);
}

#[test]
fn meta_frames_round_trip() {
    assert_eq!(decode_identity(&encode_identity(&identity())), Ok(identity()));
    assert_eq!(decode_log_id(&encode_log_id(&ID)), Ok(ID));
    assert_eq!(decode_vote(&encode_vote(&VOTE)), Ok(VOTE));
    assert_eq!(decode_applied(&encode_applied(&applied())), Ok(applied()));
    assert_eq!(decode_mark(&encode_mark(&mark())), Ok(mark()));
    assert_eq!(decode_sums(&encode_sums(&sums())), Ok(sums()));
    assert_eq!(
        decode_attachment_record(&encode_attachment_record(&attachment_record())),
        Ok(attachment_record())
    );
    assert_eq!(decode_attachment_totals(&encode_attachment_totals(&TOTALS)), Ok(TOTALS));
}

#[test]
fn entries_match_golden_bytes() {
    let golden = [
        "31592a9089010000000000000007",
        "312f1250120200000000000000076672616d65",
        "31be8c4b3703000000000000000800ff",
    ];
    assert_eq!(entries().map(|entry| hex(&encode_entry(&entry))), golden);
}

#[test]
fn entry_decodes_only_under_its_own_index() {
    for entry in entries() {
        let value = Bytes::from(encode_entry(&entry));
        assert_eq!(decode_entry(entry.id.index, &value), Ok(entry.clone()));
        assert_eq!(decode_entry(entry.id.index + 1, &value), Err(CodecError::Checksum));
    }
}

#[test]
fn entry_with_flipped_bit_fails_to_decode() {
    for entry in entries() {
        let value = encode_entry(&entry);
        for bit in 0..value.len() * 8 {
            let mut flipped = value.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert!(decode_entry(entry.id.index, &flipped.into()).is_err(), "bit {bit} of {entry:?}");
        }
    }
}

const POSITIONS: LogPositions = LogPositions {
    vote: Some(VOTE),
    committed: Some(ID),
    purged: None,
    last: Some(LogId { term: 8, index: 1002 }),
    first_segment: 3,
};
const SEQUENCE: u64 = (1 << 48) + 9;

fn salt(segment: u64) -> Salt {
    Salt::of(&identity().incarnation, segment)
}

/// A sample group, encoded for segment 4.
fn group() -> Vec<u8> {
    let mut group = OpenGroup::new();
    for entry in entries() {
        group.push(&entry);
    }
    group.seal(salt(4), SEQUENCE, &POSITIONS)
}

#[test]
fn log_entry_group_matches_golden_bytes() {
    let golden = concat!(
        "320df717e300010000000000090000000000000055000000000000006c854fc9c4",
        "00000000000003e80000000e31592a9089010000000000000007",
        "00000000000003e900000013312f1250120200000000000000076672616d65",
        "00000000000003ea0000001031be8c4b3703000000000000000800ff",
        "41d698c71b01fb2c0102010107fbe803000108fbea0303",
    );
    let bytes = Bytes::from(group());
    assert_eq!(hex(&bytes), golden);
    let read = decode_group(salt(4), &bytes).unwrap().unwrap();
    assert_eq!((read.sequence, read.positions, read.bytes), (SEQUENCE, POSITIONS, bytes.len()));
    let values =
        read.entries.into_iter().map(|(index, value)| decode_entry(index, &bytes.slice(value)).unwrap());
    assert!(values.eq(entries()));
}

#[test]
fn log_entry_group_is_rejected_if_damaged_or_from_another_segment() {
    let whole = group();
    assert_eq!(decode_group(salt(5), &whole), Ok(None));
    let shifted = [&[0], &*whole].concat();
    assert!(has_later_group(salt(4), &shifted) && !has_later_group(salt(5), &shifted));
    let by_chance = [&[0], &*OpenGroup::new().seal(salt(4), 0x1234_5678_9abc_def0, &POSITIONS)].concat();
    assert!(!has_later_group(salt(4), &by_chance));
    for bit in 0..whole.len() * 8 {
        let mut flipped = whole.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        assert_eq!(decode_group(salt(4), &flipped), Ok(None), "bit {bit}");
        assert_eq!(decode_group(salt(4), &whole[..bit / 8]), Ok(None), "{} bytes", bit / 8);
    }
}
