//! `rakit ready`: whether this installation can hold the election, with one line for each check.

use std::net::SocketAddr;
use std::time::Duration;

use api_contract::client::Call;
use api_contract::conditions::address_fault;
use api_contract::conditions::readiness::{self, AddressProbe, Check, Evidence, Probe, State};
use api_contract::dto::readiness::Readiness;
use api_contract::routes::OfficerCall;
use node_client::operator::{Operator, OperatorClient, block_on};
use node_client::output::Output;
use node_client::public_name::PublicName;
use node_setup::failure::Failure;
use node_setup::messages::language;
use node_setup::text;
use serde_json::json;
use tokio::time::Instant;

use crate::poller::{NodePoller, messages};

/// Longest wait for a node or the officers' address. A node waits up to three seconds for its scanner.
const ANSWER_MAX: Duration = Duration::from_secs(6);

/// Longest wait for a node's count of stations and accounts, and the pause between two requests for it.
const COUNT_MAX: Duration = Duration::from_mins(1);
const COUNT_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Exits 3 if a check fails or could not be made, 4 when no node answers.
pub fn run(operator: &Operator, output: &Output) -> Result<(), Failure> {
    let checks = block_on(check(operator))?;
    let (_, sentence) = readiness::verdict(&checks, language());
    let entry = |check: &Check| json!({"name": check.name, "state": check.state.name(), "text": check.text});
    let is_failed = checks.iter().any(|check| matches!(check.state, State::Failed | State::Unchecked));
    let value = json!({
        "ready": !is_failed,
        "checks": checks.iter().map(entry).collect::<Vec<_>>(),
    });
    output.answer(
        &value,
        || if is_failed { table(&checks) } else { format!("{}\n{sentence}", table(&checks)) },
    );
    if is_failed { Err(Failure::unhealthy(sentence)) } else { Ok(()) }
}

fn table(checks: &[Check]) -> String {
    let word = |check: &Check| check.state.word(language());
    let states = checks.iter().map(|check| word(check).len()).max().unwrap_or(0);
    let labels = checks.iter().map(|check| check.label.len()).max().unwrap_or(0);
    let line = |check: &Check| format!("{:states$}  {:labels$}  {}", word(check), check.label, check.text);
    checks.iter().map(line).collect::<Vec<_>>().join("\n")
}

async fn check(operator: &Operator) -> Result<Vec<Check>, Failure> {
    let mut poller = NodePoller::new(operator)?;
    if poller.poll().await.nodes.is_empty() {
        return Err(Failure::unavailable(messages::no_response()));
    }
    let (clients, call) = (operator.each(ANSWER_MAX)?, Call::of(OfficerCall::GetElectionReadiness, &[]));
    let ask = async |(_, client): &(String, OperatorClient)| {
        let answer = tokio::time::timeout(ANSWER_MAX, client.call::<Readiness>(&call)).await;
        Some(answer.ok()?.ok()?.value)
    };
    let replies = futures_util::future::join_all(clients.iter().map(&ask)).await;
    let sources = clients
        .iter()
        .zip(&replies)
        .filter_map(|(client, reply)| Some((client, reply.as_ref()?.cluster.node)));
    let sources: Vec<(&(String, OperatorClient), u64)> = sources.collect();
    let answers: Vec<Readiness> = replies.into_iter().flatten().collect();
    let serves_officers =
        |answer: &Readiness| answer.cluster.own().is_some_and(|own| !own.officer_url.is_empty());
    let newest = answers.iter().max_by_key(|answer| (serves_officers(answer), answer.cluster.index));
    let newest = newest.ok_or_else(|| {
        Failure::unavailable(text!(
            "tidak ada simpul yang melaporkan kesiapannya; lihat `rakit health`",
            "no node reports its readiness; see `rakit health`"
        ))
    })?;
    // A node counts a large register in the background.
    let (mut newest, deadline) = (newest.clone(), Instant::now() + COUNT_MAX);
    let counter = sources.iter().find(|(_, node)| *node == newest.cluster.node);
    while let Some((client, _)) = counter.filter(|_| newest.coverage.is_none() && Instant::now() < deadline) {
        tokio::time::sleep(COUNT_POLL_INTERVAL).await;
        newest.coverage = ask(client).await.and_then(|answer| answer.coverage);
    }
    let newest = &newest;
    let conditions = poller.poll().await.conditions();
    let (probe, addresses) = probe(newest).await?;
    Ok(readiness::checks(&Evidence {
        newest,
        answers: &answers,
        conditions: &conditions,
        probe,
        addresses: &addresses,
        language: language(),
    }))
}

/// Opens the officers' URL at each address of its name, as a phone does.
async fn probe(facts: &Readiness) -> Result<(Probe, Vec<AddressProbe>), Failure> {
    let url = facts.officers_url().trim_end_matches('/');
    if address_fault(url, language()).is_some() {
        return Ok((Probe::NotTried, Vec::new()));
    }
    let name = PublicName::new(url, ANSWER_MAX)?;
    let addresses = match name.addresses().await {
        Ok(addresses) => addresses,
        Err(error) => return Ok((Probe::Failed(error.to_string()), Vec::new())),
    };
    let visits = addresses.into_iter().map(|address| visit(&name, address, facts));
    let probes = futures_util::future::join_all(visits).await;
    Ok((Probe::of_name(&probes), probes))
}

/// Checks that this cluster's entry app answers at an address.
async fn visit(name: &PublicName, address: SocketAddr, facts: &Readiness) -> AddressProbe {
    let failed =
        |probe, has_answered| AddressProbe { address: address.ip(), probe, node: None, has_answered };
    let app = match name.get(address, "/entri/").await {
        Ok(app) => app,
        Err(error) if error.permanent => return failed(Probe::Untrusted, false),
        Err(error) => {
            let url = facts.officers_url().trim_end_matches('/');
            let cause = error.text.trim_start_matches(url).trim_start_matches(": ");
            return failed(Probe::Failed(cause.to_owned()), false);
        }
    };
    let wrong = |cause: String| failed(Probe::Failed(format!("{}: {cause}", address.ip())), true);
    if !app.status().is_success() || !String::from_utf8_lossy(app.body()).contains("/entri/") {
        return wrong(format!("/entri/: HTTP {}", app.status().as_u16()));
    }
    if name.has_other_cluster(address, &facts.cluster.cluster).await {
        return wrong(text!("klaster lain yang menjawab", "another cluster answers"));
    }
    let node = app.headers().get("rakit-node").and_then(|node| node.to_str().ok()?.parse().ok());
    AddressProbe { address: address.ip(), probe: Probe::Trusted, node, has_answered: true }
}
