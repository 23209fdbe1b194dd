//! Back office pages for accounts and sessions: create, change, issue an activation code, end sessions.
//!
//! An activation code is shown once, in the response to the change. It never appears in a URL or list.

use api_contract::client::Call;
use api_contract::dto::accounts::{
    AccountEntry, AccountPatch, Accounts, CodeIssued, NewAccountBody, SessionEntry, Sessions,
};
use api_contract::words::role_words;
use api_site::export::Value;
use api_site::web::when;
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::Method;

use super::address::{self, escaped, parameter};
use super::blocks::{Block, Field, Form, Kind, Link, Row, Section, Table, columns};
use super::frame::{self, Failure, Frame};
use super::session::{FormPost, Visitor};
use super::{files, sms_codes};

/// Accounts, or sessions, on one page.
const PAGE: usize = 100;

/// Assignable roles and their labels.
const ROLES: [(&str, &str); 7] = [
    ("officer", "petugas KPPS"),
    ("reviewer", "pemeriksa"),
    ("certifier", "pengesah"),
    ("auditor", "pengawas (Bawaslu, saksi)"),
    ("admin", "admin"),
    ("super_admin", "super admin"),
    ("sms_gateway", "gerbang SMS"),
];

fn path(visitor: &Visitor, limit: usize, next: Option<&str>) -> String {
    let query = [
        parameter("q", visitor.query_value("nama")),
        parameter("role", visitor.query_value("peran")),
        parameter("next", next.unwrap_or_default()),
    ];
    format!("/api/v1/accounts?limit={limit}{}", query.concat())
}

/// `GET /meja/akun`.
pub(super) async fn list(visitor: Visitor) -> Result<Response, Failure> {
    if let Some(file) = files::requested_format(&visitor).await? {
        let entries =
            files::read_all::<Accounts>(&visitor, |limit, next| path(&visitor, limit, next)).await?;
        return file.of(&table(&entries.rows), "akun", (entries.index, entries.cut)).await;
    }
    let next = Some(visitor.query_value("lanjut")).filter(|next| !next.is_empty());
    let answer = visitor.client.read::<Accounts>(path(&visitor, PAGE, next)).await?;
    let mut roles = vec![("", "Semua peran")];
    roles.extend(ROLES);
    let fields = vec![
        Field::new("nama", "Awal nama", Kind::Text).optional().holding(visitor.query_value("nama")),
        Field::choice("peran", "Peran", &roles, visitor.query_value("peran")),
    ];
    let mut blocks =
        vec![Block::Form(Form::query("/meja/akun", fields)), Block::Table(table(&answer.value.accounts))];
    if let Some(next) = &answer.value.next {
        blocks
            .push(Block::Links(vec![Link::new(address::with(&visitor, "lanjut", next), "Lanjutkan daftar")]));
    }
    blocks.push(files::links(&visitor));
    let mut sections = vec![Section::new("", blocks)];
    if visitor.is(&["super_admin", "admin"]) {
        let fields = vec![
            Field::new("akun", "Nama akun baru", Kind::Text).with_hint("a-z, 0-9, titik, - dan _"),
            Field::choice("peran", "Peran", &ROLES, "officer"),
            Field::new("lingkup", "Lingkup", Kind::Text)
                .with_hint("kode wilayah atau TPS; 0 = seluruh negeri"),
        ];
        let text = "Akun baru mendapat kode aktivasi sekali pakai. Untuk banyak akun sekaligus dengan lembar kode \
                    siap cetak: perintah rakit import accounts.";
        let form = Form { inline: true, ..Form::posting("/meja/akun", "Buat akun", fields) };
        sections.push(Section::new("Buat akun", vec![Block::Text(text.to_owned()), Block::Form(form)]));
    }
    let frame = Frame::inside("Akun", &visitor).of(answer.node, answer.index);
    Ok(frame::page(frame, "Akun", sections))
}

fn table(accounts: &[AccountEntry]) -> Table {
    let yes = |is: bool| Value::from(if is { "ya" } else { "tidak" });
    let rows = accounts.iter().map(|account| Row {
        cells: vec![
            account.username.as_str().into(),
            role_words(&account.role).into(),
            account.scope.as_str().into(),
            yes(account.active),
            code_words(&account.code).into(),
            yes(account.password),
            yes(account.second_factor),
        ],
        address: Some(format!("/meja/akun/{}", escaped(&account.username))),
        pick: None,
    });
    Table {
        caption: "Akun dalam lingkup Anda".to_owned(),
        columns: columns(&[
            "Akun",
            "Peran",
            "Lingkup",
            "Aktif",
            "Kode aktivasi",
            "Kata sandi",
            "Kode enam angka",
        ]),
        rows: rows.collect(),
        empty: "Tidak ada akun seperti itu di bagian ini.".to_owned(),
    }
}

fn code_words(code: &str) -> &'static str {
    match code {
        "unused" => "belum dipakai",
        "used" => "sudah dipakai",
        _ => "tidak ada",
    }
}

/// `POST /meja/akun`.
pub(super) async fn create(posted: FormPost) -> Result<Response, Failure> {
    let body = NewAccountBody {
        username: posted.text("akun").to_owned(),
        role: posted.text("peran").to_owned(),
        scope: posted.text("lingkup").to_owned(),
    };
    let call = Call::new(Method::POST, "/api/v1/accounts").with_json(&body)?.with_key(posted.key()?)?;
    issue(&posted.visitor, &call).await
}

/// Makes a call that issues an activation code, and shows the code.
async fn issue(visitor: &Visitor, call: &Call) -> Result<Response, Failure> {
    // A failure after the call would lose the code.
    let numbers = sms_codes::numbers(visitor).await?;
    let issued = visitor.client.call::<CodeIssued>(call).await?.value;
    let account = &issued.account;
    let mut blocks = match &issued.code {
        Some(code) => vec![
            Block::Text("Kode ini hanya ditampilkan sekali. Sampaikan langsung kepada pemiliknya.".to_owned()),
            Block::Secret(code.clone()),
        ],
        None => vec![Block::Warning(
            "Permintaan ini sudah dikerjakan tadi dan kodenya tidak ditampilkan lagi. Atur ulang akun untuk kode baru."
                .to_owned(),
        )],
    };
    if let Some(code) = issued.code.as_ref().and_then(|code| sms_codes::of(account, code))
        && !numbers.is_empty()
    {
        let text = format!("Kode SMS, untuk mengirim hasil tanpa internet ke {}:", numbers.join(" atau "));
        blocks.extend([Block::Text(text), Block::Secret(code)]);
    }
    blocks.push(Block::Links(vec![
        Link::new(format!("/meja/akun/{}", escaped(&account.username)), "Buka akun ini"),
        Link::new("/meja/akun", "Daftar akun"),
    ]));
    let heading = format!("Kode aktivasi untuk {}", account.username);
    Ok(frame::page(Frame::inside(&heading, visitor), &heading, vec![Section::new("", blocks)]))
}

pub(super) async fn named(visitor: &Visitor, name: &str) -> Result<AccountEntry, Failure> {
    let path = format!("/api/v1/accounts?q={}&limit=1", escaped(name));
    let entries = visitor.client.read::<Accounts>(path).await?.value.accounts;
    entries.into_iter().find(|account| account.username == name).ok_or_else(Failure::absent)
}

/// `GET /meja/akun/{name}`.
pub(super) async fn one(Path(name): Path<String>, visitor: Visitor) -> Result<Response, Failure> {
    let account = named(&visitor, &name).await?;
    let heading = format!("Akun {name}");
    let mut sections = vec![Section::new("", vec![Block::Table(table(std::slice::from_ref(&account)))])];
    if visitor.is(&["super_admin", "admin"]) {
        sections.extend(changes(&account));
    }
    Ok(frame::page(Frame::inside(&heading, &visitor), &heading, sections))
}

fn changes(account: &AccountEntry) -> Vec<Section> {
    const ACTIVE: [(&str, &str); 2] = [("true", "aktif"), ("false", "tidak aktif")];
    let address = format!("/meja/akun/{}", escaped(&account.username));
    let step_form = |what: &str, button: &str, fields: Vec<Field>, grave: bool| {
        let fields = fields.into_iter().chain([Field::hidden("langkah", what)]).collect();
        Block::Form(Form { inline: true, grave, ..Form::posting(address.clone(), button, fields) })
    };
    let active = if account.active { "true" } else { "false" };
    let fields = vec![
        Field::choice("peran", "Peran", &ROLES, &account.role),
        Field::new("lingkup", "Lingkup", Kind::Text).holding(&account.scope),
        Field::choice("aktif", "Keadaan", &ACTIVE, active),
        Field::hidden("peran-tampil", &account.role),
        Field::hidden("lingkup-tampil", &account.scope),
        Field::hidden("aktif-tampil", active),
    ];
    let text = |text: &str| Block::Text(text.to_owned());
    vec![
        Section::new("Ubah", vec![step_form("ubah", "Simpan", fields, false)]),
        Section::new(
            "Atur ulang",
            vec![
                text(
                    "Kata sandi, kode lama, dan semua sesi tidak berlaku lagi. Pemilik masuk dengan kode baru.",
                ),
                step_form("atur-ulang", "Beri kode baru", Vec::new(), true),
            ],
        ),
        Section::new(
            "Akhiri sesi",
            vec![
                text("Semua perangkat yang masuk dengan akun ini harus masuk lagi."),
                step_form("akhiri", "Akhiri semua sesi", Vec::new(), true),
            ],
        ),
    ]
}

/// `POST /meja/akun/{name}`.
pub(super) async fn change(Path(name): Path<String>, posted: FormPost) -> Result<Response, Failure> {
    let (client, key) = (&posted.visitor.client, posted.key()?);
    let api = format!("/api/v1/accounts/{}", escaped(&name));
    let message = match posted.text("langkah") {
        "ubah" => {
            // Send only the fields that the user changed: another admin may have disabled the account since the page
            // loaded.
            let changed = |name: &str, previous: &str| {
                let text = posted.text(name);
                (!text.is_empty() && text != posted.text(previous)).then(|| text.to_owned())
            };
            let body = AccountPatch {
                role: changed("peran", "peran-tampil"),
                scope: changed("lingkup", "lingkup-tampil"),
                active: changed("aktif", "aktif-tampil").map(|active| active == "true"),
            };
            if (&body.role, &body.scope, body.active) != (&None, &None, None) {
                let call = Call::new(Method::PATCH, api).with_json(&body)?.with_key(key)?;
                client.call::<AccountEntry>(&call).await?;
            }
            "akun-diubah"
        }
        "atur-ulang" => {
            let call = Call::new(Method::POST, format!("{api}/reset")).with_key(key)?;
            return issue(&posted.visitor, &call).await;
        }
        "akhiri" => {
            let call = Call::new(Method::DELETE, format!("{api}/sessions")).with_key(key)?;
            client.call_for_nothing(&call).await?;
            "sesi-diakhiri"
        }
        _ => return Err(Failure::unreadable()),
    };
    Ok(Redirect::to(&format!("/meja/akun/{}?pesan={message}", escaped(&name))).into_response())
}

/// `GET /meja/sesi`.
pub(super) async fn sessions(visitor: Visitor) -> Result<Response, Failure> {
    let path = |limit: usize, next: Option<&str>| {
        format!("/api/v1/accounts/sessions?limit={limit}{}", parameter("next", next.unwrap_or_default()))
    };
    if let Some(file) = files::requested_format(&visitor).await? {
        let entries = files::read_all::<Sessions>(&visitor, path).await?;
        return file.of(&session_table(&entries.rows), "pengguna-aktif", (entries.index, entries.cut)).await;
    }
    let next = Some(visitor.query_value("lanjut")).filter(|next| !next.is_empty());
    let answer = visitor.client.read::<Sessions>(path(PAGE, next)).await?;
    let mut blocks = vec![Block::Table(session_table(&answer.value.sessions))];
    if let Some(next) = &answer.value.next {
        blocks
            .push(Block::Links(vec![Link::new(address::with(&visitor, "lanjut", next), "Lanjutkan daftar")]));
    }
    blocks.push(files::links(&visitor));
    let frame = Frame::inside("Pengguna aktif", &visitor).of(answer.node, answer.index);
    Ok(frame::page(frame, "Pengguna aktif", vec![Section::new("", blocks)]))
}

fn session_table(sessions: &[SessionEntry]) -> Table {
    let rows = sessions.iter().map(|session| Row {
        cells: vec![
            session.username.as_str().into(),
            role_words(&session.role).into(),
            session.scope.as_str().into(),
            session.address.as_deref().map_or(Value::Unknown, Value::from),
            when(&session.opened_at, &session.scope).into(),
            when(&session.seen_at, &session.scope).into(),
        ],
        address: Some(format!("/meja/akun/{}", escaped(&session.username))),
        pick: None,
    });
    Table {
        caption: "Sesi yang berlaku sekarang".to_owned(),
        columns: columns(&["Akun", "Peran", "Lingkup", "Alamat", "Masuk", "Terakhir dipakai"]),
        rows: rows.collect(),
        empty: "Tidak ada sesi di bagian ini.".to_owned(),
    }
}
