//! Checks that invalid frames are refused, and that decoding never panics. `golden` covers valid frames.

use bytes::{Bytes, BytesMut};
use openraft::raft::AppendEntriesRequest;
use proptest::prelude::*;
use store::{AttachmentMetadata, HashPoint, MediaType, Scan, ScanResult};
use tally::ids::{LogTime, NodeId};

use super::append::Append;
use super::*;
use crate::freshness::Pulse;
use crate::member::{Member, MemberRole};
use crate::types::{RaftEntry, RaftLogId, RaftMembership, RaftVote, raft_log_id, raft_vote};

pub(super) fn id(term: u64, index: u64) -> RaftLogId {
    raft_log_id(store::LogId { term, index })
}

pub(super) fn a_vote() -> RaftVote {
    raft_vote(store::Vote { term: 7, node: 2, committed: true })
}

pub(super) fn a_member() -> Member {
    Member {
        id: NodeId(3),
        role: MemberRole::Edge,
        incarnation: [9; 16],
        peer_address: "a:1".into(),
        officer_url: "b".into(),
        public_url: String::new(),
        ops_url: "d".into(),
    }
}

pub(super) fn a_membership() -> RaftMembership {
    let voters = vec![[1, 2].into(), [2].into()];
    let nodes = [(1, Member::default()), (2, Member::default()), (3, a_member())];
    RaftMembership::new(voters, std::collections::BTreeMap::from(nodes)).unwrap()
}

#[test]
fn empty_membership_round_trips() {
    let empty = RaftMembership::default();
    assert_eq!(membership::decode(&membership::encode(&empty)), Ok(empty));
}

#[test]
fn scanner_name_too_long_for_the_disk_is_refused() {
    let scan = Scan { at: LogTime(7), engine: "x".repeat(200), verdict: ScanResult::Clean };
    let about = AttachmentMetadata { media_type: MediaType::Pdf, scan: Some(scan) };
    let response = attachments::PartResponse { size: 8, about, bytes: Bytes::from_static(b"xyz") };
    let frame = attachments::READ_RESPONSE.encode(&Some(response));
    assert_eq!(attachments::READ_RESPONSE.decode(frame), Err(WireError::TooLarge));
}

#[test]
fn corrupt_frames_fail_with_specific_error() {
    let good = query::encode_read_index_response(Some(1));
    let change = |place: usize, value: u8| {
        let mut bytes = good.to_vec();
        bytes[place] = value;
        query::decode_read_index_response(Bytes::from(bytes)).unwrap_err()
    };
    assert_eq!(change(0, 9), WireError::Format(9));
    assert_eq!(change(1, 1), WireError::Kind(1));
    assert_eq!(change(2, 0xff), WireError::TooLarge);
    assert_eq!(change(12, 0xff), WireError::Checksum);
    let mut longer = good.to_vec();
    longer.push(0);
    assert_eq!(query::decode_read_index_response(longer.into()), Err(WireError::Leftover));
    assert_eq!(query::decode_read_index_response(good.slice(..12)), Err(WireError::Short));
}

#[test]
fn too_many_hash_points_are_refused() {
    let points = vec![HashPoint { index: 7, hash: 5 }; points::POINTS_MAX + 1];
    let frame = points::POINTS_RESPONSE.encode(&points::Points { quarantined: false, points });
    assert_eq!(points::POINTS_RESPONSE.decode(frame), Err(WireError::TooLarge));
}

#[test]
fn append_with_index_gap_is_refused() {
    let blank = |index| RaftEntry { log_id: id(7, index), payload: openraft::EntryPayload::Blank };
    let decoded = |previous: Option<u64>, indexes: [u64; 2]| {
        let request = AppendEntriesRequest {
            vote: a_vote(),
            prev_log_id: previous.map(|index| id(7, index)),
            entries: indexes.map(blank).into(),
            leader_commit: None,
        };
        append::decode_request(append::encode_request(&Append { request, pulse: Pulse::default() }))
    };
    assert!(decoded(Some(1), [2, 3]).is_ok());
    assert!(decoded(None, [0, 1]).is_ok());
    for (previous, indexes) in [(Some(1), [3, 4]), (Some(1), [2, 4]), (None, [5, 6])] {
        assert_eq!(decoded(previous, indexes).unwrap_err(), WireError::Value, "{previous:?}, {indexes:?}");
    }
}

#[test]
fn stream_split_at_any_byte_yields_same_frames() {
    let one = query::encode_read_index_response(Some(1));
    let two = query::HELLO_REQUEST.encode(&());
    let stream = [one.as_ref(), two.as_ref()].concat();
    for cut in 0..=stream.len() {
        let mut buffer = BytesMut::from(&stream[..cut]);
        let mut frames = Vec::new();
        while let Some(frame) = take_frame(&mut buffer).unwrap() {
            frames.push(frame);
        }
        buffer.extend_from_slice(&stream[cut..]);
        while let Some(frame) = take_frame(&mut buffer).unwrap() {
            frames.push(frame);
        }
        assert_eq!(frames, [one.clone(), two.clone()], "cut at {cut}");
    }
}

/// Wraps a body in valid frames and feeds them to every decoder.
fn decode_as_every_kind(body: &[u8]) {
    for kind in Kind::ALL {
        let mut input = vec![kind.number()];
        input.extend_from_slice(body);
        crate::fuzzing::frames(&input);
    }
    drop(membership::decode(&Bytes::copy_from_slice(body)));
    query::HELLO_REQUEST.decode(Bytes::copy_from_slice(body)).ok();
    drop(take_frame(&mut BytesMut::from(body)));
}

proptest! {
    #[test]
    fn decoders_never_panic_on_random_bytes(body in proptest::collection::vec(any::<u8>(), 0..200)) {
        decode_as_every_kind(&body);
    }

    #[test]
    fn decoders_never_panic_on_corrupted_membership(place in 0_usize..400, value: u8) {
        let mut membership = membership::encode(&a_membership()).to_vec();
        if let Some(byte) = membership.get_mut(place) {
            *byte = value;
        }
        decode_as_every_kind(&membership);
    }
}
