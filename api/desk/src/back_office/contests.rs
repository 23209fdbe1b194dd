//! The contest menu of back office pages. It lists the contests of the region that the page shows.

use api_contract::dto::catalog::{BallotChoice, BallotChoices, CatalogPage, ContestPage};
use api_contract::dto::contests::Contest;
use serde::de::DeserializeOwned;

use super::blocks::{Field, Kind};
use super::failure::{Failure, optional};
use super::places::region_of;
use super::urls::escaped;
use super::visitor::Visitor;

/// Maximum number of contests in the menu. If a region has more, the menu omits the region's constituencies.
const MENU_MAX: usize = 30;

pub(super) struct Menu {
    /// The ID and name of each contest in the menu.
    entries: Vec<(String, String)>,
    complete: bool,
    /// The contest that the page shows; empty if there is none.
    pub(super) chosen: String,
}

async fn find<T: DeserializeOwned>(visitor: &Visitor, path: String) -> Result<Option<T>, Failure> {
    Ok(optional(visitor.client.read::<T>(path).await)?.map(|answer| answer.value))
}

/// Fetches the contest `id` with its options. If `id` names an election, fetches that election with its parties.
pub(super) async fn one(visitor: &Visitor, id: &str) -> Result<Option<Contest>, Failure> {
    Ok(page(visitor, id).await?.map(|page| page.contest))
}

/// The same, with the contest's status.
pub(super) async fn page(visitor: &Visitor, id: &str) -> Result<Option<ContestPage>, Failure> {
    if id.is_empty() {
        return Ok(None);
    }
    find(visitor, format!("/api/v1/contests/{}", escaped(id))).await
}

/// The ballots of a region; none if the region is unknown.
pub(super) async fn ballots(visitor: &Visitor, region: &str) -> Result<Vec<BallotChoice>, Failure> {
    let answer: Option<BallotChoices> = find(visitor, format!("/api/v1/ballots/{}", escaped(region))).await?;
    Ok(answer.map(|answer| answer.ballots).unwrap_or_default())
}

/// If `id` names an election, returns the ID of the station's constituency in that election. Otherwise returns `id`
/// unchanged.
pub(super) async fn at(visitor: &Visitor, id: &str, station: &str) -> Result<String, Failure> {
    let ballots = ballots(visitor, region_of(station)).await?;
    let ballot = ballots.into_iter().find(|ballot| ballot.election.as_deref() == Some(id));
    Ok(ballot.map_or_else(|| id.to_owned(), |ballot| ballot.id))
}

impl Menu {
    pub(super) async fn read(visitor: &Visitor, region: &str) -> Result<Self, Failure> {
        let ballots = ballots(visitor, region).await?;
        let path = format!("/api/v1/catalog/{}?limit={MENU_MAX}", escaped(region));
        let page: Option<CatalogPage> = find(visitor, path).await?;
        let complete = page.as_ref().is_none_or(|page| page.next.is_none());
        let page = page.filter(|_| complete);
        let selected =
            one(visitor, visitor.query_value("pemilihan")).await?.map(|contest| (contest.id, contest.name));
        let mut entries: Vec<(String, String)> =
            ballots.into_iter().map(|ballot| (ballot.id, ballot.name)).collect();
        let listed =
            page.into_iter().flat_map(|page| page.contests).map(|contest| (contest.id, contest.name));
        for entry in listed.chain(selected.clone()) {
            if !entries.contains(&entry) {
                entries.push(entry);
            }
        }
        let chosen = selected.as_ref().or(entries.first()).map(|(id, _)| id.clone()).unwrap_or_default();
        Ok(Self { entries, complete, chosen })
    }

    pub(super) fn name(&self) -> &str {
        self.entries.iter().find(|(id, _)| *id == self.chosen).map_or("", |(_, name)| name)
    }

    pub(super) fn field(&self) -> Field {
        let field =
            Field::new("pemilihan", "Pemilihan", Kind::Choice(self.entries.clone())).with_value(&self.chosen);
        if self.complete { field } else { field.with_hint("Dapil muncul setelah kabupaten/kota dipilih") }
    }
}
