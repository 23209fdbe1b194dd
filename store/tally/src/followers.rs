//! The continuous backups that the cluster expects.
//!
//! Invariant: only their names are replicated. Each node hears of their progress by itself.

use alloc::string::String;
use alloc::vec::Vec;

/// From this feature level on, the state names its followers, and keeps the chain hash of every log entry.
pub const FOLLOWERS_LEVEL: u32 = 11;
pub const NAME_BYTES_MAX: usize = 200;
pub const FOLLOWERS_MAX: usize = 32;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Followers {
    /// In ascending order.
    pub names: Vec<String>,
}

pub fn name_allowed(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_name_byte)
}

/// Whether a name may have this byte. None of them needs quoting in a URL or a shell.
pub fn is_name_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"._-:/".contains(&byte)
}

impl Followers {
    /// The followers with or without `name`. `None` if the name is not allowed, or the list is full.
    pub fn changed(&self, name: &str, is_expected: bool) -> Option<Self> {
        let mut names = self.names.clone();
        names.retain(|known| known != name);
        if is_expected {
            names.push(name.into());
            names.sort();
        }
        (name_allowed(name) && names.len() <= FOLLOWERS_MAX).then_some(Self { names })
    }
}
