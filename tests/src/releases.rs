//! Released versions. `tests/releases.toml` lists them and `.ci/releases` builds them.

use std::path::{Path, PathBuf};

use serde::Deserialize;

#[derive(Clone, Debug, Deserialize)]
pub struct Release {
    /// The version, as `rakit --version` prints it.
    pub version: String,
    /// The newest feature level it knows.
    pub level: u32,
}

#[derive(Deserialize)]
struct Releases {
    release: Vec<Release>,
}

/// The folder of this package.
pub fn folder() -> PathBuf {
    // Read at run time, not at build time, because checkouts may share a target directory.
    let package = std::env::var_os("CARGO_MANIFEST_DIR");
    package.map_or_else(|| Path::new(env!("CARGO_MANIFEST_DIR")).to_owned(), PathBuf::from)
}

/// All releases, oldest first.
pub fn all() -> Vec<Release> {
    let path = folder().join("releases.toml");
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let releases: Releases =
        toml::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    releases.release
}

/// The newest release that does not know this feature level.
///
/// # Panics
/// When every release knows it.
pub fn newest_below(level: u32) -> Release {
    all().into_iter().rfind(|release| release.level < level).expect("a release below that level")
}

/// The newest release.
///
/// # Panics
/// When nothing was released.
pub fn newest() -> Release {
    all().pop().expect("something was released")
}

impl Release {
    /// The path of its program.
    ///
    /// # Panics
    /// If it is not built, since upgrades cannot be tested without it.
    pub fn program(&self) -> PathBuf {
        let program = crate::program::path_of("rakit");
        let target = program.ancestors().nth(2).expect("programs lie two folders below the target directory");
        let program = target.join("releases").join(&self.version).join("rakit");
        assert!(program.exists(), "{} is not built: run `make releases` first", program.display());
        program
    }

    /// The path of one of this release's fixtures, such as `.json` or `-killed.tar.xz`.
    pub fn fixture(&self, ending: &str) -> PathBuf {
        folder().join("fixtures").join(format!("{}{ending}", self.version))
    }
}
