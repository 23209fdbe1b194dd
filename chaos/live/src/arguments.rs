//! The arguments that all scenarios of real processes share.

use std::path::PathBuf;

use clap::builder::RangedI64ValueParser;

use super::RunError;

/// The program under test, and the place for its data.
#[derive(clap::Args, Clone, Debug)]
pub struct CommonArguments {
    /// Parent directory for the nodes' data
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// The program under test. Default: `rakit` in this program's directory
    #[arg(long, value_name = "FILE")]
    rakit: Option<PathBuf>,
}

impl CommonArguments {
    /// These arguments as a command line, for a child process.
    pub fn to_args(&self) -> Vec<String> {
        let named = [("--dir", &self.dir), ("--rakit", &self.rakit)];
        let given = named.into_iter().filter_map(|(name, path)| Some((name, path.as_ref()?)));
        given.flat_map(|(name, path)| [name.to_owned(), path.display().to_string()]).collect()
    }

    /// The program under test: the given path, or `rakit` in this program's directory.
    pub(super) fn rakit(&self) -> Result<PathBuf, RunError> {
        let sibling = || Some(std::env::current_exe().ok()?.parent()?.join("rakit"));
        let rakit = self.rakit.clone().or_else(sibling);
        rakit.ok_or_else(|| RunError::Harness("where is rakit? name it with --rakit".to_owned()))
    }

    /// Parent directory for the run's files. Defaults to the system's temporary directory.
    pub(super) fn parent_dir(&self) -> PathBuf {
        self.dir.clone().unwrap_or_else(std::env::temp_dir)
    }
}

/// Parses `--level`: a feature level at which a node serves.
pub(crate) fn served_level() -> RangedI64ValueParser<u32> {
    clap::value_parser!(u32).range(i64::from(tally::LEVEL_FLOOR)..=i64::from(tally::LEVEL_NEWEST))
}
