//! One-time codes: across all nodes, only one sign-in attempt can succeed with a given code. The client may resend that
//! attempt if it got no answer. A revoked code opens no session.
//!
//! Invariant: the caller reports each code's requests and answers in time order. It may report concurrent ones in any
//! order. An unanswered attempt may or may not have opened a session.

use std::collections::{BTreeMap, BTreeSet};

use super::Violation;

#[derive(Clone, Debug, Default)]
struct Code {
    sent: BTreeSet<u64>,
    /// Attempts whose last answer was a refusal.
    refused: BTreeSet<u64>,
    /// The sign-in attempt that opened a session with this code.
    served: Option<u64>,
    /// Whether revocation of the code was requested.
    ending: bool,
    ended: bool,
    /// Whether the time limit for resending an attempt with this code may have passed.
    late: bool,
}

/// All codes of a run, by number.
#[derive(Clone, Debug, Default)]
pub struct Codes(BTreeMap<u64, Code>);

impl Codes {
    /// Records a new code and returns its number.
    pub fn issued(&mut self) -> u64 {
        let number = self.0.len() as u64;
        self.0.insert(number, Code::default());
        number
    }

    fn code(&mut self, code: u64) -> &mut Code {
        self.0.entry(code).or_default()
    }

    /// Records that a client sends or resends `code` as part of a sign-in attempt.
    pub fn sent(&mut self, code: u64, attempt: u64) {
        let code = self.code(code);
        code.sent.insert(attempt);
        code.refused.remove(&attempt);
    }

    /// Records that revocation was requested. It may take effect at any time from here.
    pub fn ending(&mut self, code: u64) {
        self.code(code).ending = true;
    }

    /// Records that the revocation was acknowledged.
    pub fn ended(&mut self, code: u64) {
        let code = self.code(code);
        (code.ending, code.ended) = (true, true);
    }

    /// Records that the code's retry window may have expired. The window starts when the code is first used, and is
    /// measured by the timestamps of Raft log entries.
    pub fn late(&mut self, code: u64) {
        self.code(code).late = true;
    }

    /// Checks a sign-in attempt that opened a session.
    pub fn opened(&mut self, code: u64, attempt: u64) -> Option<Violation> {
        let kept = self.code(code);
        let before = kept.served.replace(attempt);
        if kept.ended {
            return Some(format!("code {code} opened a session after it was revoked"));
        }
        let other = before.filter(|before| *before != attempt)?;
        Some(format!("code {code} opened sessions for two attempts, {other} and {attempt}"))
    }

    /// Checks an attempt that was refused with a wrong-code error.
    pub fn refused(&mut self, code: u64, attempt: u64) -> Option<Violation> {
        let kept = self.code(code);
        kept.refused.insert(attempt);
        if kept.ending || kept.late {
            return None;
        }
        if kept.served == Some(attempt) {
            return Some(format!("code {code}: the attempt {attempt} that it was for may not ask again"));
        }
        let all_refused = kept.served.is_none() && kept.refused == kept.sent;
        all_refused.then(|| format!("code {code} was refused for every attempt: {:?}", kept.sent))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn codes() -> (Codes, u64) {
        let mut codes = Codes::default();
        let code = codes.issued();
        codes.sent(code, 1);
        (codes, code)
    }

    #[test]
    fn retried_sign_in_may_reuse_one_time_code() {
        let (mut codes, code) = codes();
        assert_ne!(codes.issued(), code);
        assert_eq!(codes.opened(code, 1), None);
        codes.sent(code, 2);
        assert_eq!(codes.refused(code, 2), None);
        codes.sent(code, 1);
        assert_eq!(codes.opened(code, 1), None);
        assert!(codes.refused(code, 1).unwrap().contains("may not ask again"));
        codes.late(code);
        assert_eq!(codes.refused(code, 1), None);
    }

    #[test]
    fn one_time_code_used_by_two_sign_ins_is_detected() {
        let (mut codes, code) = codes();
        codes.sent(code, 2);
        assert_eq!(codes.opened(code, 2), None);
        assert!(codes.opened(code, 1).unwrap().contains("two attempts"));
    }

    #[test]
    fn code_refused_for_every_attempt_is_detected() {
        let (mut codes, code) = codes();
        assert!(codes.refused(code, 1).is_some());
        // Of two concurrent attempts, one may be refused. Refusing both is a violation.
        codes.sent(code, 1);
        codes.sent(code, 2);
        assert_eq!(codes.refused(code, 1), None);
        assert!(codes.refused(code, 2).unwrap().contains("every attempt"));
    }

    #[test]
    fn session_from_revoked_code_is_detected() {
        let (mut codes, code) = codes();
        codes.ending(code);
        assert_eq!(codes.refused(code, 1), None);
        assert_eq!(codes.opened(code, 1), None);
        codes.ended(code);
        assert_eq!(codes.refused(code, 1), None);
        assert!(codes.opened(code, 1).unwrap().contains("was revoked"));
    }
}
