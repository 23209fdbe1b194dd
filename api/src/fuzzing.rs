//! Fuzz targets for client input. `tests/fuzz` drives them, and the tests below replay the saved corpus.
//!
//! A target panics only if a property fails: parsed values must survive a round trip, and an accepted image must be
//! accepted again. Not part of release builds.
#![allow(clippy::missing_panics_doc, reason = "fuzz targets panic when a property fails")]

use api_contract::credentials::code;
use api_contract::dto::{
    accounts, attachments, audit, batch, body, changes, cluster, complaints, contests, epochs, form, joining,
    master, regions, results, session, stations, status, steps, submission, text,
};
use api_contract::{error, limits};
use api_reads::ports::{AuditPosition, ComplaintPosition};
use api_reads::sirekap::SirekapFile;
use api_site::export::region::Format;
use api_site::web::Target;
use api_site::{publisher, search};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tally::complaint::{COMPLAINT_ANSWER_BYTES_MAX, COMPLAINT_BYTES_MAX, text_allowed};
use tally::contest::Contest;
use tally::ids::LogTime;

use crate::auth::{second_factor, token};

/// Fuzzes JSON request bodies. The first byte selects the endpoint.
pub fn bodies(data: &[u8]) {
    let Some((kind, bytes)) = data.split_first() else { return };
    let Ok(value) = body::parse(bytes) else { return };
    let written = body::canonical(&value);
    let again = body::parse(written.as_bytes());
    let same = again.is_ok_and(|again| body::canonical(&again) == written);
    assert!(same || !all_integers(&value), "the canonical form must be stable: {written}");
    let contest = tally::sample::contest();
    let contest = Some(&contest).filter(|_| kind.is_ascii_lowercase());
    match kind.to_ascii_lowercase() {
        b'f' => report(&value, contest),
        b'v' => drop(steps::ReviewBody::parse(&value, contest)),
        b'b' => items(&value, contest),
        b'h' => drop(steps::StepBody::parse(&value)),
        b'k' => complaint(&value, contest),
        b's' => drop(session::SignInBody::parse(&value)),
        b'n' => drop(accounts::NewAccountBody::parse(&value)),
        b'p' => drop(accounts::AccountPatch::parse(&value)),
        b'w' => drop(accounts::PasswordBody::parse(&value)),
        b't' => drop(accounts::SecondFactorBody::parse(&value)),
        b'r' => drop(master::RegionsBody::parse(&value)),
        b'a' => drop(master::AccountsBody::parse(&value)),
        b'c' => drop(contests::Contests::parse(&value)),
        b'i' => drop(joining::InvitationBody::parse(&value)),
        b'j' => join(&value),
        b'q' => drop(joining::JoinAnswer::parse(&value)),
        b'm' => drop(cluster::MemberBody::parse(&value)),
        b'x' => drop((cluster::parse_transfer(&value), cluster::ReplacementBody::parse(&value))),
        b'l' => drop(cluster::Level::parse(&value)),
        b'z' => answers(bytes),
        _ => {}
    }
}

/// Whether all numbers are integers. Floats may not round-trip exactly, and every endpoint refuses them.
fn all_integers(value: &Value) -> bool {
    match value {
        Value::Number(number) => !number.is_f64(),
        Value::Array(values) => values.iter().all(all_integers),
        Value::Object(map) => map.values().all(all_integers),
        Value::Null | Value::Bool(_) | Value::String(_) => true,
    }
}

/// Checks that a parsed form is unchanged after it is written as JSON, with all keys, and parsed again.
fn report(value: &Value, contest: Option<&Contest>) {
    let Ok(submission) = submission::TallyBody::parse(value, contest) else { return };
    let Some(contest) = contest else { return };
    let wire = form::Form::of(&submission.form, contest);
    let Ok(written) = serde_json::to_value(&wire) else { return };
    assert!(form::Form::parse(&written, contest).is_ok_and(|again| again == submission.form), "{written}");
    assert!(
        serde_json::from_value::<form::Form>(written.clone()).is_ok_and(|typed| typed == wire),
        "the typed client reads what is written: {written}"
    );
}

/// Checks that a parsed complaint or reply contains only text that a form's page may show.
fn complaint(value: &Value, contest: Option<&Contest>) {
    if let Ok((_, text)) = complaints::ComplaintAnswerBody::parse(value) {
        assert!(text_allowed(&text, COMPLAINT_ANSWER_BYTES_MAX), "{text:?}");
    }
    let Ok(request) = complaints::ComplaintBody::parse(value) else { return };
    let Some(Ok(complaint)) = contest.map(|contest| request.about(contest)) else { return };
    assert!(text_allowed(&complaint.text, COMPLAINT_BYTES_MAX), "{complaint:?}");
    assert!(request.revision > 0 && (complaint.read.is_none() || complaint.field.is_some()), "{complaint:?}");
}

fn items(value: &Value, contest: Option<&Contest>) {
    let Ok(items) = batch::parse(value) else { return };
    assert!(items.len() <= limits::BATCH_ITEMS_MAX);
    for item in &items {
        drop(item.parse(|_| contest.cloned().map(std::sync::Arc::new)));
    }
}

fn join(value: &Value) {
    let Ok(request) = joining::JoinBody::parse(value) else { return };
    assert_round_trip(&request);
    let Ok(written) = serde_json::to_value(&request) else { return };
    assert!(joining::JoinBody::parse(&written).is_ok_and(|again| again == request), "{written}");
}

fn assert_round_trip<T: DeserializeOwned + PartialEq + Serialize>(value: &T) {
    let Ok(written) = serde_json::to_vec(value) else { return };
    let again = serde_json::from_slice::<T>(&written);
    assert!(again.is_ok_and(|again| again == *value), "{}", String::from_utf8_lossy(&written));
}

fn answer<T: DeserializeOwned + PartialEq + Serialize>(bytes: &[u8]) {
    if let Ok(value) = serde_json::from_slice::<T>(bytes) {
        assert_round_trip(&value);
    }
}

/// Parses responses as the typed client does.
fn answers(bytes: &[u8]) {
    answer::<error::ProblemBody>(bytes);
    answer::<batch::BatchResults>(bytes);
    answer::<contests::Contests>(bytes);
    answer::<results::ResultsPage>(bytes);
    answer::<stations::TallyPage>(bytes);
    answer::<regions::RegionPage>(bytes);
    answer::<changes::Changes>(bytes);
    answer::<status::Status>(bytes);
    answer::<cluster::Cluster>(bytes);
    answer::<epochs::Epochs>(bytes);
    answer::<audit::AuditPage>(bytes);
    answer::<attachments::Uploaded>(bytes);
    answer::<master::Defined>(bytes);
    answer::<joining::JoinAnswer>(bytes);
}

/// Fuzzes short texts: activation codes, TOTP codes, tokens, keys, times and URLs. The first line is a username.
pub fn texts(data: &[u8]) {
    let Ok(all) = std::str::from_utf8(data) else { return };
    let (name, text) = all.split_once('\n').unwrap_or(("petugas", all));
    activation(name, text);
    secret(text);
    if let Some(session) = token::session_of(text) {
        assert_eq!(token::session_of(text), Some(session));
        assert_eq!(text.len(), 43, "a token has one spelling");
    }
    if let Some(key) = batch::parse_key(text) {
        let hyphenated = uuid::Uuid::from_bytes(key.0).hyphenated().to_string();
        assert_eq!(hyphenated, text.to_ascii_lowercase());
    }
    if let Some(at) = text::parse_time(text) {
        assert_eq!(text::parse_time(&text::time(at)), Some(at), "{text}");
    }
    if let Some(day) = text::parse_day(text) {
        assert_eq!(text::day(day), text, "a day has one spelling");
    }
    if let Some(digest) = text::parse_hex::<32>(text) {
        assert_eq!(tally::ids::hex(&digest), text);
    }
    if let Some(target) = Target::parse(text) {
        assert_eq!(Target::parse(text), Some(target));
    }
    let _ = (
        publisher::look_up(text, Some(name)),
        api_contract::credentials::password::hash_allowed(text),
        error::Code::parse(text),
    );
    let (_, _) = (SirekapFile::parse(text), Format::parse(text));
    assert!(search::words_of(text) <= 8, "a query is cut to a bounded number of words");
    if let Some(place) = ComplaintPosition::parse(text) {
        assert_eq!(place.to_string(), text, "a place has one spelling");
    }
    if let Some(place) = AuditPosition::parse(text) {
        assert_eq!(AuditPosition::parse(&place.to_string()), Some(place), "{text}");
    }
}

/// Checks that an activation code's digest ignores formatting, and that a code with an extra letter is invalid.
fn activation(name: &str, text: &str) {
    let Some(digest) = code::digest(name, text) else { return };
    let typed = text.to_lowercase().replace('-', " ").replace('0', "o").replace('1', "l");
    if typed.len() <= text.len() {
        assert_eq!(code::digest(name, &typed), Some(digest), "{text:?} and {typed:?}");
    }
    assert_ne!(code::digest(&format!("{name}."), text), Some(digest));
    assert_eq!(code::digest(name, &format!("{text}A")), None, "17 characters are no code");
}

/// Checks base32 secrets and their TOTP codes.
fn secret(text: &str) {
    let Some(secret) = second_factor::from_base32(text) else { return };
    assert_eq!(second_factor::from_base32(&second_factor::base32(&secret)).as_ref(), Some(&secret));
    for now in [0, 1_707_900_000_000, u64::MAX] {
        let step = second_factor::step_of(&secret, text, LogTime(now));
        assert!(step.is_none_or(|step| step.abs_diff(now / 30_000) <= 1));
    }
    drop(second_factor::address(&secret, "uji", text));
}

#[cfg(test)]
#[path = "../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::replay::replay;
    use super::*;

    #[test]
    fn saved_fuzz_inputs_for_json_bodies_cause_no_panic() {
        replay("api_bodies", bodies);
    }

    #[test]
    fn saved_fuzz_inputs_for_text_parsers_cause_no_panic() {
        replay("api_texts", texts);
    }
}
