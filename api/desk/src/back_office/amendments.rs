//! Withdraws a station, disqualifies a contestant or closes a count, and takes each of these back.
//!
//! Each step is one amendment with a public reason. Its page names what it applies to, and says what follows.

use api_contract::ballot::ballot;
use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::catalog::ContestPage;
use api_contract::dto::results::ResultsPage;
use api_contract::dto::stations::StationPage;
use api_contract::dto::text::grouped;
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use tally::election;
use tally::region::StationCode;

use super::blocks::{Block, Field, Form, Kind, Section};
use super::commands;
use super::failure::{Failure, optional};
use super::frame::Frame;
use super::session::FormPost;
use super::urls::escaped;
use super::visitor::Visitor;

pub(super) const STATION_PATH: &str = "/meja/ubah/tps";

pub(super) fn contest_path(id: &str) -> String {
    format!("/meja/ubah/pemilihan/{}", escaped(id))
}

fn step(
    address: &str,
    (name, button): (&'static str, &str),
    consequence: &str,
    mut fields: Vec<Field>,
) -> Section {
    let reason = Field::new("alasan", "Alasan", Kind::Lines)
        .with_hint("Misalnya nomor keputusannya; bisa dibaca umum");
    fields.extend([Field::hidden("langkah", name), Field { id_suffix: name, ..reason }]);
    let form = Form { is_dangerous: true, ..Form::post(address, button, fields) };
    Section::new(button, vec![Block::text(consequence), Block::Form(form)])
}

/// Runs the step, and returns to `address`. The command's notes come first, if it has any.
async fn amend(posted: &FormPost, amendment: AmendmentEntry, address: &str) -> Result<Response, Failure> {
    let (key, reason) = (posted.key()?.into_bytes(), posted.text("alasan").to_owned());
    let amended = commands::call(&posted.visitor, move |commands, session| {
        commands.amend(session, key, &reason, amendment)
    });
    let notes = amended.await??;
    if notes.is_empty() {
        return Ok(Redirect::to(address).into_response());
    }
    let notes = notes.iter().map(|note| Block::Warning(commands::worded(note)));
    let blocks = notes.chain([Block::link(address, "Lanjut")]).collect();
    Ok(Frame::signed_in("Perubahan disimpan", &posted.visitor).page(vec![Section::new("", blocks)]))
}

/// `GET /meja/ubah/pemilihan/{contest}`.
pub(super) async fn contest_page(Path(id): Path<String>, visitor: Visitor) -> Result<Response, Failure> {
    visitor.require_super_admin()?;
    let page: ContestPage = visitor.client.read(format!("/api/v1/contests/{}", escaped(&id))).await?.value;
    let (contest, address) = (&page.contest, contest_path(&id));
    let mut pairs = vec![("Keadaan", if page.retired { "Sudah ditutup" } else { "Terbuka" }.to_owned())];
    let results =
        visitor.client.read::<ResultsPage>(format!("/api/v1/results/{}/{}", contest.id, contest.region));
    pairs.extend(optional(results.await)?.map(|results| {
        let progress = results.value.progress;
        let [reported, stations, held] = [progress.reported, progress.stations, progress.held].map(grouped);
        ("Formulir", format!("{reported} dari {stations} TPS sudah masuk; {held} ditahan"))
    }));
    let recap = Block::link(
        format!("/meja/rekap?pemilihan={}&wilayah={}", contest.id, contest.region),
        "Lihat rekap",
    );
    let mut sections = vec![Section::new("", vec![Block::pairs(pairs), recap])];
    let frame = Frame::signed_in(&contest.name, &visitor);
    if visitor.client.status().await?.value.private {
        let text = "Hasil, formulir, dan foto semua pemilihan menjadi terbuka untuk umum. Ini tidak dapat dibatalkan.";
        sections.push(step(&address, ("umumkan", "Buka hitungan untuk umum"), text, Vec::new()));
    }
    if page.retired {
        sections.push(step(
            &address,
            ("buka", "Buka lagi"),
            "Formulir dan koreksi diterima lagi.",
            Vec::new(),
        ));
        return Ok(frame.page(sections));
    }
    let choices = |name: &str, are_disqualified: bool| {
        let is_disqualified = |id: &str| page.disqualified.iter().any(|mark| mark.option == id);
        let choices = ballot(&contest.options)
            .into_iter()
            .filter(|one| is_disqualified(&one.option.id) == are_disqualified);
        let mut options = vec![(String::new(), "Pilih calon".to_owned())];
        options.extend(choices.map(|one| (one.option.id.clone(), one.line())));
        (options.len() > 1).then(|| vec![Field::new(name, "Calon", Kind::Choice(options))])
    };
    let text = "Formulir tidak berubah. Halaman hasil menyebut pembatalan ini, dan tidak menghitung suara calon itu.";
    sections.extend(
        choices("batalkan", false).map(|fields| step(&address, ("batalkan", "Batalkan calon"), text, fields)),
    );
    let text = "Suara calon itu dihitung lagi.";
    sections.extend(
        choices("pulihkan", true)
            .map(|fields| step(&address, ("pulihkan", "Cabut pembatalan"), text, fields)),
    );
    sections.push(step(&address, ("tutup", "Tutup penghitungan"), &closing_text(&contest.kind), Vec::new()));
    Ok(frame.page(sections))
}

/// What follows when a contest of this kind is closed.
fn closing_text(kind: &str) -> String {
    let is_constituency = election::Kind::of(kind).is_some_and(|kind| kind.council.is_some());
    let seats =
        if is_constituency { " Dapil ini keluar dari jumlah gabungan dan dari perkiraan kursi." } else { "" };
    format!(
        "Formulir dan koreksi tidak diterima lagi, juga yang masih tersimpan di HP. Hasilnya tetap dapat dibaca.{seats}"
    )
}

/// `POST /meja/ubah/pemilihan/{contest}`.
pub(super) async fn amend_contest(
    Path(contest): Path<String>,
    posted: FormPost,
) -> Result<Response, Failure> {
    let (name, address) = (posted.text("langkah"), contest_path(&contest));
    let option = || match posted.text(name) {
        "" => Err(Failure::bad_request("Pilih calonnya dahulu. Tidak ada yang diubah.")),
        option => Ok(option.to_owned()),
    };
    let amendment = match name {
        "batalkan" => AmendmentEntry::DisqualifyOption { contest, option: option()?, reason: None },
        "pulihkan" => AmendmentEntry::ReinstateOption { contest, option: option()? },
        "tutup" => AmendmentEntry::RetireContest { contest, successor: None },
        "umumkan" => AmendmentEntry::OpenCount,
        "buka" => AmendmentEntry::RestoreContest { contest },
        _ => return Err(Failure::unreadable()),
    };
    amend(&posted, amendment, &format!("{address}?pesan=data-diubah")).await
}

/// A station's code, which may have dots or spaces.
fn station_code(text: &str) -> Result<String, Failure> {
    let code = StationCode::parse(&text.replace(['.', ' '], ""));
    code.map(|code| code.to_string()).ok_or_else(|| Failure::bad_request("Kode TPS terdiri dari 13 angka."))
}

/// `GET /meja/ubah/tps`.
pub(super) async fn station_page(visitor: Visitor) -> Result<Response, Failure> {
    visitor.require_super_admin()?;
    let code = station_code(visitor.query_value("kode"))?;
    let station: StationPage = visitor.client.read(format!("/api/v1/stations/{code}")).await?.value;
    let place: Vec<&str> = station.path.iter().skip(1).map(|step| step.name.as_str()).collect();
    let successor = station.closure.as_ref().and_then(|closure| closure.successor.clone());
    let mut pairs = vec![("Kode TPS", code.clone()), ("Letak", place.join(" \u{203a} "))];
    pairs.push(("Keadaan", if station.closure.is_some() { "Ditarik" } else { "Ikut dihitung" }.to_owned()));
    pairs.extend(successor.map(|code| ("Penggantinya", code)));
    let mut sections = vec![Section::new("", vec![Block::pairs(pairs)])];
    let mut fields = vec![Field::hidden("kode", &code)];
    match &station.closure {
        None => {
            let hint = "Kode TPS tujuan, kalau pemilihnya pindah";
            fields.push(Field::new("gabung", "Digabung ke", Kind::Text).optional().with_hint(hint));
            let text = "TPS ini keluar dari semua jumlah, dan formulirnya disisihkan. Ini dapat dipulihkan.";
            sections.push(step(STATION_PATH, ("tarik", "Tarik TPS"), text, fields));
        }
        Some(closure) if closure.cause == "moved" => {}
        Some(_) => sections.push(step(
            STATION_PATH,
            ("pulihkan", "Pulihkan TPS"),
            "TPS ini dan formulirnya dihitung lagi.",
            fields,
        )),
    }
    Ok(Frame::signed_in(&station.name, &visitor).page(sections))
}

/// `POST /meja/ubah/tps`.
pub(super) async fn amend_station(posted: FormPost) -> Result<Response, Failure> {
    let station = station_code(posted.text("kode"))?;
    let address = format!("{STATION_PATH}?kode={station}&pesan=data-diubah");
    let merged_into =
        Some(posted.text("gabung")).filter(|code| !code.is_empty()).map(station_code).transpose()?;
    let amendment = match posted.text("langkah") {
        "tarik" => AmendmentEntry::WithdrawStation { station, merged_into },
        "pulihkan" => AmendmentEntry::RestoreStation { station },
        _ => return Err(Failure::unreadable()),
    };
    amend(&posted, amendment, &address).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_closing_a_constituency_warns_about_seats() {
        assert!(closing_text("pdpr").ends_with("perkiraan kursi."));
        assert!(!closing_text("ppwp").contains("kursi"));
    }
}
