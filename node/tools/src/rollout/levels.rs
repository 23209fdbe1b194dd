//! Refuses a rollout to a release that would not serve at the cluster's feature level.

use node_setup::failure::Failure;
use node_setup::text;
use tally::{LEVEL_FLOOR, LEVEL_NEWEST, Levels};

use super::StateFile;
use crate::poller::Survey;

pub const OWN_RELEASE: &str = env!("CARGO_PKG_VERSION");

/// Refuses a cluster in which a node of this release would not serve: one with a member older than the previous release,
/// or one whose feature level is below the floor.
pub fn refuse_below_floor(survey: &Survey, goal: &str, floor: u32) -> Result<(), Failure> {
    if let Some(old) = survey.reports().find(|report| report.levels.newest < LEVEL_FLOOR) {
        let id = old.node.0;
        let release = &old.release;
        return Err(Failure::precondition(text!(
            "simpul {id} menjalankan rilis {release}; perbarui melalui 0.5.0, atau hentikan semua simpul dahulu; tidak ada simpul yang disentuh",
            "node {id} runs release {release}; upgrade through 0.5.0, or stop all nodes first; no node was touched"
        )));
    }
    let level = survey.level();
    if (1..floor).contains(&level) {
        return Err(Failure::precondition(text!(
            "rilis {goal} melayani mulai tingkat fitur {floor}, dan klaster ini di tingkat {level}; jalankan `rakit level raise --all` dahulu; tidak ada simpul yang disentuh",
            "release {goal} serves from feature level {floor}, and this cluster is at {level}; run `rakit level raise --all` first; no node was touched"
        )));
    }
    Ok(())
}

/// The lowest level that `release` serves, if it is this release or a later one. A later one serves only from this
/// release's newest level on.
pub fn floor_of(release: &str) -> Option<u32> {
    let series = |release: &str| {
        let mut numbers = release.split('.').map(str::parse::<u32>);
        Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
    };
    match series(release)?.cmp(&series(OWN_RELEASE)?) {
        std::cmp::Ordering::Less => None,
        std::cmp::Ordering::Equal => Some(LEVEL_FLOOR),
        std::cmp::Ordering::Greater => Some(LEVEL_NEWEST),
    }
}

/// Refuses a release that does not support the active feature level. The command knows the supported levels only for
/// its own release and for the releases that the nodes ran before the last rollout. Any other release is accepted.
pub fn refuse_below_level(release: &str, file: &StateFile, level: u32) -> Result<(), Failure> {
    let known = if release == OWN_RELEASE {
        Some(Levels::KNOWN)
    } else {
        file.last()?.and_then(|last| last.levels_of(release))
    };
    if known.is_none_or(|levels| levels.has(level)) {
        return Ok(());
    }
    Err(Failure::precondition(text!(
        "rilis {release} tidak mengenal tingkat {level} yang berlaku; tidak ada simpul yang disentuh",
        "release {release} does not know level {level}, which is in force; no node was touched"
    )))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn rollout_to_this_release_refuses_a_member_older_than_the_previous_release() {
        let samples = include_str!("../../../../api/contract/src/conditions/samples.json");
        let mut status = serde_json::from_str::<Value>(samples).unwrap()["healthy"].take();
        status["level"] = json!(LEVEL_FLOOR - 1);
        status["nodes"][0]["levels"]["newest"] = json!(LEVEL_FLOOR - 1);
        let survey = Survey::new(&[serde_json::from_value(status).unwrap()], &BTreeMap::new(), "");
        let refusal = refuse_below_floor(&survey, OWN_RELEASE, LEVEL_FLOOR).unwrap_err().text;
        assert!(refusal.contains(&text!("melalui 0.5.0", "upgrade through 0.5.0")), "{refusal}");
    }
}
