//! Rules about single source files: opening doc comment, characters, words.

use super::{SourceFile, no_complaints, project_files};

/// Rust files that may contain non-ASCII characters, for typography in text that users read.
const TYPOGRAPHY: &[&str] = &[];

fn rust_files() -> Vec<SourceFile> {
    project_files().into_iter().filter(|file| file.is("rs")).collect()
}

#[test]
fn modules_open_with_a_doc_comment() {
    let complaints: Vec<String> = rust_files()
        .iter()
        .filter(|file| !file.text().is_some_and(|text| text.trim_start().starts_with("//!")))
        .map(|file| format!("{}: does not open with a `//!` comment", file.path))
        .collect();
    no_complaints("a reader learns first what a module promises:", &complaints);
}

#[test]
fn rust_is_ascii() {
    let mut complaints = Vec::new();
    for file in rust_files() {
        let foreign = file.text().and_then(|text| {
            text.lines().enumerate().find(|(_, line)| !line.is_ascii()).map(|(number, _)| number + 1)
        });
        match (foreign, TYPOGRAPHY.contains(&file.path.as_str())) {
            (Some(line), false) => complaints.push(format!("{}:{line}: not ASCII", file.path)),
            (None, true) => {
                complaints.push(format!("{}: is ASCII; delete its line in TYPOGRAPHY", file.path));
            }
            (Some(_), true) | (None, false) => {}
        }
    }
    no_complaints("what looks alike should be alike:", &complaints);
}

#[test]
fn no_file_has_a_marker_of_unfinished_work() {
    // Each marker is split in two and joined at run time, so that this test does not flag its own source.
    let words =
        [["FIX", "ME"], ["TO", "DO:"], ["TO", "DO("], ["X", "XX"], ["todo", "!("], ["unimplemented", "!("]]
            .map(|parts| parts.concat());
    let mut complaints = Vec::new();
    for file in project_files() {
        for (number, line) in file.text().unwrap_or_default().lines().enumerate() {
            if let Some(word) = words.iter().find(|word| line.contains(word.as_str())) {
                complaints.push(format!("{}:{}: {word}", file.path, number + 1));
            }
        }
    }
    no_complaints("finish it or file an issue:", &complaints);
}

#[test]
fn no_file_holds_a_local_absolute_path() {
    let paths = [["/wo", "rk/"], ["/fa", "rm/"], ["/home", "/"], ["/Us", "ers/"]].map(|parts| parts.concat());
    let mut complaints = Vec::new();
    for file in project_files() {
        for (number, line) in file.text().unwrap_or_default().lines().enumerate() {
            if let Some(path) = paths.iter().find(|path| line.contains(path.as_str())) {
                complaints.push(format!("{}:{}: {path}", file.path, number + 1));
            }
        }
    }
    no_complaints("paths of one machine mean nothing on the next:", &complaints);
}

/// A word that only some files may use.
struct Reserved {
    word: &'static str,
    /// Path prefixes under which the word is banned.
    banned_in: &'static [&'static str],
    /// The files that may use the word.
    home: &'static [&'static str],
    why: &'static str,
}

const RESERVED: &[Reserved] = &[
    Reserved {
        word: "HashMap",
        banned_in: &["store/", "cluster/src/"],
        home: &[],
        why: "its order differs from node to node; use BTreeMap",
    },
    Reserved {
        word: "HashSet",
        banned_in: &["store/", "cluster/src/"],
        home: &[],
        why: "its order differs from node to node; use BTreeSet",
    },
    Reserved {
        word: "SystemTime::now",
        banned_in: &["api/", "chaos/", "cluster/src/", "node/", "store/"],
        home: &["cluster/src/clock.rs"],
        why: "wall time enters in one place",
    },
];

/// Whether a line is code. Only `//` comments are recognised.
fn is_code(line: &str) -> bool {
    !line.trim_start().starts_with("//")
}

#[test]
fn restricted_identifiers_occur_only_where_allowed() {
    let mut complaints = Vec::new();
    for file in rust_files() {
        for reserved in RESERVED {
            let covered = reserved.banned_in.iter().any(|prefix| file.path.starts_with(prefix));
            if !covered || reserved.home.contains(&file.path.as_str()) {
                continue;
            }
            for (number, line) in file.text().unwrap_or_default().lines().enumerate() {
                if is_code(line) && line.contains(reserved.word) {
                    complaints.push(format!(
                        "{}:{}: {}: {}",
                        file.path,
                        number + 1,
                        reserved.word,
                        reserved.why
                    ));
                }
            }
        }
    }
    no_complaints("some words have one home:", &complaints);
}
