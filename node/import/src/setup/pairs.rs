//! Makes the choices of a ballot from the rows of its table. A row has a pair, or one of its two persons.

use std::collections::BTreeMap;

use api_contract::labels::is_pair;
use node_setup::text;
use table::{Fault, Row, cell, heading_key};
use tally::command::NAME_BYTES_MAX;

use crate::constituencies::BALLOT_NUMBER_MAX;

pub(super) const NUMBER: &str = "nomor_urut";
pub(super) const NAME: &str = "nama";
pub(super) const DEPUTY: &str = "wakil";
/// Stands between the names of a candidate and the running mate.
const PAIR_SEPARATOR: &str = " - ";
/// Words that may stand before a ballot number.
const NUMBER_WORDS: [&str; 7] = ["no", "nomor", "urut", "paslon", "pasangan", "calon", "nomer"];
const SPELLED: [&str; 9] = ["satu", "dua", "tiga", "empat", "lima", "enam", "tujuh", "delapan", "sembilan"];

pub(super) struct Pair<'r> {
    pub(super) number: u32,
    pub(super) name: String,
    /// The row with the short name and the portrait.
    pub(super) row: &'r Row,
}

/// The number in a cell such as `1`, `01.`, `No. 1` or `1 (satu)`. A number in words must be the same.
pub(super) fn ballot_number(text: &str) -> Option<u32> {
    let plain = cell::count(text, b'\t').ok().flatten().and_then(|number| u32::try_from(number).ok());
    let number = plain.or_else(|| {
        if text.starts_with('-') {
            return None;
        }
        let text = table::normalised(text);
        let words: Vec<&str> = text.split('_').skip_while(|word| NUMBER_WORDS.contains(word)).collect();
        let spelled =
            |word: &str| (1..).zip(SPELLED).find(|(_, known)| *known == word).map(|(number, _)| number);
        match words.as_slice() {
            [word] => word.parse().ok().or_else(|| spelled(word)),
            [digits, word] => digits.parse().ok().filter(|number| spelled(word) == Some(*number)),
            _ => None,
        }
    });
    number.filter(|number| (1..=BALLOT_NUMBER_MAX).contains(number))
}

fn is_empty_box(name: &str) -> bool {
    ["kolomkosong", "kotakkosong"].iter().any(|label| heading_key(name).starts_with(label))
}

fn joined(row: &Row, column: &str, head: &str, deputy: &str) -> Result<String, Fault> {
    let name = [head, deputy].join(PAIR_SEPARATOR);
    if name.len() <= NAME_BYTES_MAX {
        return Ok(name);
    }
    Err(row.fault(
        column,
        text!(both:
            "membuat nama pasangan lebih dari {NAME_BYTES_MAX} bita; singkatlah",
            "makes the pair's name longer than {NAME_BYTES_MAX} bytes; shorten it"
        ),
    ))
}

/// The name in a row, and whether it is one person's.
fn name(row: &Row) -> Result<(String, bool), Fault> {
    let name = row.name(NAME, NAME_BYTES_MAX)?;
    if !cell::is_unknown(row.cell(DEPUTY)) {
        return Ok((joined(row, DEPUTY, &name, &row.name(DEPUTY, NAME_BYTES_MAX)?)?, false));
    }
    if is_pair(&name) || is_empty_box(&name) {
        return Ok((name, false));
    }
    // Degrees after a comma may stand on a line of their own.
    let mut persons: Vec<String> = Vec::new();
    for line in cell::lines(row.cell(NAME)).filter_map(cell::name) {
        match persons.last_mut().filter(|person| person.ends_with(',')) {
            Some(person) => person.extend([" ", &line]),
            None => persons.push(line),
        }
    }
    match persons.as_slice() {
        [] | [_] => Ok((name, true)),
        [head, deputy] => Ok((joined(row, NAME, head, deputy)?, false)),
        _ => Err(row.fault(NAME, text!(both:
            "punya lebih dari dua baris; tulis calon dan wakilnya dalam dua kolom, calon dan wakil",
            "has more than two lines; write the candidate and the running mate in two columns, calon and wakil"
        ))),
    }
}

/// The position of a column that says of half of the persons that they stand as running mates.
fn role_column(persons: &[&Row]) -> Option<usize> {
    let names_office = |text: &str| {
        ["bupati", "wali", "gub", "bup", "wakil", "calon", "kepala"]
            .iter()
            .any(|word| heading_key(text).contains(word))
    };
    let mut unused = persons.first()?.header().unused_columns().map(|(position, _)| position);
    unused.find(|position| {
        let deputies = persons.iter().filter(|row| is_deputy(row.at(*position))).count();
        deputies * 2 == persons.len() && persons.iter().all(|row| names_office(row.at(*position)))
    })
}

fn is_deputy(role: &str) -> bool {
    let role = heading_key(role);
    ["wakil", "wabup", "wagub", "wawal"].iter().any(|word| role.contains(word))
}

/// The pairs, in the order of their numbers. A row without a number continues the row above.
pub(super) fn pairs(rows: &[Row]) -> Result<Vec<Pair<'_>>, Fault> {
    let mut by_number: BTreeMap<u32, Vec<(&Row, String, bool)>> = BTreeMap::new();
    let mut above = None;
    for row in rows {
        above = if row.cell(NUMBER).is_empty() { above } else { ballot_number(row.cell(NUMBER)) };
        let (name, is_person) = name(row)?;
        by_number.entry(above.ok_or_else(|| wrong_number(row))?).or_default().push((row, name, is_person));
    }
    let persons: Vec<&Row> = by_number.values().flatten().filter(|one| one.2).map(|one| one.0).collect();
    let role = role_column(&persons);
    let is_couple = |rows: &Vec<(&Row, String, bool)>| matches!(rows.as_slice(), [(first, _, true), (second, _, true)] if first.position().sheet == second.position().sheet);
    let has_row_per_person = by_number.len() > 1
        && by_number
            .values()
            .all(|rows| is_couple(rows) || matches!(rows.as_slice(), [(_, name, _)] if is_empty_box(name)));
    let mut pairs = Vec::new();
    for (number, mut rows) in by_number {
        let stands_second = |row: &Row| role.is_some_and(|position| is_deputy(row.at(position)));
        if has_row_per_person {
            rows.sort_by_key(|(row, ..)| stands_second(row));
        }
        let (row, name) = match rows.as_slice() {
            [(row, name, is_person)] if !(*is_person && stands_second(row)) => (*row, name.clone()),
            [(row, head, _), (second, deputy, _)] if has_row_per_person && !stands_second(row) => {
                (*row, joined(second, NAME, head, deputy)?)
            }
            [(_, other, _), (row, ..), ..] if !row.cell(NUMBER).is_empty() => {
                let cause = text!(both: "sudah dipakai oleh {other:?}", "is already the number of {other:?}");
                return Err(row.fault(NUMBER, cause));
            }
            [_, (row, ..), ..] => return Err(wrong_number(row)),
            [(row, ..)] => {
                return Err(row.fault(NUMBER, text!(both:
                    "hanya punya calon wakil; beri calon dan wakilnya nomor urut yang sama",
                    "has only a running mate; give the candidate and the running mate the same ballot number"
                )));
            }
            [] => continue,
        };
        pairs.push(Pair { number, name, row });
    }
    Ok(pairs)
}

fn wrong_number(row: &Row) -> Fault {
    row.fault(
        NUMBER,
        text!(both:
            "harus nomor urut dari 1 sampai {BALLOT_NUMBER_MAX}",
            "must be a ballot number from 1 to {BALLOT_NUMBER_MAX}"
        ),
    )
}
