//! `rakit accounts`: manages accounts and their sessions.
//!
//! Invariant: a one-time code is printed once, to the operator who requested it, and appears nowhere else.

use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::accounts::{
    AccountEntry, AccountPatch, Accounts, CodeIssued, NewAccountBody, SessionEntry, Sessions,
};
use clap::{Args, Subcommand};
use comfy_table::{ContentArrangement, Table, presets};
use http::Method;
use node_client::client::{CallError, Client};
use node_client::connection::Connection;
use node_client::operator::block_on;
use node_client::output::Output;
use node_import::codes::{gateway_numbers, sms_code};
use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use uuid::Uuid;

/// The command gives up when no node has answered for this long.
const PATIENCE: Duration = Duration::from_secs(30);
/// Number of entries per API page. `ROWS_MAX` limits the total over all pages.
const PAGE: usize = 1_000;
const ROWS_MAX: usize = 1_000_000;

const ROLES: &str = "What it may do: officer, reviewer, certifier, auditor, admin, super_admin, sms_gateway \
    | Yang boleh dilakukannya: officer, reviewer, certifier, auditor, admin, super_admin, sms_gateway";

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// List accounts
    /// | Mendaftar akun
    List {
        /// Only names with this prefix
        /// | Hanya nama yang berawalan ini
        #[arg(value_name = "PREFIX", default_value = "", hide_default_value = true)]
        prefix: String,
        /// Only this role
        /// | Hanya peran ini
        #[arg(long, value_name = "ROLE")]
        role: Option<String>,
        #[command(flatten)]
        connection: Connection,
    },
    /// Create an account and show its one-time code
    /// | Membuat akun dan menampilkan kode sekali pakainya
    Add {
        #[command(flatten)]
        one: OneAccount,
        #[arg(long, help = ROLES, value_name = "ROLE")]
        role: String,
        /// Scope: code of a region or a station; 0 is everywhere
        /// | Cakupan: kode wilayah atau TPS; 0 berarti di mana saja
        #[arg(long, value_name = "CODE")]
        scope: String,
    },
    /// Change an account's role or scope, or whether it may sign in
    /// | Mengubah peran atau cakupan akun, atau apakah ia boleh masuk
    Change {
        #[command(flatten)]
        one: OneAccount,
        #[arg(long, help = ROLES, value_name = "ROLE", required_unless_present_any = ["scope", "active"])]
        role: Option<String>,
        /// Scope: code of a region or a station; 0 is everywhere
        /// | Cakupan: kode wilayah atau TPS; 0 berarti di mana saja
        #[arg(long, value_name = "CODE")]
        scope: Option<String>,
        /// Whether it may sign in
        /// | Apakah ia boleh masuk
        #[arg(long, value_name = "true|false", hide_possible_values = true)]
        active: Option<bool>,
    },
    /// Give an account a new one-time code in place of its password and second factor, and sign it out
    /// | Memberi akun kode sekali pakai baru sebagai ganti kata sandi dan faktor kedua, dan mengeluarkannya
    Reset {
        #[command(flatten)]
        one: OneAccount,
        /// Do not ask for confirmation
        /// | Tidak meminta konfirmasi
        #[arg(long)]
        yes: bool,
    },
    /// List who is signed in
    /// | Mendaftar siapa yang sedang masuk
    Sessions(Connection),
    /// End all sessions of an account, on every node
    /// | Mengakhiri semua sesi sebuah akun di semua simpul
    SignOut(OneAccount),
}

/// The account to act on, and the connection flags. The flag `--username` is separate: it gives the account that the
/// command signs in with.
#[derive(Debug, Args)]
pub(super) struct OneAccount {
    /// Name of the account
    /// | Nama akun itu
    #[arg(value_name = "ACCOUNT", value_parser = parse_segment)]
    account: String,
    #[command(flatten)]
    connection: Connection,
}

impl OneAccount {
    fn client(&self) -> Result<Client, Failure> {
        self.connection.officer(PATIENCE)
    }

    /// Builds an API call to the account's URL path, with `below` appended to the path.
    fn call(&self, method: Method, below: &str) -> Call {
        Call::new(method, format!("/api/v1/accounts/{}{below}", self.account))
    }
}

/// Validates a URL path segment. Allows only the characters that occur in names, roles and codes: letters, digits, `.`,
/// `-` and `_`.
fn parse_segment(text: &str) -> Result<String, String> {
    let plain = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '.' | '-' | '_');
    let fits = !text.is_empty() && text.chars().all(plain);
    fits.then(|| text.to_owned()).ok_or_else(|| "a-z, 0-9, . - _".to_owned())
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::List { prefix, role, connection } => {
            let mut query = format!("/api/v1/accounts?limit={PAGE}");
            for (name, value) in [("q", Some(prefix)), ("role", role.as_ref())] {
                if let Some(value) = value.filter(|value| !value.is_empty()) {
                    let value = parse_segment(value).map_err(Failure::usage)?;
                    query.extend(["&", name, "=", &value]);
                }
            }
            let client = connection.officer(PATIENCE)?;
            let accounts = block_on(all_pages(&client, &query, |page: Accounts| (page.accounts, page.next)))?;
            output.answer(&json!({"accounts": accounts}), || {
                table(account_header(), accounts.iter().map(account_row))
            });
            Ok(())
        }
        Verb::Sessions(connection) => {
            let client = connection.officer(PATIENCE)?;
            let query = format!("/api/v1/accounts/sessions?limit={PAGE}");
            let sessions = block_on(all_pages(&client, &query, |page: Sessions| (page.sessions, page.next)))?;
            output.answer(&json!({"sessions": sessions}), || {
                table(session_header(), sessions.iter().map(session_row))
            });
            Ok(())
        }
        Verb::Add { one, role, scope } => {
            let (username, role, scope) = (one.account.clone(), role.clone(), scope.clone());
            let body = NewAccountBody { username, role, scope, ..NewAccountBody::default() };
            let client = one.client()?;
            let issued = async { Ok(client.post("/api/v1/accounts", &body, None).await?.value) };
            block_on(print_code(output, &client, issued))
        }
        Verb::Change { one, role, scope, active } => {
            let body = AccountPatch {
                role: role.clone(),
                scope: scope.clone(),
                active: *active,
                ..AccountPatch::default()
            };
            let client = one.client()?;
            let call = one.call(Method::PATCH, "").with_json(&body).map_err(CallError::from)?;
            let account: AccountEntry = block_on(change(&client, call))?;
            output.answer(&account, || table(account_header(), [account_row(&account)]));
            Ok(())
        }
        Verb::Reset { one, yes } => {
            let name = &one.account;
            output.confirm(
                *yes,
                &text!(
                    "{name} keluar dari semua perangkat, kata sandi dan faktor keduanya hilang. Lanjutkan?",
                    "{name} is signed out everywhere and loses password and second factor. Go on?"
                ),
            )?;
            let client = one.client()?;
            block_on(print_code(output, &client, change(&client, one.call(Method::POST, "/reset"))))
        }
        Verb::SignOut(one) => {
            let name = &one.account;
            let client = one.client()?;
            let call = one.call(Method::DELETE, "/sessions");
            let call = call.with_key(Uuid::new_v4()).map_err(CallError::from)?;
            block_on(async { Ok(client.call_without_result(&call).await?) })?;
            output.answer(&json!({"account": name, "sessions": 0}), || {
                text!("semua sesi {name} diakhiri", "all sessions of {name} have ended")
            });
            Ok(())
        }
    }
}

/// Makes a call that changes an account, under a new idempotency key.
async fn change<V: DeserializeOwned>(client: &Client, call: Call) -> Result<V, Failure> {
    let call = call.with_key(Uuid::new_v4()).map_err(CallError::from)?;
    Ok(client.call(&call).await?.value)
}

async fn all_pages<P: DeserializeOwned, T>(
    client: &Client,
    query: &str,
    open: impl Fn(P) -> (Vec<T>, Option<String>),
) -> Result<Vec<T>, Failure> {
    let (mut rows, mut path) = (Vec::new(), query.to_owned());
    loop {
        let (page, next) = open(client.get::<P>(&path).await?.value);
        rows.extend(page);
        let Some(next) = next.filter(|_| rows.len() < ROWS_MAX) else { return Ok(rows) };
        path = format!("{query}&next={next}");
    }
}

/// The codes to print: a new one-time code, and possibly an SMS code. An officer without a second factor gets the SMS
/// code if SMS is enabled.
#[derive(Serialize)]
struct NewCodes<'a> {
    #[serde(flatten)]
    issued: &'a CodeIssued,
    #[serde(skip_serializing_if = "Option::is_none")]
    sms_code: Option<&'a str>,
}

/// Runs the call that issues a code, and prints the code.
async fn print_code(
    output: &Output,
    client: &Client,
    call: impl Future<Output = Result<CodeIssued, Failure>>,
) -> Result<(), Failure> {
    // Fetch the SMS gateways' phone numbers first. If that call failed after the one-time code was issued, the code
    // would be lost.
    let numbers = gateway_numbers(client).await?.join(", ");
    let issued = &call.await?;
    let name = &issued.account.username;
    let Some(code) = &issued.code else {
        return Err(Failure::failed(text!(
            "{name} sudah diubah, tetapi jawaban dengan kodenya hilang di jalan; jalankan: rakit accounts reset {name}",
            "{name} is changed, but the answer with its code was lost on the way; run: rakit accounts reset {name}"
        )));
    };
    let sms_code = sms_code(&issued.account, code).filter(|_| !numbers.is_empty());
    output.answer(&NewCodes { issued, sms_code: sms_code.as_deref() }, || {
        let sms = sms_code.iter().map(|code| text!("kode SMS {code}, ke {numbers}", "SMS code {code}, to {numbers}"));
        let activation = text!(
            "{name}: kode aktivasi {code}\nKode ini hanya tampil sekali. Petugas TPS masuk dengannya di /entri/; peran lain di /meja/, sambil memilih kata sandi.",
            "{name}: one-time code {code}\nIt is shown only now. An officer signs in with it at /entri/; other roles at /meja/, where they choose a password."
        );
        [activation].into_iter().chain(sms).collect::<Vec<_>>().join("\n")
    });
    Ok(())
}

fn table(header: Vec<String>, rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let mut table = Table::new();
    table.load_preset(presets::UTF8_BORDERS_ONLY).set_content_arrangement(ContentArrangement::Dynamic);
    table.set_header(header).add_rows(rows);
    table.to_string()
}

fn account_header() -> Vec<String> {
    vec![
        text!("nama", "name"),
        text!("peran", "role"),
        text!("lingkup", "scope"),
        text!("boleh masuk", "may sign in"),
        text!("kata sandi", "password"),
        text!("kode", "code"),
        text!("faktor kedua", "second factor"),
    ]
}

fn account_row(account: &AccountEntry) -> Vec<String> {
    let whether = |is: bool| if is { text!("ya", "yes") } else { text!("tidak", "no") };
    let code = match account.code.as_str() {
        "none" => "-".to_owned(),
        "unused" => text!("belum dipakai", "unused"),
        "used" => text!("sudah dipakai", "used"),
        other => other.to_owned(),
    };
    let AccountEntry { username, role, scope, active, password, second_factor, .. } = account;
    vec![
        username.clone(),
        role.clone(),
        scope.clone(),
        whether(*active),
        whether(*password),
        code,
        whether(*second_factor),
    ]
}

fn session_header() -> Vec<String> {
    vec![
        text!("nama", "name"),
        text!("peran", "role"),
        text!("lingkup", "scope"),
        text!("dari", "from"),
        text!("masuk", "signed in"),
        text!("terakhir dipakai", "last used"),
    ]
}

fn session_row(session: &SessionEntry) -> Vec<String> {
    let SessionEntry { username, role, scope, address, opened_at, seen_at } = session;
    let address = address.clone().unwrap_or_else(|| "-".to_owned());
    vec![username.clone(), role.clone(), scope.clone(), address, opened_at.clone(), seen_at.clone()]
}
