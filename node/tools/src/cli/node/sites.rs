//! `rakit node site` and `prefer`, and the check that a change of members keeps the count safe from the loss of a site.

use api_contract::conditions::MemberChange;
use clap::Args;
use node_client::client::CallError;
use node_client::operator::{Operator, OperatorClient, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::language;
use node_setup::{sites, text};
use serde_json::json;

use super::CHANGE_MAX;
use super::OneNode;

#[derive(Debug, Args)]
pub(in crate::cli) struct SiteArguments {
    #[command(flatten)]
    one: OneNode,
    /// Name of the site: a-z, 0-9, dots, - and _
    /// | Nama lokasi: a-z, 0-9, titik, - dan _
    #[arg(value_name = "SITE", value_parser = sites::parse_name, required_unless_present = "none")]
    site: Option<String>,
    /// Remove the node's site
    /// | Menghapus lokasi simpul
    #[arg(long, conflicts_with = "site")]
    none: bool,
    #[command(flatten)]
    risk: SiteRisk,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct PreferArguments {
    /// The sites that should lead, the best first
    /// | Lokasi yang sebaiknya memimpin, yang terbaik dahulu
    #[arg(value_name = "SITE", value_parser = sites::parse_name, required_unless_present = "none")]
    sites: Vec<String>,
    /// Prefer no site
    /// | Tidak memilih lokasi mana pun
    #[arg(long, conflicts_with = "sites")]
    none: bool,
    #[command(flatten)]
    operator: Operator,
}

#[derive(Clone, Copy, Debug, Default, Args)]
pub(in crate::cli) struct SiteRisk {
    /// Go on even if the count then does not survive the loss of a site
    /// | Meneruskan walau penghitungan lalu tidak bertahan bila satu lokasi hilang
    #[arg(long)]
    pub(super) accept_site_risk: bool,
}

impl SiteRisk {
    /// Names the risk of a change, and refuses it where the routes would.
    pub(super) async fn check(
        self,
        client: &OperatorClient,
        output: &Output,
        change: MemberChange<'_>,
    ) -> Result<(), Failure> {
        let members = client.cluster().await.map_err(CallError::from)?.value.nodes;
        let Some(found) = change.risk(&members) else { return Ok(()) };
        let risk = found.finding.text(language());
        let finding = text!("setelah perubahan ini, {risk}", "after this change, {risk}");
        if found.needs_consent && !self.accept_site_risk {
            return Err(Failure::precondition(text!(
                "{finding}; tidak ada yang berubah, --accept-site-risk meneruskannya",
                "{finding}; nothing was changed, --accept-site-risk goes on"
            )));
        }
        output.warn(&finding);
        Ok(())
    }
}

pub(super) fn set(arguments: &SiteArguments, output: &Output) -> Result<(), Failure> {
    let SiteArguments { one: OneNode { id, operator }, site, risk, none: _ } = arguments;
    let client = operator.any(CHANGE_MAX)?;
    block_on(async {
        risk.check(&client, output, MemberChange::Relocate(*id, site.as_deref())).await?;
        Ok(client.set_site(*id, site.clone(), risk.accept_site_risk).await.map_err(CallError::from)?)
    })?;
    output.answer(&json!({"id": id, "site": site}), || match site {
        Some(site) => text!("simpul {id} berada di lokasi {site}", "node {id} is at site {site}"),
        None => text!("simpul {id} tidak punya lokasi", "node {id} has no site"),
    });
    Ok(())
}

pub(super) fn prefer(arguments: &PreferArguments, output: &Output) -> Result<(), Failure> {
    let PreferArguments { sites, operator, none: _ } = arguments;
    let client = operator.any(CHANGE_MAX)?;
    block_on(async { Ok(client.prefer_sites(sites.clone()).await.map_err(CallError::from)?) })?;
    output.answer(&json!({"preferred": sites}), || {
        let names = sites.join(", ");
        if sites.is_empty() {
            text!("semua lokasi boleh memimpin", "any site may lead")
        } else {
            text!(
                "kepemimpinan berpindah ke lokasi pertama yang sehat dari: {names}",
                "leadership moves to the first fit site of: {names}"
            )
        }
    });
    Ok(())
}
