//! Recapitulation reports: a contest's progress and results for each child of a region.
//!
//! A table comes from a single results response, so its numbers are consistent.

use api_contract::ballot::ballot;
use api_contract::dto::contests::Contest;
use api_contract::dto::results::{ResultChild, ResultsPage, Totals};
use api_site::export::{Column, Value};
use api_site::web::state_words;
use axum::response::{IntoResponse as _, Response};

use super::blocks::{Block, Form, Link, Row, Section, Table, columns};
use super::contests::{self, Menu};
use super::exports;
use super::failure::Failure;
use super::frame::{self, Frame};
use super::places::Place;
use super::urls::escaped;
use super::visitor::Visitor;

/// `GET /meja/rekap`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    let title = "Rekap";
    let place = Place::read(&visitor).await?;
    let (menu, region) = (Menu::read(&visitor, &place.code).await?, &place.code);
    let fields = [menu.field()].into_iter().chain(place.fields()).collect();
    let filter = Section::new(
        "Saring",
        vec![Block::Form(Form::query("/meja/rekap", fields)), other_reports(&visitor)],
    );
    let Some(contest) = &contests::one(&visitor, &menu.chosen).await? else {
        return Ok(frame::page(Frame::signed_in(title, &visitor), title, vec![filter]));
    };
    let path = format!("/api/v1/results/{}/{}", escaped(&contest.id), escaped(region));
    let answer = match visitor.client.read::<ResultsPage>(path).await {
        Ok(answer) => answer,
        Err(error) if error.code() == Some("not-found") => {
            let text = "Wilayah itu tidak ada, atau pemilihan itu tidak diadakan di sana.".to_owned();
            let sections = vec![filter, Section::new("", vec![Block::Warning(text)])];
            return Ok((
                http::StatusCode::NOT_FOUND,
                frame::page(Frame::signed_in(title, &visitor), title, sections),
            )
                .into_response());
        }
        Err(error) => return Err(error.into()),
    };
    let (node, index) = (answer.node, answer.index);
    let table = table(contest, &answer.value);
    if let Some(file) = exports::requested(&visitor).await? {
        let name = format!("rekap-{}-{region}", contest.id);
        return file.write(&table, &name, index.unwrap_or_default(), false).await;
    }
    let blocks = vec![Block::Table(table), exports::links(&visitor)];
    let sections = vec![filter, Section::new(&answer.value.region.name, blocks)];
    Ok(frame::page(Frame::signed_in(title, &visitor).read_at(node, index), title, sections))
}

fn other_reports(visitor: &Visitor) -> Block {
    let mut links = vec![Link::new("/meja/formulir", "Daftar formulir menurut status dan tanda")];
    if visitor.is(&["super_admin", "admin", "auditor"]) {
        links.push(Link::new("/meja/akun", "Daftar akun"));
    }
    if visitor.reads_audit_log() {
        links.push(Link::new("/meja/catatan", "Log audit"));
    }
    Block::Links(links)
}

fn table(contest: &Contest, results: &ResultsPage) -> Table {
    let stations = results.children.iter().any(|child| matches!(child, ResultChild::Station(_)));
    let mut heads = if stations {
        columns(&["TPS", "Status", "#Revisi", "#Tanda"])
    } else {
        columns(&["Wilayah", "#TPS", "#Masuk", "#Ditandai", "#Ditahan", "#Disahkan"])
    };
    let choices = ballot(&contest.options).into_iter();
    let totals = &results.totals;
    heads.extend(choices.map(|choice| {
        let is_void = totals.counted().at(choice.position) < totals.votes.at(choice.position);
        let note = if is_void { " (di formulir, sebelum pembatalan)" } else { "" };
        Column { name: choice.line() + note, numeric: true }
    }));
    heads.extend(columns(&["#Suara sah", "#Tidak sah", "#Pengguna hak pilih"]));
    let mut rows: Vec<Row> = results.children.iter().map(|child| row(contest, child)).collect();
    rows.push(total(contest, results, stations));
    Table {
        caption: format!("{}: {}", contest.name, results.region.name),
        columns: heads,
        rows,
        empty: String::new(),
    }
}

fn row(contest: &Contest, child: &ResultChild) -> Row {
    match child {
        ResultChild::Region(line) => {
            let progress = &line.progress;
            let mut cells = vec![Value::Text(format!("{} {}", line.code, line.name))];
            let counts =
                [progress.stations, progress.reported, progress.flagged, progress.held, progress.certified];
            cells.extend(counts.map(Value::Count));
            cells.extend(sums(contest, Some(&line.totals)));
            let address = Some(format!("/meja/rekap?pemilihan={}&wilayah={}", contest.id, line.code));
            Row { cells, address, pick: None }
        }
        ResultChild::Station(line) => {
            let mut cells =
                vec![Value::Text(format!("{} {}", line.code, line.label())), state_words(&line.state).into()];
            cells.extend([u64::from(line.revision), line.flags].map(Value::Count));
            cells.extend(sums(contest, line.totals.as_ref()));
            let address = Some(format!("/meja/formulir/{}/{}", contest.id, line.code));
            Row { cells, address, pick: None }
        }
    }
}

fn total(contest: &Contest, results: &ResultsPage, stations: bool) -> Row {
    let progress = &results.progress;
    let mut cells = vec![Value::Text("Jumlah".to_owned())];
    if stations {
        cells.extend([Value::Unknown, Value::Unknown, Value::Count(progress.flagged)]);
    } else {
        let counts =
            [progress.stations, progress.reported, progress.flagged, progress.held, progress.certified];
        cells.extend(counts.map(Value::Count));
    }
    cells.extend(sums(contest, Some(&results.totals)));
    Row { cells, address: None, pick: None }
}

fn sums(contest: &Contest, totals: Option<&Totals>) -> Vec<Value> {
    let known = |count: Option<u64>| count.map_or(Value::Unknown, Value::Count);
    let choices = ballot(&contest.options).into_iter();
    let votes = choices.map(|choice| known(totals.and_then(|totals| totals.votes.of(&choice.option.id))));
    let rest = [
        known(totals.map(|totals| totals.valid)),
        known(totals.map(|totals| totals.invalid)),
        known(totals.map(|totals| totals.turnout)),
    ];
    votes.chain(rest).collect()
}
