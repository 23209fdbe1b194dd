//! The input and the result of a single rule.

use alloc::vec::Vec;

use crate::contest::Contest;
use crate::flag::Severity;
use crate::form::{Field, Form};
use crate::ids::LogTime;
use crate::neighbourhood::Neighbourhood;
use crate::station::{Station, Tally};

/// The context in which a form is checked. It comes only from replicated data. A rule is skipped if it needs a value
/// that is missing here.
#[derive(Clone, Copy, Debug, Default)]
pub struct Circumstances<'a> {
    /// The forms of the village.
    pub neighbours: Option<&'a Neighbourhood>,
    /// The first 8 bytes of the form's digest, which rule R26 compares. See
    /// [`crate::neighbourhood::NeighbourForm::likeness`].
    pub likeness: Option<u64>,
    /// The form that this one corrects.
    pub before: Option<&'a Tally>,
    /// Whether another station has already submitted one of the form's photos.
    pub attachment_elsewhere: bool,
    /// Log time of the command.
    pub received_at: Option<LogTime>,
    /// When the form was read, by the officer's device clock.
    pub observed_at: Option<LogTime>,
    /// The feature level in force.
    pub level: u32,
}

pub(super) struct RuleInput<'a> {
    pub(super) form: &'a Form,
    pub(super) contest: &'a Contest,
    pub(super) station: &'a Station,
    pub(super) circumstances: Circumstances<'a>,
}

/// The result of a broken rule: severity and boxes.
pub(super) struct Finding {
    pub(super) severity: Severity,
    pub(super) fields: Vec<Field>,
}

/// A finding for these boxes; `None` if the list is empty.
pub(super) fn finding(severity: Severity, fields: impl IntoIterator<Item = Field>) -> Option<Finding> {
    let mut fields: Vec<Field> = fields.into_iter().collect();
    fields.sort_unstable();
    fields.dedup();
    if fields.is_empty() { None } else { Some(Finding { severity, fields }) }
}
