//! The commands never create or upgrade a cluster below the lowest feature level that this release serves.

use std::fs::File;

use tests::program::{run, write_file};
use tests::releases;

use super::Workplace;

#[tokio::test]
async fn init_refuses_a_level_below_the_floor_and_says_why() {
    let place = Workplace::empty(1);
    let line = format!("init --cluster-dir c --level {}", releases::newest().level - 1);
    for (locale, why) in [("en_US.UTF-8", "serves only at"), ("id_ID.UTF-8", "hanya melayani pada")] {
        let refused = run(place.command(&line).env("LANG", locale)).await.expect_code(2);
        assert!(refused.stderr.contains(why) && !place.path("c").exists(), "{refused:?}");
    }
}

#[tokio::test]
#[ignore = "needs an earlier release"]
async fn rollout_from_the_previous_release_asks_for_its_newest_level() {
    let previous = releases::newest();
    let place = Workplace::empty(1);
    let old = |line: &str| {
        let mut command = kit::command::rakit(&previous.program(), line.split(' '));
        command.current_dir(place.path("")).env("HOME", place.path(""));
        command
    };
    write_file(&place.path("password"), "kata-sandi-operator");
    let level = previous.level - 2;
    let flags = format!("--base-port {} --level {level} --admin-password-file password", place.port);
    run(&mut old(&format!("init --cluster-dir c --nodes 1 {flags}"))).await.expect_code(0);
    let log = File::create(place.path("log")).unwrap();
    let _node = old("serve --config c/node-1/rakit.toml").stderr(log).spawn().unwrap();
    place.logged("cluster founded").await;

    for verb in ["status", "level"] {
        assert_eq!(place.rakit(&format!("{verb} --json")).await.json()["level"], level, "{verb}");
    }
    for mode in ["--plan", "--apply --restart false"] {
        let refused = place.rakit(&format!("rollout {mode}")).await.expect_code(5);
        assert!(refused.stderr.contains("rakit level raise --all"), "{refused:?}");
    }
    let raised = place.rakit("level raise --all --yes --json").await.expect_code(0).json();
    assert_eq!(raised["level"], previous.level);
    assert_eq!(place.rakit("rollout --plan --json").await.expect_code(0).json()["order"][0], 1);
    // The manual upgrades the admin machine last, so this tool also rolls out the next release.
    let next = place.rakit("rollout --plan --release 99.0.0").await.expect_code(5);
    assert!(next.stderr.contains("rakit level raise --all"), "{next:?}");
}
