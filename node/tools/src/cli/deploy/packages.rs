//! Installs Debian packages.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;

use super::machine::{Access, Machine};

/// Where a machine keeps its copy of the package.
pub(super) const COPY: &str = "/var/cache/rakit/rakit.deb";
/// `apt-get` without questions, and with messages that this module can read.
const APT: [&str; 8] = [
    "env",
    "LC_ALL=C",
    "DEBIAN_FRONTEND=noninteractive",
    "apt-get",
    "--yes",
    "--quiet",
    "-oDpkg::Options::=--force-confold",
    "-oDpkg::Use-Pty=0",
];
/// Longest wait for another program's use of apt, such as a fresh machine's automatic updates.
const LOCK_MAX: Duration = Duration::from_mins(30);

/// The package that the operator has named.
#[derive(Debug)]
pub(super) struct Package {
    path: PathBuf,
    pub(super) release: String,
}

impl Package {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        let shown = path.to_string_lossy();
        let fields = ["dpkg-deb", "--show", "--showformat", "${Package} ${Version}", "--", &shown];
        let fields = Machine::new("localhost").try_run(&fields)?.unwrap_or_default();
        let release = fields.strip_prefix("rakit ").ok_or_else(|| {
            Failure::usage(text!(
                "{shown}: tidak ada, atau bukan paket Debian Rakit; `make release` membuatnya",
                "{shown}: is missing, or is no Debian package of Rakit; `make release` builds one"
            ))
        })?;
        Ok(Self { path: path.to_owned(), release: release.to_owned() })
    }

    pub(super) fn is_newer_than(&self, release: &str) -> bool {
        is_older(release, &self.release)
    }

    pub(super) fn is_older_than(&self, release: &str) -> bool {
        is_older(&self.release, release)
    }

    /// Puts the package at [`COPY`].
    pub(super) fn copy_to(&self, machine: &Machine) -> Result<(), Failure> {
        let file = File::open(&self.path);
        let file = file.map_err(|error| Failure::failed(format!("{}: {error}", self.path.display())))?;
        machine.copy(COPY, Access::Everyone, file.into())
    }
}

pub(super) fn is_older(release: &str, other: &str) -> bool {
    let numbers =
        |release: &str| release.split('.').map_while(|number| number.parse().ok()).collect::<Vec<u32>>();
    numbers(release) < numbers(other)
}

/// The installed version of a package; `None` if it is not installed.
pub(super) fn installed(machine: &Machine, name: &str) -> Result<Option<String>, Failure> {
    let shown =
        machine.try_run(&["dpkg-query", "--show", "--showformat", "${db:Status-Status} ${Version}", name])?;
    Ok(shown.unwrap_or_default().strip_prefix("installed ").map(str::to_owned))
}

/// Installs packages by name or path, from fresh lists.
pub(super) fn install(machine: &Machine, packages: &[&str], output: &Output) -> Result<(), Failure> {
    apt(machine, &["update"], output)?;
    apt(machine, &[&["install"], packages].concat(), output)
}

/// Completes an installation that was killed. It fails while another program holds the lock, which is harmless.
pub(super) fn finish_interrupted(machine: &Machine) -> Result<(), Failure> {
    let words =
        ["env", "DEBIAN_FRONTEND=noninteractive", "dpkg", "--force-confold", "--configure", "--pending"];
    machine.try_run(&words).map(drop)
}

/// The words that install [`COPY`] during a rollout.
pub(super) fn upgrade_words() -> Vec<&'static str> {
    [&APT[..], &["-oDPkg::Lock::Timeout=300", "install", COPY]].concat()
}

/// `DPkg::Lock::Timeout` covers neither the lock of the lists nor that of the downloads, so this repeats the command.
fn apt(machine: &Machine, arguments: &[&str], output: &Output) -> Result<(), Failure> {
    let (words, began) = ([&APT[..], arguments].concat(), Instant::now());
    let mut is_noted = false;
    loop {
        let Err(cause) = machine.try_run(&words)? else { return Ok(()) };
        if !cause.contains("Could not get lock") || began.elapsed() > LOCK_MAX {
            return Err(machine.failure(&[&["apt-get"], arguments].concat(), &cause));
        }
        if !std::mem::replace(&mut is_noted, true) {
            let host = &machine.host;
            output.note(&text!(
                "{host}: menunggu program lain selesai memakai apt",
                "{host}: waiting for another program to release apt's lock"
            ));
        }
        super::pause();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn releases_are_compared_as_numbers() {
        let package = Package { path: PathBuf::new(), release: "0.10.0".to_owned() };
        assert!(package.is_newer_than("0.9.1") && package.is_older_than("0.10.1"));
        assert!(!package.is_newer_than("0.10.0") && !package.is_older_than("0.10.0"));
    }
}
