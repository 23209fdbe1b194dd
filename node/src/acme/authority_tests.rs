//! The responses that Debian's Pebble never gives: a rate limit, a gateway's error page and a renewal window.

use std::convert::Infallible;

use api_http::{Limits, Plain, RequestBody, Server};
use http::Response;
use http_body_util::Full;
use serde_json::json;

use super::*;

fn answer(base: &str, path: &str) -> Response<Full<Bytes>> {
    let url = |path: &str| format!("{base}/{path}");
    let (status, retry_after, body) = match path {
        "/directory" => {
            let directory = json!({
                "newNonce": url("nonce"), "newAccount": url("account"), "newOrder": url("order"),
                "renewalInfo": url("window"),
            });
            (200, None, directory.to_string())
        }
        "/nonce" | "/account" => (200, None, "{}".to_owned()),
        "/order" => {
            let problem = json!({"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many"});
            (429, Some("7200"), problem.to_string())
        }
        "/window/a.b" => {
            let window = json!({"start": "1970-01-02T00:00:00Z", "end": "1970-01-03T00:00:00Z"});
            (200, Some("18446744073709551615"), json!({"suggestedWindow": window}).to_string())
        }
        _ => (503, Some("90"), "<h1>Maintenance</h1>".to_owned()),
    };
    let mut response =
        Response::builder().status(status).header("replay-nonce", "n").header("location", url("1"));
    if let Some(seconds) = retry_after {
        response = response.header(RETRY_AFTER, seconds);
    }
    response.body(body.into()).unwrap()
}

fn authority(directory: &str) -> Authority {
    let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let base = format!("http://{}", socket.local_addr().unwrap());
    let authority = Authority::new(&format!("{base}/{directory}"), HttpTransport::new(None).unwrap());
    let service = tower::service_fn(move |request: Request<RequestBody>| {
        std::future::ready(Ok::<_, Infallible>(answer(&base, request.uri().path())))
    });
    tokio::spawn(Server::new(socket, Arc::new(Plain), Limits::public()).run(service, std::future::pending()));
    authority
}

#[tokio::test]
async fn refusal_reports_its_cause_and_its_retry_after() {
    let key = new_account_key().unwrap();
    let limited = authority("directory");
    let error =
        order(&limited.account(&key).await.unwrap(), "hasil.example", None, |_| async {}).await.unwrap_err();
    assert_eq!((error.to_string().contains("too many"), limited.retry_after_s()), (true, 7_200));
    let closed = authority("closed");
    let error = closed.account(&key).await.err().unwrap();
    assert_eq!((error.to_string().contains("HTTP 503"), closed.retry_after_s()), (true, 90));
}

#[tokio::test]
async fn renewal_window_is_read_even_with_an_absurd_retry_after() {
    let account = authority("directory").account(&new_account_key().unwrap()).await.unwrap();
    let certificate = CertificateIdentifier { authority_key_identifier: "a".into(), serial: "b".into() };
    let (window, pause_s) = window(&account, &certificate).await.unwrap();
    assert_eq!(window, (86_400, 172_800));
    assert!((1..=RETRY_AFTER_S_MAX).contains(&pause_s));
}

#[test]
fn retry_after_is_read_as_seconds_or_date_and_is_bounded() {
    let read =
        |text| retry_after_s(&HeaderMap::from_iter([(RETRY_AFTER, HeaderValue::from_static(text))]), 40);
    assert_eq!(read("120"), Some(120));
    assert_eq!(read("Thu, 01 Jan 1970 00:01:00 GMT"), Some(20));
    assert_eq!(read("Thu, 01 Jan 1970 00:00:01 GMT"), Some(0));
    assert_eq!(read("18446744073709551615"), Some(RETRY_AFTER_S_MAX));
    assert_eq!(read("soon"), None);
}
