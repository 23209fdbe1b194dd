//! How far the count has come: each station's form is counted, held or missing.
//!
//! Invariant: "TPS masuk" means forms that are in the sums. A text that uses these words also names the held forms.

use api_contract::dto::results as wire;
use api_contract::dto::text::grouped;

use crate::number::{Share, UNKNOWN};

/// The progress of a region, or of a single station.
#[derive(Clone, Debug)]
pub struct Progress(pub(super) wire::Progress);

impl From<wire::Progress> for Progress {
    fn from(progress: wire::Progress) -> Self {
        Self(progress)
    }
}

impl Progress {
    pub const fn stations(&self) -> u64 {
        self.0.stations
    }

    /// Forms that are in the sums.
    pub const fn counted(&self) -> u64 {
        self.0.reported.saturating_sub(self.0.held)
    }

    /// Forms that are stored, but in no sum.
    pub const fn held(&self) -> u64 {
        self.0.held
    }

    /// Stations without a form.
    pub const fn missing(&self) -> u64 {
        self.0.stations.saturating_sub(self.0.reported)
    }

    /// Counted and held forms together, for the fields of foreign formats that are defined so. It is no measure of
    /// what the sums rest on.
    pub const fn received(&self) -> u64 {
        self.0.reported
    }

    pub const fn flagged(&self) -> u64 {
        self.0.flagged
    }

    /// Forms that lack a part.
    pub const fn partial(&self) -> u64 {
        self.0.partial
    }

    pub const fn certified(&self) -> u64 {
        self.0.certified
    }

    /// Whether the sums include every station.
    pub const fn is_complete(&self) -> bool {
        self.stations() > 0 && self.counted() == self.stations()
    }

    /// The share of stations that are in the sums; `None` without stations.
    pub fn share(&self) -> Option<Share> {
        Share::of_progress(self.counted(), self.stations())
    }

    /// [`Self::share`] as text: `25,00%`.
    pub fn percent(&self) -> String {
        self.share().map_or_else(|| UNKNOWN.to_owned(), Share::text)
    }

    /// Counted stations and all stations: `1 dari 4`.
    pub fn fraction(&self) -> String {
        format!("{} dari {}", grouped(self.counted()), grouped(self.stations()))
    }

    /// `25,00% TPS masuk (3 ditahan)`.
    pub fn sentence(&self) -> String {
        self.with_held(&self.percent())
    }

    /// `1 dari 4 TPS masuk (3 ditahan)`.
    pub fn counts(&self) -> String {
        self.with_held(&self.fraction())
    }

    fn with_held(&self, amount: &str) -> String {
        match self.held() {
            0 => format!("{amount} TPS masuk"),
            held => format!("{amount} TPS masuk ({} ditahan)", grouped(held)),
        }
    }
}
