//! An unfinished rollout of settings never skips a node silently.

use std::fs::File;
use std::time::SystemTime;

use serde_json::json;
use tests::program::write_file;

use super::Workplace;

#[tokio::test]
async fn stale_unfinished_rollout_is_not_resumed_automatically() {
    let workplace = Workplace::init(1).await;
    let _node = workplace.serve("").await;
    let url = format!("http://127.0.0.1:{}/api/v1/cluster", workplace.port + 3);
    let cluster = tests::client::send(tests::client::trusting(&[]).get(url)).await.unwrap().json();
    let state = json!({
        "version": 2, "cluster": cluster["cluster"], "goal": "settings", "before": {}, "done": [1], "current": null,
        "addresses": {}, "finished": false,
    });
    let file = workplace.path("rakit-rollout.json");
    write_file(&file, &state.to_string());
    File::open(&file).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();

    let refused = workplace.rakit("rollout --apply --for settings --restart false").await.expect_code(5);
    assert!(refused.stderr.contains("nodes that are done: 1; --resume"), "{refused:?}");
    let plan = workplace.rakit("rollout --plan --for settings --start-over --json").await.expect_code(0);
    assert_eq!(plan.json()["order"], json!([1]));
    let resumed =
        workplace.rakit("rollout --apply --for settings --restart false --resume").await.expect_code(0);
    assert!(resumed.stderr.contains("they are skipped"), "{resumed:?}");
}
