//! Tests of the gateway's parts. `tests/it/sms` runs it with a cluster and `gammu-smsd`.
#![allow(clippy::disallowed_methods, reason = "test files need no flush")]

mod journal;
mod messages;
mod posts;
mod rates;
mod spool;

use api_contract::dto::sms::{SmsOutcome, SmsResult};

use super::messages::Message;
use super::sender::Sender;
use super::state::{Identity, Route};

const OFFICER: &str = "+6281234567890";
/// 14 February 2024, 15.30 WIB.
const NOW: u64 = 1_707_899_400_000;
const TYPED: &str = "0000 0425 2729 4880 202 38 7 6 253";
/// The two SMS parts of the example in `docs/reference/sms.md` that corrects a form.
const PARTS: [&str; 2] = [
    "RK112pfeDgAFSasRwHLxyBqwfReSbRKUr*JkhcaEV63-SmnClLG015XoEAAAAC*pRSbkp2QT4AABAICAQEPCFfsrfoAFwBAQDe4GfvINptcHqm6sLkwkDgwubY3txAZEDmwtjC0EDWyujS1lhA5urIwtBAyNLc85",
    "RK122pfeDG3sbe1tbC3EDIytzOwtxAhlyQwubS2ApfeDsaYxM4S016",
];

fn message(id: &str, sender: &str, text: &str) -> Message {
    let (identity, sender) = (Identity::of(&[id]), Sender::parse(sender));
    Message { identity, route: Route::Gammu, sender, text: text.to_owned(), sent_at: None, segment: None }
}

/// Builds a node's result for an SMS. An empty `cause` means that the SMS was accepted.
fn result(cause: &str) -> SmsResult {
    SmsResult {
        outcome: match cause {
            "" => SmsOutcome::Accepted,
            "unknown" => SmsOutcome::Unknown,
            _ => SmsOutcome::Rejected,
        },
        authenticated: !matches!(cause, "unknown" | "code"),
        answer: format!("answer {cause}"),
        cause: Some(cause.to_owned()).filter(|cause| !cause.is_empty()),
        station: None,
        receipt: None,
        replay: false,
    }
}
