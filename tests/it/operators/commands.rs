//! Tests how `rakit` commands find the cluster and authenticate, and how they list and prune backups.

use kit::country::{VILLAGES, regions_csv};
use serde_json::Value;
use tests::program::{run, write_file};
use tests::wait;

use super::Workplace;

async fn json(place: &Workplace, line: &str) -> Value {
    serde_json::from_str(&place.ok(&format!("--json {line}")).await).unwrap()
}

#[tokio::test]
async fn commands_need_no_connection_options_after_init() {
    let place = Workplace::init(1).await;
    let silent = place.rakit("health").await.expect_code(4).stderr;
    assert!(silent.contains(&format!("http://127.0.0.1:{}", place.port + 3)), "{silent}");
    assert!(!silent.contains("using the cluster"), "{silent}");
    let _node = place.serve("").await;
    wait::until("health", async || (place.rakit("endpoint health").await.code == 0).then_some(())).await;
    assert_eq!(
        json(&place, "member list").await["nodes"][0]["peer_address"],
        format!("127.0.0.1:{}", place.port + 2)
    );
    place.ok("backup b").await;
    write_file(&place.path("regions.csv"), &regions_csv(&VILLAGES));
    assert_eq!(json(&place, "import regions regions.csv").await["stations"], 240);
    for (name, value) in [
        ("RAKIT_CLUSTER", "c/context.json".to_owned()),
        ("RAKIT_OPS", format!("http://127.0.0.1:{}", place.port + 3)),
    ] {
        run(place.command("node list").env_remove("HOME").env(name, value)).await.expect_code(0);
    }

    assert_eq!(json(&place, "log --level info,api=debug --format json").await["nodes"][0]["format"], "json");
    let line: Value = serde_json::from_str(&place.logged("the log settings are changed").await).unwrap();
    assert_eq!(line["fields"]["filter"], "info,api=debug");
    place.rakit("log --filter api=loud").await.expect_code(2);

    // Keep the node busy during the profile: each command signs in, so the node hashes a password.
    let work = async {
        loop {
            place.ok("accounts list").await;
        }
    };
    tokio::select! {
        _ = place.ok("debug profile --seconds 2 --out stacks") => {}
        () = work => {}
    }
    assert!(std::fs::read_to_string(place.path("stacks")).unwrap().contains("argon2"));
}

#[tokio::test]
async fn backups_are_listed_and_pruned() {
    let place = Workplace::init(1).await;
    write_file(&place.path("regions.csv"), &regions_csv(&VILLAGES));
    let _node = place.serve("").await;
    let first = json(&place, "backup b").await["backup"].clone();
    place.ok("import regions regions.csv").await;
    let second = json(&place, "snapshot save b --photos c/node-1/data").await["backup"].clone();
    assert_eq!(
        json(&place, "backup prune b --keep 1 --dry-run").await["removed"],
        serde_json::json!([first])
    );
    assert_eq!(json(&place, "backup list b").await["backups"][0]["backup"], first);
    assert!(json(&place, "backup prune b --keep 1").await["freed_bytes"].as_u64().unwrap() > 0);
    assert_eq!(json(&place, "backup list b").await["backups"].as_array().unwrap().len(), 1);
    assert_eq!(json(&place, "backup verify b").await["backup"], second);
    place.rakit("backup prune b --keep 0").await.expect_code(2);
    place.rakit("backup prune nowhere --keep 1").await.expect_code(5);
    assert!(!place.path("nowhere").exists());
}

#[tokio::test]
async fn remote_operator_is_limited_to_the_role_in_the_certificate() {
    let place = Workplace::init(1).await;
    let url = format!("https://127.0.0.1:{}", place.port + 3);
    let peer_url = format!("https://127.0.0.1:{}", place.port + 2);
    // The node does not recognise this IPv4-mapped address as loopback, so it requires client certificates.
    let mapped = format!(
        "--set listeners.ops.address=[::ffff:127.0.0.1]:{} --set listeners.ops.url={url}",
        place.port + 3
    );
    let _node = place.serve(&mapped).await;
    for (role, codes) in [("viewer", [0, 4, 1]), ("backup", [0, 0, 1]), ("admin", [0, 0, 0])] {
        place.ok(&format!("ca operator --dir c/ca --name siti-{role} --role {role} --out {role}")).await;
        let identity =
            format!("--ca {role}/ca.pem --certificate {role}/operator.pem --key {role}/operator-key.pem");
        for url in [&url, &peer_url] {
            for (verb, code) in ["node list", "backup b", "node resume"].into_iter().zip(codes) {
                let ended = place.rakit(&format!("{verb} --ops {url} {identity}")).await.expect_code(code);
                assert!(code == 0 || ended.stderr.contains("This needs the role"), "{ended:?}");
            }
        }
    }
    // The peers' port admits no operator without an operator's certificate.
    let of_node = " --certificate c/node-1/tls/peer.pem --key c/node-1/tls/peer-key.pem";
    place.ok(&format!("status --ops {url} --ca c/ca/ca.pem{of_node}")).await;
    for identity in ["", of_node] {
        place.rakit(&format!("status --ops {peer_url} --ca c/ca/ca.pem{identity}")).await.expect_code(4);
    }
    assert!(place.logged("account=siti-admin").await.contains("request of an operator"));
}

#[tokio::test]
async fn clients_reject_a_wrong_ca_and_foreign_host_names() {
    let place = Workplace::init(1).await;
    let _node = place.serve("").await;
    place.ok("ca init --dir other --cluster lain").await;
    let flags =
        format!("--endpoint https://127.0.0.1:{} --username admin --password-file password", place.port + 1);
    let wrong = place.rakit(&format!("accounts list {flags} --ca other/ca.pem")).await.expect_code(4);
    assert!(wrong.stderr.contains("current ca.pem as --ca"), "{wrong:?}");

    // A phone keeps the CA certificate that it first received. If the CA later issues a certificate for an unrelated
    // host name, the name constraints in the phone's copy must reject it.
    place.shell("cp c/ca/ca.pem phone.pem").await.expect_code(0);
    place.ok("ca issue --dir c/ca --node 2 --host bank.example --out bank").await;
    place.ok("ca issue --dir c/ca --node 3 --host 10.0.0.3 --out inner").await;
    let refused = place.shell("openssl verify -CAfile phone.pem bank/server.pem").await.expect_code(2);
    assert!(refused.stderr.contains("permitted subtree violation"), "{refused:?}");
    let accepted = "openssl verify -CAfile c/ca/ca.pem bank/server.pem c/node-1/tls/server.pem
                    openssl verify -CAfile phone.pem inner/server.pem bank/peer.pem";
    place.shell(accepted).await.expect_code(0);

    assert!(place.ok("ca rotate --dir c/ca").await.contains("3. rakit ca rotate --finish"));
    assert!(place.rakit("ca rotate --dir c/ca").await.expect_code(5).stderr.contains("only then"));
    assert!(
        place.rakit("ca rotate --finish --dir c/ca").await.expect_code(5).stderr.contains("would be cut off")
    );
    place.ok("ca rotate --finish --force --dir c/ca").await;
}

#[tokio::test]
async fn subcommands_share_the_same_connection_options() {
    let workplace = Workplace::init(1).await;
    let _node = workplace.serve("").await;
    let [public, officer, ops] = [0, 1, 3].map(|offset| format!("127.0.0.1:{}", workplace.port + offset));
    let account = "--ca c/ca/ca.pem --username admin --password-file password";
    let all = format!("--public http://{public} --officer https://{officer} --ops http://{ops} {account}");
    for verb in ["accounts list", "node list", "state-hash", "backup b"] {
        workplace.ok(&format!("{verb} {all}")).await;
    }
    workplace.ok(&format!("accounts list --endpoint https://{officer} {account}")).await;
    workplace.ok(&format!("state-hash --endpoint http://{ops} {account}")).await;
    // A missing `--ops` must not fall back to the default context.
    let refused = workplace.rakit(&format!("node list --officer https://{officer}")).await.expect_code(2);
    assert!(refused.stderr.contains("needs --ops URL"), "{refused:?}");
}
