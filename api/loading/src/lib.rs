//! The tables that operators import: their columns, and the conversion of their rows to master data.
//!
//! Invariant: `rakit import` and the back office read a file through these functions, so both accept the same files.
#![forbid(unsafe_code)]

pub mod accounts;
pub mod boxes;
pub mod commands;
mod comparison;
pub mod contests;
pub mod register;

use table::{Cause, Column, Fault, Input, Position, Shape, SumCheck, Table};
use texts::text;

pub use comparison::{Change, Comparison, halves};

/// The error for a wrong header may suggest which kind of table the file really is. To be suggested, a kind must have
/// at least this many of its columns in the file, or all its required columns.
const LIKENESS_COLUMNS_MIN: usize = 3;

pub fn constituencies_shape() -> Shape {
    let required =
        ["kode_dapil", "jenis_dapil", "nama_dapil", "kode_wilayah"].map(|name| Column::required(&[name]));
    let optional =
        [Column { sum: SumCheck::Warn, ..Column::optional(&["kursi"]) }, Column::optional(&["is_pecah"])];
    Shape { columns: required.into_iter().chain(optional).collect(), skips_sums: true }
}

pub fn parties_shape() -> Shape {
    let columns = vec![
        Column::required(&["nomor_urut", "no_urut"]),
        Column::required(&["nama", "nama_partai"]),
        Column::optional(&["kode_wilayah"]),
    ];
    Shape { columns, skips_sums: true }
}

pub fn candidates_shape() -> Shape {
    let columns = [
        Column::required(&["kode_dapil"]),
        Column::required(&["nomor_urut", "no_urut"]),
        Column::required(&["nama", "nama_calon"]),
        Column::optional(&["partai", "nama_partai"]),
    ];
    Shape { columns: columns.into_iter().chain(profile_columns()).collect(), skips_sums: true }
}

/// The optional columns with a contestant's short name and the file of the portrait. Lists of candidates have other
/// columns with similar names, which are not misspellings.
pub fn profile_columns() -> [Column; 2] {
    [["nama_singkat", "short_name"], ["foto", "portrait"]]
        .map(|names| Column { exact: true, ..Column::optional(&names) })
}

/// Opens a table. If its header does not match `shape`, the error also names the kind of table that matches best.
pub fn open(input: &Input, shape: &Shape) -> Result<Table, Fault> {
    Table::open(input, shape).map_err(|mut fault| {
        let own = shape.fit(input);
        if fault.line.is_none() || own.complete {
            return fault;
        }
        let known = [
            ("candidates --parties", parties_shape()),
            ("candidates --constituencies", constituencies_shape()),
            ("candidates", candidates_shape()),
            ("accounts", accounts::shape()),
            ("tallies", boxes::shape(&[])),
            ("stations", register::stations_shape()),
            ("regions", register::regions_shape()),
        ];
        let nearest = known.iter().map(|(verb, shape)| (shape.fit(input), verb)).max_by_key(|(fit, _)| *fit);
        let hint = match nearest
            .filter(|(fit, _)| *fit > own && (fit.complete || fit.columns >= LIKENESS_COLUMNS_MIN))
        {
            Some((_, verb)) => text!(both:
                "; berkas ini paling mirip tabel untuk `rakit import {verb}`",
                "; the file looks most like a table for `rakit import {verb}`"
            ),
            None => text!(both:
                "; ganti nama kolom; setup, tallies, regions dan stations juga menerima --columns (docs/running/master-data.md)",
                "; rename the columns; setup, tallies, regions and stations also take --columns (docs/running/master-data.md)"
            ),
        };
        fault.cause.indonesian.push_str(&hint.indonesian);
        fault.cause.english.push_str(&hint.english);
        fault
    })
}

/// The error for a row that has the same key as an earlier row, but different values.
pub fn repeated(row: &table::Row, first: Position) -> Fault {
    let Cause { indonesian, english } = first.text();
    row.fault(
        0,
        text!(both:
            "sudah ada di {indonesian} dengan isi lain; hapus salah satunya",
            "is in {english} already, with other values; remove one of them"
        ),
    )
}
