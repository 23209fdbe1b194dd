//! The transparency log, as outsiders see it.

mod forgeries;
mod go_client;
mod kept;
mod random_edits;
mod releases;
mod resigned;
mod sample_site;
mod serving;
mod verify;
mod verify_fixture;
mod witness;
