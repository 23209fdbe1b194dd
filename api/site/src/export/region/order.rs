//! The parameters of an export request: contest, region and file format.

use api_reads::standing::Outlet;
use tally::ids::ContestId;
use tally::region::RegionCode;

const CSV: &str = "text/csv; charset=utf-8; header=present";
const XLSX: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Format {
    /// A row per station, as CSV (RFC 4180).
    Csv,
    /// A row per station, as Office Open XML.
    Xlsx,
    /// A row per station, as CSV for a spreadsheet with Indonesian settings.
    PeopleCsv,
    /// A row per station, as a workbook with a title and Indonesian headings.
    PeopleXlsx,
    /// The station register: each station's kind, name and number of registered voters.
    Register,
    /// A printable table of results for the region's direct children.
    Pdf,
    /// An entry per station, as JSON.
    Json,
    /// Results of the region and its direct children, in the format of NIST SP 1500-100 version 2.
    Cdf,
}

impl Format {
    const ALL: [(Self, &'static str, &'static str); 8] = [
        (Self::Cdf, "cdf.json", "application/json"),
        (Self::Json, "json", "application/json"),
        (Self::PeopleCsv, "people.csv", CSV),
        (Self::Register, "stations.csv", CSV),
        (Self::Csv, "csv", CSV),
        (Self::PeopleXlsx, "people.xlsx", XLSX),
        (Self::Xlsx, "xlsx", XLSX),
        (Self::Pdf, "pdf", "application/pdf"),
    ];

    /// Parses a file name such as `3175.csv`.
    pub fn parse(file: &str) -> Option<(RegionCode, Self)> {
        let (region, ending) = file.split_once('.')?;
        let format = Self::ALL.into_iter().find(|(_, name, _)| *name == ending).map(|(format, ..)| format)?;
        Some((RegionCode::parse(region)?, format))
    }

    /// The file extension.
    pub fn ending(self) -> &'static str {
        Self::ALL.into_iter().find(|(format, ..)| *format == self).map_or("", |(_, ending, _)| ending)
    }

    pub fn media_type(self) -> &'static str {
        Self::ALL.into_iter().find(|(format, ..)| *format == self).map_or("", |(.., media_type)| media_type)
    }

    pub const fn outlet(self) -> Outlet {
        match self {
            Self::Pdf => Outlet::Pdf,
            Self::Cdf => Outlet::Cdf,
            Self::Csv | Self::Xlsx | Self::PeopleCsv | Self::PeopleXlsx | Self::Register | Self::Json => {
                Outlet::StationList
            }
        }
    }

    /// Whether the format benefits from gzip.
    pub const fn packs(self) -> bool {
        match self {
            Self::Csv | Self::PeopleCsv | Self::Register | Self::Json | Self::Cdf => true,
            Self::Xlsx | Self::PeopleXlsx | Self::Pdf => false,
        }
    }
}

/// An export request, which is also the cache key.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Order {
    /// The contest or election.
    pub contest: ContestId,
    pub region: RegionCode,
    pub format: Format,
    /// Whether the file is gzipped.
    pub packed: bool,
}
