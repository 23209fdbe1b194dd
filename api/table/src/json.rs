//! Reads a JSON list of objects as a table. Nested keys are joined with dots.
//!
//! Invariant: one object of limited size is in memory at a time. The first object counts as line 2, after the header.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, BufRead};

use serde::de::{DeserializeSeed, Deserializer, Error as _, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use texts::text;

use crate::Fault;
use crate::spool::{RowWriter, write_row};

/// Keys under which an object may hold the list.
const LISTS: [&str; 3] = ["stations", "regions", "accounts"];
/// The column limit of a spreadsheet.
const COLUMNS_MAX: usize = 16_384;
/// A JSON file may have these keys outside its list. Their values describe where the list came from.
const FACTS: [&str; 2] = ["contest", "as_of"];
const FACTS_MAX: usize = 32;
/// Keys of an export that fill the column of another key, in entries that lack the other key.
const ALIASES: [(&str, &str); 2] =
    [("form.registered_total", "form.registered.total"), ("form.turnout_total", "form.turnout.total.total")];
/// Maximum length in bytes of a nested object's dotted name. An object with a longer name is not flattened and stays in
/// one cell, because flattening copies the name once for each key.
const NAME_BYTES_MAX: usize = 256;
/// Size limit of one entry in bytes, the same as for a line of a text file.
const ENTRY_BYTES_MAX: usize = 1 << 20;

/// Limits the size of one entry of a JSON file. A parsed entry takes many times more memory than its text.
#[derive(Default)]
pub struct EntryLimit(Cell<usize>);

struct LimitedReader<'l, R>(R, &'l EntryLimit);

impl<R: io::Read> io::Read for LimitedReader<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Self(text, limit) = self;
        let count = text.read(buffer)?;
        limit.0.set(limit.0.get() + count);
        if limit.fault().is_some() { Err(io::ErrorKind::InvalidData.into()) } else { Ok(count) }
    }
}

impl EntryLimit {
    /// Wraps `text` in a reader that fails when one JSON entry exceeds `ENTRY_BYTES_MAX`.
    pub fn watch<R: io::Read>(&self, text: R) -> impl io::Read {
        LimitedReader(text, self)
    }

    /// Restarts the byte count. Call it after each entry.
    pub fn reset(&self) {
        self.0.set(0);
    }

    /// Returns the error for the file if an entry has exceeded `ENTRY_BYTES_MAX`.
    pub fn fault(&self) -> Option<Fault> {
        (self.0.get() > ENTRY_BYTES_MAX).then(|| {
            Fault::of_file(text!(both:
                "satu isiannya lebih dari 1 MiB; hapus kunci yang tidak diperlukan",
                "has an entry of more than 1 MiB; remove the keys that are not needed"
            ))
        })
    }
}

/// Whether a text starts like an object or a list of objects. A title such as `[Rekap]` does not.
pub(crate) fn looks_like_json(text: impl BufRead) -> bool {
    let bytes = text.bytes().map_while(Result::ok).take(4_096);
    let start: Vec<u8> = bytes.filter(|byte| !byte.is_ascii_whitespace()).take(2).collect();
    [b"{\"", b"[{"].iter().any(|known| start == *known)
}

/// Writes a JSON list as rows. `text` is called twice: the first pass finds the columns, and the second writes the
/// rows. Returns the file's metadata, which is the values of the keys listed in `FACTS`.
pub(crate) fn convert<R: io::Read>(
    text: impl Fn() -> R,
    limit: &EntryLimit,
    rows: &mut RowWriter,
) -> io::Result<Cells> {
    let (mut header, mut positions) = (Vec::new(), BTreeMap::new());
    each_entry(text(), limit, |cells| {
        for (name, _) in cells {
            positions.entry(name).or_insert_with_key(|name| {
                header.push(name.clone());
                header.len() - 1
            });
        }
        if header.len() > COLUMNS_MAX { Err(io::Error::other("too many different keys")) } else { Ok(()) }
    })?;
    write_row(rows, &header)?;
    each_entry(text(), limit, |cells| {
        let mut row = vec![String::new(); header.len()];
        for (name, value) in cells {
            if let Some(cell) = positions.get(&name).and_then(|position| row.get_mut(*position)) {
                *cell = value;
            }
        }
        write_row(rows, &row)
    })
}

pub(crate) type Cells = Vec<(String, String)>;

fn each_entry(
    text: impl io::Read,
    limit: &EntryLimit,
    visit: impl FnMut(Cells) -> io::Result<()>,
) -> io::Result<Cells> {
    limit.reset();
    let mut json = serde_json::Deserializer::from_reader(limit.watch(text));
    let mut entries = Entries { visit, limit, facts: Vec::new() };
    json.deserialize_any(&mut entries).and_then(|()| json.end()).map_err(io::Error::other)?;
    Ok(entries.facts)
}

fn flatten(name: String, value: Value, cells: &mut Cells) {
    match value {
        Value::Null => {}
        Value::String(text) => cells.push((name, text)),
        Value::Object(object) if name.len() <= NAME_BYTES_MAX => {
            for (key, value) in object {
                flatten(if name.is_empty() { key } else { format!("{name}.{key}") }, value, cells);
            }
        }
        Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_) => {
            cells.push((name, value.to_string()));
        }
    }
}

fn resolve_aliases(cells: &mut Cells) {
    for (alias, column) in ALIASES {
        let position = |wanted: &str| cells.iter().position(|(name, _)| name == wanted);
        if let Some(position) = position(alias).filter(|_| position(column).is_none()) {
            column.clone_into(&mut cells[position].0);
        }
    }
}

struct Entries<'l, F> {
    visit: F,
    limit: &'l EntryLimit,
    facts: Cells,
}

impl<'de, F: FnMut(Cells) -> io::Result<()>> DeserializeSeed<'de> for &mut Entries<'_, F> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_seq(self)
    }
}

impl<'de, F: FnMut(Cells) -> io::Result<()>> Visitor<'de> for &mut Entries<'_, F> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a list of objects")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let mut lists = 0_u32;
        while let Some(key) = map.next_key::<String>()? {
            if LISTS.contains(&key.as_str()) {
                lists += 1;
                map.next_value_seed(&mut *self)?;
            } else if FACTS.contains(&key.as_str()) && self.facts.len() < FACTS_MAX {
                flatten(key, map.next_value()?, &mut self.facts);
            } else {
                map.next_value::<IgnoredAny>()?;
            }
            self.limit.reset();
        }
        if lists == 1 {
            Ok(())
        } else {
            Err(A::Error::custom(format!("expected one list of {}", LISTS.join(", "))))
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        while let Some(entry) = list.next_element()? {
            let mut cells = Vec::new();
            flatten(String::new(), Value::Object(entry), &mut cells);
            resolve_aliases(&mut cells);
            self.limit.reset();
            (self.visit)(cells).map_err(A::Error::custom)?;
        }
        Ok(())
    }
}
