//! CSV output (RFC 4180), with a byte order mark so that spreadsheets read it as UTF-8.
//!
//! Text that a spreadsheet could take for a formula is prefixed with an apostrophe.

use super::sheet::{ExportError, Sheet, Value, failed};

pub(super) const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

pub(super) fn bytes(sheet: &Sheet) -> Result<Vec<u8>, ExportError> {
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(BYTE_ORDER_MARK.to_vec());
    writer.write_record(sheet.headings().iter().map(cell)).map_err(failed)?;
    for row in &sheet.rows {
        writer.write_record(row.iter().map(cell)).map_err(failed)?;
    }
    let mut bytes = writer.into_inner().map_err(failed)?;
    if let Some(line) = sheet.cut_line() {
        bytes.extend_from_slice(line.as_bytes());
        bytes.extend_from_slice(b"\r\n");
    }
    Ok(bytes)
}

pub(super) fn cell(value: &Value) -> String {
    match value {
        Value::Text(text) if text.starts_with(['\t', '\r']) => format!("'{}", table::cell::escaped(text)),
        Value::Text(text) => table::cell::escaped(text).into_owned(),
        Value::Count(count) => count.to_string(),
        Value::Unknown => String::new(),
    }
}
