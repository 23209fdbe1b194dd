//! Invitations for new nodes. The new node posts its join request here, and the operator answers it.
//!
//! An invitation is single-use: only the first join request for it is accepted and answered. The issuing node stores
//! only a hash of the invitation's secret. It keeps invitations in memory, so they are lost when it stops.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use api_contract::dto::joining::{Invitation, JoinAnswer, JoinBody, JoinStep};
use api_contract::error::{Code, Problem};
use parking_lot::{Mutex, MutexGuard};
use sha2::{Digest as _, Sha256};
use tally::ids::LogTime;

const INVITATIONS_MAX: usize = 16;

struct Entry {
    id: String,
    secret_sha256: [u8; 32],
    expires_at: LogTime,
    request: Option<JoinBody>,
    answer: Option<JoinAnswer>,
    /// Whether the new node has started to join but has not finished. A cleanup task reads this flag after the
    /// invitation expires.
    unfinished: Arc<AtomicBool>,
}

impl Entry {
    fn to_wire(&self) -> Invitation {
        Invitation { id: self.id.clone(), request: self.request.clone(), answered: self.answer.is_some() }
    }
}

/// The open invitations of this node.
#[derive(Default)]
pub(crate) struct Invitations(Mutex<Vec<Entry>>);

impl Invitations {
    fn entries(&self, now: LogTime) -> MutexGuard<'_, Vec<Entry>> {
        let mut entries = self.0.lock();
        entries.retain(|entry| now < entry.expires_at);
        entries
    }

    /// Creates an invitation. To use it, a new node must present the secret whose hash is `secret_sha256`.
    pub(crate) fn invite(
        &self,
        secret_sha256: [u8; 32],
        expires_at: LogTime,
        now: LogTime,
    ) -> Result<Invitation, Problem> {
        let mut entries = self.entries(now);
        if entries.len() >= INVITATIONS_MAX {
            return Err(Problem::with_detail(Code::InvalidState, texts::too_many_invitations()));
        }
        let id = uuid::Uuid::new_v4().simple().to_string();
        let entry =
            Entry { id, secret_sha256, expires_at, request: None, answer: None, unfinished: Arc::default() };
        let invitation = entry.to_wire();
        entries.push(entry);
        Ok(invitation)
    }

    pub(crate) fn status(&self, id: &str, now: LogTime) -> Result<Invitation, Problem> {
        let entries = self.entries(now);
        let entry = entries.iter().find(|entry| entry.id == id);
        entry.map(Entry::to_wire).ok_or_else(|| Problem::new(Code::NotFound))
    }

    /// Stores the operator's answer to the join request. Repeating the same answer is allowed.
    pub(crate) fn answer(&self, id: &str, answer: &JoinAnswer, now: LogTime) -> Result<Invitation, Problem> {
        let mut entries = self.entries(now);
        let entry = entries.iter_mut().find(|entry| entry.id == id);
        let entry = entry.ok_or_else(|| Problem::new(Code::NotFound))?;
        let fits = entry.request.is_some() && entry.answer.as_ref().is_none_or(|given| given == answer);
        if !fits {
            return Err(Problem::with_detail(Code::InvalidState, texts::invitation_not_requested()));
        }
        entry.answer = Some(answer.clone());
        Ok(entry.to_wire())
    }

    /// Returns an invitation's expiry time and its `unfinished` flag. Returns `None` if the invitation is unknown, or
    /// if the operator has already answered the new node's join request.
    pub(crate) fn unanswered(&self, id: &str, now: LogTime) -> Option<(LogTime, Arc<AtomicBool>)> {
        let entries = self.entries(now);
        let entry = entries.iter().find(|entry| entry.id == id && entry.answer.is_none())?;
        Some((entry.expires_at, Arc::clone(&entry.unfinished)))
    }

    pub(crate) fn withdraw(&self, id: &str, now: LogTime) {
        self.entries(now).retain(|entry| entry.id != id);
    }

    /// Submits a new node's join request with its secret. Returns `None` until the operator has answered.
    pub(crate) fn request_join(
        &self,
        secret: &[u8],
        request: &JoinBody,
        step: Option<JoinStep>,
        now: LogTime,
    ) -> Result<Option<JoinAnswer>, Problem> {
        let digest = Sha256::digest(secret);
        let mut entries = self.entries(now);
        let entry = entries.iter_mut().find(|entry| entry.secret_sha256.as_slice() == digest.as_slice());
        let entry =
            entry.ok_or_else(|| Problem::with_detail(Code::Unauthenticated, texts::invitation_unknown()))?;
        if entry.request.get_or_insert_with(|| request.clone()) != request {
            return Err(Problem::with_detail(Code::InvalidState, texts::invitation_used()));
        }
        entry.unfinished.store(step == Some(JoinStep::Asking), Ordering::Relaxed);
        Ok(entry.answer.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(incarnation: &str) -> JoinBody {
        JoinBody {
            peer_request: "p".into(),
            server_request: "s".into(),
            hosts: vec!["h".into()],
            incarnation: incarnation.into(),
            peer_address: "a".into(),
            officer_url: "o".into(),
            public_url: "u".into(),
            site: None,
        }
    }

    fn answer(id: u64) -> JoinAnswer {
        JoinAnswer {
            id,
            edge: false,
            epoch: 1,
            peer_certificate: "p".into(),
            server_certificate: "s".into(),
            authority: "a".into(),
        }
    }

    fn code<T>(result: Result<T, Problem>) -> Option<Code> {
        result.err().map(|problem| problem.code)
    }

    #[test]
    fn invitation_admits_only_one_node() {
        let invitations = Invitations::default();
        let now = LogTime(1_000);
        let secret = Sha256::digest(b"rahasia").into();
        let id = invitations.invite(secret, LogTime(2_000), now).expect("room").id;
        let join = |secret: &str, incarnation: &str, now| {
            invitations.request_join(secret.as_bytes(), &request(incarnation), None, now)
        };
        assert_eq!(code(join("tebakan", "1", now)), Some(Code::Unauthenticated));
        assert_eq!(code(invitations.answer(&id, &answer(4), now)), Some(Code::InvalidState));
        assert_eq!(join("rahasia", "1", now).expect("known"), None);
        assert_eq!(code(join("rahasia", "2", now)), Some(Code::InvalidState));
        assert_eq!(invitations.status(&id, now).expect("there").request, Some(request("1")));
        invitations.answer(&id, &answer(4), now).expect("asked");
        assert_eq!(code(invitations.answer(&id, &answer(5), now)), Some(Code::InvalidState));
        // Fetch the answer twice: a new node must be able to ask again if the first response is lost.
        for _ in 0..2 {
            assert_eq!(join("rahasia", "1", now).expect("known"), Some(answer(4)));
        }
        assert_eq!(code(join("rahasia", "1", LogTime(2_000))), Some(Code::Unauthenticated));
        assert_eq!(code(invitations.status(&id, LogTime(2_000))), Some(Code::NotFound));
    }

    #[test]
    fn open_invitations_are_limited() {
        let invitations = Invitations::default();
        let invite = |number: u8, now| invitations.invite([number; 32], LogTime(2_000), LogTime(now));
        let first = invite(0, 0).expect("room");
        for number in 1..16 {
            invite(number, 0).expect("room");
        }
        assert_eq!(code(invite(16, 0)), Some(Code::InvalidState));
        invitations.withdraw(&first.id, LogTime(0));
        invite(17, 0).expect("room again");
        assert_eq!(code(invite(18, 0)), Some(Code::InvalidState));
        invite(19, 2_000).expect("all others are over");
    }
}
