//! Lists of forms, filtered by state and flags.
//!
//! Invariant: a page costs at most one bounded scan of stations (`api_reads::walk`). The `next` cursor resumes it.

use api_contract::dto::forms::{FormEntry, Forms};
use api_contract::dto::text::{station_name, time};
use api_contract::error::Problem;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::walk::{StationVisitor, walk};
use axum::Extension;
use axum::extract::{Path, State};
use axum::response::Response;
use tally::aggregate::Aggregate;
use tally::ids::{AccountId, ContestId};
use tally::region::StationCode;
use tally::rules::RuleId;
use tally::station::{EventKind, ImportMark, Station, Tally, TallyState};

use super::params::Params;
use super::reading::contest_or_election;
use super::{HandlerState, ViewStamp, contacts, listed};
use crate::auth::Caller;

/// `has_read` searches at most this many of a form's newest events for a review or correction by the caller.
const EVENTS_MAX: usize = 16;

#[derive(Clone, Copy, Debug, Default)]
struct FormFilter {
    state: Option<StateFilter>,
    rule: Option<RuleId>,
    flagged: bool,
    approval: bool,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum StateFilter {
    Absent,
    Of(TallyState),
}

impl StateFilter {
    fn parse(text: &str) -> Option<Self> {
        if text == "absent" {
            return Some(Self::Absent);
        }
        TallyState::ALL.into_iter().find(|state| state.name() == text).map(Self::Of)
    }
}

impl FormFilter {
    fn read(params: &Params) -> Result<Self, Problem> {
        let state = params.one("state")?.map(|text| {
            StateFilter::parse(text).ok_or_else(|| Problem::invalid_field("state", texts::state_unknown()))
        });
        let rule = params.one("rule")?.map(|text| {
            RuleId::parse(text).ok_or_else(|| Problem::invalid_field("rule", texts::not_a_rule("R14")))
        });
        Ok(Self {
            state: state.transpose()?,
            rule: rule.transpose()?,
            flagged: params.flag("flagged")?,
            approval: params.flag("approval_pending")?,
        })
    }

    /// Whether a region can contain a form that passes this filter, given the region's sums and number of stations.
    fn possible_in(self, sums: Option<&Aggregate>, stations: u64) -> bool {
        let count = |count: fn(&Aggregate) -> u64| sums.map_or(0, count);
        let (held, certified) = (count(|sums| sums.held), count(|sums| sums.certified));
        let reported = count(|sums| sums.reported);
        let in_state = match self.state {
            None => true,
            Some(StateFilter::Absent) => reported < stations,
            Some(StateFilter::Of(TallyState::Held)) => held > 0,
            Some(StateFilter::Of(TallyState::Certified)) => certified > 0,
            Some(StateFilter::Of(TallyState::Reported | TallyState::Reviewed | TallyState::Disputed)) => {
                reported > held + certified
            }
        };
        let flagged = self.flagged || self.rule.is_some() || self.approval;
        in_state && (!flagged || count(|sums| sums.flagged) > 0)
    }

    fn fits(self, tally: Option<&Tally>) -> bool {
        let state = match (self.state, tally) {
            (None, _) | (Some(StateFilter::Absent), None) => true,
            (Some(StateFilter::Absent), Some(_)) | (Some(StateFilter::Of(_)), None) => false,
            (Some(StateFilter::Of(state)), Some(tally)) => tally.state == state,
        };
        let has = |rule: RuleId| tally.is_some_and(|tally| tally.flags.iter().any(|flag| flag.rule == rule));
        state
            && self.rule.is_none_or(has)
            && (!self.flagged || tally.is_some_and(Tally::flagged))
            && (!self.approval || tally.is_some_and(|tally| tally.approval_pending))
    }
}

pub(super) async fn list(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    Path(contest): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let filter = FormFilter::read(&params)?;
    let region = params.region(caller.account.scope)?;
    let after = params.after_station()?;
    let view = state.view(options).await?;
    let contest = contest_or_election(view.as_ref(), &contest)?;
    let mut collector = FormCollector { filter, limit, found: Vec::new() };
    let next = walk(view.as_ref(), &contest, region, after, &mut collector)?.map(|next| next.to_string());
    let mut forms = Vec::new();
    for (mut entry, form) in collector.found {
        if let Some((station, tally)) = form {
            let own = elections::narrowed(view.as_ref(), &contest, station.village()).id;
            entry.own = tally.author == caller.account.id;
            entry.seen = entry.own
                || caller.account.role.reviews()
                    && has_read(view.as_ref(), own, station, &tally, caller.account.id)?;
        }
        if let Some(station) = StationCode::parse(&entry.station).filter(|_| entry.state == "absent") {
            entry.officers = contacts::officers(view.as_ref(), &caller.account, station)?;
        }
        forms.push(entry);
    }
    let (contest, region) = (contest.id.to_string(), region.to_string());
    listed(ViewStamp::of(view.as_ref()), &params, next, |next| Forms { contest, region, forms, next })
}

/// Whether the account has reviewed the form's current revision. A review that settled a dispute is stored as a
/// correction, so corrections count too.
fn has_read(
    view: &dyn StateView,
    contest: ContestId,
    station: StationCode,
    tally: &Tally,
    account: AccountId,
) -> Result<bool, ReadError> {
    let mut number = tally.events;
    let mut revision = tally.revision;
    for _ in 0..EVENTS_MAX {
        // The first event is a report, so most forms need no read.
        let event = if number > 1 { view.event(&contest, station, number)? } else { None };
        let Some(event) = event.filter(|event| event.revision == revision) else { break };
        if let Some(ImportMark::Undo { kept, .. }) = event.import {
            number = kept;
            revision = view.event(&contest, station, kept)?.map_or(0, |event| event.revision);
            continue;
        }
        number -= 1;
        if event.account == account && matches!(event.kind, EventKind::Review | EventKind::Correction) {
            return Ok(true);
        }
    }
    Ok(false)
}

struct FormCollector {
    filter: FormFilter,
    limit: usize,
    found: Vec<(FormEntry, Option<(StationCode, Tally)>)>,
}

impl StationVisitor for FormCollector {
    fn possible_in(&self, sums: Option<&Aggregate>, stations: u64) -> bool {
        self.filter.possible_in(sums, stations)
    }

    fn visit(&mut self, station: &Station, village: &str, tally: Option<&Tally>) -> bool {
        if self.filter.fits(tally) {
            if self.found.len() >= self.limit {
                return false;
            }
            self.found
                .push((entry(station, village, tally), tally.map(|tally| (station.code, tally.clone()))));
        }
        true
    }
}

fn entry(station: &Station, village: &str, tally: Option<&Tally>) -> FormEntry {
    let mut rules: Vec<String> =
        tally.map_or_else(Vec::new, |tally| tally.flags.iter().map(|flag| flag.rule.to_string()).collect());
    rules.dedup();
    FormEntry {
        station: station.code.to_string(),
        name: station_name(station),
        village: village.to_owned(),
        state: tally.map_or("absent", |tally| tally.state.name()).to_owned(),
        revision: tally.map_or(0, |tally| tally.revision),
        rules,
        approval_pending: tally.is_some_and(|tally| tally.approval_pending),
        certified_level: tally.and_then(|tally| tally.certified).map(|level| level.name().to_owned()),
        updated_at: tally.map(|tally| time(tally.at)),
        seen: false,
        own: false,
        officers: Vec::new(),
    }
}
