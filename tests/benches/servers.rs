//! The Rakit side of the benchmarks: a cluster with master data, and writers that each own some stations.

use std::path::Path;

use kit::country::CONTEST;
use kit::form;
use reqwest::{Client, Method};
use serde_json::Value;
use tests::client::{Officer, get_until_ok, send, trusting};
use tests::cluster::Cluster;
use tests::process;
use uuid::Uuid;

use crate::load::Writer;

const VILLAGES: u32 = 200;
const STATIONS_PER_VILLAGE: u32 = 100;

/// A running cluster and a session in it.
pub(crate) struct Rakit {
    pub(crate) cluster: Cluster,
    admin: Officer,
    authority: Vec<u8>,
    stations: Vec<String>,
    /// Where the first node serves readers, and where each node serves officers.
    pub(crate) pages_url: String,
    forms_urls: Vec<String>,
}

/// Districts and the number of villages in each. These districts get no forms, so their pages have known sizes.
const WIDE: [(&str, u32); 2] = [("339001", 40), ("339002", 140)];

fn villages() -> Vec<(String, u32)> {
    (0..VILLAGES)
        .map(|village| {
            let (regency, district) = (village / 50 + 1, village / 10 % 5 + 1);
            (format!("33{regency:02}{district:02}{:04}", 1_001 + village % 10), STATIONS_PER_VILLAGE)
        })
        .collect()
}

/// The value of a metric without labels, in Prometheus's text format.
pub(crate) fn metric(metrics: &str, name: &str) -> Option<f64> {
    metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.trim().parse().ok())
}

/// Reads a metric of the first node.
pub(crate) async fn read_metric(cluster: &Cluster, name: &str) -> f64 {
    let metrics = cluster.ops(0, "/metrics").await.expect("metrics").text;
    metric(&metrics, name).unwrap_or_else(|| panic!("{name} in {metrics}"))
}

impl Rakit {
    /// Starts three nodes with default settings, at the newest feature level.
    pub(crate) async fn start(folder: &Path) -> Self {
        Self::load(Cluster::with_settings(folder, 3, Vec::new()).await, &villages()).await
    }

    /// Starts three nodes with one public thread each, to match nginx's single worker. With `tls`, the first serves
    /// its pages on `https`.
    pub(crate) async fn start_for_pages(folder: &Path, tls: bool) -> Self {
        let settings = vec![("RAKIT_LIMITS_PUBLIC_THREADS".to_owned(), "1".to_owned())];
        let rakit = Self::load(Cluster::with_settings(folder, 3, settings).await, &villages()).await;
        if tls { rakit.with_https().await } else { rakit }
    }

    /// Starts one node that serves TLS: on `https`, or else on `public` and `officer`.
    pub(crate) async fn start_alone(folder: &Path, https: bool) -> Self {
        let settings = vec![("RAKIT_TLS_PUBLIC".to_owned(), (!https).to_string())];
        let rakit = Self::load(Cluster::with_settings(folder, 1, settings).await, &villages()).await;
        if https {
            return rakit.with_https().await;
        }
        Self { pages_url: rakit.pages_url.replacen("http:", "https:", 1), ..rakit }
    }

    /// Restarts the first node with the `https` listener. Its own certificate stands in for the public one.
    async fn with_https(mut self) -> Self {
        let port = kit::ports::free(1).expect("a free port");
        let common = [
            ("URL", format!("https://localhost:{port}")),
            ("CERTIFICATE", "tls/server.pem".to_owned()),
            ("KEY", "tls/server-key.pem".to_owned()),
        ];
        self.cluster.set(0, common.map(|(key, value)| (format!("RAKIT_TLS_COMMON_{key}"), value)));
        let address = format!("127.0.0.1:{port}");
        self.pages_url = format!("https://{address}");
        self.forms_urls[0].clone_from(&self.pages_url);
        self.cluster.restart_with(0, ("RAKIT_LISTENERS_HTTPS_ADDRESS".to_owned(), address)).await;
        get_until_ok(&self.client(), &format!("{}/readyz", self.pages_url)).await;
        self
    }

    /// Loads these villages, each with its number of stations.
    pub(crate) async fn load(cluster: Cluster, villages: &[(String, u32)]) -> Self {
        let wide = WIDE.into_iter().flat_map(|(district, villages)| {
            (1..=villages).map(move |village| (format!("{district}{village:04}"), 1))
        });
        let all: Vec<(String, u32)> = villages.iter().cloned().chain(wide).collect();
        cluster.load(&all).await;
        let admin = cluster.admin(0).await;
        let authority = std::fs::read(cluster.authority_path()).expect("the authority's certificate");
        let stations = villages
            .iter()
            .flat_map(|(village, count)| (1..=*count).map(move |number| format!("{village}{number:03}")))
            .collect();
        let pages_url = cluster.nodes()[0].public.clone();
        let forms_urls = cluster.nodes().iter().map(|node| node.officer.clone()).collect();
        Self { cluster, admin, authority, stations, pages_url, forms_urls }
    }

    pub(crate) fn authority(&self) -> &[u8] {
        &self.authority
    }

    /// A client with a connection of its own.
    pub(crate) fn client(&self) -> Client {
        trusting(&self.authority)
    }

    /// Creates writers, each with its own connection and stations, spread round-robin over `nodes`.
    pub(crate) fn writers(&self, count: usize, nodes: &[usize]) -> Vec<FormWriter> {
        let share = self.stations.len() / count;
        self.stations
            .chunks(share)
            .take(count)
            .enumerate()
            .map(|(place, stations)| {
                let base = &self.forms_urls[nodes[place % nodes.len()]];
                FormWriter {
                    officer: self.admin.at(base).over(self.client()),
                    stations: stations.iter().map(|station| (station.clone(), None)).collect(),
                    next: 0,
                }
            })
            .collect()
    }

    /// The value of the `Authorization` header for the admin's session.
    pub(crate) fn authorization(&self) -> String {
        let request = self.admin.request(Method::GET, "/").build().expect("a request");
        request.headers()["authorization"].to_str().expect("a token is text").to_owned()
    }

    /// Processor time of all nodes.
    pub(crate) fn cpu_ms(&self) -> u64 {
        (0..3).filter_map(|node| process::cpu_ms(self.cluster.pid(node)?)).sum()
    }
}

/// A client that first writes an initial form for each of its stations, then writes corrections.
pub(crate) struct FormWriter {
    officer: Officer,
    /// Each station's code and, if known, its current revision.
    stations: Vec<(String, Option<u64>)>,
    next: usize,
}

/// The form to send in a write. Its votes vary a little with `turn`, so that a correction changes something.
fn form_of(turn: u64) -> Value {
    let votes = u32::try_from(turn % 50).unwrap_or_default();
    form::of_votes([100 + votes, 60, 20], 4)
}

impl FormWriter {
    /// The station's current revision. Fetched from the node if unknown, since an earlier run may have written forms.
    async fn revision(&mut self, place: usize) -> Result<u64, String> {
        if let Some(revision) = self.stations[place].1 {
            return Ok(revision);
        }
        let path = format!("/api/v1/stations/{}/{CONTEST}?consistency=linearizable", self.stations[place].0);
        let answer = send(self.officer.request(Method::GET, &path)).await?;
        let revision = answer.json()["revision"].as_u64().ok_or_else(|| format!("{answer:?}"))?;
        self.stations[place].1 = Some(revision);
        Ok(revision)
    }

    async fn put(&mut self, place: usize) -> Result<u32, String> {
        let revision = self.revision(place).await?;
        let body = form::body(&form_of(revision));
        let request = self.officer.put_request(&self.stations[place].0, revision, Uuid::new_v4(), &body);
        self.stations[place].1 = None;
        let answer = send(request).await?;
        if !matches!(answer.status, 200 | 201) {
            return Err(format!("{} {}", answer.status, answer.text));
        }
        self.stations[place].1 = Some(revision + 1);
        Ok(1)
    }
}

impl Writer for FormWriter {
    async fn write(&mut self) -> Result<u32, String> {
        let place = self.next % self.stations.len();
        self.next = place + 1;
        self.put(place).await
    }
}
