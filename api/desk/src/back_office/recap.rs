//! Recapitulation reports: a contest's progress and results for each child of a region.
//!
//! A table comes from a single results response, so its numbers are consistent.

use api_contract::ballot::ballot;
use api_contract::dto::contests::Contest;
use api_contract::dto::results::{Progress, ResultChild, ResultsPage, Totals};
use api_site::export::{Column, Value};
use api_site::web::state_words;
use axum::response::{IntoResponse as _, Response};

use super::blocks::{Block, Form, Link, Row, Section, Table, columns};
use super::contests::{self, Menu};
use super::exports;
use super::failure::{Failure, optional};
use super::frame::Frame;
use super::places::Place;
use super::urls::escaped;
use super::visitor::Visitor;

/// `GET /meja/rekap`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    let frame = Frame::signed_in("Rekap", &visitor);
    let place = Place::read(&visitor).await?;
    let (menu, region) = (Menu::read(&visitor, &place.code).await?, &place.code);
    let fields = [menu.field()].into_iter().chain(place.fields()).collect();
    let filter = Section::new(
        "Saring",
        vec![Block::Form(Form::query("/meja/rekap", fields)), other_reports(&visitor)],
    );
    let Some(contest) = &contests::one(&visitor, &menu.chosen).await? else {
        return Ok(frame.page(vec![filter]));
    };
    let path = format!("/api/v1/results/{}/{}", escaped(&contest.id), escaped(region));
    let Some(answer) = optional(visitor.client.read::<ResultsPage>(path).await)? else {
        let warning = Block::warning("Wilayah itu tidak ada, atau pemilihan itu tidak diadakan di sana.");
        let sections = vec![filter, Section::new("", vec![warning])];
        return Ok((http::StatusCode::NOT_FOUND, frame.page(sections)).into_response());
    };
    let table = table(contest, &answer.value);
    if let Some(file) = exports::requested(&visitor).await? {
        let name = format!("rekap-{}-{region}", contest.id);
        return file.write(&table, &name, answer.index.unwrap_or_default(), false).await;
    }
    let blocks = vec![Block::Table(table), exports::links(&visitor)];
    let sections = vec![filter, Section::new(&answer.value.region.name, blocks)];
    Ok(frame.read_at(answer.node, answer.index).page(sections))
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
        Column { name: format!("{}. {}{note}", choice.number(), choice.box_name()), numeric: true }
    }));
    let parties = ballot(&contest.options).into_iter().filter_map(|choice| choice.total_line());
    heads.extend(parties.map(|name| Column { name, numeric: true }));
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
            let mut cells = progress_cells(format!("{} {}", line.code, line.name), &line.progress);
            cells.extend(sums(contest, Some(&line.totals)));
            Row::linked(format!("/meja/rekap?pemilihan={}&wilayah={}", contest.id, line.code), cells)
        }
        ResultChild::Station(line) => {
            let mut cells =
                vec![Value::Text(format!("{} {}", line.code, line.label())), state_words(&line.state).into()];
            cells.extend([u64::from(line.revision), line.flags].map(Value::Count));
            cells.extend(sums(contest, line.totals.as_ref()));
            Row::linked(format!("/meja/formulir/{}/{}", contest.id, line.code), cells)
        }
    }
}

/// The cells of one row: `name`, then the region's station counts from `progress`.
pub(super) fn progress_cells(name: String, progress: &Progress) -> Vec<Value> {
    let counts = [progress.stations, progress.reported, progress.flagged, progress.held, progress.certified];
    [Value::Text(name)].into_iter().chain(counts.map(Value::Count)).collect()
}

fn total(contest: &Contest, results: &ResultsPage, stations: bool) -> Row {
    let mut cells = if stations {
        vec!["Jumlah".into(), Value::Unknown, Value::Unknown, results.progress.flagged.into()]
    } else {
        progress_cells("Jumlah".to_owned(), &results.progress)
    };
    cells.extend(sums(contest, Some(&results.totals)));
    Row::new(cells)
}

fn sums(contest: &Contest, totals: Option<&Totals>) -> Vec<Value> {
    let choices = ballot(&contest.options);
    let votes = choices.iter().map(|choice| totals?.votes.of(&choice.option.id));
    let parties = choices.iter().filter(|choice| choice.is_own_box).map(|own| {
        let list = choices.iter().filter(|choice| choice.option.party == own.option.party);
        totals.map(|totals| list.map(|choice| totals.counted().at(choice.position)).sum())
    });
    let forms = totals.and_then(|totals| totals.forms);
    let forms = forms.map_or([None; 3], |forms| [forms.valid, forms.invalid, forms.turnout].map(Some));
    let sums = totals.map_or([None; 3], |totals| [totals.valid, totals.invalid, totals.turnout].map(Some));
    // A figure that no form gives is unknown.
    let rest = sums.into_iter().zip(forms).map(|(sum, forms)| sum.filter(|_| forms != Some(0)));
    votes.chain(parties).chain(rest).map(Value::from).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn party_total_follows_the_boxes() {
        let option = |id, name, order| json!({"id": id, "name": name, "order": order, "party": "Satu"});
        let options = [option("1", "Satu", 1), option("1.1", "Ani", 1), option("1.2", "Budi", 2)];
        let contest = json!({"id": "pdpr-3201", "name": "DPR", "kind": "pdpr", "region": "32", "regions": ["32"], "partial_forms": true, "photo_required": false, "options": options});
        let votes = json!({"1": 4, "1.1": 10, "1.2": 3});
        let totals =
            json!({"votes": votes, "valid": 17, "invalid": 0, "total": 17, "registered": 20, "turnout": 17});
        let totals = serde_json::from_value(totals).unwrap();
        let cells = sums(&serde_json::from_value(contest).unwrap(), Some(&totals));
        assert_eq!(cells[..4], [4, 10, 3, 17].map(Value::Count));
    }
}
