//! Runs the model of the entry app, `tests/browser/model`. This module backs its node up and restores it.

use kit::clamd::Clamd;
use kit::country::regions_csv;
use kit::node::Node;
use serde_json::json;
use tests::browser;
use tests::cluster::{Cluster, restore, serve};
use tests::files::text;
use tests::program::rakit;

use super::{NEIGHBOUR_VILLAGE, VILLAGE, contests, load_accounts, settings};

/// The number of stories that share a cluster.
const STATIONS: u32 = 25;
const SEEDS: u64 = 50;
/// Each injected bug must be found within this many seeds.
const BUG_SEEDS: u64 = 100;
const PATIENCE_S: u64 = 600;
const PATIENCE_S_PER_SEED: u64 = 10;

fn variable(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |value| value.parse().unwrap())
}

/// `RAKIT_MODEL_SEEDS` and `RAKIT_MODEL_FIRST` choose other seeds.
#[tokio::test]
#[ignore = "needs Node.js and clamd"]
async fn app_keeps_its_promises_in_generated_stories() {
    play("model", variable("RAKIT_MODEL_FIRST", 0), variable("RAKIT_MODEL_SEEDS", SEEDS)).await;
}

/// In seed 580, a backup lacks a photo whose last copy belongs to a lost receipt.
#[tokio::test]
#[ignore = "needs Node.js and clamd"]
async fn correction_sends_a_photo_that_a_restore_has_lost() {
    play("model", 575, 25).await;
}

#[tokio::test]
#[ignore = "needs Node.js and clamd"]
async fn stories_find_each_injected_bug() {
    play("model-bugs", variable("RAKIT_MODEL_FIRST", 0), BUG_SEEDS).await;
}

async fn play(file: &str, first_seed: u64, seeds: u64) {
    let scanner = Clamd::start().await.unwrap();
    let environment = vec![scanner.setting()];
    let cluster = Cluster::create(&std::env::temp_dir(), 1, environment.clone(), None).await;
    cluster.load_tables(&regions_csv(&[(VILLAGE.0, STATIONS), NEIGHBOUR_VILLAGE]), &contests()).await;
    load_accounts(&cluster).await;
    let mut settings = settings(&cluster);
    settings["stations"] = (1..=STATIONS).map(|number| format!("{}{number:03}", VILLAGE.0)).collect();
    settings["seeds"] = json!(seeds);
    settings["firstSeed"] = json!(first_seed);
    settings["patience_s"] = json!(PATIENCE_S + PATIENCE_S_PER_SEED * seeds);

    let mut cluster_file = cluster.file_path();
    let mut restored = None;
    browser::play_with(file, &settings, async |line| {
        if let Some(name) = line["backup"].as_str() {
            let backups = cluster.folder().join(name);
            let mut words = vec!["backup", text(&backups), "--cluster", text(&cluster_file)];
            if line["photos"] == false {
                words.push("--no-photos");
            }
            rakit(words).await.expect_code(0);
            return Some(json!({}));
        }
        let backups = cluster.folder().join(line["restore"].as_str()?);
        if restored.take().is_none() {
            cluster.kill_all().await;
        }
        let folder = tempfile::tempdir().unwrap();
        let target = folder.path().join("cluster");
        let node = Node { environment: environment.clone(), ..restore(&backups, &target).await };
        cluster_file = target.join("context.json");
        let answer = json!({"officers": [node.officer], "authority": target.join("ca/ca.pem")});
        restored = Some((serve(&[node]).await, folder));
        Some(answer)
    })
    .await;
}
