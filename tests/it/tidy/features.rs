//! Building only the `rakit` package enables the same Cargo features as building the whole workspace, so that `make
//! demo` and `make test` share every compiled crate.

use std::collections::BTreeMap;
use std::process::Command;

use super::{no_complaints, root};

/// For each library used by the selected packages, lists the feature sets that it is compiled with.
fn features(selection: &[&str]) -> BTreeMap<String, Vec<String>> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output = Command::new(cargo)
        .args(["tree", "--offline", "--locked", "--no-dedupe", "--prefix", "none", "--format", "{p}\t{f}"])
        .args(selection)
        .current_dir(root())
        .output()
        .expect("cargo lists dependencies");
    assert!(output.status.success(), "cargo tree: {}", String::from_utf8_lossy(&output.stderr));
    let mut found: BTreeMap<String, Vec<String>> = BTreeMap::new();
    // In the output, an empty line separates the dependency trees of two packages.
    for (library, features) in
        String::from_utf8_lossy(&output.stdout).lines().filter_map(|line| line.split_once('\t'))
    {
        let sets = found.entry(library.to_owned()).or_default();
        if !sets.iter().any(|set| set == features) {
            sets.push(features.to_owned());
        }
    }
    for sets in found.values_mut() {
        sets.sort();
    }
    found
}

#[test]
fn rakit_package_and_workspace_select_the_same_cargo_features() {
    let workspace = features(&["--workspace"]);
    let complaints: Vec<String> = features(&["--package", "rakit", "--edges", "normal,build"])
        .into_iter()
        .filter(|(library, sets)| workspace.get(library) != Some(sets))
        .map(|(library, sets)| {
            format!("{library}: features {sets:?}, in the workspace {:?}", workspace.get(&library))
        })
        .collect();
    no_complaints("choose these features in node/Cargo.toml too:", &complaints);
}
