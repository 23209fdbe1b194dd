//! Tests HTTP behaviour that proxies and common clients rely on.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::Workplace;

async fn wait_for_first_page(place: &Workplace) {
    let is_served = async || place.public_status().await.filter(|status| *status == 200);
    tests::wait::until("the first page", is_served).await;
}

#[tokio::test]
async fn bad_host_header_gets_an_error_response() {
    let place = Workplace::init(1).await;
    let _node = place.serve("").await;
    wait_for_first_page(&place).await;
    for (head, status) in
        [("1.1", 400), ("1.1\r\nHost: a\r\nHost: b", 400), ("1.1\r\nHost: a", 200), ("1.0", 200)]
    {
        let mut stream = TcpStream::connect(("127.0.0.1", place.port)).await.unwrap();
        stream.write_all(format!("GET / HTTP/{head}\r\n\r\n").as_bytes()).await.unwrap();
        let mut line = [0; 12];
        stream.read_exact(&mut line).await.unwrap();
        assert!(line.ends_with(status.to_string().as_bytes()), "{head}: {}", String::from_utf8_lossy(&line));
    }
}

#[tokio::test]
#[ignore = "needs curl"]
async fn refused_body_gets_an_error_response() {
    let place = Workplace::init(1).await;
    let _node = place.serve("").await;
    wait_for_first_page(&place).await;
    place.shell("head -c 3000000 /dev/zero >body").await.expect_code(0);
    for (path, kind, status) in [
        ("batches", "application/json", 401),
        ("session", "application/json", 413),
        ("session", "text/plain", 415),
    ] {
        let url = format!("https://127.0.0.1:{}/api/v1/{path}", place.port + 1);
        let curl = format!(
            "curl -sS --http2 --noproxy '*' --cacert c/ca/ca.pem -H 'Content-Type: {kind}' --data-binary @body {url}"
        );
        assert_eq!(place.shell(&curl).await.expect_code(0).json()["status"], status);
    }
}
