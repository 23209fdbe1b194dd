//! Password hashes: Argon2id in the PHC string format. An import may supply hashes instead of passwords.

use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher as _, PasswordVerifier as _};
use argon2::{Algorithm, Argon2, Params, Version};

const MEMORY_KIB: u32 = 19_456;
const PASSES: u32 = 2;
const LANES: u32 = 1;

/// Longest hash in PHC form, in bytes.
const HASH_BYTES_MAX: usize = 256;

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("the password could not be hashed: {0}")]
pub struct HashError(String);

fn argon2() -> Argon2<'static> {
    let params = Params::new(MEMORY_KIB, PASSES, LANES, None).unwrap_or_default();
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
}

/// Hashes a password with a fresh salt and returns the PHC string. Takes tens of milliseconds of CPU time.
pub fn hash(password: &str) -> Result<String, HashError> {
    let hash: PasswordHash =
        argon2().hash_password(password.as_bytes()).map_err(|error| HashError(error.to_string()))?;
    Ok(hash.to_string())
}

/// Checks a password against a PHC string. Takes tens of milliseconds of CPU time.
pub fn matches(password: &str, hash: &str) -> bool {
    PasswordHash::new(hash).is_ok_and(|parsed| argon2().verify_password(password.as_bytes(), &parsed).is_ok())
}

/// Whether a hash is cheaper to crack than one made with OWASP's weakest argon2id setting: 7 MiB and five passes.
pub fn is_weak(hash: &str) -> bool {
    let params = PasswordHash::new(hash).ok().and_then(|hash| Params::try_from(&hash).ok());
    params.is_none_or(|params| {
        params.m_cost() < 7_168 || u64::from(params.m_cost()) * u64::from(params.t_cost()) < 7_168 * 5
    })
}

/// Whether an account may store this hash: argon2id in PHC form, within the node's cost limits.
pub fn hash_allowed(text: &str) -> bool {
    if text.len() > HASH_BYTES_MAX {
        return false;
    }
    let Ok(hash) = PasswordHash::new(text) else { return false };
    let affordable =
        |params: Params| params.m_cost() <= 65_536 && params.t_cost() <= 8 && params.p_cost() <= 4;
    hash.algorithm.as_str() == "argon2id"
        && hash.hash.is_some()
        && hash.salt.is_some()
        && Params::try_from(&hash).is_ok_and(affordable)
}
