//! `rakit verify results --checkpoint`.

use serde_json::json;
use tests::files::text;

use super::sample_site::SampleSite;

#[tokio::test]
async fn kept_checkpoint_must_be_signed_and_begin_the_log() {
    let site = SampleSite::start().await;
    let verify = async |note: &str| {
        site.verify(text(&site.version), &["--checkpoint", &site.cluster.write("kept", note)]).await
    };
    let mut entries = site.entries();
    let whole = site.signed("log/checkpoint", &entries);
    assert_eq!(verify(&whole).await.expect_code(0).json()["since_checkpoint"]["contests"], json!({}));
    let early = verify(&site.signed("log/checkpoint", &entries[..1])).await.expect_code(0).json();
    assert!(early["since_checkpoint"]["contests"]["ppwp"]["added"].as_u64() > Some(0), "{early}");
    verify(&whole.replace(&format!("\n{}\n", entries.len()), "\n1\n")).await.expect_code(2);

    entries.push(entries[0].clone());
    for other in [&entries[1..3], &entries] {
        let report = verify(&site.signed("log/checkpoint", other)).await.expect_code(3).json();
        assert_eq!(report["faults"][0]["kind"], "fork");
    }
}
