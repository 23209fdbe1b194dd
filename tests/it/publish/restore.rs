//! The published site continues after a restore, without the forms that the restore lost.

use std::fs;

use kit::country::stations;
use tests::cluster::{Cluster, restore, serve};
use tests::files::text;
use tests::program::rakit;
use tests::wait;

use super::{publish, report, shown, whole};

#[tokio::test]
async fn restored_cluster_replaces_the_site_only_with_the_flag() {
    let old = Cluster::single_with_register().await;
    let [dir, backups, target] = ["site", "backups", "new"].map(|name| old.folder().join(name));
    let flags = ["--depth", "station", "--downloads", "nation"];
    report(&old, 0, 90).await;
    old.rakit_json(&["backup", text(&backups)]).await.expect_code(0);
    shown(&old, 0..1, report(&old, 1, 80).await).await;
    old.signed_by_all(2).await;
    publish(&dir, &old, &flags).await.expect_code(0);
    let before = whole(&dir);
    let read = |file: &str| fs::read_to_string(dir.join("current").join(file)).unwrap();
    let origin = || read("log/checkpoint").lines().next().unwrap().to_owned();
    let old_origin = origin();
    let is_shown = |station: &String| {
        let page = fs::read_to_string(dir.join(format!("current/api/v1/stations/{station}/ppwp/index.json")));
        page.is_ok_and(|page| page.contains(r#""state":"reported""#))
    };
    let forms = || [0, 1].map(|station| is_shown(&stations()[station]));
    assert_eq!(forms(), [true, true]);

    let nodes = [restore(&backups, &target).await];
    let (_processes, new) = (serve(&nodes).await, &nodes[0].public);
    for path in ["/log/checkpoint", "/log/totals"] {
        wait::signed_note(old.http(), &format!("{new}{path}"), 1, None).await;
    }
    let again = [&["publish", "--dir", text(&dir), "--public", new], &flags[..]].concat();
    rakit(again.clone()).await.expect_code(5);
    assert_eq!(forms(), [true, true]);
    rakit([&again[..], &["--take-over", before["cluster"].as_str().unwrap()]].concat()).await.expect_code(0);
    let after = whole(&dir);
    assert!(after["cluster"] != before["cluster"] && origin() != old_origin);
    assert_eq!(forms(), [true, false]);
    assert!(read("api/v1/results/ppwp/0/index.json").contains(r#""reported":1"#));
    let keys = dir.join("current/log/keys");
    rakit(["verify", "results", text(&dir.join("current")), "--keys", text(&keys)]).await.expect_code(0);

    let restored = after["cluster"].as_str().unwrap();
    let refusal = publish(&dir, &old, &["--take-over", "0123"]).await.expect_code(5);
    assert!(refusal.stderr.contains(&format!("--take-over {restored}")), "{refusal:?}");
    publish(&dir, &old, &[&flags[..], &["--take-over", restored]].concat()).await.expect_code(0);
    assert!(whole(&dir)["cluster"] == before["cluster"] && origin() == old_origin);
    assert_eq!(forms(), [true, true]);
}
