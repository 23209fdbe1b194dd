//! Sessions: a token works on every node while its session is open, and cannot write on any node once it is closed.
//!
//! Invariant: the caller reports each token's requests and answers in time order. If a sign-out gets no answer, the
//! session may be open or closed. It stays uncertain until a later sign-out gets an answer.

use std::collections::BTreeMap;

use super::Violation;

/// How long a node may still accept a token after its sign-out was acknowledged, when no fault is active.
pub const REVOCATION_US_MAX: u64 = 1_000_000;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Answer {
    Accepted,
    Unauthenticated,
    None,
    /// The request was refused for another reason, with this error code.
    Refused(String),
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum State {
    Open,
    Closing,
    Closed,
}

/// All tokens of a run, by number.
#[derive(Clone, Debug, Default)]
pub struct Tokens(BTreeMap<u64, State>);

impl Tokens {
    /// Records a new session and returns the number of its token.
    pub fn opened(&mut self) -> u64 {
        let number = self.0.len() as u64;
        self.0.insert(number, State::Open);
        number
    }

    /// Records an unanswered request to end the session.
    pub fn closing(&mut self, token: u64) {
        self.0.insert(token, State::Closing);
    }

    /// Whether a request to end the session got no answer. The session may or may not have ended.
    pub fn is_closing(&self, token: u64) -> bool {
        self.0.get(&token) == Some(&State::Closing)
    }

    /// Records that the end of the session was acknowledged.
    pub fn closed(&mut self, token: u64) {
        self.0.insert(token, State::Closed);
    }

    /// Checks that a healthy node stops accepting a token soon after its session ends. The node still accepted a read
    /// with the token `after_us` microseconds after the sign-out was acknowledged.
    pub fn outlives(&self, token: u64, node: u64, after_us: u64) -> Option<Violation> {
        let late = after_us > REVOCATION_US_MAX && self.0.get(&token) == Some(&State::Closed);
        late.then(|| {
            format!("node {node} takes token {token} {} ms after the end of its session", after_us / 1_000)
        })
    }

    /// Checks a node's answer to a request that used `token`. A lagging node may still accept reads after the token's
    /// session has ended. So once the session has ended, the caller must first send the node a linearizable read with
    /// the token. Only reads after that one may be passed to this check.
    pub fn used(&self, token: u64, node: u64, answer: &Answer) -> Option<Violation> {
        match (self.0.get(&token).copied().unwrap_or(State::Closed), answer) {
            (State::Open, Answer::Unauthenticated) => {
                Some(format!("node {node} refuses token {token}, whose session is open"))
            }
            (State::Open, Answer::Refused(code)) => Some(format!(
                "node {node} refuses ({code}) what is right under token {token}, whose session is open"
            )),
            (State::Closed, Answer::Accepted) => {
                Some(format!("node {node} takes token {token} after the end of its session was acknowledged"))
            }
            (State::Closed, Answer::Refused(code)) => Some(format!(
                "node {node} answers {code} to token {token} after the end of its session was acknowledged"
            )),
            (State::Open, Answer::Accepted)
            | (State::Closed, Answer::Unauthenticated)
            | (State::Closing, _)
            | (_, Answer::None) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_works_only_while_session_is_open() {
        let refused = Answer::Refused("stale-revision".to_owned());
        let mut tokens = Tokens::default();
        let (one, two) = (tokens.opened(), tokens.opened());
        assert_ne!(one, two);
        assert_eq!(tokens.used(one, 1, &Answer::Accepted), None);
        assert_eq!(tokens.used(one, 1, &Answer::None), None);
        assert!(tokens.used(one, 2, &Answer::Unauthenticated).is_some());
        assert!(tokens.used(one, 2, &refused).is_some());

        assert!(!tokens.is_closing(one));
        tokens.closing(one);
        assert!(tokens.is_closing(one) && !tokens.is_closing(two));
        for answer in [Answer::Accepted, Answer::Unauthenticated, Answer::None, refused.clone()] {
            assert_eq!(tokens.used(one, 2, &answer), None);
        }

        tokens.closed(one);
        assert_eq!(tokens.used(one, 1, &Answer::Unauthenticated), None);
        assert_eq!(tokens.used(one, 1, &Answer::None), None);
        assert!(tokens.used(one, 3, &Answer::Accepted).unwrap().contains("node 3"));
        // The token is revoked, so only `Unauthenticated` is correct. Any other refusal means it passed authentication.
        assert!(tokens.used(one, 3, &refused).is_some());
        assert_eq!(tokens.used(two, 3, &Answer::Accepted), None);
    }

    #[test]
    fn late_revocation_is_detected() {
        let mut tokens = Tokens::default();
        let token = tokens.opened();
        assert_eq!(tokens.outlives(token, 1, REVOCATION_US_MAX + 1), None);
        tokens.closed(token);
        assert_eq!(tokens.outlives(token, 1, REVOCATION_US_MAX), None);
        assert!(tokens.outlives(token, 2, REVOCATION_US_MAX + 1).unwrap().contains("node 2"));
    }
}
