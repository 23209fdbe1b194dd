//! Loads a regional election from its two files, after a preview.
//!
//! Invariant: the preview's form carries the files, so the clerk stores exactly what was shown, at any node.

use api_contract::dto::text::grouped;
use api_loading::commands::{Difference, District, Election, Loaded, Preview};
use api_site::export::Value;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tally::units::to_u64;

use super::blocks::{Block, Field, Form, FormMethod, Kind, Link, Row, Section, Table, columns};
use super::commands::{self, worded};
use super::failure::Failure;
use super::file_post::FilePost;
use super::frame::Frame;
use super::session::FormPost;
use super::visitor::Visitor;

pub(super) const PATH: &str = "/meja/pemilihan";
const TITLE: &str = "Muat pemilihan";
/// The files' total size. As Base64 they still fit a request.
const FILES_BYTES_MAX: usize = 3_000_000;
const FILES: [&str; 4] = ["calon", "tps", "gubernur", "kolom"];

const DIFFERENCES: [(Difference, &str, &str); 6] = [
    (Difference::Refuse, "", "Jangan ubah"),
    (Difference::Correct, "koreksi", "Koreksi"),
    (Difference::VotesFollowName, "nama", "Koreksi: suara ikut nama"),
    (Difference::VotesFollowNumber, "nomor", "Koreksi: suara tetap pada nomor urut"),
    (Difference::MistypedDay, "hari", "Koreksi: harinya salah ketik"),
    (Difference::NewVote, "baru", "Pemungutan baru: tutup yang lama, mulai tanpa suara"),
];
const COVERAGES: [(&str, &str); 3] = [
    ("", "Menurut desanya"),
    ("lengkap", "Lengkap: desa tanpa TPS memang tidak punya"),
    ("sebagian", "Sebagian: daftar ini sampel"),
];
const READERS: [(&str, &str); 2] =
    [("", "Jangan ubah; pada pemasangan baru: umum"), ("ya", "Hanya meja petugas, sampai hitungan dibuka")];
const FORMS: [(&str, &str); 3] = [
    ("", "Jangan ubah; pada pemilihan baru: lengkap"),
    ("lengkap", "Lengkap: semua kotak C.Hasil"),
    ("ringkas", "Ringkas: suara, suara tidak sah, dan foto"),
];

/// `GET /meja/pemilihan`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    visitor.require_super_admin()?;
    Ok(Frame::signed_in(TITLE, &visitor).page(vec![files_section(|_| "")]))
}

fn files_section<'a>(typed: impl Fn(&str) -> &'a str) -> Section {
    let text = |name: &str, label: &str, kind| Field::new(name, label, kind).with_value(typed(name));
    let file = |name, label, hint| Field::new(name, label, Kind::File).with_hint(hint);
    let fields = vec![
        text("wilayah", "Wilayah", Kind::Text).with_hint("Nama atau kode provinsi, kabupaten, atau kota"),
        text("hari", "Hari pemungutan suara", Kind::Date)
            .with_hint("Formulir sebelum hari itu adalah latihan"),
        file("calon", "Berkas calon", "Kolom nomor urut, calon, wakil"),
        file("tps", "Berkas TPS", "Kolom kecamatan, desa, nomor TPS, DPT"),
        file("gubernur", "Berkas gubernur", "Hanya kalau TPS ini juga memilih gubernur").optional(),
        text("lembar", "Lembar", Kind::Text)
            .optional()
            .with_hint("Hanya kalau cukup satu lembar dari berkas TPS"),
        file("kolom", "Berkas kolom", "Hanya kalau pemeriksaan memintanya (TOML)").optional(),
    ];
    let form = Form { method: FormMethod::Multipart, ..Form::post(PATH, "Periksa berkas", fields) };
    let text = "Berkas boleh CSV, XLSX, atau ODS. Tidak ada yang disimpan sebelum Anda melihat hasil pemeriksaannya.";
    Section::new("", vec![Block::text(text), Block::Form(form)])
}

/// The file in a field of the first form, or in the hidden field of the preview's.
fn file(post: &FilePost, name: &str) -> Option<Vec<u8>> {
    let carried = || BASE64.decode(post.posted.text(name)).ok().filter(|bytes| !bytes.is_empty());
    post.file(name).map(Vec::from).or_else(carried)
}

fn election(post: &FilePost) -> Result<Election, Failure> {
    let text = |name| post.posted.text(name).to_owned();
    let [candidates, stations, governor, columns] = FILES.map(|name| file(post, name));
    let bytes = [&candidates, &stations, &governor, &columns].into_iter().flatten().map(Vec::len);
    if bytes.sum::<usize>() > FILES_BYTES_MAX {
        return Err(Failure::bad_request(
            "Semua berkas bersama paling besar 3 MB. Simpan daftar TPS sebagai XLSX.",
        ));
    }
    let (candidates, stations) =
        candidates.zip(stations).ok_or_else(|| Failure::bad_request("Pilih berkas calon dan berkas TPS."))?;
    let difference = DIFFERENCES.iter().find(|(_, name, _)| *name == text("beda"));
    Ok(Election {
        region: text("wilayah"),
        poll_day: text("hari"),
        candidates,
        governor,
        stations,
        sheet: Some(text("lembar")).filter(|sheet| !sheet.is_empty()),
        columns,
        is_whole: Some(text("cakupan")).filter(|name| !name.is_empty()).map(|name| name == "lengkap"),
        short_form: Some(text("formulir")).filter(|name| !name.is_empty()).map(|name| name == "ringkas"),
        is_private: !text("rahasia").is_empty(),
        difference: difference.map(|(difference, ..)| *difference).unwrap_or_default(),
        reason: text("alasan"),
    })
}

/// `POST /meja/pemilihan`: shows the preview, or stores what it showed.
pub(super) async fn send(post: FilePost) -> Result<Response, Failure> {
    let (posted, visitor) = (&post.posted, &post.posted.visitor);
    let again = |failure: Failure, sections: Vec<Section>| {
        let (status, faults) = (failure.status, Section::new("Belum disimpan", failure.blocks()));
        (status, Frame::signed_in(TITLE, visitor).page([faults].into_iter().chain(sections).collect()))
            .into_response()
    };
    let first_form = || vec![files_section(|name| posted.text(name))];
    let election = match election(&post) {
        Ok(election) => election,
        Err(failure) => return Ok(again(failure, first_form())),
    };
    let refusal = match posted.text("langkah") {
        "simpan" => match load(visitor, election.clone()).await {
            Ok(loaded) => return Ok(loaded_page(visitor, &loaded).await),
            Err(failure) => Some(failure),
        },
        _ => None,
    };
    let preview = match commands::run(visitor, move |commands, _| commands.preview(&election)).await {
        Ok(preview) => preview,
        Err(failure) => return Ok(again(failure, first_form())),
    };
    let mut sections = preview_sections(&preview);
    sections.push(confirmation(posted, |name| file(&post, name)));
    Ok(match refusal {
        Some(failure) => again(failure, sections),
        None => Frame::signed_in("Periksa sebelum menyimpan", visitor).page(sections),
    })
}

async fn load(visitor: &Visitor, election: Election) -> Result<Loaded, Failure> {
    if election.reason.is_empty() && ![Difference::Refuse, Difference::NewVote].contains(&election.difference)
    {
        return Err(Failure::bad_request("Tulis alasan koreksinya."));
    }
    commands::run(visitor, move |commands, session| commands.load(session, &election)).await
}

fn preview_sections(Preview { ballots, districts, lines, warnings }: &Preview) -> Vec<Section> {
    let ballot = |(name, pairs): &(String, Vec<(u32, String)>)| {
        let rows = pairs
            .iter()
            .map(|(number, name)| Row::new(vec![number.to_string().into(), name.as_str().into()]));
        let columns = columns(&["Nomor urut", "Pasangan calon"]);
        Block::Table(Table { caption: name.clone(), columns, rows: rows.collect(), ..Table::default() })
    };
    let counts = |one: &District| [to_u64(one.villages), to_u64(one.stations), one.voters];
    let row = |name: &str, counts: [u64; 3]| {
        let counts = counts.map(|count| Value::from((count > 0).then_some(count)));
        Row::new([name.into()].into_iter().chain(counts).collect())
    };
    let sums = [0, 1, 2].map(|column| districts.iter().map(|one| counts(one)[column]).sum());
    let table = Table {
        caption: "Cocokkan jumlah ini dengan keputusan tentang DPT".to_owned(),
        columns: columns(&["Kecamatan", "#Desa", "#TPS", "#Pemilih"]),
        rows: districts.iter().map(|one| row(&one.name, counts(one))).chain([row("Jumlah", sums)]).collect(),
        ..Table::default()
    };
    let warnings = warnings.iter().map(|text| Block::Warning(worded(text)));
    vec![
        Section::new("Surat suara", ballots.iter().map(ballot).collect()),
        Section::new("TPS", vec![Block::Table(table)]),
        Section::new(
            "Cara berkas dibaca",
            warnings.chain(lines.iter().map(|line| Block::Text(worded(line)))).collect(),
        ),
    ]
}

fn confirmation(posted: &FormPost, file: impl Fn(&str) -> Option<Vec<u8>>) -> Section {
    let mut fields = vec![Field::hidden("langkah", "simpan")];
    fields.extend(["wilayah", "hari", "lembar"].map(|name| Field::hidden(name, posted.text(name))));
    fields.extend(FILES.iter().filter_map(|name| Some(Field::hidden(name, BASE64.encode(file(name)?)))));
    let differences = DIFFERENCES.map(|(_, name, label)| (name, label));
    fields.extend([
        Field::choice("cakupan", "Cakupan daftar TPS", &COVERAGES, posted.text("cakupan")),
        Field::choice("formulir", "Formulir yang diisi petugas", &FORMS, posted.text("formulir")),
        Field::choice("rahasia", "Yang boleh melihat hasil", &READERS, posted.text("rahasia")),
        Field::choice("beda", "Kalau berbeda dari yang sudah dimuat", &differences, posted.text("beda")),
        Field::new("alasan", "Alasan koreksi", Kind::Text)
            .optional()
            .with_value(posted.text("alasan"))
            .with_hint("Hanya untuk koreksi; bisa dibaca umum"),
    ]);
    let form = Form { method: FormMethod::Multipart, ..Form::post(PATH, "Simpan pemilihan", fields) };
    let day =
        format!("Hari pemungutan suara: {}. Formulir sebelum hari itu adalah latihan.", posted.text("hari"));
    Section::new("Simpan", vec![Block::Text(day), Block::Form(form), Block::link(PATH, "Pilih berkas lain")])
}

async fn loaded_page(visitor: &Visitor, Loaded { region, defined, warnings }: &Loaded) -> Response {
    let mut blocks = vec![if defined.created + defined.changed == 0 {
        Block::text("Semuanya sudah tersimpan; tidak ada yang berubah.")
    } else {
        Block::Text(format!(
            "Baris baru: {}, berubah: {}.",
            grouped(defined.created),
            grouped(defined.changed)
        ))
    }];
    blocks.extend(warnings.iter().map(|text| Block::Warning(worded(text))));
    blocks.push(Block::Button(Link::new(format!("/meja/kartu?wilayah={region}"), "Berikutnya: cetak kartu")));
    // The load may have begun a rehearsal.
    let is_rehearsal = visitor.client.status().await.ok().map(|status| status.value.rehearsal.is_some());
    Frame { is_rehearsal, ..Frame::signed_in("Pemilihan dimuat", visitor) }
        .page(vec![Section::new("", blocks)])
}
