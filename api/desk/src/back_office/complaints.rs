//! Back office pages for complaints: a region's open complaints, and the page for replying to one and for
//! releasing or withdrawing its text.
//!
//! A complaint's text is labelled as the complainant's own words. A reply is sent with the idempotency key that is
//! embedded in the reply page.

use api_contract::client::Call;
use api_contract::dto::complaints::{
    ComplaintAnswerBody, ComplaintEntry, ComplaintTaken, StationComplaints, WaitingComplaint,
    WaitingComplaints,
};
use api_contract::dto::contests::Contest;
use api_contract::dto::stations::TallyPage;
use api_contract::words::role_label;
use api_site::web::{complaint_label, verdict_label, when};
use axum::extract::Path;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::Method;
use tally::complaint::{ComplaintVerdict, TextState};

use super::blocks::{Block, Field, Form, Kind, Link, Row, Section, Table, columns};
use super::failure::{Failure, optional};
use super::frame::{self, Frame};
use super::places::Place;
use super::session::FormPost;
use super::urls::{self, escaped, parameter};
use super::visitor::Visitor;
use super::{contests, paper, withdrawal};

const PAGE: usize = 100;

pub(super) const ANSWERING_ROLES: [&str; 4] = ["super_admin", "admin", "certifier", "reviewer"];

/// `GET /meja/laporan`.
pub(super) async fn list(visitor: Visitor) -> Result<Response, Failure> {
    let region = Place::read(&visitor).await?;
    let next = parameter("next", visitor.query_value("lanjut"));
    let path = format!("/api/v1/complaints?limit={PAGE}{}{next}", parameter("region", &region.code));
    let answer = visitor.client.read::<WaitingComplaints>(path).await?;
    let filter = Form::query("/meja/laporan", region.fields().into());
    let mut contests: Vec<Contest> = Vec::new();
    for WaitingComplaint { complaint, .. } in &answer.value.complaints {
        if complaint.field.is_some() && contests.iter().all(|contest| contest.id != complaint.contest) {
            contests.extend(contests::one(&visitor, &complaint.contest).await?);
        }
    }
    let rows = answer.value.complaints.into_iter().map(|waiting| row(waiting, &contests)).collect();
    let table = Table {
        caption: format!("Laporan yang menunggu jawaban: {}", region.name),
        columns: columns(&["Laporan", "TPS", "Jenis", "Kotak", "Keterangan", "#Revisi", "Waktu"]),
        rows,
        empty: "Tidak ada laporan yang menunggu jawaban di bagian ini.".to_owned(),
    };
    let mut blocks = vec![Block::Table(table)];
    blocks.extend(urls::next_page_link(&visitor, answer.value.next.as_deref()));
    blocks.push(Block::text("Laporan yang sudah dijawab ada di halaman formulirnya."));
    let sections = vec![Section::new("Saring", vec![Block::Form(filter)]), Section::new("", blocks)];
    Ok(Frame::signed_in("Laporan warga", &visitor).read_at(answer.node, answer.index).page(sections))
}

/// Links to a form's complaints, answered or not.
pub(super) async fn of_form(visitor: &Visitor, tally: &TallyPage) -> Result<Option<Section>, Failure> {
    let path = format!("/api/v1/stations/{}/complaints", tally.station);
    let all = optional(visitor.client.read::<StationComplaints>(path).await)?;
    let link = |one: ComplaintEntry| {
        let state = if one.answer.is_some() { "sudah dijawab" } else { "menunggu jawaban" };
        let address = format!("/meja/laporan/{}/{}/{}", one.contest, tally.station, one.number);
        Link::new(address, format!("Laporan {} ({state})", one.number))
    };
    let complaints = all.into_iter().flat_map(|all| all.value.complaints);
    let links: Vec<Link> = complaints.filter(|one| one.contest == tally.contest).map(link).collect();
    Ok((!links.is_empty()).then(|| Section::new("Laporan warga", vec![Block::Links(links)])))
}

fn row(waiting: WaitingComplaint, contests: &[Contest]) -> Row {
    let WaitingComplaint { station, name, complaint } = waiting;
    let contest = contests.iter().find(|contest| contest.id == complaint.contest);
    let address = format!("/meja/laporan/{}/{station}/{}", complaint.contest, complaint.number);
    let cells = vec![
        format!("{station} nomor {}", complaint.number).into(),
        name.into(),
        complaint_label(&complaint.kind).into(),
        contest.map_or_else(String::new, |contest| place(&complaint, contest)).into(),
        complaint.text.into(),
        complaint.revision.into(),
        when(&complaint.at, &station).into(),
    ];
    Row::linked(address, cells)
}

/// Names the form's box that the complaint refers to, followed by the value that the complainant read in it.
fn place(complaint: &ComplaintEntry, contest: &Contest) -> String {
    let Some(field) = &complaint.field else { return String::new() };
    let name = paper::names(contest, std::slice::from_ref(field)).concat();
    complaint.read.map_or_else(|| name.clone(), |read| format!("{name}: terbaca {read}"))
}

async fn load(
    visitor: &Visitor,
    contest: &str,
    station: &str,
    number: &str,
) -> Result<(Contest, ComplaintEntry, Frame), Failure> {
    let contest = contests::one(visitor, contest).await?.ok_or_else(Failure::not_found)?;
    let path = format!("/api/v1/stations/{}/complaints", escaped(station));
    let answer = visitor.client.read::<StationComplaints>(path).await?;
    let frame = Frame::signed_in("Laporan warga", visitor).read_at(answer.node, answer.index);
    let mut complaints = answer.value.complaints.into_iter();
    let complaint = complaints
        .find(|complaint| complaint.contest == contest.id && complaint.number.to_string() == number);
    Ok((contest, complaint.ok_or_else(Failure::not_found)?, frame))
}

/// `GET /meja/laporan/{contest}/{station}/{number}`.
pub(super) async fn one(
    Path((contest, station, number)): Path<(String, String, String)>,
    visitor: Visitor,
) -> Result<Response, Failure> {
    let (contest, complaint, frame) = load(&visitor, &contest, &station, &number).await?;
    let mut pairs = vec![
        ("Kode TPS", station.clone()),
        ("Pemilihan", contest.name.clone()),
        ("Jenis", complaint_label(&complaint.kind).to_owned()),
        ("Tentang revisi", complaint.revision.to_string()),
        ("Waktu", when(&complaint.at, &station)),
    ];
    let place = place(&complaint, &contest);
    if !place.is_empty() {
        pairs.push(("Kotak", place));
    }
    if !complaint.text.is_empty() {
        pairs.push(("Keterangan pelapor", complaint.text.clone()));
    }
    let form = format!("/meja/formulir/{}/{station}", contest.id);
    let blocks = vec![Block::pairs(pairs), Block::link(form, "Lihat formulirnya")];
    let mut sections = vec![Section::new("", blocks)];
    let action = format!("/meja/laporan/{}/{station}/{}", contest.id, complaint.number);
    let may_act = visitor.is(&ANSWERING_ROLES) && visitor.covers(&station);
    sections.extend(text_section(&complaint, may_act.then_some(&action)));
    if let Some(answer) = &complaint.answer {
        let pairs = [
            ("Keputusan", verdict_label(&answer.verdict).to_owned()),
            ("Alasan", answer.text.clone()),
            ("Oleh", role_label(&answer.role).to_owned()),
            ("Waktu", when(&answer.at, &station)),
        ];
        sections.push(Section::new("Jawaban", vec![Block::pairs(pairs)]));
    } else if may_act {
        let verdicts = ComplaintVerdict::ALL.map(|verdict| (verdict.name(), verdict_label(verdict.name())));
        let verdicts = [&[("", "Pilih keputusan")], verdicts.as_slice()].concat();
        let fields = vec![
            Field::choice("keputusan", "Keputusan", &verdicts, ""),
            Field::new("alasan", "Alasan", Kind::Lines)
                .with_hint("Tampil untuk semua orang. Mengoreksi formulir adalah langkah tersendiri."),
        ];
        let form = Form { is_dangerous: true, ..Form::post(action, "Jawab laporan", fields) };
        sections.push(Section::new("Jawab", vec![Block::Form(form)]));
    }
    let heading = format!("Laporan {} tentang {station}", complaint.number);
    Ok(frame::page(frame, &heading, sections))
}

/// Says who can read the complaint's text. With `action`, the page's address, it offers the release and the withdrawal.
fn text_section(complaint: &ComplaintEntry, action: Option<&String>) -> Option<Section> {
    let state =
        TextState::ALL.into_iter().find(|state| Some(state.name()) == complaint.text_state.as_deref())?;
    let mut blocks = vec![Block::text(match state {
        TextState::Unreleased => {
            "Belum tampil untuk umum. Tampilkan hanya kalau tidak memuat data pribadi atau tuduhan."
        }
        TextState::Released => "Tampil untuk semua orang di halaman TPS.",
        TextState::Withdrawn => "Sudah ditarik dan dihapus.",
    })];
    if let Some(action) = action.filter(|_| state != TextState::Withdrawn) {
        let release = Form::post(format!("{action}/tampilkan"), "Tampilkan untuk umum", Vec::new());
        blocks.extend((state == TextState::Unreleased).then_some(Block::Form(release)));
        blocks.push(withdrawal::form(format!("{action}/tarik"), "Tarik keterangan", None));
    }
    Some(Section::new("Keterangan pelapor", blocks))
}

/// The contest, the station and the complaint's number, as the page's path has them.
type ComplaintPath = Path<(String, String, String)>;

/// The API call of a step on a complaint, and the way back to its page with `message`.
fn step(Path((contest, station, number)): ComplaintPath, name: &str, message: &str) -> (Call, Response) {
    let (contest, station, number) = (escaped(&contest), escaped(&station), escaped(&number));
    let path = format!("/api/v1/stations/{station}/complaints/{contest}/{number}/{name}");
    let address = format!("/meja/laporan/{contest}/{station}/{number}?pesan={message}");
    (Call::new(Method::POST, path), Redirect::to(&address).into_response())
}

/// `POST /meja/laporan/{contest}/{station}/{number}`.
pub(super) async fn answer(path: ComplaintPath, posted: FormPost) -> Result<Response, Failure> {
    // A reply is a single line, so collapse the text area's line breaks.
    let text = posted.text("alasan").split_whitespace().collect::<Vec<_>>().join(" ");
    let body = ComplaintAnswerBody { verdict: posted.text("keputusan").to_owned(), text };
    let (call, back) = step(path, "answer", "laporan-dijawab");
    posted.visitor.client.call::<ComplaintTaken>(&call.with_json(&body)?.with_key(posted.key()?)?).await?;
    Ok(back)
}

/// `POST /meja/laporan/{contest}/{station}/{number}/tampilkan`.
pub(super) async fn release_text(path: ComplaintPath, posted: FormPost) -> Result<Response, Failure> {
    let (call, back) = step(path, "release", "keterangan-tampil");
    posted.visitor.client.call_without_result(&call.with_key(posted.key()?)?).await?;
    Ok(back)
}

/// `POST /meja/laporan/{contest}/{station}/{number}/tarik`.
pub(super) async fn withdraw_text(path: ComplaintPath, posted: FormPost) -> Result<Response, Failure> {
    let (call, back) = step(path, "withdrawal", "keterangan-ditarik");
    withdrawal::send(&posted, call).await?;
    Ok(back)
}
