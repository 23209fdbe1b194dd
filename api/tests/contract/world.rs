//! The test fixture: the three routers of one node, a small sample country, and helpers that send requests.
//!
//! The master data does not come from `tally::sample`: it goes through the routes, and its accounts have real passwords.

use std::sync::Arc;

use api::Api;
use api_http::address::ClientAddress;
use api_reads::ports::Ports;
use api_site::publisher::Publisher;
use axum::body::Body;
use axum::http::{HeaderMap, Request, Response};
use axum::{Extension, Router};
use http_body_util::BodyExt as _;
use serde_json::{Value, json};
use tally::command::Principal;
use tally::sample;
use tower::ServiceExt as _;

use super::attachment_store::MemoryAttachments;
use super::node::ModelNode;

pub(crate) const STATION: &str = "3175091001087";
pub(crate) const SECOND: &str = "3175091001100";
pub(crate) const FAR: &str = "3201011001001";
pub(crate) const SMS_NUMBER: &str = "+628110000001";
pub(crate) const PASSWORD: &str = "kata sandi yang panjang";
/// The hash of [`PASSWORD`] at the lowest hashing cost. At the node's normal cost, sign-ins would dominate the run time
/// of these tests.
pub(crate) const PASSWORD_HASH: &str =
    "$argon2id$v=19$m=8,t=1,p=1$Z2FyYW0gdW50dWsgdWppIQ$hS75e/PTgx+NXHkYzuDJPV1ZjLrNB/XhnKWjlyuCOMs";
/// If this environment variable is set, forms take the normal path through the router, not the fast path.
pub(crate) const WITHOUT_SHORT_PATH: &str = "RAKIT_TEST_WITHOUT_SHORT_PATH";

/// A node with its three routers.
pub(crate) struct World {
    pub(crate) node: Arc<ModelNode>,
    pub(crate) attachments: Arc<MemoryAttachments>,
    pub(crate) publisher: Arc<Publisher>,
    pub(crate) api: Api,
    pub(crate) public: Router,
    pub(crate) officer: Router,
    pub(crate) ops: Router,
}

#[derive(Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Value,
    pub(crate) text: String,
}

impl Reply {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().expect("ASCII"))
    }

    pub(crate) fn code(&self) -> &str {
        self.body["code"].as_str().unwrap_or("")
    }
}

/// Asserts the status and error code of a refusal. The failure message shows the whole response.
#[track_caller]
pub(crate) fn refused(reply: &Reply, status: u16, code: &str) {
    assert_eq!((reply.status, reply.code()), (status, code), "{reply:?}");
    assert_eq!(reply.header("content-type"), "application/problem+json");
    assert_eq!(reply.body["status"], status);
    assert_eq!(reply.body["type"], format!("urn:rakit:problem:{code}"));
    assert_eq!(reply.body["instance"], reply.header("request-id"));
    for key in ["title", "detail"] {
        assert!(reply.body[key].as_str().is_some_and(|text| text.len() > 5), "{key} in {reply:?}");
    }
    let waits = matches!(status, 429 | 503);
    assert_eq!(reply.headers.contains_key("retry-after"), waits, "{reply:?}");
    let retryable = matches!(status, 429 | 500 | 503 | 507);
    assert_eq!(reply.body["retryable"], retryable);
}

pub(crate) fn uuid() -> String {
    uuid::Uuid::new_v4().to_string()
}

/// The value of `key` in each entry of a list.
pub(crate) fn column<'v>(list: &'v Value, key: &str) -> Vec<&'v Value> {
    list.as_array().expect("a list").iter().map(|entry| &entry[key]).collect()
}

/// A form that breaks no rule.
pub(crate) fn form() -> Value {
    json!({
        "registered": {"male": 120, "female": 130, "total": 250},
        "turnout": {
            "dpt": {"male": 100, "female": 100, "total": 200},
            "dptb": {"male": 1, "female": 2, "total": 3},
            "dpk": {"male": 1, "female": 1, "total": 2},
            "total": {"male": 102, "female": 103, "total": 205}
        },
        "ballots": {"received": 255, "used": 205, "returned": 1, "unused": 49},
        "disabled": {"male": 1, "female": 0, "total": 1},
        "votes": {"100025": 41, "100026": 99, "100027": 60},
        "valid": 200, "invalid": 5, "total": 205
    })
}

/// Like `form()`, but the first option gets `votes` votes instead of 41. For example, `misread(91)` makes the sum 50
/// too high, so rule R07 puts the form on hold.
pub(crate) fn misread(votes: u32) -> Value {
    let mut form = form();
    form["votes"]["100025"] = votes.into();
    form
}

/// The body of a PUT request that submits `form`.
pub(crate) fn tally(form: &Value) -> Value {
    json!({"form": form, "confirm": [], "reason": null, "attachments": [], "observed_at": null})
}

pub(crate) fn contest(id: &str, region: &str) -> Value {
    let option = |id: &str, order: u32| json!({"id": id, "name": format!("Paslon {order}"), "order": order, "color": "#8CB9BD", "party": null});
    json!({
        "id": id, "name": "Presiden", "kind": "ppwp", "region": region, "regions": [region],
        "partial_forms": false, "photo_required": false,
        "options": [option("100025", 1), option("100026", 2), option("100027", 3)]
    })
}

/// An account with [`PASSWORD`], for master data.
pub(crate) fn account(username: &str, role: &str, scope: &str) -> Value {
    json!({"username": username, "password_hash": PASSWORD_HASH, "role": role, "scope": scope})
}

impl World {
    /// A newly initialised cluster without master data.
    pub(crate) fn founded() -> Self {
        Self::founded_at(tally::LEVEL_NEWEST)
    }

    pub(crate) fn founded_at(level: u32) -> Self {
        let node = ModelNode::new();
        node.apply(Principal::System, vec![sample::item(sample::found("uji"))]);
        let raise = |level| sample::item(tally::command::Command::RaiseLevel { level });
        node.apply(Principal::System, (2..=level).map(raise).collect());
        Self::over(node)
    }

    /// Builds the routers for `node`, with default settings.
    pub(crate) fn over(node: Arc<ModelNode>) -> Self {
        Self::with_settings(node, api::ApiSettings::default())
    }

    pub(crate) fn with_settings(node: Arc<ModelNode>, settings: api::ApiSettings) -> Self {
        let attachments = Arc::<MemoryAttachments>::default();
        let ports = Ports {
            queries: node.clone(),
            commands: node.clone(),
            operations: node.clone(),
            diagnostics: node.clone(),
            backups: node.clone(),
            attachments: attachments.clone(),
            scratch: attachments.clone(),
            scanner: attachments.clone(),
        };
        let publisher = Publisher::new(ports.queries.clone());
        let api = Api::new(ports, publisher.clone(), settings);
        Self {
            public: api::public_router(&api),
            officer: if std::env::var_os(WITHOUT_SHORT_PATH).is_some() {
                api::officer_router(&api)
            } else {
                Router::new().fallback_service(api::OfficerService::new(&api, api::officer_router(&api)))
            },
            ops: api::ops_router(&api),
            api,
            publisher,
            attachments,
            node,
        }
    }

    /// A cluster with the sample country's regions, stations, contests and accounts, and no forms.
    pub(crate) async fn new() -> Self {
        let world = Self::founded();
        let region = |code: &str, name: &str| json!({"code": code, "name": name});
        let station = |code: &str| json!({"code": code, "kind": "home", "registered": 250});
        let regions = json!({
            "regions": [
                region("31", "DKI JAKARTA"), region("3175", "JAKARTA TIMUR"), region("317509", "CIRACAS"),
                region("3175091001", "CIBUBUR"), region("32", "JAWA BARAT"), region("3201", "BOGOR"),
                region("320101", "NANGGUNG"), region("3201011001", "MALASARI")
            ],
            "stations": [station(STATION), station(SECOND), {"code": FAR, "kind": "home", "name": "Balai Desa", "registered": null}]
        });
        world.define("regions", &regions).await;
        let contests = json!({"contests": [contest("ppwp", "0"), contest("pdpr-3201", "3201")]});
        world.define("contests", &contests).await;
        let accounts = json!({"accounts": [
            account("admin", "super_admin", "0"), account("petugas", "officer", "3175"),
            account("jauh", "officer", "3201"), account("pengesah", "certifier", "31"),
            account("pemantau", "auditor", "0"), account("pembaca", "reviewer", "31"),
            account("pembaca-dua", "reviewer", "0"), account("pembaca-tiga", "reviewer", "0")
        ]});
        world.define("accounts", &accounts).await;
        world
    }

    /// [`Self::new`], and the token of the officer `petugas`.
    pub(crate) async fn with_officer() -> (Self, String) {
        let world = Self::new().await;
        let token = world.token("petugas").await;
        (world, token)
    }

    /// A test node with the sample country, where `STATION` has reported a form that breaks no rule.
    pub(crate) async fn reported() -> Self {
        Self::with_forms(&[(STATION, form())]).await
    }

    /// A test node with the sample country and SMS, whose gateway `gerbang` has this scope.
    pub(crate) async fn with_sms(scope: &str) -> Self {
        let settings = api::ApiSettings { sms_numbers: vec![SMS_NUMBER.into()], ..Default::default() };
        let world = Self::with_settings(Self::new().await.node, settings);
        world.add_account("gerbang", "sms_gateway", scope).await;
        world
    }

    /// A test node with the sample country and two forms. The form of `STATION` breaks no rule, and the form of
    /// `SECOND` is on hold.
    pub(crate) async fn counted() -> Self {
        Self::with_forms(&[(STATION, form()), (SECOND, misread(91))]).await
    }

    /// A test node with the sample country, after an officer has reported these forms.
    pub(crate) async fn with_forms(forms: &[(&str, Value)]) -> Self {
        let (world, token) = Self::with_officer().await;
        for (station, form) in forms {
            let reply = world.put(&token, station, 0, &tally(form)).await;
            assert_eq!(reply.status, 201, "{reply:?}");
        }
        world
    }

    pub(crate) async fn define(&self, kind: &str, body: &Value) -> Reply {
        let path = format!("/api/v1/master/{kind}");
        let reply = call(&self.ops, "POST", &path, &[("idempotency-key", &uuid())], Some(body)).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        reply
    }

    pub(crate) async fn add_account(&self, username: &str, role: &str, scope: &str) {
        self.define("accounts", &json!({"accounts": [account(username, role, scope)]})).await;
    }

    pub(crate) async fn sign_in(&self, username: &str, password: &str) -> Reply {
        let body = json!({"username": username, "password": password});
        call(&self.officer, "POST", "/api/v1/session", &[], Some(&body)).await
    }

    /// Signs in and returns the session token.
    pub(crate) async fn token(&self, username: &str) -> String {
        let reply = self.sign_in(username, PASSWORD).await;
        assert_eq!(reply.status, 201, "{reply:?}");
        reply.body["token"].as_str().expect("a token").to_owned()
    }

    /// Sends a request with this token to the `officer` listener.
    pub(crate) async fn by(
        &self,
        token: &str,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: Option<&Value>,
    ) -> Reply {
        let bearer = format!("Bearer {token}");
        let mut all = vec![("authorization", bearer.as_str())];
        all.extend_from_slice(headers);
        call(&self.officer, method, path, &all, body).await
    }

    /// Like [`Self::by`], with a fresh idempotency key as the only header.
    pub(crate) async fn write(&self, token: &str, method: &str, path: &str, body: Option<&Value>) -> Reply {
        self.by(token, method, path, &[("idempotency-key", &uuid())], body).await
    }

    /// Sends a PUT with a fresh idempotency key. It is the station's first report if `revision` is 0, and a correction
    /// otherwise.
    pub(crate) async fn put(&self, token: &str, station: &str, revision: u32, body: &Value) -> Reply {
        self.put_with_key(token, station, revision, &uuid(), body).await
    }

    pub(crate) async fn put_with_key(
        &self,
        token: &str,
        station: &str,
        revision: u32,
        key: &str,
        body: &Value,
    ) -> Reply {
        let quoted = format!("\"{revision}\"");
        let condition = if revision == 0 { ("if-none-match", "*") } else { ("if-match", quoted.as_str()) };
        let path = format!("/api/v1/tallies/ppwp/{station}");
        self.by(token, "PUT", &path, &[("idempotency-key", key), condition], Some(body)).await
    }

    /// Posts a workflow step, such as `reviews` or `holds`, for a revision of a station's form.
    pub(crate) async fn step(
        &self,
        user: &str,
        step: &str,
        station: &str,
        revision: u32,
        body: &Value,
    ) -> Reply {
        let path = format!("/api/v1/tallies/ppwp/{station}/{step}");
        let headers = [("idempotency-key", &*uuid()), ("if-match", &format!("\"{revision}\""))];
        self.by(&self.token(user).await, "POST", &path, &headers, Some(body)).await
    }

    /// Submits a second reading.
    pub(crate) async fn review(&self, user: &str, station: &str, revision: u32, form: &Value) -> Reply {
        self.step(user, "reviews", station, revision, &json!({"form": form})).await
    }

    /// Builds the search index, as a node does at startup.
    pub(crate) async fn read_names(&self) {
        tokio::spawn(self.api.read_names());
        while self.get("/api/v1/search?q=x").await.status == 503 {
            tokio::task::yield_now().await;
        }
    }

    pub(crate) async fn get(&self, path: &str) -> Reply {
        call(&self.public, "GET", path, &[], None).await
    }

    /// A station's form in the contest `ppwp`, as the public reads it.
    pub(crate) async fn stored(&self, station: &str) -> Value {
        self.get(&format!("/api/v1/stations/{station}/ppwp")).await.body
    }
}

/// Sends a request to a router, with an optional JSON body.
pub(crate) async fn call(
    router: &Router,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: Option<&Value>,
) -> Reply {
    let mut headers = headers.to_vec();
    if body.is_some() {
        headers.push(("content-type", "application/json"));
    }
    raw(router, method, path, &headers, body.map_or_else(Vec::new, |body| body.to_string().into_bytes()))
        .await
}

/// Sends a request to a router, with raw bytes as its body.
pub(crate) async fn raw(
    router: &Router,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: Vec<u8>,
) -> Reply {
    let (parts, body) =
        router.clone().oneshot(request(method, path, headers, body)).await.unwrap().into_parts();
    let text = String::from_utf8(body.collect().await.expect("a body").to_bytes().into()).expect("UTF-8");
    let body = serde_json::from_str(&text).unwrap_or(Value::Null);
    Reply { status: parts.status.as_u16(), headers: parts.headers, body, text }
}

/// Sends a GET and leaves the response body unread.
pub(crate) async fn open(router: &Router, path: &str, headers: &[(&str, &str)]) -> Response<Body> {
    router.clone().oneshot(request("GET", path, headers, Vec::new())).await.unwrap()
}

/// Sends a GET and returns the status, the headers and the whole body, which need not be text.
pub(crate) async fn download(
    router: &Router,
    path: &str,
    headers: &[(&str, &str)],
) -> (u16, HeaderMap, Vec<u8>) {
    let (parts, body) = open(router, path, headers).await.into_parts();
    (parts.status.as_u16(), parts.headers, body.collect().await.expect("a body").to_bytes().into())
}

/// The router as the client at `address` reaches it.
pub(crate) fn from_address(router: &Router, address: [u8; 4]) -> Router {
    router.clone().layer(Extension(ClientAddress(address.into())))
}

fn request(method: &str, path: &str, headers: &[(&str, &str)], body: Vec<u8>) -> Request<Body> {
    let mut request = Request::builder().method(method).uri(path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    request.body(Body::from(body)).expect("a request")
}
