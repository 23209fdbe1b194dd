//! The salts of a private count.
//!
//! A form has few likely values, so a stranger could try them all against the hashes of a public checkpoint. While the
//! count is private, each entry of the transparency log therefore has a salt. One salt reveals no other, so an officer
//! may have the proofs of the own stations.

use sha2::{Digest as _, Sha256};

/// The random secret from which all nodes derive the same salts.
pub type SaltKey = [u8; 32];
pub type Salt = [u8; 16];

/// The salt of the event at this position of the change feed.
pub(crate) fn salt(key: &SaltKey, index: u64, item: u16) -> Salt {
    let hash =
        Sha256::new_with_prefix(key).chain_update(index.to_be_bytes()).chain_update(item.to_be_bytes());
    let hash: [u8; 32] = hash.finalize().into();
    core::array::from_fn(|place| hash[place])
}
