//! When a node refuses a request, the command prints the reason in the language of the operator's locale.

use kit::country::stations;
use kit::form;
use serde_json::json;
use tests::cluster::Cluster;
use tests::program::{command, run};

/// All output of a command that fails, in English and in Indonesian.
async fn refusal(cluster: &Cluster, words: &[&str]) -> [String; 2] {
    let mut outputs = [String::new(), String::new()];
    for (output, locale) in outputs.iter_mut().zip(["en_US.UTF-8", "id_ID.UTF-8"]) {
        let ran =
            run(command().args(words).env("RAKIT_CLUSTER", cluster.file_path()).env("LANG", locale)).await;
        assert!(!ran.done(), "{ran:?}");
        *output = ran.stdout + &ran.stderr;
    }
    outputs
}

#[tokio::test]
async fn refusals_are_printed_in_the_language_of_the_locale() {
    let cluster = Cluster::with_register().await;
    let body = json!({"form": form::of_votes([30, 20, 10], 0)});
    cluster.admin(0).await.put(&stations()[0], 0, &body).await.expect_status(201);
    let shows = |outputs: [String; 2], words: [&str; 2]| {
        assert!(outputs.iter().zip(words).all(|(output, words)| output.contains(words)), "{outputs:#?}");
    };
    shows(
        refusal(&cluster, &["rehearsal", "begin", "--reason", "gladi"]).await,
        [
            "A rehearsal can begin only before the first form of the open contests.",
            "Latihan hanya dapat dimulai selama pemilihan yang terbuka belum mempunyai formulir.",
        ],
    );
    // A follower passes the leader's refusal on.
    for node in cluster.nodes() {
        shows(
            refusal(&cluster, &["node", "remove", "2", "--ops", &node.ops]).await,
            ["without node 2 only 2 voters are left", "tanpa simpul 2 hanya tersisa 2 anggota penuh"],
        );
    }
    cluster.rakit(&["node", "drain", "3"]).await.expect_code(0);
    shows(
        refusal(&cluster, &["health"]).await,
        ["draining: an operator is draining this node", "operator sedang mengistirahatkan simpul ini"],
    );
}
