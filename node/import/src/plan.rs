//! The options of an import of forms.

use std::time::Duration;

use api_loading::Comparison;
use clap::ValueEnum;
use tally::ids::ImportId;

/// What a marked row with other numbers than the stored revote or recount is.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum RepeatedCount {
    Correction,
    New,
}

#[derive(Debug)]
pub struct Plan {
    pub contest: String,
    pub confirm: bool,
    /// If a reason is given, forms that differ from the stored ones are sent as corrections.
    pub correction_reason: Option<String>,
    /// Whether the forms are marked as rehearsal forms, which the cluster accepts only during a rehearsal.
    pub rehearsal: bool,
    pub repeated: Option<RepeatedCount>,
    pub dry_run: bool,
    /// The stations that the import adds. A dry run decides their forms as if they were stored.
    pub added: Comparison,
    /// The identifier under which the cluster records what this run writes.
    pub import: Option<ImportId>,
    /// Maximum number of batches in flight.
    pub in_flight: usize,
    /// How long a form may stay without an outcome before the import gives up.
    pub patience: Duration,
}
