//! The page of a council's estimated seats, with the calculation for each constituency.

use api_contract::dto::seats::{PartySeats, SeatAllocation, SeatQuotient, SeatsPage};
use api_contract::dto::text::grouped;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use askama::Template;
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::seats::WHOLE_BASIS_POINTS;
use tally::units;

use super::datetime::when;
use super::frame::{Conditions, Frame};
use super::hemicycle::{Hemicycle, hemicycle};
use super::number::percent;
use api_contract::labels::{OptionLabel, labels};

#[derive(Template)]
#[template(path = "seats.html")]
pub(super) struct EstimatePage {
    frame: Frame,
    council: &'static str,
    page: SeatsPage,
    time: Option<String>,
    reported: String,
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

    /// The parties with seats, the largest first.
    fn winners(&self) -> Vec<(&OptionLabel, u64)> {
        let parties = self.page.parties.iter().filter(|party| party.seats > 0);
        let mut winners: Vec<_> =
            parties.filter_map(|party| Some((self.label(&party.id)?, units::to_u64(party.seats)))).collect();
        winners.sort_by_key(|(_, seats)| std::cmp::Reverse(*seats));
        winners
    }

    fn picture(&self) -> Option<Hemicycle> {
        let winners = self.winners().into_iter();
        let parties =
            winners.map(|(label, seats)| (label.short_name.clone(), Some(label.color.clone()), seats));
        hemicycle(parties.chain([("Belum terbagi".to_owned(), None, self.undecided)]).collect())
    }

    /// Formats a quotient with two decimals, rounded down.
    fn value(&self, quotient: &SeatQuotient) -> String {
        let hundredths = (quotient.votes * 100).checked_div(u64::from(quotient.divisor)).unwrap_or(0);
        format!("{},{:02}", grouped(hundredths / 100), hundredths % 100)
    }

    fn disqualified(&self, party: &PartySeats) -> Option<String> {
        super::options::disqualified(party.votes_on_forms?, party.votes)
    }

    fn is_tied(&self, part: &SeatAllocation) -> bool {
        undecided(part) > 0
    }
}

fn undecided(part: &SeatAllocation) -> u64 {
    u64::from(part.seats).saturating_sub(units::to_u64(part.winners.len()))
}

/// The URL of a region's seat estimate, if estimates are enabled.
pub(super) fn address(
    view: &dyn StateView,
    contest: &Contest,
    region: RegionCode,
) -> Result<Option<String>, ReadError> {
    let Some(election) = elections::related(view, &contest.id) else { return Ok(None) };
    let council = region.ancestry().find(|above| Some(above.level()) == election.kind().council);
    let Some(council) = council else { return Ok(None) };
    Ok(api_reads::seats::council(view, election, council)?
        .map(|seats| format!("/kursi/{}/{council}", seats.plan.election)))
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
    let mut frame =
        Frame::new(format!("Perkiraan kursi {council} \u{2013} {}", page.region.name), conditions);
    frame.next_poll_ms = conditions.next_poll_ms;
    frame.notices = super::amendments::notices(view, election.summary(), region)?;
    frame.data_address = Some(format!("/api/v1/seats/{id}/{region}"));
    frame.index = page.as_of.index;
    Ok(Some(EstimatePage {
        frame,
        council,
        time: page.as_of.at.as_deref().map(|at| when(at, &page.region.code)),
        reported: format!("{} dari {}", grouped(page.progress.reported), grouped(page.progress.stations)),
        all_votes: page.parties.iter().map(|party| party.votes).sum(),
        threshold: percent(page.threshold_basis_points.into(), WHOLE_BASIS_POINTS.into()),
        seats: page.constituencies.iter().map(|part| u64::from(part.seats)).sum(),
        undecided: page.constituencies.iter().map(undecided).sum(),
        labels: labels(&election.summary().options),
        page,
    }))
}
