//! Sirekap's file for the form of one station.

use api_contract::dto::results::Totals;
use serde_json::{Map, Value, json};
use tally::election::{Constituency, Election, Kind};
use tally::form::{Form, Turnout};
use tally::ids::ContestId;
use tally::region::StationCode;
use tally::station::CountKind;

use super::constituencies::{by_party, code_of, with_candidates};
use super::fields::{add_notices, timestamp, votes};
use crate::closed::ContestView;
use crate::elections;
use crate::notices::Notices;
use crate::ports::{ReadError, StateView};
use crate::stations::{count_kind, linked, photos};

pub(super) fn form(
    view: &dyn StateView,
    id: ContestId,
    code: StationCode,
) -> Result<Option<Value>, ReadError> {
    let Some(requested) = elections::find(view, &id)? else { return Ok(None) };
    let view = &*ContestView::of(view, &requested);
    if !elections::held_in(view, &requested, code.village())
        || view.station(code)?.is_none_or(|station| station.withdrawal.is_some())
    {
        return Ok(None);
    }
    let contest = elections::narrowed(view, &requested, code.village());
    let tally = view.tally(&contest.id, code)?;
    let events = view.events(&contest.id, code)?;
    let reported = events.iter().rev().find(|event| event.form.is_some());
    // A presidential station file always lists three images, because scrapers expect exactly three. The forms of other
    // elections have more pages, so their files list every photo.
    let pages = Kind::of(&contest.kind).map_or(0, |_| photos(&events).len());
    let mut images = vec![Value::Null; pages.max(3)];
    for (image, photo) in images.iter_mut().zip(linked(view, photos(&events))?) {
        *image = photo.url.map(|path| format!("{}{path}", view.public_url())).into();
    }
    let form = tally.as_ref().map(|tally| &tally.form);
    let administration = form.and_then(administration);
    let rehearsal = reported.map(|event| event.count_kind).filter(|kind| *kind == CountKind::Rehearsal);
    let kind = rehearsal.or_else(|| count_kind(&events));
    let common = json!({
        "status_suara": form.is_some(),
        "status_adm": administration.is_some(),
        "images": images,
        "administrasi": administration,
        "psu": kind.map(api_contract::words::count_kind),
        "ts": timestamp(tally.as_ref().map(|tally| tally.at), contest),
    });
    let election = view.catalog().election(&id).filter(|election| election.kind().council.is_some());
    let mut file = if let Some((election, constituency)) =
        election.and_then(|election| Some((election, election.constituency(&contest.id)?)))
    {
        party_lists(election, constituency, form)
    } else {
        let ballot = with_candidates(view, &requested, code.village());
        let mut chart = form.map(|form| votes(&Totals::of_form(form, &ballot).votes));
        if let Some(chart) = &mut chart {
            chart.insert("null".to_owned(), Value::Null);
        }
        json!({ "mode": "hhcw", "chart": chart })
    };
    if let (Value::Object(file), Value::Object(common)) = (&mut file, common) {
        file.extend(common);
        add_notices(file, &Notices::read(view, contest, code.village())?);
    }
    Ok(Some(file))
}

/// The votes of a form with party lists. Omits the `mode` key, which strict scrapers refuse for such forms.
fn party_lists(election: &Election, constituency: &Constituency, form: Option<&Form>) -> Value {
    let contest = &constituency.contest;
    let parties = form.map(|form| by_party(election, constituency, &Totals::of_form(form, contest).votes));
    let lists = parties.map(|parties| {
        let lists = parties.into_iter().map(|(party, votes)| {
            ((party.clone(), Value::Object(votes.sums())), (party, Value::Object(votes.candidates)))
        });
        lists.unzip::<_, _, Map<_, _>, Map<_, _>>()
    });
    let (chart, candidates) = lists.unzip();
    json!({ "chart": chart, "caleg": candidates, "kode_dapil": code_of(contest).map(|(code, _)| code) })
}

/// The `administrasi` block: registered voters, turnout, and valid, invalid and total votes. `None` if any is unknown.
fn administration(form: &Form) -> Option<Value> {
    let Turnout { dpt, dptb, dpk, total } = form.turnout?;
    let mut block = Map::new();
    let parts = [
        ("pemilih_dpt", form.registered?),
        ("pengguna_dpt", dpt),
        ("pengguna_dptb", dptb),
        ("pengguna_non_dpt", dpk),
        ("pengguna_total", total),
    ];
    for (name, people) in parts {
        for (column, count) in [("j", people.total), ("l", people.male), ("p", people.female)] {
            block.insert(format!("{name}_{column}"), Value::from(count));
        }
    }
    for (name, count) in
        [("suara_sah", form.valid?), ("suara_tidak_sah", form.invalid?), ("suara_total", form.total?)]
    {
        block.insert(name.to_owned(), Value::from(count));
    }
    Some(Value::Object(block))
}
