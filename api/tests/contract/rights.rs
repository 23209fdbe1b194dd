//! Makes every call of the `officer` listener with every role, on targets inside and outside the account's scope.
//!
//! Invariant: the table of rights in `rights.txt` matches the product. This test fails if a call is missing from the
//! table, or if a call's rights change. Only authorization is checked: a permitted call may still fail for another
//! reason.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::world::{FAR, STATION, World, account, call, form, tally, uuid};

/// Each role, with the username of a test account that has this role.
const ROLES: [(&str, &str); 7] = [
    ("super_admin", "admin"),
    ("admin", "admin-jakarta"),
    ("certifier", "pengesah"),
    ("reviewer", "pembaca"),
    ("officer", "petugas"),
    ("auditor", "pemantau"),
    ("sms_gateway", "gerbang"),
];

struct RightsCase {
    method: &'static str,
    /// The request path. `STATION` and `ACCOUNT` in it are placeholders.
    path: &'static str,
    headers: &'static [(&'static str, &'static str)],
    body: Option<Value>,
    /// Whether the call is tested twice: on a target inside the account's scope, and on one outside it.
    scoped: bool,
}

const fn read(path: &'static str) -> RightsCase {
    RightsCase { method: "GET", path, headers: &[], body: None, scoped: false }
}

fn write(method: &'static str, path: &'static str, body: Value) -> RightsCase {
    RightsCase { method, body: Some(body), ..read(path) }
}

fn post(path: &'static str, body: Value) -> RightsCase {
    write("POST", path, body)
}

fn scoped(case: RightsCase) -> RightsCase {
    RightsCase { scoped: true, ..case }
}

/// A workflow step on the first revision of a form.
fn step(path: &'static str, body: Value) -> RightsCase {
    RightsCase { headers: &[("if-match", "\"1\"")], ..scoped(post(path, body)) }
}

fn reads() -> Vec<RightsCase> {
    vec![
        read("/api/v1/contests"),
        read("/api/v1/contests/ppwp"),
        read("/api/v1/amendments/contests/ppwp"),
        read("/api/v1/amendments/places/0"),
        read("/api/v1/ballots/0"),
        read("/api/v1/catalog/0"),
        read("/api/v1/seats/ppwp/0"),
        read("/api/v1/earlier-results/ppwp/0"),
        read("/api/v1/organiser"),
        read("/api/v1/regions/0"),
        read("/api/v1/results/ppwp/0"),
        read("/api/v1/stations/STATION"),
        read("/api/v1/stations/STATION/ppwp"),
        read("/api/v1/search?q=x"),
        read("/api/v1/anomalies/ppwp/0"),
        read("/api/v1/trend/ppwp/0"),
        read("/api/v1/changes"),
        // A real contest would open an endless stream. An unknown one suffices, because authorization is checked first.
        read("/api/v1/events?contest=tidak-ada&region=0"),
        read("/api/v1/exports/ppwp/0.csv"),
        read("/api/v1/status"),
        read("/openapi.json"),
        read("/api/v1/me"),
        read("/api/v1/me/stations?contest=ppwp"),
        read("/api/v1/accounts"),
        read("/api/v1/accounts/sessions"),
        read("/api/v1/audit"),
        read("/api/v1/tallies/ppwp"),
        scoped(read("/api/v1/requests/00000000-0000-4000-8000-000000000000?account=ACCOUNT")),
        read("/api/v1/attachments/rescan"),
        read("/api/v1/readiness"),
        read("/api/v1/readiness/nodes"),
        read("/api/v1/stations/STATION/complaints"),
        read("/api/v1/complaints"),
        read("/api/v1/me/sms"),
        read("/api/v1/sms/gateways"),
        read("/api/v1/imports/0000000000000000"),
    ]
}

fn writes() -> Vec<RightsCase> {
    let reason = json!({"reason": "uji"});
    let item = json!({"key": uuid(), "contest": "ppwp", "station": "STATION", "if_revision": 0, "form": form(),
        "confirm": [], "reason": null, "attachments": [], "observed_at": null});
    vec![
        RightsCase {
            headers: &[("if-none-match", "*")],
            ..scoped(write("PUT", "/api/v1/tallies/ppwp/STATION", tally(&form())))
        },
        step("/api/v1/tallies/ppwp/STATION/photos", json!({"attachments": ["0".repeat(64)]})),
        step("/api/v1/tallies/ppwp/STATION/holds", reason.clone()),
        step("/api/v1/tallies/ppwp/STATION/releases", reason.clone()),
        step("/api/v1/tallies/ppwp/STATION/certifications", reason.clone()),
        step("/api/v1/tallies/ppwp/STATION/approvals", reason),
        step("/api/v1/tallies/ppwp/STATION/reviews", json!({"form": form()})),
        scoped(post(
            "/api/v1/stations/STATION/complaints/ppwp/1/answer",
            json!({"verdict": "declined", "text": "uji"}),
        )),
        scoped(post("/api/v1/stations/STATION/complaints/ppwp/1/release", json!({}))),
        scoped(post("/api/v1/stations/STATION/complaints/ppwp/1/withdrawal", json!({"reason": "uji"}))),
        scoped(post("/api/v1/batches", json!({"items": [item]}))),
        RightsCase { headers: &[("content-type", "image/jpeg")], ..post("/api/v1/attachments", json!({})) },
        read("/api/v1/attachments/0000000000000000000000000000000000000000000000000000000000000000"),
        post(
            "/api/v1/attachments/0000000000000000000000000000000000000000000000000000000000000000/withdrawal",
            json!({"reason": "uji"}),
        ),
        post("/api/v1/me/password", json!({"current": "salah", "password": "kata sandi baru"})),
        post("/api/v1/me/totp", json!({})),
        write("PUT", "/api/v1/me/totp", json!({"totp": "0"})),
        write("DELETE", "/api/v1/me/totp", json!({"totp": "0"})),
        scoped(post("/api/v1/accounts", json!({"username": "baru", "role": "officer", "scope": "STATION"}))),
        scoped(write("PATCH", "/api/v1/accounts/ACCOUNT", json!({"active": true}))),
        scoped(post("/api/v1/accounts/ACCOUNT/reset", json!({}))),
        scoped(write("DELETE", "/api/v1/accounts/ACCOUNT/sessions", json!({}))),
    ]
}

fn maintenance() -> Vec<RightsCase> {
    vec![
        post("/api/v1/master/regions", json!({"regions": [{"code": "33", "name": "JAWA TENGAH"}]})),
        post("/api/v1/master/contests", json!({"contests": [super::world::contest("uji", "31")]})),
        post(
            "/api/v1/master/accounts",
            json!({"accounts": [{"username": "massal", "code_digest": "00".repeat(32), "role": "auditor", "scope": "31"}]}),
        ),
        post("/api/v1/master/earlier-results", json!({"contest": "ppwp", "name": "2019", "regions": []})),
        post("/api/v1/master/organiser", json!({"name": "KPU"})),
        post("/api/v1/master/profiles", json!({"contest": "ppwp", "profiles": []})),
        post("/api/v1/master/seats", json!({"election": "pdpr", "threshold_basis_points": 400, "seats": {}})),
        post(
            "/api/v1/master/amendments",
            json!({"reason": "uji", "amendments": [{"action": "end_rehearsal"}]}),
        ),
        post(
            "/api/v1/imports/0000000000000000/confirmations",
            json!({"contest": "ppwp", "digests": {"3175091001087": "0".repeat(64)}}),
        ),
        post("/api/v1/imports/0000000000000000/undo", json!({"reason": "uji"})),
        post(
            "/api/v1/dry-runs",
            json!({"requests": [{"path": "/api/v1/master/regions", "body": {"regions": [{"code": "33", "name": "X"}]}}]}),
        ),
        post("/api/v1/attachments/rescan", json!({})),
        post("/api/v1/sms", json!({"parts": ["halo"]})),
        write("PUT", "/api/v1/sms/gateway", json!({})),
        post("/api/v1/pages/reload", json!({})),
        write("DELETE", "/api/v1/session", json!({})),
    ]
}

fn calls() -> Vec<RightsCase> {
    reads().into_iter().chain(writes()).chain(maintenance()).collect()
}

/// Returns `-` if the request was refused because of the account's role or scope, and `x` otherwise. For a batch, the
/// first item's status decides.
fn verdict(status: u16, body: &Value, path: &str) -> char {
    let status = if path.ends_with("/batches") && status == 200 {
        body["results"][0]["status"].as_u64().unwrap_or_default()
    } else {
        status.into()
    };
    // Under `/me/`, a 403 means a wrong password or one-time password, not a missing right.
    let own = path.starts_with("/api/v1/me/");
    if status == 403 && !own { '-' } else { 'x' }
}

async fn ask(
    world: &World,
    token: Option<&str>,
    asked: &RightsCase,
    (station, account): (&str, &str),
) -> char {
    let fill = |text: &str| text.replace("STATION", station).replace("ACCOUNT", account);
    let body = asked.body.as_ref().map(|body| serde_json::from_str(&fill(&body.to_string())).expect("JSON"));
    let (key, path) = (uuid(), fill(asked.path));
    let mut headers = vec![("idempotency-key", key.as_str())];
    headers.extend_from_slice(asked.headers);
    let reply = match token {
        Some(token) => world.by(token, asked.method, &path, &headers, body.as_ref()).await,
        None => call(&world.officer, asked.method, &path, &headers, body.as_ref()).await,
    };
    if reply.status == 401 {
        return '!';
    }
    assert!(reply.status < 500, "{} {path}: {reply:?}", asked.method);
    assert_ne!(reply.status, 405, "{} {path}", asked.method);
    verdict(reply.status, &reply.body, &path)
}

/// Builds a fresh test node with the sample country. Each call under test gets its own, so that calls do not affect
/// each other.
async fn country() -> World {
    let world = World::new().await;
    world.read_names().await;
    let accounts = [account("admin-jakarta", "admin", "31"), account("gerbang", "sms_gateway", "31")];
    world.define("accounts", &json!({"accounts": accounts})).await;
    world
}

#[tokio::test]
async fn rights_of_each_role_match_golden_table() {
    let mut table = String::new();
    writeln!(table, "{:62} {}", "", ROLES.map(|(role, _)| format!("{role:>11}")).join(" ")).unwrap();
    let world = country().await;
    for asked in calls() {
        let shown = format!("{} {}", asked.method, asked.path);
        assert_eq!(ask(&world, None, &asked, (STATION, "petugas")).await, '!', "{shown} without a session");
        let places: &[(&str, (&str, &str))] = if asked.scoped {
            &[(" in scope", (STATION, "petugas")), (" out of scope", (FAR, "jauh"))]
        } else {
            &[("", (STATION, "petugas"))]
        };
        for (place, target) in places {
            let mut line = String::new();
            for (_, username) in ROLES {
                let world = country().await;
                let token = world.token(username).await;
                let verdict = ask(&world, Some(&token), &asked, *target).await;
                write!(line, " {verdict:>11}").unwrap();
            }
            writeln!(table, "{:62}{line}", format!("{shown}{place}")).unwrap();
        }
    }
    let package = std::env::var("CARGO_MANIFEST_DIR").unwrap();
    let path = format!("{package}/tests/contract/rights.txt");
    let expected = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(expected == table, "{path} should be:\n{table}");
}

#[tokio::test]
async fn rights_table_covers_every_documented_officer_call() {
    let description = api_contract::openapi::description().unwrap();
    let asked: Vec<(String, String)> = calls()
        .iter()
        .map(|asked| {
            let path = asked.path.split('?').next().unwrap_or_default();
            (asked.method.to_lowercase(), path.to_owned())
        })
        .collect();
    let fill_in = |path: &str| {
        path.replace("{station}", "STATION")
            .replace("{contest}", "ppwp")
            .replace("{region}", "0")
            .replace("{place}", "0")
            .replace("{name}", "ACCOUNT")
            .replace("{number}", "1")
            .replace("{import}", "0000000000000000")
            .replace("{file}", "0.csv")
            .replace("{key}", "00000000-0000-4000-8000-000000000000")
            .replace("{sha256}", &"0".repeat(64))
    };
    for (path, methods) in description["paths"].as_object().unwrap() {
        for (method, call) in methods.as_object().unwrap() {
            let needs_token = call["x-access"]["officer"] == "token";
            let known = asked.contains(&(method.clone(), fill_in(path)));
            assert!(!needs_token || known, "{method} {path} is not in the table of rights");
        }
    }
}
