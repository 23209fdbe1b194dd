//! Per-response headers: node, log index, time since the Raft leader confirmed the state, and request ID.
//!
//! Building them takes no lock and only writes digits into fixed-size buffers.

use std::sync::atomic::{AtomicU64, Ordering};

use api_reads::ports::Freshness;
use http::header::{self, HeaderName};
use http::{HeaderMap, HeaderValue};
use uuid::Uuid;
use uuid::fmt::Hyphenated;

const NODE: HeaderName = HeaderName::from_static("rakit-node");
const INDEX: HeaderName = HeaderName::from_static("rakit-index");
const LEADER_AGE: HeaderName = HeaderName::from_static("rakit-leader-age-ms");
const DRAINING: HeaderName = HeaderName::from_static("rakit-draining");
pub(super) const REQUEST: HeaderName = HeaderName::from_static("request-id");

/// Number of hex digits at the end of a request ID that hold the counter.
const COUNTING_DIGITS: usize = 12;

/// Generates request IDs in UUID format: a random per-process prefix followed by a counter.
pub(super) struct RequestIds {
    /// This process's UUID. Each request ID is a copy of it with the last digits replaced by the counter.
    process: [u8; Hyphenated::LENGTH],
    next: AtomicU64,
}

impl RequestIds {
    pub(super) fn new() -> Self {
        let number = uuid::Builder::from_custom_bytes(Uuid::new_v4().into_bytes()).into_uuid();
        let mut process = [0; Hyphenated::LENGTH];
        number.hyphenated().encode_lower(&mut process);
        Self { process, next: AtomicU64::new(0) }
    }

    fn next(&self) -> Option<HeaderValue> {
        HeaderValue::from_bytes(self.next_text(&mut [0; Hyphenated::LENGTH])).ok()
    }

    pub(super) fn next_text<'b>(&self, buffer: &'b mut [u8; Hyphenated::LENGTH]) -> &'b [u8] {
        let mut number = self.next.fetch_add(1, Ordering::Relaxed);
        *buffer = self.process;
        for place in buffer.iter_mut().rev().take(COUNTING_DIGITS) {
            let digit = (number & 15) as u8;
            *place = digit + if digit < 10 { b'0' } else { b'a' - 10 };
            number >>= 4;
        }
        buffer
    }
}

/// Adds the per-response and CORS headers.
pub(super) fn add(
    headers: &mut HeaderMap,
    node: &HeaderValue,
    index: u64,
    leader_age_ms: i64,
    Freshness { draining, demo, .. }: Freshness,
    request_ids: &RequestIds,
) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static("*"));
    headers.insert(NODE, node.clone());
    headers.insert(INDEX, HeaderValue::from(index));
    headers.insert(LEADER_AGE, HeaderValue::from(leader_age_ms));
    if draining {
        headers.insert(DRAINING, HeaderValue::from_static("true"));
    }
    if demo {
        headers.insert("rakit-demo", HeaderValue::from_static(api_contract::demo::NOTICE));
    }
    if let Some(id) = request_ids.next() {
        headers.insert(REQUEST, id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn request_id_is_a_random_prefix_plus_a_counter() {
        let (request_ids, others) = (RequestIds::new(), RequestIds::new());
        let number = |request_ids: &RequestIds| {
            let mut buffer = [0; Hyphenated::LENGTH];
            Uuid::try_parse_ascii(request_ids.next_text(&mut buffer)).unwrap()
        };
        request_ids.next.store(0x09af, Ordering::Relaxed);
        let (one, two) = (number(&request_ids), number(&request_ids));
        assert!(one.to_string().ends_with("-0000000009af") && two.to_string().ends_with("-0000000009b0"));
        assert_eq!(one.get_version_num(), 8);
        assert_ne!(number(&others).as_u64_pair().0, one.as_u64_pair().0);
    }
}
