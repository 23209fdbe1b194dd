//! Comments and names use plain words (docs/developing/style.md).

use std::collections::BTreeSet;

use super::{no_complaints, project_files};

/// Phrases that mark a roundabout comment or name.
const IDIOMS: &[&str] = &[
    "anew",
    "anybody",
    "beside",
    "called back",
    "everybody",
    "for ever",
    "judge",
    "judged",
    "looked at",
    "looked for",
    "looked through",
    "made up",
    "mend",
    "nobody",
    "plant",
    "planted",
    "see the module",
    "set apart",
    "shut out",
    "so long",
    "so many",
    "so much",
    "somebody",
    "storm",
    "the door",
    "those who",
    "told",
    "waited for",
    "whoever",
];

#[test]
fn comments_have_no_idioms() {
    let mut complaints = Vec::new();
    for file in project_files().iter().filter(|file| file.is("rs")) {
        let lines = (1..).zip(file.text().unwrap_or_default().lines());
        for (number, line) in lines.filter(|(_, line)| line.trim_start().starts_with("//")) {
            let words =
                line.to_lowercase().replace(|letter: char| !letter.is_alphanumeric() && letter != '_', " ")
                    + " ";
            if let Some(idiom) = IDIOMS.iter().find(|idiom| words.contains(&format!(" {idiom} "))) {
                complaints.push(format!("{}:{number}: {idiom}", file.path));
            }
        }
    }
    no_complaints("say who does what, in the terms of the field:", &complaints);
}

/// The text without comments and literals.
fn code(mut text: &str) -> String {
    let mut code = String::new();
    while let Some(first) = text.chars().next() {
        let hashes = text.strip_prefix('r').map(|rest| rest.len() - rest.trim_start_matches('#').len());
        let skipped = match (first, hashes) {
            ('/', _) if text.starts_with("//") => text.find('\n').unwrap_or(text.len()),
            ('\'', _) if text.starts_with("'\"'") => 3,
            ('\\', _) => 2,
            ('"', _) => {
                let mut escaped = false;
                let ends = |letter| {
                    let end = letter == '"' && !escaped;
                    escaped = letter == '\\' && !escaped;
                    end
                };
                text[1..].find(ends).expect("a string ends") + 2
            }
            (_, Some(hashes)) if text[1 + hashes..].starts_with('"') => {
                let end = format!("\"{}", "#".repeat(hashes));
                text[2 + hashes..].find(&end).expect("a raw string ends") + 3 + 2 * hashes
            }
            _ => 0,
        };
        code.push(if skipped == 0 { first } else { ' ' });
        text = &text[skipped.max(first.len_utf8())..];
    }
    code
}

/// The first of `IDIOMS` that occurs in an identifier, whether in snake case or camel case.
fn idiom_in(identifier: &str) -> Option<&'static str> {
    let mut words = String::from(" ");
    for (before, letter) in format!("_{identifier}").chars().zip(identifier.chars()) {
        if before.is_lowercase() && letter.is_uppercase() {
            words.push(' ');
        }
        words.push(if letter == '_' { ' ' } else { letter.to_ascii_lowercase() });
    }
    words.push(' ');
    IDIOMS.iter().copied().find(|idiom| words.contains(&format!(" {idiom} ")))
}

#[test]
fn identifiers_have_no_idioms() {
    let mut complaints = Vec::new();
    for file in project_files().iter().filter(|file| file.is("rs")) {
        let code = code(file.text().unwrap_or_default()) + &file.path;
        let names: BTreeSet<&str> =
            code.split(|letter: char| !letter.is_alphanumeric() && letter != '_').collect();
        let odd = names.into_iter().filter(|name| idiom_in(name).is_some());
        complaints.extend(odd.map(|name| format!("{}: {name}", file.path)));
    }
    no_complaints("name the thing, in the terms of the field:", &complaints);
}

#[test]
fn test_names_begin_with_their_subject() {
    let mut complaints = Vec::new();
    for file in project_files().iter().filter(|file| file.is("rs")) {
        let code = code(file.text().unwrap_or_default());
        let tests = ["#[test]", "#[tokio::test"].into_iter().flat_map(|mark| code.split(mark).skip(1));
        let names = tests.filter_map(|rest| rest.split_once("fn ")?.1.split('(').next());
        let odd = names
            .filter(|name| ["a_", "an_", "the_", "what_", "who_"].iter().any(|word| name.starts_with(word)));
        complaints.extend(odd.map(|name| format!("{}: {name}", file.path)));
    }
    no_complaints("a test's name gives subject, condition and result:", &complaints);
}

#[test]
fn idioms_are_found_in_identifiers_but_not_in_literals() {
    assert_eq!(["WasTold", "SO_MANY_MAX", "amendment"].map(idiom_in), [Some("told"), Some("so many"), None]);
    let sample = r##"a("b\"c", '"', '\"', r#"d"e"#) // f"##;
    assert_eq!(code(sample).replace([' ', ',', '\''], ""), "a()");
}
