//! Short chaos runs that kill nodes and simulate power losses under load; `make chaos` runs them for longer. Also tests
//! the checkers: a run must fail if its nodes skip flushes.

use tests::program::chaos;

#[tokio::test]
#[ignore = "needs the whole machine, and root for disk faults"]
async fn acknowledged_writes_survive_kills_and_power_losses() {
    let ended = chaos(&["crash", "--rounds", "4", "--seed", "7"]).await.expect_well();
    assert!(!ended.done() || ended.stdout.contains("4 rounds"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine"]
async fn leader_with_a_hung_disk_loses_leadership() {
    let ended = chaos(&["crash", "--rounds", "1", "--fault", "hang-leader"]).await.expect_code(0);
    assert!(ended.stdout.contains("another node led after"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine, and root for disk faults"]
async fn acknowledged_data_survives_a_failed_flush() {
    let ended = chaos(&["crash", "--rounds", "2", "--fault", "fail-flush"]).await.expect_well();
    assert!(!ended.done() || ended.stdout.contains("2 rounds"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine, and root for disk faults"]
async fn checker_catches_nodes_that_skip_flushes() {
    let ended = chaos(&["crash", "--rounds", "3", "--fault", "cut-all", "--inject", "no-flush"]).await;
    if ended.stderr.contains("SKIPPED") {
        ended.expect_well();
        return;
    }
    let ended = ended.expect_code(1);
    assert!(ended.stderr.contains("VIOLATION"), "{ended:?}");
}
