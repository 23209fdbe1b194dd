//! Finds and runs the programs under test.

use std::path::{Path, PathBuf};
use std::time::Duration;

use kit::command::CommandOutput;
use tokio::process::Command;

/// Default timeout of a command.
const COMMAND_PATIENCE: Duration = Duration::from_mins(3);

/// Path of a built program: in `RAKIT_BIN_DIR` if set, otherwise in the target directory.
pub fn path_of(name: &str) -> PathBuf {
    let folder = std::env::var_os("RAKIT_BIN_DIR").map_or_else(build_folder, PathBuf::from);
    let program = folder.join(name);
    assert!(program.exists(), "{} is not built: run `make build` first", program.display());
    program
}

fn build_folder() -> PathBuf {
    let this = std::env::current_exe().expect("a program knows where it is");
    let folder = this.parent().expect("a program lies in a folder");
    // Test binaries are in `deps`, one folder below the programs.
    if folder.ends_with("deps") {
        folder.parent().expect("deps has a parent").to_path_buf()
    } else {
        folder.to_path_buf()
    }
}

/// Runs `rakit` to its end, in English, with nothing on standard input.
pub async fn rakit<S: AsRef<std::ffi::OsStr>>(arguments: impl IntoIterator<Item = S>) -> CommandOutput {
    run(command().args(arguments)).await
}

/// Runs `rakit-chaos` to its end, with a temporary folder as its `--dir`.
pub async fn chaos(arguments: &[&str]) -> CommandOutput {
    let folder = tempfile::tempdir().unwrap();
    run(Command::new(path_of("rakit-chaos")).args(arguments).arg("--dir").arg(folder.path())).await
}

/// Builds a command that runs the built `rakit` program, with no arguments yet. Uses [`kit::command::rakit`].
pub fn command() -> Command {
    kit::command::rakit::<&str>(&path_of("rakit"), [])
}

/// Runs a command to its end, within a deadline.
pub async fn run(command: &mut Command) -> CommandOutput {
    run_within(COMMAND_PATIENCE, command).await
}

/// [`run`] with a custom deadline. The test's own timeout in `.config/nextest.toml` still applies.
pub async fn run_within(patience: Duration, command: &mut Command) -> CommandOutput {
    kit::command::run(command, patience).await.expect("the command runs to its end")
}

pub fn write_file(path: &Path, text: &str) {
    kit::write_file(path, text).expect("the file is written");
}
