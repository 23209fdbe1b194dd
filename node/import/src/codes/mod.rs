//! One-time codes: generated here, stored in a file and printed on sheets.
//!
//! Invariant: a code is flushed to the file before the cluster receives its hash. A repeated import reuses the file's
//! codes, so it signs no officer out. Files with codes are readable by their owner only.

mod card;
mod places;
mod sheet;
mod sms_codes;
mod store;

use std::collections::BTreeMap;
use std::path::Path;

use api_contract::loading::accounts::AccountRow;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use tally::account::Scope;
use tally::units;

use self::store::unwritable;
use card::{Card, SmsSection};

pub use self::store::CodeStore;
pub use places::{PlaceNames, place_names};
pub use sms_codes::{SmsCodes, gateway_numbers, sms_code};

/// Writes one sheet per district for the accounts that have a code. Returns the number of cards.
pub fn print(
    rows: &[AccountRow],
    issued: &CodeStore,
    directory: &Path,
    url: &str,
    names: &PlaceNames,
    sms: &SmsCodes,
) -> Result<u64, Failure> {
    let mut districts: BTreeMap<String, Vec<Card>> = BTreeMap::new();
    for row in rows {
        let Some(code) = issued.code(&row.username) else { continue };
        let card = Card { sms: SmsSection::of(row, sms), ..Card::of(row, code, url, names) };
        districts.entry(district(row.scope)).or_default().push(card);
    }
    let mut printed = 0_u64;
    for (district, cards) in districts {
        let path = directory.join(format!("kode-{district}.pdf"));
        let bytes = sheet::pdf(&cards).map_err(|error| unwritable(&path, &error))?;
        durable::write(&path, &bytes, Access::Owner).map_err(|error| unwritable(&path, &error))?;
        printed += units::to_u64(cards.len());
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

    use tally::account::Role;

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
    fn print_writes_one_sheet_per_district() {
        let directory = tempfile::tempdir().expect("a directory");
        let rows =
            [row("a", "3175091001087"), row("b", "3175091001088"), row("c", "3275011001001"), row("d", "32")];
        let mut issued = CodeStore::open(directory.path()).expect("opens");
        for row in rows.iter().take(3) {
            issued.digest_for(&row.username).expect("a code");
        }
        let (url, names, sms) = ("https://petugas.contoh", PlaceNames::new(), SmsCodes::default());
        assert_eq!(print(&rows, &issued, directory.path(), url, &names, &sms).expect("prints"), 3);
        let files = std::fs::read_dir(directory.path()).expect("a directory").flatten();
        let mut names: Vec<String> =
            files.map(|file| file.file_name().to_string_lossy().into_owned()).collect();
        names.retain(|name| Path::new(name).extension().is_some_and(|kind| kind == "pdf"));
        names.sort();
        assert_eq!(names, ["kode-317509.pdf", "kode-327501.pdf"]);
    }
}
