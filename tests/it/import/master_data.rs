//! Tests the import of region, station and account tables.

use kit::country::{VILLAGES, regions_csv};
use serde_json::json;
use tests::cluster::Cluster;
use tests::program::{rakit, write_file};

use super::{load, read};

#[tokio::test]
async fn import_leaves_omitted_fields_unchanged() {
    let cluster = Cluster::single_with_register().await;
    let station = async || {
        let page = read(&cluster, "regions/3101011001").await;
        json!([page["children"][0]["name"], page["children"][0]["registered"]])
    };
    load(&cluster, "stations", "Kode TPS|Nama|DPT\n31.01.01.1001.001|Balai|250\n", &[]).await.expect_code(0);
    let again = load(&cluster, "regions", &regions_csv(&VILLAGES), &[]).await.expect_code(0).json();
    assert_eq!(
        (&again["created"], &again["changed"], station().await),
        (&json!(0), &json!(0), json!(["Balai", 250]))
    );
    let text = "code,name,registered\n3101011001001,,260\n";
    let preview = load(&cluster, "stations", text, &["--dry-run"]).await.expect_code(0).json();
    assert_eq!(
        preview["changes"],
        json!([{ "key": "3101011001001", "column": "registered", "stored": "250", "new": "260" }])
    );
    assert_eq!(station().await, json!(["Balai", 250]));
    load(&cluster, "stations", text, &[]).await.expect_code(0);
    assert_eq!(station().await, json!(["Balai", 260]));
}

#[tokio::test]
async fn invalid_row_rejects_the_whole_file() {
    let cluster = Cluster::single_with_register().await;
    let before = read(&cluster, "regions/0").await["children"].take();
    for (verb, text) in [
        ("regions", "kode,nama,tps_maks\n33,JATENG,\n3101011003,PULAU UNTUNG, JAWA,901\n"),
        ("regions", "kode,nama,tps_maks\n33,JATENG,\n3401011001,TANPA INDUK,4\n"),
        ("stations", "code,registered\n3101011001041,200\n3101011001042,0\n"),
        (
            "accounts",
            "username,password,role,scope\nani,rahasia-sekali-1,officer,31\nbudi,rahasia-sekali-2,bos,31\n",
        ),
    ] {
        let summary = load(&cluster, verb, text, &[]).await.expect_code(2).json();
        assert_eq!(
            (&summary["refused"], &summary["rejects"][0]["line"]),
            (&json!(1), &json!(3)),
            "{summary}"
        );
    }
    assert_eq!(read(&cluster, "regions/0").await["children"], before);
    let accounts = cluster.admin(0).await.get("/api/v1/accounts").await.expect_status(200).json();
    assert_eq!(accounts["accounts"].as_array().map(Vec::len), Some(1), "{accounts}");
}

#[tokio::test]
async fn password_file_may_start_with_a_byte_order_mark() {
    let cluster = Cluster::single_with_register().await;
    let account = |name: &str, password: &str| json!({ "username": name, "password": password, "role": "super_admin", "scope": "0" });
    let accounts =
        json!({ "accounts": [account("baru", "rahasia-sekali"), account("lama", "\u{feff}rahasia-sekali")] });
    cluster.admin(0).await.post("/api/v1/master/accounts", &accounts).await.expect_status(200);
    let (password, table) = (cluster.folder().join("sandi.txt"), cluster.folder().join("regions.csv"));
    write_file(&password, "\u{feff}rahasia-sekali\r\n");
    let [password, table, ca] =
        [&password, &table, cluster.authority_path()].map(|path| path.to_str().unwrap());
    for name in ["baru", "lama"] {
        let connection = [
            "--endpoint",
            &cluster.nodes()[0].officer,
            "--ca",
            ca,
            "--username",
            name,
            "--password-file",
            password,
        ];
        rakit(["import", "regions", table].into_iter().chain(connection)).await.expect_code(0);
    }
}
