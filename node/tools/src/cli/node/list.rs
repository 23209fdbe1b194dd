//! `rakit node list`: the members and their addresses, as one node knows them.

use std::time::Duration;

use api_contract::conditions;
use comfy_table::{Table, presets};
use node_client::client::CallError;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::language;
use node_setup::text;
use serde_json::json;

const ANSWER_MAX: Duration = Duration::from_secs(2);

pub(super) fn run(operator: &Operator, output: &Output) -> Result<(), Failure> {
    let client = operator.any(ANSWER_MAX)?;
    let cluster = block_on(async { Ok(client.cluster().await.map_err(CallError::from)?.value) })?;
    output.answer(&json!({"node": cluster.node, "leader": cluster.leader, "nodes": cluster.nodes}), || {
        let mut table = Table::new();
        let has_sites = cluster.nodes.iter().any(|member| member.site.is_some());
        let mut header =
            text!("simpul,peran,terjangkau,peer,petugas,publik", "node,role,reachable,peer,officers,public");
        header.extend(has_sites.then(|| text!(",lokasi", ",site")));
        table.load_preset(presets::UTF8_BORDERS_ONLY).set_header(header.split(','));
        for member in &cluster.nodes {
            let cells = [
                member.id.to_string(),
                if cluster.leader == Some(member.id) {
                    text!("pemimpin", "leader")
                } else {
                    member.role.name().to_owned()
                },
                if member.reachable { text!("ya", "yes") } else { text!("tidak", "no") },
                member.peer_address.clone(),
                member.officer_url.clone(),
                member.public_url.clone(),
            ];
            table.add_row(cells.into_iter().chain(member.site.clone()));
        }
        let advice = cluster.nodes.iter().filter(|member| !member.reachable);
        let advice = advice.map(|member| conditions::unreachable(member, &cluster).text(language()));
        std::iter::once(table.to_string()).chain(advice).collect::<Vec<_>>().join("\n")
    });
    Ok(())
}
