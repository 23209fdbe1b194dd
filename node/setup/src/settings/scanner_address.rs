//! The setting `scanner.address`.

use std::num::NonZeroU16;
use std::path::PathBuf;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ScannerAddress {
    Unix(PathBuf),
    /// `host:port`.
    Tcp(String),
}

impl ScannerAddress {
    /// Parses the comma-separated list. A socket's path may itself contain commas. On failure, returns the invalid
    /// entry.
    pub fn parse_list(text: &str) -> Result<Vec<Self>, String> {
        let mut addresses: Vec<String> = Vec::new();
        for part in text.split(',').filter(|_| !text.is_empty()) {
            let begins_address = ["unix:", "tcp:"].iter().any(|kind| part.trim_start().starts_with(kind));
            match addresses.last_mut() {
                Some(path) if !begins_address && path.starts_with("unix:") => path.extend([",", part]),
                Some(_) | None => addresses.push(part.trim_start().to_owned()),
            }
        }
        addresses.iter().map(|address| Self::parse(address.trim_end())).collect()
    }

    fn parse(text: &str) -> Result<Self, String> {
        let has_port =
            |place: &str| place.rsplit_once(':').is_some_and(|(_, port)| port.parse::<NonZeroU16>().is_ok());
        match text.split_once(':') {
            Some(("unix", path)) if path.starts_with('/') => Ok(Self::Unix(PathBuf::from(path))),
            Some(("tcp", place)) if has_port(place) => Ok(Self::Tcp(place.to_owned())),
            Some(_) | None => Err(text.to_owned()),
        }
    }
}

impl std::fmt::Display for ScannerAddress {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Unix(path) => path.display().fmt(formatter),
            Self::Tcp(place) => place.fmt(formatter),
        }
    }
}
