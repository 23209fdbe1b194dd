//! Finds the contests that stay out of their election's sums.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;

use api_contract::dto::catalog::CatalogEntry;
use api_loading::contests::kind_warning;
use node_client::client::Client;
use node_client::table_file::localised;
use node_setup::failure::Failure;
use node_setup::text;
use tally::contest::Contest;
use tally::election::{Catalog, Kind};
use tally::region::RegionCode;

use super::contests::stored;

/// Predicts the catalog after `written` is stored, with the code that groups contests on a node. Reads only the stored
/// constituencies that may overlap a written one.
pub async fn predicted(
    client: &Client,
    mut entries: Vec<CatalogEntry>,
    written: impl Iterator<Item = Result<Contest, Failure>>,
) -> Result<Vec<CatalogEntry>, Failure> {
    let written =
        written.map(|contest| contest.map(without_listed_candidates)).collect::<Result<Vec<_>, _>>()?;
    let ids: BTreeSet<&str> = written.iter().map(|contest| contest.id.as_str()).collect();
    entries.retain(|entry| !ids.contains(entry.id.as_str()));
    let mut contests = Vec::new();
    for entry in entries.iter().filter(|entry| entry.election.is_some()) {
        let Some(region) = RegionCode::parse(&entry.region) else { continue };
        if written.iter().any(|contest| contest.kind == entry.kind && contest.held_in(region)) {
            contests.push(without_listed_candidates(stored(client, &entry.id).await?));
        }
    }
    contests.extend(written.iter().cloned());
    // Of two contests that overlap, the one with the lower log index joins the election.
    let numbered = (1..).zip(contests).map(|(index, contest)| Arc::new(Contest { index, ..contest }));
    let mut catalog = Catalog::default();
    let Ok(()) = catalog.add(numbered.collect(), |_| Ok::<_, Infallible>(None));
    entries.extend(written.iter().map(|contest| CatalogEntry::of(&catalog, contest)));
    entries.sort_by(|one, other| one.id.cmp(&other.id));
    Ok(entries)
}

/// Drops the candidates whose party has a line. They take most of the memory, and never keep a contest out.
fn without_listed_candidates(contest: Contest) -> Contest {
    let lines: BTreeSet<&String> =
        contest.options.iter().filter(|option| option.is_party()).map(|line| &line.name).collect();
    let others = contest.options.iter().filter(|option| {
        option.is_party() || !option.party.as_ref().is_some_and(|party| lines.contains(party))
    });
    let options = others.cloned().collect();
    Contest { options, ..contest }
}

/// One warning for each kind that keeps contests out of an election, and one for the other standalone constituencies.
pub fn warnings(entries: &[CatalogEntry]) -> Vec<String> {
    let mut by_kind = BTreeMap::new();
    for entry in entries {
        if let Some(cause) = kind_warning(&entry.id, &entry.kind) {
            by_kind.entry(&entry.kind).or_insert((cause, 0_usize)).1 += 1;
        }
    }
    let counted = |(cause, count): (table::Cause, usize)| {
        let more = (count > 1).then(|| text!(" ({count} kontes)", " ({count} contests)"));
        format!("{}{}", localised(&cause), more.unwrap_or_default())
    };
    let mut warnings: Vec<String> = by_kind.into_values().map(counted).collect();
    let is_alone = |entry: &&CatalogEntry| {
        entry.election.is_none() && entry.id != entry.kind && Kind::of(&entry.kind).is_some()
    };
    let alone: Vec<&CatalogEntry> = entries.iter().filter(is_alone).collect();
    if let Some(first) = alone.first() {
        let (count, id) = (alone.len(), &first.id);
        warnings.push(text!(
            "{count} kontes, antara lain {id}, tidak ikut jumlah pemilihannya: wilayahnya tumpang tindih, atau calonnya tanpa baris partai",
            "{count} contests, such as {id}, are not in the sums of their election: they overlap another, or candidates lack their party's line"
        ));
    }
    warnings
}
