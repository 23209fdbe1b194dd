//! The list of everything that shows results, and how much each entry reads.

/// Declares the enum together with `ALL`, so that `ALL` cannot miss a variant.
macro_rules! outlets {
    ($($(#[$description:meta])* $name:ident,)*) => {
        /// A way of showing results. A `Standing` is read for one of them, and one property test checks each of them
        /// against the model of the count. So a new outlet needs a variant here, and then a case in that test.
        #[derive(Clone, Copy, Debug, Eq, PartialEq)]
        pub enum Outlet {
            $($(#[$description])* $name,)*
        }

        impl Outlet {
            pub const ALL: &[Self] = &[$(Self::$name,)*];
        }
    };
}

outlets! {
    /// A region's page, with its table, its map and its link preview.
    Page,
    Television,
    Embed,
    Picture,
    /// The trend, as a page and as JSON.
    Trend,
    /// The estimated seats, as a page and as JSON.
    Seats,
    /// The page of flagged and held forms.
    Anomalies,
    /// `/api/v1/results`, which the kiosk and `rakit publish` read.
    Results,
    /// The event stream of a region.
    Events,
    Pdf,
    /// The common data format of NIST.
    Cdf,
    /// The exports with one row for each station.
    StationList,
    /// Sirekap's files with one row for each child region or station.
    SirekapRegion,
    /// Sirekap's totals of a council or a constituency.
    SirekapConstituency,
}

/// The parts of a standing that cost extra reads.
#[derive(Clone, Copy)]
pub(super) struct Parts {
    pub(super) children: bool,
    /// Deriving the figures may scan forms, so it needs a blocking thread. Without it, every figure is unknown.
    pub(super) figures: bool,
    pub(super) rule: bool,
}

impl Outlet {
    pub(super) const fn parts(self) -> Parts {
        let none = Parts { children: false, figures: false, rule: false };
        match self {
            Self::Page | Self::Results | Self::Pdf | Self::Cdf => {
                Parts { children: true, figures: true, rule: true }
            }
            Self::Events => Parts { figures: true, rule: true, ..none },
            Self::Television | Self::Embed | Self::Picture | Self::Trend => Parts { rule: true, ..none },
            Self::SirekapRegion => Parts { children: true, ..none },
            Self::Seats | Self::Anomalies | Self::StationList | Self::SirekapConstituency => none,
        }
    }
}
