//! The table of routes matches the real routers, and its OpenAPI document is complete and matches its snapshot.

use std::collections::BTreeSet;

use api_contract::credentials::operator::{OperatorAccount, OperatorRole};
use api_contract::routes::{Access, Content, Listener, OfficerCall, Operation, Place, PublicCall, Route};
use axum::Router;
use axum::body::Body;
use axum::extract::{MatchedPath, Request};
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use http::request::Builder;
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::world::{World, raw};

const LISTENERS: [Listener; 3] = [Listener::Public, Listener::Officer, Listener::Ops];

fn rows() -> impl Iterator<Item = &'static Route> {
    Operation::all().map(Operation::route)
}

fn document() -> Value {
    api_contract::openapi::description().expect("JSON")
}

fn documented<'d>(document: &'d Value, route: &Route) -> &'d Value {
    &document["paths"][route.path.replace("{*", "{")][route.verb.method().as_str().to_lowercase()]
}

fn router(world: &World, listener: Listener) -> &Router {
    match listener {
        Listener::Public => &world.public,
        Listener::Officer => &world.officer,
        Listener::Ops => &world.ops,
    }
}

/// A request with only a route's method and example path. It has no query or token, so it cannot open a stream or end a
/// session.
fn bare(route: &Route) -> Builder {
    let target = route.example_target();
    Request::builder().method(route.verb.method()).uri(target.split('?').next().unwrap())
}

async fn send(router: &Router, request: Builder) -> Response {
    router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap()
}

/// Adds the route that the request matched (`MatchedPath`) to the response's extensions.
async fn echo_match(request: Request, next: Next) -> Response {
    let matched = request.extensions().get::<MatchedPath>().cloned();
    let mut response = next.run(request).await;
    if let Some(matched) = matched {
        response.extensions_mut().insert(matched);
    }
    response
}

#[tokio::test]
async fn routes_are_served_only_on_declared_listeners() {
    let world = World::new().await;
    let bearer = format!("Bearer {}", world.token("admin").await);
    let routers = [api::public_router, api::officer_router, api::ops_router].map(|build| build(&world.api));
    for (listener, router) in LISTENERS.into_iter().zip(routers) {
        let router = router.layer(from_fn(echo_match));
        for route in rows() {
            let response = send(&router, bare(route).header("authorization", &bearer)).await;
            let matched = response.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
            let served = matched == Some(route.path) && response.status() != 405;
            assert_eq!(served, route.access(listener).is_some(), "{} at {listener:?}", route.id);
        }
    }
}

#[tokio::test]
async fn missing_bearer_token_is_401_only_on_protected_routes() {
    let world = World::new().await;
    for route in rows() {
        for (listener, access) in route.listeners {
            let status = send(router(&world, *listener), bare(route)).await.status();
            let needs_bearer = matches!(access, Access::Token | Access::Invitation);
            assert_eq!(status == 401, needs_bearer, "{} at {listener:?}: {status}", route.id);
        }
    }
}

#[tokio::test]
async fn unknown_api_call_needs_a_token_except_on_session_and_join_paths() {
    let world = World::new().await;
    for (method, path, status) in [
        ("PUT", "/api/v1/session", 405),
        ("GET", "/api/v1/cluster/join", 405),
        ("PUT", "/api/v1/stations/3175091001087/complaints", 401),
        ("POST", "/api/v1/stations/3175091001087", 401),
        ("POST", "/api/v1/stations/3175091001087/complaints/ppwp/1/answer", 401),
        ("POST", "/api/v1/stations/x/y/complaints", 401),
        ("POST", "/api/v1/stations/complaints", 401),
        ("POST", "/api/v1/complaints", 401),
        ("GET", "/api/v1", 401),
    ] {
        assert_eq!(
            raw(&world.officer, method, path, &[], Vec::new()).await.status,
            status,
            "{method} {path}"
        );
    }
}

#[tokio::test]
async fn ops_routes_refuse_a_certificate_whose_role_is_too_low() {
    let world = World::new().await;
    for route in rows() {
        let Some(Access::Operator(needed)) = route.access(Listener::Ops) else { continue };
        for role in OperatorRole::ALL {
            let request = bare(route).extension(OperatorAccount { name: "uji".to_owned(), role });
            let status = send(&world.ops, request).await.status();
            assert_eq!(status == 403, role < needed, "{} as {role:?}: {status}", route.id);
        }
    }
}

/// A cluster with a super admin, an SMS gateway, and the master data from the routes' example requests.
async fn country_of_the_examples() -> World {
    let world = World::founded();
    for (kind, call) in [("regions", OfficerCall::DefineRegions), ("contests", OfficerCall::DefineContests)] {
        world.define(kind, &serde_json::from_str(call.route().body.unwrap().example).unwrap()).await;
    }
    world.add_account("admin", "super_admin", "0").await;
    world.add_account("gerbang", "sms_gateway", "0").await;
    world
}

#[tokio::test]
async fn example_requests_are_well_formed() {
    let skipped = [
        // Skipped because its response, an event stream, never ends.
        Operation::Public(PublicCall::StreamResults),
        // The next three calls need extra input. The upload needs a file, the cosignature needs a witness's signature,
        // and the seat definition needs a council's constituencies.
        Operation::Officer(OfficerCall::UploadAttachment),
        Operation::Officer(OfficerCall::SubmitCosignature),
        Operation::Officer(OfficerCall::DefineSeats),
    ];
    for operation in Operation::all().filter(|operation| !skipped.contains(operation)) {
        let (route, world) = (operation.route(), country_of_the_examples().await);
        let by_gateway =
            matches!(operation, Operation::Officer(OfficerCall::SubmitSms | OfficerCall::ReportGateway));
        let bearer = format!("Bearer {}", world.token(if by_gateway { "gerbang" } else { "admin" }).await);
        let mut request = bare(route).uri(route.example_target()).header("authorization", bearer);
        for (name, value) in route.example(Place::Header) {
            request = request.header(name, value);
        }
        let body = Body::from(route.body.map_or("", |body| body.example));
        let request = request.header("content-type", "application/json").body(body).unwrap();
        let status = router(&world, route.listeners[0].0).clone().oneshot(request).await.unwrap().status();
        assert!(![400, 405, 413, 415, 428].contains(&status.as_u16()), "{}: {status}", route.id);
    }
}

#[test]
fn operation_ids_are_unique() {
    let document = document();
    let ids: BTreeSet<&str> =
        rows().map(|route| documented(&document, route)["operationId"].as_str().expect(route.id)).collect();
    assert_eq!(ids.len(), rows().count());
}

#[test]
fn every_operation_has_description_and_example() {
    let document = document();
    for route in rows() {
        let (id, operation) = (route.id, documented(&document, route));
        assert!(route.summary.contains(" | "), "{id}: the summary needs both languages");
        assert!(route.description.ends_with('.'), "{id}");
        assert!(operation["description"].as_str().unwrap().contains(&route.example_target()), "{id}");
        assert_eq!(
            route.example(Place::Path).len(),
            route.path.matches('{').count(),
            "{id}: unknown parameter"
        );
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            let shared = parameter["$ref"].as_str().and_then(|reference| document.pointer(&reference[1..]));
            let parameter = shared.unwrap_or(parameter);
            assert!(parameter["required"] != true || !parameter["example"].is_null(), "{id}: {parameter}");
        }
        if route.body.is_some_and(|body| matches!(body.content, Content::Json(_))) {
            assert!(operation["requestBody"]["content"]["application/json"]["example"].is_object(), "{id}");
        }
    }
}

#[test]
fn operations_are_tagged_by_task_and_public_ones_need_no_token() {
    let document = document();
    assert_eq!(
        document["paths"].as_object().unwrap().keys().next().unwrap(),
        PublicCall::GetResults.route().path
    );
    for route in rows() {
        let operation = documented(&document, route);
        assert_eq!(operation["tags"].as_array().unwrap().len(), 1, "{}", route.id);
        // `.ci/contract` selects the officer listener's operations by this tag.
        let for_operators = operation["tags"][0] == "operations";
        assert_eq!(for_operators, route.access(Listener::Officer).is_none(), "{}", route.id);
        assert!(route.access(Listener::Public).is_none() || operation["security"].is_null(), "{}", route.id);
    }
    assert_eq!(documented(&document, OfficerCall::PutTally.route())["security"], json!([{"token": []}]));
}

#[test]
fn times_have_a_format_and_the_idempotency_key_has_none() {
    let components = &document()["components"];
    for (schema, field) in [("Receipt", "at"), ("Progress", "updated_at"), ("TallyBody", "observed_at")] {
        assert_eq!(components["schemas"][schema]["properties"][field]["format"], "date-time", "{schema}");
    }
    let key = &components["parameters"]["Idempotency-Key"]["schema"];
    assert!(key["format"].is_null() && key["pattern"].is_string(), "{key}");
}

fn references<'v>(value: &'v Value, found: &mut Vec<&'v str>) {
    match value {
        Value::Object(map) => {
            found.extend(map.get("$ref").and_then(Value::as_str));
            map.values().for_each(|value| references(value, found));
        }
        Value::Array(values) => values.iter().for_each(|value| references(value, found)),
        _ => {}
    }
}

#[test]
fn openapi_references_all_resolve() {
    let document = document();
    let mut found = Vec::new();
    references(&document, &mut found);
    assert!(found.len() > 50);
    for reference in found {
        let pointer = reference.strip_prefix('#').expect("a local reference");
        assert!(document.pointer(pointer).is_some(), "{reference}");
    }
    for (path, methods) in [
        ("/api/v1/session", ["post", "delete"].as_slice()),
        ("/api/v1/tallies/{contest}/{station}", &["put"]),
        ("/api/v1/cluster/members/{id}", &["delete"]),
    ] {
        for method in methods {
            assert!(document["paths"][path][method].is_object(), "{method} {path}");
        }
    }
}

/// A difference means that the API contract changed. If that is intended, regenerate `api/openapi.json` with
/// `cargo run -p api --example openapi`.
#[test]
fn openapi_document_matches_snapshot() {
    let snapshot: Value = serde_json::from_str(include_str!("../../openapi.json")).expect("JSON");
    let (snapshot, current) = (format!("{snapshot:#}"), format!("{:#}", document()));
    for (snapshot, current) in snapshot.lines().zip(current.lines()) {
        assert_eq!(snapshot, current, "api/openapi.json");
    }
    assert_eq!(snapshot.lines().count(), current.lines().count());
}
