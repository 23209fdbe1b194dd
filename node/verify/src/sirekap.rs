//! Compares a region's totals in the format of Sirekap (the KPU's result system) with the region's page of results.
//!
//! A Sirekap file has no log index, so the file and the page may show different moments. A mismatch therefore counts
//! only if no recent log entry could explain it.

use std::collections::BTreeMap;

use api_contract::dto::results::{Progress, ResultChild, ResultsPage, Totals};
use api_contract::dto::text::{local_seconds, parse_time};
use node_setup::text;
use serde_json::Value;
use tally::calendar::Zone;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::finding::excerpt;
use super::json;

/// Limits for the nesting depth and key length of a file.
const DEPTH_MAX: usize = 4;
const KEY_BYTES_MAX: usize = 64;

/// A file's values, each stored under its path of JSON keys. Zero and false values are left out.
type Values = BTreeMap<Vec<String>, String>;

/// How a file differs from the page.
pub(crate) struct Mismatch {
    /// Whether the Sirekap file is older than the page, according to its timestamp or its number of forms.
    pub(crate) is_older: bool,
    pub(crate) text: String,
}

pub(crate) fn path(contest: ContestId, region: RegionCode) -> String {
    let above = region.ancestry().filter(|code| *code != RegionCode::NATION);
    format!(
        "/pemilu/hhcw/{contest}{}.json",
        above.fold(String::new(), |below, code| format!("/{code}{below}"))
    )
}

fn insert(values: &mut Values, keys: &[&str], value: &str) {
    let value = if value.contains('.') { value.trim_end_matches('0').trim_end_matches('.') } else { value };
    if !matches!(value, "0" | "false") {
        values.insert(keys.iter().map(|key| (*key).to_owned()).collect(), value.to_owned());
    }
}

fn flatten(value: &Value, keys: &[&str], values: &mut Values) {
    if keys.len() > DEPTH_MAX || keys.last().is_some_and(|key| key.len() > KEY_BYTES_MAX) {
        // The key path is too long: copying it for each value could exhaust memory. Record a placeholder key instead,
        // which no valid file has.
        insert(values, &["?"], "?");
    } else if let Some(object) = value.as_object() {
        for (key, value) in object {
            flatten(value, &[keys, &[key.as_str()]].concat(), values);
        }
    } else if !(value.is_string() && matches!(keys, ["ts" | "mode" | "demo"] | [.., "psu"])
        || keys == ["notices"])
    {
        insert(values, keys, &value.to_string());
    }
}

fn percent(reported: u64, stations: u64) -> String {
    let hundredths = (u128::from(reported) * 10_000).checked_div(stations.into()).unwrap_or(0).min(10_000);
    format!("{}.{:02}", hundredths / 100, hundredths % 100)
}

/// The stations that a file gives as its progress. In a directory of release 0.4.0, they include held forms.
fn counted(progress: &Progress) -> u64 {
    progress.counted.unwrap_or(progress.reported)
}

fn insert_votes(values: &mut Values, keys: &[&str], totals: &Totals) {
    for (option, votes) in &totals.votes.0 {
        insert(values, &[keys, &[option.as_str()]].concat(), &votes.to_string());
    }
}

fn expected(page: &ResultsPage, is_election: bool) -> Values {
    let (mut values, progress) = (Values::new(), &page.progress);
    insert_votes(&mut values, &["chart"], &page.totals);
    if !is_election {
        insert(&mut values, &["chart", "persen"], &percent(counted(progress), progress.stations));
    }
    insert(&mut values, &["progres", "total"], &progress.stations.to_string());
    insert(&mut values, &["progres", "progres"], &counted(progress).to_string());
    for child in &page.children {
        let ResultChild::Region(line) = child else { continue };
        let (code, reported) = (line.code.as_str(), line.progress.reported);
        insert_votes(&mut values, &["table", code], &line.totals);
        insert(
            &mut values,
            &["table", code, "persen"],
            &percent(counted(&line.progress), line.progress.stations),
        );
        insert(&mut values, &["table", code, "status_progress"], &(reported > 0).to_string());
    }
    values
}

/// Compares the Sirekap file of a region above village level with the region's page. `None` if their numbers match.
pub(crate) fn compare(bytes: &[u8], page: &ResultsPage, is_election: bool) -> Option<Mismatch> {
    let Some(file) = json::parse(bytes) else {
        let text = text!("bukan JSON, atau mengulang kunci", "it is not JSON, or repeats a key");
        return Some(Mismatch { is_older: false, text });
    };
    let (mut shown, expected) = (Values::new(), expected(page, is_election));
    flatten(&file, &[], &mut shown);
    let keys = shown.keys().chain(expected.keys()).find(|keys| shown.get(*keys) != expected.get(*keys))?;
    let [shown, expected] = [&shown, &expected].map(|of| excerpt(of.get(keys).map_or("0", String::as_str)));
    let field = excerpt(&keys.join("."));
    let text =
        text!("{field} adalah {shown}, seharusnya {expected}", "{field} is {shown} in place of {expected}");
    let time = page.as_of.at.as_deref().and_then(parse_time).and_then(|at| local_seconds(at, Zone::West));
    let reported = file.pointer("/progres/progres").and_then(Value::as_u64);
    // To detect an older file, compare the number of forms as well as the timestamp. Until a region has its first form,
    // the file's timestamp is just the polling day.
    let is_older = reported.is_some_and(|reported| reported < counted(&page.progress))
        || file
            .get("ts")
            .and_then(Value::as_str)
            .zip(time)
            .is_some_and(|(shown, time)| shown < time.as_str());
    Some(Mismatch { is_older, text })
}
