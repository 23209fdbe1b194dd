//! The continuous backups and the published sites of the releases that have them.

use tests::files::text;
use tests::program::rakit;
use tests::releases;

use super::{restored, unpack_part};

/// The releases from that of a feature level on.
fn since(level: u32) -> impl Iterator<Item = releases::Release> {
    releases::all().into_iter().filter(move |release| release.level >= level)
}

#[tokio::test]
async fn continuous_backup_is_replayed_to_the_recorded_hashes_and_answers() {
    for release in since(10) {
        let folder = tempfile::tempdir().unwrap();
        let recorded = unpack_part(&release, "copies", folder.path()).await;
        assert!(recorded["backup"]["hashes_checked"].as_u64() > Some(0), "{}", recorded["backup"]);
        restored(&folder.path().join("backup"), &recorded).await;
    }
}

#[tokio::test]
async fn published_site_is_recounted_and_verified_only_if_its_layout_is_known() {
    for release in since(8) {
        let folder = tempfile::tempdir().unwrap();
        unpack_part(&release, "copies", folder.path()).await;
        let site = folder.path().join("site/current");
        let verified =
            rakit(["verify", "results", text(&site), "--keys", text(&site.join("log/keys")), "--json"]).await;
        let is_known = release.level >= 10;
        let report = verified.expect_code(if is_known { 0 } else { 5 }).json();
        assert_eq!(report["verified"], is_known, "{report}");
        assert_eq!(report.to_string().contains("unknown-layout"), !is_known, "{report}");
        assert!(report["forms"].as_u64() > Some(70), "{report}");
    }
}
