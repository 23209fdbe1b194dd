//! The lowest level of the region tree whose pages are published.
//!
//! Invariant: a page is published only with all pages above it.

use serde::{Deserialize, Serialize};
use tally::region::Level;

/// The lowest level of the region tree whose pages are published.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Depth {
    Nation,
    Province,
    /// Regencies (kabupaten) and cities (kota).
    Regency,
    /// Districts (kecamatan).
    District,
    /// Kelurahan and desa, whose pages list their stations.
    Village,
    /// The form of each station.
    Station,
}

impl Depth {
    const ALL: [Self; 6] =
        [Self::Nation, Self::Province, Self::Regency, Self::District, Self::Village, Self::Station];

    /// The name of this depth, as written on the command line and in manifests.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Station => "station",
            Self::Nation | Self::Province | Self::Regency | Self::District | Self::Village => {
                self.level().name()
            }
        }
    }

    pub fn parse(text: &str) -> Result<Self, String> {
        let known = || Self::ALL.map(Self::name).join(", ");
        Self::ALL.into_iter().find(|depth| depth.name() == text).ok_or_else(known)
    }

    pub const fn level(self) -> Level {
        match self {
            Self::Nation => Level::Nation,
            Self::Province => Level::Province,
            Self::Regency => Level::Regency,
            Self::District => Level::District,
            Self::Village | Self::Station => Level::Village,
        }
    }

    pub const fn stations(self) -> bool {
        match self {
            Self::Station => true,
            Self::Nation | Self::Province | Self::Regency | Self::District | Self::Village => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn depth_names_round_trip() {
        for depth in Depth::ALL {
            assert_eq!(Depth::parse(depth.name()), Ok(depth));
            assert_eq!(serde_json::to_value(depth).expect("JSON"), depth.name());
        }
        assert!(Depth::parse("Nation").is_err());
    }
}
