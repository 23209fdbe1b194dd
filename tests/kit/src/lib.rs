//! The test kit of `tests` and `chaos`: starts nodes, `clamd`, SeaweedFS, MinIO and etcd as real processes, and defines
//! the sample country that they are loaded with.
//!
//! Invariant: the kit uses only the product's command line, files and HTTP, and shares no code with it. Every process
//! dies with the thread that started it, and every wait has a deadline.
#![forbid(unsafe_code)]
#![allow(
    clippy::missing_panics_doc,
    reason = "a failure of the machine is an error; a panic is a failed assertion or a wrong argument"
)]

pub mod clamd;
pub mod command;
pub mod country;
pub mod etcd;
pub mod flood;
pub mod form;
pub mod invitation;
pub mod links;
pub mod minio;
pub mod node;
pub mod ports;
pub mod process;
pub mod proxy_thread;
pub mod seaweed;
pub mod tls;
pub mod wait;

use std::io::{self, Write as _};
use std::path::Path;

/// Writes a scratch file without syncing it. The error names the file.
pub fn write_file(path: &Path, text: &str) -> io::Result<()> {
    let written = std::fs::File::create(path).and_then(|mut file| file.write_all(text.as_bytes()));
    written.map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))
}

/// Whether a run must fail if a server is missing, where it could go on without. CI sets `RAKIT_REQUIRE_SERVERS`.
pub fn servers_are_required() -> bool {
    std::env::var_os("RAKIT_REQUIRE_SERVERS").is_some()
}
