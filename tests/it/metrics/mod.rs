//! Metrics pass Prometheus' own checks, and the reference, rules, runbook and dashboard name only metrics that exist.
//!
//! Invariant: the files of `docs/operating` are used as shipped. Only addresses and folders are replaced, and each
//! replaced text must exist.

mod documents;
mod exposition;
mod prometheus;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kit::command::CommandOutput;
use tests::cluster::Cluster;
use tests::files::project;
use tests::program::run;
use tokio::process::Command;

/// Debian's `prometheus` package provides both `promtool` and `prometheus`.
const PROMTOOL: &str = "/usr/bin/promtool";
const PROMETHEUS: &str = "/usr/bin/prometheus";

fn text(path: &str) -> String {
    std::fs::read_to_string(project(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

async fn promtool(at: &Path, words: &[&str]) -> CommandOutput {
    // With Go's default, a quarter of the time of the rule tests goes into garbage collection.
    run(Command::new(PROMTOOL).args(words).env("GOGC", "1000").current_dir(at)).await
}

/// The metric families that a text mentions.
fn named(text: &str) -> BTreeSet<String> {
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    let figures = words.filter(|word| word.starts_with("rakit_") || word.starts_with("process_"));
    let family = |name: &str| {
        let mut parts = ["_bucket", "_sum", "_count"].into_iter();
        parts.find_map(|part| name.strip_suffix(part)).unwrap_or(name).to_owned()
    };
    figures.map(family).collect()
}

/// The metric families in a scrape, with their types.
fn families(exposition: &str) -> BTreeMap<String, String> {
    let kinds = exposition.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split_once(' '));
    kinds.map(|(name, kind)| (name.to_owned(), kind.to_owned())).collect()
}

/// The value of a series, given by name and labels as the node prints them.
fn figure(exposition: &str, name: &str) -> Option<f64> {
    exposition.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok())
}

async fn scrape(cluster: &Cluster, node: usize) -> Option<String> {
    Some(cluster.ops(node, "/metrics").await.filter(|answer| answer.status == 200)?.text)
}
