//! Deterministic simulation of the whole cluster in one thread and virtual time. A seed determines a run.
//!
//! Invariant: it runs the shipped `tally`, `store` and `cluster`, with openraft and hyper. Only the database, disk,
//! network, clock and randomness are simulated. One command repeats any failure.

mod bugs;
mod calm;
mod clock;
pub mod command;
mod country;
mod disk;
mod history;
mod inject;
mod layout;
mod links;
mod log;
mod moment;
pub mod nemesis;
mod network;
mod node;
mod observe;
mod operator;
mod readings;
mod releases;
mod report;
mod rollback;
mod run;
mod stream;
mod sweep;
mod trace;
mod violations;
mod watch;
mod workload;
mod world;

pub use bugs::InjectedBug;
pub use layout::Layout;
pub use nemesis::Plan;
pub use run::Summary;
