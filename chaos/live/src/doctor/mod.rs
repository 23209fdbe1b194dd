//! Finds out which faults this machine allows, by injecting each one.
//!
//! Invariants: a probe touches only its own namespaces, mounts and children, all named after this process.
//! Every command has a deadline. Guards clean up after a failure too. A missing capability is reported with the reason,
//! never skipped.

mod command;
mod disk;
mod network;
mod probe;
mod process;
mod report;
mod shutdown;
mod tools;

use std::io;

pub(crate) use command::run;
pub(crate) use disk::Mount;
pub use report::{Finding, Report};
pub(crate) use shutdown::without_flush;

use self::probe::{Probe, Scratch};

/// Every probe, in the order of the report.
const PROBES: &[&[Probe]] = &[network::PROBES, process::PROBES, disk::PROBES, tools::PROBES];

/// Runs all probes in sequence. Takes a few seconds.
///
/// # Errors
/// When the temporary directory cannot be created.
pub fn examine() -> io::Result<Report> {
    let scratch = Scratch::new()?;
    let findings = PROBES
        .iter()
        .flat_map(|group| group.iter())
        .map(|probe| {
            let verdict = (probe.run)(&scratch);
            let available = verdict.is_ok();
            let detail = verdict.unwrap_or_else(|why| why);
            Finding { fault: probe.fault, purpose: probe.purpose, available, detail }
        })
        .collect();
    Ok(Report { findings })
}
