//! A pagination cursor for the list of sessions. It does not reveal a session's id.
//!
//! Invariant: neither a cursor nor the page returned for it reveals more than four bytes of an id. If a cursor could
//! start the scan at any id, a client could find the remaining bytes by bisection. Ids must stay secret, because below
//! feature level 9 an officer's SMS secret can be derived from a session id.

use tally::ids::SessionId;

use super::token::public_name;

const PREFIX_BYTES: usize = 4;

/// Identifies a page's last session: the first four bytes of its id, followed by part of the id's hash.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct SessionCursor(pub [u8; 16]);

impl SessionCursor {
    /// Creates the cursor that continues the list after the session `id`.
    pub fn of(id: SessionId) -> Self {
        let mut bytes = public_name(id);
        bytes[..PREFIX_BYTES].copy_from_slice(&id.0[..PREFIX_BYTES]);
        Self(bytes)
    }

    /// Whether `id` is the session that this cursor was created from: the last one on the previous page. If that
    /// session has been removed, no id matches. Other sessions with the same id prefix may then be listed twice.
    pub fn names(self, id: SessionId) -> bool {
        self.0.starts_with(&id.0[..PREFIX_BYTES]) && self == Self::of(id)
    }

    /// The id at which the scan for the next page starts. This id is only the cursor's prefix, padded with zeros. The
    /// caller must therefore skip sessions up to the last one of the previous page.
    pub fn scan_start(mut self) -> SessionId {
        self.0[PREFIX_BYTES..].fill(0);
        SessionId(self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursor_distinguishes_session_ids_with_the_same_prefix() {
        let [first, second] = [1, 2].map(|last| SessionId((u128::MAX - last).to_be_bytes()));
        let cursor = SessionCursor::of(first);
        assert_eq!(cursor.scan_start(), SessionCursor(second.0).scan_start());
        assert!(cursor.names(first) && !cursor.names(second));
        assert!(!SessionCursor(first.0).names(first), "an id is no cursor");
    }
}
