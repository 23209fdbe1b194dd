//! Flags and proposals on the wire.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tally::rules;
use utoipa::ToSchema;

use super::messages;
use super::sets;
pub use super::subject::{Subject, pointer};

/// A rule that a form breaks, with an explanation.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Flag {
    /// The rule, such as `R07`.
    pub rule: String,
    /// `confirm`, `hold` or `note`.
    #[schema(value_type = sets::Severity)]
    pub severity: String,
    /// What is wrong, in Indonesian. The message quotes the form's numbers.
    pub message: String,
    /// JSON pointers into the form.
    pub fields: Vec<String>,
}

/// A suggested fix for broken rules. Never applied automatically.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Proposal {
    /// The proposed values, keyed by JSON pointer into the form.
    pub fields: BTreeMap<String, u32>,
    /// The reason for the proposal, in Indonesian.
    pub reason: String,
    /// The broken rules that this proposal would fix.
    pub repairs: Vec<String>,
}

impl Flag {
    /// The message for a page. That of a large correction changes once it is approved.
    pub fn page_message(&self, approval_pending: bool) -> &str {
        let is_approved = self.rule == "R27" && !approval_pending;
        if is_approved { "Koreksi besar ini sudah disetujui orang kedua." } else { &self.message }
    }

    pub fn of(flag: &rules::Flag, subject: Subject<'_>) -> Self {
        Self {
            rule: flag.rule.to_string(),
            severity: flag.severity.name().to_owned(),
            message: messages::message(flag, subject),
            fields: flag.fields.iter().map(|field| pointer(*field, subject.contest)).collect(),
        }
    }

    pub fn all(flags: &[rules::Flag], subject: Subject<'_>) -> Vec<Self> {
        flags.iter().map(|flag| Self::of(flag, subject)).collect()
    }
}
