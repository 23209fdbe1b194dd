//! One-time codes: generated here, stored in a file and printed on sheets.
//!
//! Invariant: a code is flushed to the file before the cluster receives its hash. A repeated import reuses the file's
//! codes, so it signs no officer out. Files with codes are readable by their owner only.

mod card;
mod guide;
mod issuer;
mod paper;
mod places;
mod sheet;
mod sms_codes;
mod store;

use std::collections::BTreeMap;
use std::path::Path;

use api_contract::dto::session::App;
use api_loading::accounts::AccountRow;
use indicatif::ProgressBar;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use tally::account::{Role, Scope};
use tally::units;

use self::store::unwritable;
use card::{Card, SmsSection};

pub use self::store::CodeStore;
pub use issuer::Issuer;
pub use places::{PlaceNames, place_names};
pub use sms_codes::{SmsCodes, gateway_numbers, sms_code};

const GUIDE_FILE: &str = "panduan-petugas.pdf";

/// What the cards show besides each account's name and code.
pub struct Imprint {
    /// The officers' address. It may end in the path of an app.
    pub url: String,
    pub names: PlaceNames,
    pub sms: SmsCodes,
    pub issuer: Issuer,
}

/// Writes one sheet per district for the accounts that have a code, and the guide if an officer is among them. Returns
/// the number of cards, which `progress` counts: a province takes over a minute.
pub fn print(
    rows: &[AccountRow],
    issued: &CodeStore,
    directory: &Path,
    imprint: &Imprint,
    progress: &ProgressBar,
) -> Result<u64, Failure> {
    let Imprint { url, names, sms, issuer: organiser } = imprint;
    let write = |name: &str, bytes: std::io::Result<Vec<u8>>| {
        let path = directory.join(name);
        bytes
            .and_then(|bytes| durable::write(&path, &bytes, Access::Owner))
            .map_err(|error| unwritable(&path, &error))
    };
    let mut districts: BTreeMap<String, Vec<Card>> = BTreeMap::new();
    for row in rows {
        let Some(code) = issued.code(&row.username) else { continue };
        let card = Card {
            sms: SmsSection::of(row, sms),
            ..Card::of(row, code, url, names, &organiser.page.officer_term)
        };
        districts.entry(district(row.scope)).or_default().push(card);
    }
    let printed = units::to_u64(districts.values().map(Vec::len).sum());
    progress.set_length(printed);
    for (district, cards) in districts {
        write(&format!("kode-{district}.pdf"), sheet::pdf(&cards, organiser))?;
        progress.inc(units::to_u64(cards.len()));
    }
    if rows.iter().any(|row| row.role == Role::Officer && issued.code(&row.username).is_some()) {
        write(GUIDE_FILE, guide::pdf(organiser, &format!("{}{}", card::origin(url), App::Entry.path())))?;
    }
    Ok(printed)
}

/// The first six digits of a scope: the district code. Cards with the same digits share a PDF file.
fn district(scope: Scope) -> String {
    scope.to_string().chars().take(6).collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use api_contract::dto::organiser::OrganiserPage;

    use super::store::CODES_FILE;
    use super::*;

    fn row(username: &str, scope: &str) -> AccountRow {
        let scope = Scope::parse(scope).expect("a scope");
        AccountRow { username: username.to_owned(), password: None, role: Role::Officer, scope, active: None }
    }

    #[test]
    fn one_time_codes_persist_in_owner_only_file() {
        let directory = tempfile::tempdir().expect("a directory");
        let mut issued = CodeStore::open(directory.path()).expect("opens");
        let digest = issued.digest_for("kpps-1").expect("a code");
        issued.digest_for("kpps-2").expect("a code");
        issued.withdraw(&["kpps-2".to_owned()]);
        issued.save().expect("saves");
        let mut again = CodeStore::open(directory.path()).expect("opens again");
        assert_eq!(again.digest_for("kpps-1").expect("the same"), digest);
        assert_eq!(again.code("kpps-2"), None);
        let mode = std::fs::metadata(directory.path().join(CODES_FILE)).expect("a file").permissions().mode();
        assert_eq!(mode & 0o077, 0);
    }

    #[test]
    fn print_writes_one_sheet_per_district_and_the_guide() {
        let directory = tempfile::tempdir().expect("a directory");
        let rows =
            [row("a", "3175091001087"), row("b", "3175091001088"), row("c", "3275011001001"), row("d", "32")];
        let mut issued = CodeStore::open(directory.path()).expect("opens");
        for row in rows.iter().take(3) {
            issued.digest_for(&row.username).expect("a code");
        }
        let (officer_term, helpdesk) = ("saksi".to_owned(), "posko".to_owned());
        let page = OrganiserPage { name: None, contact: None, officer_term, helpdesk, logo: None };
        let imprint = Imprint {
            url: "https://petugas.contoh".to_owned(),
            names: PlaceNames::new(),
            sms: SmsCodes::default(),
            issuer: Issuer { page, logo: None },
        };
        let progress = ProgressBar::hidden();
        assert_eq!(print(&rows, &issued, directory.path(), &imprint, &progress).expect("prints"), 3);
        assert_eq!((progress.position(), progress.length()), (3, Some(3)));
        let files = std::fs::read_dir(directory.path()).expect("a directory").flatten();
        let mut names: Vec<String> =
            files.map(|file| file.file_name().to_string_lossy().into_owned()).collect();
        names.retain(|name| Path::new(name).extension().is_some_and(|kind| kind == "pdf"));
        names.sort();
        assert_eq!(names, ["kode-317509.pdf", "kode-327501.pdf", GUIDE_FILE]);
    }
}
