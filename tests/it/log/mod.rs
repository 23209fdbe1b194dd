//! The transparency log, as outsiders see it.

mod go_client;
mod releases;
mod serving;
mod verify;
mod verify_fixture;
mod witness;
