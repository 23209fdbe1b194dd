//! Renders a form as tables or input fields, and converts the typed input to the API's JSON.
//!
//! The tables and the input fields use the same boxes: those that `web::paper` defines, plus one for each of the
//! contest's options.

use api_contract::ballot::ballot;
use api_contract::dto::contests::Contest;
use api_contract::dto::form::Form;
use api_site::export::Value;
use api_site::web::paper::{BALLOTS, DISABLED, PEOPLE, SUMS, USE_OF_BALLOTS, VALID, VOTERS, VOTES, ballots};
use serde_json::{Map, Value as Json};

use super::blocks::{Field, Group, Kind, Row, Table, columns};
use super::failure::Failure;

const PARTS: [(&str, &str); 3] = [("male", "L"), ("female", "P"), ("total", "Jumlah")];

const PEOPLE_COLUMNS: [&str; 4] = ["Uraian", "#L", "#P", "#Jumlah"];

/// The boxes that a user fills in.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Boxes {
    All,
    /// The votes and the invalid votes. The valid votes and the total are their sums.
    Short,
}

pub(super) fn is_partial(form: &Form) -> bool {
    let parts =
        [form.registered.is_none(), form.turnout.is_none(), form.ballots.is_none(), form.disabled.is_none()];
    parts.contains(&true) || [form.valid, form.invalid, form.total].contains(&None)
}

/// Whether the form has its votes and their sums, and no other box.
pub(super) fn is_short(form: &Form) -> bool {
    let parts = form.by_box();
    ["registered", "turnout", "ballots", "disabled"].into_iter().all(|part| parts[part].is_null())
        && ![form.valid, form.invalid, form.total].contains(&None)
}

fn options(contest: &Contest) -> Vec<(String, String)> {
    let choices = ballot(&contest.options).into_iter();
    choices.map(|choice| (format!("/votes/{}", choice.option.id), choice.line())).collect()
}

fn owned(lines: &[(&str, &str)]) -> Vec<(String, String)> {
    lines.iter().map(|(pointer, name)| ((*pointer).to_owned(), (*name).to_owned())).collect()
}

/// The number that the JSON pointer `pointer` selects in `form`.
fn at(form: &Json, pointer: &str) -> Value {
    form.pointer(pointer).and_then(Json::as_u64).into()
}

pub(super) fn tables(form: &Form, contest: &Contest) -> Vec<Table> {
    let form = form.by_box();
    let table = |caption: &str, names: &[&str], rows: Vec<Vec<Value>>| Table {
        caption: caption.to_owned(),
        columns: columns(names),
        rows: rows.into_iter().map(Row::new).collect(),
        empty: String::new(),
    };
    let people = |heading: &str| {
        let lines = PEOPLE.iter().filter(|(group, ..)| *group == heading);
        lines
            .map(|(_, pointer, name)| {
                let counts = PARTS.map(|(part, _)| at(&form, &format!("{pointer}/{part}")));
                [Value::from(*name)].into_iter().chain(counts).collect()
            })
            .collect::<Vec<Vec<Value>>>()
    };
    let counts = |lines: Vec<(String, String)>| {
        lines.into_iter().map(|(pointer, name)| vec![name.into(), at(&form, &pointer)]).collect::<Vec<_>>()
    };
    vec![
        table(VOTERS, &PEOPLE_COLUMNS, people(VOTERS)),
        table(USE_OF_BALLOTS, &["Uraian", "#Jumlah"], counts(owned(&ballots(&contest.kind)))),
        table(DISABLED, &PEOPLE_COLUMNS, people(DISABLED)),
        table(VOTES, &["Nomor urut dan nama", "#Suara"], counts(options(contest))),
        table(VALID, &["Uraian", "#Jumlah"], counts(owned(&SUMS))),
    ]
}

/// The input fields, prefilled with the values from `typed`.
pub(super) fn groups(contest: &Contest, boxes: Boxes, typed: impl Fn(&str) -> String) -> Vec<Group> {
    let field = |pointer: &str, label: &str| {
        Field::new(pointer, label, Kind::Number).optional().with_value(typed(pointer))
    };
    let people = |pointer: &str, name: &str| Group {
        heading: name.to_owned(),
        fields: PARTS.map(|(part, label)| field(&format!("{pointer}/{part}"), label)).into(),
    };
    let counts = |heading: &str, lines: Vec<(String, String)>| Group {
        heading: heading.to_owned(),
        fields: lines.iter().map(|(pointer, name)| field(pointer, name)).collect(),
    };
    let of = |part: &str| {
        let lines = PEOPLE.iter().filter(move |(heading, ..)| *heading == part);
        lines.map(|(_, pointer, name)| people(pointer, name)).collect::<Vec<_>>()
    };
    if boxes == Boxes::Short {
        let mut invalid = owned(&SUMS);
        invalid.retain(|(pointer, _)| pointer == "/invalid");
        return vec![counts(VOTES, options(contest)), counts(VALID, invalid)];
    }
    let mut groups = of(VOTERS);
    groups.push(counts(USE_OF_BALLOTS, owned(&ballots(&contest.kind))));
    groups.extend(of(DISABLED));
    groups.push(counts(VOTES, options(contest)));
    groups.push(counts(VALID, owned(&SUMS)));
    groups
}

/// Converts the input to the API's JSON. A blank section is sent as unknown. A value that is not a number is passed on
/// as text, so that the API reports the error.
pub(super) fn filled(contest: &Contest, boxes: Boxes, typed: impl Fn(&str) -> String) -> Json {
    let number = |pointer: &str| match typed(pointer).as_str() {
        "" => None,
        text => Some(text.parse::<u32>().map_or_else(|_| Json::from(text), Json::from)),
    };
    let part = |names: &[(String, &str)]| {
        let filled: Map<String, Json> =
            names.iter().filter_map(|(pointer, name)| Some(((*name).to_owned(), number(pointer)?))).collect();
        if filled.is_empty() { Json::Null } else { Json::Object(filled) }
    };
    let people = |pointer: &str| part(&PARTS.map(|(name, _)| (format!("{pointer}/{name}"), name)));
    let turnout: Map<String, Json> = ["dpt", "dptb", "dpk", "total"]
        .into_iter()
        .map(|name| (name.to_owned(), people(&format!("/turnout/{name}"))))
        .filter(|(_, people)| !people.is_null())
        .collect();
    let ballots =
        BALLOTS.map(|(pointer, _)| (pointer.to_owned(), pointer.rsplit('/').next().unwrap_or_default()));
    let votes: Map<String, Json> = contest
        .options
        .iter()
        .filter_map(|option| Some((option.id.clone(), number(&format!("/votes/{}", option.id))?)))
        .collect();
    let valid: Option<u64> = votes.values().map(Json::as_u64).sum();
    let mut form = Map::new();
    let mut put = |name: &str, value: Json| form.insert(name.to_owned(), value);
    put("registered", people("/registered"));
    put("turnout", if turnout.is_empty() { Json::Null } else { Json::Object(turnout) });
    put("ballots", part(&ballots));
    put("disabled", people("/disabled"));
    put("votes", Json::Object(votes));
    for (pointer, _) in SUMS {
        put(pointer.trim_start_matches('/'), number(pointer).unwrap_or_default());
    }
    if boxes == Boxes::Short {
        let invalid = number("/invalid").as_ref().and_then(Json::as_u64);
        put("valid", valid.into());
        put("total", valid.zip(invalid).map(|(valid, invalid)| valid + invalid).into());
    }
    Json::Object(form)
}

/// The boxes in which any of `readings` differs from the stored form, with all numbers.
pub(super) fn differences(contest: &Contest, stored: &Form, readings: &[&Form]) -> Table {
    let forms: Vec<Json> = [&stored].into_iter().chain(readings).map(|form| form.by_box()).collect();
    let rows = boxes(contest).into_iter().filter_map(|(pointer, name)| {
        let counts: Vec<Value> = forms.iter().map(|form| at(form, &pointer)).collect();
        let differs = counts.iter().any(|count| Some(count) != counts.first());
        differs.then(|| Row::new([name.into()].into_iter().chain(counts).collect()))
    });
    let later = (3..=forms.len()).map(|number| format!("#Bacaan ke-{number}")).collect::<Vec<_>>();
    let names =
        ["Kotak", "#Bacaan pertama", "#Bacaan kedua"].into_iter().chain(later.iter().map(String::as_str));
    Table {
        caption: "Kotak yang dibaca berbeda".to_owned(),
        columns: columns(&names.collect::<Vec<_>>()),
        rows: rows.collect(),
        empty: String::new(),
    }
}

/// The boxes that a correction has changed, with their old and new numbers.
pub(super) fn changes(contest: &Contest, before: &Form, after: &Form) -> String {
    const NAMED_MAX: usize = 6;
    let rows = differences(contest, before, &[after]).rows;
    let change = |row: &Row| match row.cells.iter().map(Value::shown).collect::<Vec<_>>().as_slice() {
        [name, old, new] => format!("{name}: {old} \u{2192} {new}"),
        _ => String::new(),
    };
    let more = (rows.len() > NAMED_MAX).then(|| format!("dan {} kotak lain", rows.len() - NAMED_MAX));
    rows.iter().take(NAMED_MAX).map(change).chain(more).collect::<Vec<_>>().join("; ")
}

/// The JSON pointer and label of every box on the form.
fn boxes(contest: &Contest) -> Vec<(String, String)> {
    let people = PEOPLE.iter().flat_map(|(_, pointer, name)| {
        PARTS.map(|(part, label)| (format!("{pointer}/{part}"), format!("{name} ({label})")))
    });
    people.chain(owned(&BALLOTS)).chain(owned(&SUMS)).chain(options(contest)).collect()
}

/// Returns the label of the form box that each JSON pointer refers to. Unknown pointers are returned unchanged.
pub(super) fn names(contest: &Contest, pointers: &[String]) -> Vec<String> {
    let all = boxes(contest);
    let name = |pointer: &String| {
        all.iter().find(|(other, _)| other == pointer).map_or(pointer, |(_, name)| name).clone()
    };
    pointers.iter().map(name).collect()
}

/// Sets each box's error message. A box gets the first entry of `faults` whose JSON pointer refers to the box or to its
/// section.
pub(super) fn mark(groups: &mut [Group], faults: &[(String, String)]) {
    for field in groups.iter_mut().flat_map(|group| &mut group.fields) {
        let own = |pointer: &str| {
            field.name.strip_prefix(pointer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        field.error =
            faults.iter().find(|(pointer, _)| own(pointer)).map(|(_, text)| text.clone()).unwrap_or_default();
    }
}

/// Converts the API's validation errors into a message for each faulty input box of the form.
pub(super) fn box_faults(failure: &Failure, typed: impl Fn(&str) -> String) -> Vec<(String, String)> {
    let fault = |pointer: &String| {
        let pointer = pointer.strip_prefix("/form").filter(|rest| !rest.is_empty())?;
        let text = if typed(pointer).is_empty() {
            "Kotak ini belum diisi. Tulis 0 kalau di formulir kosong."
        } else {
            "Tulis angka saja, paling banyak lima digit."
        };
        Some((pointer.to_owned(), text.to_owned()))
    };
    failure.pointers.iter().filter_map(fault).collect()
}
