//! Reads files of forms as `rakit import tallies --partial` does, without a cluster.
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod columns;
mod damage;
mod lines;
mod rows;
mod stations;

use std::collections::BTreeMap;

use node_client::table_file::TableFile;
use node_import::feed::{Content, Feed, Layout, with_place_columns};
use node_import::mapping::Mapping;
use node_import::places::Gazetteer;
use node_setup::failure::Failure;
use tally::contest::Contest;
use tally::region::RegionCode;

const OWN: &str = "kode_tps,suara_p1,suara_p2,suara_p3";
const BY_ID: &str = "kode_tps,votes.100025,votes.100026,votes.100027";
/// A mapping for `kode_tps,Ani,Budi,Cici`.
const WIDE: &str = "[columns]\nsuara_p1 = 'Ani'\nsuara_p2 = 'Budi'\nsuara_p3 = 'Cici'\n";
/// A mapping for `kode_tps,calon,suara`.
const LONG: &str = "[rows]\nkey = 'calon'\ncount = 'suara'\nabsent_is_zero = true\n\
    [columns]\nsuara_p1 = '1'\nsuara_p2 = '2'\nsuara_p3 = '3'\n";
/// The start of a mapping for `Kecamatan,Desa,TPS`.
const BY_NAME: &str = "station = 'TPS'\nvillage = ['Kecamatan', 'Desa']\n";
const VILLAGES: [(&str, [&str; 3]); 6] = [
    ("3207012001", ["Ciamis", "Ciamis", "Sukamaju"]),
    ("3207012002", ["Ciamis", "Ciamis", "Imbanagara Raya"]),
    ("3207022001", ["Ciamis", "Cikoneng", "Sukamaju"]),
    ("3207022002", ["Ciamis", "Cikoneng", "Suka Maju"]),
    ("3207032001", ["Ciamis", "Cipaku", "Buniseuri"]),
    ("3205012001", ["Garut", "Cipaku", "Buniseuri"]),
];

fn presidential() -> Contest {
    let mut body: serde_json::Value =
        serde_json::from_str(include_str!("../../../assets/contest-ppwp-2024.json")).unwrap();
    body["contests"][0]["partial_forms"] = true.into();
    api_contract::dto::contests::Contests::parse(&body).unwrap().remove(0)
}

fn open(text: &str, mapping: &str) -> Result<(TableFile, Layout), Failure> {
    let file = TableFile::embedded("feed", text.as_bytes())?;
    let mapping = with_place_columns(toml::from_str::<Mapping>(mapping).unwrap(), &file);
    let mut layout = Layout::new(&presidential(), &mapping, None)?;
    if layout.needs_villages(&file) {
        let mut villages = Gazetteer::default();
        for (code, names) in VILLAGES {
            villages.add_path(RegionCode::parse(code).unwrap(), &names);
        }
        layout.learn(&file, &villages)?;
    }
    Ok((file, layout))
}

fn contents_of(feed: &Feed<'_>) -> Vec<Content> {
    // A checked file must not fail while its forms are being stored.
    feed.entries().map(|entry| entry.unwrap().content).collect()
}

/// What a file holds, or the message that stops it.
fn contents(text: &str, mapping: &str) -> Result<Vec<Content>, String> {
    let read = open(text, mapping).and_then(|(file, layout)| Ok(contents_of(&Feed::check(&file, &layout)?)));
    read.map_err(|failure| failure.text)
}

/// The votes that would be stored, by station.
fn votes_of(contents: Vec<Content>) -> BTreeMap<u64, Vec<u32>> {
    let mut votes = BTreeMap::new();
    for content in contents {
        if let Content::Form(station, form) = content {
            assert_eq!(votes.insert(station.number(), form.votes), None, "{station} has two forms");
        }
    }
    votes
}

/// The votes that would be stored, in the order of the stations' codes.
fn votes(text: &str, mapping: &str) -> Vec<Vec<u32>> {
    votes_of(contents(text, mapping).unwrap()).into_values().collect()
}
