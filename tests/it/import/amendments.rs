//! Amending master data during a count.

use kit::command::CommandOutput;
use kit::country::{contests_json, regions_csv};
use kit::form;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::wait;

use super::{HEADER, load, read, row};

const VILLAGES: [(&str, u32); 3] = [("3101011001", 400), ("3101011002", 400), ("3101021001", 201)];
const WITHDRAWN: &str = "3101021001001";
/// A station whose form is held (stored but not counted), because the station's number of registered voters is wrong at
/// first.
const HELD: &str = "3101021001002";

/// Runs `rakit` with `words`, split at spaces, and adds a `--reason`.
async fn amend(cluster: &Cluster, words: &str) -> CommandOutput {
    let words: Vec<&str> = words.split(' ').chain(["--reason", "SK <1>"]).collect();
    cluster.rakit_json(&words).await
}

/// Forms with 100 votes for the first option, for all stations but the last.
fn forms() -> String {
    let codes = VILLAGES
        .iter()
        .flat_map(|(village, count)| (1..=*count).map(move |number| format!("{village}{number:03}")));
    let rows: Vec<String> = codes.take(1_000).map(|code| row(&code, [100, 50, 30], 180, 5)).collect();
    format!("{HEADER}\n{}\n", rows.join("\n"))
}

/// Returns four figures for a region: its number of stations, of reported forms and of held forms, and the votes for
/// the first option.
async fn counted(cluster: &Cluster, region: &str) -> Value {
    let page = read(cluster, &format!("results/ppwp/{region}")).await;
    let progress = &page["progress"];
    let votes = |option: &str| page["totals"]["votes"][option].as_u64().unwrap();
    if region == "0" && votes("100025") > 0 {
        // The trend page is computed from the change feed. Check that it reflects every amendment too.
        let lead = votes("100025") - votes("100026");
        let lead =
            if lead < 1_000 { lead.to_string() } else { format!("{}.{:03}", lead / 1_000, lead % 1_000) };
        cluster.shows(0, "/tren/ppwp/0", &format!("selisih {lead} suara (")).await;
    }
    json!([progress["stations"], progress["reported"], progress["held"], page["totals"]["votes"]["100025"]])
}

async fn correct(cluster: &Cluster, contests: &Value) -> CommandOutput {
    load(cluster, "contests", &contests.to_string(), &["--corrections", "--reason", "salah ketik"]).await
}

async fn prepared_cluster() -> Cluster {
    let cluster = Cluster::empty().await;
    cluster.load(&VILLAGES).await;
    for voters in [300, 20] {
        load(&cluster, "stations", &format!("code,registered\n{HELD},{voters}\n"), &[]).await.expect_code(0);
    }
    let accounts = "username,password,role,scope\nkpps,rahasia-sekali-1,officer,3101011002001\n";
    load(&cluster, "accounts", accounts, &[]).await.expect_code(0);
    cluster.equal_state().await;
    cluster
}

async fn rehearse(cluster: &Cluster) {
    let public = async || {
        let paths = ["results/ppwp/0", "results/ppwp/3101021001", &format!("stations/{HELD}/ppwp")];
        let mut pages = Vec::new();
        for path in paths {
            pages.push(read(cluster, path).await);
        }
        pages
    };
    let before = public().await;
    amend(cluster, "rehearsal begin").await.expect_code(0);
    load(cluster, "tallies", &forms(), &[]).await.expect_code(0);
    assert_eq!(counted(cluster, "0").await, json!([1_001, 1_000, 1, 99_900]));
    assert_eq!(read(cluster, "changes").await["changes"], json!([]));
    cluster.shows(0, "/ppwp/0", "LATIHAN").await;
    let exported = cluster.shows(0, "/api/v1/exports/ppwp/0.csv", ",reported,").await;
    assert_eq!(amend(cluster, "rehearsal end --yes").await.expect_code(0).json()["removed"], 1_000);
    let late = load(cluster, "tallies", &exported, &[]).await.expect_code(2);
    assert!(late.stderr.contains("export of a rehearsal"), "{late:?}");
    assert_eq!(public().await, before);
    assert_eq!(read(cluster, "changes").await["changes"], json!([]));
    assert!(!cluster.shows(0, "/api/v1/exports/ppwp/0.csv", HELD).await.contains(",reported,"));
    wait::until("a page without the rehearsal", async || {
        (!cluster.shows(0, "/ppwp/0", "0 dari 1.001 TPS").await.contains("LATIHAN")).then_some(())
    })
    .await;
}

#[tokio::test]
async fn master_data_can_be_amended_after_forms_are_counted() {
    let cluster = prepared_cluster().await;
    rehearse(&cluster).await;
    load(&cluster, "tallies", &forms(), &[]).await.expect_code(0);
    assert_eq!(counted(&cluster, "0").await, json!([1_001, 1_000, 1, 99_900]));
    amend(&cluster, "rehearsal begin").await.expect_code(5);

    let mut contests = contests_json();
    contests["contests"][0]["options"][0] = json!({"id": "100025", "name": "ANI", "order": 1.0});
    let change =
        json!({"key": "ppwp", "column": "options.100025.name", "stored": "PASANGAN 1", "new": "ANI"});
    assert_eq!(correct(&cluster, &contests).await.expect_code(0).json()["changes"], json!([change]));
    assert!(cluster.shows(0, "/ppwp/0", "Alasan: salah ketik").await.contains(">ANI<"));
    assert_eq!(read(&cluster, "contests").await["contests"][0]["options"][0]["name"], "ANI");

    let merged =
        amend(&cluster, "regions merge 3101011002 --into 3101011001 --yes").await.expect_code(0).json();
    assert_eq!((&merged["stations"], &merged["accounts"]), (&json!(400), &json!(1)));
    assert_eq!(counted(&cluster, "3101011001").await, json!([800, 800, 0, 80_000]));
    assert_eq!(read(&cluster, "results/ppwp/310101").await["children"].as_array().unwrap().len(), 1);
    let history = read(&cluster, "stations/3101011001401/ppwp").await["history"].take();
    assert_eq!((&history[0]["kind"], &history[2]["kind"]), (&json!("report"), &json!("move")));

    amend(&cluster, &format!("stations withdraw {WITHDRAWN}")).await.expect_code(0);
    amend(&cluster, "stations withdraw 3101021001201 --merged-into 3101021001200").await.expect_code(0);
    load(&cluster, "stations", &format!("code,registered\n{HELD},250\n"), &[]).await.expect_code(0);
    let again =
        load(&cluster, "regions", &regions_csv(&VILLAGES), &["--dry-run"]).await.expect_code(0).json();
    assert_eq!((&again["created"], &again["changed"]), (&json!(0), &json!(0)));
    assert_eq!(counted(&cluster, "0").await, json!([999, 999, 0, 99_900]));
    cluster.shows(0, "/ppwp/0", "999 dari 999 TPS").await;
    cluster.shows(0, "/pemilu/hhcw/ppwp.json", "\"total\":999").await;
    assert!(!cluster.shows(0, &format!("/tps/{WITHDRAWN}"), "TPS ini ditarik").await.contains("SK <1>"));
    assert!(!cluster.shows(0, "/api/v1/exports/ppwp/0.csv", HELD).await.contains(WITHDRAWN));

    let admin = cluster.admin(1).await;
    admin
        .put(WITHDRAWN, 0, &form::body(&form::of_votes([1, 2, 3], 0)))
        .await
        .expect_problem(409, "invalid-state");
    let audit =
        admin.get("/api/v1/audit?limit=1000&consistency=linearizable").await.expect_status(200).json();
    let line = audit["records"].as_array().unwrap().iter().find(|line| line["event"] == "contest_amended");
    let details = json!({"options.100025.name.before": "PASANGAN 1", "options.100025.name.after": "ANI", "reason": "salah ketik"});
    assert_eq!(line.unwrap()["details"], details);
    amend(&cluster, &format!("stations restore {WITHDRAWN}")).await.expect_code(0);
    assert_eq!(counted(&cluster, "0").await, json!([1_000, 1_000, 0, 100_000]));
    cluster.equal_state().await;
}

#[tokio::test]
async fn districts_and_contests_can_be_amended_after_forms_arrive() {
    let cluster = Cluster::single_with_register().await;
    let table = format!("{HEADER}\n{}\n", row("3101011002007", [100, 50, 30], 180, 5));
    load(&cluster, "tallies", &table, &[]).await.expect_code(0);
    let taken = amend(&cluster, "regions merge 310101 --into 310102 --yes").await.expect_code(1);
    assert!(taken.stderr.contains("3101021001"), "{}", taken.stderr);
    for stations in [80, 0] {
        assert_eq!(
            amend(&cluster, "regions move 310101 --to 320209 --yes").await.expect_code(0).json()["stations"],
            stations
        );
    }
    assert_eq!(counted(&cluster, "3202091002").await, json!([40, 1, 0, 100]));
    assert_eq!(counted(&cluster, "31").await, json!([40, 0, 0, 0]));
    amend(&cluster, "regions move 320209 --to 310101 --yes").await.expect_code(0);
    assert_eq!(read(&cluster, "stations/3101011002007/ppwp").await["state"], "reported");

    let mut contests = contests_json();
    contests["contests"][0]["options"].as_array_mut().unwrap().pop();
    assert!(correct(&cluster, &contests).await.expect_code(5).stderr.contains("100027"));
    contests["contests"][0]["id"] = json!("ppwp-2");
    let replace = format!("contests replace ppwp {}", cluster.write("new.json", &contests.to_string()));
    amend(&cluster, &replace).await.expect_code(2);
    amend(&cluster, &format!("{replace} --set-forms-aside")).await.expect_code(0);
    let listed = read(&cluster, "contests").await["contests"].take();
    assert_eq!((listed.as_array().unwrap().len(), &listed[0]["id"]), (1, &json!("ppwp-2")));
    assert_eq!(counted(&cluster, "0").await, json!([240, 1, 0, 100]));
    assert!(cluster.shows(0, "/ppwp/0", "sudah ditutup").await.contains("/ppwp-2/0"));
    assert_eq!(
        read(&cluster, "amendments/contests/ppwp").await["amendments"][0]["changes"][0]["after"],
        "retired"
    );
}
