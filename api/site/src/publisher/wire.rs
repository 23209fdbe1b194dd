//! Serves cached pages and static assets on the HTTP fast path ([`Ready`]).
//!
//! Responses equal those of [`super::Front`] byte for byte, except for header order. A hit takes no lock and only
//! writes digits into existing buffers.

use std::cell::RefCell;
use std::sync::atomic::Ordering;
use std::time::{Duration, SystemTime};

use api_http::{Ready, ReadyBody, ReadyRequest};
use uuid::fmt::Hyphenated;

use super::cache::Publisher;
use super::snapshot::{Moment, Snapshot};
use crate::web;

/// Resolution of the `Date` header, in milliseconds.
const DATE_MS: u64 = 1_000;

/// A thread's cached `Date` value.
#[derive(Default)]
struct Date {
    text: String,
    /// When `text` was formatted. `text` expires at `since + lasts`.
    since: Option<Duration>,
    lasts: Duration,
}

impl Ready for Publisher {
    fn answer(&self, request: &ReadyRequest<'_>, head: &mut Vec<u8>) -> Option<ReadyBody> {
        if self.queries.withheld() {
            return None;
        }
        let snapshot = self.snapshot.load();
        let (page, moment) = match snapshot.pages.get(request.path) {
            Some(cached) if cached.source.bypasses_cache(request.query) => return None,
            Some(cached) => {
                cached.note_read(snapshot.round);
                if cached.is_fallback() {
                    return None;
                }
                self.hits.fetch_add(1, Ordering::Relaxed);
                (&cached.page, cached.valid_at(snapshot.moment))
            }
            None => (web::public_file(request.path)?.page(request.query), snapshot.moment),
        };
        let (ready, body) = page.wire(request);
        head.extend_from_slice(ready);
        self.add_live_headers(&snapshot, moment, head);
        Some(body)
    }
}

impl Publisher {
    /// Appends the per-response headers and the final empty line.
    fn add_live_headers(&self, snapshot: &Snapshot, moment: Moment, head: &mut Vec<u8>) {
        let mut add = |name: &[u8], value: &[u8]| {
            head.extend_from_slice(name);
            head.extend_from_slice(value);
            head.extend_from_slice(b"\r\n");
        };
        let mut own = [0; 20];
        let index = if moment.index == snapshot.moment.index {
            snapshot.index.as_bytes()
        } else {
            digits(i64::try_from(moment.index).unwrap_or(i64::MAX), &mut own)
        };
        let freshness = self.queries.freshness();
        let age_ms = freshness.age_of(moment.index, moment.confirmed);
        add(b"rakit-node: ", snapshot.node.as_bytes());
        add(b"rakit-index: ", index);
        add(b"rakit-leader-age-ms: ", digits(age_ms, &mut [0; 20]));
        if freshness.draining {
            add(b"rakit-draining: ", b"true");
        }
        if freshness.demo {
            add(b"rakit-demo: ", api_contract::demo::NOTICE.as_bytes());
        }
        add(b"request-id: ", self.request_ids.next_text(&mut [0; Hyphenated::LENGTH]));
        with_date(freshness.at, || self.queries.now().0, |date| add(b"date: ", date));
        head.extend_from_slice(b"\r\n");
    }
}

fn digits(number: i64, buffer: &mut [u8; 20]) -> &[u8] {
    let mut rest = number.unsigned_abs();
    let mut first = buffer.len();
    for place in buffer.iter_mut().rev() {
        let digit = (rest % 10) as u8;
        *place = b'0' + digit;
        first -= 1;
        rest /= 10;
        if rest == 0 {
            break;
        }
    }
    if number < 0 {
        // An `i64` has at most 19 digits, so the 20-byte buffer has space for the sign.
        first -= 1;
        if let Some(sign) = buffer.get_mut(first) {
            *sign = b'-';
        }
    }
    buffer.get(first..).unwrap_or_default()
}

/// Passes the `Date` value (RFC 9110, section 6.6.1) to `take`. Each thread reads the wall clock once a second.
fn with_date(at: Duration, now_ms: impl FnOnce() -> u64, take: impl FnOnce(&[u8])) {
    thread_local! {
        static DATE: RefCell<Date> = RefCell::default();
    }
    DATE.with_borrow_mut(|date| {
        if date.since.is_none_or(|since| at.saturating_sub(since) >= date.lasts) {
            let now_ms = now_ms();
            let time = SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(now_ms / DATE_MS));
            date.text = time.map(httpdate::fmt_http_date).unwrap_or_default();
            date.since = Some(at);
            date.lasts = Duration::from_millis(DATE_MS - now_ms % DATE_MS);
        }
        take(date.text.as_bytes());
    });
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn digits_match_standard_decimal_formatting() {
        for number in [0, 7, 10, 12_345, -1, i64::MAX, i64::MIN] {
            assert_eq!(digits(number, &mut [0; 20]), number.to_string().as_bytes());
        }
    }

    #[test]
    fn date_header_reads_the_clock_once_per_second() {
        let asked = Cell::new(0);
        let date = |after_ms| {
            let now_ms = || {
                asked.set(asked.get() + 1);
                1_707_900_003_998 + after_ms
            };
            let mut written = String::new();
            with_date(Duration::from_millis(after_ms), now_ms, |date| {
                written = String::from_utf8(date.to_vec()).unwrap();
            });
            written
        };
        for (after_ms, second) in [(0, 3), (1, 3), (2, 4), (1_001, 4), (1_002, 5)] {
            assert_eq!(date(after_ms), format!("Wed, 14 Feb 2024 08:40:0{second} GMT"));
        }
        assert_eq!(asked.get(), 3, "once for each second");
    }
}
