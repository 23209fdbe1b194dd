//! Every condition that a node can find appears in all of its outlets. `node/tools` has the same test for the commands.

use api_contract::conditions::{self, Declaration, Kind, Severity, Survival};
use api_contract::dto::cluster::{Cluster, Member, Signals};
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
fn healthy_node_has_no_condition() {
    let file: Value = serde_json::from_str(SAMPLES).unwrap();
    assert_eq!(conditions::of(&serde_json::from_value(file["healthy"].clone()).unwrap()), []);
}

#[test]
fn clock_step_is_not_also_reported_as_a_deviation() {
    assert_eq!(conditions::of(&sample("ClockStep").unwrap()).len(), 1);
}

/// Voters at these sites, one letter each. A capital marks a voter that is down, and `?` one without a site.
fn layout(sites: &str) -> Cluster {
    let mut status = sample("Panics").unwrap();
    let model = status.nodes[0].clone();
    let voter = |(id, letter): (u64, char)| Member {
        id,
        site: (letter != '?').then(|| letter.to_lowercase().to_string()),
        reachable: !letter.is_uppercase(),
        round_trip_us: (id > 1).then_some(15_250),
        ..model.clone()
    };
    status.nodes = (1..).zip(sites.chars()).map(voter).collect();
    status
}

#[test]
fn count_survives_only_if_a_majority_runs_outside_each_site() {
    assert_eq!(Survival::of(&layout("???")), Survival::NoSites);
    for sites in ["abc", "aabbc", "abcd", "Abcde", "Aaabbbccc"] {
        assert_eq!(Survival::of(&layout(sites)), Survival::Survives, "{sites}");
    }
    for (sites, risk) in [
        ("a", conditions::site_has_majority("a", 1, 1)),
        ("abb", conditions::site_has_majority("b", 2, 3)),
        ("aaabc", conditions::site_has_majority("a", 3, 5)),
        ("aa?", conditions::site_has_majority("a", 2, 3)),
        ("aabb", conditions::site_has_half("a")),
        ("abcc", conditions::site_has_half("c")),
        ("ab?", conditions::site_unknown(3)),
        ("Aabbc", conditions::site_needed("b", 2, 3)),
        ("abC", conditions::site_needed("a", 1, 2)),
    ] {
        assert_eq!(Survival::of(&layout(sites)).risk(), Some(risk), "{sites}");
    }
    assert_eq!(Survival::of_layout(&layout("Aabbc").nodes), Survival::Survives);
    let mut severed = layout("abc");
    severed.nodes[0].unreached = vec![3];
    assert_eq!(Survival::of(&severed).risk(), Some(conditions::site_needed("b", 1, 2)));
    assert_eq!(Survival::of_layout(&severed.nodes), Survival::Survives);
    let mut meshed = layout("aabbc");
    meshed.nodes[0].unreached = vec![3];
    assert_eq!(Survival::of(&meshed), Survival::Survives, "node 2 or 4 can lead");
    let mut catching_up = layout("abc");
    catching_up.nodes[2].index = Some(1);
    assert_eq!(Survival::of(&catching_up).risk(), Some(conditions::site_needed("a", 1, 2)));
}

#[test]
fn photos_are_promised_only_if_every_voter_reports_that_it_has_them() {
    let first = layout("abc");
    let answer = |node, attachments_to_fetch| Cluster {
        node,
        signals: Some(Signals { attachments_to_fetch, ..Signals::default() }),
        ..first.clone()
    };
    let summary =
        |answers: &[&Cluster]| Survival::Survives.summary(&first.nodes, answers, Language::English).unwrap();
    assert!(summary(&[&first, &answer(2, 0), &answer(3, 0)]).ends_with("form and photo"));
    assert!(summary(&[&first, &answer(2, 0), &answer(3, 7)]).ends_with("still being copied"));
    assert!(summary(&[&first, &answer(2, 0)]).ends_with("rakit health"));
}

#[test]
fn preferred_site_without_a_voter_raises_no_notice() {
    let status =
        Cluster { preferred_sites: vec!["z".to_owned(), "a".to_owned()], signals: None, ..layout("abc") };
    assert_eq!(conditions::of(&status), []);
}

#[tokio::test]
async fn console_groups_nodes_by_site_and_names_the_bucket_for_photos() {
    let world = World::founded();
    for (bucket_in_use, words) in [(false, "ask all nodes with rakit health."), (true, "of the bucket.")] {
        let signals = Some(Signals { bucket_in_use, ..Signals::default() });
        let status = Cluster { signals, preferred_sites: vec!["b".to_owned()], ..layout("babca") };
        *world.node.status.lock().unwrap() = Some(status);
        let page = call(&world.ops, "GET", "/", &[("accept-language", "en")], None).await.text;
        assert!(page.contains(words) && page.contains("15.2 ms"), "{page}");
        let order = ["Site a<", "<h2>Node 2", "<h2>Node 5", "Site b, preferred", "<h2>Node 1", "Site c<"];
        assert!(order.map(|text| page.find(text).expect(text)).is_sorted(), "{page}");
    }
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
