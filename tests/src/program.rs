//! Finds and runs the programs under test.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;

use kit::command::CommandOutput;
use tokio::process::Command;

use crate::files::project;

/// Default timeout of a command.
const COMMAND_PATIENCE: Duration = Duration::from_mins(3);

/// Path of a built program: in `RAKIT_BIN_DIR` if set, otherwise in the target directory.
pub fn path_of(name: &str) -> PathBuf {
    static FOLDER: LazyLock<PathBuf> =
        LazyLock::new(|| std::env::var_os("RAKIT_BIN_DIR").map_or_else(build_folder, PathBuf::from));
    let program = FOLDER.join(name);
    assert!(program.exists(), "{} is not built: run `make build` first", program.display());
    program
}

/// The folder of the programs. Under `cargo test`, this brings them up to date.
fn build_folder() -> PathBuf {
    let this = std::env::current_exe().expect("a program knows where it is");
    // Each profile's folder has cargo's lock file, however deep the test programs lie.
    let profile = this.ancestors().find(|folder| folder.join(".cargo-lock").exists());
    let Some(profile) = profile else {
        return this.parent().expect("a program lies in a folder").to_path_buf();
    };
    // The Makefile builds the programs before it starts nextest, which has a process for each test.
    if let (Some(cargo), None) = (std::env::var_os("CARGO"), std::env::var_os("NEXTEST")) {
        build_programs(&cargo, profile);
    }
    profile.to_path_buf()
}

/// `cargo test` builds no program of another package, so a test would run an outdated one or none.
fn build_programs(cargo: &OsStr, folder: &Path) {
    let profile = folder.file_name().filter(|name| *name != "debug").unwrap_or(OsStr::new("dev"));
    let mut build = std::process::Command::new(cargo);
    build.args(["build", "--workspace", "--bin", "rakit", "--bin", "rakit-chaos", "--profile"]).arg(profile);
    build.arg("--target-dir").arg(folder.parent().expect("a profile's folder lies in the target directory"));
    let status = build.current_dir(project(".")).status().expect("cargo starts");
    assert!(status.success(), "{build:?}: {status}");
}

/// Fails the test unless these programs or files are installed. Tests that call this are ignored by `cargo test`.
pub fn require(files: &[&str]) {
    for file in files {
        assert!(Path::new(file).exists(), "{file} is missing: run `make setup`");
    }
}

/// Runs `rakit` to its end, in English, with nothing on standard input.
pub async fn rakit<S: AsRef<OsStr>>(arguments: impl IntoIterator<Item = S>) -> CommandOutput {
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
