//! Short runs of `rakit-chaos sms`; `make chaos` sends 100,000 messages.

use kit::command::CommandOutput;
use tests::program::chaos;

async fn run(plants: &[&str]) -> CommandOutput {
    let mut arguments = vec!["sms", "--messages", "1000"];
    arguments.extend(plants.iter().flat_map(|plant| ["--plant", plant]));
    chaos(&arguments).await
}

#[tokio::test]
async fn each_form_counts_once_through_a_faulty_network_and_killed_gateways() {
    let output = run(&[]).await.expect_code(0);
    assert!(output.stdout.contains("kept   one form by SMS counts once"), "{output:?}");
}

#[tokio::test]
async fn checkers_catch_injected_sms_bugs() {
    let planted = [
        ("wiped-directory", "lost form"),
        ("new-key", "counted twice"),
        ("swapped-numbers", "wrong numbers"),
        ("kept-outbox", "answered twice"),
        ("stolen-secret", "forged form stored"),
    ];
    let output = run(&planted.map(|(plant, _)| plant)).await.expect_code(1);
    for (plant, complaint) in planted {
        assert!(output.stderr.contains(&format!("\n  {complaint} (")), "{plant}: {output:?}");
    }
}
