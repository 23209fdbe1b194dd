//! Checks every kind of frame against its golden bytes in `golden.hex`, in both directions.
//!
//! Invariant: golden bytes never change. A new kind, variant or format gets an additional line.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use bytes::Bytes;
use openraft::EntryPayload;
use openraft::raft::{
    AppendEntriesRequest, AppendError, SnapshotResponse, TransferLeaderError, TransferLeaderRequest,
    VoteResponse,
};
use store::{
    AttachmentMetadata, HashPoint, LogId, Manifest, ManifestFile, MediaType, Scan, ScanResult, SnapshotMeta,
    StateSums,
};
use tally::command::{Command, Header, Item, Principal, Proposal};
use tally::ids::{AttachmentId, LogTime, NodeId, hex, unhex};
use tally::outcome::{Answer, Outcome};

use super::append::Append;
use super::attachments::{Part, PartResponse};
use super::tests::{a_member, a_membership, a_vote, id};
use super::{
    Codec, Field, Kind, WireError, append, attachments, change, forward, membership, points, query, snapshot,
    vote,
};
use crate::error::{OperateError, ProposeError};
use crate::freshness::Pulse;
use crate::member::Change;
use crate::space::DiskLevel;
use crate::types::{ProposalBytes, RaftEntry, RaftLogId, RaftVote, raft_vote};

/// The frames of `golden.hex` that have not been checked yet, by name.
struct Golden(BTreeMap<&'static str, Bytes>);

impl Golden {
    fn read() -> Self {
        let mut frames = BTreeMap::new();
        for line in include_str!("golden.hex").lines() {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let (name, digits) = line.split_once(' ').unwrap();
            let frame = Bytes::from(unhex(digits.as_bytes()).unwrap());
            assert!(frames.insert(name, frame).is_none(), "golden.hex has two lines for {name}");
        }
        Self(frames)
    }

    /// Asserts that `value` encodes to the golden frame `name`, and that this frame decodes to `value`.
    #[track_caller]
    fn check_with<T: Debug + PartialEq>(
        &mut self,
        name: &str,
        value: &T,
        encode: impl FnOnce(&T) -> Bytes,
        decode: impl FnOnce(Bytes) -> Result<T, WireError>,
    ) {
        let encoded = hex(&encode(value));
        let Some(golden) = self.0.remove(name) else { panic!("golden.hex lacks the line: {name} {encoded}") };
        assert_eq!(encoded, hex(&golden), "encoding {name}");
        assert_eq!(decode(golden).as_ref(), Ok(value), "decoding {name}");
    }

    #[track_caller]
    fn check<T: Field + Debug + PartialEq>(&mut self, name: &str, codec: &Codec<T>, value: &T) {
        self.check_with(name, value, |value| codec.encode(value), |frame| codec.decode(frame));
    }
}

#[test]
fn frames_match_golden_bytes() {
    let mut golden = Golden::read();
    check_votes(&mut golden);
    check_transfers(&mut golden);
    check_append_requests(&mut golden);
    check_append_responses(&mut golden);
    check_queries(&mut golden);
    check_forwarding(&mut golden);
    check_snapshots(&mut golden);
    check_changes(&mut golden);
    check_state_hashes(&mut golden);
    check_attachments(&mut golden);
    assert!(golden.0.is_empty(), "golden frames that nothing checks: {:?}", golden.0.keys());
}

#[test]
fn every_kind_has_golden_bytes() {
    // The second byte of a frame is its kind.
    let covered: BTreeSet<u8> = Golden::read().0.values().map(|frame| frame[1]).collect();
    let missing: Vec<_> = Kind::ALL.iter().filter(|kind| !covered.contains(&kind.number())).collect();
    assert!(missing.is_empty(), "golden.hex has no frame of these kinds: {missing:?}");
}

/// An encoded membership is not a frame, but the log and the state store it too.
#[test]
fn membership_matches_golden_bytes() {
    const GOLDEN: &str = concat!(
        "0100000002000000020000000000000001000000000000000200000001000000000000000200000003000000",
        "0000000001000000000000000000000000000000000000000000000000000000000000000000000000000000",
        "0000000000000000000200000000000000000000000000000000000000000000000000000000000000000000",
        "0000000000000000000000000000030000000000000003010909090909090909090909090909090900000003",
        "613a310000000162000000000000000164",
    );
    assert_eq!(hex(&membership::encode(&a_membership())), GOLDEN);
    let golden = Bytes::from(unhex(GOLDEN.as_bytes()).unwrap());
    assert_eq!(membership::decode(&golden), Ok(a_membership()));
}

/// Differs from [`a_vote`] in every field.
fn another_vote() -> RaftVote {
    raft_vote(store::Vote { term: 8, node: 3, committed: false })
}

fn check_votes(golden: &mut Golden) {
    let request = vote::VoteFrame { vote: another_vote(), last_log_id: None, transfer: false };
    golden.check("vote-request", &vote::REQUEST, &request);
    let request = vote::VoteFrame { vote: a_vote(), last_log_id: Some(id(6, 5)), transfer: true };
    golden.check("vote-request-transfer", &vote::REQUEST, &request);

    let granted = VoteResponse { vote: another_vote(), vote_granted: true, last_log_id: Some(id(6, 5)) };
    golden.check("vote-response-granted", &vote::RESPONSE, &granted);
    let refused = VoteResponse { vote: a_vote(), vote_granted: false, last_log_id: None };
    golden.check("vote-response-refused", &vote::RESPONSE, &refused);
}

fn check_transfers(golden: &mut Golden) {
    let request = TransferLeaderRequest::new(a_vote(), 3, Some(id(6, 9)));
    golden.check("transfer-request", &vote::TRANSFER_REQUEST, &request);

    let vote_changed = TransferLeaderError::VoteChanged { expected: a_vote(), actual: another_vote() };
    let not_flushed = TransferLeaderError::LogNotFlushed { expected: Some(id(6, 9)), actual: None };
    for (name, response) in [
        ("transfer-response-accepted", Ok(())),
        ("transfer-response-vote-changed", Err(vote_changed)),
        ("transfer-response-log-not-flushed", Err(not_flushed)),
    ] {
        golden.check(name, &vote::TRANSFER_RESPONSE, &response);
    }
}

/// The fields of an [`Append`], because openraft's request cannot be compared.
#[derive(Clone, Debug, PartialEq)]
struct AppendFields {
    pulse: Pulse,
    vote: RaftVote,
    prev_log_id: Option<RaftLogId>,
    leader_commit: Option<RaftLogId>,
    entries: Vec<RaftEntry>,
}

impl AppendFields {
    fn encode(&self) -> Bytes {
        let Self { pulse, vote, prev_log_id, leader_commit, entries } = self.clone();
        let request = AppendEntriesRequest { vote, prev_log_id, entries, leader_commit };
        append::encode_request(&Append { request, pulse })
    }

    fn decode(frame: Bytes) -> Result<Self, WireError> {
        let Append { request, pulse } = append::decode_request(frame)?;
        let AppendEntriesRequest { vote, prev_log_id, entries, leader_commit } = request;
        Ok(Self { pulse, vote, prev_log_id, leader_commit, entries })
    }
}

fn check_append_requests(golden: &mut Golden) {
    let heartbeat = AppendFields {
        pulse: Pulse { age_ms: 12, stamp: 13, held_ms: 14, applied: 16 },
        vote: a_vote(),
        prev_log_id: Some(id(6, 5)),
        leader_commit: Some(id(6, 4)),
        entries: Vec::new(),
    };
    let proposal = ProposalBytes(Bytes::from_static(b"xyz"));
    let entries = vec![
        RaftEntry { log_id: id(7, 6), payload: EntryPayload::Blank },
        RaftEntry { log_id: id(7, 7), payload: EntryPayload::Normal(proposal) },
    ];
    let with_entries = AppendFields { leader_commit: None, entries, ..heartbeat };
    let entries = vec![RaftEntry { log_id: id(0, 0), payload: EntryPayload::Membership(a_membership()) }];
    let first = AppendFields { prev_log_id: None, leader_commit: None, entries, ..heartbeat };
    for (name, request) in [
        ("append-request-heartbeat", heartbeat),
        ("append-request-entries", with_entries),
        ("append-request-membership", first),
    ] {
        golden.check_with(name, &request, AppendFields::encode, AppendFields::decode);
    }
}

fn check_append_responses(golden: &mut Golden) {
    for (name, result) in [
        ("append-response-matched", Ok(Some(id(7, 7)))),
        ("append-response-matched-nothing", Ok(None)),
        ("append-response-conflict", Err(AppendError::Conflict { log_id: id(6, 5), hint: None })),
        ("append-response-higher-vote", Err(AppendError::HigherVote(another_vote()))),
    ] {
        let encode = |(result, stamp): &append::StampedResult| append::encode_response(result, *stamp);
        golden.check_with(name, &(result, 15), encode, append::decode_response);
    }
}

fn check_queries(golden: &mut Golden) {
    golden.check("read-index-request", &query::READ_INDEX_REQUEST, &());
    for (name, index) in [("read-index-response", Some(9)), ("read-index-response-not-leader", None)] {
        let encode = |index: &Option<u64>| query::encode_read_index_response(*index);
        golden.check_with(name, &index, encode, query::decode_read_index_response);
    }

    golden.check("hello-request", &query::HELLO_REQUEST, &());
    for (name, edge, pressure) in [
        ("hello-response-plenty", false, DiskLevel::Plenty),
        ("hello-response-no-uploads", false, DiskLevel::NoUploads),
        ("hello-response-scarce", false, DiskLevel::Scarce),
        ("hello-response-critical-edge", true, DiskLevel::Critical),
    ] {
        let hello = query::Hello {
            release: "1.0".into(),
            levels: tally::Levels { oldest: 1, newest: 2 },
            edge,
            obstacles: 5,
            pressure,
            applied: 7,
            clock_ms: 8,
        };
        golden.check(name, &query::HELLO_RESPONSE, &hello);
    }

    golden.check("fenced", &query::FENCED, &9);

    golden.check("secret-request", &query::SECRET_REQUEST, &());
    golden.check("secret-response", &query::SECRET_RESPONSE, &Some(Bytes::from_static(b"{}")));
    golden.check("secret-response-none", &query::SECRET_RESPONSE, &None);
    golden.check("report-request", &query::REPORT_REQUEST, &());
    golden.check("report-response", &query::REPORT_RESPONSE, &Some(Bytes::from_static(b"{}")));
}

fn check_forwarding(golden: &mut Golden) {
    // The node and the time are not sent.
    let encode = |(principal, items): &(Principal, Vec<Item>)| {
        let header = Header { principal: *principal, node: NodeId(8), proposed_at: LogTime(99) };
        forward::encode_request(&mut Proposal { header, items: items.clone() })
    };
    let items = vec![Item { request: None, command: Command::AllocateNode }; 2];
    golden.check_with("forward-request", &(Principal::Operator, items), encode, forward::decode_request);

    let results = vec![
        Ok(Answer { outcome: Outcome::Done, replay: true }),
        Err(ProposeError::NoLeader),
        Ok(Answer { outcome: Outcome::NodeAllocated(NodeId(4)), replay: false }),
        Err(ProposeError::Overloaded),
        Err(ProposeError::Unknown),
        Err(ProposeError::TooLarge),
        Err(ProposeError::DiskFull),
        Err(ProposeError::AttachmentUnknown),
        Err(ProposeError::AttachmentNotHeld),
    ];
    golden.check_with("forward-response", &results, forward::encode_response, forward::decode_response);

    let frames = vec![Bytes::from_static(b"ab"), Bytes::new()];
    for (name, kind) in
        [("forward-requests", Kind::ForwardRequests), ("forward-responses", Kind::ForwardResponses)]
    {
        golden.check_with(
            name,
            &frames,
            |frames| forward::encode_group(kind, frames),
            |group| forward::decode_group(kind, group),
        );
    }
}

fn check_snapshots(golden: &mut Golden) {
    let manifest = Manifest {
        id: "9-6-1".into(),
        meta: SnapshotMeta {
            cluster: [1; 16],
            epoch: 2,
            applied: Some(LogId { term: 6, index: 9 }),
            membership_id: Some(LogId { term: 3, index: 4 }),
            membership: Some(Bytes::from_static(b"members")),
            hash: 5,
            level: 7,
        },
        files: vec![ManifestFile { name: "000008.sst".into(), size: 10, sha256: [11; 32] }],
    };
    golden.check_with(
        "snapshot-offer",
        &manifest,
        |manifest| snapshot::OFFER.encode(&manifest.encode()),
        |frame| Manifest::decode(&snapshot::OFFER.decode(frame)?).map_err(|_| WireError::Value),
    );
    golden.check("snapshot-state-after-offer", &snapshot::STATE, &vec![1, 2]);

    let bytes = Bytes::from_static(b"data");
    let chunk = snapshot::Chunk { snapshot: manifest.id.clone(), file: 1, offset: 2, bytes };
    golden.check("snapshot-chunk", &snapshot::CHUNK, &chunk);
    golden.check("snapshot-state-after-chunk", &snapshot::STATE, &Vec::new());

    golden.check("snapshot-finish", &snapshot::FINISH, &(manifest.id, a_vote()));
    golden.check("snapshot-response", &snapshot::RESPONSE, &SnapshotResponse::new(a_vote()));
}

fn check_changes(golden: &mut Golden) {
    for (name, request) in [
        ("change-request-add", Change::Add(a_member())),
        ("change-request-promote", Change::Promote(NodeId(4))),
        ("change-request-remove", Change::Remove { id: NodeId(2), forced: false }),
        ("change-request-remove-forced", Change::Remove { id: NodeId(2), forced: true }),
        ("change-request-transfer", Change::Transfer(Some(NodeId(5)))),
        ("change-request-transfer-to-any", Change::Transfer(None)),
        ("change-request-replace", Change::Replace { old: NodeId(2), new: NodeId(4) }),
        ("change-request-move", Change::Move(a_member())),
    ] {
        golden.check_with(name, &request, change::encode_request, change::decode_request);
    }

    for (name, result) in [
        ("change-response-done", Ok(NodeId(4))),
        ("change-response-precondition", Err(OperateError::Precondition(texts::verbatim("a")))),
        ("change-response-unavailable", Err(OperateError::Unavailable(texts::verbatim("b")))),
        ("change-response-failed", Err(OperateError::Failed("c".into()))),
        ("change-response-precondition-coded", Err(OperateError::Precondition(texts::successor_silent(2)))),
        ("change-response-two-values", Err(OperateError::Precondition(texts::successor_behind(2, 900)))),
        ("change-response-unavailable-coded", Err(OperateError::Unavailable(texts::no_leader()))),
    ] {
        golden.check_with(name, &result, change::encode_response, change::decode_response);
    }
}

fn check_state_hashes(golden: &mut Golden) {
    golden.check("points-request", &points::POINTS_REQUEST, &());
    let reported = points::Points {
        quarantined: true,
        points: vec![HashPoint { index: 7, hash: 5 }, HashPoint { index: 9, hash: u128::MAX }],
    };
    golden.check("points-response", &points::POINTS_RESPONSE, &reported);
    golden.check("points-response-empty", &points::POINTS_RESPONSE, &points::Points::default());

    golden.check("sums-request", &points::SUMS_REQUEST, &258);
    let mut sums = StateSums { hash: 3, ..StateSums::default() };
    sums.buckets[0] = 1;
    sums.buckets[63] = 2;
    golden.check("sums-response", &points::SUMS_RESPONSE, &Some(sums));
    golden.check("sums-response-not-stored", &points::SUMS_RESPONSE, &None);
}

fn check_attachments(golden: &mut Golden) {
    let names = vec![AttachmentId([1; 32]), AttachmentId([2; 32])];
    golden.check("hold-request", &attachments::HOLD_REQUEST, &(LogTime(9), names));
    golden.check("hold-response", &attachments::HOLD_RESPONSE, &vec![true, false]);

    let part = Part { id: AttachmentId([3; 32]), offset: 5, length: 6 };
    golden.check("read-request", &attachments::READ_REQUEST, &part);
    golden.check("read-response-missing", &attachments::READ_RESPONSE, &None);
    for (name, media_type, verdict) in [
        ("read-response-jpeg", MediaType::Jpeg, None),
        ("read-response-png-infected", MediaType::Png, Some(ScanResult::Infected)),
        ("read-response-webp", MediaType::Webp, None),
        ("read-response-pdf-clean", MediaType::Pdf, Some(ScanResult::Clean)),
    ] {
        let scan = verdict.map(|verdict| Scan { at: LogTime(7), engine: "clamav".into(), verdict });
        let about = AttachmentMetadata { media_type, scan };
        let response = PartResponse { size: 8, about, bytes: Bytes::from_static(b"xyz") };
        golden.check(name, &attachments::READ_RESPONSE, &Some(response));
    }

    golden.check("check-request", &attachments::CHECK_REQUEST, &vec![AttachmentId([1; 32])]);
    golden.check("check-response", &attachments::CHECK_RESPONSE, &vec![false]);

    golden.check("lacking-request", &attachments::LACKING_REQUEST, &(9, vec![NodeId(2)]));
    golden.check("lacking-response", &attachments::LACKING_RESPONSE, &Some(3));
    golden.check("lacking-response-unknown", &attachments::LACKING_RESPONSE, &None);
}
