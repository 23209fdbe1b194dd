//! Replaces the cluster's certificate authority under load, following docs/operating/certificates.md.
//!
//! Invariant: afterwards, nodes and clients trust only the new authority.

use std::path::{Path, PathBuf};
use std::time::Duration;

use api_contract::dto::roles::NodeRole;
use tokio::time::{Instant, sleep};

use crate::fleet::Fleet;
use crate::hosts::Hosts;
use crate::{RunError, harness, operator, violation};

/// Deadline for a reload. Nodes poll their certificate files every five seconds.
const TAKEN_MAX: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The message that a node logs after it has loaded new certificate files.
const TAKEN: &str = "new certificates are in use";
/// A node's certificate files, private keys first. A node loads a key and its certificate only when the two match.
const FILES: [&str; 5] = ["peer-key.pem", "server-key.pem", "peer.pem", "server.pem", "ca.pem"];

/// Replaces the authority and all certificates without a restart.
pub(crate) async fn replace(fleet: &Fleet) -> Result<(), RunError> {
    let authority = fleet.folder().join("made/ca");
    let any = fleet.operators().next().ok_or_else(|| harness("no nodes"))?;
    let members = any.cluster().await.map_err(harness)?.value.nodes;
    let is_edge = |id: u64| members.iter().any(|member| member.id == id && member.role == NodeRole::Edge);
    order(fleet, &["rotate"], &authority).await?;
    trust(fleet, &authority).await?;
    let fresh = tempfile::tempdir_in(fleet.folder()).map_err(harness)?;
    let taken = all_taken(fleet)?;
    for place in fleet.members() {
        let (id, new) = (fleet.id(place).to_string(), fresh.path().join(place.to_string()));
        let (host, out) = (Hosts::address(place), new.display().to_string());
        let mut hosts = if fleet.hosts().is_some() { vec!["--host", &*host] } else { Vec::new() };
        hosts.extend(is_edge(fleet.id(place)).then_some("--edge"));
        let args = [&["issue", "--node", &*id, "--host", "127.0.0.1", "--out", &*out], &*hosts].concat();
        order(fleet, &args, &authority).await?;
        for file in FILES {
            copy(&new.join(file), &tls(fleet, place)?.join(file))?;
        }
    }
    wait(fleet, &taken).await?;
    order(fleet, &["rotate", "--finish"], &authority).await?;
    trust(fleet, &authority).await
}

/// Runs `rakit ca`.
async fn order(fleet: &Fleet, args: &[&str], authority: &Path) -> Result<(), RunError> {
    let mut command = kit::command::rakit(fleet.rakit(), [&["ca"], args].concat());
    command.arg("--dir").arg(authority);
    operator::succeed(&mut command, &format!("rakit ca {}", args.join(" "))).await.map(drop)
}

/// Makes nodes and clients trust the certificates that are currently in the authority's `ca.pem`.
async fn trust(fleet: &Fleet, authority: &Path) -> Result<(), RunError> {
    let (file, taken) = (authority.join("ca.pem"), all_taken(fleet)?);
    fleet.trust(&std::fs::read(&file).map_err(harness)?)?;
    for place in fleet.members() {
        copy(&file, &tls(fleet, place)?.join("ca.pem"))?;
    }
    wait(fleet, &taken).await
}

fn tls(fleet: &Fleet, place: usize) -> Result<PathBuf, RunError> {
    Ok(fleet.directory(place)?.join("tls"))
}

fn copy(from: &Path, to: &Path) -> Result<(), RunError> {
    std::fs::copy(from, to).map(drop).map_err(harness)
}

/// Returns a pair for each member: its index in the fleet, and how many times it has reloaded its certificates.
fn all_taken(fleet: &Fleet) -> Result<Vec<(usize, usize)>, RunError> {
    let taken = |place: usize| Ok((place, fleet.log_text(place)?.matches(TAKEN).count()));
    fleet.members().into_iter().map(taken).collect()
}

/// Waits until every node has reloaded its certificate files. `before` holds the earlier reload counts.
async fn wait(fleet: &Fleet, before: &[(usize, usize)]) -> Result<(), RunError> {
    let began = Instant::now();
    loop {
        let now = all_taken(fleet)?;
        let waiting = now.iter().zip(before).find(|(now, before)| now.1 <= before.1);
        let Some(((place, _), _)) = waiting else { return Ok(()) };
        if began.elapsed() > TAKEN_MAX {
            let (id, seconds) = (fleet.id(*place), TAKEN_MAX.as_secs());
            return Err(violation(format!("node {id} has not taken new certificates within {seconds} s")));
        }
        sleep(POLL_INTERVAL).await;
    }
}
