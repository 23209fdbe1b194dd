//! Compares the cost of serving a page in a small country and in a full-size one.
//!
//! Invariant: the two runs differ only in the number of villages and stations. They request the same pages, equally
//! often and in the same order.

use std::path::Path;

use tests::client::send;
use tests::cluster::Cluster;
use tests::{process, wait};

use crate::load::number;
use crate::pages::{requests_per_second, rests};
use crate::report::Report;
use crate::servers::read_metric;

/// Number of stations in the small and in the full-size test country. The larger number is Indonesia's.
const STATIONS: [u32; 2] = [1_000, 820_161];
const STATIONS_PER_VILLAGE: u32 = 10;
/// Number of distinct pages that are requested to fill the page cache before memory is measured.
const PAGES: usize = 90;
/// Minimum number of pages by which the cache must grow. It is less than `PAGES` because older pages expire while the
/// cache fills.
const PAGES_MIN: u32 = 80;
const ROUNDS: usize = 3;
const KEPT: &str = "rakit_kept_pages";
const KEPT_BYTES: &str = "rakit_kept_pages_bytes";
/// Name prefix of the threads that send pages.
const SENDERS: &str = "public-";

/// Villages for a country of `stations` stations: ten per district, ten districts per regency, 24 regencies per
/// province.
fn villages(stations: u32) -> Vec<(String, u32)> {
    (0..stations.div_ceil(STATIONS_PER_VILLAGE))
        .map(|village| {
            let (province, regency) = (11 + village / 2_400, 1 + village / 100 % 24);
            let (district, number) = (1 + village / 10 % 10, 1_001 + village % 10);
            let count = STATIONS_PER_VILLAGE.min(stations - village * STATIONS_PER_VILLAGE);
            (format!("{province}{regency:02}{district:02}{number}"), count)
        })
        .collect()
}

fn mib(pid: i32) -> f64 {
    let kib = process::resident_kib(pid).expect("the node runs");
    number(kib) / 1_024.0
}

/// Measures each country in its own cluster.
pub(crate) async fn measure(dir: &Path, seconds: u64, report: &mut Report) {
    for stations in STATIONS {
        let cluster = Cluster::with_settings(dir, 3, Vec::new()).await;
        let villages = villages(stations);
        cluster.load(&villages).await;
        let base = cluster.nodes()[0].public.clone();
        let page = format!("{base}/");
        wait::until("the nation's page", async || {
            let answer = send(cluster.http().get(&page)).await.ok()?;
            let known = villages.last().is_some_and(|(village, _)| answer.text.contains(&village[..2]));
            (answer.status == 200 && known).then_some(())
        })
        .await;
        let pid = cluster.pid(0).expect("the process id of the first node");
        rests(pid).await;
        let before = mib(pid);
        let section = format!("{stations} stations");
        // The village's response is the same for both country sizes, except for its log index. The national page is
        // longer for the larger size.
        let small = format!("{base}/api/v1/results/ppwp/{}", villages[0].0);
        for (what, url) in [("a village's figures", small), ("the nation's page", page)] {
            let length =
                send(cluster.http().get(&url)).await.expect("an answer").expect_status(200).text.len();
            let what = format!("{what}, kept, {length} bytes");
            let (mut hits, mut senders) = (Vec::new(), Vec::new());
            for _ in 0..ROUNDS {
                let before = process::threads_cpu_ms(pid, SENDERS).expect("the node runs");
                let got = requests_per_second(&url, None, seconds, pid).await;
                let used = process::threads_cpu_ms(pid, SENDERS).expect("the node runs") - before;
                let used = number(used.max(1));
                senders.push(got.requests * 1_000.0 / used);
                hits.push(got.per_cpu);
            }
            report.alone(&section, &what, "requests/CPU-s", hits);
            let of_senders = format!("{what}: of the threads that send");
            report.alone(&section, &of_senders, "requests/CPU-s", senders);
        }
        let kept_before = read_metric(&cluster, KEPT).await;
        for (village, _) in villages.iter().take(PAGES) {
            let url = format!("{base}/ppwp/{village}");
            send(cluster.http().get(url)).await.expect("an answer").expect_status(200);
        }
        wait::until("the pages to be kept", async || {
            (read_metric(&cluster, KEPT).await >= kept_before + f64::from(PAGES_MIN)).then_some(())
        })
        .await;
        report.single(&section, "memory of a node before", "MiB", before);
        report.single(&section, &format!("and with {PAGES} pages more that are kept"), "MiB", mib(pid));
        report.single(&section, "pages kept then", "", read_metric(&cluster, KEPT).await);
        let bytes = read_metric(&cluster, KEPT_BYTES).await;
        report.single(&section, "their bodies, in all encodings", "KiB", bytes / 1_024.0);
    }
}
