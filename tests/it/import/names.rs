//! Names are normalised the same way in tables, in files and in the API. Imported totals of an earlier election must
//! refer to known regions and options.

use serde_json::{Value, json};
use tests::cluster::Cluster;

use super::{load, read};

/// One name with a no-break space, two spaces, an invisible mark and a combining accent.
const DIRTY: &str = " Partai\u{a0} Pe\u{301}\u{200b}nisi ";
const CLEAN: &str = "Partai P\u{e9}nisi";

fn contests(options: &[(&str, &str)]) -> Value {
    let option = |(order, (name, party)): (u32, &(&str, &str))| json!({"id": order.to_string(), "name": name, "order": order, "party": party});
    let options: Vec<Value> = (1..).zip(options).map(option).collect();
    json!({"contests": [{"id": "uji", "name": DIRTY, "kind": "uji", "regions": ["31"], "options": options}]})
}

#[tokio::test]
async fn file_import_and_api_normalise_names_identically() {
    let cluster = Cluster::single_with_register().await;
    let admin = cluster.admin(0).await;
    load(&cluster, "regions", &format!("kode,nama\n41,{DIRTY}\n"), &[]).await.expect_code(0);
    let regions = json!({"regions": [{"code": "42", "name": DIRTY}]});
    admin.post("/api/v1/master/regions", &regions).await.expect_status(200);
    for code in [41, 42] {
        assert_eq!(read(&cluster, &format!("regions/{code}")).await["name"], CLEAN);
    }
    for (options, words) in [
        (&[("A\0\u{1b}[32mB", "A")][..], "broken character"),
        (&[("P\u{430}rtai", "A")], "another script"),
        (&[(CLEAN, CLEAN), (DIRTY, DIRTY)], "party appears twice"),
    ] {
        let refused = load(&cluster, "contests", &contests(options).to_string(), &[]).await.expect_code(1);
        assert!(refused.stderr.contains(words), "{refused:?}");
        admin.post("/api/v1/master/contests", &contests(options)).await.expect_status(400);
    }
    let body = contests(&[(DIRTY, CLEAN), ("Ani", "PARTAI P\u{c9}NISI")]);
    assert_eq!(admin.post("/api/v1/master/contests", &body).await.json()["created"], 1);
    assert_eq!(
        load(&cluster, "contests", &body.to_string(), &[]).await.expect_code(0).json()["unchanged"],
        1
    );
    let stored = read(&cluster, "contests/uji").await;
    let names = ["/name", "/options/0/name", "/options/0/party", "/options/1/party"];
    assert_eq!(names.map(|pointer| stored.pointer(pointer).unwrap()), [CLEAN; 4]);
}

#[tokio::test]
async fn imports_of_an_earlier_election_are_validated_and_summed() {
    let cluster = Cluster::single_with_register().await;
    load(&cluster, "regions", "kode,nama\n3171,Selatan\n", &[]).await.expect_code(0);
    let import = async |rows: &str, more: &[&str]| {
        let text = format!("kode_wilayah,peserta,suara,nomor_sekarang\n{rows}\n");
        load(&cluster, "earlier", &text, &[&["--contest", "ppwp", "--name", "2019"], more].concat()).await
    };
    let nation = async || {
        read(&cluster, "earlier-results/ppwp/0").await["results"][0]["contestants"][0]["votes"].clone()
    };
    for (row, named) in [("3199,Merah,5,1", "3199"), ("3171,Merah,5,7", "nomor_sekarang")] {
        let refused = import(&format!("3101,Merah,600,1\n{row}"), &[]).await.expect_code(2);
        assert!(refused.stderr.contains("line 3") && refused.stderr.contains(named), "{refused:?}");
    }
    assert_eq!(nation().await, Value::Null);
    for (row, more, sum) in
        [("3101,Merah,600,1", &[][..], 600), ("3171,MERAH,10,1", &[], 610), ("3101,Merah,1,", &["--off"], 10)]
    {
        import(row, more).await.expect_code(0);
        assert_eq!(nation().await, sum);
    }
}
