//! A file is understood, or nothing is stored. `node/import/tests/feeds` has the same cases in detail, without a cluster.

use serde_json::{Value, json};
use tests::cluster::Cluster;

use super::{load, read};

const OWN: &str = "kode_tps,suara_p1,suara_p2,suara_p3";
const WIDE: &str = "[columns]\nsuara_p1 = 'A'\nsuara_p2 = 'B'\nsuara_p3 = 'C'\n";
const LONG: &str = "[rows]\nkey = 'calon'\ncount = 'suara'\nabsent_is_zero = true\n\
    [columns]\nsuara_p1 = '1'\nsuara_p2 = '2'\nsuara_p3 = '3'\n";

async fn votes(cluster: &Cluster) -> Value {
    let results = read(cluster, "results/ppwp/0").await;
    json!(["100025", "100026", "100027"].map(|id| &results["totals"]["votes"][id]))
}

#[tokio::test]
async fn file_that_is_not_understood_stores_nothing_even_with_partial() {
    let cluster = Cluster::single_with_register().await;
    let (wide, long) = (cluster.write("wide.toml", WIDE), cluster.write("long.toml", LONG));
    let second = |header: &str| format!("{OWN}\n3101011001001,100,20,5\n{header}\n3101011001002,20,100,5\n");
    let export = |marks: &str| format!("kode_tps,A,B,C,state,contest,demo\n3101011001001,100,20,5,{marks}\n");
    let form = json!({"votes": {"100025": 10, "100026": 5, "100027": 1}});
    let demo = json!({"as_of": {"demo": "DEMO."}, "stations": [{"station": "3101011001001", "form": form}]});
    for (text, flags, words) in [
        (second("TPS,02,01,03"), &[][..], "line 3"),
        (second("Total per TPS,Budi,Ani,Cici"), &[], "line 3"),
        (second("Jumlah,2,1,3"), &[], "line 3"),
        (format!("{OWN},Kotak kosong\n3101011001001,100,20,5,9\n"), &[], "Kotak kosong"),
        (
            "kode_tps,calon,suara\n3101011001001,1,30\n,2,150\n,3,20\n".to_owned(),
            &["--columns", &long],
            "merged",
        ),
        (export("reported,pkwkp-31,"), &["--columns", &wide], "--allow other-contest"),
        (export("reported,ppwp,DEMO."), &["--columns", &wide], "--allow demo"),
        (demo.to_string(), &[], "--allow demo"),
    ] {
        let refused =
            load(&cluster, "tallies", &text, &[flags, &["--partial"]].concat()).await.expect_code(2);
        assert!(refused.stderr.contains(words), "{refused:?}");
    }
    assert_eq!(votes(&cluster).await, json!([0, 0, 0]));
    load(&cluster, "tallies", &demo.to_string(), &["--allow", "demo"]).await.expect_code(0);
    assert_eq!(votes(&cluster).await, json!([10, 5, 1]));
}

#[tokio::test]
async fn station_is_stored_from_all_of_its_rows_or_none() {
    let cluster = Cluster::single_with_register().await;
    let repeated = format!("{OWN},psu\n3101011001001,100,50,20,\n3101011001001,60,80,10,PSU\n");
    load(&cluster, "tallies", &repeated, &["--partial"]).await.expect_code(1);
    assert_eq!(votes(&cluster).await, json!([0, 0, 0]));
    let by_candidate = "kode_tps,calon,suara\n3101011001001,1,30\n3101011001002,1,30\n3101011001001,2,150\n3101011001002,2,150\n";
    load(&cluster, "tallies", by_candidate, &["--columns", &cluster.write("long.toml", LONG)])
        .await
        .expect_code(0);
    assert_eq!(votes(&cluster).await, json!([60, 300, 0]));
    // Station 903 does not exist. Its row may be the one that station 3 lacks, but station 4 has such a row.
    let mistyped = "kode_tps,calon,suara\n3101011001003,1,7\n3101011001903,2,7\n3101011001004,2,9\n";
    let flags = ["--columns", &cluster.write("long.toml", LONG)];
    assert_eq!(load(&cluster, "tallies", mistyped, &flags).await.expect_code(1).json()["refused"], 2);
    assert_eq!(votes(&cluster).await, json!([60, 309, 0]));
}

#[tokio::test]
async fn places_are_found_by_their_names_in_the_register() {
    let cluster = Cluster::single_with_register().await;
    let names = "kode,nama\n310101,Seribu Selatan\n3101011002,Pulau Tidung\n3201011001,Pulau Tidung\n";
    load(&cluster, "regions", names, &[]).await.expect_code(0);
    let text = "Kecamatan;Desa;TPS;suara_p1;suara_p2;suara_p3\nSERIBU SELATAN;PULAU TIDUNG;TPS 07;100;20;5\n";
    let mapping =
        |village: &str| cluster.write("places.toml", &format!("station = 'TPS'\nvillage = {village}\n"));
    let refused = load(&cluster, "tallies", text, &["--columns", &mapping("'Desa'")]).await.expect_code(1);
    assert!(refused.stderr.contains("3101011002, 3201011001"), "{refused:?}");
    load(&cluster, "tallies", text, &["--columns", &mapping("['Kecamatan', 'Desa']")]).await.expect_code(0);
    assert_eq!(read(&cluster, "stations/3101011002007/ppwp").await["form"]["votes"]["100025"], 100);
    let coded = format!("{OWN},desa\n3101011001001,100,20,5,Pulau Tidung\n");
    let refused = load(&cluster, "tallies", &coded, &["--partial"]).await.expect_code(2);
    assert!(refused.stderr.contains("has the code 3101011002, not 3101011001"), "{refused:?}");
}

#[tokio::test]
async fn second_header_stops_master_data_even_with_partial() {
    let cluster = Cluster::single_with_register().await;
    for (verb, text) in [
        ("regions", "kode,nama,tps_maks,rt\n3101011003,A,4,9\nDesa,Sebutan,Rukun,Bilik\n3101011004,B,9,4\n"),
        (
            "stations",
            "code,registered,rt\n3101011001041,200,9\nTotal per TPS,Rukun,Pemilih\n3101011001042,9,200\n",
        ),
        (
            "accounts",
            "username,password,role,scope\nani,rahasia-sekali-1,officer,31\nsandi,pengguna,tugas,wilayah\n\
             rahasia-sekali-2,budi-petugas-dki,officer,31\n",
        ),
    ] {
        let refused = load(&cluster, verb, text, &["--partial"]).await.expect_code(2);
        assert!(refused.stderr.contains("line 3") && refused.stderr.contains("another table"), "{refused:?}");
    }
    assert_eq!(read(&cluster, "regions/0").await["stations"], 240);
    let wrong_scope = "username,password,role,scope\nani,rahasia-sekali-1,officer,semua\n";
    let refused = load(&cluster, "accounts", wrong_scope, &[]).await.expect_code(2);
    assert!(refused.stderr.contains("column scope"), "{refused:?}");
}

#[tokio::test]
async fn voter_list_of_zero_is_not_part_of_the_turnout() {
    let cluster = Cluster::single_with_register().await;
    let voters = ["dpt", "dptb", "dpk", "total"]
        .map(|row| format!("pengguna_{row}_l,pengguna_{row}_p,pengguna_{row}_j"));
    let row = |station: u32, list: &str| {
        format!("310101100100{station},120,60,15,{list},100,100,200,0,0,0,0,0,0,100,100,200")
    };
    let header =
        format!("kode_tps,votes.100025,votes.100026,votes.100027,dpt_l,dpt_p,dpt_j,{}", voters.join(","));
    let text = [header, row(1, "125,125,250"), row(2, "0,0,0")].join("\n");
    load(&cluster, "tallies", &text, &[]).await.expect_code(0);
    let turnout = read(&cluster, "results/ppwp/0").await["shares"]["turnout"].take();
    assert_eq!(turnout, json!({"part": 200, "whole": 250, "forms": 1}));
    assert_eq!(read(&cluster, "stations/3101011001002/ppwp").await["form"]["registered"], Value::Null);
}
