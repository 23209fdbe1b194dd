//! P9: no request is rejected during a planned rolling restart.

use std::collections::BTreeMap;

use super::Violation;

/// How a request to a public or officer listener failed.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum RequestFailure {
    /// The server closed a keep-alive connection just as the client reused it. HTTP/1.1 clients cannot foresee this, so
    /// they retry (RFC 9112, section 9.6).
    Closed,
    Refused,
    /// The connection timed out.
    Late,
    /// An error response: status and reason.
    Status(u16, String),
    Other(String),
}

/// Counts the failures by kind.
pub fn tally(missed: &[RequestFailure]) -> BTreeMap<&RequestFailure, usize> {
    let mut tally = BTreeMap::new();
    for missed in missed {
        *tally.entry(missed).or_default() += 1;
    }
    tally
}

/// Checks the failures during one planned rollout. `unknown` counts operations that never completed.
pub fn check(missed: &[RequestFailure], unknown: usize) -> Option<Violation> {
    let mut turned_away = tally(missed);
    turned_away.remove(&RequestFailure::Closed);
    if !turned_away.is_empty() {
        return Some(format!("turned away during a planned roll-out: {turned_away:?}"));
    }
    (unknown > 0).then(|| format!("{unknown} operations never completed during a planned roll-out"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_during_rollout_may_fail_only_on_closed_keep_alive_connections() {
        assert_eq!(check(&[RequestFailure::Closed, RequestFailure::Closed], 0), None);
        assert!(check(&[RequestFailure::Closed, RequestFailure::Refused], 0).is_some());
        assert!(check(&[RequestFailure::Status(503, "no-leader".to_owned())], 0).is_some());
        assert!(check(&[], 1).is_some());
    }
}
