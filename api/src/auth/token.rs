//! Bearer tokens: 32 random bytes, known to their owner only.

use api_contract::error::{Code, Problem};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest as _, Sha256};
use tally::ids::SessionId;

const TOKEN_BYTES: usize = 32;

pub fn random<const N: usize>() -> Result<[u8; N], Problem> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| {
        tracing::error!(%error, "could not generate random bytes");
        Problem::new(Code::Internal)
    })?;
    Ok(bytes)
}

/// A new token and the session it opens.
pub fn new() -> Result<(String, SessionId), Problem> {
    let token = URL_SAFE_NO_PAD.encode(random::<TOKEN_BYTES>()?);
    let session = session_of(&token).ok_or_else(|| Problem::new(Code::Internal))?;
    Ok((token, session))
}

/// The session id of a token; `None` if the token is malformed.
pub fn session_of(token: &str) -> Option<SessionId> {
    let bytes = URL_SAFE_NO_PAD.decode(token).ok().filter(|bytes| bytes.len() == TOKEN_BYTES)?;
    let digest = Sha256::digest(&bytes);
    digest.first_chunk().copied().map(SessionId)
}

/// A substitute for a session's id where the id must not appear, as in a log line.
pub fn public_name(session: SessionId) -> [u8; 16] {
    Sha256::digest(session.0).first_chunk().copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn altered_token_maps_to_no_session() {
        let (token, session) = new().expect("randomness");
        assert_eq!(session_of(&token), Some(session));
        assert_ne!(new().expect("randomness").1, session);
        for wrong in ["", "x", &token[1..], &format!("{token}A"), &format!("{token}=")] {
            assert_eq!(session_of(wrong), None, "{wrong}");
        }
    }
}
