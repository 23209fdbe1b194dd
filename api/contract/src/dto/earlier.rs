//! Wire types for the totals of an earlier election.

use serde::{Deserialize, Serialize};
use tally::earlier::{CONTESTANTS_MAX, Contestant, EarlierResult, NAME_BYTES_MAX, REGIONS_MAX};
use tally::ids::ContestId;
use utoipa::ToSchema;

use super::description::{BodyField, body};

body! {
    /// Body of `POST /master/earlier-results`.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct EarlierBody {
        /// The current contest or election that the earlier results are compared with.
        pub contest: String => text(),
        /// Name of the earlier election.
        pub name: String => with(one_line).unwrap_or_default(),
        /// 1 to 32 regions.
        pub regions: Vec<EarlierRegion> =>
            optional().list_of(
                1..=REGIONS_MAX,
                |region| EarlierRegion::read(region, &name),
                texts::region_count_wrong(REGIONS_MAX)
            ),
    }

    fn build(body, stored: Option<ContestId>) -> Option<(ContestId, Vec<EarlierResult>)> {
        // `stored` is the result of the caller's lookup of `contest` in the state. `None` means that it is not loaded.
        let contest = body.get("contest").or_refuse(contest.and(stored), texts::contest_not_loaded())?;
        Some((contest, regions))
    }
}

body! {
    /// The earlier result of one region.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct EarlierRegion {
        /// The region's current code.
        pub code: String => region(),
        /// At most 64 parties or candidates. An empty list removes the region's result.
        pub contestants: Vec<EarlierContestant> => optional().with(contestants),
    }

    fn build(entry, election: &str) -> Option<EarlierResult> {
        Some(EarlierResult { region: code?, name: election.to_owned(), contestants: contestants? })
    }
}

body! {
    /// A party or candidate of the earlier election.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct EarlierContestant {
        /// Its name.
        pub name: String => with(one_line),
        /// The contestant's votes in the earlier election.
        pub votes: u32 => count(u32::MAX),
        /// Ballot number of the current party or candidate to compare this contestant with. If omitted, the contestant
        /// is matched by name.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub number_now: Option<u32> => optional().count(u32::MAX),
    }

    fn build(entry) -> Option<Contestant> {
        Some(Contestant { name: name?, votes: votes?, number_now })
    }
}

/// Response of `/earlier-results/{contest}/{region}`.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct EarlierPage {
    /// The stored results of the region and its direct children, sorted by code.
    pub results: Vec<StoredEarlier>,
}

/// The stored earlier result of one region.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct StoredEarlier {
    /// The region's current code.
    pub code: String,
    /// Name of the earlier election.
    pub name: String,
    /// Parties or candidates, in display order.
    pub contestants: Vec<EarlierContestant>,
}

impl StoredEarlier {
    pub fn of(result: EarlierResult) -> Self {
        let contestant =
            |Contestant { name, votes, number_now }| EarlierContestant { name, votes, number_now };
        let contestants = result.contestants.into_iter().map(contestant).collect();
        Self { code: result.region.to_string(), name: result.name, contestants }
    }
}

fn one_line(field: &BodyField<'_>) -> Option<String> {
    field.name(NAME_BYTES_MAX, texts::not_one_line(NAME_BYTES_MAX))
}

fn contestants(list: &BodyField<'_>) -> Option<Vec<Contestant>> {
    let items = Some(list.items()).filter(|items| items.len() <= CONTESTANTS_MAX);
    let items = list.or_refuse(items, texts::too_many_contestants(CONTESTANTS_MAX))?;
    Some(items.filter_map(|item| EarlierContestant::read(&item)).collect())
}
