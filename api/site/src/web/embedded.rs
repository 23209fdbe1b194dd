//! Embeds a web app's files in the binary and derives its version.
//!
//! The version is a hash of all the app's files, so a device that caches by version never mixes two releases.

use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::units;

pub(super) const SCRIPT: &str = "text/javascript; charset=utf-8";

/// An embedded file from the app's source folder.
pub(super) struct Source {
    pub(super) name: &'static str,
    pub(super) media_type: &'static str,
    pub(super) bytes: &'static [u8],
}

/// Embeds files with their media types.
macro_rules! sources {
    ($($name:literal: $media_type:expr,)*) => {
        [$($crate::web::embedded::Source {
            name: $name,
            media_type: $media_type,
            bytes: include_bytes!($name),
        }),*]
    };
}
pub(super) use sources;

/// Hashes the files into a version string.
pub(super) fn version<'a>(files: impl IntoIterator<Item = (&'a str, &'a [u8])>) -> String {
    let mut hash = Sha256::new();
    for (name, bytes) in files {
        for part in [name.as_bytes(), bytes] {
            hash.update(units::to_u64(part.len()).to_be_bytes());
            hash.update(part);
        }
    }
    hex(hash.finalize().get(..6).unwrap_or_default())
}
