//! A published site with every kind of contest and form, plus helpers that forge its files.

use std::fs;
use std::io::Write as _;
use std::path::PathBuf;

use kit::command::CommandOutput;
use kit::country::contests_json;
use kit::form;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::files::{files_below, text};
use tests::program::{rakit, write_file};

use super::verify_fixture::{Tampered, totals_of};
use crate::elections;

pub(super) const NATION: &str = "api/v1/results/ppwp/0/index.json";
pub(super) const LIST: &str = "api/v1/contests/index.json";
/// Five stations. The first has a certified form and the second a held form. The third is withdrawn, the fourth is
/// moved, and the fifth has a corrected form.
pub(super) const STATIONS: [&str; 5] =
    ["3273021001001", "3273021001002", "3273021001003", "3277011001001", "3201011001001"];

/// A cluster and its site, published down to the villages.
pub(super) struct SampleSite {
    pub(super) cluster: Cluster,
    pub(super) version: PathBuf,
    pub(super) keys: PathBuf,
    /// A genuine but outdated national page, from before the log's last entries.
    pub(super) earlier_page: String,
}

/// Swaps the ballot numbers of the first two presidential options. Also adds a mayoral contest that has more options
/// than a page has columns.
async fn amend_ballots(cluster: &Cluster) {
    let (mut swapped, file) = (contests_json(), cluster.folder().join("kontes.json"));
    swapped["contests"][0]["options"][0]["order"] = json!(2);
    swapped["contests"][0]["options"][1]["order"] = json!(1);
    let option = |id: u32| {
        let name = format!("Ma'ruf <&> {id}");
        json!({"id": id.to_string(), "name": name, "order": 9 - id, "party": "Satu, Dua"})
    };
    let options: Vec<_> = (1..=8).map(option).collect();
    let mayor = json!({"contests": [
        {"id": "pkwkk-3273", "name": "Bandung", "kind": "pkwkk", "regions": ["3273"], "options": options},
    ]});
    for (contests, flags) in [(swapped, &["--corrections", "--reason", "undian ulang"][..]), (mayor, &[])] {
        write_file(&file, &contests.to_string());
        cluster.rakit_json(&[&["import", "contests", text(&file)], flags].concat()).await.expect_code(0);
    }
}

impl SampleSite {
    pub(super) async fn start() -> Self {
        Self::on(Cluster::single().await).await
    }

    pub(super) async fn on(empty: Cluster) -> Self {
        let cluster = elections::counted_on(empty).await;
        let admin = cluster.admin(0).await;
        for (number, station) in (0..).zip(STATIONS) {
            let mut form = form::of_votes([90 + number, 50 - number, 30], 4);
            if number % 2 == 1 {
                form["disabled"] = Value::Null;
            }
            admin.put(station, 0, &form::body(&form)).await.expect_status(201);
        }
        let earlier_page = cluster.public(0, "/api/v1/results/ppwp/0?consistency=linearizable").await.text;
        amend_ballots(&cluster).await;
        let tied = json!({"1": 60, "2": 60, "3": 9, "4": 8, "5": 7, "6": 6, "7": 5, "8": 0});
        assert_eq!(elections::report(&cluster, "pkwkk-3273", STATIONS[0], tied).await, 201);
        for (station, step) in [(STATIONS[0], "certifications"), (STATIONS[1], "holds")] {
            admin.step(station, step, &json!({"reason": "rapat pleno"})).await.expect_status(200);
        }
        for words in [&["withdraw", STATIONS[2]][..], &["move", STATIONS[3], "--to", "3277011001009"]] {
            cluster.rakit_json(&[&["stations"], words, &["--reason", "SK 1"]].concat()).await.expect_code(0);
        }
        assert!(admin.put(STATIONS[4], 1, &form::body(&form::of_votes([70, 80, 20], 3))).await.status < 300);
        totals_of(&cluster, 15).await;
        let keys = cluster.folder().join("keys");
        write_file(&keys, &cluster.public(0, "/log/keys").await.text);
        let mut site = Self { cluster, version: PathBuf::new(), keys, earlier_page };
        site.version = site.publish("village").await;
        site
    }

    /// Publishes down to `depth`, into a directory of that name. Returns the path of the published version.
    pub(super) async fn publish(&self, depth: &str) -> PathBuf {
        let dir = self.cluster.folder().join(depth);
        let words = ["publish", "--sirekap", "--dir", text(&dir), "--depth", depth];
        self.cluster.rakit_json(&words).await.expect_code(0);
        fs::canonicalize(dir.join("current")).unwrap()
    }

    /// Verifies a directory or URL with the trusted keys.
    pub(super) async fn verify(&self, source: &str, more: &[&str]) -> CommandOutput {
        rakit(["verify", "results", source, "--json", "--keys", text(&self.keys)].iter().chain(more)).await
    }

    pub(super) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.version.join(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
    }

    /// Replaces, adds or removes a file, and removes its compressed variants.
    pub(super) fn put(&self, file: &str, content: Option<&[u8]>) -> Vec<Tampered> {
        let variants =
            [(format!("{file}.gz"), None), (format!("{file}.br"), None), (file.to_owned(), content)];
        variants.into_iter().map(|(file, content)| Tampered::file(self.version.join(file), content)).collect()
    }

    pub(super) fn edit(&self, file: &str, change: impl FnOnce(&mut Value)) -> Vec<Tampered> {
        let mut value = serde_json::from_str(&self.read(file)).unwrap();
        change(&mut value);
        assert_ne!(value.to_string(), self.read(file));
        self.put(file, Some(value.to_string().as_bytes()))
    }

    /// Replaces the first occurrence of a text.
    pub(super) fn replace(&self, file: &str, from: &str, to: &str) -> Vec<Tampered> {
        let before = self.read(file);
        assert!(before.contains(from), "{file} lacks {from}: {before}");
        self.put(file, Some(before.replacen(from, to, 1).as_bytes()))
    }

    /// Removes all files below a folder.
    pub(super) fn remove(&self, folder: &str) -> Vec<Tampered> {
        files_below(&self.version.join(folder)).into_iter().map(|file| Tampered::file(file, None)).collect()
    }

    /// Removes a contest from the published list of contests.
    pub(super) fn unlist(&self, id: &str) -> Vec<Tampered> {
        self.edit(LIST, |list| list["contests"].as_array_mut().unwrap().retain(|contest| contest["id"] != id))
    }

    /// Returns a copy of the national page in which one option has a million extra votes.
    pub(super) fn inflated(&self) -> Vec<u8> {
        let mut page: Value = serde_json::from_str(&self.read(NATION)).unwrap();
        add(&mut page["totals"]["votes"]["100026"], 1_000_000);
        page.to_string().into()
    }
}

pub(super) fn add(number: &mut Value, amount: u64) {
    *number = json!(number.as_u64().unwrap() + amount);
}

pub(super) fn gzip(plain: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(plain).unwrap();
    encoder.finish().unwrap()
}
