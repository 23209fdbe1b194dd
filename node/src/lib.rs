//! The server process: connects the cluster to the HTTP routes, and starts and stops both.
//!
//! Invariant: this crate defines no counting rule and no storage format of the replicated data.

mod acme;
pub mod attachments;
pub mod clock;
pub mod compose;
mod data;
pub mod descriptors;
mod duties;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
pub mod gateway;
pub mod inherited;
pub mod listeners;
pub mod panics;
mod peers;
pub mod process;
mod public_name;
pub mod runtimes;
pub mod scanner;
pub mod scratch;
mod serve;
mod signer;
pub mod supervisor;
pub mod telemetry;
pub mod waiting;

use api_site::web::{StandIn, asset_paths, specimen, static_not_found};
use node_publish::SiteFiles;
use node_tools::cli::{self, Program};

pub fn run() -> std::process::ExitCode {
    let site = SiteFiles {
        asset_paths,
        stand_ins: |links| StandIn::ALL.into_iter().map(|page| (page.path(), page.page(links))).collect(),
        not_found: static_not_found,
    };
    cli::run(std::env::args_os(), Program { serve: serve::run, site, specimen })
}
