//! The gateway's lines on standard error.
//!
//! Invariant: a line holds no secret, and a sender's text is quoted.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api_contract::dto::sms::SmsRejection;
use node_setup::messages::print_error;

/// How often a lasting fault is logged.
const REPEAT_PERIOD: Duration = Duration::from_mins(1);

/// Logs a rejection, whose text is already masked.
pub(super) fn rejection(rejection: &SmsRejection) {
    let SmsRejection { at, sender, text, cause, answer, station } = rejection;
    let station = station.as_deref().unwrap_or("-");
    print_error(&format!(
        "rejected at={at} cause={cause} sender={sender} station={station} text={text:?} answer={answer:?}"
    ));
}

/// Logs each kind of fault at most once a minute.
#[derive(Default)]
pub(super) struct Warnings(BTreeMap<&'static str, Instant>);

impl Warnings {
    pub(super) fn warn(&mut self, kind: &'static str, text: &str) {
        if self.0.get(kind).is_none_or(|last| last.elapsed() >= REPEAT_PERIOD) {
            self.0.insert(kind, Instant::now());
            print_error(text);
        }
    }
}
