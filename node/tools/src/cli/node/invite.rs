//! `rakit node invite`: admits one new node. Runs on the machine that holds the certificate authority.
//!
//! The new node generates its keys and requests certificates. This command takes an id from the cluster's counter,
//! signs the requests and adds the node as a learner. Private keys are never sent between machines.

use std::path::PathBuf;
use std::time::Duration;

use api_contract::dto::cluster::MemberBody;
use api_contract::dto::joining::{InvitationBody, JoinAnswer, JoinBody};
use api_contract::dto::roles::NodeRole;
use clap::Args;
use node_client::client::CallError;
use node_client::operator::{Operator, OperatorClient, block_on};
use node_client::output::Output;
use node_setup::ca::{Authority, Requests};
use node_setup::failure::Failure;
use node_setup::invitation::InvitationFile;
use node_setup::text;
use node_setup::tls::identity::NodeName;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tally::ids::{NodeId, hex};

/// Timeout of one call to the cluster.
const CALL_MAX: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    #[command(flatten)]
    pub(in crate::cli) operator: Operator,
    /// Directory of the certificate authority
    /// | Direktori otoritas sertifikat
    #[arg(long, value_name = "DIR")]
    pub(in crate::cli) ca_dir: PathBuf,
    /// File for the invitation; take it to the new node and run `rakit join` there
    /// | Berkas undangan; bawa ke simpul baru dan jalankan `rakit join` di sana
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) out: PathBuf,
    /// An edge node: reads only
    /// | Simpul tepi: hanya membaca
    #[arg(long)]
    pub(in crate::cli) edge: bool,
    /// Minutes the invitation lasts
    /// | Menit berlakunya undangan
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=1440))]
    pub(in crate::cli) minutes: u32,
}

pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let (id, edge) = block_on(invite(arguments, output))?;
    output.answer(&json!({"id": id, "edge": edge}), || {
        if edge {
            text!("simpul {id} bergabung sebagai simpul tepi", "node {id} has joined as an edge")
        } else {
            text!(
                "simpul {id} bergabung; setelah menyusul, jalankan: rakit node promote {id}",
                "node {id} has joined; once it has caught up run: rakit node promote {id}"
            )
        }
    });
    Ok(())
}

/// Writes the invitation, and waits until a node has joined with it. Returns its id, and whether it is an edge.
pub(in crate::cli) async fn invite(arguments: &Arguments, output: &Output) -> Result<(u64, bool), Failure> {
    let mut authority = Authority::open(&arguments.ca_dir)?;
    if Authority::predecessor(&arguments.ca_dir)?.is_some() {
        output.note(&text!(
            "pergantian otoritas sedang berjalan: simpul baru hanya diterima oleh simpul yang sudah punya ca.pem terbaru",
            "a rotation of the authority is under way: only nodes with the current ca.pem accept the new node"
        ));
    }
    // Only one node stores the invitation, so all calls go to the first node that responds.
    let clients = arguments.operator.each(CALL_MAX)?;
    let (client, officer_url) = reachable(&clients, &authority).await?;
    let (cluster, certificate) = (hex(&authority.cluster), authority.certificate_pem());
    let file = InvitationFile::new(cluster, arguments.edge, officer_url, certificate)?;
    let secret_sha256 = hex(&<[u8; 32]>::from(Sha256::digest(file.secret.as_bytes())));
    let valid_s = arguments.minutes * 60;
    let body = InvitationBody { secret_sha256, valid_s };
    let invitation = client.invite(&body).await.map_err(CallError::from)?.value.id;
    let result = wait(client, &invitation, arguments, &mut authority, &file, output).await;
    if result.is_err() {
        // Best effort: the invitation expires anyway.
        drop(client.withdraw(&invitation).await);
    }
    result
}

/// Finds the first node that responds and has an officer listener. Returns its client and its officer URL.
async fn reachable<'c>(
    clients: &'c [(String, OperatorClient)],
    authority: &Authority,
) -> Result<(&'c OperatorClient, String), Failure> {
    let mut last = None;
    for (url, client) in clients {
        let answered = match client.cluster().await {
            Ok(answered) => answered,
            Err(error) => {
                last = Some(error);
                continue;
            }
        };
        let (found, expected) = (&answered.value.cluster, hex(&authority.cluster));
        if *found != expected {
            return Err(Failure::precondition(text!(
                "{url}: simpul itu milik klaster {found}, otoritas ini milik {expected}; periksa --ops dan --ca-dir",
                "{url}: that node is of cluster {found}, this authority of {expected}; check --ops and --ca-dir"
            )));
        }
        let own = answered.value.nodes.iter().find(|node| Some(node.id) == answered.node);
        // An edge has no officer listener for the new node to contact.
        let own = own.filter(|own| own.role != NodeRole::Edge);
        if let Some(own) = own {
            return Ok((client, own.officer_url.clone()));
        }
    }
    let error = last.map(|error| Failure::from(CallError::from(error)));
    Err(error.unwrap_or_else(|| {
        Failure::precondition(text!(
            "simpul itu bukan anggota klaster atau simpul tepi; sebut yang lain",
            "that node is not a member of its cluster, or an edge; name another"
        ))
    }))
}

async fn wait(
    client: &OperatorClient,
    invitation: &str,
    arguments: &Arguments,
    authority: &mut Authority,
    file: &InvitationFile,
    output: &Output,
) -> Result<(u64, bool), Failure> {
    file.save(&arguments.out)?;
    let (shown, minutes) = (arguments.out.display(), arguments.minutes);
    output.note(&text!(
        "undangan di {shown}, berlaku {minutes} menit; bawa ke simpul baru dan jalankan di sana:\n  rakit join --invitation {shown} --config FILE --host NAMA\nmenunggu; jangan tutup perintah ini",
        "invitation in {shown}, valid for {minutes} minutes; take it to the new node and run there:\n  rakit join --invitation {shown} --config FILE --host NAME\nwaiting; keep this command running"
    ));
    let request = loop {
        let current = client.invitation(invitation).await.map_err(CallError::from)?.value;
        match current.request {
            Some(request) => break request,
            None => tokio::time::sleep(POLL_INTERVAL).await,
        }
    };
    let (address, hosts) = (&request.peer_address, request.hosts.join(", "));
    output.note(&text!("permintaan dari {address} ({hosts})", "a request of {address} ({hosts})"));
    crate::cli::ca::permit(authority, &arguments.ca_dir, &request.hosts, output)?;
    remove_unfinished(client, &request.peer_address, output).await?;
    admit(client, invitation, arguments.edge, authority, &request).await
}

/// Removes non-voting members at `address` that have never responded. They are left over from earlier attempts of the
/// same machine to join.
async fn remove_unfinished(client: &OperatorClient, address: &str, output: &Output) -> Result<(), Failure> {
    let members = client.cluster().await.map_err(CallError::from)?.value.nodes;
    let unseen = members
        .iter()
        .filter(|member| member.role != NodeRole::Voter && !member.reachable && member.release.is_none());
    for id in unseen.filter(|member| member.peer_address == address).map(|member| member.id) {
        client.remove_member(id, None, false).await.map_err(CallError::from)?;
        output.note(&text!(
            "simpul {id} di alamat yang sama tidak pernah menjawab dan dikeluarkan",
            "node {id} at the same address never answered and is removed"
        ));
    }
    Ok(())
}

/// Assigns an id, signs the certificates, adds the member and answers its join request.
async fn admit(
    client: &OperatorClient,
    invitation: &str,
    edge: bool,
    authority: &Authority,
    request: &JoinBody,
) -> Result<(u64, bool), Failure> {
    let epoch = client.cluster().await.map_err(CallError::from)?.value.epoch;
    if !edge && request.officer_url.is_empty() {
        return Err(Failure::precondition(text!(
            "simpul itu tidak menyebut listeners.officer; tambahkan, atau undang dengan --edge",
            "that node names no listeners.officer; add it, or invite with --edge"
        )));
    }
    // Validate the signing requests first, so that a bad one does not use up a node id.
    let requests = Requests::read(&request.peer_request, &request.server_request)?;
    let id = client.allocate_node().await.map_err(CallError::from)?.value.id;
    let name = NodeName { cluster: authority.cluster, node: NodeId(id), edge };
    let (peer_certificate, server_certificate) = authority.sign(name, &request.hosts, &requests)?;
    let member = MemberBody {
        id,
        incarnation: request.incarnation.clone(),
        role: if edge { NodeRole::Edge } else { NodeRole::Learner },
        peer_address: request.peer_address.clone(),
        officer_url: request.officer_url.clone(),
        public_url: request.public_url.clone(),
    };
    client.add_member(&member, false).await.map_err(CallError::from)?;
    let authority = authority.certificate_pem();
    let answer = JoinAnswer { id, edge, epoch, peer_certificate, server_certificate, authority };
    let finish = async {
        if request.site.is_some() {
            client.set_site(id, request.site.clone(), false).await?;
        }
        client.answer_invitation(invitation, &answer).await
    };
    if let Err(error) = finish.await {
        // Remove the new member, because it cannot start without its certificates. Ignore a failed removal, so that the
        // caller gets the first error.
        drop(client.remove_member(id, None, false).await);
        return Err(CallError::from(error).into());
    }
    Ok((id, edge))
}
