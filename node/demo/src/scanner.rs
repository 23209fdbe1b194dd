//! A stand-in for `clamd`, so that nodes accept the demo's own pictures on a machine without a virus scanner.
//!
//! Invariant: only bytes that the demo drew itself pass. Any other upload gets an error, as it does without a scanner.

use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

/// The next two constants limit a scan session's duration and size. Sessions are served one at a time.
const SESSION_MAX: Duration = Duration::from_secs(10);
const SESSION_BYTES_MAX: u64 = 2 * api_contract::limits::UPLOAD_BYTES_MAX;

/// The SHA-256 of each picture that may pass.
#[derive(Clone, Debug, Default)]
pub(super) struct AllowList(Arc<Mutex<BTreeSet<[u8; 32]>>>);

impl AllowList {
    pub(super) fn allow(&self, picture: &[u8]) {
        self.0.lock().insert(Sha256::digest(picture).into());
    }

    fn allows(&self, bytes: &[u8]) -> bool {
        self.0.lock().contains::<[u8; 32]>(&Sha256::digest(bytes).into())
    }

    /// Serves in the background. Returns the value for `scanner.address`.
    pub(super) async fn listen(&self) -> io::Result<String> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let (address, list) = (format!("tcp:{}", listener.local_addr()?), self.clone());
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                // Ignore a failed scan session here, because the node reports the failure.
                drop(timeout(SESSION_MAX, list.serve(stream)).await);
            }
        });
        Ok(address)
    }

    async fn serve(&self, mut stream: TcpStream) -> io::Result<()> {
        let (reading, mut writing) = stream.split();
        let mut reading = BufReader::new(reading.take(SESSION_BYTES_MAX));
        loop {
            let mut command = Vec::new();
            reading.read_until(0, &mut command).await?;
            let reply = match command.as_slice() {
                b"zIDSESSION\0" => continue,
                b"zVERSION\0" => "1: rakit demo (no scan: drawn by the demo)\0",
                b"zINSTREAM\0" => {
                    let mut bytes = Vec::new();
                    while let length @ 1.. = reading.read_u32().await? {
                        (&mut reading).take(length.into()).read_to_end(&mut bytes).await?;
                    }
                    if self.allows(&bytes) {
                        "2: stream: OK\0"
                    } else {
                        "2: this demo has no virus scanner. ERROR\0"
                    }
                }
                _ => return Ok(()),
            };
            writing.write_all(reply.as_bytes()).await?;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn stub_virus_scanner_accepts_only_demo_pictures() {
        let list = AllowList::default();
        list.allow(b"own");
        let address = list.listen().await.unwrap();
        for (bytes, end) in [("own", "2: stream: OK\0"), ("any", "ERROR\0")] {
            let mut stream = TcpStream::connect(address.trim_start_matches("tcp:")).await.unwrap();
            let session = format!("zIDSESSION\0zVERSION\0zINSTREAM\0\0\0\0\x03{bytes}\0\0\0\0zEND\0");
            stream.write_all(session.as_bytes()).await.unwrap();
            let mut replies = String::new();
            stream.read_to_string(&mut replies).await.unwrap();
            assert!(replies.ends_with(end), "{replies}");
        }
    }
}
