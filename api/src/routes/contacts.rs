//! Who may read the name and phone number of an account's holder, and the search by that name.
//!
//! Invariant: auditors include the parties' witnesses, so they get no phone numbers, and only the names in their scope.

use api_contract::dto::accounts::AccountEntry;
use api_contract::dto::forms::OfficerContact;
use api_contract::error::Problem;
use api_reads::ports::{ReadError, StateView};
use tally::account::{Account, Role, Scope};
use tally::contact::Contact;
use tally::region::{RegionCode, StationCode};

/// A missing station names at most this many officers.
const OFFICERS_MAX: usize = 4;
/// A search that matches more holders is refused.
const MATCHES_MAX: usize = 2_000;

/// The entry of an account that the caller may see.
pub(super) fn entry(
    view: &dyn StateView,
    caller: &Account,
    account: &Account,
) -> Result<AccountEntry, ReadError> {
    if !caller.scope.covers_scope(account.scope) {
        return Ok(AccountEntry::of(account));
    }
    let Contact { holder, phone } = view.contact(account)?;
    let phone = if caller.role == Role::Auditor { String::new() } else { phone };
    Ok(AccountEntry { holder, phone, ..AccountEntry::of(account) })
}

/// The active officers of a station, or else of its village. Only its admins and certifiers get them.
pub(super) fn officers(
    view: &dyn StateView,
    caller: &Account,
    station: StationCode,
) -> Result<Vec<OfficerContact>, ReadError> {
    let mut officers = Vec::new();
    if !(caller.role.governs(Role::Officer) || caller.role.certifies()) || !caller.scope.covers(station) {
        return Ok(officers);
    }
    for scope in [Scope::Station(station), Scope::Region(station.village())] {
        for (id, Contact { holder, phone }) in view.contacts((scope, scope), 4 * OFFICERS_MAX, &|_| true)? {
            let officer = view.account(id)?.filter(|account| account.active && account.role == Role::Officer);
            officers.extend(officer.map(|Account { username, .. }| OfficerContact {
                username,
                holder,
                phone,
            }));
        }
        if !officers.is_empty() {
            break;
        }
    }
    officers.truncate(OFFICERS_MAX);
    Ok(officers)
}

/// The accounts within `scope` whose holder's name has all words of `text`, sorted by username. It blocks, because it reads
/// every contact of that scope.
pub(super) fn search(view: &dyn StateView, scope: Scope, text: &str) -> Result<Vec<Account>, Problem> {
    let words: Vec<String> = text.split_whitespace().map(str::to_lowercase).collect();
    let is_wanted = |contact: &Contact| {
        let holder = contact.holder.to_lowercase();
        words.iter().all(|word| holder.contains(word))
    };
    let mut accounts = Vec::new();
    for range in ranges(scope) {
        let found = view.contacts(range, MATCHES_MAX + 1, &is_wanted)?;
        if found.len() > MATCHES_MAX {
            return Err(Problem::invalid_field("holder", texts::holder_too_common()));
        }
        for (id, _) in found {
            accounts.extend(view.account(id)?.filter(|account| scope.covers_scope(account.scope)));
        }
    }
    accounts.sort_unstable_by(|one, other| one.username.cmp(&other.username));
    Ok(accounts)
}

/// Ranges of scopes that contain all those within `scope`: every region, and its own stations.
fn ranges(scope: Scope) -> Vec<(Scope, Scope)> {
    let Scope::Region(region) = scope else { return vec![(scope, scope)] };
    let regions = RegionCode::NATION.station_range().map(|(_, last)| (scope, Scope::Region(last.village())));
    let stations = region.station_range().map(|(first, last)| (Scope::Station(first), Scope::Station(last)));
    regions.into_iter().chain(stations).collect()
}
