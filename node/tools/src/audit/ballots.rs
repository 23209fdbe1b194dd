//! The contests and elections that a site publishes totals for.
//!
//! Invariant: the list is not signed. It says where to look, and which party an option belongs to.

use std::convert::Infallible;
use std::sync::Arc;

use api_contract::dto::contests::parse_one;
use node_setup::failure::Failure;
use node_setup::text;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::site::{ListResponse, Site};

const CONTESTS: &str = "/api/v1/contests";

/// Contests stay unparsed here, so that only one at a time is a tree of values.
#[derive(Deserialize)]
struct ContestList<'j> {
    #[serde(borrow)]
    contests: Vec<&'j RawValue>,
}

/// A site's contests.
#[derive(Default)]
pub(crate) struct Ballots {
    etag: Option<String>,
    pub(crate) catalog: Catalog,
}

fn catalog(bytes: &[u8]) -> Option<Catalog> {
    let contest =
        |raw: &RawValue| parse_one(&serde_json::from_str::<Value>(raw.get()).ok()?, "").ok().map(Arc::new);
    let list: ContestList<'_> = serde_json::from_slice(bytes).ok()?;
    let contests = list.contests.into_iter().map(contest).collect::<Option<_>>()?;
    let mut catalog = Catalog::default();
    let Ok(()) = catalog.add(contests, |_| Ok::<_, Infallible>(None));
    Some(catalog)
}

impl Ballots {
    /// Fetches the list if it has changed. A site without one has no contests.
    pub(crate) async fn refresh(&mut self, site: &Site) -> Result<(), Failure> {
        match site.get_list(CONTESTS, self.etag.as_deref()).await? {
            ListResponse::Unchanged => {}
            ListResponse::Missing => *self = Self::default(),
            ListResponse::Body { bytes, etag } => {
                let name = site.name();
                let catalog = catalog(&bytes).ok_or_else(|| {
                    Failure::failed(text!(
                        "{name}: {CONTESTS} bukan daftar pemilihan; periksa alamat situsnya",
                        "{name}: {CONTESTS} is not a list of contests; check the site's address"
                    ))
                })?;
                *self = Self { etag, catalog };
            }
        }
        Ok(())
    }

    /// Each election, and each contest outside one, with its top region.
    pub(crate) fn headlines(&self) -> Vec<(ContestId, RegionCode)> {
        let singles = self.catalog.singles().map(|contest| (contest.id, contest.region()));
        let elections = self.catalog.elections().map(|election| (election.summary().id, RegionCode::NATION));
        singles.chain(elections).collect()
    }

    /// Each constituency of an election, with its top region.
    pub(crate) fn constituencies(&self) -> Vec<(ContestId, RegionCode)> {
        let parts =
            self.catalog.elections().flat_map(|election| election.constituencies_in(RegionCode::NATION));
        parts.map(|part| (part.contest.id, part.contest.region())).collect()
    }
}
