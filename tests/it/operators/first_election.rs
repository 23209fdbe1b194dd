//! `rakit init --domain` and `rakit setup`: from two files to a rehearsal with printed cards.

use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt as _;

use serde_json::{Value, json};
use tests::files::project;
use tests::program::write_file;
use tokio::process::Child;

use super::Workplace;

pub(super) const PAIRS: &str =
    "nomor_urut;calon;wakil\n1;Ani Cendana;Budi Damar\n2;Citra Gaharu;Dedi Kenari\n";
pub(super) const STATIONS: &str = "kelurahan,tps,dpt\nGanting,1,412\nPasar Usang,1,505\n";
const SETUP: &str = "setup --region 1374 --candidates calon.csv --stations tps.csv --poll-day 2099-11-27";

/// The flags of a node that has a public name, but leaves its ports to a proxy.
pub(super) const NAMED: &str =
    " --set tls.common_url=https://hasil.example --set listeners.public.url=https://hasil.example";

/// A node from `rakit init` without a password, started with these flags and without `--config`.
pub(super) async fn started(flags: &str) -> (Workplace, Child) {
    let place = Workplace::empty(1);
    let said = place.ok(&format!("init --cluster-dir c --base-port {} --nodes 1", place.port)).await;
    assert!(said.contains("the password of admin is in c/admin.password"), "{said}");
    assert_eq!(fs::metadata(place.path("c/admin.password")).unwrap().permissions().mode() & 0o077, 0);
    let node = place
        .command(&format!("serve{flags}"))
        .stderr(File::create(place.path("log")).unwrap())
        .spawn()
        .unwrap();
    place.logged("cluster founded").await;
    write_file(&place.path("calon.csv"), PAIRS);
    write_file(&place.path("tps.csv"), STATIONS);
    (place, node)
}

async fn set_up(place: &Workplace, more: &str) -> Value {
    place.rakit(format!("{SETUP} --json {more}").trim_end()).await.expect_code(0).json()
}

/// The contests, the provinces and the rehearsal that the node has.
async fn stored(place: &Workplace) -> Value {
    let read = async |path: &str| {
        let url = format!("http://127.0.0.1:{}/api/v1/{path}?consistency=linearizable", place.port);
        let http = tests::client::trusting(&fs::read(place.path("c/ca/ca.pem")).unwrap());
        tests::client::send(http.get(url)).await.unwrap().json()
    };
    let count = |list: &Value| list.as_array().map_or(0, Vec::len);
    let contests = count(&read("catalog/0").await["contests"]);
    let provinces = count(&read("regions/0").await["children"]);
    json!([contests, provinces, read("status").await["rehearsal"].is_u64()])
}

#[tokio::test]
async fn setup_finishes_an_interrupted_run_and_then_changes_nothing() {
    let (place, _node) = started(NAMED).await;
    // A file in the place of the cards' directory stops the command at its last step.
    write_file(&place.path("kartu"), "");
    place.rakit(SETUP).await.expect_code(1);
    assert_eq!(stored(&place).await, json!([1, 1, true]));
    fs::remove_file(place.path("kartu")).unwrap();
    let first = set_up(&place, "").await;
    assert_eq!(first["name"], "Wali Kota dan Wakil Wali Kota Padang Panjang");
    assert_eq!(first["url"], "https://hasil.example");
    assert_eq!([&first["voters"], &first["accounts"], &first["cards"], &first["created"]], [917, 11, 11, 11]);
    let codes = || fs::read_to_string(place.path("kartu/kode.csv")).unwrap();
    let printed = codes();

    // The command does not take back what an admin has changed.
    write_file(&place.path("akun.csv"), "akun,peran,lingkup\npemeriksa2-137401,petugas,137401\n");
    place.ok("import accounts akun.csv --codes kartu").await;
    let again = set_up(&place, "").await;
    assert_eq!(json!([again["created"], again["changed"], again["rehearsal"]]), json!([0, 0, true]));
    assert_eq!(codes(), printed);

    write_file(&place.path("tps.csv"), &format!("{STATIONS}Ganting,2,398\n"));
    assert_eq!(set_up(&place, "").await["created"], 2, "the station and its account");
    assert!(printed.lines().all(|line| codes().contains(line)));
    write_file(&place.path("tps.csv"), STATIONS);
    assert!(set_up(&place, "").await["notes"].to_string().contains("rakit stations withdraw"));
}

#[tokio::test]
async fn setup_stores_nothing_if_a_file_or_the_address_is_wrong() {
    let (place, _node) = started("").await;
    for (flags, cure) in [("", "--domain"), (" --url https://127.0.0.1:8081", "127.0.0.1")] {
        let refused = place.rakit(&format!("{SETUP}{flags}")).await.expect_code(5);
        assert!(refused.stderr.contains(cure), "{refused:?}");
    }
    let address = "--url https://hasil.example";
    write_file(&place.path("calon.csv"), &format!("{PAIRS}2;Eka;Fajar\n"));
    write_file(&place.path("tps.csv"), &format!("{STATIONS}Gantng,2,398\n"));
    let refused = place.rakit(&format!("{SETUP} {address}")).await.expect_code(2);
    for fault in ["calon.csv: line 4", "tps.csv: line 4", "Ganting (1374011001)"] {
        assert!(refused.stderr.contains(fault), "{fault}: {refused:?}");
    }
    assert_eq!(stored(&place).await, json!([0, 0, false]));
    assert!(!place.path("kartu").exists());

    // A changed ballot needs a reason. Without one, the new station is not stored either.
    write_file(&place.path("calon.csv"), PAIRS);
    write_file(&place.path("tps.csv"), STATIONS);
    set_up(&place, address).await;
    write_file(&place.path("calon.csv"), &PAIRS.replace("Kenari", "Kenari Putra"));
    write_file(&place.path("tps.csv"), &format!("{STATIONS}Ganting,2,398\n"));
    let refused = place.rakit(&format!("{SETUP} {address}")).await.expect_code(1);
    assert!(refused.stderr.contains("--corrections"), "{refused:?}");
    let corrected = set_up(&place, &format!("{address} --corrections --reason SK")).await;
    assert_eq!([&corrected["created"], &corrected["changed"]], [2, 1]);
}

#[tokio::test]
async fn dry_run_of_setup_shows_the_files_without_a_cluster() {
    let place = Workplace::empty(1);
    write_file(&place.path("calon.csv"), PAIRS);
    write_file(&place.path("tps.csv"), "Lurah,TPS,DPT\nGanting,1,412\n,2,398\nJumlah,2,810\n");
    write_file(&place.path("kolom.toml"), "[columns]\ndesa = 'Lurah'\n");
    let command = format!("{SETUP} --dry-run --columns kolom.toml");
    let shown = place.rakit(&command).await.expect_code(0);
    for words in [
        "2  Citra Gaharu - Dedi Kenari",
        "desa_kelurahan = \"Lurah\"",
        "not covered (1): Padang Panjang Barat",
    ] {
        assert!(shown.stdout.contains(words), "{words}: {shown:?}");
    }
    assert!(shown.stderr.contains("skipped as sums: line 4"), "{shown:?}");
    let answer = place.rakit(&format!("{command} --json")).await.expect_code(0).json();
    let district = json!({"code": "137401", "name": "Padang Panjang Timur", "villages": 1, "stations": 2, "voters": 810});
    assert_eq!(answer["preview"]["districts"], json!([district]));
    assert!(!place.path("kartu").exists());
}

#[tokio::test]
async fn setup_warns_of_a_private_address_and_of_lost_codes() {
    let (place, _node) = started("").await;
    let first = set_up(&place, "--url https://192.168.1.5").await;
    assert!(first["notes"].to_string().contains("only the local network"), "{first}");
    fs::remove_dir_all(place.path("kartu")).unwrap();
    let again = set_up(&place, "--url https://hasil.example").await;
    assert_eq!([&first["cards"], &again["cards"]], [11, 0]);
    assert!(again["notes"].to_string().contains("rakit accounts reset"), "{again}");
}

#[tokio::test]
async fn init_and_serve_say_what_they_need() {
    let place = Workplace::init(3).await;
    let several = place.rakit("serve").await.expect_code(2);
    assert!(several.stderr.contains("node-3/rakit.toml"), "{several:?}");
    let silent = place.rakit("init --config c/node-1/rakit.toml").await.expect_code(2);
    assert!(silent.stderr.contains("--admin-password-file"), "{silent:?}");
    for domain in ["localhost", "10.0.0.1", "hasil.example:8443", "hasil.example/entri", "a_b.example"] {
        place.rakit(&format!("init --cluster-dir d --domain {domain}")).await.expect_code(2);
    }
}

#[tokio::test]
async fn init_with_a_name_opens_only_its_ports_and_the_peers_and_needs_no_tunnel() {
    let place = Workplace::empty(1);
    let said =
        place.ok("init --cluster-dir c --domain Hasil.Example --host n1 --host n2 --host 10.0.0.3").await;
    assert!(said.contains("rakit-deploy c rakit_") && !said.contains("ssh"), "{said}");
    let settings: toml::Table =
        fs::read_to_string(place.path("c/node-2/rakit.toml")).unwrap().parse().unwrap();
    let address = |listener: &str| settings["listeners"][listener]["address"].as_str().unwrap().to_owned();
    assert_eq!(["https", "http", "peer"].map(address), ["0.0.0.0:443", "0.0.0.0:80", "0.0.0.0:8082"]);
    assert_eq!(
        ["public", "officer", "ops"].map(address),
        ["127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8083"]
    );
    let context: Value = serde_json::from_slice(&fs::read(place.path("c/context.json")).unwrap()).unwrap();
    let expected =
        json!({"id": 2, "public": "https://n2", "officer": "https://n2", "ops": "https://n2:8082"});
    assert_eq!((&context["nodes"][1], &context["key"]), (&expected, &json!("operator/operator-key.pem")));
    assert_eq!(
        fs::metadata(place.path("c/operator/operator-key.pem")).unwrap().permissions().mode() & 0o077,
        0
    );
    place.ok("init --cluster-dir local --domain hasil.example --host 127.0.0.1").await;
    let local = fs::read_to_string(place.path("local/node-1/rakit.toml")).unwrap();
    assert!(local.contains("0.0.0.0:443") && local.contains("127.0.0.1:8082"), "{local}");
    for flags in ["--host hasil.example", "--host n1 --acme-directory http://127.0.0.1/directory"] {
        place.rakit(&format!("init --cluster-dir d --domain hasil.example {flags}")).await.expect_code(2);
        assert!(!place.path("d").exists());
    }
}

#[test]
fn both_languages_of_the_page_have_the_same_blocks() {
    let blocks = |name: &str| -> Vec<String> {
        let page = fs::read_to_string(project(&format!("docs/start/{name}.md"))).unwrap();
        page.split("```").skip(1).step_by(2).map(str::to_owned).collect()
    };
    assert!(!blocks("first-election").is_empty());
    assert_eq!(blocks("first-election"), blocks("pemilihan-pertama"));
    assert_eq!(blocks("next-election"), blocks("pemilihan-berikutnya"));
}
