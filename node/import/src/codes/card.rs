//! The contents of an account's printed card.
//!
//! Invariant: a card leads to the app that takes its role's code.

use api_contract::dto::session::App;
use api_loading::accounts::AccountRow;
use tally::account::{Role, Scope};
use tally::region::Level;

use super::places::{PlaceNames, region_of};
use super::sms_codes::SmsCodes;

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Card {
    pub(super) username: String,
    pub(super) role: String,
    /// The account's scope, in words.
    pub(super) place: String,
    /// Two names: the account's village or region, then the parent region. They are empty if unknown.
    pub(super) names: [String; 2],
    /// The one-time code, in the form that the user types.
    pub(super) code: String,
    /// The URL in the QR code.
    pub(super) address: String,
    pub(super) app: String,
    /// What to do after opening the app.
    pub(super) next_step: &'static str,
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
    pub(super) fn of(
        row: &AccountRow,
        code: &str,
        url: &str,
        names: &PlaceNames,
        officer_term: &str,
    ) -> Self {
        let (origin, app) = (origin(url), App::of(row.role));
        let role = if row.role == Role::Officer { officer_term } else { api_contract::words::role(row.role) };
        Self {
            username: row.username.clone(),
            role: role.to_owned(),
            place: place(row.scope),
            names: names.get(&region_of(row.scope)).cloned().unwrap_or_default(),
            code: code.to_owned(),
            address: format!("{origin}{}", app.activation_path(&row.username, code)),
            app: format!("{origin}{}", app.path()),
            next_step: match app {
                App::Entry => "Simpan kartu ini. Jangan difoto atau dibagikan.",
                App::Desk => "Pilih kata sandi. Kartu jangan difoto atau dibagikan.",
            },
            sms: None,
        }
    }
}

/// The address without the path of an app.
pub(super) fn origin(url: &str) -> &str {
    url.trim_end_matches('/').trim_end_matches("/entri").trim_end_matches("/meja")
}

fn place(scope: Scope) -> String {
    match scope {
        Scope::Station(station) => format!("TPS {:03}, kode {station}", station.station_number()),
        Scope::Region(region) => format!("wilayah {region}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn card(role: Role, url: &str) -> Card {
        let scope = Scope::parse("3175091001087").expect("a scope");
        let row = AccountRow::new("a.1", role, scope);
        Card::of(&row, "ABCD-EFGH", url, &PlaceNames::new(), "saksi")
    }

    #[test]
    fn card_leads_to_the_app_of_its_role_with_the_code_in_the_fragment() {
        for url in ["https://petugas.contoh/", "https://petugas.contoh/entri/", "https://petugas.contoh/meja"]
        {
            for role in Role::ALL {
                let page = if role == Role::Officer { "entri/" } else { "meja/masuk" };
                let expected = format!("https://petugas.contoh/{page}#akun=a.1&kode=ABCD-EFGH");
                assert_eq!(card(role, url).address, expected);
            }
        }
        let officer = card(Role::Officer, "");
        assert_eq!((officer.role.as_str(), officer.place.as_str()), ("saksi", "TPS 087, kode 3175091001087"));
    }
}
