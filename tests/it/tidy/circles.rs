//! The top-level modules of a crate form layers: no module imports one that imports it.

use std::collections::{BTreeMap, BTreeSet};

use super::{SourceFile, no_complaints, project_files};

/// The crates to check. Each has a lower bound for its number of imports, so that the test fails if the scan misses
/// imports.
///
/// Not listed: `api/contract`, where errors and parsers depend on each other, and `api/desk`, which has only two large
/// modules.
const LAYERED: &[(&str, usize)] = &[
    ("store/tally/src/", 20),
    ("store/src/", 20),
    ("cluster/src/", 20),
    ("api/table/src/", 10),
    ("api/http/src/", 10),
    ("api/reads/src/", 10),
    ("api/site/src/", 2),
    ("api/src/", 2),
    ("node/setup/src/", 10),
    ("node/client/src/", 5),
    ("node/verify/src/", 20),
    ("node/publish/src/", 20),
    ("node/sms/src/", 20),
    ("node/import/src/", 10),
    ("node/demo/src/", 20),
    ("node/tools/src/", 2),
    ("node/src/", 2),
    ("chaos/checkers/src/", 2),
    ("chaos/live/src/", 20),
    ("chaos/sim/src/", 20),
];

/// Test code may import from any layer.
const TEST_FILES: &[&str] = &["/tests/", "/tests.rs", "_tests.rs", "/golden.rs", "/contract.rs"];

type Imports = BTreeMap<String, BTreeSet<String>>;

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}

/// Parses the path or `{...}` group at the start of `text`, and returns each path's first segment. `a::b` gives `a`,
/// and `{a::{b}, c}` gives `a` and `c`.
fn first_segments(text: &str) -> Vec<&str> {
    let Some(group) = text.strip_prefix('{') else { return words(text).take(1).collect() };
    let mut segments: Vec<&str> = words(group).take(1).collect();
    let mut depth = 0;
    for (offset, letter) in group.char_indices() {
        match letter {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 && !group[offset + 1..].trim_start().starts_with('}') => {
                segments.extend(words(&group[offset..]).next());
            }
            _ => {}
        }
    }
    segments
}

fn product_code(file: &SourceFile) -> String {
    let text = file.text().unwrap_or_default();
    let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or(text);
    text.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n")
}

fn imports(files: &[SourceFile], source: &str) -> Imports {
    let root = files.iter().find(|file| file.path == format!("{source}lib.rs")).expect("a lib.rs");
    let root = product_code(root);
    // Importing an item that `lib.rs` re-exports counts as importing the module that defines it.
    let mut homes = BTreeMap::new();
    for export in root.split("pub use ").skip(1).filter_map(|rest| rest.split(';').next()) {
        let module = words(export).next().unwrap_or_default();
        homes.extend(
            words(export).filter(|name| name.starts_with(char::is_uppercase)).map(|name| (name, module)),
        );
    }
    let mut imports = Imports::new();
    for file in files.iter().filter(|file| file.is("rs")) {
        let Some(path) = file.path.strip_prefix(source) else { continue };
        if path == "lib.rs" || TEST_FILES.iter().any(|part| file.path.contains(part)) {
            continue;
        }
        let module = words(path).next().unwrap_or_default();
        let depth = path.trim_end_matches("/mod.rs").split('/').count();
        let code = product_code(file).replace(&"super::".repeat(depth), "crate::");
        let named = code.split("crate::").skip(1).flat_map(first_segments);
        let named = named.map(|name| homes.get(name).copied().unwrap_or(name)).filter(|name| *name != module);
        imports.entry(module.to_owned()).or_default().extend(named.map(str::to_owned));
    }
    imports
}

/// The modules that are part of an import cycle, or import from such a module.
fn unlayered(mut imports: Imports) -> Imports {
    loop {
        let before = imports.clone();
        imports.retain(|_, named| named.iter().any(|name| before.contains_key(name)));
        if imports.len() == before.len() {
            return imports;
        }
    }
}

#[test]
fn top_level_modules_have_no_import_cycles() {
    let files = project_files();
    let mut complaints = Vec::new();
    for (source, imports_min) in LAYERED {
        let imports = imports(&files, source);
        assert!(imports.values().flatten().count() > *imports_min, "{source}: too few imports were found");
        complaints.extend(
            unlayered(imports).iter().map(|(module, named)| format!("{source}{module} -> {named:?}")),
        );
    }
    no_complaints("move what both modules need into one below them:", &complaints);
}

#[test]
fn import_cycle_is_detected() {
    let edge = |from: &str, to: &str| (from.to_owned(), BTreeSet::from([to.to_owned()]));
    assert!(unlayered([edge("a", "b"), edge("b", "c")].into()).is_empty());
    assert_eq!(unlayered([edge("a", "b"), edge("b", "a"), edge("c", "d")].into()).len(), 2);
    assert_eq!(first_segments("{a::{b, c}, d,\n};\nuse e;"), ["a", "d"]);
}
