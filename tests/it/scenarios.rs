//! Short runs of all `rakit-chaos` scenarios except the crash scenario. `make chaos` runs them for longer.

use tests::program::chaos;
use tests::releases;

#[tokio::test]
#[ignore = "needs the whole machine"]
async fn members_change_under_load_and_invalid_changes_are_refused() {
    let ended = chaos(&["members", "--short", "--interruptions", "1"]).await.expect_code(0);
    assert!(ended.stdout.contains("2 changes interrupted"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine"]
async fn interrupted_snapshot_transfer_resumes() {
    // `--no-latency-limits` skips the latency checks, which are meaningful only on an idle machine.
    let ended =
        chaos(&["snapshot", "--megabytes", "16", "--cuts", "3", "--no-latency-limits"]).await.expect_code(0);
    assert!(ended.stdout.contains("with 3 cuts"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine"]
async fn backup_and_recovery_lose_no_write_silently() {
    let ended =
        chaos(&["backup", "--writes", "300", "--rate", "100", "--seconds", "12"]).await.expect_code(0);
    assert!(ended.stdout.contains("all of them announced"), "{ended:?}");
    assert!(ended.stdout.contains("all nodes destroyed"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine"]
async fn recovery_skips_bad_entry_and_keeps_every_form() {
    let ended = chaos(&["bad-entry"]).await.expect_code(0);
    assert!(ended.stderr.contains("named and skipped"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine and clamd"]
async fn user_credentials_stay_valid_after_each_runbook() {
    let ended = chaos(&["drill", "--writes", "20"]).await.expect_code(0);
    assert!(ended.stderr.contains("restore: 3 voters"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine, clamd and SeaweedFS"]
async fn photos_in_a_bucket_survive_each_runbook() {
    let ended = chaos(&["drill", "--bucket", "--writes", "20"]).await.expect_code(0);
    assert!(ended.stderr.contains("restore: 3 voters"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine, clamd and SeaweedFS"]
async fn photos_survive_wrong_bytes_from_the_store_and_kills_during_a_move() {
    // The other faults take a minute together. `photos::bucket_faults` has them without load.
    let faults = ["--fault", "wrong bytes from the store", "--fault", "kill of one during a move"];
    let arguments = [&["live", "bucket", "--seconds", "8", "--no-latency-limits"][..], &faults].concat();
    let ended = chaos(&arguments).await.expect_code(0);
    assert!(ended.stdout.contains("kept   a photo is where its form says"), "{ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine"]
async fn checkers_catch_bugs_injected_into_the_transparency_log() {
    let ended = chaos(&["log", "--hours-offline", "1"]).await.expect_code(0);
    for verdict in [
        "other-tree: witness: tile",
        "other-tree: verify: tile",
        "replaced-form: witness: form",
        "replaced-form: verify: form",
        "wrong-total: witness: total:",
        "wrong-total: verify: totals-root",
        "old-checkpoint: witness: went-back",
        "split-view: witness: split-view",
        "split-view: with the other witnesses hidden, witness: split-view",
        "split-view: witness: fork",
        "stolen-key: verify: signature",
        "stolen-key: after the replacement, witness: signature",
        "restored-backup: witness: new-log",
        "offline-witness: site: redaksi.example was 1 h behind, and caught up",
    ] {
        assert!(ended.stdout.contains(&format!("noticed {verdict}")), "{verdict}: {ended:?}");
    }
}

#[tokio::test]
#[ignore = "needs the whole machine and clamd"]
async fn invariants_hold_under_mixed_faults() {
    let place = tempfile::tempdir().unwrap();
    let report = place.path().join("report");
    // `--no-latency-limits` skips the latency checks. `make chaos` runs them, on an idle machine.
    let arguments =
        ["live", "mixed", "--seconds", "12", "--no-latency-limits", "--report", report.to_str().unwrap()];
    let ended = chaos(&arguments).await.expect_code(0);
    assert!(ended.stdout.contains("kept   writes and linearizable reads have an order"), "{ended:?}");
    for promise in [
        "a photo is where its form says, and a virus nowhere",
        "a code opens sessions for one attempt alone",
        "second readings and certifications are by the book",
        "the audit log tells all that was done, once and in order",
        "events never go back, and have their numbers",
        "what exists is found, and found first",
        "a file is whole and of one index",
        "a walk meets every flagged form once",
        "Sirekap's files have the numbers of the count",
        "the signed log is one history, and adds up",
    ] {
        assert!(ended.stdout.contains(&format!("kept   {promise}")), "{promise}: {ended:?}");
    }
    let page = std::fs::read_to_string(report.join("report.html")).unwrap();
    assert!(page.contains("promises were kept") && page.contains("<svg"), "{page}");
    assert!(std::fs::read_to_string(report.join("history.jsonl")).unwrap().lines().count() > 100);
}

#[tokio::test]
#[ignore = "needs the whole machine and clamd"]
async fn checkers_catch_bugs_injected_into_photos() {
    for bug in ["blind-scanner", "lost-photo"] {
        let arguments = ["live", "hand-overs", "--seconds", "8", "--no-latency-limits", "--inject", bug];
        let ended = chaos(&arguments).await.expect_code(1);
        assert!(ended.stderr.contains("VIOLATION: a photo is where its form says"), "{ended:?}");
    }
}

/// An injected bug, the guarantee that it breaks (as named in the report), and the text that the checker must print.
type InjectedBug = (&'static str, &'static str, &'static str);

/// Injects `bugs`. Each bug names the guarantee that it breaks. The report must show exactly those as broken.
async fn notices(scenario: &str, bugs: &[InjectedBug]) {
    notices_with(&[scenario], bugs).await;
}

async fn notices_with(scenario: &[&str], bugs: &[InjectedBug]) {
    let mut arguments = [&["live"][..], scenario, &["--seconds", "6", "--no-latency-limits"]].concat();
    arguments.extend(bugs.iter().flat_map(|(bug, ..)| ["--inject", bug]));
    let ended = chaos(&arguments).await.expect_code(1);
    for (bug, promise, words) in bugs {
        let promise = format!("BROKEN {promise}");
        let noticed = ended.stdout.lines().any(|line| line.contains(&promise) && line.contains(words));
        assert!(noticed, "{bug}: {ended:?}");
    }
    let broken = ended.stdout.lines().filter(|line| line.contains("BROKEN")).count();
    assert_eq!(broken, bugs.len(), "a promise broke without an injected bug: {ended:?}");
}

#[tokio::test]
#[ignore = "needs the whole machine and clamd"]
async fn checkers_catch_injected_access_control_and_audit_bugs() {
    const CODES: &str = "a code opens sessions for one attempt alone";
    const TOKENS: &str = "a token serves everywhere until it is revoked";
    const READINGS: &str = "second readings and certifications are by the book";
    const AUDIT: &str = "the audit log tells all that was done, once and in order";
    let one = [
        ("shared-attempt", CODES, "two attempts"),
        ("borrowed-name", READINGS, "read a form a second time"),
        ("lost-line", AUDIT, "was acknowledged"),
    ];
    let other = [
        ("forgotten-attempt", CODES, "may not ask again"),
        ("unsent-sign-out", TOKENS, "after the end of its session"),
        ("lost-step", READINGS, "is lost"),
        ("double-line", AUDIT, "has 2 lines"),
    ];
    notices("hand-overs", &one).await;
    notices("hand-overs", &other).await;
}

#[tokio::test]
#[ignore = "needs the whole machine and clamd"]
async fn checkers_catch_bugs_injected_into_public_responses() {
    const EVENTS: &str = "events never go back, and have their numbers";
    const FILES: &str = "a file is whole and of one index";
    let one = [
        ("old-event", EVENTS, "whoever came back with it is shown"),
        ("wrong-find", "what exists is found, and found first", "first, of"),
        ("torn-file", FILES, "torn"),
        ("skipped-form", "a walk meets every flagged form once", "was not met"),
        ("wrong-sirekap", "Sirekap's files have the numbers of the count", "did not come to"),
    ];
    let other = [
        ("other-event", EVENTS, "the log makes"),
        ("mixed-file", FILES, " is of "),
        ("young-survivor", "a node that is left alone answers, and says its age", "0 ms old"),
    ];
    notices("hand-overs", &one).await;
    notices("survivors", &other).await;
}

#[tokio::test]
#[ignore = "needs the whole machine"]
async fn rollout_fails_no_request_while_listening_sockets_stay_open() {
    // If no virus scanner is installed, the run skips photos and says so. In CI it fails.
    let ended = chaos(&["live", "upgrades", "--seconds", "6", "--no-latency-limits"]).await.expect_well();
    assert!(ended.stdout.contains("kept   maintenance is invisible"), "{ended:?}");
    notices("upgrades", &[("closed-ports", "maintenance is invisible (P9)", "Refused")]).await;
}

#[tokio::test]
#[ignore = "needs the whole machine, clamd and the previous release"]
async fn interrupted_rollout_resumes_or_rolls_back() {
    const ROUNDS: &str = "a roll-out goes on where it was, or leads back";
    let other = releases::newest().program();
    let other = other.to_str().unwrap();
    let ended = chaos(&["live", "interruptions", "--seconds", "25", "--no-latency-limits", "--other", other])
        .await
        .expect_well();
    assert!(ended.stdout.contains(&format!("kept   {ROUNDS}")), "{ended:?}");
    let cut = ["interruptions", "--fault", "roll-out interrupted"];
    notices_with(&cut, &[("forgotten-round", ROUNDS, "is restarted again")]).await;
}

#[tokio::test]
#[ignore = "needs the whole machine, clamd and the previous release"]
async fn nodes_of_different_releases_reach_the_same_state() {
    const STATE: &str = "one index, one state (P6)";
    let other = releases::newest().program();
    let other = other.to_str().unwrap();
    let both = ["side-by-side", "--other", other];
    let ended = chaos(&[&["live"][..], &both, &["--seconds", "10", "--no-latency-limits"]].concat())
        .await
        .expect_well();
    assert!(ended.stdout.contains(&format!("kept   {STATE}")), "{ended:?}");
    assert!(ended.stdout.contains("kept   the signed log is one history"), "{ended:?}");
    notices_with(&both, &[("other-state", STATE, "at index")]).await;
}
