//! The demo's requests to the cluster. They use the same listeners and HTTP client as every other command.
//!
//! Invariant: a resent write keeps its idempotency key. Each write tries a different node first, in round-robin order,
//! so that all nodes share the work.

use std::future::ready;
use std::sync::OnceLock;
use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::attachments::Uploaded;
use api_contract::dto::batch::{BatchBody, BatchItem, BatchResult, BatchResults};
use api_contract::dto::changes::Changes;
use api_contract::dto::cluster::{Cluster, Level, StateHash};
use api_contract::dto::form::Form;
use api_contract::dto::master::Defined;
use api_contract::dto::receipt::Receipt;
use api_contract::dto::results::ResultsPage;
use api_contract::dto::stations::TallyPage;
use api_contract::limits::LIST_MAX;
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use http::Method;
use node_client::client::{CallError, Client, Credentials};
use node_client::connection::ClusterFile;
use node_setup::failure::{Exit, Failure};
use node_setup::text;
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use tally::contest::Contest;
use tally::digest::form_digest;
use tally::ids::hex;
use tally::region::StationCode;
use uuid::Uuid;

use super::count::StationForm;
use super::incidents::{Incident, Incidents};
use super::legislature::Legislature;
use super::official::{OPTIONS, Votes};
use super::player::{Ending, FormSink};
use super::recount::Recount;

/// How long a batch is retried before control returns to the caller, which reports progress.
const BATCH_PATIENCE: Duration = Duration::from_secs(10);
/// Maximum number of stations in one request when each station has five forms.
const BATCH_STATIONS_MAX: usize = 50;
/// How long a request that defines master data is retried.
const DEFINE_PATIENCE: Duration = Duration::from_mins(1);
const UPLOAD_MS_MAX: u64 = 10_000;
const POLL_TIMEOUT: Duration = Duration::from_secs(1);

struct Node {
    /// The client that sends batches to the officer listeners. It tries this node first, then the other nodes.
    batches: Client,
    definitions: Client,
    public: Client,
    ops: Client,
}

/// HTTP clients for the listeners of every node.
pub(super) struct Remote {
    nodes: Vec<Node>,
    /// Namespace of the idempotency keys, the same as in `rakit import`.
    keys: Uuid,
    pub(super) contest: Contest,
    pub(super) legislature: Legislature,
    /// The deliberately faulty forms. This field is set before the first form is sent.
    pub(super) incidents: OnceLock<Incidents>,
    /// The receipts so far; `None` if this run does not compare them with the change feed.
    pub(super) receipts: Mutex<Option<Vec<Receipt>>>,
}

impl Remote {
    pub(super) fn new(
        file: &ClusterFile,
        contest: Contest,
        legislature: Legislature,
    ) -> Result<Self, Failure> {
        let keys = Uuid::new_v5(&Uuid::NAMESPACE_URL, format!("rakit://{}", file.cluster).as_bytes());
        let officers: Vec<String> = file.nodes.iter().map(|node| node.officer.clone()).collect();
        let nodes = file.nodes.iter().enumerate().map(|(place, node)| {
            let mut endpoints = officers.clone();
            endpoints.rotate_left(place.min(officers.len()));
            let credentials = || {
                let (username, password) = (file.admin.username.clone(), file.admin.password.clone());
                Some(Credentials { username, password, marked: false })
            };
            let once = |url: &String| Client::new(vec![url.clone()], Some(&file.ca), None, POLL_TIMEOUT);
            Ok(Node {
                batches: Client::new(endpoints.clone(), Some(&file.ca), credentials(), BATCH_PATIENCE)?,
                definitions: Client::for_master_data(
                    endpoints,
                    Some(&file.ca),
                    credentials(),
                    DEFINE_PATIENCE,
                )?,
                public: once(&node.public)?,
                ops: once(&node.ops)?,
            })
        });
        let nodes = nodes.collect::<Result<_, Failure>>()?;
        Ok(Self { nodes, keys, contest, legislature, incidents: OnceLock::new(), receipts: Mutex::default() })
    }

    /// The node selected by `turn`, in round-robin order.
    fn node(&self, turn: usize) -> Option<&Node> {
        self.nodes.get(turn.checked_rem(self.nodes.len())?)
    }

    /// Sends master data to the cluster. The first node tried is number `turn`, modulo the number of nodes.
    pub(super) async fn define(&self, turn: usize, what: &str, body: &impl Serialize) -> Result<(), Failure> {
        // Defining the same master data twice is harmless, so each call can use a new idempotency key.
        let key = Some(Uuid::new_v4());
        let node = self.node(turn).ok_or_else(|| Failure::failed("0"))?;
        let path = format!("/api/v1/master/{what}");
        node.definitions.post::<_, Defined>(&path, body, key).await.map(drop).map_err(|error| {
            let failure = Failure::from(error);
            let text = text!("memuat {what}: {failure}", "loading {what}: {failure}");
            Failure { text, ..failure }
        })
    }

    /// The leader's id, from the first node that completes a linearizable read.
    pub(super) async fn confirmed_leader(&self) -> Option<u64> {
        let probes = self.nodes.iter().map(|node| async {
            node.public.find::<IgnoredAny>("/api/v1/ballots/0?consistency=linearizable").await.ok()?;
            get::<Cluster>(&node.ops, "/api/v1/cluster").await?.leader
        });
        probes.collect::<FuturesUnordered<_>>().filter_map(ready).next().await
    }

    /// Whether every node is ready and reaches all others.
    pub(super) async fn all_ready(&self) -> bool {
        let views =
            join_all(self.nodes.iter().map(|node| get::<Cluster>(&node.ops, "/api/v1/cluster"))).await;
        let is_ready =
            |view: Cluster| view.not_ready.is_empty() && view.nodes.iter().all(|member| member.reachable);
        views.into_iter().all(|view| view.is_some_and(is_ready))
    }

    /// The site of node `id`, and all nodes there. `None` if it has no site, or no node answers.
    pub(super) async fn site_of(&self, id: u64) -> Option<(String, Vec<u64>)> {
        let views = self.nodes.iter().map(|node| get::<Cluster>(&node.ops, "/api/v1/cluster"));
        let members = views.collect::<FuturesUnordered<_>>().filter_map(ready).next().await?.nodes;
        let site = members.iter().find(|member| member.id == id)?.site.clone()?;
        let there = members.iter().filter(|member| member.site.as_ref() == Some(&site));
        let ids = there.map(|member| member.id).collect();
        Some((site, ids))
    }

    /// Moves the leadership away from the first node. Returns the new leader.
    pub(super) async fn spare_first_node(&self) -> Option<u64> {
        let (ops, body) = (&self.nodes.first()?.ops, serde_json::json!({ "to": 2 }));
        ops.post::<_, IgnoredAny>("/api/v1/cluster/transfer", &body, None).await.ok()?;
        self.confirmed_leader().await
    }

    /// Uploads a PNG. Returns its SHA-256 as the cluster stores it.
    pub(super) async fn upload(&self, picture: Vec<u8>) -> Result<String, Failure> {
        let call = Call::new(Method::POST, "/api/v1/attachments").with_bytes(
            "image/png",
            picture.into(),
            UPLOAD_MS_MAX,
        );
        Ok(self.officer()?.call::<Uploaded>(&call).await?.value.sha256)
    }

    /// Corrects a misread form if it is on hold at revision 1. Returns `true` if the form has not arrived yet, so the
    /// caller should try again later.
    pub(super) async fn correct(&self, station: StationCode, incident: &Incident) -> Result<bool, Failure> {
        let path = format!("/api/v1/stations/{station}/{}", self.contest.id);
        let page = self.officer()?.get::<TallyPage>(&path).await?.value;
        if page.revision != 1 || page.state != "held" {
            return Ok(page.revision == 0);
        }
        let body =
            BatchBody { items: vec![incident.corrected(self.item(&self.contest, station, &incident.paper))] };
        let results =
            self.officer()?.post::<_, BatchResults>("/api/v1/batches", &body, None).await?.value.results;
        match results.into_iter().map(|result| self.ending(result, false)).next() {
            Some(Ending::Played) => Ok(false),
            Some(Ending::Refused(why)) => Err(Failure::failed(format!("{station}: {why}"))),
            Some(Ending::Later) | None => Ok(true),
        }
    }

    /// Whether a station has a presidential form.
    pub(super) async fn has_form(&self, station: StationCode) -> Result<bool, Failure> {
        let path = format!("/api/v1/stations/{station}/{}", self.contest.id);
        Ok(self.officer()?.find::<TallyPage>(&path).await?.is_some_and(|page| page.value.revision > 0))
    }

    /// The key list of the transparency log; `None` if no node has one yet.
    pub(super) async fn log_keys(&self) -> Option<String> {
        let keys = self.officer().ok()?.get_bytes("/log/keys").await.ok()?.value;
        String::from_utf8(keys.into()).ok()
    }

    /// Reads the change feed up to its end.
    pub(super) async fn read_feed(&self, recount: &mut Recount) -> Result<(), Failure> {
        loop {
            let path = format!("/api/v1/changes?after={}&limit={LIST_MAX}", recount.after);
            let page = self.officer()?.get::<Changes>(&path).await?;
            recount.after = page.value.next_after;
            if page.value.changes.is_empty() && page.index.is_none_or(|index| recount.after >= index) {
                return Ok(());
            }
            page.value.changes.into_iter().for_each(|change| recount.add(change, &self.contest));
        }
    }

    fn officer(&self) -> Result<&Client, Failure> {
        self.node(0).map(|node| &node.batches).ok_or_else(|| Failure::failed("0"))
    }

    /// Raises the feature level to the newest. Fails while a member's supported levels are unknown.
    pub(super) async fn raise_level(&self) -> Result<(), CallError> {
        let Some(Node { ops, .. }) = self.nodes.first() else { return Ok(()) };
        let active = ops.get::<Cluster>("/api/v1/cluster").await?.value.level;
        for level in (active..tally::LEVEL_NEWEST).map(|level| level + 1) {
            ops.post::<_, Level>("/api/v1/cluster/level", &Level { level }, None).await?;
        }
        Ok(())
    }

    /// The nation's votes as the public sees them at one node. With `min_index`, they do not come from its cache.
    pub(super) async fn nation(&self, node: usize, min_index: Option<u64>) -> Option<Votes> {
        let query = min_index.map(|index| format!("?min_index={index}")).unwrap_or_default();
        let path = format!("/api/v1/results/{}/0{query}", self.contest.id);
        let results: ResultsPage = get(&self.nodes.get(node)?.public, &path).await?;
        let mut votes = [0; OPTIONS];
        for (figure, option) in votes.iter_mut().zip(&self.contest.options) {
            *figure = results.totals.votes.of(&option.id)?;
        }
        Some(votes)
    }

    /// A node's state hash at its applied index.
    pub(super) async fn state_hash(&self, node: usize) -> Option<StateHash> {
        get(&self.nodes.get(node)?.ops, "/api/v1/state-hash").await
    }

    pub(super) fn nodes(&self) -> usize {
        self.nodes.len()
    }

    /// Returns the station code, digest and votes that a presidential form will have after all corrections.
    pub(super) fn final_form(&self, StationForm { place, form }: StationForm) -> (String, String, Vec<u32>) {
        let incident = self.incidents.get().and_then(|incidents| incidents.get(&place.code));
        let digest = form_digest(incident.map_or(&form, |incident| &incident.paper), &self.contest);
        (place.code.to_string(), hex(&digest.0), form.votes)
    }

    fn item(&self, contest: &Contest, station: StationCode, form: &tally::form::Form) -> BatchItem {
        let digest = hex(&form_digest(form, contest).0);
        let name = format!("{}/{station}/{digest}", contest.id);
        BatchItem {
            key: Uuid::new_v5(&self.keys, name.as_bytes()).to_string(),
            contest: contest.id.to_string(),
            station: station.to_string(),
            if_revision: 0,
            form: Form::of(form, contest),
            confirm: Vec::new(),
            reason: None,
            attachments: Vec::new(),
            observed_at: None,
            count_kind: None,
        }
    }

    /// Sends all forms of these stations in one request. A station gets `Ending::Played` only if all are stored.
    async fn batch(&self, turn: usize, stations: &[StationForm]) -> Option<Vec<Ending>> {
        let (mut items, mut sent) = (Vec::new(), Vec::new());
        for (position, station) in stations.iter().enumerate() {
            let code = station.place.code;
            items.extend(
                self.legislature.forms(station).map(|(contest, form)| self.item(contest, code, &form)),
            );
            sent.resize(items.len(), (position, false));
            let incident = self.incidents.get().and_then(|incidents| incidents.get(&code));
            items.push(match incident {
                Some(incident) => incident.reported(self.item(&self.contest, code, incident.first_form())),
                None => self.item(&self.contest, code, &station.form),
            });
            sent.push((position, incident.is_some_and(|incident| incident.misread.is_some())));
        }
        let body = BatchBody { items };
        let results =
            match self.node(turn)?.batches.post::<_, BatchResults>("/api/v1/batches", &body, None).await {
                Ok(answer) => answer.value.results,
                Err(CallError::Failure(Failure { exit: Exit::Unavailable, .. })) => return None,
                Err(CallError::Problem(problem)) if problem.retryable => return None,
                Err(error) => return Some(vec![Ending::Refused(Failure::from(error).text); stations.len()]),
            };
        let mut endings = vec![Ending::Played; stations.len()];
        let is_complete = results.len() == sent.len();
        for (result, (position, is_misread)) in results.into_iter().zip(sent) {
            let ending = self.ending(result, is_misread);
            if let Some(station @ Ending::Played) = endings.get_mut(position) {
                *station = ending;
            }
        }
        is_complete.then_some(endings)
    }

    /// Converts one result of a batch to an `Ending`. Saves the result's receipt if this run collects receipts.
    fn ending(&self, result: BatchResult, is_misread: bool) -> Ending {
        if let Some(receipts) = self.receipts.lock().as_mut() {
            receipts.extend(result.receipt);
        }
        match result.problem {
            None if result.state.as_deref() == Some("held") && !is_misread => {
                Ending::Refused("held".to_owned())
            }
            None => Ending::Played,
            Some(problem) if problem.retryable || problem.status >= 500 => Ending::Later,
            // The station has a form already: from an earlier run, or from a visitor.
            Some(problem) if problem.status == 412 || problem.code == "idempotency-mismatch" => {
                Ending::Played
            }
            Some(problem) => Ending::Refused(problem.code),
        }
    }
}

impl FormSink for Remote {
    async fn submit(&self, turn: usize, forms: &[StationForm]) -> Option<Vec<Ending>> {
        if self.legislature.contests.is_empty() {
            return self.batch(turn, forms).await;
        }
        let mut endings = Vec::new();
        for stations in forms.chunks(BATCH_STATIONS_MAX) {
            let Some(part) = self.batch(turn, stations).await else { break };
            endings.extend(part);
        }
        endings.resize(forms.len(), Ending::Later);
        Some(endings)
    }
}

/// Reads a path from one node; `None` on any error.
async fn get<T: DeserializeOwned>(client: &Client, path: &str) -> Option<T> {
    client.get(path).await.ok().map(|answer| answer.value)
}

/// Returns the built-in presidential contest, both as a JSON request body and as a parsed `Contest`.
pub fn contest(partial_forms: bool) -> Result<(serde_json::Value, Contest), Failure> {
    let broken = || {
        Failure::failed(text!(
            "berkas bawaan contest-ppwp-2024.json rusak",
            "the shipped contest-ppwp-2024.json is broken"
        ))
    };
    let shipped = include_str!("../../assets/contest-ppwp-2024.json");
    let mut body: serde_json::Value = serde_json::from_str(shipped).map_err(|_| broken())?;
    let parts = body.pointer_mut("/contests/0/partial_forms").ok_or_else(broken)?;
    *parts = partial_forms.into();
    let contest = api_contract::dto::contests::Contests::parse(&body).map_err(|_| broken())?;
    let contest = contest.into_iter().next().ok_or_else(broken)?;
    Ok((body, contest))
}
