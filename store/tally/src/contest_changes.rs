//! The differences between two definitions of a contest.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::{String, ToString as _};
use alloc::vec::Vec;

use crate::amendment::ValueChange;
use crate::contest::{Contest, ContestOption};

fn list(items: impl Iterator<Item = String>) -> Option<String> {
    let items: BTreeSet<String> = items.collect();
    (!items.is_empty()).then(|| items.into_iter().collect::<Vec<_>>().join(", "))
}

fn contest_values(contest: &Contest) -> [(&'static str, Option<String>); 8] {
    let exemptions = contest.exemptions.iter().map(|entry| format!("{} {}", entry.rule, entry.region));
    [
        ("name", Some(contest.name.clone())),
        ("kind", Some(contest.kind.clone())),
        ("regions", list(contest.regions.iter().map(|region| format!("{region}")))),
        ("partial_forms", Some(contest.partial_forms.to_string())),
        ("photo_required", Some(contest.photo_required.to_string())),
        ("reason_required", Some(contest.reason_required.to_string())),
        ("poll_day", contest.poll_day.map(|day| day.to_string())),
        ("exemptions", list(exemptions)),
    ]
}

fn option_values(option: Option<&ContestOption>) -> [(&'static str, Option<String>); 4] {
    [
        ("name", option.map(|option| option.name.clone())),
        ("order", option.map(|option| option.order.to_string())),
        ("color", option.and_then(|option| option.color.clone())),
        ("party", option.and_then(|option| option.party.clone())),
    ]
}

pub(crate) fn options_by_id(contest: &Contest) -> BTreeMap<&str, &ContestOption> {
    contest.options.iter().map(|option| (option.id.as_str(), option)).collect()
}

/// Every value that differs. Order within a list is ignored.
pub fn contest_changes(before: &Contest, after: &Contest) -> Vec<ValueChange> {
    let values = contest_values(before).into_iter().zip(contest_values(after));
    let mut changes: Vec<ValueChange> =
        values.filter_map(|((field, old), (_, new))| ValueChange::of(field, old, new)).collect();
    let old = options_by_id(before);
    let new = options_by_id(after);
    for id in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
        let values = option_values(old.get(id).copied()).into_iter().zip(option_values(new.get(id).copied()));
        changes.extend(values.filter_map(|((field, old), (_, new))| {
            ValueChange::of(&format!("options.{id}.{field}"), old, new)
        }));
    }
    changes
}
