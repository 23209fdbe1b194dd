//! Sends a cosignature to the cluster.

use api_contract::client::{Call, Client};
use http::{Method, StatusCode};
use node_client::client::failure;
use node_client::transport::HttpTransport;
use node_setup::failure::Failure;
use node_setup::text;
use tlog::key::SigningKey;

use crate::finding::{AuditError, Finding, FindingKind};
use crate::signed::SignedCheckpoint;

const COSIGNATURES: &str = "/log/cosignatures";
const ATTEMPT_MS: u64 = 10_000;

/// Cosigns the checkpoint and sends it to the officer listener at `url`. If the cluster does not know the checkpoint,
/// returns a `split-view` fault. Any other refusal, except a rate limit, is returned as a failed precondition.
pub(super) async fn send(
    url: &str,
    client: &Client<HttpTransport>,
    key: &SigningKey,
    checkpoint: &SignedCheckpoint,
) -> Result<(), AuditError> {
    let mut note = checkpoint.note.clone();
    note.signatures.retain(|line| line.name == checkpoint.statement.origin);
    let now_s = u64::try_from(jiff::Timestamp::now().as_second()).unwrap_or(0);
    note.signatures.push(key.sign(&note.text, now_s));
    let call = Call::new(Method::POST, COSIGNATURES);
    let call = call.with_bytes("text/plain; charset=utf-8", note.to_string().into(), ATTEMPT_MS);
    let (response, _) = client.send_for_any(&call).await.map_err(failure)?;
    let verifier = key.verifier();
    match response.status() {
        StatusCode::OK => Ok(()),
        StatusCode::UNPROCESSABLE_ENTITY => {
            let text = text!(
                "klaster tidak mengenal checkpoint bertanda tangan ini: saksi ini diperlihatkan pohon lain",
                "the cluster does not know this signed checkpoint: this witness was shown another tree"
            );
            Err(Finding::new(FindingKind::SplitView, url, text).with_note(&checkpoint.note).into())
        }
        StatusCode::FORBIDDEN => Err(Failure::precondition(text!(
            "{url}: saksi ini belum terdaftar; minta operator menjalankan: rakit witnesses add {verifier}",
            "{url}: this witness is not registered; ask an operator to run: rakit witnesses add {verifier}"
        ))
        .into()),
        StatusCode::TOO_MANY_REQUESTS => {
            Err(Failure::unavailable(format!("{url}{COSIGNATURES}: {}", response.status())).into())
        }
        status => Err(Failure::precondition(text!(
            "{url}{COSIGNATURES}: {status}; periksa bahwa --officer adalah listener petugas dari log yang sama dengan --url",
            "{url}{COSIGNATURES}: {status}; check that --officer is the officer listener of the same log as --url"
        ))
        .into()),
    }
}
