//! A temporary directory that only its owner can read, because the state contains password hashes.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

use node_setup::failure::Failure;
use node_setup::text;
use tempfile::{Builder, TempDir};

pub fn create() -> Result<TempDir, Failure> {
    let created =
        Builder::new().prefix("rakit-scratch-").permissions(Permissions::from_mode(0o700)).tempdir();
    created.map_err(|error| {
        let parent = std::env::temp_dir().display().to_string();
        Failure::failed(text!(
            "tidak dapat membuat direktori sementara di {parent} ({error}); arahkan TMPDIR ke direktori yang dapat ditulisi",
            "cannot create a temporary directory in {parent} ({error}); set TMPDIR to a writable directory"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scratch_directory_is_private_and_removed_with_its_content() {
        let scratch = create().unwrap();
        let path = scratch.path().to_owned();
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0);
        std::fs::create_dir(path.join("objects")).unwrap();
        drop(scratch);
        assert!(!path.exists());
    }
}
