//! A temporary directory that only its owner can read, because backups contain password hashes.

use std::path::PathBuf;

use node_setup::failure::Failure;

/// Removed on drop.
pub(super) struct Scratch(pub(super) PathBuf);

impl Scratch {
    pub(super) fn make() -> Result<Self, Failure> {
        let mut random = [0; 8];
        getrandom::fill(&mut random).map_err(|error| Failure::failed(error.to_string()))?;
        let name = tally::ids::hex(&random);
        let path = std::env::temp_dir().join(format!("rakit-scratch-{name}"));
        node_setup::durable::create_directory(&path)
            .map_err(|error| Failure::failed(format!("{}: {error}", path.display())))?;
        Ok(Self(path))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Best effort: the directory holds only copies of backup files and links to them.
        drop(std::fs::remove_dir_all(&self.0));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scratch_directory_is_removed_with_its_content() {
        let scratch = Scratch::make().unwrap();
        let path = scratch.0.clone();
        std::fs::create_dir(path.join("objects")).unwrap();
        drop(scratch);
        assert!(!path.exists());
    }
}
