//! Tests `rakit witness` against real clusters. The log forks are real too: a node is started twice from the same copy
//! of its data.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use kit::command::CommandOutput;
use kit::country::{CONTEST, stations};
use serde_json::{Value, json};
use tests::cluster::{Cluster, serve};
use tests::files::text;
use tests::program::{self, path_of, rakit, run, write_file};
use tests::wait;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use super::go_client::{checkpoint_of, write};
use super::sample_site::{NATION, SampleSite, gzip};
use super::verify_fixture::{FileServer, Tampered, publish, totals_of};

const NAME: &str = "kampus.example/saksi";

struct Witness(PathBuf);

impl Witness {
    fn new(cluster: &Cluster, file: &str) -> Self {
        Self(cluster.folder().join(file))
    }

    fn command(&self, words: &[&str]) -> Command {
        let mut command = program::command();
        command.args(["witness", "--json", "--name", NAME, "--state"]).arg(&self.0).args(words);
        command
    }

    async fn once(&self, words: &[&str]) -> CommandOutput {
        run(self.command(words).arg("--once")).await
    }

    async fn passes(&self, words: &[&str]) -> Value {
        self.once(words).await.expect_code(0).json()
    }

    /// Runs the witness once. It must report a fault of this `kind`, leave its state file unchanged, and save signed
    /// notes as evidence.
    async fn finds(&self, kind: &str, words: &[&str]) -> Value {
        let before = fs::read(&self.0).unwrap();
        let report = self.once(words).await.expect_code(3).json();
        assert_eq!(
            (&report["outcome"], &report["faults"][0]["kind"]),
            (&json!("fault"), &json!(kind)),
            "{report}"
        );
        assert_eq!(fs::read(&self.0).unwrap(), before);
        let evidence: Value =
            serde_json::from_slice(&fs::read(report["evidence"].as_str().unwrap()).unwrap()).unwrap();
        assert!(evidence["faults"][0]["notes"][0].as_str().unwrap().starts_with("rakit/"), "{evidence}");
        report
    }

    async fn key(&self) -> String {
        let printed = run(&mut self.command(&["--print-key"])).await.expect_code(0).json();
        printed["key"].as_str().unwrap().to_owned()
    }
}

fn has_notice(report: &Value, kind: &str) -> bool {
    report["notices"].as_array().unwrap().iter().any(|notice| notice["kind"] == kind)
}

async fn listed(cluster: &Cluster, what: &str, wanted: impl Fn(&Value) -> bool) {
    wait::until(what, async || {
        wanted(&cluster.rakit_json(&["witnesses", "list"]).await.json()["witnesses"]).then_some(())
    })
    .await;
}

/// Checks cosigned receipts. The caller must first let the witness cosign all entries, and then stop it.
async fn receipt_carries_the_cosignature(cluster: &Cluster, key: &str) {
    cluster.equal_state().await;
    let (file, keys) = (cluster.folder().join("receipt"), cluster.folder().join("keys"));
    write_file(&keys, &cluster.public(0, "/log/keys").await.text);
    let verify = async |proof: &str, key: &str| {
        write_file(&file, proof);
        rakit(["verify", "receipt", text(&file), "--keys", text(&keys), "--witness", key, "--json"]).await
    };
    let path = format!("/log/receipts/{CONTEST}/{}/latest", stations()[7]);
    let get = async |rest: &str| cluster.public(0, &format!("{path}{rest}")).await;
    let cosigned = get("/cosigned").await.expect_status(200).text;
    assert_eq!(get(&format!("/cosigned/{NAME}")).await.text, cosigned);
    get("/cosigned/lain").await.expect_status(404);
    let report = verify(&cosigned, key).await.expect_code(0).json();
    assert_eq!((&report["proven"], &report["witnesses"]), (&json!(true), &json!([NAME])));
    verify(&get("").await.text, key).await.expect_code(3);
    verify(&cosigned, &Witness::new(cluster, "lain.json").key().await).await.expect_code(3);
    verify(&cosigned, "kunci").await.expect_code(2);
    write(&cluster.admin(0).await, &stations()[7..8], 2).await;
    cluster.equal_state().await;
    get("/cosigned").await.expect_status(503);
    totals_of(cluster, 301).await;
}

#[tokio::test]
async fn witness_keeps_cosigning_after_a_node_key_is_replaced() {
    let cluster = Cluster::with_register().await;
    let (officer, stations, nodes) = (cluster.admin(0).await, stations(), cluster.nodes());
    let witness = Witness::new(&cluster, "saksi.json");
    let ca = text(cluster.authority_path());
    let words =
        ["--url", &nodes[0].public, "--url", &nodes[1].public, "--officer", &nodes[2].officer, "--ca", ca];
    write(&officer, &stations[..200], 0).await;
    totals_of(&cluster, 200).await;
    let (key, refused) = (witness.key().await, witness.once(&words).await.expect_code(5));
    assert!(refused.stderr.contains(&format!("rakit witnesses add {key}")), "{refused:?}");
    cluster.rakit_json(&["witnesses", "add", &key[..key.len() - 4]]).await.expect_code(2);
    cluster.rakit_json(&["witnesses", "add", &key]).await.expect_code(0);
    cluster.equal_state().await;

    let mut running = witness.command(&words);
    running.args(["--interval", "1"]).stdout(Stdio::piped()).kill_on_drop(true);
    let mut running = running.spawn().unwrap();
    let mut rounds = BufReader::new(running.stdout.take().unwrap()).lines();
    let mut cosigned = async |what: &str, wanted: &dyn Fn(&Value) -> bool| {
        wait::until(what, async || {
            let report: Value = serde_json::from_str(&rounds.next_line().await.unwrap().unwrap()).unwrap();
            assert_eq!(report["faults"], json!([]), "{report}");
            (report["outcome"] == "cosigned" && wanted(&report)).then_some(())
        })
        .await;
    };
    cosigned("the first round", &|report| report["size"] == 200 && report["compared"].as_u64() > Some(20))
        .await;
    assert!(witness.once(&words).await.expect_code(5).stderr.contains("another `rakit witness`"));
    assert_eq!(witness.key().await, key);
    cluster.rakit_json(&["node", "replace-key", "2"]).await.expect_code(0);
    write(&officer, &stations[..100], 1).await;
    cosigned("the new key list", &|report| has_notice(report, "keys-changed")).await;
    cosigned("all entries", &|report| report["size"] == 300).await;
    running.kill().await.unwrap();
    listed(&cluster, "the cosignature", |list| list[0]["name"] == NAME && list[0]["size"] == 300).await;
    receipt_carries_the_cosignature(&cluster, &key).await;

    assert_eq!(witness.passes(&words).await["outcome"], "cosigned", "after a restart");
    cluster.rakit_json(&["witnesses", "remove", NAME]).await.expect_code(0);
    listed(&cluster, "no witness", |list| *list == json!([])).await;
    let audit =
        officer.get("/api/v1/audit?limit=1000&consistency=linearizable").await.expect_status(200).json();
    let records = audit["records"].as_array().unwrap();
    for (event, subject) in [("witness_changed", NAME), ("log_key_changed", "2"), ("witness_removed", NAME)] {
        let subjects: Vec<_> =
            records.iter().filter(|line| line["event"] == event).map(|line| &line["subject"]).collect();
        assert_eq!(subjects, [subject], "{event}");
    }
}

/// First the site serves a forged page that is newer than its signed vote totals. Then it serves the correct page and
/// newer totals. The witness must remember the forged page, and report it once the signed totals are at least as new as
/// that page. It must also remember that it skipped a page of an unknown layout.
async fn page_ahead_of_the_totals_is_kept_for_the_next_round(cluster: &Cluster, version: &Path) {
    let older = fs::read(cluster.folder().join("old/current/log/totals")).unwrap();
    let totals = Tampered::bytes(version.join("log/totals"), |bytes| *bytes = older);
    let nation = version.join(format!("api/v1/results/{CONTEST}/0/index.json"));
    let page = Tampered::json(nation, |page| page["totals"]["valid"] = json!(1));
    let home =
        Tampered::bytes(version.join("index.html"), |page| *page = b"<body data-layout=\"99\">".into());
    let site = FileServer::start(version).await;
    let words = ["--url", &site.url, "--patience", "2", "--interval", "1"];
    let mut running = Witness::new(cluster, "sabar.json").command(&words);
    let mut running = running.stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let mut rounds = BufReader::new(running.stdout.take().unwrap()).lines();
    let mut round_with = async |text: &str| {
        wait::until(text, async || rounds.next_line().await.unwrap().filter(|line| line.contains(text))).await
    };
    round_with("no signed totals cover").await;
    drop((page, home, totals));
    let unchecked = round_with("valid: published 1,").await;
    assert!(
        unchecked.contains("unknown-layout") && !unchecked.contains(r#""outcome":"verified""#),
        "{unchecked}"
    );
    round_with(r#""outcome":"verified""#).await;
}

async fn copy(from: &Path, to: &Path) {
    run(Command::new("cp").arg("-a").arg(from).arg(to)).await.expect_code(0);
}

#[tokio::test]
async fn witness_refuses_a_rolled_back_or_forked_log() {
    let mut cluster = Cluster::single_with_register().await;
    let (stations, live) = (stations(), cluster.nodes()[0].public.clone());
    let (data, kept) = (cluster.nodes()[0].dir.join("data"), cluster.folder().join("kept"));
    let (witness, other) = (Witness::new(&cluster, "saksi.json"), Witness::new(&cluster, "lain.json"));
    write(&cluster.admin(0).await, &stations[..5], 0).await;
    totals_of(&cluster, 5).await;
    let old = FileServer::start(&publish(&cluster, &cluster.folder().join("old")).await).await;
    assert_eq!(other.passes(&["--url", &old.url]).await["outcome"], "verified");
    cluster.terminate(0).await;
    witness.once(&["--url", &live, "--patience", "1"]).await.expect_code(4);
    copy(&data, &kept).await;

    cluster.restart(0).await;
    write(&cluster.admin(0).await, &stations[5..8], 0).await;
    totals_of(&cluster, 8).await;
    let version = publish(&cluster, &cluster.folder().join("first")).await;
    let first = FileServer::start(&version).await;
    let at_first = ["--url", first.url.as_str()];
    let changed = Tampered::bytes(version.join("log/forms/000.p/8"), |bytes| *bytes.last_mut().unwrap() ^= 1);
    witness.finds("form", &at_first).await;
    drop(changed);
    let nation = version.join(format!("api/v1/results/{CONTEST}/0/index.json"));
    let changed = Tampered::json(nation, |page| page["totals"]["valid"] = json!(1));
    witness.finds("total", &["--url", &live, "--url", &first.url]).await;
    drop(changed);
    page_ahead_of_the_totals_is_kept_for_the_next_round(&cluster, &version).await;
    assert_eq!(witness.passes(&at_first).await["size"], 8);
    witness.finds("went-back", &["--url", &old.url]).await;
    assert!(has_notice(&witness.passes(&["--url", &old.url, "--url", &live]).await, "stale"));

    cluster.terminate(0).await;
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&kept, &data).unwrap();
    cluster.restart(0).await;
    write(&cluster.admin(0).await, &stations[20..22], 0).await;
    let second_history = totals_of(&cluster, 7).await;
    let listing = json!([{"name": "lain", "key": "", "checkpoint": second_history}]);
    let changed = Tampered::json(version.join("log/witnesses"), |list| list["witnesses"] = listing);
    witness.finds("split-view", &at_first).await;
    drop(changed);
    other.finds("split-view", &["--url", &live, "--url", &first.url]).await;
    write(&cluster.admin(0).await, &stations[22..25], 0).await;
    totals_of(&cluster, 10).await;
    witness.finds("fork", &["--url", &live]).await;

    write_file(&witness.0, "{");
    witness.once(&at_first).await.expect_code(5);
    assert_eq!(fs::read(&witness.0).unwrap(), b"{");
}

#[tokio::test]
async fn witness_refuses_hidden_contests_and_forged_pages() {
    let site = SampleSite::start().await;
    let (server, witness) =
        (FileServer::start(&site.version).await, Witness::new(&site.cluster, "saksi.json"));
    assert_eq!(witness.passes(&["--url", &server.url]).await["trusted_keys"], false);
    let words = ["--url", &server.url, "--keys", text(&site.keys)];
    let report = witness.passes(&words).await;
    assert_eq!((&report["trusted_keys"], &report["notices"]), (&json!(true), &json!([])));
    assert!(report["html_pages"].as_u64() > Some(20), "{report}");

    let forged = (site.put(NATION, Some(&site.inflated())), site.unlist("ppwp"));
    witness.finds("total", &words).await;
    drop(forged);
    let forged = site.put(&format!("{NATION}.gz"), Some(&gzip(&site.inflated())));
    witness.finds("total", &words).await;
    drop(forged);
    let forged = site.replace("index.html", "</strong><small>", "</strong><small>1");
    witness.finds("total", &words).await;
    drop(forged);
    let _forged = site.put("api/v1/results/pdpr/32/index.json", None);
    witness.finds("missing", &words).await;
}

#[tokio::test]
async fn witness_refuses_a_restored_log_and_counts_the_missing_entries() {
    let cluster = Cluster::single_with_register().await;
    let (officer, stations, old) = (cluster.admin(0).await, stations(), &cluster.nodes()[0].public);
    let [backups, target, keys] = ["backups", "restored", "keys"].map(|name| cluster.folder().join(name));
    let witness = Witness::new(&cluster, "saksi.json");
    write(&officer, &stations[..4], 0).await;
    // Wait for the transparency log, which starts shortly after the cluster is founded. A backup taken earlier would
    // not contain the log.
    checkpoint_of(&cluster, 0, 4).await;
    cluster.rakit_json(&["backup", text(&backups)]).await.expect_code(0);
    write(&officer, &stations[4..7], 0).await;
    totals_of(&cluster, 7).await;
    write_file(&keys, &cluster.public(0, "/log/keys").await.text);
    witness.passes(&["--url", old, "--keys", text(&keys)]).await;

    let port = kit::ports::free(3).unwrap().to_string();
    let made =
        rakit(["restore", text(&backups), "--cluster-dir", text(&target), "--base-port", &port, "--json"])
            .await;
    let nodes = kit::node::parse(&path_of("rakit"), &made.expect_code(0).stdout).unwrap();
    let (_processes, new) = (serve(&nodes).await, &nodes[0].public);
    for path in ["/log/checkpoint", "/log/totals"] {
        wait::signed_note(cluster.http(), &format!("{new}{path}"), nodes.len(), None).await;
    }
    assert_eq!(witness.finds("new-log", &["--url", new]).await["missing"], 3);
    let stranger = Witness::new(&cluster, "lain.json");
    stranger.key().await;
    stranger.finds("signature", &["--url", new, "--keys", text(&keys)]).await;
    let accepted = witness.passes(&["--url", new, "--keys", text(&keys), "--accept-new-log"]).await;
    assert!(accepted["size"] == 4 && has_notice(&accepted, "new-log"), "{accepted}");
    witness.passes(&["--url", new]).await;
    let back = witness.once(&["--url", old, "--accept-new-log"]).await.expect_code(3).json();
    assert_eq!(back["faults"][0]["kind"], "went-back");
}
