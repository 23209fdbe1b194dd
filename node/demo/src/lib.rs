//! `rakit demo`: starts a real cluster of processes on this machine, and replays the presidential count of 2024 into
//! that cluster.
//!
//! Invariant: the demo takes no shortcuts. Nodes are processes of this executable, started with the command an operator
//! would use, and all data passes through their listeners.
#![forbid(unsafe_code)]

mod apportion;
mod arguments;
mod cluster_file;
mod count;
mod curve;
mod directory;
mod faults;
mod final_check;
mod incidents;
mod leadership;
mod legislature;
mod loader;
mod official;
mod play;
#[cfg(test)]
mod play_tests;
mod playback;
mod player;
mod processes;
mod progress;
mod real_rows;
mod recount;
mod register;
mod remote;
mod scanner;
mod screen;
mod session;
mod tour;

use node_setup::blueprint::CreateData;
use node_setup::failure::Failure;

pub use arguments::Arguments;
pub use incidents::Specimen;
pub use remote::contest;

/// Runs the demo until it receives a stop signal.
pub fn run(arguments: &Arguments, specimen: Specimen, create_data: CreateData) -> Result<(), Failure> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    let runtime = runtime.map_err(|error| Failure::failed(error.to_string()))?;
    runtime.block_on(session::run(arguments, specimen, create_data))
}
