//! The organiser's name, logo and words, and the short names and portraits of contestants, from the command to the
//! pages. The scanner is a real `clamd`.

use std::fs;

use image::ImageFormat;
use kit::clamd::{Clamd, eicar};
use kit::command::CommandOutput;
use serde_json::Value;
use tests::cluster::{Cluster, restore, serve};
use tests::files::write_bytes;
use tests::pictures::{as_format, contains, photo, shown};

const NAME: &str = "Tim <Contoh> 2029";
const ESCAPED: &str = "Tim &#60;Contoh&#62; 2029";
const PAGE: &str = "/pkwkp-31/31";
const HEADER: &str = "kode_dapil,nomor_urut,nama,nama_singkat,foto";
const LIST: &str = "31,1,Joko - Kiki,JOKI,1.jpg\n31,2,Lina - Maman,,2.jpg";

/// A cluster with the sample country, and a logo and two portraits in its folder.
async fn started(nodes: u16) -> (Cluster, Clamd) {
    let clamd = Clamd::start().await.unwrap();
    let cluster = Cluster::with_country(nodes, vec![clamd.setting()]).await;
    let images = [
        ("logo.png", as_format(0, (300, 200), ImageFormat::Png)),
        ("1.jpg", [photo(1, (600, 800)), b"tersembunyi".to_vec()].concat()),
        ("2.jpg", photo(2, (800, 600))),
    ];
    for (name, bytes) in images {
        write_bytes(&cluster.folder().join(name), &bytes);
    }
    (cluster, clamd)
}

async fn set_organiser(cluster: &Cluster) -> Value {
    let logo = cluster.folder().join("logo.png");
    let mut words = vec!["organiser", "--organiser", NAME, "--logo", logo.to_str().unwrap()];
    words.extend(["--contact", "0812 345", "--officer-term", "saksi", "--helpdesk", "posko"]);
    cluster.rakit_json(&words).await.expect_code(0).json()
}

async fn import(cluster: &Cluster, rows: &str) -> CommandOutput {
    let areas = "jenis_dapil,kode_dapil,nama_dapil,kode_wilayah\nGubernur,31,CONTOH,31\n";
    let (areas, list) =
        (cluster.write("dapil.csv", areas), cluster.write("calon.csv", &format!("{HEADER}\n{rows}\n")));
    cluster.rakit_json(&["import", "candidates", &list, "--constituencies", &areas]).await
}

async fn report(cluster: &Cluster) {
    let form = cluster.write("suara.csv", "kode_tps,votes.1,votes.2\n3101011001001,150,50\n");
    cluster.rakit(&["import", "tallies", &form, "--contest", "pkwkp-31"]).await.expect_code(0);
}

async fn read(cluster: &Cluster, path: &str) -> Value {
    cluster.public(0, &format!("/api/v1/{path}?consistency=linearizable")).await.json()
}

/// The paths of the logo and the portraits.
async fn images(cluster: &Cluster) -> Vec<String> {
    let (organiser, contest) = (read(cluster, "organiser").await, read(cluster, "contests/pkwkp-31").await);
    let portraits = contest["labels"].as_array().unwrap().iter().map(|label| &label["portrait"]);
    [&organiser["logo"]].into_iter().chain(portraits).map(|path| path.as_str().unwrap().to_owned()).collect()
}

async fn download(cluster: &Cluster, base: &str, path: &str) -> Vec<u8> {
    cluster.download(&format!("{base}{path}")).await
}

#[tokio::test]
async fn organiser_replaces_the_defaults_on_cached_pages_of_another_node() {
    let (cluster, _clamd) = started(3).await;
    let about = cluster.shows(2, "/tentang", "belum mencantumkan namanya").await;
    assert!(about.contains("2 dari 3 server") && about.contains("petugas KPPS"), "{about}");
    cluster.shows(2, "/", "<span>Rakit ").await;
    let logo = set_organiser(&cluster).await["logo"].as_str().unwrap().to_owned();
    let station = "/tps/3101011001001";
    for path in [
        "/",
        "/ppwp/31",
        station,
        "/tentang",
        "/cari",
        "/status",
        "/periksa",
        "/b",
        "/janggal/ppwp/0",
        "/docs",
    ] {
        let page = cluster.shows(2, path, ESCAPED).await;
        assert!(page.contains(&logo) && page.contains("Kontak: 0812 345."), "{path}: {page}");
        assert!(!page.contains(NAME) && !page.contains("KPPS"), "{path}: {page}");
    }
    let node = &cluster.nodes()[2];
    for path in ["/entri/", "/meja/masuk"] {
        let page = String::from_utf8(download(&cluster, &node.officer, path).await).unwrap();
        assert!(page.contains(ESCAPED) && page.contains(&logo), "{path}: {page}");
    }
    for base in [&node.public, &node.officer] {
        let (width, height) = shown(&download(&cluster, base, &logo).await).dimensions();
        assert!(width == height && width <= 128, "{width} by {height}");
    }
    assert!(contains(
        &download(&cluster, &node.public, "/api/v1/exports/ppwp/31.pdf").await,
        b"/Subtype/Image"
    ));

    let index = read(&cluster, "status").await["master_data_index"].take();
    set_organiser(&cluster).await;
    assert_eq!(read(&cluster, "status").await["master_data_index"], index, "a repetition changes nothing");
    let after =
        cluster.rakit_json(&["organiser", "--logo", "", "--helpdesk", ""]).await.expect_code(0).json();
    assert!(after["logo"].is_null() && after["helpdesk"] == "PPK" && after["name"] == NAME, "{after}");
    cluster.equal_state().await;
}

#[tokio::test]
async fn portraits_and_short_names_reach_pages_static_site_and_restored_cluster() {
    let (cluster, _clamd) = started(1).await;
    cluster.shows(0, "/tentang", "Hanya satu server").await;
    cluster.rakit(&["rehearsal", "begin", "--reason", "uji"]).await.expect_code(0);
    set_organiser(&cluster).await;
    import(&cluster, LIST).await.expect_code(0);
    cluster.rakit(&["rehearsal", "end", "--reason", "uji", "--yes"]).await.expect_code(0);
    report(&cluster).await;
    let paths = images(&cluster).await;
    let page = cluster.shows(0, PAGE, "unggul").await;
    assert!(page.contains("JOKI") && page.contains("Lina\u{2013}Maman"), "{page}");
    assert!(paths.iter().all(|path| page.contains(path)), "{paths:?}: {page}");

    let (site, backups) = (cluster.folder().join("situs"), cluster.folder().join("cadangan"));
    cluster.signed_by_all(1).await;
    let proof = cluster
        .shows(0, "/tps/3101011001001/pkwkp-31/periksa", "id=\"rantai\">\n<li><h3><small>Provinsi<")
        .await;
    assert_eq!(proof.matches("<li><h3>").count(), 5, "from the province down to the station: {proof}");
    cluster.rakit(&["publish", "--dir", site.to_str().unwrap()]).await.expect_code(0);
    let keys = cluster.write("keys", &cluster.public(0, "/log/keys").await.text);
    tests::program::rakit(["verify", "results", site.to_str().unwrap(), "--keys", &keys])
        .await
        .expect_code(0);
    cluster.rakit(&["backup", backups.to_str().unwrap()]).await.expect_code(0);
    let restored = [restore(&backups, &cluster.folder().join("pulih")).await];
    let _processes = serve(&restored).await;
    for path in &paths {
        let bytes = download(&cluster, &cluster.nodes()[0].public, path).await;
        assert!(!contains(&bytes, b"tersembunyi"), "{path} is not re-encoded");
        assert_eq!(fs::read(site.join("current").join(&path[1..])).unwrap(), bytes, "{path}");
        assert_eq!(download(&cluster, &restored[0].public, path).await, bytes, "{path}");
    }
}

#[tokio::test]
async fn uneven_missing_or_infected_portraits_are_refused() {
    let (cluster, _clamd) = started(1).await;
    let wrong = [
        (LIST.replace("2.jpg", ""), "for all contestants"),
        (LIST.replace("2.jpg", "3.jpg"), "cannot be read"),
        (LIST.replace("2.jpg", "dapil.csv"), "is no JPEG"),
        (LIST.replace(",,", ",joki,"), "already used in line 2"),
    ];
    for (rows, cause) in wrong {
        let refused = import(&cluster, &rows).await.expect_code(2);
        assert!(refused.stderr.contains("line 3") && refused.stderr.contains(cause), "{refused:?}");
    }
    cluster.public(0, "/api/v1/contests/pkwkp-31?consistency=linearizable").await.expect_status(404);

    write_bytes(&cluster.folder().join("virus.jpg"), &[photo(3, (60, 60)), eicar()].concat());
    let refused = import(&cluster, &LIST.replace("2.jpg", "virus.jpg")).await.expect_code(1);
    assert!(refused.stderr.contains("virus.jpg"), "{refused:?}");
    assert_eq!(read(&cluster, "contests/pkwkp-31").await["has_profiles"], Value::Null);
    import(&cluster, LIST).await.expect_code(0);
    assert_eq!(read(&cluster, "contests/pkwkp-31").await["labels"][0]["short_name"], "JOKI");
}
