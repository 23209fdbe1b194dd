//! The file of one-time codes.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use api_contract::credentials::code;
use node_client::table_file::TableFile;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;
use table::{Column, Shape};
use tally::ids::hex;

pub(super) const CODES_FILE: &str = "kode.csv";

/// The one-time codes in a directory's `kode.csv`, by username.
#[derive(Debug, Default)]
pub struct CodeStore {
    path: Option<PathBuf>,
    codes: BTreeMap<String, String>,
}

pub(super) fn unwritable(path: &Path, error: &io::Error) -> Failure {
    let shown = path.display();
    Failure::failed(text!("{shown} tidak dapat ditulis: {error}", "{shown} cannot be written: {error}"))
}

impl CodeStore {
    /// Codes that are kept in no file.
    pub const fn of(codes: BTreeMap<String, String>) -> Self {
        Self { path: None, codes }
    }

    /// Loads the one-time codes stored in `directory`. Creates the directory if it is missing.
    pub fn open(directory: &Path) -> Result<Self, Failure> {
        durable::create_directory(directory).map_err(|error| unwritable(directory, &error))?;
        Ok(Self { path: Some(directory.join(CODES_FILE)), ..Self::read(directory)? })
    }

    /// Loads the one-time codes stored in `directory`, for a dry run: [`Self::save`] writes nothing.
    pub fn read(directory: &Path) -> Result<Self, Failure> {
        let path = directory.join(CODES_FILE);
        let mut codes = BTreeMap::new();
        if path.exists() {
            let columns = ["username", "code"].map(|name| Column::required(&[name])).into();
            TableFile::open(&path)?.rows(&Shape { columns, skips_sums: false }, |row| {
                codes.insert(row.cell("username").to_owned(), row.cell("code").to_owned());
                Ok(())
            })?;
        }
        Ok(Self { path: None, codes })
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

    pub fn code(&self, username: &str) -> Option<&str> {
        self.codes.get(username).map(String::as_str)
    }

    /// Forgets the codes of these users. Call it for codes that the cluster did not store.
    pub fn withdraw(&mut self, usernames: &[String]) {
        for username in usernames {
            self.forget(username);
        }
    }

    pub fn save(&self) -> Result<(), Failure> {
        let Some(path) = &self.path else { return Ok(()) };
        let write = || {
            let mut writer = csv::Writer::from_writer(Vec::new());
            writer.write_record(["username", "code"])?;
            self.codes.iter().try_for_each(|(username, code)| writer.write_record([username, code]))?;
            let bytes = writer.into_inner().map_err(csv::IntoInnerError::into_error)?;
            durable::write(path, &bytes, Access::Owner)
        };
        write().map_err(|error| unwritable(path, &error))
    }
}
