//! Formats the findings as a table or as JSON. Tests read the JSON to skip faults that are unavailable.

use serde::Serialize;

/// The result of probing one fault.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    pub fault: &'static str,
    pub purpose: &'static str,
    pub available: bool,
    /// Evidence that the fault works, or the reason why it does not.
    pub detail: String,
}

/// All findings, in a fixed order.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    pub findings: Vec<Finding>,
}

impl Report {
    /// One JSON object, with a newline at its end.
    pub fn to_json(&self) -> String {
        let mut text = serde_json::to_string_pretty(self).unwrap_or_default();
        text.push('\n');
        text
    }

    /// Formats the findings as a plain-text table. The last line says how many faults can and cannot be injected.
    pub fn to_table(&self) -> String {
        let width = self.findings.iter().map(|finding| finding.fault.len()).max().unwrap_or_default();
        let mut lines: Vec<String> = self
            .findings
            .iter()
            .map(|finding| {
                let verdict = if finding.available { "available" } else { "MISSING" };
                format!("{verdict:9}  {:width$}  {}\n", finding.fault, finding.detail)
            })
            .collect();
        let available = self.findings.iter().filter(|finding| finding.available).count();
        let missing = self.findings.len() - available;
        lines.push(format!("{available} available, {missing} missing\n"));
        lines.concat()
    }
}

#[cfg(test)]
mod tests {
    use super::{Finding, Report};

    #[test]
    fn table_and_json_show_a_fault_that_cannot_be_injected() {
        let finding = |fault, available| Finding { fault, purpose: "p", available, detail: "why".to_owned() };
        let report = Report { findings: vec![finding("stop", true), finding("netem", false)] };
        let table = report.to_table();
        assert!(table.contains("MISSING    netem  why"), "{table}");
        assert!(table.ends_with("1 available, 1 missing\n"), "{table}");
        let json: serde_json::Value = serde_json::from_str(&report.to_json()).unwrap();
        assert_eq!(json["findings"][1]["available"], false);
    }
}
