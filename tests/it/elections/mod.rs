//! A general election on a real cluster, loaded from the example tables of `docs/contests`.

mod decisions;
mod loading;
mod reading;
mod sirekap;

use std::fmt::Write as _;

use kit::clamd::Clamd;
use kit::command::CommandOutput;
use kit::form;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::program::{rakit, write_file};
use tests::{browser, register, releases};

/// Villages and their station counts. The first village has five ballots.
const VILLAGES: [(&str, u32); 3] = [("3273021001", 3), ("3277011001", 1), ("3201011001", 2)];
const BANDUNG: &str = "3273021001001";
const BOGOR: &str = "3201011001001";

fn example(name: &str) -> String {
    releases::folder().join("../docs/contests").join(name).display().to_string()
}

fn file(cluster: &Cluster, name: &str, text: &str) -> String {
    let path = cluster.folder().join(name);
    write_file(&path, text);
    path.display().to_string()
}

async fn command(cluster: &Cluster, words: &[&str]) -> CommandOutput {
    rakit(words.iter().copied().chain(["--json", "--cluster", cluster.file_path().to_str().unwrap()])).await
}

async fn load(cluster: &Cluster, candidates: &str, parties: &str) {
    register::load(cluster.folder(), &cluster.file_path(), &VILLAGES).await;
    let words =
        ["import", "candidates", candidates, "--constituencies", &example("dapil.csv"), "--parties", parties];
    assert_eq!(command(cluster, &words).await.expect_code(0).json()["created"], 5);
    cluster.equal_state().await;
}

/// Reports a form, and returns the status of its item.
pub(crate) async fn report(cluster: &Cluster, contest: &str, station: &str, votes: Value) -> Value {
    let valid: u64 = votes.as_object().unwrap().values().map(|count| count.as_u64().unwrap()).sum();
    let mut form = form::of_votes([u32::try_from(valid).unwrap(), 0, 0], 2);
    form["votes"] = votes;
    let item = json!({"key": uuid::Uuid::new_v4().to_string(), "contest": contest, "station": station, "if_revision": 0, "form": form});
    let answer = cluster.admin(0).await.post("/api/v1/batches", &json!({"items": [item]})).await;
    answer.expect_status(200).json()["results"][0]["status"].clone()
}

/// A cluster in which parties 1, 2 and 3 have 230, 155 and 15 votes for the DPR. Party 3 is just below the 4 %
/// threshold.
pub(crate) async fn counted() -> Cluster {
    counted_on(Cluster::empty().await).await
}

pub(crate) async fn counted_on(cluster: Cluster) -> Cluster {
    load(&cluster, &example("calon.csv"), &example("partai.csv")).await;
    assert_eq!(
        report(&cluster, "pdpr-3201", BANDUNG, json!({"1": 20, "1-1": 100, "2": 30, "2-1": 50, "3": 0}))
            .await,
        201
    );
    assert_eq!(
        report(
            &cluster,
            "pdpr-3205",
            BOGOR,
            json!({"1": 10, "1-1": 60, "1-2": 40, "2": 75, "3": 5, "3-1": 10})
        )
        .await,
        201
    );
    assert_eq!(report(&cluster, "pdpd-32", BANDUNG, json!({"1": 120, "2": 80})).await, 201);
    cluster.equal_state().await;
    cluster
}

#[tokio::test]
async fn five_ballots_can_be_entered_and_read_in_a_browser() {
    let scanner = Clamd::start().await.unwrap();
    let environment = vec![scanner.setting()];
    let cluster = Cluster::with_settings(&std::env::temp_dir(), 3, environment).await;
    let mut list = "kode_dapil,partai,nomor_urut,nama\n32,,1,Fajar Lontar\n".to_owned();
    for code in [3201, 3205, 320_001, 327_301] {
        for (party, number) in
            (1..=17).chain([24]).flat_map(|party| (1..=8).map(move |number| (party, number)))
        {
            writeln!(list, "{code},{party},{number},Calon {code} {party}x{number}").unwrap();
        }
    }
    load(&cluster, &file(&cluster, "calon.csv", &list), &example("../../node/assets/parties.csv")).await;
    let accounts = file(
        &cluster,
        "akun.csv",
        &format!(
            "username,password,role,scope\nkpps,sandi-bandung-24,officer,{BANDUNG}\nprovinsi,sandi-bandung-24,officer,32\n"
        ),
    );
    command(&cluster, &["import", "accounts", &accounts]).await.expect_code(0);
    command(&cluster, &["import", "seats", &example("dapil.csv")]).await.expect_code(0);
    let settings = json!({
        "officers": cluster.nodes().iter().map(|node| &node.officer).collect::<Vec<_>>(),
        "public": cluster.nodes().iter().map(|node| &node.public).collect::<Vec<_>>(),
        "authority": cluster.authority_path(), "stations": [BANDUNG, BOGOR],
        "officer": {"username": "kpps", "password": "sandi-bandung-24"},
    });
    browser::play(cluster, "elections", &settings).await;
}
