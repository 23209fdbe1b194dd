//! Short runs of `rakit-chaos sms`. For the long run with 100,000 messages, use `make chaos`.

use kit::command::CommandOutput;
use tests::program::chaos;

async fn run(bugs: &[&str]) -> CommandOutput {
    let mut arguments = vec!["sms", "--messages", "1000"];
    arguments.extend(bugs.iter().flat_map(|bug| ["--inject", bug]));
    chaos(&arguments).await
}

#[tokio::test]
async fn each_form_counts_once_despite_network_faults_and_gateway_crashes() {
    let output = run(&[]).await.expect_code(0);
    assert!(output.stdout.contains("kept   one form by SMS counts once"), "{output:?}");
}

#[tokio::test]
async fn checkers_catch_injected_sms_bugs() {
    let cases = [
        ("wiped-directory", "lost form"),
        ("new-key", "counted twice"),
        ("swapped-numbers", "wrong numbers"),
        ("kept-outbox", "answered twice"),
        ("stolen-secret", "forged form stored"),
    ];
    let output = run(&cases.map(|(bug, _)| bug)).await.expect_code(1);
    for (bug, complaint) in cases {
        assert!(output.stderr.contains(&format!("\n  {complaint} (")), "{bug}: {output:?}");
    }
}
