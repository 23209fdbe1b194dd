//! The site of the mayors of one province.

use kit::country;
use serde_json::json;
use tests::cluster::Cluster;
use tests::program::rakit;

use super::{BANDUNG, VILLAGES, report};

#[tokio::test]
async fn home_page_of_several_mayors_shows_their_province_and_is_verified() {
    let cluster = Cluster::single().await;
    let regions = cluster.write("wilayah.csv", &country::regions_csv(&VILLAGES));
    cluster.rakit(&["import", "regions", &regions]).await.expect_code(0);
    let areas = "jenis_dapil,kode_dapil,nama_dapil,kode_wilayah\nBupati/Wali Kota,3273,SATU,3273\nBupati/Wali Kota,3277,DUA,3277\n";
    let pairs = "kode_dapil,nomor_urut,nama\n3273,1,Ani - Budi\n3273,2,Cici - Dodi\n3277,1,Eka - Fani\n3277,2,Gita - Hadi\n";
    let (areas, pairs) = (cluster.write("dapil.csv", areas), cluster.write("calon.csv", pairs));
    cluster.rakit(&["import", "candidates", &pairs, "--constituencies", &areas]).await.expect_code(0);
    assert_eq!(report(&cluster, "pkwkk-3273", BANDUNG, json!({"1": 120, "2": 80})).await, 201);
    let home = cluster.shows(0, "/", "1 dari 4 TPS masuk").await;
    assert!(home.contains("WILAYAH 32</h1>"), "{home}");

    cluster.signed_by_all(1).await;
    let site = cluster.folder().join("situs").display().to_string();
    cluster.rakit(&["publish", "--dir", &site]).await.expect_code(0);
    for source in [site.as_str(), cluster.nodes()[0].public.as_str()] {
        rakit(["verify", "results", source, "--keys", &format!("{site}/current/log/keys")])
            .await
            .expect_code(0);
    }
}
