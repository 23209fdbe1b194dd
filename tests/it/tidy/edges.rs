//! The allowed dependencies of each crate: the diagram of ARCHITECTURE.md as two tables.

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::Value;

use super::{no_complaints, root};

/// Each crate, and the workspace crates that it may depend on.
const MAY_NAME: &[(&str, &[&str])] = &[
    ("tally", &["tlog"]),
    ("texts", &[]),
    ("tlog", &[]),
    ("transparency", &["tally", "tlog"]),
    ("store", &["tally"]),
    ("bucket", &["tally"]),
    ("cluster", &["store", "tally", "texts"]),
    ("table", &["texts"]),
    ("sms", &["tally"]),
    ("paper", &[]),
    ("api-contract", &["table", "tally", "texts"]),
    ("api-http", &[]),
    ("api-loading", &["api-contract", "table", "tally", "texts"]),
    ("api-reads", &["api-contract", "api-http", "tally", "texts", "transparency"]),
    (
        "api-site",
        &[
            "api-contract",
            "api-http",
            "api-loading",
            "api-reads",
            "paper",
            "sms",
            "table",
            "tally",
            "texts",
            "tlog",
            "transparency",
        ],
    ),
    (
        "api-desk",
        &[
            "api-contract",
            "api-http",
            "api-loading",
            "api-reads",
            "api-site",
            "sms",
            "table",
            "tally",
            "texts",
        ],
    ),
    (
        "api",
        &[
            "api-contract",
            "api-desk",
            "api-http",
            "api-reads",
            "api-site",
            "sms",
            "tally",
            "texts",
            "tlog",
            "transparency",
        ],
    ),
    // The `node-` and `chaos` crates depend on no crate with pages or routes, so a change there does not rebuild them.
    ("node-setup", &["api-contract", "api-http", "bucket", "tally", "texts"]),
    ("node-client", &["api-contract", "api-loading", "bucket", "node-setup", "table", "tally"]),
    ("node-backup", &["api-contract", "bucket", "cluster", "node-client", "node-setup", "store", "tally"]),
    ("node-verify", &["api-contract", "node-client", "node-setup", "tally", "tlog", "transparency"]),
    (
        "node-publish",
        &[
            "api-contract",
            "api-http",
            "bucket",
            "node-client",
            "node-setup",
            "node-verify",
            "tally",
            "tlog",
            "transparency",
        ],
    ),
    ("node-sms", &["api-contract", "api-http", "node-client", "node-setup", "sms", "tally"]),
    (
        "node-import",
        &["api-contract", "api-loading", "node-client", "node-setup", "paper", "sms", "table", "tally"],
    ),
    ("node-demo", &["api-contract", "node-client", "node-import", "node-setup", "tally"]),
    (
        "node-tools",
        &[
            "api-contract",
            "api-loading",
            "bucket",
            "cluster",
            "node-backup",
            "node-client",
            "node-demo",
            "node-import",
            "node-publish",
            "node-setup",
            "node-sms",
            "node-verify",
            "store",
            "table",
            "tally",
            "texts",
            "tlog",
            "transparency",
        ],
    ),
    (
        "rakit",
        &[
            "api",
            "api-contract",
            "api-http",
            "api-loading",
            "api-reads",
            "api-site",
            "bucket",
            "cluster",
            "node-client",
            "node-demo",
            "node-import",
            "node-publish",
            "node-setup",
            "node-tools",
            "store",
            "tally",
            "texts",
            "tlog",
            "transparency",
        ],
    ),
    // `kit` and `tests` treat the product as a black box: they use only its command line, files and HTTP.
    ("kit", &[]),
    ("tests", &["kit"]),
    ("chaos-checkers", &["tally", "tlog", "transparency"]),
    ("chaos-live", &["api-contract", "chaos-checkers", "kit", "tally", "tlog", "transparency"]),
    ("chaos-sim", &["chaos-checkers", "cluster", "store", "tally", "tlog", "transparency"]),
    ("chaos", &["chaos-checkers", "chaos-live", "chaos-sim"]),
];

/// The crates that work on a cluster from outside. They and their tests compile without RocksDB and openraft.
const CLIENTS: &[&str] =
    &["chaos-live", "node-demo", "node-import", "node-publish", "node-sms", "node-verify"];

/// Pairs of an external library and the crates that may depend on it. The crates of one pair are all in the same
/// folder, unless a comment explains why not.
const FENCES: &[(&str, &[&str])] = &[
    ("rust-rocksdb", &["store"]),
    ("bincode", &["store"]),
    ("openraft", &["cluster"]),
    ("openraft-rt", &["cluster"]),
    ("openraft-rt-tokio", &["cluster"]),
    ("object_store", &["bucket"]),
    ("calamine", &["table"]),
    ("krilla", &["paper"]),
    ("axum", &["api", "api-desk", "api-site"]),
    // Used only for traits: to turn an error into a response, and to extract the client's address.
    ("axum-core", &["api-contract", "api-http"]),
    ("askama", &["api-desk", "api-site", "chaos-live"]),
    // Test clients install their own crypto provider, because they share no TLS set-up with the product.
    ("rustls", &["node-client", "node-setup", "rakit", "tests", "kit"]),
    ("tokio-rustls", &["node-setup", "tests"]),
    ("rcgen", &["node-setup"]),
    ("instant-acme", &["rakit"]),
];

/// The libraries that `tally` may use. None adds a clock, randomness or hash order: `indexmap` iterates in insertion
/// order, `jiff` has no clock without `std`, and `rustc-hash` has no random seed.
const TALLY_LIBRARIES: &[&str] =
    &["indexmap", "jiff", "rustc-hash", "sha2", "thiserror", "tlog", "typed-arena"];

fn packages() -> Vec<Value> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output = Command::new(cargo)
        .args(["metadata", "--no-deps", "--offline", "--locked", "--format-version", "1"])
        .current_dir(root())
        .output()
        .expect("cargo describes the workspace");
    assert!(output.status.success(), "cargo metadata: {}", String::from_utf8_lossy(&output.stderr));
    let metadata: Value = serde_json::from_slice(&output.stdout).expect("cargo metadata is JSON");
    metadata["packages"].as_array().expect("a list of packages").clone()
}

/// The names of a package's dependencies. Includes dev-dependencies if `development` is set.
fn dependencies(package: &Value, development: bool) -> Vec<String> {
    package["dependencies"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|dependency| development || dependency["kind"] != "dev")
        .filter_map(|dependency| dependency["name"].as_str().map(str::to_owned))
        .collect()
}

/// The names of all that a crate and its tests depend on, directly or through other workspace crates.
fn reachable(packages: &[Value], name: &str) -> BTreeSet<String> {
    let named = |name: &str| packages.iter().find(|package| package["name"] == name);
    let mut pending = dependencies(named(name).expect("a crate of the workspace"), true);
    let mut reached = BTreeSet::new();
    while let Some(dependency) = pending.pop() {
        let package = named(&dependency);
        if reached.insert(dependency)
            && let Some(package) = package
        {
            pending.extend(dependencies(package, false));
        }
    }
    reached
}

#[test]
fn crates_depend_only_on_allowed_crates() {
    let packages = packages();
    let crates: Vec<&str> = packages.iter().filter_map(|package| package["name"].as_str()).collect();
    let mut complaints: Vec<String> = crates
        .iter()
        .filter(|name| !MAY_NAME.iter().any(|(known, _)| known == *name))
        .map(|name| format!("{name}: a crate that the diagram does not show"))
        .collect();
    for package in &packages {
        let name = package["name"].as_str().unwrap_or_default();
        let allowed: Vec<&str> = MAY_NAME
            .iter()
            .filter(|(known, _)| *known == name)
            .flat_map(|(_, may)| may.iter().copied())
            .collect();
        for dependency in dependencies(package, true) {
            if crates.contains(&dependency.as_str())
                && dependency != name
                && !allowed.contains(&dependency.as_str())
            {
                complaints.push(format!("{name} -> {dependency}: an edge that the diagram does not show"));
            }
        }
    }
    no_complaints("arrows go one way:", &complaints);
}

#[test]
fn clients_of_a_cluster_reach_neither_store_nor_cluster() {
    let packages = packages();
    assert!(reachable(&packages, "chaos").contains("store"), "the search must follow indirect dependencies");
    let mut complaints = Vec::new();
    for client in CLIENTS {
        let reached = reachable(&packages, client);
        for forbidden in ["cluster", "store"] {
            if reached.contains(forbidden) {
                complaints
                    .push(format!("{client} -> {forbidden}: see `cargo tree -p {client} -i {forbidden}`"));
            }
        }
    }
    no_complaints("move the item down into `tally`, or pass it in from `node/tools`:", &complaints);
}

#[test]
fn restricted_libraries_are_used_only_by_allowed_crates() {
    let mut complaints = Vec::new();
    for package in packages() {
        let name = package["name"].as_str().unwrap_or_default();
        for dependency in dependencies(&package, true) {
            if let Some((_, homes)) =
                FENCES.iter().find(|(library, homes)| *library == dependency && !homes.contains(&name))
            {
                complaints.push(format!("{name} -> {dependency}: belongs to {homes:?}"));
            }
        }
        for dependency in dependencies(&package, false) {
            if name == "tally" && !TALLY_LIBRARIES.contains(&dependency.as_str()) {
                complaints
                    .push(format!("tally -> {dependency}: the rules need nothing but {TALLY_LIBRARIES:?}"));
            }
        }
    }
    no_complaints("what may have to be exchanged is named in one crate:", &complaints);
}

#[test]
fn every_crate_takes_the_lints_of_the_workspace() {
    let complaints: Vec<String> = packages()
        .iter()
        .filter_map(|package| package["manifest_path"].as_str())
        .filter(|manifest| {
            let text = std::fs::read_to_string(manifest).unwrap_or_default();
            !text.contains("[lints]\nworkspace = true")
        })
        .map(|manifest| format!("{manifest}: lacks `[lints] workspace = true`"))
        .collect();
    no_complaints("one set of lints:", &complaints);
}

#[test]
fn tally_crate_is_no_std_and_libraries_forbid_unsafe_code() {
    let text = std::fs::read_to_string(root().join("store/tally/src/lib.rs")).expect("tally has a lib.rs");
    assert!(text.contains("#![no_std]"), "tally must not be able to name a clock, a thread or a file");
    for library in
        ["store/tally", "store", "api", "api/contract", "api/desk", "api/http", "api/reads", "api/site"]
    {
        let text = std::fs::read_to_string(root().join(library).join("src/lib.rs")).expect("a lib.rs");
        assert!(text.contains("#![forbid(unsafe_code)]"), "{library} must forbid unsafe code");
    }
}
