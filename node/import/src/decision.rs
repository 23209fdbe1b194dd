//! Interprets the cluster's response to one form.
//!
//! Invariant: every response maps to exactly one [`RowDecision`]. A form is resent only if its outcome is unknown.

use api_contract::dto::batch::BatchResult;
use api_contract::dto::flags::Flag;

use super::summary::RowStatus;

/// What the import does with a row after the cluster has responded to it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum RowDecision {
    Ended {
        ending: RowStatus,
        code: Option<String>,
        rules: Vec<String>,
    },
    /// The outcome is unknown. Resend the same item with the same key.
    Unknown,
    /// The form breaks these rules, and is stored only with a confirmation.
    Confirm(Vec<String>),
}

/// Interprets the cluster's response to one row.
/// - `confirmed`: whether the form was sent with confirmations.
/// - `before`: the applied index when this import started. If a receipt's index is at most `before`, the receipt comes
///   from an earlier run that used the same idempotency key.
/// - `digest`: the digest of the row's form.
pub(super) fn decide(result: &BatchResult, confirmed: bool, before: u64, digest: &str) -> RowDecision {
    let ended = |ending, code: Option<&str>, rules| RowDecision::Ended {
        ending,
        code: code.map(str::to_owned),
        rules,
    };
    if let Some(receipt) = &result.receipt {
        if receipt.index <= before {
            return ended(RowStatus::Unchanged, None, Vec::new());
        }
        let rules = rules(result.flags.as_deref().unwrap_or_default(), |_| true);
        let held = result.state.as_deref() == Some("held");
        let ending = match (held, confirmed) {
            (true, _) => RowStatus::Held,
            (false, true) => RowStatus::Confirmed,
            (false, false) => RowStatus::Accepted,
        };
        return ended(ending, None, rules);
    }
    let Some(problem) = &result.problem else {
        return RowDecision::Unknown;
    };
    let code = problem.code.as_str();
    if result.status >= 500 || result.status == 429 {
        return RowDecision::Unknown;
    }
    let flags = problem.extra.flags.as_deref().unwrap_or_default();
    match code {
        "confirmation-required" if !confirmed => {
            RowDecision::Confirm(rules(flags, |flag| flag.severity == "confirm"))
        }
        "confirmation-required" => ended(RowStatus::Refused, Some(code), rules(flags, |_| true)),
        "stale-revision" if problem.extra.digest.as_ref().and_then(Option::as_deref) == Some(digest) => {
            ended(RowStatus::Unchanged, None, Vec::new())
        }
        "stale-revision" => ended(RowStatus::Refused, Some(code), vec!["R04".to_owned()]),
        "not-found" => ended(RowStatus::Refused, Some(code), vec!["R01".to_owned()]),
        "forbidden" => ended(RowStatus::Refused, Some(code), vec!["R02".to_owned()]),
        "invalid-form" => ended(RowStatus::Refused, Some(code), vec!["R03".to_owned()]),
        _ => ended(RowStatus::Refused, Some(code), Vec::new()),
    }
}

fn rules(flags: &[Flag], wanted: impl Fn(&Flag) -> bool) -> Vec<String> {
    flags.iter().filter(|flag| wanted(flag)).map(|flag| flag.rule.clone()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const DIGEST: &str = "aa";

    fn decision(result: serde_json::Value, confirmed: bool) -> RowDecision {
        let result = serde_json::from_value(result).expect("a result");
        decide(&result, confirmed, 100, DIGEST)
    }

    fn accepted(index: u64, state: &str) -> serde_json::Value {
        let flag = json!({"rule": "R16", "severity": "note", "message": "", "fields": []});
        json!({"key": "k", "status": 201, "state": state, "flags": [flag], "receipt": {
            "contest": "ppwp", "station": "1101012001001", "revision": 1, "index": index, "term": 1,
            "at": "2024-02-14T00:00:00Z", "digest": DIGEST, "leaf_index": 0, "checkpoint": null, "node": 1}})
    }

    fn refused(status: u16, code: &str, extra: &serde_json::Value) -> serde_json::Value {
        let mut problem = json!({"type": "urn:rakit:problem:x", "title": "", "status": status, "detail": "",
            "instance": "", "code": code, "retryable": false});
        for (key, value) in extra.as_object().expect("object") {
            problem[key] = value.clone();
        }
        json!({"key": "k", "status": status, "problem": problem})
    }

    fn ended(ending: RowStatus, code: Option<&str>, rules: &[&str]) -> RowDecision {
        let rules = rules.iter().map(|rule| (*rule).to_owned()).collect();
        RowDecision::Ended { ending, code: code.map(str::to_owned), rules }
    }

    #[test]
    fn receipt_determines_the_row_outcome() {
        assert_eq!(decision(accepted(101, "reported"), false), ended(RowStatus::Accepted, None, &["R16"]));
        assert_eq!(decision(accepted(101, "reported"), true), ended(RowStatus::Confirmed, None, &["R16"]));
        assert_eq!(decision(accepted(101, "held"), true), ended(RowStatus::Held, None, &["R16"]));
        assert_eq!(decision(accepted(100, "held"), false), ended(RowStatus::Unchanged, None, &[]));
    }

    #[test]
    fn row_matching_stored_digest_counts_as_unchanged() {
        let equal = refused(412, "stale-revision", &json!({"digest": DIGEST, "current_revision": 1}));
        assert_eq!(decision(equal, false), ended(RowStatus::Unchanged, None, &[]));
        let other = refused(412, "stale-revision", &json!({"digest": "bb", "current_revision": 1}));
        assert_eq!(decision(other, false), ended(RowStatus::Refused, Some("stale-revision"), &["R04"]));
    }

    #[test]
    fn row_is_refused_if_server_demands_confirmation_twice() {
        let flags = json!({"flags": [
            {"rule": "R07", "severity": "hold", "message": "", "fields": []},
            {"rule": "R08", "severity": "confirm", "message": "", "fields": []}]});
        let result = refused(422, "confirmation-required", &flags);
        assert_eq!(decision(result.clone(), false), RowDecision::Confirm(vec!["R08".to_owned()]));
        let again = ended(RowStatus::Refused, Some("confirmation-required"), &["R07", "R08"]);
        assert_eq!(decision(result, true), again);
    }

    #[test]
    fn row_is_resent_only_after_retryable_error() {
        for (status, code) in [(503, "no-leader"), (503, "overloaded"), (429, "x")] {
            assert_eq!(decision(refused(status, code, &json!({})), false), RowDecision::Unknown);
        }
        let missing = ended(RowStatus::Refused, Some("not-found"), &["R01"]);
        assert_eq!(decision(refused(404, "not-found", &json!({})), false), missing);
        let state = ended(RowStatus::Refused, Some("invalid-state"), &[]);
        assert_eq!(decision(refused(409, "invalid-state", &json!({})), false), state);
    }
}
