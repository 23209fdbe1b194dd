//! The options of an import of forms.

use std::time::Duration;

#[derive(Clone, Debug)]
pub struct Plan {
    pub contest: String,
    pub confirm: bool,
    /// If a reason is given, forms that differ from the stored ones are sent as corrections.
    pub correction_reason: Option<String>,
    /// Whether the forms are marked as rehearsal forms, which the cluster accepts only during a rehearsal.
    pub rehearsal: bool,
    pub dry_run: bool,
    /// Maximum number of batches in flight.
    pub in_flight: usize,
    /// How long a form may stay without an outcome before the import gives up.
    pub patience: Duration,
}
