//! The modules of each folder form layers: no module imports a sibling that imports it. A module counts with all that is
//! nested in it.

use std::collections::{BTreeMap, BTreeSet};

use super::{SourceFile, no_complaints, project_files};

/// The crates to check. Each has a lower bound for its number of imports, so that the test fails if the scan misses
/// imports.
///
/// Not listed: `api/contract`, where errors and parsers depend on each other.
const LAYERED: &[(&str, usize)] = &[
    ("store/tally/src/", 20),
    ("store/src/", 20),
    ("cluster/src/", 20),
    ("api/table/src/", 10),
    ("api/http/src/", 10),
    ("api/loading/src/", 0),
    ("api/reads/src/", 10),
    ("api/site/src/", 100),
    ("api/desk/src/", 100),
    ("api/src/", 100),
    ("node/setup/src/", 10),
    ("node/client/src/", 5),
    ("node/verify/src/", 20),
    ("node/backup/src/", 20),
    ("node/publish/src/", 20),
    ("node/sms/src/", 20),
    ("node/import/src/", 10),
    ("node/demo/src/", 20),
    ("node/tools/src/", 50),
    ("node/src/", 20),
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
    let text = text.split("\nmod tests {").next().unwrap_or(text);
    text.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n")
}

/// The product code of a crate's modules, by their paths: `crate::a::b` for `a/b.rs` and for `a/b/mod.rs`.
fn modules(files: &[SourceFile], source: &str) -> BTreeMap<String, String> {
    let mut modules = BTreeMap::new();
    for file in files.iter().filter(|file| !TEST_FILES.iter().any(|part| file.path.contains(part))) {
        if let Some(path) = file.path.strip_prefix(source).and_then(|path| path.strip_suffix(".rs")) {
            let segments = path.split('/').filter(|segment| !["lib", "mod"].contains(segment));
            let path: Vec<&str> = ["crate"].into_iter().chain(segments).collect();
            modules.insert(path.join("::"), product_code(file));
        }
    }
    modules
}

/// The module that each path stands for: itself, or the child from which its parent imports an item of that name.
fn homes(modules: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut homes = BTreeMap::new();
    for (parent, code) in modules {
        for import in code.split("use ").skip(1).filter_map(|rest| rest.split(';').next()) {
            let mut names =
                words(import.trim_start_matches("self::")).map(|name| format!("{parent}::{name}"));
            if let Some(child) = names.next().filter(|child| modules.contains_key(child)) {
                homes.extend(names.map(|name| (name, child.clone())));
            }
        }
    }
    homes.extend(modules.keys().map(|module| (module.clone(), module.clone())));
    homes
}

/// For each module, the siblings that it or a module nested in it imports.
fn imports(modules: &BTreeMap<String, String>) -> Imports {
    let homes = homes(modules);
    let mut imports = Imports::new();
    for (path, code) in modules {
        let segments: Vec<&str> = path.split("::").collect();
        let prefix = |length: usize| segments[..length].join("::") + "::";
        let mut code = code.clone();
        for length in 1..segments.len() {
            code = code.replace(&"super::".repeat(segments.len() - length), &prefix(length));
        }
        for length in 1..segments.len() {
            let parent = prefix(length);
            let module = segments[..=length].join("::");
            let named = code.split(&parent).skip(1).flat_map(first_segments);
            let named = named.filter_map(|name| homes.get(&format!("{parent}{name}")));
            let siblings: Vec<String> = named.filter(|named| **named != module).cloned().collect();
            imports.entry(module).or_default().extend(siblings);
        }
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
fn modules_have_no_import_cycles() {
    let files = project_files();
    let mut complaints = Vec::new();
    for (source, imports_min) in LAYERED {
        let imports = imports(&modules(&files, source));
        assert!(imports.values().flatten().count() > *imports_min, "{source}: too few imports were found");
        complaints.extend(
            unlayered(imports).iter().map(|(module, named)| format!("{source}: {module} -> {named:?}")),
        );
    }
    no_complaints("move what both modules need into one below them:", &complaints);
}

#[test]
fn import_cycle_between_nested_modules_is_detected() {
    let circle = |last: &str| {
        let modules = [
            ("crate::a", "pub use self::one::First;"),
            ("crate::a::one", "use super::{two::{b, c}, three,\n};"),
            ("crate::a::two", ""),
            ("crate::a::three", ""),
            ("crate::a::three::inner", last),
        ];
        let modules = modules.map(|(path, code)| (path.to_owned(), code.to_owned()));
        unlayered(imports(&modules.into())).into_keys().collect::<Vec<_>>()
    };
    assert!(circle("use crate::a::two::b;").is_empty());
    for import in ["use super::super::First;", "use crate::a::one::First;"] {
        assert_eq!(circle(import), ["crate::a::one", "crate::a::three"], "{import}");
    }
}
