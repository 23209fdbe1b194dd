//! `rakit debug profile`: where a running node spends its processor time.

use std::path::PathBuf;

use api_contract::client::Call;
use api_contract::limits::PROFILE_S_MAX;
use clap::Args;
use http::Method;
use node_client::client::CallError;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;

use crate::poller::NodePoller;

/// Request timeout. It exceeds the deadline of the node's listener.
const ANSWER_MS_MAX: u64 = 40_000;

#[derive(Debug, Args)]
pub(super) struct Arguments {
    /// Number of the node
    /// | Nomor simpul
    #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
    id: Option<u64>,
    /// Seconds to sample
    /// | Lama pengambilan sampel, dalam detik
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=PROFILE_S_MAX))]
    seconds: u64,
    /// File for the folded stacks
    /// | Berkas untuk tumpukan terlipat
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    #[command(flatten)]
    operator: Operator,
}

pub(super) fn run(
    Arguments { id, seconds, out, operator }: &Arguments,
    output: &Output,
) -> Result<(), Failure> {
    let call =
        Call::new(Method::GET, format!("/api/v1/profile?seconds={seconds}")).with_attempt_ms(ANSWER_MS_MAX);
    let stacks = block_on(async {
        let client = NodePoller::new(operator)?.pick(*id).await?;
        Ok(client.call_for_bytes(&call).await.map_err(CallError::from)?.value)
    })?;
    let shown = out.display();
    durable::write(out, &stacks, Access::Everyone)
        .map_err(|error| Failure::failed(format!("{shown}: {error}")))?;
    let lines = String::from_utf8_lossy(&stacks);
    let samples =
        lines.lines().filter_map(|line| line.rsplit(' ').next()?.parse().ok()).fold(0, u64::saturating_add);
    output.answer(&json!({"file": out, "samples": samples}), || {
        text!(
            "{samples} sampel di {shown}; buka dengan speedscope atau flamegraph.pl",
            "{samples} samples in {shown}; open it with speedscope or flamegraph.pl"
        )
    });
    Ok(())
}
