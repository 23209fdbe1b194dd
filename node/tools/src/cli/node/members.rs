//! `rakit node promote`, `remove`, `replace`, `move`, `transfer`, `drain`, `resume`, `replace-key`.

use std::time::Duration;

use api_contract::conditions::MemberChange;
use api_contract::dto::cluster::MemberBody;
use api_contract::dto::roles::NodeRole;
use node_client::client::CallError;
use node_client::operator::{Operator, OperatorClient, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;

use super::CHANGE_MAX;
use super::sites::SiteRisk;
use crate::poller::NodePoller;

/// Longest wait for a learner to become reachable. It is enough for a node that was just started.
const REACH_MAX: Duration = Duration::from_secs(10);
const REACH_PAUSE: Duration = Duration::from_millis(100);

pub(super) fn promote(id: u64, risk: SiteRisk, operator: &Operator, output: &Output) -> Result<(), Failure> {
    make_voter(id, risk, operator, output)?;
    output.answer(&json!({"id": id, "role": "voter"}), || {
        text!("simpul {id} kini memberi suara", "node {id} votes now")
    });
    Ok(())
}

pub(in crate::cli) fn make_voter(
    id: u64,
    risk: SiteRisk,
    operator: &Operator,
    output: &Output,
) -> Result<(), Failure> {
    let client = operator.any(CHANGE_MAX)?;
    block_on(async {
        let member = reachable_member(&client, id).await?;
        risk.check(&client, output, MemberChange::Promote(id)).await?;
        let member = MemberBody {
            id,
            incarnation: member.incarnation,
            role: NodeRole::Voter,
            peer_address: member.peer_address,
            officer_url: member.officer_url,
            public_url: member.public_url,
        };
        client.add_member(&member, risk.accept_site_risk).await.map_err(CallError::from)?;
        Ok(())
    })
}

pub(super) fn remove(
    id: u64,
    forced_by: Option<&str>,
    risk: SiteRisk,
    operator: &Operator,
    output: &Output,
) -> Result<(), Failure> {
    let client = operator.any(CHANGE_MAX)?;
    block_on(async {
        risk.check(&client, output, MemberChange::Remove(id)).await?;
        Ok(client.remove_member(id, forced_by, risk.accept_site_risk).await.map_err(CallError::from)?)
    })?;
    output.answer(&json!({"id": id, "removed": true}), || {
        text!(
            "simpul {id} dikeluarkan; nomornya tidak dipakai lagi",
            "node {id} is out; its number is not used again"
        )
    });
    Ok(())
}

pub(super) fn transfer(to: Option<u64>, operator: &Operator, output: &Output) -> Result<(), Failure> {
    let client = operator.any(CHANGE_MAX)?;
    let leader = block_on(async { Ok(client.transfer(to).await.map_err(CallError::from)?.value.leader) })?;
    output.answer(&json!({"leader": leader}), || {
        text!("pemimpin kini simpul {leader}", "node {leader} leads now")
    });
    Ok(())
}

pub(super) fn replace(
    old: u64,
    new: u64,
    risk: SiteRisk,
    operator: &Operator,
    output: &Output,
) -> Result<(), Failure> {
    let client = operator.any(CHANGE_MAX)?;
    block_on(async {
        reachable_member(&client, new).await?;
        risk.check(&client, output, MemberChange::Replace { old, new }).await?;
        Ok(client.replace_member(old, new, risk.accept_site_risk).await.map_err(CallError::from)?)
    })?;
    output.answer(&json!({"removed": old, "id": new, "role": "voter"}), || {
        text!("simpul {new} menggantikan simpul {old}", "node {new} votes in the place of node {old}")
    });
    Ok(())
}

/// The addresses to change. Omitted ones keep their value.
#[derive(Debug, Default, clap::Args)]
pub(in crate::cli) struct Addresses {
    /// Where its peers reach it (HOST:PORT)
    /// | Alamat bagi simpul lain (HOST:PORT)
    #[arg(long, value_name = "HOST:PORT")]
    peer: Option<String>,
    /// Where officers reach it
    /// | Alamat bagi petugas
    #[arg(long, value_name = "URL")]
    officer: Option<String>,
    /// Where the public reaches it
    /// | Alamat bagi publik
    #[arg(long, value_name = "URL")]
    public: Option<String>,
}

impl Addresses {
    pub(in crate::cli) fn of_officer(url: String) -> Self {
        Self { officer: Some(url), ..Self::default() }
    }
}

pub(super) fn move_to(
    id: u64,
    addresses: &Addresses,
    operator: &Operator,
    output: &Output,
) -> Result<(), Failure> {
    change_addresses(id, addresses, operator, output)?;
    output.answer(&json!({"id": id, "moved": true}), || {
        text!("alamat simpul {id} diganti", "the addresses of node {id} are changed")
    });
    Ok(())
}

pub(in crate::cli) fn change_addresses(
    id: u64,
    addresses: &Addresses,
    operator: &Operator,
    output: &Output,
) -> Result<(), Failure> {
    let client = operator.any(CHANGE_MAX)?;
    block_on(async {
        let known = member(&client, id).await?;
        if client.cluster().await.map_err(CallError::from)?.value.leader.is_none() {
            output.note(&text!(
                "menunggu pemimpin; jika alamat mayoritas simpul berubah, tidak akan ada: ikuti docs/operating/new-addresses.md",
                "waiting for a leader; if a majority's addresses have changed, none will come: follow docs/operating/new-addresses.md"
            ));
        }
        let chosen = |wanted: &Option<String>, known: String| wanted.clone().unwrap_or(known);
        let member = MemberBody {
            id,
            incarnation: known.incarnation,
            role: known.role,
            peer_address: chosen(&addresses.peer, known.peer_address),
            officer_url: chosen(&addresses.officer, known.officer_url),
            public_url: chosen(&addresses.public, known.public_url),
        };
        client.move_member(&member).await.map_err(CallError::from)?;
        Ok(())
    })
}

pub(super) fn replace_key(id: Option<u64>, operator: &Operator, output: &Output) -> Result<(), Failure> {
    block_on(async {
        let client = NodePoller::new(operator)?.pick(id).await?;
        Ok(client.replace_log_key().await.map_err(CallError::from)?)
    })?;
    output.answer(&json!({"replaced": true}), || {
        text!(
            "simpul memakai kunci log baru; tunggu semua saksi menandatangani lagi sebelum mengganti kunci berikutnya",
            "the node has a new log key; let every witness cosign again before you replace another key"
        )
    });
    Ok(())
}

pub(super) fn drain(id: Option<u64>, operator: &Operator, output: &Output) -> Result<(), Failure> {
    let leader = block_on(async {
        let client = NodePoller::new(operator)?.pick(id).await?;
        Ok(client.drain().await.map_err(CallError::from)?.value.leader)
    })?;
    output.answer(&json!({"draining": true, "leader": leader}), || {
        text!(
            "simpul diistirahatkan, pemimpin: simpul {leader}; hentikan bila tidak ada lagi yang memakainya",
            "the node is draining, node {leader} leads; stop it once clients have left it"
        )
    });
    Ok(())
}

pub(super) fn resume(id: Option<u64>, operator: &Operator, output: &Output) -> Result<(), Failure> {
    block_on(async {
        let client = NodePoller::new(operator)?.pick(id).await?;
        Ok(client.resume().await.map_err(CallError::from)?)
    })?;
    output.answer(&json!({"draining": false}), || text!("simpul dipakai lagi", "the node is in use again"));
    Ok(())
}

/// Checks that a member is reachable before it becomes a voter. Otherwise the cluster would wait a long time for it to
/// catch up.
async fn reachable_member(
    client: &OperatorClient,
    id: u64,
) -> Result<api_contract::dto::cluster::Member, Failure> {
    let began = tokio::time::Instant::now();
    loop {
        let member = member(client, id).await?;
        if member.reachable || member.role == NodeRole::Voter {
            return Ok(member);
        }
        if began.elapsed() >= REACH_MAX {
            let address = member.peer_address;
            return Err(Failure::unavailable(text!(
                "simpul {id} tidak menjawab di {address}; nyalakan, perbaiki alamatnya dengan `rakit node move {id} --peer HOST:PORTA`, atau keluarkan dengan `rakit node remove {id}`",
                "node {id} does not answer at {address}; start it, correct its address with `rakit node move {id} --peer HOST:PORT`, or remove it with `rakit node remove {id}`"
            )));
        }
        tokio::time::sleep(REACH_PAUSE).await;
    }
}

async fn member(client: &OperatorClient, id: u64) -> Result<api_contract::dto::cluster::Member, Failure> {
    let cluster = client.cluster().await.map_err(CallError::from)?.value;
    cluster.nodes.into_iter().find(|node| node.id == id).ok_or_else(|| {
        Failure::precondition(text!(
            "simpul {id} bukan anggota; undang dengan `rakit node invite`",
            "node {id} is not a member; invite it with `rakit node invite`"
        ))
    })
}
