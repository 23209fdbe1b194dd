//! Endpoints that return the caller's own account and stations.

use api_contract::dto::session::{Account, OwnStation, OwnStations};
use api_contract::dto::text::station_name;
use api_contract::error::Problem;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use api_reads::walk::passed;
use axum::Extension;
use axum::extract::State;
use axum::response::Response;
use tally::account::Scope;
use tally::contest::Contest;
use tally::region::{Level, RegionCode, StationCode};
use tally::station::Station;

use super::params::Params;
use super::reading::contest_or_election;
use super::{HandlerState, ViewStamp, listed, page};
use crate::auth::Caller;

pub(super) async fn account(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    params: Params,
) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    let account = view.account(caller.account.id)?.unwrap_or(caller.account);
    page(ViewStamp::of(view.as_ref()), &Account::from(&account))
}

pub(super) async fn stations(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    params: Params,
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let limit = params.limit()?;
    let named =
        params.one("contest")?.ok_or_else(|| Problem::invalid_field("contest", texts::value_missing()))?;
    let after = params.after_station()?;
    let view = state.view(options).await?;
    let contest = contest_or_election(view.as_ref(), named)?;
    // Fetch one extra entry to detect whether there is a next page.
    let wanted = limit + 1;
    let mut walk = Walk { view: view.as_ref(), contest: &contest, after, collected: Vec::new(), wanted };
    walk.scope(caller.account.scope)?;
    let more = walk.collected.len() > limit;
    walk.collected.truncate(limit);
    let next = walk.collected.last().filter(|_| more).map(|station| station.code.to_string());
    let mut stations = Vec::with_capacity(walk.collected.len());
    for station in &walk.collected {
        stations.push(own_station(view.as_ref(), &contest, station)?);
    }
    let contest = contest.id.to_string();
    listed(ViewStamp::of(view.as_ref()), &params, next, |next| OwnStations { contest, stations, next })
}

fn own_station(view: &dyn StateView, contest: &Contest, station: &Station) -> Result<OwnStation, ReadError> {
    let own = elections::narrowed(view, contest, station.code.village());
    let tally = view.tally(&own.id, station.code)?;
    let name = |code: Option<RegionCode>| {
        let region = code.map(|code| view.region(code)).transpose()?.flatten();
        Ok::<_, ReadError>(region.map(|region| region.name).unwrap_or_default())
    };
    Ok(OwnStation {
        contest: (own.id != contest.id).then(|| own.id.to_string()),
        code: station.code.to_string(),
        number: station.code.station_number(),
        name: station_name(station),
        village: name(Some(station.code.village()))?,
        district: name(station.code.village().parent())?,
        state: tally.as_ref().map_or("absent", |tally| tally.state.name()).to_owned(),
        revision: tally.as_ref().map_or(0, |tally| tally.revision),
    })
}

/// Walks the region tree in station code order until one page is full.
struct Walk<'a> {
    view: &'a dyn StateView,
    contest: &'a Contest,
    after: Option<StationCode>,
    collected: Vec<Station>,
    wanted: usize,
}

impl Walk<'_> {
    fn scope(&mut self, scope: Scope) -> Result<(), ReadError> {
        match scope {
            Scope::Region(region) => self.region(region),
            Scope::Station(station) => {
                let station = self.view.station(station)?;
                self.take(station.filter(|station| station.withdrawal.is_none()));
                Ok(())
            }
        }
    }

    /// Collects the stations in `region`. Recursion depth is bounded by the number of region levels.
    fn region(&mut self, region: RegionCode) -> Result<(), ReadError> {
        if self.collected.len() >= self.wanted
            || !elections::held_in(self.view, self.contest, region)
            || passed(self.after, region)
        {
            return Ok(());
        }
        if region.level() == Level::Village {
            let stations = self.view.stations_of(region)?;
            self.take(stations);
            return Ok(());
        }
        for below in self.view.regions_below(region)? {
            self.region(below.code)?;
        }
        Ok(())
    }

    fn take(&mut self, stations: impl IntoIterator<Item = Station>) {
        let remaining = self.wanted - self.collected.len();
        let wanted = stations.into_iter().filter(|station| {
            elections::held_in(self.view, self.contest, station.code.village())
                && !elections::narrowed(self.view, self.contest, station.code.village())
                    .leaves_out(station.code)
                && self.after.is_none_or(|after| station.code > after)
        });
        self.collected.extend(wanted.take(remaining));
    }
}
