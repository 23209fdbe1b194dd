//! One-time codes: generated here, stored in a file and printed on sheets.
//!
//! Invariant: a code is flushed to the file before the cluster receives its hash. A repeated import reuses the file's
//! codes, so it signs no officer out. Files with codes are readable by their owner only.

mod card;
mod places;
mod sheet;
mod sms_codes;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use api_contract::credentials::code;
use api_contract::loading::accounts::AccountRow;
use node_client::table_file::TableFile;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;
use table::{Column, Shape};
use tally::account::Scope;
use tally::ids::hex;
use tally::units;

use card::{Card, SmsSection};

pub use places::{PlaceNames, place_names};
pub use sms_codes::{SmsCodes, gateway_numbers, sms_code};

/// Name of the file with all codes.
const CODES_FILE: &str = "kode.csv";

/// The codes of a directory, by name of the account.
#[derive(Debug, Default)]
pub struct CodeStore {
    path: Option<PathBuf>,
    codes: BTreeMap<String, String>,
}

fn unwritable(path: &Path, error: &io::Error) -> Failure {
    let shown = path.display();
    Failure::failed(text!("{shown} tidak dapat ditulis: {error}", "{shown} cannot be written: {error}"))
}

impl CodeStore {
    /// Loads the codes of a directory, and creates the directory if it is missing.
    pub fn open(directory: &Path) -> Result<Self, Failure> {
        durable::create_directory(directory).map_err(|error| unwritable(directory, &error))?;
        let path = directory.join(CODES_FILE);
        let mut codes = BTreeMap::new();
        if path.exists() {
            let columns = ["username", "code"].map(|name| Column::required(&[name])).into();
            TableFile::open(&path)?.rows(&Shape { columns, skips_sums: false }, |row| {
                codes.insert(row.cell("username").to_owned(), row.cell("code").to_owned());
                Ok(())
            })?;
        }
        Ok(Self { path: Some(path), codes })
    }

    /// The digest that the cluster stores for an account's code. Generates a code if the account has none.
    pub fn digest_for(&mut self, username: &str) -> Result<String, Failure> {
        let no_code = || Failure::failed(text!("kode tidak dapat dibuat", "no code could be made"));
        let code = match self.codes.get(username) {
            Some(code) => code.clone(),
            None => code::new().map_err(|_| no_code())?,
        };
        let digest = code::digest(username, &code).ok_or_else(|| {
            Failure::usage(text!(
                "kode akun {username} di {CODES_FILE} tidak sah",
                "the code of account {username} in {CODES_FILE} is none"
            ))
        })?;
        self.codes.insert(username.to_owned(), code);
        Ok(hex(&digest))
    }

    /// Drops an account's code, so that a new one is generated.
    pub fn forget(&mut self, username: &str) {
        self.codes.remove(username);
    }

    /// The code of an account.
    pub fn code(&self, username: &str) -> Option<&str> {
        self.codes.get(username).map(String::as_str)
    }

    /// Forgets codes that the cluster did not take.
    pub fn withdraw(&mut self, usernames: &[String]) {
        for username in usernames {
            self.forget(username);
        }
    }

    /// Rewrites the file.
    pub fn save(&self) -> Result<(), Failure> {
        let Some(path) = &self.path else { return Ok(()) };
        let mut writer = csv::Writer::from_writer(Vec::new());
        let rows = self.codes.iter().map(|(username, code)| [username.as_str(), code.as_str()]);
        let written = writer
            .write_record(["username", "code"])
            .and_then(|()| rows.into_iter().try_for_each(|row| writer.write_record(row)));
        let bytes = written
            .map_err(io::Error::from)
            .and_then(|()| writer.into_inner().map_err(|error| io::Error::other(error.to_string())));
        bytes
            .and_then(|bytes| durable::write(path, &bytes, Access::Owner))
            .map_err(|error| unwritable(path, &error))
    }
}

/// Writes one sheet per district for the accounts that have a code. Returns the number of cards.
pub fn print(
    rows: &[AccountRow],
    issued: &CodeStore,
    directory: &Path,
    (url, names, sms): (&str, &PlaceNames, &SmsCodes),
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

/// The first six digits of a scope, which select the card's sheet.
fn district(scope: Scope) -> String {
    let text = scope.to_string();
    text.get(..6.min(text.len())).unwrap_or_default().to_owned()
}

/// The sheets of a directory, by name.
#[cfg(test)]
fn sheets(directory: &Path) -> Vec<PathBuf> {
    let entries =
        std::fs::read_dir(directory).map(|entries| entries.filter_map(Result::ok).map(|entry| entry.path()));
    let mut sheets: Vec<PathBuf> = entries
        .into_iter()
        .flatten()
        .filter(|path| path.extension().is_some_and(|kind| kind == "pdf"))
        .collect();
    sheets.sort();
    sheets
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use tally::account::Role;

    use super::*;

    fn row(username: &str, scope: &str) -> AccountRow {
        let scope = Scope::parse(scope).expect("a scope");
        AccountRow { username: username.to_owned(), password: None, role: Role::Officer, scope, active: None }
    }

    #[test]
    fn codes_persist_in_an_owner_only_file() {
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
        assert_eq!(
            print(
                &rows,
                &issued,
                directory.path(),
                ("https://petugas.contoh", &PlaceNames::new(), &SmsCodes::default())
            )
            .expect("prints"),
            3
        );
        let names: Vec<String> = sheets(directory.path())
            .iter()
            .filter_map(|path| Some(path.file_name()?.to_string_lossy().into_owned()))
            .collect();
        assert_eq!(names, ["kode-317509.pdf", "kode-327501.pdf"]);
    }
}
