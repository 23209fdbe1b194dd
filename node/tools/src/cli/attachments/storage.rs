//! `rakit attachments move` and `status`. Attachments are stored on the nodes or in a bucket; `move` changes the
//! location and `status` shows it.
//!
//! Invariant: `move` ends only after every voter and learner has reported that it finished the current move. A report
//! about an earlier move does not count. The nodes do the work, so the command can be stopped and run again.

use std::collections::BTreeSet;
use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::roles::NodeRole;
use api_contract::dto::storage::{BucketScrub, StorageBody, StorageStatus, TakeOver, storage_name};
use clap::{Args, ValueEnum};
use futures_util::future::join_all;
use http::Method;
use node_client::client::failure;
use node_client::operator::{Operator, OperatorClient};
use node_client::output::{Output, progress};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use tally::storage::Storage;
use tokio::time::Instant;

const PATH: &str = "/api/v1/attachments/storage";
const STATUS_MAX: Duration = Duration::from_secs(3);
/// Longest wait for a call that reaches the bucket. A take-over reads photos, and waits for the owner to react.
const BUCKET_MAX: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The command gives up if a failing or silent node stalls the move for this long. A node restart takes less time.
const STALL_MAX: Duration = Duration::from_mins(1);

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command")]
pub(in crate::cli) struct MoveArguments {
    /// Where the attachments go: bucket or nodes
    /// | Tujuan lampiran: bucket atau nodes
    #[arg(long, value_name = "PLACE", hide_possible_values = true)]
    to: Place,
    /// Claim the bucket of a cluster that has ended, or a copy of this cluster's bucket
    /// | Mengambil alih bucket klaster yang sudah berakhir, atau salinan bucket klaster ini
    #[arg(long)]
    take_over: bool,
    /// Take over even if the owner is running; its newer photos will be deleted
    /// | Tetap mengambil alih meski pemiliknya berjalan; foto barunya akan dihapus
    #[arg(long, requires = "take_over")]
    from_living_owner: bool,
    /// Take over even if the bucket lacks photos that forms name
    /// | Tetap mengambil alih meski ada foto formulir yang tidak ada di bucket
    #[arg(long, requires = "take_over")]
    accept_missing: bool,
    /// Return to the nodes without what is only in the bucket
    /// | Kembali ke simpul tanpa lampiran yang hanya ada di bucket
    #[arg(long, conflicts_with = "take_over")]
    abandon: bool,
    #[command(flatten)]
    operator: Operator,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
enum Place {
    Bucket,
    Nodes,
}

type Statuses = Vec<(String, Result<StorageStatus, Failure>)>;

async fn status(client: &OperatorClient) -> Result<StorageStatus, Failure> {
    Ok(client.call(&Call::new(Method::GET, PATH)).await.map_err(failure)?.value)
}

async fn statuses(clients: &[(String, OperatorClient)]) -> Statuses {
    join_all(clients.iter().map(async |(url, client)| (url.clone(), status(client).await))).await
}

async fn choose(
    client: &OperatorClient,
    storage: Storage,
    take_over: Option<TakeOver>,
) -> Result<StorageStatus, Failure> {
    let body = StorageBody {
        storage: storage_name(storage).to_owned(),
        take_over: take_over.is_some(),
        from_living_owner: take_over.is_some_and(|waived| waived.from_living_owner),
        accept_missing: take_over.is_some_and(|waived| waived.accept_missing),
    };
    let call = Call::new(Method::PUT, PATH).with_json(&body).map_err(failure)?;
    Ok(client.call(&call).await.map_err(failure)?.value)
}

/// Whether all attachments of this node are in the bucket.
pub(super) async fn has_only_bucket(client: &OperatorClient) -> bool {
    status(client).await.is_ok_and(|status| status.storage == storage_name(Storage::Bucket) && status.done)
}

pub(super) async fn move_all(arguments: &MoveArguments, output: &Output) -> Result<(), Failure> {
    let MoveArguments { to, take_over, from_living_owner, accept_missing, abandon, operator } = arguments;
    if (*abandon && *to == Place::Bucket) || (*take_over && *to == Place::Nodes) {
        return Err(Failure::usage(text!(
            "--take-over hanya untuk --to bucket, dan --abandon hanya untuk --to nodes",
            "--take-over goes only with --to bucket, and --abandon only with --to nodes"
        )));
    }
    let any = operator.any(BUCKET_MAX)?;
    let (moving, end) = match to {
        Place::Bucket => (Storage::MovingToBucket, Storage::Bucket),
        Place::Nodes => (Storage::MovingToNodes, Storage::Nodes),
    };
    if *to == Place::Bucket {
        check_all(operator, &any).await?;
    }
    if *to == Place::Bucket || status(&any).await?.storage != storage_name(Storage::Nodes) {
        let waived = TakeOver { from_living_owner: *from_living_owner, accept_missing: *accept_missing };
        let index = choose(&any, moving, take_over.then_some(waived)).await?.index;
        if !abandon {
            wait(operator, &any, index).await?;
        }
    }
    // The storage status read above may be stale if it came from a lagging node. In that case, the leader refuses this
    // change.
    let last = choose(&any, end, None).await?;
    output.answer(&json!({"storage": last.storage, "url": last.url}), || match &last.url {
        Some(url) => text!("lampiran ada di {url}", "the attachments are in {url}"),
        None => text!(
            "lampiran disimpan di simpul; isi bucket tidak dihapus",
            "the attachments are stored on the nodes; nothing was removed from a bucket"
        ),
    });
    Ok(())
}

/// A voter or learner that is not among `reached`.
async fn unreached(any: &OperatorClient, reached: &BTreeSet<u64>) -> Result<Option<u64>, Failure> {
    let members = any.cluster().await.map_err(failure)?.value.nodes.into_iter();
    Ok(members
        .filter(|member| member.role != NodeRole::Edge)
        .map(|member| member.id)
        .find(|id| !reached.contains(id)))
}

fn silent(node: u64) -> String {
    text!(
        "simpul {node} tidak menjawab; jalankan simpul itu, sebutkan dengan --ops, atau keluarkan dari klaster",
        "node {node} does not answer; start it, name it with --ops, or remove it from the cluster"
    )
}

/// Every node must be able to use the same bucket before the first upload goes there.
async fn check_all(operator: &Operator, any: &OperatorClient) -> Result<(), Failure> {
    let statuses = statuses(&operator.each(STATUS_MAX)?).await;
    let (mut reached, mut buckets) = (BTreeSet::new(), BTreeSet::new());
    for ((_, client), (_, status)) in operator.each(BUCKET_MAX)?.iter().zip(statuses) {
        let Ok(StorageStatus { node, configured_url, .. }) = status else { continue };
        let checked = client.call_without_result(&Call::new(Method::POST, format!("{PATH}/check"))).await;
        checked.map_err(failure).map_err(|failure| Failure {
            text: text!("simpul {node}: {failure}", "node {node}: {failure}"),
            ..failure
        })?;
        reached.insert(node);
        buckets.extend(configured_url);
    }
    if buckets.len() > 1 {
        let buckets = Vec::from_iter(buckets).join(", ");
        return Err(Failure::precondition(text!(
            "bucket.url berbeda antarsimpul: {buckets}",
            "bucket.url differs between the nodes: {buckets}"
        )));
    }
    unreached(any, &reached).await?.map_or(Ok(()), |node| Err(Failure::unavailable(silent(node))))
}

/// Waits until every voter and learner has finished moving its attachments. The move began at log index `index`.
async fn wait(operator: &Operator, any: &OperatorClient, index: u64) -> Result<(), Failure> {
    let (clients, bar) = (operator.each(STATUS_MAX)?, progress(None));
    let (mut moved, mut healthy_at) = (0, Instant::now());
    loop {
        let statuses: Vec<StorageStatus> =
            statuses(&clients).await.into_iter().flat_map(|(_, status)| status).collect();
        if statuses.iter().any(|status| status.index > index) {
            return Err(Failure::precondition(text!(
                "perintah lain mengubah penyimpanan; lihat `rakit attachments status`",
                "another command has changed the storage; see `rakit attachments status`"
            )));
        }
        let current = || statuses.iter().filter(|status| status.index == index);
        let mut pending = current().filter(|status| !status.done).peekable();
        let unreached = unreached(any, &current().map(|status| status.node).collect()).await?;
        if unreached.is_none() && pending.peek().is_none() {
            bar.finish_and_clear();
            return Ok(());
        }
        let failure = pending.find_map(|status| Some((status.node, status.failure.as_ref()?)));
        let failure = failure.map(|(node, cause)| text!("simpul {node}: {cause}", "node {node}: {cause}"));
        let moved_before = std::mem::replace(&mut moved, statuses.iter().map(|status| status.moved).sum());
        bar.set_position(statuses.iter().map(|status| status.moved).max().unwrap_or_default());
        match failure.or(unreached.map(silent)).filter(|_| moved == moved_before) {
            None => healthy_at = Instant::now(),
            Some(cause) if healthy_at.elapsed() > STALL_MAX => {
                return Err(Failure::unavailable(text!(
                    "{cause}; simpul terus mencoba, jalankan perintah ini lagi untuk menyelesaikannya",
                    "{cause}; the nodes keep trying, run this command again to finish"
                )));
            }
            Some(_) => {}
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Runs `rakit attachments status`. Exits 3 for a fault or a lost attachment, and 4 if a node does not answer.
pub(super) async fn show(operator: &Operator, output: &Output) -> Result<(), Failure> {
    let statuses = statuses(&operator.each(STATUS_MAX)?).await;
    let entry = |(url, status): &(String, Result<StorageStatus, Failure>)| match status {
        Ok(status) => json!({"url": url, "status": status}),
        Err(failure) => json!({"url": url, "error": failure.to_string()}),
    };
    let answers = || statuses.iter().flat_map(|(_, status)| status);
    let scrub = answers().filter_map(|status| status.scrub).max_by_key(|scrub| (scrub.passes, scrub.percent));
    output.answer(&json!({"nodes": statuses.iter().map(entry).collect::<Vec<_>>()}), || {
        let lines = statuses.iter().map(|(url, status)| {
            status.as_ref().map_or_else(|failure| format!("{url}: {failure}"), node_line)
        });
        let unscanned = answers().filter_map(|status| status.scrub).map(|scrub| scrub.unscanned).max();
        let unscanned = unscanned.filter(|count| *count > 0).map(|count| {
            text!(
                "lampiran tanpa hasil pindai virus: {count}; jalankan `rakit attachments rescan`",
                "attachments without a verdict of the virus scanner: {count}; run `rakit attachments rescan`"
            )
        });
        lines.chain(scrub.map(scrub_line)).chain(unscanned).collect::<Vec<_>>().join("\n")
    });
    if answers().any(|status| status.failure.is_some())
        || scrub.is_some_and(|scrub| scrub.missing + scrub.damaged > 0)
    {
        return Err(Failure::unhealthy(text!(
            "bucket bermasalah; `rakit attachments lost` menampilkan lampiran yang hilang",
            "the bucket has a fault; `rakit attachments lost` lists lost attachments"
        )));
    }
    if answers().count() < statuses.len() {
        return Err(Failure::unavailable(text!("ada simpul yang tidak menjawab", "a node does not answer")));
    }
    Ok(())
}

fn node_line(status: &StorageStatus) -> String {
    let StorageStatus { node, storage, local, .. } = status;
    let url = status.url.as_ref().map(|url| format!(" {url}")).unwrap_or_default();
    let failure = status.failure.as_ref().map(|failure| format!("; {failure}")).unwrap_or_default();
    text!(
        "simpul {node}: {storage}{url}, {local} lampiran di diskanya{failure}",
        "node {node}: {storage}{url}, {local} attachments on its disk{failure}"
    )
}

fn scrub_line(scrub: BucketScrub) -> String {
    let BucketScrub { passes, intact, bytes, missing, damaged, .. } = scrub;
    let running = scrub.percent.map(|percent| text!(", berikutnya {percent} %", ", the next at {percent} %"));
    let running = running.unwrap_or_default();
    text!(
        "pemeriksaan bucket: {intact} utuh ({bytes} bita), {missing} tidak ada, {damaged} rusak; {passes} putaran selesai{running}",
        "scrub of the bucket: {intact} intact ({bytes} bytes), {missing} missing, {damaged} damaged; passes done: {passes}{running}"
    )
}
