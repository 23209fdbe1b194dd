//! A temporary directory that only its owner can read, because backups contain password hashes.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

use node_setup::failure::Failure;
use tempfile::{Builder, TempDir};

pub(super) fn create() -> Result<TempDir, Failure> {
    let created =
        Builder::new().prefix("rakit-scratch-").permissions(Permissions::from_mode(0o700)).tempdir();
    created.map_err(|error| Failure::failed(error.to_string()))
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
