//! The checks on a ready cluster, and on that cluster with one thing changed.

use serde_json::Value;

use super::*;
use crate::conditions::{self, Kind, Severity};
use crate::dto::cluster::{Cluster, Follower, Signals};
use crate::dto::readiness::{Coverage, Readiness};

/// The status of node 1 with the changes of the sample `name`.
fn sample(name: &str) -> Cluster {
    let file: Value = serde_json::from_str(include_str!("../samples.json")).unwrap();
    let mut status = file["healthy"].clone();
    for (pointer, value) in file["samples"][name]["changes"].as_object().into_iter().flatten() {
        let (parent, key) = pointer.rsplit_once('/').unwrap();
        status.pointer_mut(parent).unwrap()[key] = value.clone();
    }
    serde_json::from_value(status).unwrap()
}

/// The answers of three voters and an edge.
fn ready() -> Vec<Readiness> {
    let signals = Some(Signals { backup_age_ms: Some(60_000), ..Signals::default() });
    let answer = |node| Readiness {
        cluster: Cluster { node, signals: signals.clone(), ..sample("") },
        common_url: Some("https://hasil.example".to_owned()),
        scan_failure: None,
        scanned: node < 4,
        contests: 1,
        untried: false,
        rehearsal_until: None,
        coverage: Some(Coverage { stations: 40, officers: 40, ..Coverage::default() }),
    };
    (1..=4).map(answer).collect()
}

fn judge(answers: &[Readiness], probe: Probe) -> Vec<Check> {
    let conditions = conditions::of(&answers[0].cluster);
    checks(&Evidence {
        newest: &answers[0],
        answers,
        conditions: &conditions,
        probe,
        addresses: &[],
        language: Language::English,
    })
}

/// Name and state of each check that is not `Ok`.
fn open(probe: Probe, change: impl FnOnce(&mut Vec<Readiness>)) -> String {
    let mut answers = ready();
    change(&mut answers);
    let open = judge(&answers, probe).into_iter().filter(|check| check.state != State::Ok);
    open.map(|check| format!("{} {}", check.name, check.state.name())).collect::<Vec<_>>().join(", ")
}

#[test]
fn check_without_evidence_is_not_ok() {
    assert_eq!(verdict(&judge(&ready(), Probe::Trusted), Language::English).1, "Ready for the count.");
    assert_eq!(open(Probe::NotTried, |_| ()), "address unchecked, certificate unchecked");
    assert_eq!(
        verdict(&judge(&ready(), Probe::NotTried), Language::English).1,
        "No check has failed. Not checked: 2."
    );
    let browser = |host: &str| open(Probe::Browser { host: host.to_owned() }, |_| ());
    assert_eq!(browser("Hasil.example:443"), "certificate unchecked");
    assert_eq!(browser("node-1:8081"), "address unchecked, certificate unchecked");
    assert_eq!(open(Probe::Trusted, |all| all.truncate(1)), "scanner unchecked, health unchecked");
    assert_eq!(
        open(Probe::Trusted, |all| all[0].coverage = None),
        "election unchecked, accounts unchecked, sign-ins unchecked"
    );
}

#[test]
fn only_the_rehearsal_is_left_once_all_else_is_checked() {
    let mut answers = ready();
    answers[0].cluster = sample("Rehearsal");
    let sentence = |probe| verdict(&judge(&answers, probe), Language::English).1;
    assert!(sentence(Probe::Trusted).starts_with("Only the rehearsal is left"));
    assert!(sentence(Probe::NotTried).starts_with("The rehearsal still runs"));
}

#[test]
fn each_defect_changes_its_own_check() {
    let trusted = |change: fn(&mut Vec<Readiness>)| open(Probe::Trusted, change);
    assert_eq!(open(Probe::Untrusted, |_| ()), "address unchecked, certificate failed");
    assert_eq!(open(Probe::Failed("refused".to_owned()), |_| ()), "address failed, certificate unchecked");
    assert_eq!(trusted(|all| all[1].common_url = None), "address warning");
    assert_eq!(trusted(|all| all[2].scan_failure = Some("refused".to_owned())), "scanner failed");
    assert_eq!(trusted(|all| all[0].contests = 0), "election failed");
    assert_eq!(trusted(|all| all[0].coverage.as_mut().unwrap().without_account.add(&1)), "accounts failed");
    assert_eq!(trusted(|all| all[0].coverage.as_mut().unwrap().locked_out.add(&"a")), "sign-ins warning");
    assert_eq!(
        trusted(|all| all[0].coverage.as_mut().unwrap().without_password.add(&"a")),
        "sign-ins warning"
    );
    let private = |all: &mut Vec<Readiness>| {
        for answer in all {
            answer.common_url = Some("https://10.0.0.5".to_owned());
        }
    };
    assert_eq!(trusted(private), "address warning");
    assert_eq!(trusted(|all| all[0].untried = true), "rehearsal warning");
    assert_eq!(trusted(|all| all[0].cluster.nodes.truncate(1)), "survival warning");
    assert_eq!(
        trusted(|all| all[0].cluster.nodes[1].peer_address = "node-1:9082".into()),
        "survival warning"
    );
    let old_backup = |all: &mut Vec<Readiness>| {
        for answer in all {
            answer.cluster.signals =
                Some(Signals { backup_age_ms: Some(26 * 3_600_000), ..Signals::default() });
        }
    };
    assert_eq!(trusted(old_backup), "backup warning");
}

#[test]
fn backup_passes_once_it_has_reported_and_one_loss_cannot_take_every_copy() {
    let judged = |nodes: [&str; 3], follower: Option<&str>, reported: bool| {
        let mut answers = ready();
        for (answer, device) in answers.iter_mut().zip(nodes.into_iter().cycle()) {
            let follower = Follower { reported, device: follower.map(Into::into), ..Follower::default() };
            answer.cluster.signals = Some(Signals {
                device: Some(device.into()),
                followers: vec![follower],
                ..Signals::default()
            });
        }
        judge(&answers, Probe::Trusted).into_iter().find(|check| check.name == "backup").unwrap().state
    };
    assert_eq!(judged(["a"; 3], Some("a"), true), State::Warning);
    assert_eq!(judged(["a"; 3], Some("b"), true), State::Ok);
    assert_eq!(judged(["a"; 3], None, true), State::Ok);
    assert_eq!(judged(["a", "b", "c"], Some("a"), true), State::Ok);
    assert_eq!(judged(["a"; 3], Some("b"), false), State::Warning);
}

#[test]
fn every_alarm_appears_in_a_check_and_every_harm_fails_one() {
    let of_commands = [Kind::Silent, Kind::NoMajority, Kind::NoSuccessor];
    for kind in Kind::ALL.iter().filter(|kind| !of_commands.contains(kind)) {
        let mut answers = ready();
        answers[0].cluster = sample(&format!("{kind:?}"));
        let found = conditions::of(&answers[0].cluster).into_iter().find(|one| one.kind == *kind).unwrap();
        let checks = judge(&answers, Probe::Trusted);
        let shown = checks.iter().find(|check| check.text.contains(found.message(Language::English)));
        assert!(shown.is_some() || found.severity() == Severity::Notice, "{kind:?}: {checks:?}");
        let must_fail = found.harms_cluster() || [Kind::Rehearsal, Kind::NoScanner].contains(kind);
        assert_eq!(shown.is_some_and(|check| check.state == State::Failed), must_fail, "{kind:?}");
    }
}

#[test]
fn site_survives_only_if_two_nodes_answer_at_its_addresses() {
    let answers = ready();
    let open = |results: &[(Probe, Option<u64>)]| {
        let at = |(last, (probe, node)): (u8, &(Probe, Option<u64>))| AddressProbe {
            address: [203, 0, 113, last].into(),
            probe: probe.clone(),
            node: *node,
            has_answered: node.is_some() || *probe == Probe::Failed("another cluster".to_owned()),
        };
        let addresses: Vec<AddressProbe> = (1..).zip(results).map(at).collect();
        let mut open = checks(&Evidence {
            newest: &answers[0],
            answers: &answers,
            conditions: &[],
            probe: Probe::of_name(&addresses),
            addresses: &addresses,
            language: Language::English,
        });
        open.retain(|check| check.state != State::Ok);
        open.iter()
            .map(|check| format!("{} {}", check.name, check.state.name()))
            .collect::<Vec<_>>()
            .join(", ")
    };
    let (node, dead) = (|id| (Probe::Trusted, Some(id)), || (Probe::Failed("refused".to_owned()), None));
    assert_eq!(open(&[node(1), node(2), node(3)]), "");
    assert_eq!(open(&[node(1)]), "survival warning");
    assert_eq!(open(&[node(1), node(1)]), "survival warning");
    assert_eq!(open(&[dead(), node(2), node(3)]), "address warning");
    assert_eq!(open(&[dead(), dead(), node(3)]), "address warning, survival warning");
    let foreign = (Probe::Failed("another cluster".to_owned()), None);
    assert_eq!(open(&[node(1), node(2), foreign]), "address failed, certificate unchecked");
    assert_eq!(open(&[dead(), dead()]), "address failed, certificate unchecked");
    assert_eq!(open(&[node(1), node(2), (Probe::Untrusted, None)]), "address unchecked, certificate failed");
}
