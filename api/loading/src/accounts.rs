//! The table of accounts.

use std::collections::BTreeMap;

use api_contract::dto::master::AccountEntry;
use api_contract::limits::PASSWORD_BYTES_MAX;
use api_contract::words;
use table::{Column, Fault, Position, Row, Shape};
use tally::account::{Role, Scope, username_allowed};
use tally::contact::{ContactChange, HOLDER_BYTES_MAX};
use texts::text;

/// The columns of an imported table of accounts. Their Indonesian names match the account list in the back office. The
/// `Kata sandi` (password) column of that list is ignored, because it only shows whether a password is set.
pub fn shape() -> Shape {
    let columns = vec![
        Column::required(&["username", "akun", "nama_akun"]),
        Column::optional(&["password"]),
        Column::required(&["role", "peran"]),
        Column::required(&["scope", "lingkup"]),
        Column::optional(&["active", "aktif"]),
        Column::optional(&["holder", "nama", "nama_lengkap", "nama_petugas"]),
        Column::optional(&[
            "phone",
            "telepon",
            "nomor_telepon",
            "no_telepon",
            "no_telp",
            "hp",
            "nomor_hp",
            "no_hp",
        ]),
    ];
    Shape { columns, skips_sums: false }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AccountRow {
    pub username: String,
    /// The password, spaces included. An account without a password gets a one-time code.
    pub password: Option<String>,
    pub role: Role,
    pub scope: Scope,
    /// Whether the account may sign in; `None` keeps the stored setting.
    pub active: Option<bool>,
    /// An empty cell keeps the stored value.
    pub contact: ContactChange,
}

impl AccountRow {
    /// An account that gets a one-time code. If it exists, it keeps its contact, and whether it may sign in.
    pub fn new(username: &str, role: Role, scope: Scope) -> Self {
        Self {
            username: username.to_owned(),
            password: None,
            role,
            scope,
            active: None,
            contact: ContactChange::KEEP,
        }
    }

    /// The account's definition, without a one-time code.
    pub fn entry(&self) -> AccountEntry {
        AccountEntry {
            username: self.username.clone(),
            password: self.password.clone(),
            password_hash: None,
            code_digest: None,
            reset: None,
            role: self.role.name().to_owned(),
            scope: self.scope.to_string(),
            active: self.active,
            holder: self.contact.holder.clone(),
            phone: self.contact.phone.clone(),
        }
    }
}

/// The accounts read from a file, without duplicates.
#[derive(Debug, Default)]
pub struct AccountList {
    /// In the order of the file.
    pub rows: Vec<AccountRow>,
    /// For each username, its position in `rows` and in the file.
    positions: BTreeMap<Box<str>, (usize, Position)>,
}

impl AccountList {
    /// A list of accounts that come from no file. Their names must differ.
    pub fn of(rows: Vec<AccountRow>) -> Self {
        let names = rows.iter().map(|row| row.username.as_str().into());
        let positions = names.zip((0..).map(|position| (position, Position::default()))).collect();
        Self { rows, positions }
    }

    pub fn add(&mut self, row: &Row) -> Result<(), Fault> {
        let account = parse(row)?;
        match self.positions.get(account.username.as_str()) {
            Some((position, _)) if self.rows.get(*position) == Some(&account) => {}
            Some((_, line)) => return Err(super::repeated(row, *line)),
            None => {
                self.positions.insert(account.username.as_str().into(), (self.rows.len(), row.position()));
                self.rows.push(account);
            }
        }
        Ok(())
    }

    pub fn get(&self, username: &str) -> Option<&AccountRow> {
        self.rows.get(self.positions.get(username)?.0)
    }

    /// Each account, with its position in the file.
    pub fn positioned(&self) -> impl Iterator<Item = (&AccountRow, Position)> {
        self.rows.iter().filter_map(|row| Some((row, self.positions.get(row.username.as_str())?.1)))
    }
}

/// Whether a line is an account, and not the header of another table. A username may be any word, so it proves nothing.
pub fn is_account(row: &Row) -> bool {
    let scope = row.cell("scope");
    scope.is_empty() || scope.contains(char::is_numeric) || role(row).is_some()
}

fn role(row: &Row) -> Option<Role> {
    let name = table::normalised(row.cell("role"));
    let is_named = |role: &Role| [role.name(), words::role(*role)].map(table::normalised).contains(&name);
    let is_officer = ["petugas", "kpps"].contains(&name.as_str());
    Role::ALL.into_iter().find(is_named).or(is_officer.then_some(Role::Officer))
}

fn parse(row: &Row) -> Result<AccountRow, Fault> {
    row.check()?;
    let username = table::cell::unescaped(row.cell("username")).into_owned();
    if !username_allowed(&username) {
        return Err(row.fault(
            "username",
            text!(both:
                "harus 1 sampai 64 dari a-z kecil, 0-9, titik, - dan _",
                "must be 1 to 64 of lower-case a-z, 0-9, dot, - and _"
            ),
        ));
    }
    let password = Some(row.verbatim("password").into_owned()).filter(|password| !password.is_empty());
    if password
        .as_ref()
        .is_some_and(|text| text.len() > PASSWORD_BYTES_MAX || text.contains(char::REPLACEMENT_CHARACTER))
    {
        // The error must not quote the cell, which holds a password.
        return Err(Fault::of_line(
            row.line(),
            text!(both:
                "kata sandi lebih dari 1.024 bita atau berisi karakter rusak",
                "the password is longer than 1,024 bytes or has a broken character"
            ),
        ));
    }
    let role = role(row).ok_or_else(|| {
        let known = Role::ALL.map(Role::name).join(", ");
        row.fault("role", text!(both: "harus salah satu dari {known}", "must be one of {known}"))
    })?;
    let scope = Scope::parse(&row.code("scope")?).ok_or_else(|| {
        row.fault(
            "scope",
            text!(both:
                "harus 0, atau kode wilayah atau TPS dengan 2, 4, 6, 10, atau 13 angka",
                "must be 0, or the code of a region or station with 2, 4, 6, 10 or 13 digits"
            ),
        )
    })?;
    let active = match table::normalised(row.cell("active")).as_str() {
        "" => None,
        "ya" | "yes" | "true" | "benar" | "1" => Some(true),
        "tidak" | "no" | "false" | "salah" | "0" => Some(false),
        _ => {
            return Err(
                row.fault("active", text!(both: "harus ya, tidak, atau kosong", "must be yes, no or empty"))
            );
        }
    };
    Ok(AccountRow { username, password, role, scope, active, contact: contact(row)? })
}

fn contact(row: &Row) -> Result<ContactChange, Fault> {
    let filled = |column: &'static str| Some(row.cell(column)).filter(|text| !table::cell::is_unknown(text));
    let holder = filled("holder").map(|_| row.name("holder", HOLDER_BYTES_MAX)).transpose()?;
    let phone = filled("phone").map(|text| {
        api_contract::phone::parse(text).ok_or_else(|| {
            row.fault(
                "phone",
                text!(both:
                    "harus satu nomor telepon, seperti 0812 3456 7890; simpan kolom ini sebagai teks",
                    "must be one phone number, such as 0812 3456 7890; save this column as text"
                ),
            )
        })
    });
    Ok(ContactChange { holder, phone: phone.transpose()?.filter(|number| !number.is_empty()) })
}
