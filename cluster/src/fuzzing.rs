//! Fuzz targets for input from peers. `tests/fuzz` drives them, and the tests below replay the saved corpus.
//!
//! Invariant: no input causes a panic. Every decoded value has exactly one encoding, and decoding it gives the same
//! value again. Each input is given a valid checksum first, so that it reaches the decoders. This module is not
//! compiled into releases.
#![allow(clippy::missing_panics_doc, reason = "fuzz targets panic when a property fails")]

use bytes::{Bytes, BytesMut};
use http::{HeaderMap, HeaderValue};
use store::{LogEntry, LogId, Payload};

use crate::rpc::identity::{EPOCH_HEADER, Envelope, NewestEpoch};
use crate::rpc::wire::{
    self, Kind, WireError, append, attachments, change, forward, membership, points, query, snapshot, vote,
};

/// Decodes and re-encodes a frame. Returns `None` if decoding fails.
type RoundTrip = fn(Bytes) -> Option<Bytes>;

/// Coerces a closure to a function pointer.
const fn round_trip(kind: Kind, round_trip: RoundTrip) -> (Kind, RoundTrip) {
    (kind, round_trip)
}

/// Builds a round trip function for each frame kind. The input is a list of codecs in brackets, followed by one `Kind:
/// decode => encode;` line for each remaining kind.
macro_rules! round_trips {
    ([$($codec:expr),*] $($kind:ident: $decode:expr => $encode:expr;)*) => {
        &[
            $(round_trip($codec.kind, |frame| Some($codec.encode(&$codec.decode(frame).ok()?))),)*
            $(round_trip(Kind::$kind, |frame| Some($encode($decode(frame).ok()?))),)*
        ]
    };
}

/// Every kind of frame.
const ROUND_TRIPS: &[(Kind, RoundTrip)] = round_trips! {
    [
        vote::REQUEST, vote::RESPONSE, vote::TRANSFER_REQUEST, vote::TRANSFER_RESPONSE,
        query::READ_INDEX_REQUEST, query::HELLO_REQUEST, query::HELLO_RESPONSE, query::FENCED,
        query::SECRET_REQUEST, query::SECRET_RESPONSE, query::REPORT_REQUEST, query::REPORT_RESPONSE,
        snapshot::OFFER, snapshot::STATE, snapshot::CHUNK, snapshot::FINISH,
        snapshot::RESPONSE,
        points::POINTS_REQUEST, points::POINTS_RESPONSE, points::SUMS_REQUEST, points::SUMS_RESPONSE,
        attachments::HOLD_REQUEST, attachments::HOLD_RESPONSE, attachments::READ_REQUEST, attachments::READ_RESPONSE,
        attachments::CHECK_REQUEST, attachments::CHECK_RESPONSE,
        attachments::LACKING_REQUEST, attachments::LACKING_RESPONSE
    ]
    AppendRequest: append::decode_request => |value| append::encode_request(&value);
    AppendResponse: append::decode_response => |(result, stamp)| append::encode_response(&result, stamp);
    ReadIndexResponse: query::decode_read_index_response => query::encode_read_index_response;
    ForwardRequest: forward::decode_request => forwarded;
    ForwardRequests: |frame| forward::decode_group(Kind::ForwardRequests, frame)
        => |value: Vec<_>| forward::encode_group(Kind::ForwardRequests, &value);
    ForwardResponse: forward::decode_response => |value| forward::encode_response(&value);
    ForwardResponses: |frame| forward::decode_group(Kind::ForwardResponses, frame)
        => |value: Vec<_>| forward::encode_group(Kind::ForwardResponses, &value);
    ChangeRequest: change::decode_request => |value| change::encode_request(&value);
    ChangeResponse: change::decode_response => |value| change::encode_response(&value);
};

fn forwarded((principal, items): (tally::command::Principal, Vec<tally::command::Item>)) -> Bytes {
    let header = tally::command::Header {
        principal,
        node: tally::ids::NodeId::default(),
        proposed_at: tally::ids::LogTime::default(),
    };
    forward::encode_request(&mut tally::command::Proposal { header, items })
}

/// Fuzzes one frame. The input is the frame kind, then the body.
pub fn frames(data: &[u8]) {
    let Some((number, body)) = data.split_first() else { return };
    let whole = Bytes::copy_from_slice(data);
    for (kind, round_trip) in ROUND_TRIPS {
        // Also decode the raw input as a whole frame, without adding a valid header.
        drop(round_trip(whole.clone()));
        if kind.number() != *number {
            continue;
        }
        let frame = wire::encode(*kind, body.len(), |writer| writer.fixed(body));
        let Some(written) = round_trip(frame) else { return };
        let again = round_trip(written.clone());
        assert_eq!(again.as_ref(), Some(&written), "{kind:?}: written in one way");
    }
    members(body);
}

/// Fuzzes the encoding of the membership, which is the same on the wire, in the log and in the state.
fn members(body: &[u8]) {
    let bytes = Bytes::copy_from_slice(body);
    let Ok(read) = membership::decode(&bytes) else { return };
    let written = membership::encode(&read);
    assert_eq!(membership::decode(&written).as_ref(), Ok(&read));
    let entry = LogEntry { id: LogId { term: 1, index: 1 }, payload: Payload::Membership(written) };
    match crate::adapter::entry::raft_entry(entry.clone()) {
        Ok(read) => assert_eq!(crate::adapter::entry::store_entry(read), entry),
        Err(error) => unreachable!("members that were just written cannot be read: {error}"),
    }
}

/// Fuzzes a fragmented stream of frames. The first byte sets the fragment length.
pub fn streams(data: &[u8]) {
    let Some((length, stream)) = data.split_first() else { return };
    let whole = split_frames(stream, stream.len().max(1));
    assert_eq!(split_frames(stream, usize::from(*length).max(1)), whole, "pieces do not matter");
}

/// Splits a fragmented stream into frames, and returns the error that ended it, if any.
fn split_frames(stream: &[u8], piece: usize) -> (Vec<Bytes>, Option<WireError>) {
    let mut buffer = BytesMut::new();
    let mut frames = Vec::new();
    for piece in stream.chunks(piece) {
        buffer.extend_from_slice(piece);
        loop {
            match wire::take_frame(&mut buffer) {
                Ok(Some(frame)) => frames.push(frame),
                Ok(None) => break,
                Err(error) => return (frames, Some(error)),
            }
        }
        assert!(buffer.capacity() <= 3 * crate::settings::FRAME_BYTES_MAX, "room for one frame");
    }
    (frames, None)
}

pub fn headers(data: &[u8]) {
    let Ok(value) = HeaderValue::from_bytes(data) else { return };
    if let Ok(envelope) = Envelope::from_header(&value) {
        assert_eq!(envelope.to_header().as_bytes(), data.to_ascii_lowercase(), "{envelope:?}");
        assert_eq!(Envelope::from_header(&envelope.to_header()), Ok(envelope));
    }
    let newest = NewestEpoch::default();
    newest.record_header(&HeaderMap::from_iter([(http::HeaderName::from_static(EPOCH_HEADER), value)]));
    assert!(newest.after(0).is_none_or(|epoch| epoch > 0));
}

#[cfg(test)]
#[path = "../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::replay::replay;
    use super::*;

    #[test]
    fn frame_corpus_replays_without_panic() {
        replay("cluster_frames", frames);
    }

    #[test]
    fn stream_corpus_replays_without_panic() {
        replay("cluster_streams", streams);
    }

    #[test]
    fn header_corpus_replays_without_panic() {
        replay("cluster_headers", headers);
    }

    #[test]
    fn fuzzer_covers_every_frame_kind() {
        for kind in Kind::ALL {
            assert!(ROUND_TRIPS.iter().any(|(known, _)| known == kind), "{kind:?} has no round trip");
        }
    }
}
