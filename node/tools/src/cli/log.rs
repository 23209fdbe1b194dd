//! `rakit log`: shows or changes the log filter and format of running nodes. A change lasts until the node restarts.

use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::log::LogSettings;
use clap::Args;
use http::Method;
use node_client::client::CallError;
use node_client::operator::{Operator, OperatorClient, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::settings::log_filter::check_filter;
use node_setup::text;
use serde_json::json;

use crate::poller::NodePoller;

const PATH: &str = "/api/v1/log";
const ANSWER_MAX: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub struct Arguments {
    /// Number of the node; default: all nodes
    /// | Nomor simpul; tanpa ini semuanya
    #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
    id: Option<u64>,
    /// Which events, such as debug or info,cluster=debug
    /// | Peristiwa mana, misalnya debug atau info,cluster=debug
    #[arg(long, value_name = "FILTER", visible_alias = "level")]
    filter: Option<String>,
    /// Format of the lines
    /// | Format baris
    #[arg(long, value_name = "FORMAT", value_parser = ["text", "json"])]
    format: Option<String>,
    #[command(flatten)]
    operator: Operator,
}

/// Shows or changes the log settings. If one node fails, the others still get the change.
pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    arguments.filter.as_deref().map_or(Ok(()), check_filter)?;
    let change = LogSettings { filter: arguments.filter.clone(), format: arguments.format.clone() };
    let call = if change == LogSettings::default() {
        Call::new(Method::GET, PATH)
    } else {
        Call::new(Method::PUT, PATH).with_json(&change).map_err(CallError::from)?
    };
    let answers = block_on(async {
        let clients: Vec<OperatorClient> = match arguments.id {
            Some(id) => vec![NodePoller::new(&arguments.operator)?.pick(Some(id)).await?],
            None => arguments.operator.each(ANSWER_MAX)?.into_iter().map(|(_, client)| client).collect(),
        };
        Ok(futures_util::future::join_all(clients.iter().map(|client| client.call::<LogSettings>(&call)))
            .await)
    })?;
    let nodes = answers.iter().flatten().map(|answer| {
        let LogSettings { filter, format } = answer.value.clone();
        (answer.node.unwrap_or_default(), filter.unwrap_or_default(), format.unwrap_or_default())
    });
    let values: Vec<_> = nodes
        .clone()
        .map(|(id, filter, format)| json!({"id": id, "filter": filter, "format": format}))
        .collect();
    if !values.is_empty() {
        output.answer(&json!({"nodes": values}), || {
            let lines = nodes.map(|(id, filter, format)| {
                text!(
                    "simpul {id}: filter {filter}, format {format}",
                    "node {id}: filter {filter}, format {format}"
                )
            });
            lines.collect::<Vec<_>>().join("\n")
        });
    }
    answers.into_iter().find_map(Result::err).map_or(Ok(()), |error| Err(CallError::from(error).into()))
}
