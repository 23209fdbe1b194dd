//! Tables as files: CSV, XLSX, PDF.
//!
//! All three formats hold the same cells in the same order. XLSX and PDF also show a title and a source. Text is never
//! interpreted as a formula.

mod csv_file;
mod pdf;
mod pdf_columns;
pub mod region;
mod sheet;
mod workbook;

use axum::body::Body;
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use http::{HeaderValue, Response};

pub use self::sheet::{Column, ExportError, Sheet, Value};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Shape {
    /// RFC 4180, UTF-8.
    Csv,
    Xlsx,
    Pdf,
}

impl Shape {
    /// All formats, each with the name that selects it in a query string.
    pub const ALL: [(Self, &'static str); 3] = [(Self::Csv, "csv"), (Self::Xlsx, "xlsx"), (Self::Pdf, "pdf")];

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|(_, name)| *name == text).map(|(shape, _)| shape)
    }

    const fn media_type(self) -> &'static str {
        match self {
            Self::Csv => "text/csv; charset=utf-8; header=present",
            Self::Xlsx => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
            Self::Pdf => "application/pdf",
        }
    }
}

impl Sheet {
    pub fn bytes(&self, shape: Shape) -> Result<Vec<u8>, ExportError> {
        match shape {
            Shape::Csv => csv_file::bytes(self),
            Shape::Xlsx => workbook::bytes(self),
            Shape::Pdf => pdf::bytes(std::slice::from_ref(self)),
        }
    }

    /// The table as a download response.
    pub fn answer(&self, shape: Shape) -> Result<Response<Body>, ExportError> {
        let mut response = Response::new(Body::from(self.bytes(shape)?));
        let ending = Shape::ALL.into_iter().find(|(other, _)| *other == shape).map_or("", |(_, name)| name);
        let name = format!("attachment; filename=\"{}.{ending}\"", self.file);
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(shape.media_type()));
        headers.extend(HeaderValue::from_str(&name).ok().map(|name| (CONTENT_DISPOSITION, name)));
        Ok(response)
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// The number of pages of a PDF, and its text.
    pub(crate) fn pdf_text(bytes: &[u8]) -> (usize, String) {
        let document = lopdf::Document::load_mem(bytes).unwrap();
        let pages: Vec<u32> = document.get_pages().keys().copied().collect();
        let text = document.extract_text(&pages).unwrap();
        (pages.len(), text.lines().flat_map(|line| [line.trim_end(), "\n"]).collect())
    }

    fn sheet(rows: usize) -> Sheet {
        let column = |name: &str, numeric| Column { name: name.to_owned(), numeric };
        let row = |number: usize| {
            vec![Value::Text(format!("=TPS \u{201c}{number}\u{201d}")), Value::Count(1_234), Value::Unknown]
        };
        Sheet {
            title: "Formulir ditahan".to_owned(),
            source: "Rakit, indeks 7".to_owned(),
            notes: vec!["1. Calon Satu".to_owned()],
            file: "formulir".to_owned(),
            columns: vec![column("TPS", false), column("Suara", true), column("Sah", true)],
            rows: (0..rows).map(row).collect(),
            cut: rows > 100,
            ..Sheet::default()
        }
    }

    #[test]
    fn csv_export_escapes_spreadsheet_formulas() {
        let bytes = sheet(2).bytes(Shape::Csv).unwrap();
        let text = String::from_utf8(bytes).unwrap();
        let lines: Vec<&str> = text.trim_start_matches('\u{feff}').lines().collect();
        assert_eq!(
            lines,
            ["TPS,Suara,Sah", "'=TPS \u{201c}0\u{201d},1234,", "'=TPS \u{201c}1\u{201d},1234,"]
        );
    }

    #[test]
    fn xlsx_is_a_zip_with_a_worksheet() {
        let bytes = sheet(2).bytes(Shape::Xlsx).unwrap();
        assert!(bytes.starts_with(b"PK"));
        let held = |name: &[u8]| bytes.windows(name.len()).any(|window| window == name);
        assert!(held(b"xl/worksheets/sheet1.xml"));
    }

    #[test]
    fn pdf_prints_letters_with_diacritics_and_has_the_same_bytes_each_time() {
        let name = "\u{1e24}asan \u{15e}ahin \u{1e24}";
        let sheet = Sheet { notes: vec![format!("{name} \u{6f22}")], ..sheet(1) };
        let bytes = sheet.bytes(Shape::Pdf).unwrap();
        let (_, text) = pdf_text(&bytes);
        assert!(text.contains(&format!("{name} ?")), "{text}");
        assert_eq!(bytes, sheet.bytes(Shape::Pdf).unwrap());
    }

    #[test]
    fn pdf_cuts_no_number_and_no_name_for_any_number_of_options() {
        for options in [2, 5, 18, 200] {
            let names = (0..options).map(|number| {
                format!("{number}. H. Muhammad Abdurrahman - Hj. Siti Nurhaliza, S.E. akhir{number}.")
            });
            let columns = names.map(|name| Column { name, numeric: true });
            let region = format!("Kepulauan Bangka Belitung bagian timur laut dan {} ujung", "f".repeat(64));
            let counts = (0..options).map(|number| Value::Count(164_227_000 + number));
            let mut sheet = sheet(0);
            sheet.columns.splice(1.., columns);
            sheet.rows = vec![[region.into()].into_iter().chain(counts).collect()];
            let (_, text) = pdf_text(&sheet.bytes(Shape::Pdf).unwrap());
            for number in 0..options {
                assert!(
                    text.contains(&format!("164.227.{number:03}"))
                        && text.contains(&format!("akhir{number}.")),
                    "{text}"
                );
            }
            assert!(text.contains("ujung") && !text.contains('\u{2026}'), "{text}");
            assert_eq!(text.contains("Kolom bagian"), options > 5);
        }
    }

    #[test]
    fn pdf_prints_all_endnotes_in_full() {
        let endnotes = (0..40).map(|number| format!("{}akhir-{number}", "alasan ".repeat(60))).collect();
        let (_, text) = pdf_text(&Sheet { endnotes, ..sheet(30) }.bytes(Shape::Pdf).unwrap());
        assert_eq!((text.matches("alasan").count(), text.matches("akhir-").count()), (2_400, 40));
        assert!(text.lines().all(|line| line.len() < 250), "{text}");
    }

    #[test]
    fn pdf_splits_a_long_table_into_numbered_pages() {
        let pages = |rows| pdf_text(&sheet(rows).bytes(Shape::Pdf).unwrap());
        let (few, text) = pages(3);
        assert_eq!(few, 1);
        assert!(text.contains("Formulir ditahan") && text.contains("Rakit, indeks 7"), "{text}");
        assert!(text.contains("1. Calon Satu"), "{text}");
        let (many, text) = pages(150);
        assert!(many > 1);
        assert!(text.contains(&format!("Halaman {many} dari {many}")), "{text}");
        assert!(text.contains("Dipotong setelah 150 baris"), "{text}");
        assert_eq!(pages(0).0, 1);
    }
}
