//! The page of the estimated seats of a council or the DPD, with each constituency's calculation and seat holders.

use api_contract::dto::seats::{
    PartySeats, SeatAllocation, SeatCandidate, SeatHolders, SeatQuotient, SeatsPage,
};
use api_contract::dto::text::grouped;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::standing::{Outlet, Progress, Standing};
use askama::Template;
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::seats::WHOLE_BASIS_POINTS;
use tally::units;

use super::datetime::when;
use super::frame::{Conditions, Frame};
use super::hemicycle::Hemicycle;
use super::number::percent;
use api_contract::labels::{OptionLabel, labels};

#[derive(Template)]
#[template(path = "seats.html")]
pub(super) struct EstimatePage {
    frame: Frame,
    council: &'static str,
    has_parties: bool,
    page: SeatsPage,
    time: Option<String>,
    counted: String,
    all_votes: u64,
    threshold: String,
    seats: u64,
    undecided: u64,
    labels: Vec<OptionLabel>,
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    clippy::unused_self,
    reason = "templates call methods with references"
)]
impl EstimatePage {
    fn count(&self, count: &u64) -> String {
        grouped(*count)
    }

    fn share(&self, votes: &u64) -> String {
        percent(*votes, self.all_votes)
    }

    fn party(&self, quotient: &SeatQuotient) -> &str {
        self.label(&quotient.party).map_or("", |label| &label.short_name)
    }

    fn label(&self, party: &str) -> Option<&OptionLabel> {
        self.labels.iter().find(|label| label.id == party)
    }

    fn picture(&self) -> Option<Hemicycle> {
        Hemicycle::of(&self.page, &self.labels)
    }

    /// Formats a quotient with two decimals, rounded down.
    fn value(&self, quotient: &SeatQuotient) -> String {
        let hundredths = (quotient.votes * 100).checked_div(u64::from(quotient.divisor)).unwrap_or(0);
        format!("{},{:02}", grouped(hundredths / 100), hundredths % 100)
    }

    fn disqualified(&self, party: &PartySeats) -> Option<String> {
        super::options::disqualified(party.votes_on_forms?, party.votes)
    }

    /// The candidate who would hold the seat that a quotient wins. A party's nth seat goes to its nth candidate.
    fn holder<'p>(&self, part: &'p SeatAllocation, quotient: &SeatQuotient) -> Option<&'p SeatCandidate> {
        let list = part.holders.iter().find(|list| list.party.as_ref() == Some(&quotient.party))?;
        list.elected.get(usize::try_from(quotient.divisor / 2).ok()?)
    }

    /// Explains the seats of a list that have no holder.
    fn open_seats(&self, list: &SeatHolders) -> Option<String> {
        let label = list.party.as_deref().and_then(|party| self.label(party));
        let party = label.map(|label| format!(" {}", label.short_name)).unwrap_or_default();
        let cause = match list.open.as_deref()? {
            SeatHolders::TIE => {
                let names: Vec<&str> = list.tied.iter().map(|candidate| candidate.name.as_str()).collect();
                let votes = grouped(list.tied.first()?.votes);
                format!(
                    "seri dengan {votes} suara ({}). Jika tetap seri, KPU menentukannya menurut sebaran suara",
                    names.join("; ")
                )
            }
            SeatHolders::NO_CANDIDATES => "calonnya lebih sedikit daripada kursinya".to_owned(),
            _ => "calon yang tersisa belum mendapat suara".to_owned(),
        };
        Some(format!("{} kursi{party} belum terisi: {cause}.", list.open_seats()))
    }

    fn progress(&self, part: &SeatAllocation) -> Option<String> {
        part.progress.clone().map(|progress| Progress::from(progress).counts())
    }

    fn is_tied(&self, part: &SeatAllocation) -> bool {
        undecided(part) > 0
    }
}

fn undecided(part: &SeatAllocation) -> u64 {
    u64::from(part.seats).saturating_sub(units::to_u64(part.winners.len()))
}

/// The URL of a region's seat estimate, if estimates are enabled. It points to the region's constituency, if it has one.
pub(super) fn address(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Result<Option<String>, ReadError> {
    let Some(election) = elections::related(view, &contest.id) else { return Ok(None) };
    let own = election.constituency(&elections::narrowed(view, contest, region).id);
    let fragment = own.map(|own| format!("#dapil-{}", own.contest.id)).unwrap_or_default();
    let region = api_reads::seats::estimated_region(view, election, region)?;
    Ok(region.map(|region| format!("/kursi/{}/{region}{fragment}", election.summary().id)))
}

pub(super) fn render(
    view: &dyn StateView,
    id: ContestId,
    region: RegionCode,
    conditions: Conditions,
) -> Result<Option<EstimatePage>, ReadError> {
    let Some((page, election)) = api_reads::seats::read(view, id, region)?.zip(view.catalog().election(&id))
    else {
        return Ok(None);
    };
    let council = election.kind().name;
    let Some(standing) = Standing::read(view, Outlet::Seats, election.summary(), region)? else {
        return Ok(None);
    };
    let mut frame =
        Frame::of(format!("Perkiraan kursi {council} \u{2013} {}", page.region.name), &standing, conditions);
    frame.next_poll_ms = conditions.next_poll_ms;
    frame.data_address = Some(format!("/api/v1/seats/{id}/{region}"));
    Ok(Some(EstimatePage {
        frame,
        council,
        has_parties: election.kind().council.is_some(),
        time: page.as_of.at.as_deref().map(|at| when(at, &page.region.code)),
        counted: standing.progress().counts(),
        all_votes: page.parties.iter().map(|party| party.votes).sum(),
        threshold: percent(page.threshold_basis_points.into(), WHOLE_BASIS_POINTS.into()),
        seats: page.constituencies.iter().map(|part| u64::from(part.seats)).sum(),
        undecided: page.constituencies.iter().map(undecided).sum(),
        labels: labels(&election.summary().options),
        page,
    }))
}
