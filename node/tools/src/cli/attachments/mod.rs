//! `rakit attachments`: maintenance of photos and scans of forms.
//!
//! Invariant: a virus rescan counts as clean only if every queried node scanned all its attachments and found no virus.

mod storage;
mod withdraw;

use std::time::Duration;

use api_contract::dto::attachments::Rescanned;
use clap::Subcommand;
use node_client::client::failure;
use node_client::operator::{Operator, OperatorClient, block_on};
use node_client::output::{Output, progress};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;

/// Timeout for one request to a node.
const ANSWER_MAX: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Scan all stored attachments for viruses again
    /// | Memindai ulang semua lampiran tersimpan dengan pemindai virus
    Rescan(Operator),
    /// List the attachments of accepted forms that no node has
    /// | Menampilkan lampiran formulir yang tidak ada di simpul mana pun
    Lost(Operator),
    /// Move the attachments from the nodes to the bucket, or back
    /// | Memindahkan lampiran dari simpul ke bucket, atau sebaliknya
    Move(storage::MoveArguments),
    /// Show where the attachments are stored, and the state of the bucket
    /// | Menampilkan tempat penyimpanan lampiran dan keadaan bucket
    Status(Operator),
    /// Delete a photo that must not be public, permanently; its form stays valid
    /// | Menghapus foto yang tidak boleh tampil, untuk selamanya; formulirnya tetap berlaku
    Withdraw(withdraw::Arguments),
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::Rescan(operator) => rescan_all(operator, output),
        Verb::Lost(operator) => block_on(list_lost(&operator.any(ANSWER_MAX * 3)?, output)),
        Verb::Move(arguments) => block_on(storage::move_all(arguments, output)),
        Verb::Status(operator) => block_on(storage::show(operator, output)),
        Verb::Withdraw(arguments) => block_on(withdraw::run(arguments, output)),
    }
}

/// Prints one line per lost attachment. Exits 3 if any is lost, or 4 if a node that did not answer may have a copy.
async fn list_lost(client: &OperatorClient, output: &Output) -> Result<(), Failure> {
    let (mut next, mut count, mut unanswered) = (None, 0, None);
    loop {
        let page = client.lost_attachments(next.as_deref()).await;
        let page = page.map_err(|error| Failure::unavailable(error.to_string()))?.value;
        for lost in &page.lost {
            output.line(lost, || format!("{} {} {}", lost.sha256, lost.contest, lost.station));
            unanswered = unanswered.or(page.unanswered.first().copied());
        }
        (count, next) = (count + page.lost.len(), page.next);
        if next.is_none() {
            break;
        }
    }
    match unanswered {
        _ if count == 0 => Ok(()),
        Some(node) => Err(Failure::unavailable(text!(
            "lampiran tanpa salinan: {count}; simpul {node} tidak menjawab dan mungkin memilikinya",
            "attachments without a copy: {count}; node {node} does not answer and may have them"
        ))),
        None => Err(Failure::unhealthy(text!(
            "lampiran hilang: {count}; formulirnya tetap berlaku",
            "lost attachments: {count}; their forms stay valid"
        ))),
    }
}

/// Exits 3 if the scanner found something, 4 if a node did not scan everything.
fn rescan_all(operator: &Operator, output: &Output) -> Result<(), Failure> {
    let clients = operator.each(ANSWER_MAX)?;
    let bar = progress(None);
    let ended = block_on(async {
        // Scan one node at a time, because all nodes hold the same files and several may share one scanner.
        let (mut ended, mut is_bucket_scanned) = (Vec::new(), false);
        for (url, client) in &clients {
            let has_only_bucket = storage::has_only_bucket(client).await;
            if has_only_bucket && is_bucket_scanned {
                continue;
            }
            let rescanned = rescan(client, |scanned| bar.set_position(scanned)).await;
            is_bucket_scanned |= has_only_bucket && rescanned.as_ref().is_ok_and(|pass| pass.state == "done");
            ended.push((url.clone(), rescanned));
        }
        Ok(ended)
    })?;
    bar.finish_and_clear();
    let shown: Vec<_> = ended
        .iter()
        .map(|(url, rescanned)| match rescanned {
            Ok(rescanned) => json!({"url": url, "rescan": rescanned}),
            Err(failure) => json!({"url": url, "error": failure.to_string()}),
        })
        .collect();
    output.answer(&json!({"nodes": shown}), || {
        let lines: Vec<String> = ended.iter().map(|(url, rescanned)| line(url, rescanned)).collect();
        lines.join("\n")
    });
    verdict(&ended)
}

fn verdict(ended: &[(String, Result<Rescanned, Failure>)]) -> Result<(), Failure> {
    let infected: u64 =
        ended.iter().flat_map(|(_, rescanned)| rescanned).map(|rescanned| rescanned.infected).sum();
    let whole = |rescanned: &Result<Rescanned, Failure>| {
        rescanned.as_ref().is_ok_and(|rescanned| rescanned.state == "done")
    };
    let gaps = ended.iter().filter(|(_, rescanned)| !whole(rescanned)).count();
    if gaps > 0 {
        return Err(Failure::unavailable(text!(
            "{gaps} simpul tidak memeriksa semuanya; periksa pemindai dan penyimpanannya, lalu ulangi",
            "nodes that did not scan everything: {gaps}; check their scanner and storage, then repeat the command"
        )));
    }
    if infected > 0 {
        return Err(Failure::unhealthy(text!(
            "lampiran berbahaya: {infected}; tidak disajikan lagi, formulirnya tidak berubah",
            "infected attachments: {infected}; they are not served any more, their forms are unchanged"
        )));
    }
    Ok(())
}

async fn rescan(client: &OperatorClient, on_progress: impl Fn(u64)) -> Result<Rescanned, Failure> {
    let failed = |error| Failure::unavailable(failure(error).text);
    let mut rescanned = client.rescan().await.map_err(failed)?.value;
    while rescanned.state == "running" {
        tokio::time::sleep(POLL_INTERVAL).await;
        rescanned = client.rescanned().await.map_err(failed)?.value;
        on_progress(rescanned.scanned);
    }
    Ok(rescanned)
}

fn line(url: &str, rescanned: &Result<Rescanned, Failure>) -> String {
    let rescanned = match rescanned {
        Ok(rescanned) => rescanned,
        Err(failure) => return format!("{url}: {failure}"),
    };
    let Rescanned { scanned, bytes, infected, .. } = rescanned;
    let mut line = text!(
        "{url}: {scanned} lampiran diperiksa ({bytes} bita), {infected} berbahaya",
        "{url}: {scanned} attachments scanned ({bytes} bytes), {infected} infected"
    );
    for part in [&rescanned.engine, &rescanned.failure].into_iter().flatten() {
        line.extend(["; ", part.as_str()]);
    }
    for found in &rescanned.found {
        line.extend(["\n  ", found.as_str()]);
    }
    line
}
