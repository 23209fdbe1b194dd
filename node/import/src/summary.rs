//! Row counts of an import.
//!
//! Invariant: `read = skipped + accepted + confirmed + corrected + held + unchanged + refused`. Every row read is added
//! to exactly one of these counters. A row that was confirmed but is still held counts as `held`.

use std::collections::BTreeMap;

use serde::Serialize;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum RowStatus {
    /// The row has no votes.
    Skipped,
    /// Stored and counted.
    Accepted,
    /// Stored and counted after the import confirmed the form (`--confirm`).
    Confirmed,
    /// The form replaced an earlier form, and is stored and counted.
    Corrected,
    /// Stored, not counted until released.
    Held,
    /// The station had this form already.
    Unchanged,
    Refused,
}

/// Number of rows that broke one rule, split by the row's outcome.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
pub struct RuleCounts {
    /// Stored and counted, with a note.
    pub accepted: u64,
    /// Rows that were stored and included in the tally after the broken rule was confirmed.
    pub confirmed: u64,
    pub held: u64,
    pub refused: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Summary {
    /// The identifier for `rakit import undo`. A dry run has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub import: Option<String>,
    pub read: u64,
    /// Rows skipped because they contain no votes.
    pub skipped: u64,
    /// Rows stored and counted.
    pub accepted: u64,
    /// Rows stored and counted because `--confirm` confirmed their broken rules or released their held form.
    pub confirmed: u64,
    /// Rows that replaced an earlier form and were counted.
    pub corrected: u64,
    pub held: u64,
    /// Rows whose form was already stored in the cluster.
    pub unchanged: u64,
    pub refused: u64,
    /// Rows not stored, by error code (`docs/using/api.md`). Adds up to `refused`.
    pub by_code: BTreeMap<String, u64>,
    /// For each rule, the number of rows that broke it. A row can break several rules.
    pub by_rule: BTreeMap<String, RuleCounts>,
    /// Longest time between two acknowledged batches, in milliseconds.
    pub longest_gap_ms: u64,
    /// Seconds from the first row to the last answer.
    pub seconds: f64,
}

impl Summary {
    /// Counts one row with its outcome, its error code if it was refused, and the rules that it broke.
    pub fn count<R: ToString>(
        &mut self,
        ending: RowStatus,
        code: Option<&str>,
        rules: impl IntoIterator<Item = R>,
    ) {
        self.read += 1;
        let counter = match ending {
            RowStatus::Skipped => &mut self.skipped,
            RowStatus::Accepted => &mut self.accepted,
            RowStatus::Confirmed => &mut self.confirmed,
            RowStatus::Corrected => &mut self.corrected,
            RowStatus::Held => &mut self.held,
            RowStatus::Unchanged => &mut self.unchanged,
            RowStatus::Refused => &mut self.refused,
        };
        *counter += 1;
        if ending == RowStatus::Refused {
            *self.by_code.entry(code.unwrap_or("failed").to_owned()).or_default() += 1;
        }
        for rule in rules {
            let counts = self.by_rule.entry(rule.to_string()).or_default();
            match ending {
                RowStatus::Accepted | RowStatus::Corrected => counts.accepted += 1,
                RowStatus::Confirmed => counts.confirmed += 1,
                RowStatus::Held => counts.held += 1,
                RowStatus::Refused => counts.refused += 1,
                RowStatus::Skipped | RowStatus::Unchanged => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NONE: [&str; 0] = [];

    #[test]
    fn summary_counts_each_row_once() {
        let mut summary = Summary::default();
        summary.count(RowStatus::Skipped, None, NONE);
        summary.count(RowStatus::Accepted, None, ["R16"]);
        summary.count(RowStatus::Accepted, None, NONE);
        summary.count(RowStatus::Confirmed, None, ["R07", "R16"]);
        summary.count(RowStatus::Held, None, ["R07"]);
        summary.count(RowStatus::Unchanged, None, NONE);
        summary.count(RowStatus::Refused, Some("confirmation-required"), ["R07"]);
        summary.count(RowStatus::Refused, Some("not-found"), ["R01"]);
        assert_eq!(summary.read, 8);
        let Summary { skipped, accepted, confirmed, corrected, held, unchanged, refused, .. } = summary;
        assert_eq!(skipped + accepted + confirmed + corrected + held + unchanged + refused, summary.read);
        assert_eq!(summary.by_code.values().sum::<u64>(), summary.refused);
        assert_eq!(
            summary.by_rule.get("R07"),
            Some(&RuleCounts { accepted: 0, confirmed: 1, held: 1, refused: 1 })
        );
        assert_eq!(summary.by_rule.get("R16").map(|counts| counts.accepted), Some(1));
    }
}
