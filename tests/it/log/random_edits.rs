//! Property: `rakit verify results` fails after any edit of a published site that changes a number for a reader.

use std::path::Path;

use serde_json::{Value, json};
use tests::files::{files_below, text};
use tests::random::Random;

use super::sample_site::{SampleSite, gzip};

const SEED: u64 = 0x2024_0214;
const EDITS: usize = 100;

/// Returns a JSON pointer to each number in `value`.
fn numbers(value: &Value, pointer: &str) -> Vec<String> {
    let below = |key: String, value| numbers(value, &format!("{pointer}/{key}"));
    match value {
        Value::Object(object) => object.iter().flat_map(|(key, value)| below(key.clone(), value)).collect(),
        Value::Array(items) => {
            items.iter().enumerate().flat_map(|(at, item)| below(at.to_string(), item)).collect()
        }
        Value::Number(_) => vec![pointer.to_owned()],
        Value::Null | Value::Bool(_) | Value::String(_) => Vec::new(),
    }
}

/// Changes one number and returns its JSON pointer. Skips counters that are not results. Also skips a village's total
/// of registered voters: the page does not list that number per station, so the verifier cannot check the total.
fn change_number(file: &mut Value, random: &mut Random) -> String {
    let is_village = file["region"]["level"] == "village";
    let mut pointers = numbers(file, "");
    pointers.retain(|pointer| {
        !(["/version", "/next_poll_ms", "/as_of/index"].iter().any(|end| pointer.ends_with(end))
            || is_village && pointer == "/progress/registered")
    });
    let pointer = random.pick(&pointers).clone();
    let number = file.pointer_mut(&pointer).unwrap();
    let before = number.as_u64().unwrap_or(100);
    *number = json!(if before > 0 && pointer.ends_with("/flags") {
        0
    } else {
        before + random.pick(&[1, 7, 1_000_000])
    });
    pointer
}

/// Edits a JSON page at random. Returns a description of the edit, and the new content or `None` to remove the page.
fn edit_page(before: &str, random: &mut Random) -> (String, Option<String>) {
    let mut page: Value = serde_json::from_str(before).unwrap();
    let row = random.below(page["children"].as_array().unwrap().len());
    let options: Vec<String> = page["totals"]["votes"].as_object().unwrap().keys().cloned().collect();
    let has_forms = page["progress"]["reported"] != 0;
    let what = match random.below(10) {
        0 if has_forms => return ("removed".to_owned(), None),
        1 => {
            return (
                "repeated key".to_owned(),
                Some(before.replacen(",\"invalid\"", ",\"valid\":9,\"invalid\"", 1)),
            );
        }
        2 => format!("removed {}", page["children"].as_array_mut().unwrap().remove(row)),
        3 => {
            let twin = page["children"][row].clone();
            page["children"].as_array_mut().unwrap().insert(row, twin);
            format!("repeated row {row}")
        }
        4 if has_forms && options.len() > 1 => {
            let [first, second] = [0, 1].map(|at| format!("\"{}\":", options[at]));
            let swapped = before.replace(&first, "\0").replace(&second, &first).replace('\0', &second);
            return ("swapped options".to_owned(), Some(swapped));
        }
        _ => change_number(&mut page, random),
    };
    (what, Some(page.to_string()))
}

/// Changes one digit in an HTML text node that starts with a digit and is not a timestamp.
fn edit_html(before: &str, random: &mut Random) -> (String, Option<String>) {
    let mut digits = Vec::new();
    for (start, _) in before.match_indices('>') {
        let text = before[start..].split('<').next().unwrap();
        if text[1..].trim_start().starts_with(|first: char| first.is_ascii_digit()) && !text.contains("WIB") {
            digits.extend(
                text.match_indices(|one: char| one.is_ascii_digit()).map(|(at, _)| (start + at, text)),
            );
        }
    }
    let (at, text) = *random.pick(&digits);
    let digit = (before[at..=at].parse::<usize>().unwrap() + 1 + random.below(9)) % 10;
    (format!("byte {at} in {text}"), Some(format!("{}{digit}{}", &before[..at], &before[at + 1..])))
}

fn edit_sirekap(before: &str, random: &mut Random) -> (String, Option<String>) {
    let mut file = serde_json::from_str(before).unwrap();
    (change_number(&mut file, random), Some(file.to_string()))
}

/// Lists the site's files in three groups:
/// - the JSON result pages
/// - the HTML pages of the nation and the province
/// - the national sums in Sirekap's format
fn files_by_kind(version: &Path) -> [Vec<String>; 3] {
    let mut kinds: [Vec<String>; 3] = Default::default();
    for file in files_below(version) {
        let file = text(file.strip_prefix(version).unwrap());
        let kind = match file.split('/').collect::<Vec<_>>()[..] {
            ["api", "v1", "results", _, _, "index.json"] => 0,
            ["index.html"] | [_, "0" | "32", "index.html"] => 1,
            // Skip the national files of elections without parties. Their candidates' votes appear only in the
            // constituencies' files.
            ["pemilu", "hhcw", "pdpd.json" | "pkwkk.json"] => continue,
            ["pemilu", "hhcw", name] if name.split('.').next_back() == Some("json") => 2,
            _ => continue,
        };
        kinds[kind].push(file.to_owned());
    }
    kinds
}

#[tokio::test]
async fn verifier_detects_random_edits_of_numbers() {
    let (site, mut random) = (SampleSite::start().await, Random(SEED));
    let (files, mut missed) = (files_by_kind(&site.version), Vec::new());
    for _ in 0..EDITS {
        let kind = *random.pick(&[0, 0, 0, 1, 1, 2]);
        let file = random.pick(&files[kind]);
        let (what, content) = [edit_page, edit_html, edit_sirekap][kind](&site.read(file), &mut random);
        let _edited = match content {
            Some(content) if random.below(4) == 0 => {
                site.put(&format!("{file}.gz"), Some(&gzip(content.as_bytes())))
            }
            content => site.put(file, content.as_deref().map(str::as_bytes)),
        };
        if site.verify(text(&site.version), &[]).await.code != 3 {
            missed.push(format!("{file}: {what}"));
        }
    }
    assert!(missed.is_empty(), "seed {SEED:#x}: {} of {EDITS} edits passed: {missed:#?}", missed.len());
    site.verify(text(&site.version), &["--strict"]).await.expect_code(0);
}
