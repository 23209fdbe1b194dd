//! CSV output (RFC 4180), with a byte order mark so that spreadsheets read it as UTF-8.
//!
//! Text that a spreadsheet could take for a formula is prefixed with an apostrophe.

use std::io::Write;

use super::sheet::{ExportError, Sheet, Value, failed};

pub(super) const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

pub(super) fn bytes(sheet: &Sheet) -> Result<Vec<u8>, ExportError> {
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(BYTE_ORDER_MARK.to_vec());
    write_row(&mut writer, &sheet.headings()).map_err(failed)?;
    for row in &sheet.rows {
        write_row(&mut writer, row).map_err(failed)?;
    }
    let mut bytes = writer.into_inner().map_err(failed)?;
    if let Some(line) = sheet.cut_line() {
        bytes.extend_from_slice(line.as_bytes());
        bytes.extend_from_slice(b"\r\n");
    }
    Ok(bytes)
}

pub(super) fn write_row(writer: &mut csv::Writer<impl Write>, row: &[Value]) -> csv::Result<()> {
    let mut record = csv::ByteRecord::with_capacity(8 * row.len(), row.len());
    let mut digits = itoa::Buffer::new();
    for value in row {
        match value {
            Value::Text(text) if text.starts_with(['\t', '\r']) => {
                record.push_field(format!("'{}", table::cell::escaped(text)).as_bytes());
            }
            Value::Text(text) => record.push_field(table::cell::escaped(text).as_bytes()),
            Value::Count(count) => record.push_field(digits.format(*count).as_bytes()),
            Value::Unknown => record.push_field(b""),
        }
    }
    writer.write_byte_record(&record)
}
