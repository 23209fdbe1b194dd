//! Checks the alert rules, their tests, the runbook and the example Prometheus configuration. Needs no cluster.

use std::collections::BTreeSet;

use tests::files::project;
use tests::program::require;

use super::{PROMTOOL, promtool, text};

const RULES: &str = "docs/operating/prometheus/rules.yml";
const RULES_TEST: &str = "docs/operating/prometheus/rules-test.yml";
const RUNBOOK: &str = "docs/operating/alerts.md";

/// The rest of each line that starts with `word`, ignoring leading spaces and dashes.
fn after<'a>(text: &'a str, word: &str) -> Vec<&'a str> {
    let lines = text.lines().map(|line| line.trim_start_matches([' ', '-']));
    lines.filter_map(|line| line.strip_prefix(word)).map(str::trim).collect()
}

fn alerts() -> Vec<String> {
    after(&text(RULES), "alert:").into_iter().map(str::to_owned).collect()
}

#[tokio::test]
#[ignore = "needs Prometheus"]
async fn alert_rules_pass_promtool_tests() {
    require(&[PROMTOOL]);
    let at = project("docs/operating/prometheus");
    for words in [
        &["check", "rules", "rules.yml"][..],
        // Each alert fires when it should, and not before.
        &["test", "rules", "rules-test.yml"],
        &["check", "config", "--syntax-only", "prometheus.yml"],
    ] {
        let ended = promtool(&at, words).await.expect_code(0);
        assert!(!format!("{ended:?}").contains("FAILED"), "{ended:?}");
    }
}

#[test]
fn every_alert_has_a_runbook_section_a_test_and_a_link() {
    let (rules, cases, runbook) = (text(RULES), text(RULES_TEST), text(RUNBOOK));
    let alerts = alerts();
    assert!(alerts.len() >= 15, "only {alerts:?}: has the form of the rules changed?");
    let sections: Vec<&str> =
        after(&runbook, "## ").into_iter().filter(|title| !title.contains(' ')).collect();
    assert_eq!(sections, alerts, "the runbook has the alerts in the order of the rules");
    let tested: BTreeSet<&str> = after(&cases, "name:").into_iter().collect();
    for alert in &alerts {
        assert!(tested.contains(alert.as_str()), "{alert}: when does it fire?");
        let asked = |expected: &str| {
            cases.lines().any(|line| line.contains(&format!("alertname: {alert}")) && line.contains(expected))
        };
        assert!(asked("exp_alerts: []"), "{alert}: when does it not fire?");
    }
    let addresses: Vec<String> =
        alerts.iter().map(|alert| format!("{RUNBOOK}#{}", alert.to_lowercase())).collect();
    assert_eq!(after(&rules, "runbook_url:"), addresses, "each alert leads to its section");
    let severities = after(&rules, "labels: {severity:");
    assert_eq!(severities.len(), alerts.len());
    assert!(severities.iter().all(|severity| ["critical}", "warning}"].contains(severity)), "{severities:?}");
    assert_eq!(after(&rules, "summary:").len(), alerts.len());
}

#[test]
fn runbook_names_commands_that_exist() {
    let (runbook, reference) = (text(RUNBOOK), text("docs/reference/command.md"));
    let spans = runbook.split('`').skip(1).step_by(2);
    let verbs: BTreeSet<&str> =
        spans.filter_map(|span| span.strip_prefix("rakit ")?.split(' ').next()).collect();
    assert!(verbs.len() >= 5, "{verbs:?}");
    let known = |verb: &&str| {
        let rows = reference.lines().filter(|line| line.starts_with("| `"));
        rows.filter_map(|row| row.split('|').nth(1)).any(|cell| cell.contains(&format!("`{verb}")))
    };
    let unknown: Vec<&&str> = verbs.iter().filter(|verb| !known(verb)).collect();
    assert!(unknown.is_empty(), "not in docs/reference/command.md: {unknown:?}");
}
