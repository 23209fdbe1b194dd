//! Sends malformed and slow requests to the officer listener as raw bytes, through an independent TLS client.
//!
//! Invariant: request framing is unambiguous or the connection is closed, so bytes in a body are never answered as a
//! request. Slow clients are disconnected without affecting others.

use std::process::Stdio;
use std::time::Duration;

use tests::client::{Answer, address, send};
use tests::cluster::Cluster;
use tests::program::run;
use tests::wait;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, ChildStdin, Command};
use tokio::task::JoinHandle;

/// The node allows 10 s for headers and 30 s for a body (`docs/start/limits.md`). The tests add slack for a busy host.
const HEAD_PATIENCE: Duration = Duration::from_secs(25);
const BODY_PATIENCE: Duration = Duration::from_secs(50);
/// Deadline for a normal request while slow clients are connected.
const ANSWER_PATIENCE: Duration = Duration::from_secs(5);
/// A header size that a node always refuses. It is well above the node's 64 KiB buffer size, because a single read may
/// return more than 64 KiB.
const HEAD_BYTES: usize = 256 * 1024;
const SLOW_CONNECTIONS: usize = 12;

/// The officer listener of the only node.
struct OfficerEndpoint {
    cluster: Cluster,
    address: String,
}

impl OfficerEndpoint {
    async fn start() -> Self {
        let cluster = Cluster::single().await;
        let address = address(&cluster.nodes()[0].officer).to_owned();
        Self { cluster, address }
    }

    fn client(&self) -> Command {
        let mut command = Command::new("openssl");
        command.args(["s_client", "-connect", &self.address, "-CAfile"]).arg(self.cluster.authority_path());
        command
    }

    /// Opens an HTTP/1.1 connection.
    fn connect(&self) -> RawConnection {
        let mut command = self.client();
        command.args(["-quiet", "-verify_return_error", "-alpn", "http/1.1"]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
        let mut child = command.spawn().expect("openssl starts");
        let mut output = child.stdout.take().expect("piped");
        let input = child.stdin.take().expect("piped");
        // Read until the connection closes.
        let received = tokio::spawn(async move {
            let mut received = Vec::new();
            output.read_to_end(&mut received).await.expect("what the node says");
            String::from_utf8_lossy(&received).into_owned()
        });
        RawConnection { input, received, _child: child }
    }
}

/// A raw TLS connection.
struct RawConnection {
    input: ChildStdin,
    received: JoinHandle<String>,
    _child: Child,
}

impl RawConnection {
    /// Sends bytes. Returns false if the connection is closed.
    async fn send(&mut self, bytes: &[u8]) -> bool {
        self.input.write_all(bytes).await.is_ok() && self.input.flush().await.is_ok()
    }

    /// Waits until the node closes the connection, and returns all received text. Panics after `patience`.
    async fn closed(self, patience: Duration, what: &str) -> String {
        let received = tokio::time::timeout(patience, self.received).await;
        received
            .unwrap_or_else(|_| panic!("not closed after {} s: {what}", patience.as_secs()))
            .expect("no panic")
    }
}

/// The status of each answer in the received text.
fn statuses(received: &str) -> Vec<u16> {
    let heads = received.split("HTTP/1.1 ").skip(1);
    heads.map(|head| head.get(..3).and_then(|status| status.parse().ok()).unwrap_or(0)).collect()
}

/// A smuggled request inside a body, which must never be answered.
const HIDDEN: &str = "GET /api/v1/hidden HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";

/// The head of a sign-in request, with these extra header lines.
fn head(lines: &str) -> String {
    format!("POST /api/v1/session HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n{lines}\r\n")
}

/// Raw requests with ambiguous framing. The node must refuse each one and close the connection.
fn refused_streams() -> Vec<(&'static str, Vec<u8>)> {
    let length = HIDDEN.len();
    let stream =
        |what, lines: String, body: &str| (what, [head(&lines), body.to_owned()].concat().into_bytes());
    let chunked = |sizes: &str| format!("{sizes}\r\n{HIDDEN}\r\n0\r\n\r\n");
    let with_chunk_size =
        |what, size: &str| stream(what, "Transfer-Encoding: chunked\r\n".to_owned(), &chunked(size));
    vec![
        stream("two lengths", format!("Content-Length: 0\r\nContent-Length: {length}\r\n"), HIDDEN),
        stream("a list of lengths", format!("Content-Length: 0, {length}\r\n"), HIDDEN),
        stream("a length with a sign", format!("Content-Length: +{length}\r\n"), HIDDEN),
        stream("a length in another base", format!("Content-Length: 0x{length:x}\r\n"), HIDDEN),
        stream("a negative length", "Content-Length: -1\r\n".to_owned(), HIDDEN),
        stream("a space before the colon", format!("Content-Length : {length}\r\n"), HIDDEN),
        stream("a folded line", format!("X: a\r\n b\r\nContent-Length: {length}\r\n"), HIDDEN),
        stream("a folded length", format!("Content-Length:\r\n {length}\r\n"), HIDDEN),
        stream("a zero byte", "X: a\0b\r\nContent-Length: 0\r\n".to_owned(), ""),
        stream("a lone return", format!("X: a\rContent-Length: {length}\r\nContent-Length: 0\r\n"), HIDDEN),
        stream("an unknown coding", "Transfer-Encoding: xchunked\r\n".to_owned(), HIDDEN),
        stream("chunked and more", "Transfer-Encoding: chunked, identity\r\n".to_owned(), HIDDEN),
        stream(
            "both lengths",
            format!("Content-Length: {length}\r\nTransfer-Encoding: chunked\r\n"),
            &format!("0\r\n\r\n{HIDDEN}"),
        ),
        stream(
            "both lengths, the other way round",
            "Transfer-Encoding: chunked\r\nContent-Length: 4\r\n".to_owned(),
            &chunked(&format!("{length:x}")),
        ),
        with_chunk_size("a chunk of no size", ""),
        with_chunk_size("a chunk of a huge size", "fffffffffffffffff"),
        with_chunk_size("a chunk with a sign", &format!("+{length:x}")),
        with_chunk_size("a chunk's extension with a bare line feed", &format!("{length:x};a\nb")),
        (
            "chunks for an old client",
            format!("POST /api/v1/session HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n{HIDDEN}")
                .into_bytes(),
        ),
    ]
}

#[tokio::test]
async fn ambiguous_request_framing_is_refused() {
    let endpoint = OfficerEndpoint::start().await;
    for (what, stream) in refused_streams() {
        let mut line = endpoint.connect();
        line.send(&stream).await;
        let received = line.closed(HEAD_PATIENCE, what).await;
        let statuses = statuses(&received);
        assert!(matches!(statuses.as_slice(), [] | [400]), "{what}: {received}");
        assert!(!received.contains("/api/v1/hidden"), "{what}: {received}");
    }
    well_formed(&endpoint).await;
}

/// Unusual but unambiguous requests. Each is read as one request, and the connection stays usable.
async fn well_formed(endpoint: &OfficerEndpoint) {
    let next = "GET /api/v1/me HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
    let length = HIDDEN.len();
    let chunked = head("Transfer-Encoding: chunked\r\n");
    for (what, stream) in [
        ("a body that looks like a request", head(&format!("Content-Length: {length}\r\n")) + HIDDEN),
        ("a chunk with an extension", format!("{chunked}{length:x};a=b;c\r\n{HIDDEN}\r\n0\r\n\r\n")),
        ("trailers", format!("{chunked}{length:x}\r\n{HIDDEN}\r\n0\r\nX: y\r\n\r\n")),
        (
            "bare line feeds",
            format!("GET /api/v1/me HTTP/1.1\nHost: x\nContent-Length: {length}\n\n{HIDDEN}"),
        ),
    ] {
        let mut line = endpoint.connect();
        line.send([&stream, next].concat().as_bytes()).await;
        let received = line.closed(HEAD_PATIENCE, what).await;
        let statuses = statuses(&received);
        assert_eq!(statuses.len(), 2, "{what}: {received}");
        assert_eq!(statuses.last(), Some(&401), "{what}: {received}");
    }
}

#[tokio::test]
async fn old_protocols_are_refused() {
    let endpoint = OfficerEndpoint::start().await;
    for old in ["-tls1", "-tls1_1"] {
        // Without this cipher list, the client itself would refuse old protocols.
        let ended = run(endpoint.client().args([old, "-brief", "-cipher", "ALL:@SECLEVEL=0"])).await;
        assert!(ended.stderr.contains("alert"), "{old}: {ended:?}");
        assert!(!ended.stderr.contains("CONNECTION ESTABLISHED"), "{old}: {ended:?}");
    }
    for new in ["-tls1_2", "-tls1_3"] {
        let ended = run(endpoint.client().args([new, "-brief", "-verify_return_error"])).await;
        assert!(ended.stderr.contains("CONNECTION ESTABLISHED"), "{new}: {ended:?}");
    }
    // Weak cipher suites.
    for weak in ["NULL", "RC4", "3DES", "EXPORT", "kRSA", "ADH"] {
        let cipher = format!("{weak}:@SECLEVEL=0");
        let ended = run(endpoint.client().args(["-tls1_2", "-brief", "-cipher", &cipher])).await;
        assert!(!ended.stderr.contains("CONNECTION ESTABLISHED"), "{weak}: {ended:?}");
    }
}

/// Sends a well-formed request to the first node and returns the answer. Panics if none arrives in time.
async fn served(cluster: &Cluster) -> Answer {
    let url = format!("{}/api/v1/me", cluster.nodes()[0].officer);
    let answer = tokio::time::timeout(ANSWER_PATIENCE, send(cluster.http().get(url))).await;
    answer.expect("an answer in time").expect("an answer")
}

#[tokio::test]
async fn slow_clients_time_out_without_delaying_others() {
    let endpoint = OfficerEndpoint::start().await;
    let mut lines = Vec::new();
    for number in 0..SLOW_CONNECTIONS {
        let mut line = endpoint.connect();
        let slow_head = number % 2 == 0;
        let begin = if slow_head {
            "GET /api/v1/me HTTP/1.1\r\nX: ".to_owned()
        } else {
            head("Content-Length: 5000\r\n")
        };
        assert!(line.send(begin.as_bytes()).await);
        lines.push((slow_head, line));
    }
    // Keep sending single bytes on each slow connection until the node has closed them all.
    wait::until_within(BODY_PATIENCE, "slow lines to be closed", async || {
        assert_eq!(served(&endpoint.cluster).await.status, 401);
        for (_, line) in &mut lines {
            line.send(b"a").await;
        }
        lines.iter().all(|(_, line)| line.received.is_finished()).then_some(())
    })
    .await;
    for (slow_head, line) in lines {
        let received = line.closed(ANSWER_PATIENCE, "it is already").await;
        let allowed: &[u16] = if slow_head { &[408] } else { &[400, 401, 408] };
        assert!(statuses(&received).iter().all(|status| allowed.contains(status)), "{received}");
    }
}

#[tokio::test]
async fn oversized_request_heads_are_refused() {
    let endpoint = OfficerEndpoint::start().await;
    let long = format!("GET /api/v1/me HTTP/1.1\r\nX: {}\r\n\r\n", "a".repeat(HEAD_BYTES));
    let many = format!("GET /api/v1/me HTTP/1.1\r\n{}\r\n", "X: a\r\n".repeat(500));
    let target = format!("GET /{} HTTP/1.1\r\nHost: x\r\n\r\n", "a".repeat(HEAD_BYTES));
    for (what, stream) in [("a long line", long), ("many lines", many), ("a long target", target)] {
        let mut line = endpoint.connect();
        line.send(stream.as_bytes()).await;
        let received = line.closed(HEAD_PATIENCE, what).await;
        assert!(matches!(statuses(&received).as_slice(), [] | [414 | 431]), "{what}: {received}");
    }
    // Header size is limited over HTTP/2 too, and other clients are unaffected.
    let url = format!("https://{}/api/v1/me", endpoint.address);
    match send(endpoint.cluster.http().get(url).header("x", "a".repeat(40 * 1024))).await {
        Ok(answer) => assert_eq!(answer.status, 431, "{answer:?}"),
        Err(error) => assert!(!error.is_empty()),
    }
    assert_eq!(served(&endpoint.cluster).await.status, 401);
}

#[tokio::test]
async fn every_kind_of_response_has_security_headers() {
    let cluster = Cluster::single().await;
    let officer = cluster.admin(0).await;
    let node = &cluster.nodes()[0];
    let bare = |path: &str| cluster.http().get(format!("{}{path}", node.officer));
    let answers = [
        ("an answer", officer.get("/api/v1/me").await, 200),
        ("not signed in", send(bare("/api/v1/me")).await.unwrap(), 401),
        ("not there", officer.get("/api/v1/nothing").await, 404),
        ("not a page", send(bare("/nothing")).await.unwrap(), 404),
        (
            "not this way",
            send(cluster.http().delete(format!("{}/api/v1/me", node.officer))).await.unwrap(),
            401,
        ),
        ("malformed", officer.get("/api/v1/contests?limit=0&min_index=x").await, 400),
        ("no body", officer.post("/api/v1/batches", &serde_json::json!({})).await, 400),
        ("the app", send(bare("/entri/")).await.unwrap(), 200),
        ("the worker", send(bare("/entri/sw.js")).await.unwrap(), 200),
        ("the description", officer.get("/openapi.json").await, 200),
    ];
    for (what, answer, status) in &answers {
        assert_eq!(answer.status, *status, "{what}: {answer:?}");
        assert_eq!(answer.header("x-content-type-options"), "nosniff", "{what}: {answer:?}");
        assert!(!answer.header("cache-control").is_empty(), "{what}: {answer:?}");
        assert_eq!(answer.header("access-control-allow-origin"), "", "{what}: {answer:?}");
        assert_eq!(answer.header("server"), "", "{what}: {answer:?}");
        if answer.header("content-type").starts_with("text/html") {
            let policy = answer.header("content-security-policy");
            assert!(
                policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'"),
                "{what}: {policy}"
            );
        }
        if *status >= 400 {
            assert!(answer.header("cache-control").contains("no-store"), "{what}: {answer:?}");
        }
    }
    for path in ["/", "/ppwp/0", "/status", "/nothing", "/api/v1/status"] {
        let answer = cluster.public(0, path).await;
        assert_eq!(answer.header("x-content-type-options"), "nosniff", "{path}: {answer:?}");
        if answer.header("content-type").starts_with("text/html") {
            let policy = answer.header("content-security-policy");
            assert!(policy.contains("default-src 'none'"), "{path}: {policy}");
        }
    }
}

#[tokio::test]
async fn fast_path_validates_and_honours_request_headers() {
    let cluster = Cluster::with_register().await;
    let address = address(&cluster.nodes()[0].public);
    let ask = async |lines: &str| {
        let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
        stream.write_all(format!("HEAD / HTTP/1.1\r\n{lines}\r\n\r\n").as_bytes()).await.unwrap();
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap().into());
        }
        head
    };
    let two_lines = "Host: x\r\nAccept-Encoding: compress\r\nAccept-Encoding: gzip";
    wait::until_true("a compressed page", async || ask(two_lines).await.contains("encoding: gzip")).await;
    for (lines, status) in
        [("Host: a b/c", 400), ("Host: x\r\nIf-Match: \"0\"", 412), ("Host: [::1]:80\r\nIf-Match: *", 200)]
    {
        assert_eq!(statuses(&ask(lines).await), [status], "{lines}");
    }
}
