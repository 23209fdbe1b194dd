//! Every condition that a node can find appears in all of its outlets. `node/tools` has the same test for the commands.

use api_contract::conditions::{self, Declaration, Kind, Severity};
use api_contract::dto::cluster::Cluster;
use serde_json::Value;
use texts::Language;

use super::world::{World, call};

const SAMPLES: &str = include_str!("../../contract/src/conditions/samples.json");
const RULES: &str = include_str!("../../../docs/operating/prometheus/rules.yml");
const MANUAL: &str = include_str!("../../../docs/operating/monitor.md");

/// The healthy status with the changes of the sample `name`; `None` if there is no such sample.
fn sample(name: &str) -> Option<Cluster> {
    let file: Value = serde_json::from_str(SAMPLES).unwrap();
    let mut status = file["healthy"].clone();
    for (pointer, value) in file["samples"][name]["changes"].as_object()? {
        let (parent, key) = pointer.rsplit_once('/').unwrap();
        status.pointer_mut(parent).unwrap()[key] = value.clone();
    }
    Some(serde_json::from_value(status).unwrap())
}

#[test]
fn healthy_node_of_release_0_4_0_has_no_condition() {
    let file: Value = serde_json::from_str(SAMPLES).unwrap();
    assert_eq!(conditions::of(&serde_json::from_value(file["healthy"].clone()).unwrap()), []);
}

#[test]
fn clock_step_is_not_also_reported_as_a_deviation() {
    assert_eq!(conditions::of(&sample("ClockStep").unwrap()).len(), 1);
}

#[tokio::test]
async fn every_condition_appears_in_console_readiness_metrics_alerts_and_manual() {
    let world = World::founded();
    for kind in Kind::ALL {
        let Declaration { code, severity, alert, .. } = kind.declaration();
        let row = format!("| `{code}` | {} |", severity.name());
        assert!(MANUAL.contains(&row), "monitor.md lacks {row}");
        if [Kind::Silent, Kind::NoMajority, Kind::NoSuccessor].contains(kind) {
            continue;
        }
        let status = sample(&format!("{kind:?}")).unwrap_or_else(|| panic!("{kind:?} has no sample"));
        let found = conditions::of(&status).into_iter().find(|found| found.kind == *kind);
        let found = found.unwrap_or_else(|| panic!("{kind:?} is not detected"));
        *world.node.status.lock().unwrap() = Some(status);

        for (tag, language) in [("id", Language::Indonesian), ("en", Language::English)] {
            let page = call(&world.ops, "GET", "/", &[("accept-language", tag)], None).await.text;
            let page = page.replace("<code>", "`").replace("</code>", "`").replace("&#39;", "'");
            // The console capitalises the first letter.
            assert!(page.contains(&found.message(language)[1..]), "{kind:?}: {page}");
        }

        // The node's own checks pass, so no other condition may take it out of a load balancer.
        let ready = call(&world.ops, "GET", "/readyz", &[], None).await;
        let line = format!("[!]{code} {}\n", found.text(Language::English));
        assert_eq!((ready.status, ready.text.contains(&line)), (200, *kind != Kind::NotReady), "{kind:?}");

        let metrics = call(&world.ops, "GET", "/metrics", &[], None).await.text;
        let series =
            format!("rakit_condition{{code=\"{code}\",severity=\"{}\",alert=\"{alert}\"", severity.name());
        assert!(metrics.contains(&series), "{series} in {metrics}");
        assert_eq!(alert.is_empty(), severity == Severity::Notice, "{kind:?}");
        assert!(alert.is_empty() || RULES.contains(&format!("- alert: {alert}\n")), "{alert} is no rule");
    }
}
