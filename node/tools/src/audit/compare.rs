//! Compares published pages with the recount.
//!
//! Invariant: a page is compared when the recount holds exactly the entries up to the log index that the page names.

use std::collections::BTreeMap;

use node_setup::text;
use serde::Serialize;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::pages::{FIELDS, Page, RowPlace};
use super::replay::Replay;

/// Most differences that are listed. All are counted.
const LISTED_MAX: usize = 10_000;

/// One published number that is not the recount's.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Difference {
    #[serde(skip)]
    pub(crate) site: usize,
    contest: String,
    /// The region or station of the number.
    region: String,
    /// The region whose page shows it.
    page: String,
    index: u64,
    field: String,
    published: u64,
    recounted: u64,
}

impl Difference {
    pub(crate) fn line(&self) -> String {
        let Self { contest, region, page, index, field, published, recounted, .. } = self;
        text!(
            "{contest}, wilayah {region}, {field}: diumumkan {published}, hitung ulang {recounted} (halaman {page}, indeks {index})",
            "{contest}, region {region}, {field}: published {published}, recounted {recounted} (page {page}, index {index})"
        )
    }
}

/// The numbers of a row. Votes are by option, or in an election by the party's ballot number.
#[derive(Default)]
struct Numbers<'o> {
    fields: [u64; FIELDS.len()],
    votes: BTreeMap<&'o str, u64>,
}

impl<'o> Numbers<'o> {
    fn add(&mut self, numbers: &[u64], options: impl Iterator<Item = &'o str>) {
        for (sum, number) in self.fields.iter_mut().zip(numbers) {
            *sum = sum.saturating_add(*number);
        }
        for (option, votes) in options.zip(numbers.iter().skip(FIELDS.len())).filter(|(_, votes)| **votes > 0)
        {
            let sum = self.votes.entry(option).or_default();
            *sum = sum.saturating_add(*votes);
        }
    }
}

/// The ballot number in a party's identifier. Its suffix depends on the order in which contests were defined, which is
/// not public.
fn ballot_number(party: &str) -> &str {
    party.split_once('_').map_or(party, |(number, _)| number)
}

const fn region_of(place: RowPlace) -> RegionCode {
    match place {
        RowPlace::Region(region) => region,
        RowPlace::Station(station) => station.village(),
    }
}

/// The contests whose forms a page adds up in a region.
fn parts(catalog: &Catalog, contest: ContestId, region: RegionCode) -> Vec<ContestId> {
    catalog.election(&contest).map_or_else(
        || vec![contest],
        |election| election.constituencies_in(region).iter().map(|part| part.contest.id).collect(),
    )
}

/// Whether the recount has an entry below the page's region after the page's index.
pub(crate) fn is_outdated(page: &Page, catalog: &Catalog, replay: &Replay) -> bool {
    let parts = parts(catalog, page.contest, page.region);
    parts.into_iter().any(|part| replay.last_change(part, page.region) > page.index)
}

fn recounted<'o>(
    replay: &'o mut Replay,
    catalog: &'o Catalog,
    contest: ContestId,
    place: RowPlace,
) -> Numbers<'o> {
    let mut numbers = Numbers::default();
    let Some(election) = catalog.election(&contest) else {
        let sums = replay.numbers(contest, place);
        numbers.add(&sums, replay.options(contest).iter().map(String::as_str));
        return numbers;
    };
    let constituencies = election.constituencies_in(region_of(place));
    let sums: Vec<_> = constituencies.iter().map(|part| replay.numbers(part.contest.id, place)).collect();
    for (part, sums) in constituencies.iter().zip(sums) {
        let (defined, logged) = (&part.contest.options, replay.options(part.contest.id));
        // The votes are in the order of the log's option list, whatever the list of contests says.
        let party_of = |(position, option): (usize, &String)| {
            let is_same = defined.get(position).is_some_and(|of| of.id == *option);
            let position =
                if is_same { Some(position) } else { defined.iter().position(|of| of.id == *option) };
            let line =
                position.and_then(|position| election.summary().options.get(*part.parties().get(position)?));
            line.map_or("?", |line| ballot_number(&line.id))
        };
        // An election without parties publishes no votes.
        let count = if election.kind().council.is_some() { logged.len() } else { 0 };
        numbers.add(&sums, logged.iter().enumerate().take(count).map(party_of));
    }
    numbers
}

/// Pages that wait for the recount, and the results of those compared.
pub(crate) struct Comparison<'c> {
    /// The contests of each site.
    catalogs: Vec<&'c Catalog>,
    /// By falling index.
    waiting: Vec<Page>,
    pub(crate) compared: Vec<Page>,
    pub(crate) differences: Vec<Difference>,
    pub(crate) difference_count: u64,
}

impl<'c> Comparison<'c> {
    pub(crate) fn new(mut pages: Vec<Page>, catalogs: Vec<&'c Catalog>) -> Self {
        pages.sort_by_key(|page| std::cmp::Reverse(page.index));
        Self { catalogs, waiting: pages, compared: Vec::new(), differences: Vec::new(), difference_count: 0 }
    }

    /// The pages whose index the recount has not reached.
    pub(crate) fn waiting(&self) -> &[Page] {
        &self.waiting
    }

    /// Compares the pages up to a log index. The recount must hold every entry up to it.
    pub(crate) fn reach(&mut self, index: u64, replay: &mut Replay) {
        while let Some(page) = self.waiting.pop_if(|page| page.index <= index) {
            if let Some(catalog) = self.catalogs.get(page.site).copied() {
                self.compare(&page, catalog, replay);
                self.compared.push(page);
            }
        }
    }

    fn compare(&mut self, page: &Page, catalog: &Catalog, replay: &mut Replay) {
        let is_election = catalog.election(&page.contest).is_some();
        let options = page.options.iter().map(|id| if is_election { ballot_number(id) } else { id.as_str() });
        for (place, numbers) in page.rows() {
            let mut published = Numbers::default();
            published.add(&numbers, options.clone());
            let recounted = recounted(replay, catalog, page.contest, place);
            for (field, numbers) in FIELDS.into_iter().zip(published.fields.into_iter().zip(recounted.fields))
            {
                self.record(page, place, field, numbers);
            }
            if published.votes == recounted.votes {
                continue;
            }
            let only_recounted =
                recounted.votes.keys().filter(|option| !published.votes.contains_key(*option));
            for option in published.votes.keys().chain(only_recounted) {
                let votes = |of: &Numbers<'_>| of.votes.get(option).copied().unwrap_or(0);
                self.record(page, place, &format!("votes.{option}"), (votes(&published), votes(&recounted)));
            }
        }
    }

    fn record(&mut self, page: &Page, place: RowPlace, field: &str, (published, recounted): (u64, u64)) {
        if published == recounted {
            return;
        }
        self.difference_count = self.difference_count.saturating_add(1);
        if self.differences.len() < LISTED_MAX {
            self.differences.push(Difference {
                site: page.site,
                contest: page.contest.to_string(),
                region: match place {
                    RowPlace::Region(region) => region.to_string(),
                    RowPlace::Station(station) => station.to_string(),
                },
                page: page.region.to_string(),
                index: page.index,
                field: field.replace(char::is_control, " "),
                published,
                recounted,
            });
        }
    }
}
