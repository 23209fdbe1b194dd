//! `rakit attachments withdraw`.

use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::steps::WithdrawalBody;
use api_contract::routes::OfficerCall;
use clap::Args;
use node_client::client::CallError;
use node_client::connection::Connection;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tally::ids::{hex, parse_hex};
use uuid::Uuid;

use crate::cli::import::parse_reason;

const PATIENCE: Duration = Duration::from_secs(30);

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    /// The photo's SHA-256: the end of its address
    /// | SHA-256 foto itu: bagian akhir alamatnya
    #[arg(value_name = "SHA256", value_parser = parse_hash)]
    sha256: String,
    /// The reason; only the audit log shows it
    /// | Alasannya; hanya tampil di log audit
    #[arg(long, value_name = "TEXT", value_parser = parse_reason)]
    reason: String,
    #[command(flatten)]
    connection: Connection,
}

fn parse_hash(text: &str) -> Result<String, String> {
    let hash = parse_hex::<32>(&text.to_ascii_lowercase());
    hash.map(|hash| hex(&hash))
        .ok_or_else(|| text!("harus 64 digit heksadesimal", "must be 64 hexadecimal digits"))
}

pub(super) async fn run(
    Arguments { sha256, reason, connection }: &Arguments,
    output: &Output,
) -> Result<(), Failure> {
    let call = Call::of(OfficerCall::WithdrawAttachment, &[sha256])
        .with_json(&WithdrawalBody { reason: reason.clone() })
        .and_then(|call| call.with_key(Uuid::new_v4()))
        .map_err(CallError::from)?;
    connection.officer(PATIENCE)?.call_without_result(&call).await?;
    output.answer(&json!({"sha256": sha256, "withdrawn": true}), || {
        text!(
            "{sha256} ditarik; cache dapat menyimpannya satu jam lagi",
            "{sha256} is withdrawn; caches may keep it for an hour"
        )
    });
    Ok(())
}
