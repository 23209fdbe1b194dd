//! An HTTP client for one account at one node. It depends only on the contract in `docs/using/api.md`.

use std::net::IpAddr;
use std::time::Duration;

use kit::country::CONTEST;
use kit::form;
use kit::wait::PATIENCE;
use reqwest::header::HeaderMap;
use reqwest::{Client, Method, RequestBuilder};
use serde_json::{Value, json};
use tokio::time::{Instant, interval};
use uuid::Uuid;

use crate::wait;

/// An answer, read to its end.
#[derive(Clone, Debug)]
pub struct Answer {
    pub status: u16,
    pub headers: HeaderMap,
    pub text: String,
}

impl Answer {
    /// The body as JSON, or null if it is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or(Value::Null)
    }

    /// A header as text; empty when it is missing.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    /// The stable error code of a problem response; empty for any other answer.
    pub fn code(&self) -> String {
        self.json()["code"].as_str().unwrap_or_default().to_owned()
    }

    /// The log index in the receipt of a write.
    pub fn index(&self) -> u64 {
        self.json()["receipt"]["index"].as_u64().unwrap_or_else(|| panic!("no receipt: {self:?}"))
    }

    /// Panics with the whole answer unless it has this status.
    #[expect(clippy::return_self_not_must_use, reason = "an assertion")]
    pub fn expect_status(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{self:?}");
        self
    }

    /// Panics with the whole answer unless it is a well-formed problem with this status and code.
    pub fn expect_problem(&self, status: u16, code: &str) {
        let body = self.json();
        assert_eq!((self.status, self.code().as_str()), (status, code), "{self:?}");
        assert!(self.header("content-type").starts_with("application/problem+json"), "{self:?}");
        assert_eq!(body["type"], format!("urn:rakit:problem:{code}"), "{self:?}");
        assert_eq!(body["status"], status, "{self:?}");
        assert!(body["retryable"].is_boolean() && body["title"].is_string(), "{self:?}");
    }
}

/// Builds an HTTP client that trusts one CA.
pub fn trusting(authority_pem: &[u8]) -> Client {
    client(authority_pem, None)
}

pub fn trusting_from(authority_pem: &[u8], address: IpAddr) -> Client {
    client(authority_pem, Some(address))
}

/// Host and port of a base URL.
pub fn address(url: &str) -> &str {
    url.rsplit('/').find(|part| !part.is_empty()).expect("a URL names a host")
}

fn client(authority_pem: &[u8], address: Option<IpAddr>) -> Client {
    kit::tls::trusting(authority_pem)
        .expect("the authority's file holds certificates")
        .local_address(address)
        .timeout(Duration::from_secs(20))
        .build()
        .expect("a client can be built")
}

/// Sends a request. Errors are plain text, since tests only check whether one occurred.
pub async fn send(request: RequestBuilder) -> Result<Answer, String> {
    let response = request.send().await.map_err(|error| format!("{error:?}"))?;
    let (status, headers) = (response.status().as_u16(), response.headers().clone());
    let text = response.text().await.map_err(|error| format!("{error:?}"))?;
    Ok(Answer { status, headers, text })
}

/// Polls `url` until it answers with 200, and returns that answer.
pub async fn get_until_ok(http: &Client, url: &str) -> Answer {
    wait::until(url, async || send(http.get(url)).await.ok().filter(|answer| answer.status == 200)).await
}

/// Sends a write, and repeats it with the same idempotency key while the node answers `overloaded`, as the API requires
/// of clients. A single slow disk flush is enough to cause that answer.
pub async fn send_write(request: RequestBuilder) -> Answer {
    // `wait::until` takes an async closure, and the compiler cannot prove that its future is `Send`.
    let (deadline, mut pace) = (Instant::now() + PATIENCE, interval(Duration::from_millis(50)));
    loop {
        pace.tick().await;
        let answer = send(request.try_clone().expect("a body in memory")).await.expect("an answer");
        if answer.code() != "overloaded" || Instant::now() > deadline {
            return answer;
        }
    }
}

/// Builds a batch item for a station's first report, with a fresh idempotency key.
pub fn batch_item(station: &str, form: &Value) -> Value {
    json!({
        "key": Uuid::new_v4().to_string(), "contest": CONTEST, "station": station, "if_revision": 0,
        "form": form, "confirm": [], "reason": null, "attachments": [], "observed_at": null,
    })
}

/// An account that is logged in at one node.
#[derive(Clone, Debug)]
pub struct Officer {
    http: Client,
    /// Base URL of the node's officer listener.
    pub base: String,
    token: String,
}

impl Officer {
    /// Logs in; waits while there is no leader.
    pub async fn login(http: &Client, base: &str, username: &str, password: &str) -> Self {
        let answer = wait::until("a login", async || {
            let answer = Self::try_login(http, base, username, password).await.ok()?;
            (answer.status != 503).then_some(answer)
        })
        .await
        .expect_status(201);
        let token = answer.json()["token"].as_str().expect("a token").to_owned();
        Self { http: http.clone(), base: base.to_owned(), token }
    }

    pub async fn try_login(
        http: &Client,
        base: &str,
        username: &str,
        password: &str,
    ) -> Result<Answer, String> {
        let body = json!({"username": username, "password": password});
        send(http.post(format!("{base}/api/v1/session")).json(&body)).await
    }

    /// The same account at another node: tokens are valid on every one.
    #[must_use]
    pub fn at(&self, base: &str) -> Self {
        Self { base: base.to_owned(), ..self.clone() }
    }

    /// The same account with another HTTP client, and thus a separate connection.
    #[must_use]
    pub fn over(&self, http: Client) -> Self {
        Self { http, ..self.clone() }
    }

    /// A request with the token, not yet sent.
    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.http.request(method, format!("{}{path}", self.base)).bearer_auth(&self.token)
    }

    /// Sends a GET request. The read is linearizable unless the path's query sets another consistency.
    pub async fn get(&self, path: &str) -> Answer {
        send(self.request(Method::GET, path)).await.expect("an answer")
    }

    /// Sends a POST request with a fresh idempotency key.
    pub async fn post(&self, path: &str, body: &Value) -> Answer {
        let key = Uuid::new_v4().to_string();
        send_write(self.request(Method::POST, path).header("Idempotency-Key", key).json(body)).await
    }

    /// Builds a `PUT /tallies` request. With `revision` 0 it is a first report; otherwise it corrects that revision.
    pub fn put_request(&self, station: &str, revision: u64, key: Uuid, body: &Value) -> RequestBuilder {
        let request = self
            .request(Method::PUT, &format!("/api/v1/tallies/{CONTEST}/{station}"))
            .header("Idempotency-Key", key.to_string())
            .json(body);
        if revision == 0 {
            request.header("If-None-Match", "*")
        } else {
            request.header("If-Match", format!("\"{revision}\""))
        }
    }

    /// Sends [`Officer::put_request`] with a fresh key.
    pub async fn put(&self, station: &str, revision: u64, body: &Value) -> Answer {
        send_write(self.put_request(station, revision, Uuid::new_v4(), body)).await
    }

    /// Reports a valid first form with these votes, and returns its log index. Panics unless it is stored.
    pub async fn report(&self, station: &str, votes: [u32; 3], invalid: u32) -> u64 {
        self.put(station, 0, &form::body(&form::of_votes(votes, invalid))).await.expect_status(201).index()
    }

    /// Reports 30, 20 and 10 votes for one station after another. Returns each station with its log index.
    pub async fn report_each(&self, stations: &[String]) -> Vec<(String, u64)> {
        let mut receipts = Vec::new();
        for station in stations {
            receipts.push((station.clone(), self.report(station, [30, 20, 10], 1).await));
        }
        receipts
    }

    /// Posts to a workflow endpoint such as `reviews` or `holds`. The request targets revision 1 of the station's form
    /// and has a fresh idempotency key.
    pub async fn step(&self, station: &str, step: &str, body: &Value) -> Answer {
        let request = self.request(Method::POST, &format!("/api/v1/tallies/{CONTEST}/{station}/{step}"));
        let request = request.header("Idempotency-Key", Uuid::new_v4().to_string());
        send_write(request.header("If-Match", "\"1\"").json(body)).await
    }

    pub async fn upload(&self, media_type: &str, bytes: Vec<u8>) -> Answer {
        let request = self.request(Method::POST, "/api/v1/attachments").header("Content-Type", media_type);
        send(request.body(bytes)).await.expect("an answer")
    }
}
