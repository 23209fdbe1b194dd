//! All nodes send their spans of one write to the collector as a single trace. The trace ID is the write's idempotency
//! key.

use std::sync::{Arc, Mutex};

use kit::country;
use kit::form;
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use opentelemetry_proto::tonic::common::v1::KeyValue;
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::trace::v1::Span;
use prost::Message as _;
use tests::client::send;
use tests::cluster::Cluster;
use tests::wait;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use uuid::Uuid;

/// Received spans, each with the name of its node.
type Spans = Arc<Mutex<Vec<(String, Span)>>>;

/// Starts a collector that stores the spans it receives.
async fn collector() -> (String, Spans) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let spans = Spans::default();
    let kept = Arc::clone(&spans);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(take(stream, Arc::clone(&kept)));
        }
    });
    (url, spans)
}

/// Reads requests from a connection until the connection closes.
async fn take(mut stream: TcpStream, spans: Spans) {
    let mut bytes = Vec::new();
    loop {
        let head = bytes.windows(4).position(|end| end == b"\r\n\r\n").map(|end| end + 4);
        if let Some((head, length)) = head.map(|head| (head, length_of(&bytes[..head])))
            && bytes.len() >= head + length
        {
            assert!(bytes.starts_with(b"POST /v1/traces "), "{:?}", String::from_utf8_lossy(&bytes[..head]));
            keep(&spans, ExportTraceServiceRequest::decode(&bytes[head..head + length]).unwrap());
            bytes.drain(..head + length);
            let answer =
                b"HTTP/1.1 200 OK\r\ncontent-type: application/x-protobuf\r\ncontent-length: 0\r\n\r\n";
            stream.write_all(answer).await.unwrap();
            continue;
        }
        if !matches!(stream.read_buf(&mut bytes).await, Ok(1..)) {
            return;
        }
    }
}

fn length_of(head: &[u8]) -> usize {
    let head = String::from_utf8_lossy(head).to_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length:"));
    length.map_or(0, |length| length.trim().parse().unwrap())
}

fn keep(spans: &Spans, request: ExportTraceServiceRequest) {
    for of_node in request.resource_spans {
        let about = of_node.resource.unwrap_or_default().attributes;
        assert_eq!(text(&about, "service.name"), "rakit");
        let node = text(&about, "service.instance.id");
        let came = of_node.scope_spans.into_iter().flat_map(|scope| scope.spans);
        let came = came.map(|span| (node.clone(), span));
        spans.lock().unwrap().extend(came);
    }
}

fn text(attributes: &[KeyValue], key: &str) -> String {
    let found = attributes.iter().find(|attribute| attribute.key == key);
    match found.and_then(|found| found.value.clone()?.value) {
        Some(Value::StringValue(text)) => text,
        Some(Value::IntValue(number)) => number.to_string(),
        other => panic!("{key}: {other:?} in {attributes:?}"),
    }
}

#[tokio::test]
async fn one_write_is_one_trace_across_all_nodes() {
    let (url, spans) = collector().await;
    let settings = vec![("RAKIT_TELEMETRY_OTLP_ENDPOINT".to_owned(), url)];
    let cluster = Cluster::with_country(3, settings).await;
    let (key, body) = (Uuid::new_v4(), form::body(&form::of_votes([30, 20, 10], 1)));
    let admin = cluster.admin(0).await;
    let asked = (cluster.leader().await + 1) % 3;
    let officer = admin.at(&cluster.nodes()[asked].officer);
    let answer = send(officer.put_request(&country::stations()[0], 0, key, &body)).await.unwrap();
    answer.expect_status(201);

    let of_write = || {
        let spans = spans.lock().unwrap();
        spans.iter().filter(|(_, span)| span.trace_id == key.as_bytes()).cloned().collect::<Vec<_>>()
    };
    let named = |name: &str| of_write().into_iter().find(|(_, span)| span.name == name);
    let route = "PUT /api/v1/tallies/{contest}/{station}";
    let whole = wait::until("all parts of the trace", async || {
        Some((named(route)?, named("forward")?, named("propose")?))
    });
    let ((first, request), (second, forward), (third, propose)) = whole.await;
    assert_eq!(first, second, "who was asked sends it on");
    assert_ne!(first, third, "the leader is another node");
    assert_eq!(forward.parent_span_id, request.span_id);
    assert_eq!(text(&request.attributes, "http.request.method"), "PUT");
    assert_eq!(text(&request.attributes, "http.response.status_code"), "201");
    assert_eq!(text(&request.attributes, "url.scheme"), "https");
    assert!(text(&request.attributes, "url.path").ends_with(&country::stations()[0]));
    assert!(request.start_time_unix_nano <= forward.start_time_unix_nano);
    assert!(forward.end_time_unix_nano <= request.end_time_unix_nano);
    let written =
        propose.events.iter().find(|event| event.name == "entry committed and applied").expect("an event");
    let index: u64 = text(&written.attributes, "rakit.index").parse().unwrap();
    assert!(index > 0);
}
