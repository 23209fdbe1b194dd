//! Walks every route of every listener while the count is private.
//!
//! Invariant: `private_count.txt` lists each route that the routers have, and whom it admits. So a new route fails this
//! test until its line is added.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use api_contract::routes::{Access, Listener, Operation, Place, access};
use api_site::publisher::Front;
use axum::Router;
use image::ImageFormat;
use serde_json::{Value, json};

use super::attachments::image_as;
use super::world::{FAR, Reply, STATION, World, call, download, form, raw, refused, tally, uuid};

/// The votes of one option. No other number of the test has this value.
const VOTES: u32 = 173;
const PRIVATE: &str = "belum dibuka";

struct PrivateCount {
    world: World,
    admin: String,
    digest: String,
    photo: String,
}

async fn amend(world: &World, admin: &str, action: &str) -> Reply {
    let body = json!({"reason": "uji", "amendments": [{"action": action}]});
    world.write(admin, "POST", "/api/v1/master/amendments", Some(&body)).await
}

impl PrivateCount {
    /// [`STATION`] has a form with a photo. The publisher had cached its top pages before the count became private.
    async fn new() -> Self {
        let world = World::with_sms("0").await;
        let (admin, officer) = (world.token("admin").await, world.token("petugas").await);
        world.publisher.round().unwrap();
        assert_eq!(amend(&world, &admin, "keep_private").await.status, 200);
        let headers = [("authorization", &*format!("Bearer {officer}")), ("content-type", "image/jpeg")];
        let uploaded =
            raw(&world.officer, "POST", "/api/v1/attachments", &headers, image_as(ImageFormat::Jpeg, 7))
                .await;
        let photo = uploaded.body["sha256"].as_str().unwrap().to_owned();
        let mut body = tally(&form());
        body["form"]["votes"] = json!({"100025": VOTES, "100026": 20, "100027": 7});
        body["attachments"] = json!([photo]);
        let stored = world.put(&officer, STATION, 0, &body).await;
        let digest = stored.body["receipt"]["digest"].as_str().unwrap().to_owned();
        world.publisher.round().unwrap();
        tokio::spawn(world.api.read_names());
        Self { world, admin, digest, photo }
    }

    /// The public listener as a node serves it, behind the cache.
    fn public(&self) -> Router {
        Router::new().fallback_service(Front::new(self.world.publisher.clone(), self.world.public.clone()))
    }

    fn path(&self, pattern: &str) -> String {
        let value = |name: &str| match name.trim_matches(['{', '*', '}']) {
            "contest" => "ppwp".to_owned(),
            "station" | "place" => STATION.to_owned(),
            "region" => "0".to_owned(),
            "sha256" => self.photo.clone(),
            "code" => format!("{STATION}-1-{}", &self.digest[..8]),
            "file" if pattern.starts_with("/pemilu") => "hhcw/ppwp.json".to_owned(),
            "file" if pattern.starts_with("/gambar") => "0.png".to_owned(),
            "file" => "0.csv".to_owned(),
            _ => "1".to_owned(),
        };
        let segment = |part: &str| if part.starts_with('{') { value(part) } else { part.to_owned() };
        let path = pattern.split('/').map(segment).collect::<Vec<_>>().join("/");
        format!("{path}?contest=ppwp&region=0&pemilihan=ppwp&q={STATION}")
    }

    fn shows_a_vote(&self, text: &str) -> bool {
        let mut words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '.');
        text.contains(&self.digest) || words.any(|word| word == VOTES.to_string())
    }

    /// Whether the route lets the caller in. Fails if the answer has a vote.
    async fn admits(&self, router: &Router, method: &str, pattern: &str, token: Option<&str>) -> bool {
        let (status, text) = self.ask(router, method, pattern, token).await;
        assert!(!self.shows_a_vote(&text) || pattern.starts_with("/aset/"), "{method} {pattern}: {text}");
        let access = access(Listener::Officer, pattern, &method.parse().unwrap());
        let lacks_session = status == 401 && access == Some(Access::Token);
        !(lacks_session || status == 405 || status == 403 && text.contains(PRIVATE))
    }

    /// The status and the text of a request that presents the token in both ways.
    async fn ask(&self, router: &Router, method: &str, pattern: &str, token: Option<&str>) -> (u16, String) {
        let token = token.map(|token| (format!("Bearer {token}"), format!("__Host-rakit={token}")));
        let key = uuid();
        let mut headers = vec![("idempotency-key", &*key)];
        if let Some((bearer, cookie)) = &token {
            headers.extend([("authorization", bearer.as_str()), ("cookie", cookie)]);
        }
        if method == "GET" {
            let (status, _, body) = download(router, &self.path(pattern), &headers).await;
            return (status, String::from_utf8_lossy(&body).into_owned());
        }
        let route = api_contract::routes::route_of(pattern, &method.parse().unwrap());
        let example = route.and_then(|route| serde_json::from_str::<Value>(route.body?.example).ok());
        headers.extend(
            route
                .iter()
                .flat_map(|route| route.example(Place::Header))
                .filter(|(name, _)| name.starts_with("If-")),
        );
        let reply = call(router, method, &self.path(pattern), &headers, example.as_ref()).await;
        (reply.status, reply.text)
    }
}

/// Each path of a router, with the methods of its rows; GET for a page. A router lists its paths only in its debug text.
fn routes(router: &Router) -> BTreeSet<(String, String)> {
    let text = format!("{router:?}");
    let paths = text.split("): \"").skip(1).filter_map(|rest| rest.split('"').next());
    let methods = |path: &str| {
        let rows = Operation::all().map(Operation::route).filter(|route| route.path == path);
        let methods: Vec<_> = rows.map(|route| route.verb.method().to_string()).collect();
        if methods.is_empty() { vec!["GET".to_owned()] } else { methods }
    };
    let paths = paths.filter(|path| !path.contains("__private__"));
    paths.flat_map(|path| methods(path).into_iter().map(|method| (path.to_owned(), method))).collect()
}

#[tokio::test]
async fn no_route_shows_a_vote_to_a_stranger_or_to_an_officer_of_another_station() {
    let count = PrivateCount::new().await;
    let (world, mut table) = (&count.world, String::new());
    let listeners = [count.public(), world.officer.clone()];
    let mut all = routes(&world.public);
    all.extend(routes(&api::officer_router(&world.api)));
    let mut shown_to_admin = 0;
    for (path, method) in all {
        let mut is_open = [false; 2];
        for listener in &listeners {
            is_open[0] |= count.admits(listener, &method, &path, None).await;
            // One of the routes ends the session, so each gets its own.
            is_open[1] |= count.admits(listener, &method, &path, Some(&world.token("jauh").await)).await;
            if method == "GET" {
                let (_, text) = count.ask(listener, &method, &path, Some(&count.admin)).await;
                shown_to_admin += usize::from(count.shows_a_vote(&text) && !path.starts_with("/aset/"));
            }
        }
        let admits = match is_open {
            _ if path.starts_with("/meja") => "its own sign-in",
            [true, _] => "anyone",
            [false, true] => "officers",
            [false, false] => "back office",
        };
        if !path.starts_with("/aset/") {
            writeln!(table, "{:80}{admits}", format!("{method} {path}")).unwrap();
        }
    }
    assert!(shown_to_admin >= 20, "the search finds the votes in only {shown_to_admin} responses");
    let file = format!("{}/tests/contract/private_count.txt", std::env::var("CARGO_MANIFEST_DIR").unwrap());
    assert!(std::fs::read_to_string(&file).unwrap_or_default() == table, "{file} should be:\n{table}");
}

#[tokio::test]
async fn only_the_backup_routes_of_the_operators_listener_have_votes() {
    let count = PrivateCount::new().await;
    let reads = routes(&count.world.ops)
        .into_iter()
        .filter(|(path, method)| method == "GET" && !path.starts_with("/api/v1/backup"));
    for (path, method) in reads {
        let (_, text) = count.ask(&count.world.ops, &method, &path, None).await;
        assert!(!text.contains(&count.digest) && !text.contains("100025"), "{path}: {text}");
    }
}

#[tokio::test]
async fn officer_reads_the_own_form_and_photo_but_no_sums() {
    let count = PrivateCount::new().await;
    let (officer, token) = (&count.world.officer, count.world.token("petugas").await);
    let (status, text) =
        count.ask(officer, "GET", "/api/v1/stations/{station}/{contest}", Some(&token)).await;
    assert!(status == 200 && count.shows_a_vote(&text), "{text}");
    assert_eq!(count.ask(officer, "GET", "/api/v1/attachments/{sha256}", Some(&token)).await.0, 200);
    for path in ["/api/v1/results/ppwp/3175".to_owned(), format!("/api/v1/stations/{FAR}/ppwp")] {
        refused(&count.world.by(&token, "GET", &path, &[], None).await, 403, "forbidden");
    }
}

#[tokio::test]
async fn cache_keeps_no_page_of_the_back_office_and_serves_again_after_the_opening() {
    let count = PrivateCount::new().await;
    let (public, cookie) = (count.public(), format!("__Host-rakit={}", count.admin));
    let page = call(&public, "GET", "/ppwp/0", &[("cookie", &cookie)], None).await;
    assert_eq!((page.status, page.header("cache-control")), (200, "private, no-store"));
    count.world.publisher.round().unwrap();
    assert_eq!(count.world.publisher.kept(), (0, 0));
    assert_eq!(call(&public, "GET", "/ppwp/0", &[], None).await.status, 403);

    assert_eq!(amend(&count.world, &count.admin, "open_count").await.status, 200);
    count.world.publisher.round().unwrap();
    assert!(count.shows_a_vote(&call(&public, "GET", "/ppwp/0", &[], None).await.text));
    assert_eq!(count.world.publisher.hits(), 1);
    assert_eq!(amend(&count.world, &count.admin, "keep_private").await.status, 409);
}

#[tokio::test]
async fn reads_that_began_in_public_end_without_a_private_vote() {
    let (world, officer) = World::with_officer().await;
    let admin = world.token("admin").await;
    let front = Router::new().fallback_service(Front::new(world.publisher.clone(), world.public.clone()));
    let stream = super::world::open(&world.public, "/api/v1/events?contest=ppwp&region=0", &[]).await;
    let writes = async {
        amend(&world, &admin, "keep_private").await;
        world.put(&officer, STATION, 0, &tally(&form())).await;
    };
    let (poll, ()) = tokio::join!(biased; world.get("/api/v1/changes?wait_ms=10000"), writes);
    refused(&poll, 403, "forbidden");
    // No round of the publisher has seen the change yet.
    assert_eq!(call(&front, "GET", "/api/v1/results/ppwp/31", &[], None).await.status, 503);
    world.publisher.round().unwrap();
    let events = axum::body::to_bytes(stream.into_body(), usize::MAX).await.unwrap();
    assert!(!String::from_utf8_lossy(&events).contains("\"reported\":1"));
}
