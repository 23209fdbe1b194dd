//! The sample country as the fuzz targets use it.

use alloc::vec::Vec;

use crate::account::Role;
use crate::model::Rows;
use crate::region::StationCode;
use crate::row::Row;
use crate::sample::{self, Country, STATIONS, World, account_definition, ppwp};
use crate::station::{Station, StationKind};

use super::script::Script;

/// The sample accounts, changed so that every role occurs. One account becomes a second certifier with nationwide
/// scope.
pub(super) const ACCOUNTS: [(&str, Role, &str); 9] = {
    let mut accounts = sample::ACCOUNTS;
    accounts[5].1 = Role::Admin;
    accounts[8] = ("pengesah-kedua", Role::Certifier, "0");
    accounts
};

/// The codes of the sample stations, and one that is not defined.
pub(super) fn stations() -> Vec<&'static str> {
    STATIONS.into_iter().chain(["1301012001001"]).collect()
}

/// A station of any kind. Its number of registered voters may be unknown.
pub(super) fn station_of(script: &mut Script<'_>) -> Station {
    let code = sample::station(STATIONS[0]);
    let kind = script.choose(&StationKind::ALL).unwrap_or(StationKind::Home);
    let registered = script.byte().filter(|byte| *byte < 0x80).map(|byte| u32::from(byte) * 3);
    Station { code, kind, name: None, registered, index: 0, withdrawal: None }
}

/// The sample country with [`ACCOUNTS`].
pub(super) fn country() -> Country {
    let accounts = ACCOUNTS.map(|(name, role, scope)| account_definition(name, role, scope)).into();
    Country { accounts, ..Country::default() }
}

impl World {
    /// The revision of a station's form, 0 where there is none.
    pub(super) fn revision(&self, station: StationCode) -> u32 {
        self.model.tally(ppwp(), station).map_or(0, |tally| tally.revision)
    }

    /// All rows except the ledger, whose log time changes with every entry.
    pub(super) fn rows_but_ledger(&self) -> Rows {
        let rows = self.model.rows().iter().filter(|(_, row)| !matches!(row, Row::Ledger(_)));
        rows.map(|(key, row)| (key.clone(), row.clone())).collect()
    }
}
