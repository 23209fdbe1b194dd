//! One release has one behaviour: only the rules in `tally` know the feature levels up to the previous release's.

use super::{no_complaints, project_files};

const RULES: &str = "store/tally/";

/// The name and value of a line such as `pub const LOG_LEVEL: u32 = 7;`.
fn level_constant(line: &str) -> Option<(&str, u32)> {
    let (name, value) = line.split_once("const ")?.1.split_once(": u32 = ")?;
    let value = value.trim_end_matches(';').parse().ok()?;
    (name.ends_with("_LEVEL") || name == "LEVEL_FLOOR").then_some((name, value))
}

#[test]
fn only_the_rules_name_a_level_up_to_the_floor() {
    let mut files = project_files();
    files.retain(|file| file.is("rs") || file.is("js"));
    let (rules, others): (Vec<_>, Vec<_>) = files.iter().partition(|file| file.path.starts_with(RULES));
    let lines = rules.iter().flat_map(|file| file.text().unwrap().lines());
    let mut levels: Vec<_> = lines.filter_map(level_constant).collect();
    let floor = tests::releases::newest().level;
    assert!(levels.contains(&("LEVEL_FLOOR", floor)), "the floor is the level of the previous release");
    levels.retain(|(name, level)| *level <= floor && *name != "LEVEL_FLOOR");
    let mut complaints = Vec::new();
    // Tests of old entries build states of old levels.
    for file in others.iter().filter(|file| !file.path.contains("tests")) {
        let named = levels.iter().filter(|(name, _)| file.text().unwrap().contains(name));
        complaints.extend(named.map(|(name, _)| format!("{}: {name}", file.path)));
    }
    no_complaints("every node that serves is at that level; delete the comparison:", &complaints);
}
