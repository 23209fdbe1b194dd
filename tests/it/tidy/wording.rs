//! Comments use plain words (docs/developing/style.md).

use super::{no_complaints, project_files};

/// Phrases that mark a roundabout comment.
const IDIOMS: &[&str] = &[
    "anew",
    "anybody",
    "beside",
    "called back",
    "everybody",
    "for ever",
    "looked at",
    "looked for",
    "looked through",
    "made up",
    "mend",
    "nobody",
    "see the module",
    "set apart",
    "shut out",
    "so long",
    "so many",
    "so much",
    "somebody",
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
