//! `rakit state-hash`: checks that all nodes have the same state at one index (P6 in `docs/start/promises.md`).
//!
//! Invariant: hashes are compared only at an index that every responding node has a hash for. Without such an index the
//! nodes are not reported as equal.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api_contract::dto::cluster::HashPoints;
use clap::Args;
use futures_util::future::join_all;
use node_client::client::CallError;
use node_client::operator::{Operator, OperatorClient, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tokio::time::Instant;

/// A node that does not answer within this time is shown as silent.
const ANSWER_MAX: Duration = Duration::from_secs(2);
/// How long to wait until the nodes have a state hash at the same index. This is slightly more than twice the interval
/// between state hashes.
const COMMON_MAX: Duration = Duration::from_secs(25);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, Args)]
pub struct Arguments {
    /// Query all nodes and compare; default: one node
    /// | Menanyai semua simpul dan membandingkan; tanpa ini satu saja
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    operator: Operator,
}

/// A node's URL and its response or error.
type NodeHashes = (String, Result<HashPoints, Failure>);

/// The exit code is 3 if a node has a different hash, is quarantined or does not respond. It is 4 if no hashes could be
/// compared.
pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let mut clients = arguments.operator.each(ANSWER_MAX)?;
    if !arguments.all {
        clients.truncate(1);
    }
    let (reports, index) = block_on(async { Ok(poll_hashes(&clients, arguments.all).await) })?;
    let verdict = HashComparison::of(&reports, index);
    output.answer(&verdict.as_json(&reports), || verdict.as_text(&reports));
    verdict.outcome(&reports)
}

/// Polls all nodes until the responding ones have a hash at a common index.
async fn poll_hashes(clients: &[(String, OperatorClient)], all: bool) -> (Vec<NodeHashes>, Option<u64>) {
    let began = Instant::now();
    loop {
        let reports = join_all(clients.iter().map(|(url, client)| async move {
            let answer = client.hash_points().await;
            (url.clone(), answer.map(|answer| answer.value).map_err(|error| CallError::from(error).into()))
        }))
        .await;
        let answered: Vec<&HashPoints> =
            reports.iter().filter_map(|(_, reports)| reports.as_ref().ok()).collect();
        let common =
            if all { common_index(&answered) } else { answered.first().map(|reports| reports.now.index) };
        if common.is_some() || answered.is_empty() || began.elapsed() >= COMMON_MAX {
            return (reports, common);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// All hashes of a node by index.
fn hashes(reports: &HashPoints) -> BTreeMap<u64, &str> {
    reports.points.iter().chain([&reports.now]).map(|point| (point.index, point.hash.as_str())).collect()
}

/// The newest index for which all nodes have a hash.
fn common_index(reports: &[&HashPoints]) -> Option<u64> {
    let mut indexes = reports.iter().map(|reports| hashes(reports).into_keys().collect::<BTreeSet<u64>>());
    let first = indexes.next()?;
    indexes.fold(first, |common, other| &common & &other).pop_last()
}

#[derive(Debug, Eq, PartialEq)]
struct HashComparison {
    index: Option<u64>,
    /// The most frequent hash among the nodes; `None` on a tie.
    hash: Option<String>,
    /// Positions in the response list of the nodes whose hash differs from `hash`.
    differing: Vec<usize>,
    /// The quarantined nodes, as positions in the list of responses.
    quarantined: Vec<usize>,
    silent: Vec<usize>,
}

impl HashComparison {
    fn of(reports: &[NodeHashes], index: Option<u64>) -> Self {
        let mut verdict =
            Self { index, hash: None, differing: Vec::new(), quarantined: Vec::new(), silent: Vec::new() };
        let mut by_hash: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (place, (_, reports)) in reports.iter().enumerate() {
            let Ok(reports) = reports else {
                verdict.silent.push(place);
                continue;
            };
            if reports.equality.quarantine.is_some() {
                verdict.quarantined.push(place);
            }
            if let Some(hash) = index.and_then(|index| hashes(reports).get(&index).map(ToString::to_string)) {
                by_hash.entry(hash).or_default().push(place);
            }
        }
        let most = by_hash.values().map(Vec::len).max().unwrap_or_default();
        let mut winners = by_hash.iter().filter(|(_, places)| places.len() == most);
        if let (Some((hash, _)), None) = (winners.next(), winners.next()) {
            verdict.hash = Some(hash.clone());
        }
        let others = by_hash.into_iter().filter(|(hash, _)| Some(hash) != verdict.hash.as_ref());
        verdict.differing = others.flat_map(|(_, places)| places).collect();
        verdict.differing.sort_unstable();
        verdict
    }

    fn equal(&self) -> bool {
        self.hash.is_some() && self.differing.is_empty() && self.quarantined.is_empty()
    }

    fn outcome(&self, reports: &[NodeHashes]) -> Result<(), Failure> {
        if self.silent.len() == reports.len() {
            return Err(Failure::unavailable(text!("tidak ada simpul yang menjawab", "no node answered")));
        }
        if self.index.is_none() {
            return Err(Failure::unavailable(text!(
                "tidak ada indeks yang diingat semua simpul; coba lagi",
                "no index that all nodes remember; try again"
            )));
        }
        let wrong: BTreeSet<usize> = self.differing.iter().chain(&self.quarantined).copied().collect();
        let named: Vec<String> = wrong.iter().filter_map(|place| reports.get(*place)).map(name).collect();
        let named = named.join(", ");
        if !self.equal() {
            return Err(Failure::unhealthy(text!(
                "keadaan simpul berbeda: {named}",
                "states differ: {named}"
            )));
        }
        let silent = self.silent.len();
        if silent > 0 {
            return Err(Failure::unhealthy(text!(
                "{silent} simpul tidak menjawab; yang lain sama",
                "nodes that do not answer: {silent}; the others are equal"
            )));
        }
        Ok(())
    }

    fn as_json(&self, reports: &[NodeHashes]) -> serde_json::Value {
        let nodes: Vec<_> = reports
            .iter()
            .enumerate()
            .map(|(place, (url, reports))| match reports {
                Ok(reports) => json!({
                    "url": url,
                    "node": reports.node,
                    "hash": self.index.and_then(|index| hashes(reports).get(&index).map(ToString::to_string)),
                    "differs": self.differing.contains(&place) || self.quarantined.contains(&place),
                    "quarantine": reports.equality.quarantine,
                }),
                Err(failure) => json!({"url": url, "error": failure.to_string()}),
            })
            .collect();
        let equal = self.equal() && self.silent.is_empty();
        json!({"index": self.index, "equal": equal, "nodes": nodes})
    }

    fn as_text(&self, reports: &[NodeHashes]) -> String {
        let index = self.index.map_or_else(|| "-".to_owned(), |index| index.to_string());
        let mut lines = vec![text!("indeks {index}", "index {index}")];
        for (place, node) in reports.iter().enumerate() {
            let name = name(node);
            let state = match &node.1 {
                Err(failure) => {
                    let silent = text!("diam", "silent");
                    format!("{silent}: {failure}")
                }
                Ok(reports) => {
                    let hash =
                        self.index.and_then(|index| hashes(reports).get(&index).copied()).unwrap_or("-");
                    let differs = self.differing.contains(&place);
                    let verdict = if differs { text!("BERBEDA", "DIFFERS") } else { String::new() };
                    let quarantined = reports.equality.quarantine.as_ref();
                    let quarantined = quarantined.map(|why| text!("DIPISAHKAN: {why}", "QUARANTINED: {why}"));
                    format!("{hash} {verdict} {}", quarantined.unwrap_or_default()).trim_end().to_owned()
                }
            };
            lines.push(format!("{name}: {state}"));
        }
        lines.join("\n")
    }
}

/// A node's display name: its id, if it responded.
fn name((url, reports): &NodeHashes) -> String {
    match reports {
        Ok(reports) => {
            let node = reports.node;
            text!("simpul {node} ({url})", "node {node} ({url})")
        }
        Err(_) => url.clone(),
    }
}

#[cfg(test)]
mod tests {
    use api_contract::dto::cluster::{Equality, StateHash};

    use super::*;

    fn node(node: u64, points: &[(u64, &str)], quarantine: Option<&str>) -> NodeHashes {
        let point = |(index, hash): &(u64, &str)| StateHash { index: *index, hash: (*hash).to_owned() };
        let mut points: Vec<StateHash> = points.iter().map(point).collect();
        let now = points.pop().unwrap();
        let equality = Equality {
            quarantine: quarantine.map(str::to_owned),
            differing: Vec::new(),
            agreed: None,
            split: None,
            scrubbed: None,
        };
        (format!("http://{node}"), Ok(HashPoints { node, now, points, equality }))
    }

    fn verdict(reports: &[NodeHashes]) -> HashComparison {
        let answered: Vec<&HashPoints> =
            reports.iter().filter_map(|(_, reports)| reports.as_ref().ok()).collect();
        HashComparison::of(reports, common_index(&answered))
    }

    #[test]
    fn hashes_are_compared_at_newest_common_index() {
        let reports = [
            node(1, &[(10, "a"), (20, "b"), (25, "c")], None),
            node(2, &[(10, "a"), (20, "b"), (26, "d")], None),
            node(3, &[(20, "b")], None),
        ];
        let verdict = verdict(&reports);
        assert_eq!((verdict.index, verdict.hash.as_deref()), (Some(20), Some("b")));
        assert!(verdict.equal());
        assert!(verdict.outcome(&reports).is_ok());
    }

    #[test]
    fn node_with_minority_hash_is_named_in_the_failure() {
        let reports = [node(1, &[(10, "a")], None), node(2, &[(10, "x")], None), node(3, &[(10, "a")], None)];
        let verdict = verdict(&reports);
        assert_eq!(verdict.differing, [1]);
        let failure = verdict.outcome(&reports).unwrap_err();
        assert_eq!(failure.exit, node_setup::failure::Exit::Unhealthy);
        assert!(failure.text.contains("http://2") && !failure.text.contains("http://1"), "{failure}");
        assert_eq!(verdict.as_json(&reports)["nodes"][1]["differs"], true);
    }

    #[test]
    fn quarantined_node_fails_the_comparison_despite_equal_hashes() {
        let reports = [node(1, &[(10, "a")], None), node(2, &[(10, "a")], Some("row 7"))];
        let verdict = verdict(&reports);
        assert!(!verdict.equal());
        assert!(verdict.outcome(&reports).unwrap_err().text.contains("http://2"));
        assert!(verdict.as_text(&reports).contains("row 7"));
    }

    #[test]
    fn hash_comparison_fails_without_a_common_log_index() {
        let reports = [node(1, &[(10, "a")], None), node(2, &[(11, "a")], None)];
        assert_eq!(
            verdict(&reports).outcome(&reports).unwrap_err().exit,
            node_setup::failure::Exit::Unavailable
        );
        let silent = [("http://1".to_owned(), Err(Failure::unavailable("x")))];
        assert_eq!(
            verdict(&silent).outcome(&silent).unwrap_err().exit,
            node_setup::failure::Exit::Unavailable
        );
        let two = [node(1, &[(10, "a")], None), node(2, &[(10, "b")], None)];
        assert_eq!(verdict(&two).differing, [0, 1], "nobody can tell who is right");
    }
}
