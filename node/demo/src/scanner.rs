//! A stand-in for `clamd`, so that the demo's nodes accept pictures on a machine without a virus scanner.
//!
//! Invariant: it scans nothing, so it passes only images, which nodes store as re-encoded pixels. A PDF gets an error,
//! as it does without a scanner. It lives in the demo's process, on a random loopback port that no settings file names.
//! So only a node that is started with the demo's command line can use it.

use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

/// The next two constants limit a scan session's duration and size. Sessions are served one at a time.
const SESSION_MAX: Duration = Duration::from_secs(10);
const SESSION_BYTES_MAX: u64 = 2 * api_contract::limits::UPLOAD_BYTES_MAX;
/// What the readiness check has scanned. An error for it would raise the nodes' alarm.
const READINESS_PROBE: &[u8] = b"rakit ready";

/// Serves in the background. Returns the value for `scanner.address`.
pub(super) async fn listen() -> io::Result<String> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = format!("tcp:{}", listener.local_addr()?);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            // Ignore a failed scan session here, because the node reports the failure.
            drop(timeout(SESSION_MAX, serve(stream)).await);
        }
    });
    Ok(address)
}

async fn serve(mut stream: TcpStream) -> io::Result<()> {
    let (reading, mut writing) = stream.split();
    let mut reading = BufReader::new(reading.take(SESSION_BYTES_MAX));
    // Each reply has the number of its command in the session.
    let mut number = 0_u32;
    loop {
        let mut command = Vec::new();
        reading.read_until(0, &mut command).await?;
        let reply = match command.as_slice() {
            b"zIDSESSION\0" => continue,
            b"zVERSION\0" => "rakit demo (no scan)",
            b"zINSTREAM\0" => {
                let mut bytes = Vec::new();
                while let length @ 1.. = reading.read_u32().await? {
                    (&mut reading).take(length.into()).read_to_end(&mut bytes).await?;
                }
                if is_image(&bytes) || bytes == READINESS_PROBE {
                    "stream: OK"
                } else {
                    "this demo has no virus scanner, and takes only images. ERROR"
                }
            }
            _ => return Ok(()),
        };
        number += 1;
        writing.write_all(format!("{number}: {reply}\0").as_bytes()).await?;
    }
}

/// Whether the bytes begin as a JPEG, PNG or WebP file does. The entry app re-encodes a picture before it uploads it,
/// so the demo cannot know its own pictures by their hashes.
fn is_image(bytes: &[u8]) -> bool {
    let is_webp = bytes.starts_with(b"RIFF") && bytes.get(8..12) == Some(b"WEBP");
    is_webp || bytes.starts_with(b"\xff\xd8\xff") || bytes.starts_with(b"\x89PNG")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn stand_in_scanner_passes_only_images() {
        let address = listen().await.unwrap();
        for (bytes, end) in
            [(b"\x89PNG", "2: stream: OK\0"), (b"\xff\xd8\xff\xe0", "2: stream: OK\0"), (b"%PDF", "ERROR\0")]
        {
            let mut stream = TcpStream::connect(address.trim_start_matches("tcp:")).await.unwrap();
            let session =
                [&b"zIDSESSION\0zVERSION\0zINSTREAM\0\0\0\0\x04"[..], bytes, b"\0\0\0\0zEND\0"].concat();
            stream.write_all(&session).await.unwrap();
            let mut replies = String::new();
            stream.read_to_string(&mut replies).await.unwrap();
            assert!(replies.ends_with(end), "{replies}");
        }
    }

    #[tokio::test]
    async fn readiness_probe_passes_in_a_session_without_the_version() {
        let address = listen().await.unwrap();
        let mut stream = TcpStream::connect(address.trim_start_matches("tcp:")).await.unwrap();
        let session =
            [&b"zIDSESSION\0zINSTREAM\0\0\0\0\x0b"[..], READINESS_PROBE, b"\0\0\0\0zEND\0"].concat();
        stream.write_all(&session).await.unwrap();
        let mut replies = String::new();
        stream.read_to_string(&mut replies).await.unwrap();
        assert_eq!(replies, "1: stream: OK\0");
    }
}
