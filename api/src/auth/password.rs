//! Password hashing with argon2id: one hash at a time, behind a short queue.
//!
//! Invariant: checking an unknown account takes as long as checking a known one. A flood of sign-ins uses at most one
//! core and bounded memory.

use std::sync::{Arc, OnceLock};

use api_contract::credentials::password::{hash, matches};
use api_contract::error::{Code, Problem};
use api_contract::limits::SIGN_IN_QUEUE_MAX;
use api_reads::blocking::in_turn;
use tokio::sync::Semaphore;

/// A dummy hash that matches no password. It is checked when the account does not exist.
fn dummy_hash() -> String {
    static HASH: OnceLock<String> = OnceLock::new();
    HASH.get_or_init(|| {
        let (token, _) = super::token::new().unwrap_or_default();
        hash(&token).unwrap_or_default()
    })
    .clone()
}

pub struct PasswordQueue {
    queue_slots: Semaphore,
    turn: Arc<Semaphore>,
}

impl Default for PasswordQueue {
    fn default() -> Self {
        Self { queue_slots: Semaphore::new(SIGN_IN_QUEUE_MAX + 1), turn: Arc::new(Semaphore::new(1)) }
    }
}

impl PasswordQueue {
    /// Checks a password against an account's hash. Takes the same time if there is no hash.
    pub async fn check(&self, password: Option<String>, hash: Option<String>) -> Result<bool, Problem> {
        let real = password.is_some() && hash.is_some();
        let password = password.unwrap_or_default();
        let _place = self.place()?;
        let matched =
            in_turn(&self.turn, move || matches(&password, &hash.unwrap_or_else(dummy_hash))).await?;
        Ok(real && matched)
    }

    /// Hashes the passwords in order. Each password comes with its account's current hash, if any. If the password
    /// matches that hash, the hash is reused, so the account is unchanged.
    pub async fn hash_all(&self, passwords: Vec<(String, Option<String>)>) -> Result<Vec<String>, Problem> {
        let _place = self.place()?;
        let mut hashes = Vec::with_capacity(passwords.len());
        for (password, current) in passwords {
            let kept_or_new = move || match current.filter(|current| matches(&password, current)) {
                Some(current) => Ok(current),
                None => hash(&password),
            };
            let outcome = in_turn(&self.turn, kept_or_new).await?;
            hashes.push(outcome.map_err(|error| {
                tracing::error!(%error, "a password could not be hashed");
                Problem::new(Code::Internal)
            })?);
        }
        Ok(hashes)
    }

    fn place(&self) -> Result<tokio::sync::SemaphorePermit<'_>, Problem> {
        self.queue_slots.try_acquire().map_err(|_| Problem::new(Code::Overloaded))
    }
}

#[cfg(test)]
mod tests {
    use api_contract::credentials::password::{hash_allowed, is_weak};

    use super::*;

    #[test]
    fn hash_matches_only_its_password() {
        let hashed = hash("rahasia").expect("a hash");
        assert!(hashed.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{hashed}");
        assert!(matches("rahasia", &hashed) && !matches("Rahasia", &hashed));
        assert!(hash_allowed(&hashed) && !is_weak(&hashed));
        for cheap in ["m=8,t=1", "m=19456,t=1", "m=4608,t=8"].map(|cost| hashed.replace("m=19456,t=2", cost))
        {
            assert!(hash_allowed(&cheap) && is_weak(&cheap), "{cheap}");
        }
        assert!(!matches("", &dummy_hash()));
    }

    #[test]
    fn password_hash_with_excessive_cost_or_other_algorithm_is_refused() {
        let hashed = hash("x").expect("a hash");
        let costly = hashed.replace("m=19456", "m=4194304");
        let other = hashed.replace("argon2id", "argon2i");
        for wrong in ["", "x", "$argon2id$", "$2b$12$abcdefghijklmnopqrstuv", &costly, &other] {
            assert!(!hash_allowed(wrong), "{wrong}");
        }
    }
}
