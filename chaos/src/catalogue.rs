//! Lists scenarios, faults, checkers and injected bugs for `rakit-chaos list`.
//!
//! Invariant: every name is valid on the command line or appears in reports. The lists come from the code.

use std::fmt::Write as _;

use chaos_live::scenario::{Scenario, ScenarioBug};
use clap::ValueEnum;
use serde::Serialize;

#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Entry {
    pub name: String,
    /// One-line description.
    pub what: String,
}

/// All lists that `rakit-chaos list` prints.
#[derive(Clone, Debug, Serialize)]
pub struct Catalogue {
    /// Scenarios of `rakit-chaos live`.
    pub scenarios: Vec<Entry>,
    /// Faults of `rakit-chaos live`.
    pub live_faults: Vec<String>,
    /// Faults of `rakit-chaos crash`.
    pub crash_faults: Vec<Entry>,
    /// Kinds of faults of `rakit-chaos sim`.
    pub sim_faults: Vec<String>,
    /// Checkers, by their names in reports.
    #[serde(rename = "judges")]
    pub checkers: Vec<Entry>,
    /// Injected bugs of `rakit-chaos sim`.
    #[serde(rename = "sim_plants")]
    pub sim_bugs: Vec<Entry>,
    /// Injected bugs of `rakit-chaos crash`.
    #[serde(rename = "crash_plants")]
    pub crash_bugs: Vec<Entry>,
    /// Injected bugs of `rakit-chaos live`.
    #[serde(rename = "live_plants")]
    pub live_bugs: Vec<Entry>,
    /// Injected bugs of `rakit-chaos log`.
    #[serde(rename = "log_plants")]
    pub log_bugs: Vec<Entry>,
    /// Injected bugs of `rakit-chaos sms`.
    #[serde(rename = "sms_plants")]
    pub sms_bugs: Vec<Entry>,
}

fn values<V: ValueEnum>() -> Vec<Entry> {
    let entry = |value: &V| {
        let possible = value.to_possible_value()?;
        let what = possible.get_help().map(ToString::to_string).unwrap_or_default();
        Some(Entry { name: possible.get_name().to_owned(), what })
    };
    V::value_variants().iter().filter_map(entry).collect()
}

impl Catalogue {
    pub fn collect() -> Self {
        let checker = |(name, what): (&str, &str)| Entry { name: name.to_owned(), what: what.to_owned() };
        Self {
            scenarios: values::<Scenario>(),
            live_faults: Scenario::faults().into_iter().map(str::to_owned).collect(),
            crash_faults: values::<chaos_live::Fault>(),
            sim_faults: chaos_sim::nemesis::kinds().into_iter().map(str::to_owned).collect(),
            checkers: chaos_checkers::ALL.into_iter().map(checker).collect(),
            sim_bugs: values::<chaos_sim::InjectedBug>(),
            crash_bugs: values::<chaos_live::InjectedBug>(),
            live_bugs: values::<ScenarioBug>(),
            log_bugs: values::<chaos_live::log::LogBug>(),
            sms_bugs: values::<chaos_live::sms::SmsBug>(),
        }
    }

    /// Formats the lists for a terminal.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        let mut part = |title: &str, entries: &[Entry]| {
            // Writing to a `String` cannot fail.
            writeln!(text, "{title}").unwrap_or_default();
            for Entry { name, what } in entries {
                writeln!(text, "  {name:24} {what}").unwrap_or_default();
            }
        };
        part("Scenarios of `live`, and of `soak`:", &self.scenarios);
        let joined = |names: &[String]| [Entry { name: String::new(), what: names.join(", ") }];
        part("Faults of `live`:", &joined(&self.live_faults));
        part("Faults of `crash`:", &self.crash_faults);
        part("Faults of `sim`:", &joined(&self.sim_faults));
        part("Checkers:", &self.checkers);
        part("Injected bugs of `sim`:", &self.sim_bugs);
        part("Injected bugs of `crash`:", &self.crash_bugs);
        part("Injected bugs of `live`:", &self.live_bugs);
        part("Injected bugs of `log`:", &self.log_bugs);
        part("Injected bugs of `sms`:", &self.sms_bugs);
        text.trim_end().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn catalogue_entries_have_name_and_description() {
        let catalogue = Catalogue::collect();
        let all = [&catalogue.scenarios, &catalogue.crash_faults, &catalogue.checkers, &catalogue.sim_bugs];
        assert!(all.iter().all(|entries| entries.len() >= 6), "{catalogue:?}");
        let named = |entry: &Entry| !entry.name.is_empty() && !entry.what.is_empty();
        assert!(all.into_iter().flatten().chain(&catalogue.crash_bugs).all(named), "{catalogue:?}");
        assert_eq!(catalogue.sim_faults.len(), 25);
        assert!(catalogue.live_faults.iter().any(|name| name == "roll-out interrupted"), "{catalogue:?}");
        assert!(catalogue.to_text().contains("linearizability"));
    }
}
