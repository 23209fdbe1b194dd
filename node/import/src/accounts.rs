//! Loads accounts.
//!
//! Passwords are sent unhashed, over TLS, because only the node can check whether a password is unchanged. That check
//! makes a repeated import a no-op.

use std::collections::BTreeSet;

use api_contract::dto::accounts::Accounts;
use api_contract::dto::master::{AccountEntry, AccountsBody, Defined};
use api_contract::routes::OfficerCall;
use api_loading::Change;
use api_loading::accounts::{AccountList, AccountRow, is_account, shape};
use node_client::client::Client;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use tally::account::Role;

use super::codes::CodeStore;
use super::rejects::Rejects;
use super::writer::{Pass, Writer, request};

/// Maximum number of accounts with passwords in one request. For each, the node computes up to two hashes, which take
/// tens of milliseconds each.
const PASSWORDS_MAX: usize = 50;
/// One request holds at most this many accounts with one-time codes.
const CODES_MAX: usize = 5_000;

/// Reads all accounts in the file. If `codes` is false, every account needs a password.
pub fn read(file: &TableFile, codes: bool, rejects: &mut Rejects) -> Result<AccountList, Failure> {
    let mut list = AccountList::default();
    for row in file.table(&shape())?.keyed_by(is_account) {
        let row = row.map_err(|fault| file.failure(&fault))?;
        let added = if codes || row.check().is_err() || !row.verbatim("password").is_empty() {
            list.add(&row)
        } else {
            Err(row.fault(
                "username",
                text!(both:
                    "tidak punya kata sandi; isi kolom password, atau buat kode dengan --codes DIR",
                    "has no password; fill in the column password, or make codes with --codes DIR"
                ),
            ))
        };
        added.or_else(|fault| rejects.add(&row, &fault))?;
    }
    Ok(list)
}

/// Lists the changes of stored accounts, apart from their credentials. Returns the rows that can change the number of
/// super admins.
pub async fn compare<'l>(
    client: &Client,
    list: &'l AccountList,
    changes: &mut Vec<Change>,
) -> Result<Vec<&'l AccountRow>, Failure> {
    let mut super_admins = BTreeSet::new();
    each_stored(client, |stored| {
        if let Some(row) = list.get(&stored.username) {
            let (new, active) = (row.entry(), stored.active);
            let mut note = |column, values: [&str; 2]| Change::note(changes, &row.username, column, values);
            note("role", [&stored.role, &new.role]);
            note("scope", [&stored.scope, &new.scope]);
            note("active", [&active.to_string(), &new.active.unwrap_or(active).to_string()]);
            note("holder", [&stored.holder, new.holder.as_ref().unwrap_or(&stored.holder)]);
            note("phone", [&stored.phone, new.phone.as_ref().unwrap_or(&stored.phone)]);
            super_admins.extend((stored.role == Role::SuperAdmin.name()).then_some(&row.username));
        }
    })
    .await?;
    let matters = |row: &&AccountRow| row.role == Role::SuperAdmin || super_admins.contains(&row.username);
    Ok(list.rows.iter().filter(matters).collect())
}

/// Passes each account that the caller may see to `visit`.
pub async fn each_stored(
    client: &Client,
    mut visit: impl FnMut(api_contract::dto::accounts::AccountEntry),
) -> Result<(), Failure> {
    let mut next = Some(String::new());
    while let Some(after) = next {
        let path = format!("/api/v1/accounts?consistency=linearizable&limit=1000{after}");
        let page = client.get::<Accounts>(&path).await?.value;
        page.accounts.into_iter().for_each(&mut visit);
        next = page.next.map(|name| format!("&next={name}"));
    }
    Ok(())
}

/// Sends one request. A dry run decides it as if the rows in `earlier` were stored.
pub async fn send(
    writer: Writer<'_>,
    body: &AccountsBody,
    earlier: &[&AccountRow],
) -> Result<Defined, Failure> {
    let define =
        |accounts: Vec<AccountEntry>| request(OfficerCall::DefineAccounts, &AccountsBody { accounts });
    let mut accounts = body.accounts.clone();
    if writer.pass == Pass::Check {
        accounts = accounts.into_iter().map(without_password).collect();
    }
    let earlier: Vec<AccountEntry> = earlier.iter().map(|row| without_password(row.entry())).collect();
    let earlier = (!earlier.is_empty()).then(|| define(earlier)).transpose()?;
    writer.send(define(accounts)?, earlier.as_slice()).await.map_err(|error| writer.failure(error))
}

/// The same account with a placeholder for its credential. No refusal depends on a password, and hashing one is slow.
fn without_password(entry: AccountEntry) -> AccountEntry {
    AccountEntry { password: None, code_digest: Some("0".repeat(64)), ..entry }
}

/// Splits the rows into requests. A new account without a password gets a one-time code. With `reset`, an existing
/// account does too.
pub fn bodies<'r>(
    rows: impl IntoIterator<Item = &'r AccountRow>,
    reset: bool,
    issued: &mut CodeStore,
) -> Result<Vec<AccountsBody>, Failure> {
    let (mut with_passwords, mut with_codes) = (Vec::new(), Vec::new());
    for row in rows {
        if row.password.is_some() {
            with_passwords.push(row.entry());
            continue;
        }
        if reset {
            // Generate a new one-time code, because resending the stored code would not reset the account.
            issued.forget(&row.username);
        }
        let code_digest = Some(issued.digest_for(&row.username)?);
        with_codes.push(AccountEntry { code_digest, reset: Some(reset), ..row.entry() });
    }
    let cut = |entries: Vec<AccountEntry>, most: usize| -> Vec<AccountsBody> {
        entries.chunks(most).map(|chunk| AccountsBody { accounts: chunk.to_vec() }).collect()
    };
    let mut bodies = cut(with_passwords, PASSWORDS_MAX);
    bodies.extend(cut(with_codes, CODES_MAX));
    Ok(bodies)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses `rows` as CSV. Returns the accounts, or the message of the first rejected row.
    fn read_text(rows: &str, codes: bool) -> Result<Vec<AccountRow>, String> {
        let file = TableFile::embedded("akun", format!("username,password,role,scope\n{rows}\n").as_bytes())
            .unwrap();
        let mut rejects = Rejects::new("akun".as_ref(), None, true).unwrap();
        let list = read(&file, codes, &mut rejects).unwrap();
        rejects.finish().unwrap().0.first().map_or(Ok(list.rows), |reject| Err(reject.message.clone()))
    }

    #[test]
    fn account_row_keeps_its_password_verbatim() {
        let rows = read_text("kpps.1, rahasia sekali,Petugas KPPS,11.01.01.2001.001", false).expect("valid");
        let bodies = bodies(&rows, false, &mut CodeStore::default()).expect("all with passwords");
        let entry = &bodies[0].accounts[0];
        assert_eq!((entry.role.as_str(), entry.scope.as_str()), ("officer", "1101012001001"));
        assert_eq!(entry.password.as_deref(), Some(" rahasia sekali"));
    }

    #[test]
    fn row_without_password_gets_a_one_time_code() {
        let rows = read_text("kpps.1,,officer,1101012001001", true).expect("valid");
        assert!(read_text("kpps.1,,officer,11", false).unwrap_err().contains("--codes"));
        let mut issued = CodeStore::default();
        let first = bodies(&rows, false, &mut issued).expect("a code");
        let digest = first[0].accounts[0].code_digest.clone().expect("a digest");
        let code = issued.code("kpps.1").expect("kept");
        let worked_out = api_contract::credentials::code::digest("kpps.1", code).expect("a code");
        assert_eq!(digest, tally::ids::hex(&worked_out));
        // A second run with the same codes builds the same requests.
        assert_eq!(bodies(&rows, false, &mut issued).expect("the same"), first);
    }

    #[test]
    fn error_for_invalid_account_row_names_line_and_column() {
        for (row, column) in [
            ("KPPS,x,officer,11", "username"),
            ("kpps,x,boss,11", "role"),
            ("kpps,x,officer,111", "scope"),
            ("baik,x,admin,11", "username"),
        ] {
            let message = read_text(&format!("baik,x,officer,11\n{row}"), false).expect_err("refused");
            assert!(message.starts_with(&format!("line 3: column {column}")), "{message}");
        }
    }
}
