//! The state of the cluster's certificate, and the times at which the leader contacts the authority.
//!
//! Only the leader changes the record. The waits are part of it, so they outlast a restart and a change of leader.
//! All times are seconds since 1970.

use crate::tls::validity::Validity;
use serde::{Deserialize, Serialize};

/// The record's file in a node's data directory.
pub const FILE: &str = "acme.json";
const HOUR_S: i64 = 60 * 60;
const DAY_S: i64 = 24 * HOUR_S;
/// The pauses after the first failed orders. Let's Encrypt allows five failed validations in an hour.
const FIRST_PAUSES_S: [i64; 4] = [60, 180, 540, 1_620];
/// Further orders follow hourly until this many have failed, and then every `LONG_PAUSE_S`.
const HOURLY_ATTEMPTS_MAX: u32 = 28;
const LONG_PAUSE_S: i64 = 6 * HOUR_S;
/// The longest `Retry-After` that is obeyed. The rate limits of Let's Encrypt span at most a week.
pub const RETRY_AFTER_S_MAX: i64 = 7 * DAY_S;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct Record {
    /// The public name.
    pub name: String,
    /// When the newest certificate arrived. It rises with each one, also if the clock goes back.
    pub issued_at_s: i64,
    /// Number of changes so far.
    pub revision: u64,
    /// The key of the ACME account, as PKCS #8 in hexadecimal.
    pub account_key: String,
    /// The response to the open order's challenge: its token, a dot and the key's thumbprint. Empty without an order.
    pub key_authorization: String,
    pub certificate: Option<Certificate>,
    /// The orders since the last success.
    pub attempts: Option<Attempts>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Certificate {
    /// The directory of the authority that issued it.
    pub directory: String,
    pub chain: String,
    pub key: String,
    pub from_s: i64,
    pub until_s: i64,
    pub renew_at_s: i64,
    /// The authority's suggested window for the renewal (RFC 9773), if it has given one.
    pub window_s: Option<(i64, i64)>,
    pub ask_window_at_s: i64,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Attempts {
    directory: String,
    count: u32,
    next_at_s: i64,
    /// The cause of the last failure.
    failure: Option<String>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Step {
    Order,
    AskWindow,
}

impl Certificate {
    /// A new certificate. Unless the authority suggests another time, it is renewed with a third of its life left.
    pub fn new(directory: &str, chain: String, key: String, validity: Validity, now_s: i64) -> Self {
        let Validity { from_s, until_s } = validity;
        Self {
            directory: directory.to_owned(),
            chain,
            key,
            from_s,
            until_s,
            renew_at_s: until_s - (until_s - from_s) / 3,
            window_s: None,
            ask_window_at_s: now_s + LONG_PAUSE_S,
        }
    }

    fn tenth_of_life_s(&self) -> i64 {
        ((self.until_s - self.from_s) / 10).max(1)
    }

    /// Picks a random time in the authority's window, but leaves a tenth of the certificate's life for retries.
    pub fn follow_window(&mut self, (start_s, end_s): (i64, i64), now_s: i64, random: u32) {
        if start_s < end_s && self.window_s != Some((start_s, end_s)) {
            self.window_s = Some((start_s, end_s));
            let picked_s = start_s + i64::from(random) % (end_s - start_s);
            self.renew_at_s = picked_s.min(self.until_s - self.tenth_of_life_s()).max(now_s);
        }
    }

    /// Sets the next request for the window: after the authority's `Retry-After`, within a minute and a day.
    pub fn ask_window_later(&mut self, now_s: i64, retry_after_s: Option<i64>) {
        self.ask_window_at_s = now_s + retry_after_s.unwrap_or(LONG_PAUSE_S).clamp(60, DAY_S);
    }
}

impl Record {
    /// Orders the copies of different nodes. A copy with a later certificate wins over any number of failed orders.
    pub const fn rank(&self) -> (i64, u64) {
        (self.issued_at_s, self.revision)
    }

    fn attempts_at(&self, directory: &str) -> Option<&Attempts> {
        self.attempts.as_ref().filter(|attempts| attempts.directory == directory)
    }

    /// The leader's next request to the authority at `directory`, if one is due.
    ///
    /// A time beyond the longest possible wait counts as passed, because only a wrong clock can have set it.
    pub fn due(&self, directory: &str, now_s: i64) -> Option<Step> {
        let is_ahead = |at_s: i64, wait_s_max: i64| (1..=wait_s_max).contains(&(at_s - now_s));
        if self.attempts_at(directory).is_some_and(|attempts| is_ahead(attempts.next_at_s, RETRY_AFTER_S_MAX))
        {
            return None;
        }
        let Some(certificate) =
            self.certificate.as_ref().filter(|certificate| certificate.directory == directory)
        else {
            return Some(Step::Order);
        };
        if now_s < certificate.renew_at_s {
            return (!is_ahead(certificate.ask_window_at_s, DAY_S)).then_some(Step::AskWindow);
        }
        // A clock that is far ahead must not cause one order after another.
        let pause_s = certificate.tenth_of_life_s().min(DAY_S);
        (!is_ahead(self.issued_at_s + pause_s, pause_s)).then_some(Step::Order)
    }

    /// The certificate that the next order names as replaced, which exempts the order from rate limits. A retry names
    /// none, because the authority refuses to replace a certificate twice.
    pub fn replaced(&self, directory: &str) -> Option<&Certificate> {
        let certificate = self.certificate.as_ref().filter(|_| self.attempts_at(directory).is_none())?;
        (certificate.directory == directory && certificate.window_s.is_some()).then_some(certificate)
    }

    /// Counts an order before it is sent, so that a leader that dies meanwhile causes no flood of orders.
    pub fn begin_order(&mut self, directory: &str, now_s: i64) {
        let before = self.attempts_at(directory);
        let count = before.map_or(0, |attempts| attempts.count).saturating_add(1);
        let failure = before.and_then(|attempts| attempts.failure.clone());
        let next_at_s = now_s + self.pause_s(count);
        self.attempts = Some(Attempts { directory: directory.to_owned(), count, next_at_s, failure });
    }

    fn pause_s(&self, count: u32) -> i64 {
        let later_s = if count <= HOURLY_ATTEMPTS_MAX { HOUR_S } else { LONG_PAUSE_S };
        let first = (1..).zip(FIRST_PAUSES_S).find(|(number, _)| *number == count);
        let pause_s = first.map_or(later_s, |(_, pause_s)| pause_s);
        // A short-lived certificate must get several attempts too.
        self.certificate.as_ref().map_or(pause_s, |certificate| pause_s.min(certificate.tenth_of_life_s()))
    }

    pub fn order_failed(&mut self, cause: String, now_s: i64, retry_after_s: i64) {
        self.key_authorization.clear();
        if let Some(attempts) = &mut self.attempts {
            attempts.next_at_s = attempts.next_at_s.max(now_s + retry_after_s.min(RETRY_AFTER_S_MAX));
            attempts.failure = Some(cause);
        }
    }

    pub fn order_succeeded(&mut self, certificate: Certificate, now_s: i64) {
        self.key_authorization.clear();
        self.certificate = Some(certificate);
        self.attempts = None;
        self.issued_at_s = now_s.max(self.issued_at_s + 1);
    }

    /// Why the certificate is not issued or renewed; `None` if nothing is wrong.
    pub fn failure(&self, now_s: i64) -> Option<String> {
        if let Some(Attempts { failure: Some(cause), next_at_s, .. }) = &self.attempts {
            return Some(format!("{cause}; next attempt at {}", crate::tls::validity::date(*next_at_s)));
        }
        let certificate = self.certificate.as_ref()?;
        let is_overdue = now_s > certificate.renew_at_s + HOUR_S;
        is_overdue.then(|| "the leader does not renew it; set acme.directory on every voter".to_owned())
    }
}

#[cfg(test)]
#[path = "acme_record_tests.rs"]
mod tests;
