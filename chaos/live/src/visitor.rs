//! A raw HTTP client for one node's public listener.
//!
//! Invariant: no retries, decompression or filtering, so a checker sees exactly what the node sent. A truncated
//! response counts as no answer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::HeaderMap;
use tokio::time::timeout;

use super::transport::HttpTransport;

pub(super) type Headers<'h> = &'h [(&'static str, String)];

/// A raw client for one node.
pub(super) struct Visitor {
    pub(super) id: u64,
    pub(super) base: String,
    pub(super) transport: Arc<HttpTransport>,
    pub(super) process: Arc<AtomicU32>,
}

pub(super) struct Visit {
    pub(super) status: u16,
    headers: HeaderMap,
    pub(super) body: Bytes,
}

/// A message of an event stream.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(super) struct Message {
    pub(super) id: Option<u64>,
    pub(super) kind: String,
    pub(super) data: String,
}

pub(super) struct EventReader {
    response: reqwest::Response,
    buffer: Vec<u8>,
}

impl Visitor {
    /// PID of the node's current or last process.
    pub(super) fn process(&self) -> u32 {
        self.process.load(Ordering::Relaxed)
    }

    async fn begin(&self, path: &str, headers: Headers<'_>) -> Option<reqwest::Response> {
        let mut request = self.transport.client().get(format!("{}{path}", self.base));
        for (name, value) in headers {
            request = request.header(*name, value);
        }
        request.send().await.ok()
    }

    /// Sends a GET. `None` if no complete response arrived within `patience`.
    pub(super) async fn get(&self, path: &str, headers: Headers<'_>, patience: Duration) -> Option<Visit> {
        let whole = async {
            let response = self.begin(path, headers).await?;
            let (status, headers) = (response.status().as_u16(), response.headers().clone());
            Some(Visit { status, headers, body: response.bytes().await.ok()? })
        };
        timeout(patience, whole).await.ok().flatten()
    }

    /// Opens an event stream. Also returns the response's status and headers.
    pub(super) async fn listen(
        &self,
        path: &str,
        last: Option<u64>,
        patience: Duration,
    ) -> Option<(Visit, EventReader)> {
        let headers: Vec<_> = last.map(|last| ("last-event-id", last.to_string())).into_iter().collect();
        let response = timeout(patience, self.begin(path, &headers)).await.ok().flatten()?;
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        let visit = Visit { status, headers, body: Bytes::new() };
        Some((visit, EventReader { response, buffer: Vec::new() }))
    }
}

impl Visit {
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The log index that the response reports.
    pub(super) fn index(&self) -> Option<u64> {
        self.header("rakit-index")?.parse().ok()
    }

    /// How long ago the node last heard from a leader, according to the `rakit-leader-age-ms` response header.
    pub(super) fn age_ms(&self) -> Option<i64> {
        self.header("rakit-leader-age-ms")?.parse().ok()
    }
}

impl EventReader {
    /// Returns the next message, skipping comments. At the end of the stream, discards any partial message and returns
    /// `None`. Cancel-safe.
    pub(super) async fn next(&mut self) -> Option<Message> {
        loop {
            if let Some(message) = take_message(&mut self.buffer) {
                return Some(message);
            }
            let piece = self.response.chunk().await.ok().flatten()?;
            self.buffer.extend_from_slice(&piece);
        }
    }
}

/// Removes the first complete message from the buffer.
fn take_message(buffer: &mut Vec<u8>) -> Option<Message> {
    const END: &[u8] = b"\n\n";
    loop {
        let end = buffer.windows(END.len()).position(|window| window == END)?;
        let block: Vec<u8> = buffer.drain(..end + END.len()).collect();
        let message = message(&String::from_utf8_lossy(&block));
        if message.is_some() {
            return message;
        }
    }
}

/// Parses one block of the event stream. Returns `None` if the block has no `id`, `event` or `data` line.
fn message(block: &str) -> Option<Message> {
    let mut message = Message::default();
    let mut some = false;
    for line in block.lines() {
        let (name, value) = line.split_once(':').unwrap_or((line, ""));
        let value = value.strip_prefix(' ').unwrap_or(value);
        match name {
            "id" => message.id = value.parse().ok(),
            "event" => value.clone_into(&mut message.kind),
            "data" => message.data.push_str(value),
            _ => continue,
        }
        some = true;
    }
    some.then_some(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sse_messages_parse_at_any_chunk_size() {
        let stream = b"retry: 3000\n\nid: 7\nevent: result\ndata: {\"a\":1}\n\n:\n\nid: 9\nevent: result\ndata: {}\n\nid: 1";
        let message =
            |id, data: &str| Message { id: Some(id), kind: "result".to_owned(), data: data.to_owned() };
        for size in [1, 2, 3, 7, stream.len()] {
            let (mut buffer, mut found) = (Vec::new(), Vec::new());
            for piece in stream.chunks(size) {
                buffer.extend_from_slice(piece);
                found.extend(std::iter::from_fn(|| take_message(&mut buffer)));
            }
            assert_eq!(found, [message(7, "{\"a\":1}"), message(9, "{}")], "{size}");
            assert_eq!(buffer, b"id: 1", "what was begun and not ended is no message");
        }
    }
}
