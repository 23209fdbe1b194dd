//! `--data`: loads the real results of 2024 from CSV files through `rakit import`.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use node_setup::failure::Failure;
use node_setup::text;

use super::directory::{Directory, unusable, write_json};
use super::progress::Progress;
use super::remote::contest;
use super::screen::Screen;

/// Names of the files in the `--data` directory.
const REGIONS_FILE: &str = "wilayah_2024.csv.gz";
const TALLIES_FILE: &str = "ppwp2024_tps.csv.gz";
const ABROAD_FILE: &str = "tps_luar_negeri_2024.csv.gz";

/// Checks that the data directory has the required files, before anything starts.
pub(super) fn check_data(data: &Path) -> Result<(), Failure> {
    [REGIONS_FILE, TALLIES_FILE].into_iter().try_for_each(|name| require_file(&data.join(name)))
}

/// Imports the regions, the contest and the forms of the `data` directory.
pub(super) async fn play(
    directory: &Directory,
    screen: &Screen,
    data: &Path,
    progress: &mut Progress,
) -> Result<(), Failure> {
    if !progress.loaded {
        // Save `progress` before importing, because even a partial import leaves real results in the cluster.
        progress.write(&directory.path)?;
        let ballot = directory.path.join("contest-ppwp.json");
        write_json(&ballot, &contest(true)?.0)?;
        import(directory, screen, &["regions"], &data.join(REGIONS_FILE), &[], || false).await?;
        import(directory, screen, &["contests"], &ballot, &[], || false).await?;
        progress.loaded = true;
        progress.write(&directory.path)?;
    }
    let abroad = data.join(ABROAD_FILE);
    let rejects = directory.path.join("rejects.csv");
    // Remove any old rejects file. Exit code 1 can mean that the import refused some rows or that it failed, and only a
    // new rejects file tells the two apart.
    drop(std::fs::remove_file(&rejects));
    let mut more: Vec<PathBuf> =
        ["--confirm", "--add-stations", "abroad", "--rejects"].map(PathBuf::from).into();
    more.push(rejects.clone());
    if abroad.is_file() {
        more.extend([PathBuf::from("--register"), abroad]);
    }
    let (verb, file) = (["tallies", "--contest", "ppwp"], data.join(TALLIES_FILE));
    // Nodes refuse some rows of the real data, so accept a failed import if it wrote a rejects file.
    import(directory, screen, &verb, &file, &more, || rejects.is_file()).await
}

/// Runs one `rakit import` and waits for it to exit. Dropping the future kills the child process.
pub(super) async fn import(
    directory: &Directory,
    screen: &Screen,
    verb: &[&str],
    file: &Path,
    more: &[PathBuf],
    has_rejects: impl Fn() -> bool,
) -> Result<(), Failure> {
    let program = std::env::current_exe().map_err(|error| unusable(Path::new("rakit"), &error))?;
    let shown = file.display();
    screen.line(&text!("memuat {shown}", "loading {shown}"));
    let status = tokio::process::Command::new(&program)
        .arg("import")
        .args(verb)
        .arg(file)
        .arg("--cluster")
        .arg(directory.cluster_file())
        .args(more)
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .status()
        .await
        .map_err(|error| unusable(&program, &error))?;
    if status.success() || status.code() == Some(1) && has_rejects() {
        return Ok(());
    }
    Err(Failure::failed(text!("{shown}: tidak termuat ({status})", "{shown}: was not loaded ({status})")))
}

fn require_file(path: &Path) -> Result<(), Failure> {
    if path.is_file() {
        return Ok(());
    }
    let shown = path.display();
    Err(Failure::usage(text!("{shown}: tidak ada", "{shown}: is not there")))
}
