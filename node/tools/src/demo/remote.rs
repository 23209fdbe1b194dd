//! The cluster as seen from the demo: through the listeners and the client that every command uses.
//!
//! Invariant: a resent write keeps its key. Writes start at the nodes in round-robin order, so that all nodes share the
//! work.

use std::time::Duration;

use api_contract::dto::batch::{BatchBody, BatchItem, BatchResult, BatchResults};
use api_contract::dto::cluster::{Cluster, Level, StateHash};
use api_contract::dto::form::Form;
use api_contract::dto::master::Defined;
use api_contract::dto::results::ResultsPage;
use http::StatusCode;
use node_setup::failure::{Exit, Failure};
use node_setup::text;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tally::contest::Contest;
use tally::digest::form_digest;
use tally::ids::hex;
use tally::region::StationCode;
use uuid::Uuid;

use super::count::StationForm;
use super::legislature::Legislature;
use super::official::{OPTIONS, Votes};
use super::player::{Ending, FormSink};
use crate::client::{CallError, Client, Credentials};
use crate::connection::ClusterFile;

/// How long a batch is retried before control returns to the player, which reports progress.
const BATCH_PATIENCE: Duration = Duration::from_secs(10);
/// Stations in one request when each has five forms.
const BATCH_STATIONS_MAX: usize = 50;
/// How long a definition is tried.
const DEFINE_PATIENCE: Duration = Duration::from_mins(1);
/// Timeout of a read.
const POLL_TIMEOUT: Duration = Duration::from_secs(1);

/// The clients of one node.
struct Node {
    /// Client of the officer listeners, starting with this node.
    batches: Client,
    definitions: Client,
    public: Client,
    ops: Client,
}

/// The cluster's listeners.
pub(super) struct Remote {
    nodes: Vec<Node>,
    /// Namespace of the idempotency keys, the same as in `rakit import`.
    keys: Uuid,
    contest: Contest,
    pub(super) legislature: Legislature,
}

impl Remote {
    /// Creates the clients for a cluster's nodes.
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
        Ok(Self { nodes: nodes.collect::<Result<_, Failure>>()?, keys, contest, legislature })
    }

    /// The node whose turn it is.
    fn node(&self, turn: usize) -> Option<&Node> {
        self.nodes.get(turn.checked_rem(self.nodes.len())?)
    }

    /// Defines master data, starting at the node selected by `turn`.
    pub(super) async fn define(&self, turn: usize, what: &str, body: &impl Serialize) -> Result<(), Failure> {
        // Definitions are idempotent, so a new key per call is enough.
        let key = Some(Uuid::new_v4());
        let node = self.node(turn).ok_or_else(|| Failure::failed("0"))?;
        let path = format!("/api/v1/master/{what}");
        node.definitions.post::<_, Defined>(&path, body, key).await.map(drop).map_err(|error| {
            let failure = Failure::from(error);
            let text = text!("memuat {what}: {failure}", "loading {what}: {failure}");
            Failure { text, ..failure }
        })
    }

    /// The leader's id, from the first node that knows it.
    pub(super) async fn leader(&self) -> Option<u64> {
        for node in &self.nodes {
            if let Some(leader) =
                get::<Cluster>(&node.ops, "/api/v1/cluster").await.and_then(|seen| seen.leader)
            {
                return Some(leader);
            }
        }
        None
    }

    /// Raises the feature level to the newest, which has the transparency log. Fails while a member's levels are unknown.
    pub(super) async fn raise_level(&self) -> Result<(), CallError> {
        let Some(Node { ops, .. }) = self.nodes.first() else { return Ok(()) };
        let active = ops.get::<Cluster>("/api/v1/cluster").await?.value.level;
        for level in active.saturating_add(1)..=tally::LEVEL_NEWEST {
            ops.post::<_, Level>("/api/v1/cluster/level", &Level { level }, None).await?;
        }
        Ok(())
    }

    /// The nation's votes as the public sees them at one node.
    pub(super) async fn nation(&self, node: usize) -> Option<Votes> {
        let path = format!("/api/v1/results/{}/0", self.contest.id);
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

    /// How many nodes there are.
    pub(super) fn nodes(&self) -> usize {
        self.nodes.len()
    }

    /// A form as an item of a batch, and its digest.
    fn item(&self, contest: &Contest, station: StationCode, form: &tally::form::Form) -> (BatchItem, String) {
        let digest = hex(&form_digest(form, contest).0);
        let name = format!("{}/{station}/{digest}", contest.id);
        let item = BatchItem {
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
        };
        (item, digest)
    }

    /// Sends all forms of these stations in one request. A station is played once each of its forms is.
    async fn batch(&self, turn: usize, stations: &[StationForm]) -> Option<Vec<Ending>> {
        let (mut items, mut sent) = (Vec::new(), Vec::new());
        for (position, station) in stations.iter().enumerate() {
            for (contest, form) in
                self.legislature.forms(station).chain([(&self.contest, station.form.clone())])
            {
                let (item, digest) = self.item(contest, station.place.code, &form);
                items.push(item);
                sent.push((position, digest));
            }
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
        for (result, (position, digest)) in results.iter().zip(&sent) {
            if let Some(station @ Ending::Played) = endings.get_mut(*position) {
                *station = ending(result, digest);
            }
        }
        (results.len() == sent.len()).then_some(endings)
    }
}

/// Interprets one result of a batch. If the same form is already stored and its key has expired, it counts as accepted.
fn ending(result: &BatchResult, sent_digest: &str) -> Ending {
    let status = StatusCode::from_u16(result.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    if status.is_success() {
        return match result.state.as_deref() {
            Some("held") => Ending::Refused("held".to_owned()),
            _ => Ending::Played,
        };
    }
    let problem = result.problem.as_ref();
    if status.is_server_error() || problem.is_some_and(|problem| problem.retryable) {
        return Ending::Later;
    }
    let digest = problem.and_then(|problem| problem.extra.digest.clone()).flatten();
    if digest.is_some_and(|digest| digest == sent_digest) {
        return Ending::Played;
    }
    Ending::Refused(problem.map_or_else(|| status.to_string(), |problem| problem.code.clone()))
}

impl FormSink for Remote {
    async fn hand_in(&self, turn: usize, forms: &[StationForm]) -> Option<Vec<Ending>> {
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

/// The shipped contest, in both shapes.
pub fn contest(partial_forms: bool) -> Result<(serde_json::Value, Contest), Failure> {
    let broken = || {
        Failure::failed(text!(
            "berkas bawaan contest-ppwp-2024.json rusak",
            "the shipped contest-ppwp-2024.json is broken"
        ))
    };
    let shipped = include_str!("../../../assets/contest-ppwp-2024.json");
    let mut body: serde_json::Value = serde_json::from_str(shipped).map_err(|_| broken())?;
    let parts = body.pointer_mut("/contests/0/partial_forms").ok_or_else(broken)?;
    *parts = partial_forms.into();
    let contest = api_contract::dto::contests::Contests::parse(&body).map_err(|_| broken())?;
    let contest = contest.into_iter().next().ok_or_else(broken)?;
    Ok((body, contest))
}
