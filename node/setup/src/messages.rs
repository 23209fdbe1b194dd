//! The command's messages: their language, and how an error is printed.

pub use texts::{Language, language};

pub fn print_error(text: &str) {
    crate::stderr::write(format!("rakit: {text}\n").as_bytes());
}
