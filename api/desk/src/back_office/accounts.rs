//! Back office pages for accounts and sessions: create, change, issue an activation code, end sessions.
//!
//! An activation code is shown once, in the response to the change. It never appears in a URL or list.

use api_contract::client::Call;
use api_contract::dto::accounts::{
    AccountEntry, AccountPatch, Accounts, NewAccountBody, SessionEntry, Sessions,
};
use api_site::export::Value;
use api_site::web::when;
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::Method;
use tally::account::Role;

use super::account_search::Filter;
use super::blocks::{Block, Field, Form, Kind, Row, Section, Table, columns};
use super::failure::Failure;
use super::frame::Frame;
use super::session::FormPost;
use super::urls::{self, escaped, parameter};
use super::visitor::Visitor;
use super::{card, exports, places};

const PAGE: usize = 100;

/// Assignable roles and their labels.
const ROLES: [(&str, &str); 7] = [
    ("officer", tally::organiser::OFFICER_TERM),
    ("reviewer", "pemeriksa"),
    ("certifier", "pengesah"),
    ("auditor", "pengawas (Bawaslu, saksi)"),
    ("admin", "admin"),
    ("super_admin", "super admin"),
    ("sms_gateway", "gerbang SMS"),
];

const INACTIVE: &str = "Akun ini tidak aktif, jadi kartunya tidak dapat dipakai. Aktifkan dahulu.";
const SCOPE_HINT: &str = "nama atau kode wilayah atau TPS; 0 = seluruh negeri";

/// [`ROLES`], with the organiser's word for its officers.
fn all_roles(visitor: &Visitor) -> [(&'static str, &str); 7] {
    ROLES.map(|(role, label)| (role, if role == "officer" { visitor.role_label(role) } else { label }))
}

/// The roles whose accounts the visitor may create and change.
fn manageable_roles(visitor: &Visitor) -> Vec<(&'static str, &str)> {
    let governs = |role: &str| {
        Role::parse(&visitor.account.role).zip(Role::parse(role)).is_some_and(|(own, role)| own.governs(role))
    };
    all_roles(visitor).into_iter().filter(|(role, _)| governs(role)).collect()
}

/// Replaces the scope codes in the third column by place names. Exported files keep the codes.
async fn with_names(visitor: &Visitor, mut table: Table) -> Block {
    for cell in table.rows.iter_mut().filter_map(|row| row.cells.get_mut(2)) {
        if let Value::Text(scope) = cell {
            *scope = places::scope_name(&visitor.client, scope).await;
        }
    }
    Block::Table(table)
}

/// `GET /meja/akun`.
pub(super) async fn list(visitor: Visitor) -> Result<Response, Failure> {
    let filter = Filter::read(&visitor).await?;
    if let Some(file) = exports::requested(&visitor).await? {
        let split = |page: Accounts| (page.accounts, page.next);
        let entries = exports::read_all(&visitor, |limit, next| filter.path(limit, next), split).await?;
        let mut table = table(&visitor, &entries.rows);
        let filters = [visitor.query_value("nama").trim(), visitor.role_label(visitor.query_value("peran"))];
        table.caption.extend(filters.iter().filter(|text| !text.is_empty()).flat_map(|text| [", ", text]));
        return file.write(&table, "akun", entries.index, entries.cut).await;
    }
    let cursor = filter.skip_empty_pages(&visitor, visitor.query_value("lanjut")).await?;
    let answer = visitor.client.read::<Accounts>(filter.path(PAGE, &cursor)).await?;
    let mut roles = vec![("", "Semua peran")];
    roles.extend(all_roles(&visitor));
    let fields = vec![
        visitor
            .query_field("nama", "Cari")
            .optional()
            .with_hint("nama akun, nama pemegang, kode TPS, atau nama desa"),
        Field::choice("peran", "Peran", &roles, visitor.query_value("peran")),
    ];
    let mut blocks = vec![Block::Form(Form::query("/meja/akun", fields))];
    blocks.extend(filter.choices());
    blocks.push(with_names(&visitor, table(&visitor, &answer.value.accounts)).await);
    blocks.extend(urls::next_page_link(&visitor, answer.value.next.as_deref()));
    blocks.push(exports::links(&visitor));
    let mut sections = vec![Section::new("", blocks)];
    if visitor.is(&["super_admin", "admin"]) {
        let fields = vec![
            Field::new("akun", "Nama akun baru", Kind::Text).with_hint("a-z, 0-9, titik, - dan _"),
            Field::choice("peran", "Peran", &manageable_roles(&visitor), "officer"),
            Field::new("lingkup", "Lingkup", Kind::Text).with_hint(SCOPE_HINT),
        ];
        let fields = fields.into_iter().chain(contact_fields("", "")).collect();
        let text = "Akun baru mendapat kartu siap cetak dengan kode aktivasi sekali pakai. Super admin membuat banyak \
                    akun sekaligus di halaman Data.";
        let form = Form { inline: true, ..Form::post("/meja/akun", "Buat akun", fields) };
        sections.push(Section::new("Buat akun", vec![Block::text(text), Block::Form(form)]));
    }
    Ok(Frame::signed_in("Akun", &visitor).read_at(answer.node, answer.index).page(sections))
}

fn contact_fields(holder: &str, phone: &str) -> [Field; 2] {
    let field = |name, label, value: &str| {
        Field::new(name, label, Kind::Text).optional().with_value(value).with_hint("tidak tampil untuk umum")
    };
    [field("pemegang", "Nama pemegang", holder), field("telepon", "Telepon", phone)]
}

fn table(visitor: &Visitor, accounts: &[AccountEntry]) -> Table {
    let yes = |is: bool| Value::from(if is { "ya" } else { "tidak" });
    let rows = accounts.iter().map(|account| Row {
        cells: vec![
            account.username.as_str().into(),
            visitor.role_label(&account.role).into(),
            account.scope.as_str().into(),
            yes(account.active),
            code_words(&account.code).into(),
            yes(account.password),
            yes(account.second_factor),
            account.holder.as_str().into(),
            account.phone.as_str().into(),
        ],
        address: Some(urls::account(&account.username)),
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
            "Kode autentikator",
            "Nama",
            "Telepon",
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
    if let Some(page) = choose_scope(&posted, &["akun", "peran", "pemegang", "telepon"]).await? {
        return Ok(page);
    }
    let filled = |name: &str| Some(posted.text(name).to_owned()).filter(|text| !text.is_empty());
    let body = NewAccountBody {
        username: posted.text("akun").to_owned(),
        role: posted.text("peran").to_owned(),
        scope: posted.text("lingkup").to_owned(),
        holder: filled("pemegang"),
        phone: filled("telepon"),
    };
    let call = Call::new(Method::POST, "/api/v1/accounts?same_code=true")
        .with_json(&body)?
        .with_key(posted.key()?)?;
    card::issue(&posted.visitor, &call).await
}

/// If the admin typed the scope as a place name, returns a page on which the admin picks one of the matching places.
/// `None` if the scope is the code of a region or station. Fails if no place has that code.
async fn choose_scope(posted: &FormPost, kept: &[&str]) -> Result<Option<Response>, Failure> {
    let (visitor, text) = (&posted.visitor, posted.text("lingkup"));
    if !text.contains(char::is_alphabetic) {
        if !text.is_empty() && text != posted.text("lingkup-tampil") && !places::exists(visitor, text).await?
        {
            return Err(Failure::bad_request(
                "Tidak ada wilayah atau TPS dengan kode itu. Periksa kodenya, atau ketik namanya.",
            ));
        }
        return Ok(None);
    }
    let mut found = places::search(visitor, text).await?;
    found.retain(|(code, _)| visitor.covers(code));
    if found.is_empty() {
        return Err(Failure::bad_request("Tidak ada wilayah atau TPS dengan nama itu dalam lingkup Anda."));
    }
    let mut fields: Vec<Field> = kept.iter().map(|name| Field::hidden(name, posted.text(name))).collect();
    fields.push(Field::new("lingkup", "Lingkup", Kind::Choice(found)));
    let form = Block::Form(Form::with_key(posted.key()?, visitor.here.clone(), "Lanjutkan", fields));
    Ok(Some(Frame::signed_in("Pilih lingkup akun", visitor).page(vec![Section::new("", vec![form])])))
}

pub(super) async fn named(visitor: &Visitor, name: &str) -> Result<AccountEntry, Failure> {
    let path = format!("/api/v1/accounts?q={}&limit=1", escaped(name));
    let entries = visitor.client.read::<Accounts>(path).await?.value.accounts;
    entries.into_iter().find(|account| account.username == name).ok_or_else(Failure::not_found)
}

/// `GET /meja/akun/{name}`.
pub(super) async fn one(Path(name): Path<String>, visitor: Visitor) -> Result<Response, Failure> {
    let account = named(&visitor, &name).await?;
    let mut sections = vec![Section::new(
        "",
        vec![with_names(&visitor, table(&visitor, std::slice::from_ref(&account))).await],
    )];
    let roles = manageable_roles(&visitor);
    if roles.iter().any(|(role, _)| *role == account.role) && visitor.covers(&account.scope) {
        sections.extend(changes(&account, &roles));
    }
    Ok(Frame::signed_in(&format!("Akun {name}"), &visitor).page(sections))
}

fn changes(account: &AccountEntry, roles: &[(&str, &str)]) -> Vec<Section> {
    const ACTIVE: [(&str, &str); 2] = [("true", "aktif"), ("false", "tidak aktif")];
    let address = urls::account(&account.username);
    let step_form = |what: &str, button: &str, fields: Vec<Field>, is_dangerous: bool| {
        let fields = fields.into_iter().chain([Field::hidden("langkah", what)]).collect();
        Block::Form(Form { inline: true, is_dangerous, ..Form::post(address.clone(), button, fields) })
    };
    let active = if account.active { "true" } else { "false" };
    let fields = vec![
        Field::choice("peran", "Peran", roles, &account.role),
        Field::new("lingkup", "Lingkup", Kind::Text).with_value(&account.scope).with_hint(SCOPE_HINT),
        Field::choice("aktif", "Status", &ACTIVE, active),
        Field::hidden("peran-tampil", &account.role),
        Field::hidden("lingkup-tampil", &account.scope),
        Field::hidden("aktif-tampil", active),
        Field::hidden("pemegang-tampil", &account.holder),
        Field::hidden("telepon-tampil", &account.phone),
    ];
    let fields = fields.into_iter().chain(contact_fields(&account.holder, &account.phone)).collect();
    let reset = if account.active {
        let text =
            "Kata sandi, kode lama, dan semua sesi tidak berlaku lagi. Pemilik masuk dengan kode baru.";
        vec![Block::text(text), step_form("atur-ulang", "Beri kode baru", Vec::new(), true)]
    } else {
        vec![Block::text(INACTIVE)]
    };
    let ended = if account.password {
        "Semua perangkat yang masuk dengan akun ini harus masuk lagi."
    } else {
        "Akun ini tidak punya kata sandi. Pemilik yang sudah memakai kartunya perlu kode baru untuk masuk lagi."
    };
    let end_sessions = vec![Block::text(ended), step_form("akhiri", "Akhiri semua sesi", Vec::new(), true)];
    vec![
        Section::new("Ubah", vec![step_form("ubah", "Simpan", fields, false)]),
        Section::new("Atur ulang", reset),
        Section::new("Akhiri sesi", end_sessions),
    ]
}

/// `POST /meja/akun/{name}`.
pub(super) async fn change(Path(name): Path<String>, posted: FormPost) -> Result<Response, Failure> {
    let (client, key) = (&posted.visitor.client, posted.key()?);
    let api = format!("/api/v1/accounts/{}", escaped(&name));
    let message = match posted.text("langkah") {
        "ubah" => {
            let kept = ["langkah", "peran", "aktif", "peran-tampil", "lingkup-tampil", "aktif-tampil"];
            let contact = ["pemegang", "telepon", "pemegang-tampil", "telepon-tampil"];
            if let Some(page) = choose_scope(&posted, &[&kept[..], &contact].concat()).await? {
                return Ok(page);
            }
            // Send only the fields that the user changed: another admin may have disabled the account since the page
            // loaded.
            let changed = |name: &str, previous: &str| {
                let text = posted.text(name);
                (text != posted.text(previous)).then(|| text.to_owned())
            };
            let filled = |name, previous| changed(name, previous).filter(|text| !text.is_empty());
            let body = AccountPatch {
                role: filled("peran", "peran-tampil"),
                scope: filled("lingkup", "lingkup-tampil"),
                active: filled("aktif", "aktif-tampil").map(|active| active == "true"),
                holder: changed("pemegang", "pemegang-tampil"),
                phone: changed("telepon", "telepon-tampil"),
            };
            if body != AccountPatch::default() {
                let call = Call::new(Method::PATCH, api).with_json(&body)?.with_key(key)?;
                client.call::<AccountEntry>(&call).await?;
            }
            "akun-diubah"
        }
        "atur-ulang" => {
            if !named(&posted.visitor, &name).await?.active {
                return Err(Failure::bad_request(INACTIVE));
            }
            let call = Call::new(Method::POST, format!("{api}/reset?same_code=true")).with_key(key)?;
            return card::issue(&posted.visitor, &call).await;
        }
        "akhiri" => {
            let call = Call::new(Method::DELETE, format!("{api}/sessions")).with_key(key)?;
            client.call_without_result(&call).await?;
            "sesi-diakhiri"
        }
        _ => return Err(Failure::unreadable()),
    };
    Ok(Redirect::to(&format!("{}?pesan={message}", urls::account(&name))).into_response())
}

/// `GET /meja/sesi`.
pub(super) async fn sessions(visitor: Visitor) -> Result<Response, Failure> {
    let path = |limit: usize, next: &str| {
        format!("/api/v1/accounts/sessions?limit={limit}{}", parameter("next", next))
    };
    if let Some(file) = exports::requested(&visitor).await? {
        let entries = exports::read_all(&visitor, path, |page: Sessions| (page.sessions, page.next)).await?;
        return file
            .write(&session_table(&visitor, &entries.rows), "pengguna-aktif", entries.index, entries.cut)
            .await;
    }
    let answer = visitor.client.read::<Sessions>(path(PAGE, visitor.query_value("lanjut"))).await?;
    let mut blocks = vec![with_names(&visitor, session_table(&visitor, &answer.value.sessions)).await];
    blocks.extend(urls::next_page_link(&visitor, answer.value.next.as_deref()));
    blocks.push(exports::links(&visitor));
    let frame = Frame::signed_in("Pengguna aktif", &visitor).read_at(answer.node, answer.index);
    Ok(frame.page(vec![Section::new("", blocks)]))
}

fn session_table(visitor: &Visitor, sessions: &[SessionEntry]) -> Table {
    let rows = sessions.iter().map(|session| Row {
        cells: vec![
            session.username.as_str().into(),
            visitor.role_label(&session.role).into(),
            session.scope.as_str().into(),
            session.address.as_deref().into(),
            when(&session.opened_at, &session.scope).into(),
            when(&session.seen_at, &session.scope).into(),
        ],
        address: Some(urls::account(&session.username)),
        pick: None,
    });
    Table {
        caption: "Sesi yang berlaku sekarang".to_owned(),
        columns: columns(&["Akun", "Peran", "Lingkup", "Alamat", "Masuk", "Terakhir dipakai"]),
        rows: rows.collect(),
        empty: "Tidak ada sesi di bagian ini.".to_owned(),
    }
}
