//! Translates a node's messages into the user's language.
//!
//! A node sends each message both as text and as a code with values. The command translates the code. It falls back to
//! the text if it does not know the code, which can happen when the node runs another release.

use api_contract::client::NO_ANSWER;
use api_contract::dto::flags::Flag;
use api_contract::error::{Cause, Code, FieldError, ProblemBody};
use node_setup::messages::{Language, language};
use node_setup::text;
use serde_json::Value;

fn translated(cause: Option<&Cause>) -> Option<String> {
    Some(cause?.message()?.text(language()))
}

/// What is wrong with a field.
pub fn field(error: &FieldError) -> String {
    translated(error.cause.as_ref()).unwrap_or_else(|| error.detail.clone())
}

/// All field errors on one line, each with its JSON pointer.
pub fn fields(errors: Option<&[FieldError]>) -> String {
    let lines = errors.into_iter().flatten().map(|error| format!("{}: {}", error.pointer, field(error)));
    lines.collect::<Vec<_>>().join("; ")
}

/// Explains why a call failed on all nodes. Uses the last error response (`problem`) if there was one, or else the last
/// error (`last`).
pub fn unavailable(last: String, problem: Option<&ProblemBody>) -> String {
    match problem {
        Some(problem) => format!("{}: {}", problem.code, detail(problem)),
        None if last == NO_ANSWER => text!("tidak ada jawaban pada waktunya", "no answer in time"),
        None => last,
    }
}

/// `flag` names a rule that `form` breaks. Returns a description of that rule, with the values of the form fields
/// involved.
pub fn flag(flag: &Flag, form: &Value) -> String {
    let english = match flag.rule.as_str() {
        _ if language() != Language::English => None,
        "R07" => Some("The votes of all options do not add up to the valid votes"),
        "R08" => Some("Valid and invalid votes do not add up to the total"),
        "R09" => Some("The total differs from the turnout"),
        "R10" => Some("The total differs from the ballots used"),
        "R11" => Some("The voters of DPT, DPTb and DPK do not add up to the turnout"),
        "R12" => Some("Men and women do not add up to the total"),
        "R13" => Some("Used, returned and unused ballots do not add up to those received"),
        "R14" => Some("More voters of the DPT have voted than it lists"),
        "R15" => Some("There are more votes than ballots"),
        "R16" => Some("The form's DPT differs from the voter list"),
        "R17" => Some("The numbers are too large for one station"),
        "R29" => Some("The votes do not fit the station's voters in the register"),
        _ => None,
    };
    let Some(english) = english else { return format!("{}: {}", flag.rule, flag.message) };
    // A ballot may have 200 options, so their votes appear as one sum.
    let (votes, boxes): (Vec<_>, Vec<_>) = flag.fields.iter().partition(|field| field.starts_with("/votes/"));
    let count = |field: &str| form.pointer(field)?.as_u64();
    let sum = (!votes.is_empty())
        .then(|| format!("votes {}", votes.iter().filter_map(|field| count(field)).sum::<u64>()));
    let boxes =
        boxes.iter().filter_map(|field| Some(format!("{} {}", field.strip_prefix('/')?, count(field)?)));
    format!("{}: {english} ({}).", flag.rule, sum.into_iter().chain(boxes).collect::<Vec<_>>().join(", "))
}

/// Returns the `detail` text of an error response. The default `detail` is written for officers, so this may replace it
/// with a text for operators.
pub fn detail(problem: &ProblemBody) -> String {
    translated(problem.extra.cause.as_ref()).unwrap_or_else(|| match Code::parse(&problem.code) {
        Some(code) if code.advice(Language::Indonesian) != problem.detail => problem.detail.clone(),
        Some(Code::DiskFull) => disks_full(),
        Some(code) => code.advice(language()),
        None => problem.detail.clone(),
    })
}

/// The advice for the operator when writes are refused for lack of disk space.
pub fn disks_full() -> String {
    text!(
        "diska mayoritas simpul hampir penuh; lihat mana dengan `rakit status`, kosongkan tempat (docs/operating/full-disk.md), lalu jalankan lagi",
        "the disks of a majority are nearly full; see which with `rakit status`, free some space (docs/operating/full-disk.md), then run it again"
    )
}
