//! The contents of an account's printed card.
//!
//! Invariant: the QR code has the one-time code in the URL fragment, so a browser never sends it to a server.

use api_contract::loading::accounts::AccountRow;
use tally::account::Scope;
use tally::region::Level;

use super::places::{PlaceNames, region_of};
use super::sms_codes::SmsCodes;

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Card {
    pub(super) username: String,
    pub(super) role: &'static str,
    /// The account's scope, in words.
    pub(super) place: String,
    /// Two names: the account's village or region, then the parent region. They are empty if unknown.
    pub(super) names: [String; 2],
    /// The one-time code, in the form that the user types.
    pub(super) code: String,
    /// The URL in the QR code.
    pub(super) address: String,
    pub(super) app: String,
    /// The card's SMS instructions. Present only for an officer, and only while SMS is enabled.
    pub(super) sms: Option<SmsSection>,
}

/// How an officer sends a form by SMS.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct SmsSection {
    pub(super) code: String,
    /// The SMS gateways' phone numbers. Their order differs between officers, to spread the load.
    pub(super) numbers: Vec<String>,
    /// An example SMS. It shows a placeholder instead of the SMS code, so no form is stored if it is sent unchanged.
    pub(super) example: String,
}

impl SmsSection {
    /// Builds the SMS section of an account's card. `None` if the account has no SMS code.
    pub(super) fn of(row: &AccountRow, sms: &SmsCodes) -> Option<Self> {
        let code = sms.codes.get(&row.username)?.clone();
        let mut numbers = sms.numbers.clone();
        numbers.rotate_left(code.bytes().map(usize::from).sum::<usize>().checked_rem(sms.numbers.len())?);
        let station = match row.scope {
            Scope::Station(_) => "",
            Scope::Region(region) if region.level() == Level::Village => "TPS (nomor TPS) ",
            Scope::Region(_) => "TPS (13 angka kode TPS) ",
        };
        Some(Self { code, numbers, example: format!("(kode SMS) {station}120 85 40 5 250") })
    }
}

impl Card {
    pub(super) fn of(row: &AccountRow, code: &str, url: &str, names: &PlaceNames) -> Self {
        let app = format!("{}/entri/", url.trim_end_matches('/').trim_end_matches("/entri"));
        Self {
            username: row.username.clone(),
            role: api_contract::words::role(row.role),
            place: place(row.scope),
            names: names.get(&region_of(row.scope)).cloned().unwrap_or_default(),
            code: code.to_owned(),
            address: format!("{app}#akun={}&kode={code}", row.username),
            app,
            sms: None,
        }
    }
}

fn place(scope: Scope) -> String {
    match scope {
        Scope::Station(station) => format!("TPS {:03}, kode {station}", station.station_number()),
        Scope::Region(region) => format!("wilayah {region}"),
    }
}

#[cfg(test)]
mod tests {
    use tally::account::Role;

    use super::*;

    #[test]
    fn card_url_has_the_code_in_its_fragment() {
        let scope = Scope::parse("3175091001087").expect("a scope");
        let row = AccountRow {
            username: "kpps.1".to_owned(),
            password: None,
            role: Role::Officer,
            scope,
            active: None,
        };
        let card = Card::of(&row, "ABCD-EFGH-JKMN-PQRS", "https://petugas.contoh/", &PlaceNames::new());
        assert_eq!(card.address, "https://petugas.contoh/entri/#akun=kpps.1&kode=ABCD-EFGH-JKMN-PQRS");
        assert_eq!(
            Card::of(&row, &card.code, "https://petugas.contoh/entri/", &PlaceNames::new()).address,
            card.address
        );
        assert_eq!((card.role, card.place.as_str()), ("petugas KPPS", "TPS 087, kode 3175091001087"));
    }
}
