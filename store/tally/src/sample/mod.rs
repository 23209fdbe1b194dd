//! The sample country for tests, fuzzing and examples. [`Country`] defines it, and [`World`] runs it on the model.
//!
//! Invariant: the country is created by ordinary commands; no row is written directly. The functions here take codes
//! as literals and panic on a malformed one. No node calls them.

mod country;
mod parts;
mod world;

pub use country::{ACCOUNTS, Country, STATIONS};
pub use parts::{
    ADMIN, CLUSTER, FOUNDED_AT, account_definition, amend, contest, form, found, importer, item,
    open_session, option, password_hash, ppwp, proposal, region, region_definition, request, session_with,
    signed_in, station, station_definition, to_lone_totals,
};
pub use world::World;
