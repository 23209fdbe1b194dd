//! Tests of verdict parsing against an in-memory `clamd`.

use bytes::Bytes;
use tokio::io::DuplexStream;

use super::*;

/// Acts as `clamd` for one session with the given replies. Returns the bytes it received.
async fn serve(mut stream: DuplexStream, version: &str, verdict: &str) -> Vec<u8> {
    let mut commands = [0; 20];
    stream.read_exact(&mut commands).await.unwrap();
    assert_eq!(&commands, b"zIDSESSION\0zVERSION\0");
    stream.write_all(version.as_bytes()).await.unwrap();
    let mut command = [0; 10];
    stream.read_exact(&mut command).await.unwrap();
    assert_eq!(&command, b"zINSTREAM\0");
    let mut received = Vec::new();
    loop {
        let length = stream.read_u32().await.unwrap();
        if length == 0 {
            break;
        }
        let mut part = vec![0; usize::try_from(length).unwrap()];
        stream.read_exact(&mut part).await.unwrap();
        received.extend_from_slice(&part);
    }
    stream.write_all(verdict.as_bytes()).await.unwrap();
    received
}

async fn session(version: &str, verdict: &str) -> Result<Finding, ScannerError> {
    let (ours, theirs) = tokio::io::duplex(1_024);
    let content = Bytes::from(vec![7; 200_000]);
    let (asked, received) = tokio::join!(run_session(ours, &content, true), serve(theirs, version, verdict));
    assert_eq!(received, vec![7; 200_000]);
    asked
}

#[tokio::test]
async fn scan_sends_all_bytes_and_parses_verdict() {
    let engine = "ClamAV 1.4.6/27000/Wed Feb 14 08:00:00 2024";
    let version = format!("1: {engine}\0");
    let clean = session(&version, "2: stream: OK\0").await;
    assert_eq!(clean, Ok(Finding { engine: engine.to_owned(), found: None }));
    let found = session(&version, "2: stream: Win.Test.EICAR_HDB-1 FOUND\0").await.unwrap();
    assert_eq!(found.found.as_deref(), Some("Win.Test.EICAR_HDB-1"));
}

#[tokio::test]
async fn malformed_or_error_reply_fails_the_scan() {
    for verdict in [
        "",
        "2: stream: OK",
        "2: stream: OKAY\0",
        "2: OK\0",
        "1: stream: OK\0",
        "stream: OK\0",
        "2: INSTREAM size limit exceeded. ERROR\0",
        "2: stream: Can't allocate memory ERROR\0",
    ] {
        let asked = session("1: ClamAV 1.4.6\0", verdict).await;
        assert!(asked.is_err(), "{verdict:?}: {asked:?}");
    }
}

#[tokio::test]
async fn disconnect_during_upload_fails_the_scan() {
    let (ours, mut theirs) = tokio::io::duplex(1_024);
    let content = Bytes::from(vec![7; 200_000]);
    let ending = async {
        let mut commands = [0; 20];
        theirs.read_exact(&mut commands).await.unwrap();
        theirs.write_all(b"1: ClamAV 1.4.6\0").await.unwrap();
        let mut some = vec![0; 10_000];
        theirs.read_exact(&mut some).await.unwrap();
        drop(theirs);
    };
    let (asked, ()) = tokio::join!(run_session(ours, &content, true), ending);
    assert!(asked.is_err(), "{asked:?}");
}

#[tokio::test(start_paused = true)]
async fn silent_or_missing_scanner_fails_the_scan() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("clamd.sock");
    let silent = tokio::net::UnixListener::bind(&path).unwrap();
    let set = |address: String| Clamd::new(&settings::Scanner { address, ..settings::Scanner::default() });
    let content = Bytes::from_static(b"x");
    for address in [String::new(), format!("unix:{}", path.display()), "unix:/nowhere/at/all".to_owned()] {
        let scanner = set(address.clone());
        assert!(scanner.scan(&content).await.is_err() && scanner.failure().is_some(), "{address}");
        tokio::time::sleep(FAILURE_ALARM_TIME).await;
        assert_eq!(scanner.failure(), None, "an old failure raises no alarm");
    }
    drop(silent);
}

#[test]
fn scanner_addresses_are_parsed_strictly() {
    assert_eq!(ScannerAddress::parse_list(""), Ok(Vec::new()));
    let (unix, tcp) = (ScannerAddress::Unix("/a,b".into()), ScannerAddress::Tcp("[::1]:3310".to_owned()));
    assert_eq!(ScannerAddress::parse_list("unix:/a,b"), Ok(vec![unix.clone()]));
    assert_eq!(ScannerAddress::parse_list("tcp:[::1]:3310 , unix:/a,b"), Ok(vec![tcp, unix]));
    for wrong in
        ["unix:", "unix:a", "tcp:host", "tcp:host:0", "tcp:host:x", "/run/x", "udp:a:1", "tcp:a:1,b:2"]
    {
        assert!(ScannerAddress::parse_list(wrong).is_err(), "{wrong}");
    }
}

#[tokio::test]
async fn scan_succeeds_when_version_command_is_refused() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("tcp:{}", listener.local_addr().unwrap());
    let clamd = Clamd::new(&settings::Scanner { address, ..settings::Scanner::default() });
    let sessions: [(&[u8], &[u8]); 2] = [
        (b"zIDSESSION\0zVERSION\0", b"1: COMMAND UNAVAILABLE\0"),
        (b"zIDSESSION\0zINSTREAM\0\0\0\0\x01x\0\0\0\0", b"1: stream: Test FOUND\0"),
    ];
    let serving = tokio::spawn(async move {
        for (expected, reply) in sessions {
            let (mut stream, mut request) = (listener.accept().await.unwrap().0, expected.to_vec());
            stream.read_exact(&mut request).await.unwrap();
            assert_eq!(request, expected);
            stream.write_all(reply).await.unwrap();
        }
    });
    let content = Bytes::from_static(b"x");
    let finding = clamd.scan(&content).await;
    assert_eq!(finding, Ok(Finding { engine: "ClamAV".to_owned(), found: Some("Test".to_owned()) }));
    serving.await.unwrap();
}
