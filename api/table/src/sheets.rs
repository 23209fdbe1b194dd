//! Chooses the sheets of a workbook that hold a table.
//!
//! Invariant: a sheet that has the table's required columns is read or stops the file, unless it lacks a defining column.

use texts::text;

use crate::fault::shortened;
use crate::{Fault, Fit, Header, Input, Shape};

/// The sheets to read, and the names of the others. A file of text is one sheet.
pub(crate) struct Sheets {
    pub(crate) first: (Input, Header),
    pub(crate) later: Vec<(Input, Header)>,
    pub(crate) skipped: Vec<String>,
}

/// The header of each sheet that has one, and the index of the first that fits best.
fn headers(input: &Input, shape: &Shape) -> Result<(Vec<(Input, Header)>, usize), Fault> {
    let mut found = Vec::new();
    for sheet in input.sheets() {
        if let Some(header) = Header::find(&sheet, shape)? {
            found.push((sheet, header));
        }
    }
    let best = found.iter().enumerate().rev().max_by_key(|(_, (_, header))| header.rank());
    let (best, _) = best.ok_or_else(empty)?;
    Ok((found, best))
}

fn empty() -> Fault {
    Fault::of_file(text!(both: "tidak berisi apa pun", "is empty"))
}

impl Sheets {
    pub(crate) fn choose(input: &Input, shape: &Shape) -> Result<Self, Fault> {
        let (found, best) = headers(input, shape)?;
        let model = &found[best].1;
        model.check()?;
        let mut is_read = Vec::new();
        for (_, header) in &found {
            let holds_table = header.fit().complete && header.rank().1 == model.rank().1;
            if holds_table {
                header.check()?;
                if !header.has_columns_of(model) {
                    return Err(other_columns(header, model));
                }
            }
            is_read.push(holds_table);
        }
        let (mut read, mut skipped) = (Vec::new(), Vec::new());
        for ((sheet, header), is_read) in found.into_iter().zip(is_read) {
            if is_read {
                read.push((sheet, header));
            } else {
                skipped.extend(header.sheet().map(shortened));
            }
        }
        let mut read = read.into_iter();
        Ok(Self { first: read.next().ok_or_else(empty)?, later: read.collect(), skipped })
    }
}

fn other_columns(header: &Header, model: &Header) -> Fault {
    let other = shortened(model.sheet().unwrap_or_default());
    header.locate(Fault::of_line(
        header.line,
        text!(both:
            "kolomnya berbeda dari lembar {other:?}; samakan judul kolomnya, atau pilih lembar dengan --sheet",
            "has other columns than sheet {other:?}; give both the same headings, or choose sheets with --sheet"
        ),
    ))
}

impl Shape {
    /// The header that matches best, even if it is not valid.
    pub fn header(&self, input: &Input) -> Option<Header> {
        let (mut found, best) = headers(input, self).ok()?;
        Some(found.swap_remove(best).1)
    }

    pub fn fit(&self, input: &Input) -> Fit {
        self.header(input).map(|header| header.fit()).unwrap_or_default()
    }
}
