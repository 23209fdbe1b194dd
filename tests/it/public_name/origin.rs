//! One node with a certificate from files: readers and officers under one origin.

use std::net::SocketAddr;

use kit::country::{CONTEST, stations};
use kit::node::{ADMIN, PASSWORD};
use reqwest::{Client, ClientBuilder, Method, Version};
use tempfile::TempDir;
use tests::client::{Officer, get_until_ok, send};
use tests::cluster::Cluster;
use tests::wait;
use tokio::net::TcpSocket;
use tokio::sync::watch;

use super::setting;
use crate::common_name;

struct Site {
    cluster: Cluster,
    folder: TempDir,
    /// The port of `https`; `http` has the next.
    port: u16,
    url: String,
}

impl Site {
    async fn start() -> Self {
        let (folder, mut cluster) = (tempfile::tempdir().unwrap(), Cluster::single_with_register().await);
        common_name::public_authority(folder.path()).await;
        let port = kit::ports::free(1).unwrap();
        let url = format!("https://localhost:{port}");
        cluster.set(0, common_name::settings(folder.path(), &url));
        cluster.set(0, [setting("LIMITS_PUBLIC_CONNECTIONS", 64), setting("LIMITS_PUBLIC_THREADS", 1)]);
        cluster.set(0, [setting("LISTENERS_HTTP_ADDRESS", format!("127.0.0.1:{}", port + 1))]);
        cluster.restart_with(0, setting("LISTENERS_HTTPS_ADDRESS", format!("127.0.0.1:{port}"))).await;
        let site = Self { cluster, folder, port, url };
        get_until_ok(&site.client(Version::HTTP_11), &format!("{}/readyz", site.url)).await;
        site
    }

    fn client(&self, version: Version) -> Client {
        let root = std::fs::read(self.folder.path().join("root.pem")).unwrap();
        let builder: ClientBuilder =
            kit::tls::trusting(&root).unwrap().redirect(reqwest::redirect::Policy::none());
        let builder = if version == Version::HTTP_11 { builder.http1_only() } else { builder };
        builder.timeout(kit::wait::PATIENCE).build().unwrap()
    }
}

#[tokio::test]
async fn one_origin_serves_readers_officers_and_the_back_office_with_hsts() {
    let (site, stations) = (Site::start().await, stations());
    for (version, station) in [Version::HTTP_11, Version::HTTP_2].into_iter().zip(&stations) {
        let http = site.client(version);
        let get = async |path: &str| {
            let response = http.get(format!("{}{path}", site.url)).send().await.unwrap();
            assert_eq!(response.version(), version);
            assert_eq!(response.headers()["strict-transport-security"], "max-age=31536000", "{path}");
            response.status().as_u16()
        };
        let results = format!("/api/v1/results/{CONTEST}/0");
        // The first request of a connection may take the fast path.
        for path in [format!("/{CONTEST}/0"), format!("/{CONTEST}/0"), results.clone()] {
            assert_eq!(get(&path).await, 200, "{path}");
        }
        assert_eq!(get("/api/v1/me").await, 401);
        let officer = Officer::login(&http, &site.url, ADMIN, PASSWORD).await;
        let index = officer.report(station, [41, 20, 10], 1).await;
        // A reader who complains stays on the site that has the photos and downloads.
        let complaint = format!("/lapor/{station}/{CONTEST}");
        for path in ["/entri/", "/meja/masuk", &complaint, &format!("/api/v1/stations/{station}/{CONTEST}")] {
            assert_eq!(get(path).await, 200, "{path}");
        }
        let read = officer.over(site.client(version)).get(&results).await.expect_status(200);
        assert_eq!(read.header("cache-control"), "private, no-cache", "a token bypasses the readers' cache");
        assert!(read.header("rakit-index").parse::<u64>().unwrap() >= index);
        let public = send(site.client(version).get(format!("{}{results}", site.url))).await.unwrap();
        assert_eq!(public.header("strict-transport-security"), "max-age=31536000");
        assert_eq!(public.header("access-control-allow-origin"), "*");
        let preflight = http.request(Method::OPTIONS, format!("{}{results}", site.url));
        send(preflight.header("access-control-request-method", "GET")).await.unwrap().expect_status(204);
    }
    let plain = site.client(Version::HTTP_11).get(format!("http://127.0.0.1:{}/cari?q=a", site.port + 1));
    let redirect = send(plain).await.unwrap().expect_status(308);
    assert_eq!(redirect.header("location"), format!("{}/cari?q=a", site.url));
}

#[tokio::test]
async fn officers_sign_in_and_report_while_readers_hold_every_connection() {
    let (site, stations) = (Site::start().await, stations());
    let connected = Officer::login(&site.client(Version::HTTP_2), &site.url, ADMIN, PASSWORD).await;
    let mut flood = Vec::new();
    for number in 0..200_u8 {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(SocketAddr::from(([127, 0, 1, number % 100 + 1], 0))).unwrap();
        flood.push(socket.connect(SocketAddr::from(([127, 0, 0, 1], site.port))).await.unwrap());
    }
    let shed =
        async || site.cluster.metric(0, "rakit_http_connections_shed_total{listener=\"public\"}").await;
    wait::until_true("a full listener", async || shed().await > Some(0.0)).await;
    connected.report(&stations[0], [41, 20, 10], 1).await;
    for (version, station) in [Version::HTTP_11, Version::HTTP_2].into_iter().zip(&stations[1..]) {
        let newcomer = Officer::login(&site.client(version), &site.url, ADMIN, PASSWORD).await;
        newcomer.report(station, [41, 20, 10], 1).await;
    }
}

#[tokio::test]
async fn node_without_a_public_certificate_serves_commands_while_another_cluster_has_the_name() {
    let (live, mut drill) = (Site::start().await, Cluster::single_with_register().await);
    let port = kit::ports::free(1).unwrap();
    let root = live.folder.path().join("root.pem").display().to_string();
    drill.set(0, [setting("TLS_COMMON_URL", &live.url), ("SSL_CERT_FILE".to_owned(), root.clone())]);
    drill.set(0, [setting("ACME_DIRECTORY", format!("{}/no-authority", live.url)), setting("ACME_CA", root)]);
    drill.set(0, [setting("LISTENERS_HTTP_ADDRESS", format!("127.0.0.1:{}", port + 1))]);
    drill.restart_with(0, setting("LISTENERS_HTTPS_ADDRESS", format!("127.0.0.1:{port}"))).await;
    let own_url = format!("https://127.0.0.1:{port}");
    get_until_ok(drill.http(), &format!("{own_url}/readyz")).await;
    Officer::login(drill.http(), &own_url, ADMIN, PASSWORD)
        .await
        .report(&stations()[0], [41, 20, 10], 1)
        .await;
}

#[tokio::test]
async fn entry_apps_lone_requests_with_credentials_end_their_connection() {
    let site = Site::start().await;
    let requests = [
        ("/entri/", "document", ""),
        ("/entri/", "empty", "close"),
        ("/entri/sw.js", "serviceworker", "close"),
    ];
    for (path, destination, expected) in requests {
        let request = site.client(Version::HTTP_11).get(format!("{}{path}", site.url));
        let answer = send(request.header("sec-fetch-dest", destination)).await.unwrap().expect_status(200);
        assert_eq!(answer.header("connection"), expected, "{path} for {destination}");
    }
}

/// Requests a URL until that fails, and sets `refused` at a 429.
async fn repeat(http: Client, url: String, refused: watch::Sender<bool>) {
    while let Ok(answer) = send(http.get(&url)).await {
        refused.send_modify(|refused| *refused |= answer.status == 429);
    }
}

#[tokio::test]
async fn flood_of_the_officers_paths_is_refused_and_spares_a_token_from_the_same_address() {
    let (site, stations) = (Site::start().await, stations());
    let officer = Officer::login(&site.client(Version::HTTP_2), &site.url, ADMIN, PASSWORD).await;
    let (refused, mut flood) = (watch::Sender::new(false), tokio::task::JoinSet::new());
    for _ in 0..24 {
        let http = site.client(Version::HTTP_2);
        get_until_ok(&http, &format!("{}/{CONTEST}/0", site.url)).await;
        for _ in 0..32 {
            flood.spawn(repeat(http.clone(), format!("{}/api/v1/me", site.url), refused.clone()));
        }
    }
    wait::until_true("a refusal", async || *refused.borrow()).await;
    for station in &stations[..10] {
        officer.over(site.client(Version::HTTP_2)).report(station, [41, 20, 10], 1).await;
    }
    send(site.client(Version::HTTP_11).get(format!("{}/readyz", site.url))).await.unwrap().expect_status(200);
}
