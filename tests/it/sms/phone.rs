//! The officer's side of SMS: the entry app on a phone without internet access, and the printed sheet of codes.

use kit::clamd::Clamd;
use kit::country::{VILLAGES, stations};
use serde_json::{Value, json};
use tests::browser;
use tests::cluster::Cluster;
use tests::program::run;
use tests::sms::{self, Gateway, Modem, NUMBER};
use tokio::process::Command;

const NUMBERS: [&str; 2] = [NUMBER, "+628570000002"];

async fn cluster(mut environment: Vec<(String, String)>) -> Cluster {
    environment.push(("RAKIT_SMS_NUMBERS".to_owned(), NUMBERS.join(",")));
    Cluster::with_country(1, environment).await
}

async fn define(cluster: &Cluster, accounts: &[Value]) {
    let body = json!({"accounts": accounts});
    cluster.admin(0).await.post("/api/v1/master/accounts", &body).await.expect_status(200);
}

#[tokio::test]
#[ignore = "needs a browser, clamd and Gammu"]
async fn entry_app_fetches_the_receipt_of_an_sms_form_when_back_online() {
    let scanner = Clamd::start().await.unwrap();
    let cluster = cluster(vec![scanner.setting()]).await;
    sms::add_gateway_account(&cluster).await;
    let village = VILLAGES[0].0;
    let [officer, auditor] = [("kpps", "officer"), ("pengawas", "auditor")].map(
        |(name, role)| json!({"username": name, "password": "kata sandi uji", "role": role, "scope": village}),
    );
    define(&cluster, &[officer.clone(), auditor.clone()]).await;
    let mut modem = Modem::start(cluster.folder());
    let _gateway = Gateway::start(&cluster, &modem.flags()).await;
    let node = &cluster.nodes()[0];
    let settings = json!({
        "officers": [node.officer], "public": [node.public], "authority": cluster.authority_path(),
        "officer": officer, "auditor": auditor, "stations": stations()[..3], "numbers": NUMBERS,
        "typed": sms::officer(&cluster, "pps", village).await.sms_code,
    });
    let deliver = async |line: &Value| {
        let (sender, texts) = line["from"].as_str().zip(line["sms"].as_array())?;
        for text in texts {
            modem.deliver(sender, text.as_str()?);
        }
        Some(json!({"answer": modem.answers(sender, 1).await[0]}))
    };
    browser::play_with("sms", &settings, deliver).await;
}

#[tokio::test]
#[ignore = "needs Poppler"]
async fn account_reimport_adds_sms_codes_to_the_printed_sheets() {
    let mut cluster = Cluster::single_with_register().await;
    // Create more accounts than fit on one page of the account list. Their names (`m0`, `m1`, ...) sort between the
    // usernames that are imported below.
    let other = |number| json!({"username": format!("m{number}"), "code_digest": "ab".repeat(32), "role": "officer", "scope": "32"});
    define(&cluster, &(0..1_100).map(other).collect::<Vec<_>>()).await;
    let (station, village) = (&stations()[0], VILLAGES[0].0);
    let codes = cluster.folder().join("kode");
    let rows = format!("z,officer,{village}\nkpps,officer,{station}\npembaca,reviewer,{village}");
    let table = cluster.write("akun.csv", &format!("username,role,scope\n{rows}\n"));
    let sheet = async |cluster: &Cluster| {
        cluster
            .rakit(&["import", "accounts", &table, "--codes", codes.to_str().unwrap()])
            .await
            .expect_code(0);
        let text = run(Command::new("pdftotext").arg(codes.join("kode-310101.pdf")).arg("-")).await.stdout;
        (text.replace([' ', '\n'], ""), std::fs::read_to_string(codes.join("kode.csv")).unwrap())
    };
    let add = async |cluster: &Cluster, name: &str| {
        let arguments = ["accounts", "add", name, "--role", "officer", "--scope", station];
        cluster.rakit_json(&arguments).await.expect_code(0).json()
    };
    let (before, list) = sheet(&cluster).await;
    assert!(!before.contains("SMS") && add(&cluster, "lama").await.get("sms_code").is_none(), "{before}");
    cluster.restart_with(0, ("RAKIT_SMS_NUMBERS".to_owned(), NUMBERS.join(","))).await;
    let (after, same_list) = sheet(&cluster).await;
    assert_eq!((after.matches("Tanpainternet").count(), &same_list), (2, &list), "{after}");
    assert!(
        NUMBERS.iter().all(|number| after.contains(number)) && after.contains("TPS(nomorTPS)"),
        "{after}"
    );
    let admin = cluster.admin(0).await;
    for (name, code) in
        list.lines().filter_map(|line| line.split_once(',')).filter(|(name, _)| ["kpps", "z"].contains(name))
    {
        let account = admin.get(&format!("/api/v1/accounts?q={name}")).await.json();
        let number = account["accounts"][0]["number"].as_u64().unwrap();
        assert!(after.contains(&sms::printed_code(number, name, code)), "{name}: {after}");
    }
    let new = add(&cluster, "baru").await;
    let code =
        sms::printed_code(new["account"]["number"].as_u64().unwrap(), "baru", new["code"].as_str().unwrap());
    assert_eq!(new["sms_code"].as_str().unwrap().replace(' ', ""), code);
}
