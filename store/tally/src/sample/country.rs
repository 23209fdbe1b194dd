//! The master data and accounts of the sample country, and the commands that create them.

use alloc::collections::BTreeSet;
use alloc::string::{String, ToString as _};
use alloc::vec::Vec;

use crate::account::Role;
use crate::command::{AccountDefinition, Command, NewCredential, StationDefinition};
use crate::contest::Contest;
use crate::region::{RegionCode, StationCode};

use super::parts::{
    HOUR_MS, SESSION_MS, account_definition, contest, found, password_hash, region_definition, session_with,
    station_definition,
};

/// The default stations: two in one village, one in a second village, one in another province, one special station and
/// one abroad.
pub const STATIONS: [&str; 6] =
    ["1101012001001", "1101012001003", "1101012002001", "1201012001001", "1201012001901", "9949010001001"];

/// Username, role and scope of each default account, in order of account number. Numbers start at 1.
pub const ACCOUNTS: [(&str, Role, &str); 9] = [
    ("admin", Role::SuperAdmin, "0"),
    ("petugas", Role::Officer, "1101012001"),
    ("pengesah", Role::Certifier, "11"),
    ("auditor", Role::Auditor, "0"),
    ("petugas-tps", Role::Officer, "1101012001003"),
    ("admin-aceh", Role::SuperAdmin, "11"),
    ("pembaca", Role::Reviewer, "11"),
    ("pembaca-kedua", Role::Reviewer, "0"),
    ("pembaca-ketiga", Role::Reviewer, "0"),
];

/// Maximum number of regions or stations per command. It keeps each command small enough for a log entry, even in a
/// large country.
const DEFINITIONS_PER_COMMAND: usize = 500;

/// Master data for tests. The default has [`STATIONS`], [`ACCOUNTS`] and the presidential contest.
#[derive(Clone, Debug)]
pub struct Country {
    /// The country's stations. The regions are derived from the station codes.
    pub stations: Vec<StationDefinition>,
    pub contest: Contest,
    /// The country's accounts, in order of account number. Numbers start at 1.
    pub accounts: Vec<AccountDefinition>,
    /// Lifetime and idle timeout of each account's sessions.
    pub session_ms: u64,
}

impl Default for Country {
    fn default() -> Self {
        Self {
            stations: STATIONS.map(station_definition).into(),
            contest: contest(),
            accounts: ACCOUNTS.map(|(name, role, scope)| account_definition(name, role, scope)).into(),
            session_ms: SESSION_MS,
        }
    }
}

impl Country {
    /// A country for storage tests. It has the given stations with 250 voters each, a contest that accepts partial
    /// forms, and only the admin account.
    ///
    /// The golden files of `store` hold the bytes of this country's commands, so these values must not change.
    pub fn with_stations(codes: impl IntoIterator<Item = StationCode>) -> Self {
        let station = |code: StationCode| StationDefinition {
            registered: Some(250),
            ..station_definition(&code.to_string())
        };
        let mut contest = Contest { partial_forms: true, ..contest() };
        for option in contest.options.iter_mut() {
            option.color = None;
        }
        let credential = NewCredential::Password(password_hash(""));
        let admin = AccountDefinition { credential, ..account_definition("admin", Role::SuperAdmin, "0") };
        let stations = codes.into_iter().map(station).collect();
        Self { stations, contest, accounts: [admin].into(), session_ms: HOUR_MS }
    }

    /// The commands that the operator sends to found the cluster and then define regions, stations and the contest.
    pub fn master_data(&self) -> Vec<Command> {
        let above = self.stations.iter().flat_map(|station| station.code.village().ancestry());
        // Sorting the codes as text puts each parent region before its children.
        let codes: BTreeSet<String> =
            above.filter(|code| *code != RegionCode::NATION).map(|code| code.to_string()).collect();
        let regions: Vec<_> = codes.iter().map(|code| region_definition(code)).collect();
        let regions = regions.chunks(DEFINITIONS_PER_COMMAND);
        let stations = self.stations.chunks(DEFINITIONS_PER_COMMAND);
        let mut commands = Vec::from([found("Pemilu 2024")]);
        commands.extend(regions.map(|part| Command::DefineRegions(part.into())));
        commands.extend(stations.map(|part| Command::DefineStations(part.into())));
        commands.push(Command::DefineContest(self.contest.clone()));
        commands
    }

    /// Returns commands that define all accounts, and then open a session for each account that has a password. Send
    /// them as `Principal::System`.
    pub fn sign_in(&self) -> Vec<Command> {
        let mut commands = Vec::from([Command::DefineAccounts(self.accounts.clone())]);
        for (number, account) in (1..=u8::MAX).zip(&self.accounts) {
            if let NewCredential::Password(hash) = &account.credential {
                commands.push(session_with(number, number.into(), hash.clone(), self.session_ms));
            }
        }
        commands
    }
}
