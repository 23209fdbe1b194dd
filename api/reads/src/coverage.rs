//! Counts the stations without an officer, and the accounts that are not signed in.
//!
//! Invariant: the count reads every session, account and station once, in pages. Each page has its own view, so that a
//! long count pins no old rows. It blocks, and takes seconds for a whole country.

use std::collections::BTreeSet;

use api_contract::dto::readiness::Coverage;
use tally::account::{Account, Role, Scope};
use tally::ids::{AccountId, LogTime};
use tally::region::{RegionCode, StationCode};
use tally::row::{Ledger, Row, RowKey};

use crate::ports::{Queries, ReadError};

const PAGE_ROWS: usize = 2_000;

pub fn count(queries: &dyn Queries) -> Result<Coverage, ReadError> {
    let mut coverage = Coverage::default();
    let scopes = count_accounts(queries, &mut coverage)?;
    count_stations(queries, &scopes, &mut coverage)?;
    Ok(coverage)
}

/// The account and the opening time of each unexpired session, sorted.
fn sessions(queries: &dyn Queries) -> Result<Vec<(AccountId, LogTime)>, ReadError> {
    let (now, mut alive, mut after) = (queries.now(), Vec::new(), None);
    loop {
        let page = queries.local()?.sessions(after, PAGE_ROWS)?;
        let Some(last) = page.last() else { break };
        after = Some(last.id);
        alive.extend(page.iter().filter(|one| one.alive_at(now)).map(|one| (one.account, one.opened_at)));
    }
    alive.sort_unstable();
    Ok(alive)
}

/// Returns the scopes of the active officers.
fn count_accounts(queries: &dyn Queries, coverage: &mut Coverage) -> Result<BTreeSet<Scope>, ReadError> {
    let sessions = sessions(queries)?;
    let is_signed_in = |account: &Account| {
        let next = sessions.partition_point(|session| *session <= (account.id, account.sessions_after));
        sessions.get(next).is_some_and(|(owner, _)| *owner == account.id)
    };
    let (mut scopes, Ledger { accounts, level, .. }) = (BTreeSet::new(), queries.local()?.ledger()?);
    for first in (1..=accounts).step_by(PAGE_ROWS) {
        let last = first + tally::units::to_u64(PAGE_ROWS) - 1;
        let [first, last] = [first, last].map(|id| RowKey::Account(AccountId(id)));
        for (_, row) in queries.local()?.range(&first, &last, PAGE_ROWS)? {
            let Row::Account(account) = row else { continue };
            if !account.active {
                continue;
            }
            let is_officer = account.role == Role::Officer;
            if is_officer {
                coverage.officers += 1;
                scopes.insert(account.scope);
            }
            let (has_session, has_password) = (is_signed_in(&account), account.password_hash.is_some());
            let has_code = account.code.as_ref().is_some_and(|code| code.used.is_none())
                && !account.code_has_expired(level, queries.now());
            if !has_session && !has_password && !has_code {
                coverage.locked_out.add(&account.username);
            } else if is_officer && !has_session {
                coverage.not_signed_in.add(&account.username);
            } else if !is_officer && !has_password {
                // Sessions of these roles end within days, so only a password shows that the card has arrived.
                coverage.without_password.add(&account.username);
            }
        }
    }
    Ok(scopes)
}

fn count_stations(
    queries: &dyn Queries,
    scopes: &BTreeSet<Scope>,
    coverage: &mut Coverage,
) -> Result<(), ReadError> {
    let Some((first, last)) = RegionCode::NATION.station_range() else { return Ok(()) };
    let mut next = Some(first);
    while let Some(first) = next.take() {
        let view = queries.local()?;
        let rows = view.range(&RowKey::Station(first), &RowKey::Station(last), PAGE_ROWS)?;
        let stations = rows
            .into_iter()
            .filter_map(|(_, row)| if let Row::Station(one) = row { Some(one) } else { None });
        let stations: Vec<_> = stations.collect();
        next = stations
            .last()
            .and_then(|one| StationCode::new(one.code.number() + 1))
            .filter(|next| *next <= last);
        for neighbours in stations.chunk_by(|one, other| one.code.village() == other.code.village()) {
            let village = neighbours[0].code.village();
            if view.catalog().contests_in(village).is_empty() {
                continue;
            }
            let is_covered = village.ancestry().any(|region| scopes.contains(&Scope::Region(region)));
            for station in neighbours.iter().filter(|station| station.withdrawal.is_none()) {
                coverage.stations += 1;
                if !is_covered && !scopes.contains(&Scope::Station(station.code)) {
                    coverage.without_account.add(&station.code);
                }
            }
        }
    }
    Ok(())
}
