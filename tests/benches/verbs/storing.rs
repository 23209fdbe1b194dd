//! Times the verbs that copy the count or check a copy: publishing, verifying, backups and restores.

use std::time::Instant;

use futures_util::future::join_all;
use kit::node;
use tests::wait;

use super::run::{Run, Timings};
use crate::demo::{SAMPLE_INTERVAL, START_MAX};
use crate::site::{Site, TREND};

pub(super) const PUBLISH: &str = "publish";
pub(super) const PUBLISH_AGAIN: &str = "publish without changes";
pub(super) const COPY_SITE: &str = "cp of the site";
pub(super) const BACKUP: &str = "backup";
pub(super) const COPY_BACKUP: &str = "cp, sync and sha256sum";
const RESTORE: &str = "restore";

/// Waits until the signed totals and the trends of all nodes have every form, and the nodes are quiet.
pub(super) async fn catch_up(run: &Run, when: &str, timings: &mut Timings) {
    let (sites, began) = ([0, 1, 2].map(|node| run.site(node)), Instant::now());
    join_all(sites.iter().map(Site::catch_up)).await;
    timings.add(
        &format!("until totals and trends have all forms, {when}"),
        "s",
        began.elapsed().as_secs_f64(),
    );
    run.quiet().await;
}

pub(super) async fn all(run: &Run, timings: &mut Timings) {
    run.download(run.get("/log/keys"), Some("keys")).await.expect("the keys of the log");
    let verify = |site: &str| format!("verify results {site} --keys keys --depth district");
    timings.time_if_wanted("verify results of a node", run.offline(&verify(run.site(0).base))).await;
    if timings.wants(PUBLISH) {
        for what in [PUBLISH, PUBLISH_AGAIN] {
            run.quiet().await;
            timings.time(what, run.verb("publish --dir site --depth district")).await;
        }
        timings.time(COPY_SITE, run.shell("cp -rL site/current site-copy")).await;
        timings.time_if_wanted("verify results of a directory", run.offline(&verify("site"))).await;
        run.shell("sync -f .").await.expect("the disk is flushed");
    }
    if timings.wants(BACKUP) || timings.wants(RESTORE) {
        run.quiet().await;
        timings.time(BACKUP, run.verb("backup backups")).await;
        let copy =
            "cp -r backups backups-copy; sync -f backups-copy; find backups-copy -type f | xargs sha256sum";
        timings.time(COPY_BACKUP, run.shell(copy)).await;
        timings.time_if_wanted("backup verify", run.offline("backup verify backups")).await;
    }
    if timings.wants(RESTORE) {
        restore(run, timings).await;
    }
    timings.time_if_wanted("state-hash", run.verb("state-hash")).await;
}

/// Restores the backup as one node, and starts it.
async fn restore(run: &Run, timings: &mut Timings) {
    let (port, target) = (kit::ports::free(1).expect("free ports"), run.folder.join("restored"));
    let words =
        format!("restore backups --cluster-dir {} --nodes 1 --base-port {port} --json", target.display());
    let Some(printed) = timings.time(RESTORE, run.offline(&words)).await else { return };
    let node = node::parse(&run.program, &printed).expect("the restored node").remove(0);
    let (began, _process) = (Instant::now(), node.start().expect("the node starts"));
    let site = Site { http: &run.http, base: &node.public };
    let answered = async |(what, path)| {
        wait::until_within(START_MAX, path, async || {
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            site.get(path).await
        })
        .await;
        (what, began.elapsed().as_secs_f64())
    };
    for (what, seconds) in
        join_all([("pages", "/readyz"), ("trends", TREND), ("totals", "/log/totals")].map(answered)).await
    {
        timings.add(&format!("from a restored node's start until {what} answer"), "s", seconds);
    }
}
