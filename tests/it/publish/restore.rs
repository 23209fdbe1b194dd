//! The published site continues after a restore, without the forms that the restore lost.

use std::fs;

use kit::country::stations;
use tests::cluster::{Cluster, restore, serve};
use tests::files::text;
use tests::program::{rakit, run};
use tests::wait;
use tokio::process::Command;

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

#[tokio::test]
async fn disk_that_was_put_back_replaces_the_site_only_with_the_flag() {
    let mut cluster = Cluster::single_with_register().await;
    let (data, copy) = (cluster.nodes()[0].dir.join("data"), cluster.folder().join("copy"));
    let (dir, flags) = (cluster.folder().join("site"), ["--depth", "station"]);
    let forms = || {
        [0, 1, 2].map(|number| {
            let page = format!("current/api/v1/stations/{}/ppwp/index.json", stations()[number]);
            fs::read_to_string(dir.join(page)).is_ok_and(|page| page.contains(r#""state":"reported""#))
        })
    };
    report(&cluster, 0, 90).await;
    cluster.signed_by_all(1).await;
    cluster.terminate(0).await;
    run(Command::new("cp").arg("-a").args([&data, &copy])).await.expect_code(0);
    cluster.start(0);
    shown(&cluster, 0..1, report(&cluster, 1, 80).await).await;
    cluster.signed_by_all(2).await;
    publish(&dir, &cluster, &flags).await.expect_code(0);
    let name = whole(&dir)["cluster"].as_str().unwrap().to_owned();

    cluster.terminate(0).await;
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&copy, &data).unwrap();
    cluster.start(0);
    // First with fewer forms than the site, then with as many, then with more.
    for (entries, code) in [(1, 4), (2, 5), (3, 5)] {
        if entries > 1 {
            shown(&cluster, 0..1, report(&cluster, entries, 70).await).await;
        }
        cluster.signed_by_all(entries).await;
        let refusal = publish(&dir, &cluster, &flags).await.expect_code(code);
        assert!(refusal.stderr.contains(&format!("--take-over {name}")), "{refusal:?}");
        assert_eq!(forms(), [true, true, false]);
    }
    publish(&dir, &cluster, &[&flags[..], &["--take-over", &name]].concat()).await.expect_code(0);
    assert_eq!(forms(), [true, false, true]);
    let keys = dir.join("current/log/keys");
    rakit(["verify", "results", text(&dir.join("current")), "--keys", text(&keys)]).await.expect_code(0);
    publish(&dir, &cluster, &flags).await.expect_code(0);
}
