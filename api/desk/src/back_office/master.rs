//! Uploads of master data files: regions, stations, contests and accounts.
//!
//! A file is validated completely before any of it is submitted. Errors are reported with their line, and nothing
//! changes. A resubmitted upload gets the stored result, including the same activation codes.

use api_contract::client::{Call, ClientError};
use api_contract::credentials::code;
use api_contract::dto::contests::Contests;
use api_contract::dto::master::{AccountEntry, AccountsBody, Defined, RegionsBody};
use api_contract::dto::regions::RegionPage;
use api_contract::dto::status::Status;
use api_contract::dto::text::grouped;
use api_contract::routes::OfficerCall;
use api_loading::accounts::{AccountList, AccountRow};
use api_loading::contests::{check_numbers, kind_warning};
use api_loading::register::Register;
use api_loading::{Comparison, halves};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use table::Fault;
use tally::ids::hex;

use super::blocks::{Block, Field, Form, FormMethod, Kind, Row, Section, Table, columns};
use super::failure::Failure;
use super::file_post::FilePost;
use super::frame::{self, Frame, Notice};
use super::session::FormPost;
use super::uploads::{self, Upload};
use super::visitor::Visitor;
use super::{accounts, card_sheets, exports, places, sms_codes};

/// An uploaded account with its activation code and, if it has one, its SMS code.
struct NewCodes {
    account: AccountRow,
    activation: String,
    sms: Option<String>,
}

/// The result of an upload.
#[derive(Default)]
struct Outcome {
    defined: Defined,
    /// The codes of uploaded accounts.
    issued: Vec<NewCodes>,
    warnings: Vec<String>,
}

/// Maximum number of warnings on the page of results.
const WARNINGS_MAX: usize = 20;

const KINDS: [(&str, &str); 4] = [
    ("wilayah", "Wilayah: kolom kode, nama"),
    ("tps", "TPS: kolom kode, jenis, nama, dpt"),
    ("pemilihan", "Pemilihan: JSON seperti docs/contests"),
    ("akun", "Akun: kolom akun, peran, lingkup, nama, telepon (paling banyak 500)"),
];

pub(super) fn upload_section(key: uuid::Uuid) -> Section {
    let fields = vec![
        Field::choice("jenis", "Isi berkas", &KINDS, "wilayah"),
        Field::new("berkas", "Berkas CSV, XLSX, ODS, atau JSON, paling besar 4 MB", Kind::File),
    ];
    let form = Form::with_key(key, "/meja/unggah", "Unggah", fields);
    let form = Form { method: FormMethod::Multipart, inline: true, ..form };
    let text = "Untuk tabel dengan kode. Daftar TPS dengan nama kecamatan dan desa diunggah di Muat pemilihan. Sel kosong \
                tidak menghapus apa pun.";
    Section::new("Unggah berkas", vec![Block::text(text), Block::Form(form)])
}

/// `POST /meja/unggah`.
pub(super) async fn upload(post: FilePost) -> Result<Response, Failure> {
    let file = post.file("berkas").ok_or_else(|| Failure::bad_request("Pilih berkas lebih dahulu."))?;
    let posted = post.posted;
    let key = posted.key()?;
    match load(&posted, key, file).await {
        Ok(outcome) => Ok(result_page(&posted.visitor, key, &outcome)),
        Err(failure) if failure.is_outcome_unknown => Ok(retry_page(&posted.visitor, &failure, key)),
        Err(failure) => Err(failure),
    }
}

/// Loads a master data file through the API.
async fn load(posted: &FormPost, key: uuid::Uuid, file: Bytes) -> Result<Outcome, Failure> {
    let client = &posted.visitor.client;
    let (kind, slot) = (posted.text("jenis").to_owned(), exports::take_slot(&posted.visitor)?);
    let read = tokio::task::spawn_blocking(move || (uploads::read(&kind, file), slot)).await;
    let (upload, _slot) = read.map_err(|_| Failure::unreadable())?;
    let (mut issued, mut warnings) = (Vec::new(), Vec::new());
    let defined = match upload? {
        Upload::Register(register) => store(&posted.visitor, register).await?,
        Upload::Contests(contests) => return store_contests(&posted.visitor, key, &contests).await,
        Upload::Accounts(list) => {
            check_scopes(&posted.visitor, &list).await?;
            let secret = client.token().ok_or_else(Failure::signed_out)?;
            let mut accounts = Vec::with_capacity(list.rows.len());
            if list.rows.iter().any(|row| row.password.is_some()) {
                warnings.push("Kolom password tidak dibaca: setiap akun baru mendapat kode, lalu memilih sandinya sendiri.".to_owned());
            }
            for row in list.rows {
                let account = AccountEntry { password: None, ..row.entry() };
                // Derive the activation code from the request, so that a retry gets the same code. After a double
                // submit or a lost response, a random code would differ from the stored one.
                let code = code::derived(&secret, key.as_bytes(), &account.username);
                let digest = code::digest(&account.username, &code).ok_or_else(no_code)?;
                issued.push(NewCodes { account: row, activation: code, sms: None });
                accounts.push(AccountEntry { code_digest: Some(hex(&digest)), ..account });
            }
            client.define_accounts(key, &AccountsBody { accounts }).await?.value
        }
    };
    if !issued.is_empty() && !sms_codes::numbers(&posted.visitor).await?.is_empty() {
        for codes in issued.iter_mut().filter(|codes| !defined.kept.contains(&codes.account.username)) {
            codes.sms = sms_codes::of(
                &accounts::named(&posted.visitor, &codes.account.username).await?,
                &codes.activation,
            );
        }
    }
    Ok(Outcome { defined, issued, warnings })
}

/// Refuses accounts whose place does not exist, because their cards could not work.
async fn check_scopes(visitor: &Visitor, list: &AccountList) -> Result<(), Failure> {
    let mut faults = Vec::new();
    for (row, position) in list.positioned() {
        let scope = row.scope;
        if !places::exists(visitor, &scope.to_string()).await? {
            let cause = texts::text!(both:
                "tidak ada wilayah atau TPS {scope}; periksa kodenya, atau muat tempatnya dahulu",
                "there is no region or station {scope}; check the code, or load the place first"
            );
            faults.push(Fault::at(position, cause));
        }
    }
    if faults.is_empty() { Ok(()) } else { Err(uploads::failure(faults)) }
}

/// Stores contests after a dry run, because the API decides each of them separately.
async fn store_contests(
    Visitor { client, .. }: &Visitor,
    key: uuid::Uuid,
    body: &serde_json::Value,
) -> Result<Outcome, Failure> {
    let call = Call::of(OfficerCall::DefineContests, &[]).with_json(body)?;
    client.call::<Defined>(&call.into_dry_run(&[])?).await?;
    let contests = Contests::parse(body).map_err(|_| Failure::unreadable())?;
    let faults: Vec<Fault> =
        contests.iter().filter_map(|contest| check_numbers(contest).err().map(Fault::of_file)).collect();
    if !faults.is_empty() {
        return Err(uploads::failure(faults));
    }
    let warnings = contests.iter().filter_map(|contest| kind_warning(contest.id.as_str(), &contest.kind));
    let warnings = warnings.take(WARNINGS_MAX).map(|cause| format!("{}.", cause.indonesian)).collect();
    Ok(Outcome { defined: client.define_contests(key, body).await?.value, warnings, ..Outcome::default() })
}

/// Stores only the rows that differ from the cluster's master data, so a retry is safe even with new idempotency keys.
async fn store(visitor: &Visitor, register: Register) -> Result<Defined, Failure> {
    let client = &visitor.client;
    let index =
        client.read::<Status>("/api/v1/status?consistency=linearizable").await?.index.unwrap_or_default();
    let fetch = move |code| async move {
        let path = format!("/api/v1/regions/{code}?consistency=local&min_index={index}");
        match client.read::<RegionPage>(path).await {
            Err(ClientError::Refused(problem)) if problem.status == 404 => Ok(None),
            answer => answer.map(|page| Some(page.value)),
        }
    };
    let comparison = Comparison::of(register, fetch).await?;
    if !comparison.orphans.is_empty() {
        // All rows below a missing region have the same cause. Name only the first.
        let mut seen = std::collections::BTreeSet::new();
        let firsts = comparison.orphans.into_iter().filter(|(_, cause)| seen.insert(cause.english.clone()));
        let faults = firsts.map(|(position, cause)| Fault::at(position, cause));
        return Err(uploads::failure(faults));
    }
    send(visitor, &comparison, true).await?;
    send(visitor, &comparison, false).await?;
    Ok(comparison.counts)
}

async fn send(
    Visitor { client, .. }: &Visitor,
    comparison: &Comparison,
    dry_run: bool,
) -> Result<(), Failure> {
    let request = |body: &RegionsBody| {
        Call::of(OfficerCall::DefineRegions, &[]).with_json(body)?.with_key(uuid::Uuid::new_v4())
    };
    let mut waiting: Vec<RegionsBody> = comparison.bodies().collect();
    waiting.reverse();
    while let Some(body) = waiting.pop() {
        let mut call = request(&body)?;
        if dry_run {
            call = call
                .into_dry_run(comparison.parents_of(&body).as_ref().map(request).transpose()?.as_slice())?;
        }
        match client.call::<Defined>(&call).await {
            Err(ClientError::Refused(problem)) => {
                waiting.extend(halves(body, &problem).ok_or(ClientError::Refused(problem))?);
            }
            answer => drop(answer?),
        }
    }
    Ok(())
}

/// Shows the upload form again with the same idempotency key. The file may have been loaded already, and a retry gets
/// the same activation codes only if it uses the same key.
fn retry_page(visitor: &Visitor, failure: &Failure, key: uuid::Uuid) -> Response {
    let text = format!("{} Pilih lagi berkas yang sama.", failure.text());
    let mut frame = Frame::signed_in("Unggah berkas", visitor);
    frame.notice = Some(Notice::error(text));
    (failure.status, frame::page(frame, "Unggah berkas lagi", vec![upload_section(key)])).into_response()
}

fn no_code() -> Failure {
    Failure::internal("Simpul ini tidak dapat membuat kode sekarang. Coba simpul lain.")
}

fn result_page(
    visitor: &Visitor,
    key: uuid::Uuid,
    Outcome { defined, issued, warnings }: &Outcome,
) -> Response {
    let counts = [("Baru", defined.created), ("Berubah", defined.changed), ("Tetap", defined.unchanged)];
    let mut blocks = vec![Block::pairs(counts.map(|(name, count)| (name, grouped(count))))];
    blocks.extend(warnings.iter().map(|text| Block::warning(text.as_str())));
    let fresh = issued.iter().filter(|codes| !defined.kept.contains(&codes.account.username));
    let width = if issued.iter().any(|codes| codes.sms.is_some()) { 4 } else { 3 };
    let row = |NewCodes { account, activation, sms }: &NewCodes| {
        let scope = account.scope.to_string();
        let cells = [account.username.as_str(), &scope, activation, sms.as_deref().unwrap_or_default()];
        Row::new(cells.into_iter().take(width).map(Into::into).collect())
    };
    let rows: Vec<Row> = fresh.clone().map(row).collect();
    if !issued.is_empty() {
        let text = "Kode hanya ditampilkan sekali, di halaman ini. Unduh kartunya sekarang.";
        if !rows.is_empty() {
            blocks.extend([
                Block::warning(text),
                card_sheets::listed_form(key, fresh.map(|codes| &codes.account)),
            ]);
        }
        blocks.push(Block::Table(Table {
            caption: "Kode aktivasi".to_owned(),
            columns: columns(&["Akun", "Lingkup", "Kode", "Kode SMS"]).into_iter().take(width).collect(),
            rows,
            empty: "Semua akun itu sudah ada dan tetap memakai yang dimilikinya.".to_owned(),
        }));
    }
    blocks.push(Block::link("/meja/perawatan", "Kembali ke data"));
    Frame::signed_in("Berkas dimuat", visitor).page(vec![Section::new("", blocks)])
}
