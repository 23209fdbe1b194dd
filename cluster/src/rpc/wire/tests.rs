//! Golden bytes of every frame, and checks that decoding never panics.
//!
//! Invariant: golden values never change. A new format gets an additional golden value.

use bytes::{Bytes, BytesMut};
use openraft::raft::{
    AppendEntriesRequest, AppendError, SnapshotResponse, TransferLeaderError, TransferLeaderRequest,
    VoteResponse,
};
use proptest::prelude::*;
use store::{AttachmentMetadata, MediaType, Scan, ScanResult};
use tally::command::{Command, Header, Item, Principal, Proposal};
use tally::ids::{AttachmentId, LogTime, NodeId, hex};
use tally::outcome::{Answer, Outcome};

use super::append::Append;
use super::*;
use crate::DiskLevel;
use crate::error::{OperateError, ProposeError};
use crate::freshness::Pulse;
use crate::member::{Change, Member, MemberRole};
use crate::types::{ProposalBytes, RaftEntry, RaftMembership, raft_log_id, raft_vote};

fn id(term: u64, index: u64) -> crate::types::RaftLogId {
    raft_log_id(store::LogId { term, index })
}

fn a_vote() -> crate::types::RaftVote {
    raft_vote(store::Vote { term: 7, node: 2, committed: true })
}

fn a_member() -> Member {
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

fn a_membership() -> RaftMembership {
    let voters = vec![[1, 2].into(), [2].into()];
    let nodes = [(1, Member::default()), (2, Member::default()), (3, a_member())];
    RaftMembership::new(voters, std::collections::BTreeMap::from(nodes)).unwrap()
}

fn a_part() -> attachments::Part {
    attachments::Part { id: AttachmentId([3; 32]), offset: 5, length: 6 }
}

fn a_part_response() -> attachments::PartResponse {
    let scan = Scan { at: LogTime(7), engine: "clamav".into(), verdict: ScanResult::Clean };
    let about = AttachmentMetadata { media_type: MediaType::Pdf, scan: Some(scan) };
    attachments::PartResponse { size: 8, about, bytes: Bytes::from_static(b"xyz") }
}

#[track_caller]
fn round_trip<T: Field + std::fmt::Debug + PartialEq>(codec: &Codec<T>, value: &T) {
    assert_eq!(codec.decode(codec.encode(value)).as_ref(), Ok(value));
}

#[test]
fn attachment_frames_round_trip() {
    let names = vec![AttachmentId([1; 32]), AttachmentId([2; 32])];
    round_trip(&attachments::HOLD_REQUEST, &(LogTime(9), names.clone()));
    round_trip(&attachments::HOLD_RESPONSE, &vec![true]);
    round_trip(&attachments::READ_REQUEST, &a_part());
    round_trip(&attachments::READ_RESPONSE, &None);
    round_trip(&attachments::READ_RESPONSE, &Some(a_part_response()));
    round_trip(&attachments::CHECK_REQUEST, &names);
    round_trip(&attachments::CHECK_RESPONSE, &vec![]);
    // Decoding fails if the name of the virus scanner is too long to be stored on disk.
    let mut long = a_part_response();
    long.about.scan = long.about.scan.map(|scan| Scan { engine: "x".repeat(200), ..scan });
    let frame = attachments::READ_RESPONSE.encode(&Some(long));
    assert_eq!(attachments::READ_RESPONSE.decode(frame), Err(WireError::TooLarge));
}

#[test]
fn frames_match_golden_bytes() {
    let vote = vote::VoteFrame { vote: a_vote(), last_log_id: Some(id(6, 5)), transfer: true };
    assert_eq!(hex(&vote::REQUEST.encode(&vote)), GOLDEN_VOTE);
    let append = Append {
        request: AppendEntriesRequest {
            vote: a_vote(),
            prev_log_id: Some(id(6, 5)),
            entries: vec![
                RaftEntry { log_id: id(7, 6), payload: openraft::EntryPayload::Blank },
                RaftEntry {
                    log_id: id(7, 7),
                    payload: openraft::EntryPayload::Normal(ProposalBytes(Bytes::from_static(b"xyz"))),
                },
            ],
            leader_commit: None,
        },
        pulse: Pulse { age_ms: 12, stamp: 13, held_ms: 14, applied: 16 },
    };
    assert_eq!(hex(&append::encode_request(&append)), GOLDEN_APPEND);
    assert_eq!(hex(&append::encode_response(&Ok(Some(id(7, 7))), 15)), GOLDEN_APPEND_RESPONSE);
    let names = [AttachmentId([1; 32]), AttachmentId([2; 32])];
    assert_eq!(hex(&attachments::HOLD_REQUEST.encode(&(LogTime(9), names.to_vec()))), GOLDEN_ATTACHMENT_HOLD);
    assert_eq!(hex(&attachments::HOLD_RESPONSE.encode(&vec![true, false])), GOLDEN_ATTACHMENT_HELD);
    assert_eq!(hex(&attachments::READ_REQUEST.encode(&a_part())), GOLDEN_ATTACHMENT_READ);
    assert_eq!(hex(&attachments::READ_RESPONSE.encode(&Some(a_part_response()))), GOLDEN_ATTACHMENT_FOUND);
    assert_eq!(hex(&attachments::CHECK_REQUEST.encode(&names[..1].to_vec())), GOLDEN_ATTACHMENT_CHECK);
    assert_eq!(hex(&attachments::CHECK_RESPONSE.encode(&vec![false])), GOLDEN_ATTACHMENT_CHECKED);
    assert_eq!(hex(&attachments::LACKING_REQUEST.encode(&(9, vec![NodeId(2)]))), GOLDEN_LACKING_REQUEST);
    assert_eq!(hex(&attachments::LACKING_RESPONSE.encode(&Some(3))), GOLDEN_LACKING_RESPONSE);
    assert_eq!(hex(&membership::encode(&a_membership())), GOLDEN_MEMBERSHIP);
    assert_eq!(hex(&change::encode_request(&Change::Promote(NodeId(4)))), GOLDEN_CHANGE);
}

#[test]
fn hello_and_fenced_frames_match_golden_bytes() {
    let hello = query::Hello {
        release: "1.0".into(),
        levels: tally::Levels { oldest: 1, newest: 2 },
        edge: true,
        obstacles: 5,
        pressure: DiskLevel::Critical,
        applied: 7,
        clock_ms: 8,
    };
    assert_eq!(hex(&query::HELLO_RESPONSE.encode(&hello)), GOLDEN_HELLO);
    assert_eq!(hex(&query::FENCED.encode(&9)), GOLDEN_FENCED);
    round_trip(&query::FENCED, &9);
    round_trip(&query::HELLO_RESPONSE, &hello);
}

#[test]
fn raft_and_membership_frames_round_trip() {
    let request = vote::VoteFrame { vote: a_vote(), last_log_id: None, transfer: false };
    round_trip(&vote::REQUEST, &request);
    let response = VoteResponse { vote: a_vote(), vote_granted: true, last_log_id: Some(id(1, 2)) };
    round_trip(&vote::RESPONSE, &response);
    let transfer = TransferLeaderRequest::new(a_vote(), 3, Some(id(2, 9)));
    round_trip(&vote::TRANSFER_REQUEST, &transfer);
    for answer in [
        Ok(()),
        Err(TransferLeaderError::VoteChanged { expected: a_vote(), actual: a_vote() }),
        Err(TransferLeaderError::LogNotFlushed { expected: Some(id(1, 1)), actual: None }),
    ] {
        round_trip(&vote::TRANSFER_RESPONSE, &answer);
    }
    for answer in [
        Ok(None),
        Ok(Some(id(3, 4))),
        Err(AppendError::Conflict { log_id: id(1, 2), hint: None }),
        Err(AppendError::HigherVote(a_vote())),
    ] {
        assert_eq!(append::decode_response(append::encode_response(&answer, 15)), Ok((answer, 15)));
    }
    assert_eq!(membership::decode(&membership::encode(&a_membership())), Ok(a_membership()));
    assert_eq!(
        membership::decode(&membership::encode(&RaftMembership::default())),
        Ok(RaftMembership::default())
    );
    for change in [
        Change::Add(a_member()),
        Change::Promote(NodeId(1)),
        Change::Remove { id: NodeId(2), forced: true },
        Change::Replace { old: NodeId(2), new: NodeId(4) },
        Change::Move(a_member()),
        Change::Transfer(None),
        Change::Transfer(Some(NodeId(5))),
    ] {
        assert_eq!(change::decode_request(change::encode_request(&change)), Ok(change));
    }
    for result in [
        Ok(NodeId(4)),
        Err(OperateError::Precondition(texts::verbatim("a"))),
        Err(OperateError::Unavailable(texts::verbatim("b"))),
        Err(OperateError::Precondition(texts::successor_behind(2, 900))),
        Err(OperateError::Unavailable(texts::no_leader())),
        Err(OperateError::Failed("c".into())),
    ] {
        assert_eq!(change::decode_response(change::encode_response(&result, true)), Ok(result));
    }
    for index in [None, Some(9)] {
        let frame = query::encode_read_index_response(index);
        assert_eq!(query::decode_read_index_response(frame), Ok(index));
    }
    let chunk =
        snapshot::Chunk { snapshot: "s".into(), file: 1, offset: 2, bytes: Bytes::from_static(b"data") };
    round_trip(&snapshot::CHUNK, &chunk);
    round_trip(&snapshot::STATE, &vec![1, 2]);
    round_trip(&snapshot::FINISH, &("s".into(), a_vote()));
    let response = SnapshotResponse::new(a_vote());
    round_trip(&snapshot::RESPONSE, &response);
}

#[test]
fn forwarded_proposal_and_its_results_round_trip() {
    let items = vec![Item { request: None, command: Command::AllocateNode }; 2];
    let header = Header { principal: Principal::Operator, node: NodeId(8), proposed_at: LogTime(99) };
    let mut proposal = Proposal { header, items: items.clone() };
    let frame = forward::encode_request(&mut proposal);
    assert_eq!((proposal.header.node, proposal.header.proposed_at), (NodeId(0), LogTime(0)));
    assert_eq!(forward::decode_request(frame), Ok((Principal::Operator, items)));
    let answer = |outcome| Ok(Answer { outcome, replay: true });
    let results = vec![
        answer(Outcome::Done),
        Err(ProposeError::NoLeader),
        answer(Outcome::NodeAllocated(NodeId(4))),
        Err(ProposeError::Overloaded),
        Err(ProposeError::Unknown),
        Err(ProposeError::TooLarge),
        Err(ProposeError::DiskFull),
    ];
    assert_eq!(forward::decode_response(forward::encode_response(&results)), Ok(results));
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
fn state_hash_frames_round_trip() {
    let reported = points::Points {
        quarantined: true,
        points: vec![store::HashPoint { index: 7, hash: 5 }, store::HashPoint { index: 9, hash: u128::MAX }],
    };
    let frame = points::POINTS_RESPONSE.encode(&reported);
    assert_eq!(hex(&frame), GOLDEN_POINTS);
    assert_eq!(points::POINTS_RESPONSE.decode(frame), Ok(reported.clone()));
    let many = points::Points { points: vec![reported.points[0]; points::POINTS_MAX + 1], ..reported };
    let refused = points::POINTS_RESPONSE.decode(points::POINTS_RESPONSE.encode(&many));
    assert_eq!(refused, Err(WireError::TooLarge));
    round_trip(&points::POINTS_REQUEST, &());
    assert_eq!(hex(&points::SUMS_REQUEST.encode(&258)), GOLDEN_SUMS_REQUEST);
    round_trip(&points::SUMS_REQUEST, &258);
    let mut sums = store::StateSums { hash: 3, ..store::StateSums::default() };
    sums.buckets[63] = 2;
    for sums in [None, Some(sums)] {
        let frame = points::SUMS_RESPONSE.encode(&sums);
        assert_eq!(frame.len(), HEADER_BYTES + 1 + sums.as_ref().map_or(0, |_| 16 + 8 * store::BUCKETS));
        assert_eq!(points::SUMS_RESPONSE.decode(frame), Ok(sums));
    }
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
    let frame = |kind| encode(kind, body.len(), |writer| writer.fixed(body));
    vote::REQUEST.decode(frame(Kind::VoteRequest)).ok();
    drop(vote::RESPONSE.decode(frame(Kind::VoteResponse)));
    drop(vote::TRANSFER_REQUEST.decode(frame(Kind::TransferRequest)));
    drop(vote::TRANSFER_RESPONSE.decode(frame(Kind::TransferResponse)));
    drop(append::decode_request(frame(Kind::AppendRequest)));
    drop(append::decode_response(frame(Kind::AppendResponse)));
    drop(forward::decode_request(frame(Kind::ForwardRequest)));
    drop(forward::decode_response(frame(Kind::ForwardResponse)));
    drop(forward::decode_group(Kind::ForwardRequests, frame(Kind::ForwardRequests)));
    drop(query::HELLO_RESPONSE.decode(frame(Kind::HelloResponse)));
    query::FENCED.decode(frame(Kind::Fenced)).ok();
    points::POINTS_REQUEST.decode(frame(Kind::PointsRequest)).ok();
    drop(points::POINTS_RESPONSE.decode(frame(Kind::PointsResponse)));
    points::SUMS_REQUEST.decode(frame(Kind::SumsRequest)).ok();
    drop(points::SUMS_RESPONSE.decode(frame(Kind::SumsResponse)));
    query::decode_read_index_response(frame(Kind::ReadIndexResponse)).ok();
    drop(snapshot::OFFER.decode(frame(Kind::SnapshotOffer)));
    drop(snapshot::STATE.decode(frame(Kind::SnapshotState)));
    drop(snapshot::CHUNK.decode(frame(Kind::SnapshotChunk)));
    drop(snapshot::FINISH.decode(frame(Kind::SnapshotFinish)));
    drop(snapshot::RESPONSE.decode(frame(Kind::SnapshotResponse)));
    drop(attachments::HOLD_REQUEST.decode(frame(Kind::AttachmentHoldRequest)));
    drop(attachments::HOLD_RESPONSE.decode(frame(Kind::AttachmentHoldResponse)));
    attachments::READ_REQUEST.decode(frame(Kind::AttachmentReadRequest)).ok();
    drop(attachments::READ_RESPONSE.decode(frame(Kind::AttachmentReadResponse)));
    drop(attachments::CHECK_REQUEST.decode(frame(Kind::AttachmentCheckRequest)));
    drop(attachments::CHECK_RESPONSE.decode(frame(Kind::AttachmentCheckResponse)));
    drop(attachments::LACKING_REQUEST.decode(frame(Kind::AttachmentLackingRequest)));
    attachments::LACKING_RESPONSE.decode(frame(Kind::AttachmentLackingResponse)).ok();
    drop(change::decode_request(frame(Kind::ChangeRequest)));
    drop(change::decode_response(frame(Kind::ChangeResponse)));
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

const GOLDEN_VOTE: &str = concat!(
    "010100000023939c7a7700000000000000070000000000000002010100000000000000060000000000000005",
    "01",
);
const GOLDEN_APPEND: &str = concat!(
    "0103000000686a3364a20000000c000000000000000d0000000e000000000000001000000000000000070000",
    "0000000000020101000000000000000600000000000000050000000002000000000000000700000000000000",
    "060000000000000000070000000000000007010000000378797a",
);
const GOLDEN_APPEND_RESPONSE: &str =
    "01040000001a66cb1893000000000000000f000100000000000000070000000000000007";
const GOLDEN_MEMBERSHIP: &str = concat!(
    "0100000002000000020000000000000001000000000000000200000001000000000000000200000003000000",
    "0000000001000000000000000000000000000000000000000000000000000000000000000000000000000000",
    "0000000000000000000200000000000000000000000000000000000000000000000000000000000000000000",
    "0000000000000000000000000000030000000000000003010909090909090909090909090909090900000003",
    "613a310000000162000000000000000164",
);
const GOLDEN_HELLO: &str =
    "01110000002251e1958900000003312e30000000010000000201050300000000000000070000000000000008";
const GOLDEN_FENCED: &str = "012800000008f49a69460000000000000009";
const GOLDEN_CHANGE: &str = "011200000009884129f4010000000000000004";
const GOLDEN_POINTS: &str = concat!(
    "0115000000350a9e002d01000000020000000000000007000000000000000000000000000000050000000000",
    "000009ffffffffffffffffffffffffffffffff",
);
const GOLDEN_SUMS_REQUEST: &str = "0116000000087eb15a0a0000000000000102";
const GOLDEN_ATTACHMENT_HOLD: &str = concat!(
    "011e0000004cf2c9fe6b00000000000000090000000201010101010101010101010101010101010101010101",
    "010101010101010101010202020202020202020202020202020202020202020202020202020202020202",
);
const GOLDEN_ATTACHMENT_HELD: &str = "011f000000060be7b6f0000000020100";
const GOLDEN_ATTACHMENT_READ: &str = concat!(
    "01200000002cfda438b303030303030303030303030303030303030303030303030303030303030303030000",
    "00000000000500000006",
);
const GOLDEN_ATTACHMENT_FOUND: &str = concat!(
    "012100000025f6b2bc200100000000000000080401000000000000000700000006636c616d61760100000003",
    "78797a",
);
const GOLDEN_ATTACHMENT_CHECK: &str = concat!(
    "012200000024bf55c07800000001010101010101010101010101010101010101010101010101010101010101",
    "0101",
);
const GOLDEN_ATTACHMENT_CHECKED: &str = "01230000000556d0ee420000000100";
const GOLDEN_LACKING_REQUEST: &str = "0124000000141a6f7d3d0000000000000009000000010000000000000002";
const GOLDEN_LACKING_RESPONSE: &str = "0125000000095c8b4d1f010000000000000003";
