//! The sites of a new cluster's nodes. `rakit init` and `rakit restore` store them on the node with the lowest id.
//!
//! Invariant: that node writes them to the log once, and then removes the file.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use tally::sites::{NAME_BYTES_MAX, name_allowed};

use crate::durable::{self, Access};
use crate::failure::{Failure, file_error};
use crate::text;

const FILE: &str = "sites.json";
const VERSION: u32 = 1;

/// The site of each node that has one, by node id.
pub type FirstSites = BTreeMap<u64, String>;

#[derive(Deserialize, Serialize)]
struct SitesFile {
    version: u32,
    nodes: FirstSites,
}

/// Parses the value of `--site`.
pub fn parse_name(name: &str) -> Result<String, String> {
    if name_allowed(name) {
        return Ok(name.to_owned());
    }
    Err(text!(
        "harus 1 sampai {NAME_BYTES_MAX} huruf kecil, angka, titik, - atau _",
        "must be 1 to {NAME_BYTES_MAX} lower-case letters, digits, dots, - or _"
    ))
}

/// The site of each of `nodes` nodes, from the values of `--site`. Empty without the flag.
pub fn for_each_node(names: &[String], nodes: usize) -> Result<Vec<String>, Failure> {
    if names.len() > 1 && names.len() != nodes {
        return Err(Failure::usage(text!(
            "beri satu --site, atau satu untuk setiap simpul",
            "give one --site, or one for each node"
        )));
    }
    Ok(names.iter().cycle().take(nodes.min(tally::sites::NODES_MAX)).cloned().collect())
}

/// Writes the sites into a data directory, unless there are none.
pub fn save(data: &Path, nodes: FirstSites) -> Result<(), Failure> {
    if nodes.is_empty() {
        return Ok(());
    }
    let path = data.join(FILE);
    let bytes = serde_json::to_vec(&SitesFile { version: VERSION, nodes });
    let bytes = bytes.map_err(|error| file_error(&path, &error))?;
    durable::write(&path, &bytes, Access::Owner).map_err(|error| file_error(&path, &error))
}

/// `None` if this node has no sites to write to the log.
pub fn load(data: &Path) -> Result<Option<FirstSites>, Failure> {
    let path = data.join(FILE);
    let Some(SitesFile { version, nodes }) = durable::read_json(&path)? else { return Ok(None) };
    if version != VERSION || !nodes.values().all(|name| name_allowed(name)) {
        return Err(file_error(&path, &io::ErrorKind::InvalidData));
    }
    Ok(Some(nodes))
}

/// Removes the file. Call it once the sites are in the log.
pub fn finished(data: &Path) -> io::Result<()> {
    durable::remove(&data.join(FILE))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_sites_match_golden_json_and_other_versions_are_refused() {
        let data = tempfile::tempdir().unwrap();
        let path = data.path().join(FILE);
        let nodes = FirstSites::from([(1, "jakarta".to_owned()), (2, "batam".to_owned())]);
        save(data.path(), nodes.clone()).unwrap();
        let golden = r#"{"version":1,"nodes":{"1":"jakarta","2":"batam"}}"#;
        assert_eq!(std::fs::read_to_string(&path).unwrap(), golden);
        assert_eq!(load(data.path()).unwrap(), Some(nodes));
        for wrong in [r#"{"version":2,"nodes":{}}"#, r#"{"version":1,"nodes":{"1":"A"}}"#, "{"] {
            durable::write(&path, wrong.as_bytes(), Access::Owner).unwrap();
            assert!(load(data.path()).unwrap_err().to_string().contains(FILE), "{wrong}");
        }
        finished(data.path()).unwrap();
        assert_eq!(load(data.path()).unwrap(), None);
    }
}
