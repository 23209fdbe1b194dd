//! Tells the nodes what a restore would reach, and ends their expectation.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use http::{Request, StatusCode};
use node_client::operator::Operator;
use node_setup::failure::Failure;
use node_setup::text;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use tally::ids::{LogTime, hex};
use tally::units;

use super::nodes::Nodes;
use crate::catalog::Lineage;
use crate::http::{LOG_PATH, Node, nodes, statuses};

const REPORT_MAX: Duration = Duration::from_secs(5);
const FAILURE_LETTERS_MAX: usize = 500;

pub(super) struct Report<'a> {
    pub(super) name: &'a str,
    pub(super) lineage: Lineage,
    /// Zero if nothing can be restored.
    pub(super) log_time: LogTime,
    pub(super) behind: Duration,
    pub(super) photos: Duration,
    pub(super) failure: Option<&'a str>,
    pub(super) device: Option<String>,
}

impl Report<'_> {
    /// Sends it to every node, without waiting. A node that misses one report gets the next.
    pub(super) fn send(self, nodes: &Nodes<Node>) {
        let failure = self.failure.map(|text| text.chars().take(FAILURE_LETTERS_MAX).collect());
        let parameters = [
            ("cluster", Some(hex(&self.lineage.cluster))),
            ("epoch", Some(self.lineage.epoch.to_string())),
            ("time_ms", Some(self.log_time.0.to_string())),
            ("name", Some(self.name.to_owned())),
            ("behind_ms", Some(units::millis(self.behind).to_string())),
            ("photos_ms", Some(units::millis(self.photos).to_string())),
            ("failure", failure),
            ("device", self.device),
        ];
        let pair = |(name, value): &(&str, Option<String>)| {
            Some(format!("{name}={}", utf8_percent_encode(value.as_ref()?, NON_ALPHANUMERIC)))
        };
        let query = parameters.iter().filter_map(pair).collect::<Vec<_>>().join("&");
        for (position, node) in nodes.sources.iter().cloned().enumerate() {
            let request = Request::put(format!("{}{LOG_PATH}?{query}", node.base));
            let objector = Arc::clone(&nodes.objector);
            tokio::spawn(async move {
                if let Ok(Ok(answer)) = tokio::time::timeout(REPORT_MAX, node.send(request)).await
                    && answer.status() == StatusCode::CONFLICT
                {
                    objector.store(position, Ordering::Relaxed);
                }
            });
        }
    }
}

/// The names of the followers that the nodes expect.
pub async fn expected(operator: &Operator) -> Result<Vec<String>, Failure> {
    let statuses = statuses(&nodes(operator, &[])?).await;
    let followers = statuses
        .into_iter()
        .flatten()
        .filter_map(|status| status.signals)
        .flat_map(|signals| signals.followers);
    let names: std::collections::BTreeSet<String> = followers.map(|follower| follower.name).collect();
    Ok(names.into_iter().collect())
}

/// Makes the nodes stop expecting one follower, or all. Returns the number of nodes.
pub async fn unfollow(operator: &Operator, name: Option<&str>) -> Result<usize, Failure> {
    let known = expected(operator).await?;
    if let Some(name) = name.filter(|name| !known.iter().any(|known| known == name)) {
        let known = known.join(", ");
        return Err(Failure::precondition(text!(
            "klaster tidak menunggu {name}, hanya: {known}",
            "the cluster does not expect {name}, only: {known}"
        )));
    }
    let query = name.map(|name| format!("?name={name}")).unwrap_or_default();
    let notify = async |node: &Node| {
        let answer = node.send(Request::delete(format!("{}{LOG_PATH}{query}", node.base))).await?;
        if answer.status().is_success() { Ok(()) } else { Err(node.refused(&answer)) }
    };
    let done = join_all(nodes(operator, &[])?.iter().map(notify)).await;
    done.into_iter().collect::<Result<Vec<()>, _>>().map(|done| done.len())
}
