//! A minimal HTTP/1.1 client, cheap enough for a load generator.
//!
//! Invariant: an answer is read to its last byte before the next request is sent.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

const BUFFER_BYTES: usize = 64 * 1024;

/// One keep-alive connection.
pub(crate) struct HttpConnection {
    stream: TcpStream,
    buffer: Vec<u8>,
}

impl HttpConnection {
    pub(crate) fn new(stream: TcpStream) -> Self {
        Self { stream, buffer: vec![0; BUFFER_BYTES] }
    }

    /// Requests a path and returns the status, or `None` if the connection closed before the answer was complete.
    pub(crate) async fn ask(&mut self, path: &str) -> Option<u16> {
        let head = format!("GET {path} HTTP/1.1\r\nHost: rakit\r\n\r\n");
        self.stream.write_all(head.as_bytes()).await.ok()?;
        let mut filled = 0;
        let AnswerHead { bytes, status, .. } = loop {
            let room = self.buffer.get_mut(filled..)?;
            filled += self.stream.read(room).await.ok().filter(|read| *read > 0)?;
            if let Some(parsed) = whole(&self.buffer[..filled]) {
                break parsed;
            }
        };
        let mut left = bytes.saturating_sub(filled);
        while left > 0 {
            let room = left.min(self.buffer.len());
            left -= self.stream.read(&mut self.buffer[..room]).await.ok().filter(|read| *read > 0)?;
        }
        Some(status)
    }
}

/// The status and lengths of an answer, parsed from its head.
pub(crate) struct AnswerHead {
    pub(crate) head_bytes: usize,
    /// Length of head and body.
    pub(crate) bytes: usize,
    status: u16,
}

/// Parses the head of an answer; `None` while it is incomplete.
pub(crate) fn whole(bytes: &[u8]) -> Option<AnswerHead> {
    let end = bytes.windows(4).position(|window| window == b"\r\n\r\n")? + 4;
    let head = std::str::from_utf8(&bytes[..end]).ok()?;
    let status = head.get(9..12)?.parse().ok()?;
    let length = head.lines().find_map(|line| {
        let (name, value) = line.split_once(':')?;
        name.eq_ignore_ascii_case("content-length").then(|| value.trim().parse::<usize>().ok())?
    });
    Some(AnswerHead { head_bytes: end, bytes: end + length.unwrap_or(0), status })
}
