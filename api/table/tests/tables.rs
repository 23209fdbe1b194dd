//! Tests that read one small table in all the file formats and variants that users produce.
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::io::{Cursor, Write as _};

use proptest::prelude::*;
use table::{Column, Fault, Input, Shape, Table, cell};

const CLEAN: &str =
    "kode,nama,suara\n3101011001001,\"JUM\u{2019}AT, \"\"PAGI\"\"\",1234\n3101011001002,Andr\u{e9},\n";

fn shape() -> Shape {
    let columns =
        vec![Column::required(&["kode", "code"]), Column::required(&["nama"]), Column::optional(&["suara"])];
    Shape { columns, skips_sums: true }
}

fn open(bytes: impl Into<Vec<u8>>) -> Result<Table, Fault> {
    Table::open(&Input::of_bytes(bytes.into(), 1 << 20)?.into_rows()?, &shape())
}

type Entry = (String, String, Option<u32>);

/// Parses a table. Returns one result per row: the code, name and vote count, or an error message.
fn rows(bytes: impl Into<Vec<u8>>) -> Vec<Result<Entry, String>> {
    let entry = |row: table::Row| {
        row.check()?;
        Ok((row.code("kode")?, row.name("nama", 200)?, row.count("suara", 99_999)?))
    };
    let message = |fault: Fault| fault.message().english;
    match open(bytes) {
        Ok(table) => table.map(|row| row.and_then(entry).map_err(message)).collect(),
        Err(fault) => vec![Err(message(fault))],
    }
}

fn expected() -> Vec<Result<Entry, String>> {
    vec![
        Ok(("3101011001001".into(), "JUM\u{2019}AT, \"PAGI\"".into(), Some(1_234))),
        Ok(("3101011001002".into(), "Andr\u{e9}".into(), None)),
    ]
}

fn archive(files: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, text) in files {
        archive.start_file(*name, zip::write::SimpleFileOptions::default()).unwrap();
        archive.write_all(text.as_bytes()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn ods(rows: &str) -> Vec<u8> {
    let content = format!(
        "<office:document-content><table:table table:name=\"a\">{rows}</table:table></office:document-content>"
    );
    let manifest = "<manifest:manifest></manifest:manifest>";
    let kind = "application/vnd.oasis.opendocument.spreadsheet";
    archive(&[("mimetype", kind), ("META-INF/manifest.xml", manifest), ("content.xml", &content)])
}

#[test]
fn all_file_formats_give_same_rows() {
    let with = |separator: &str| CLEAN.replace(", ", "\0").replace(',', separator).replace('\0', ", ");
    let texts = [
        CLEAN.to_owned(),
        with(";"),
        with("\t"),
        with("|"),
        format!("\u{feff}sep=;\r\n{}", with(";").replace('\n', "\r\n")),
        CLEAN.replace('\n', "\r"),
        CLEAN.trim_end().to_owned(),
        format!("[Rekap] \"TPS,,\nDicetak 20/02/2024,,\n,,\n\n{CLEAN},,\n , ,\n\n"),
        CLEAN.replace("kode,nama,suara", " CODE ,Nama:,\"SUARA\n\""),
        format!("{CLEAN}kode,nama,suara\nJumlah,,1234\n,TOTAL SEMUA,1234\n"),
        CLEAN.replace('\n', ",\n"),
        CLEAN
            .replace("suara\n", "suara,catatan\n")
            .replace("1234\n", "1234,\"dua\nbaris, ya\"\n")
            .replace(",\n", ",,\n"),
        CLEAN.replace("3101011001001", "31.01.01.1001.001").replace("3101011001002", "3101011001002.0"),
        CLEAN.replace("3101011001001", "'3101011001001'").replace("3101011001002", "3.101011001002E+12"),
        CLEAN.replace("3101011001001", "=\"3101011001001\"").replace("\u{e9},", "e\u{301}\u{a0},N/A"),
        with(";").replace("1234", "1.234"),
        CLEAN.replace("1234", "\"1,234\""),
        r#"{"x":[1],"stations":[{"kode":3101011001001,"nama":"JUM\u2019AT, \"PAGI\"","suara":1234},
            {"nama":"Andr\u00e9","kode":"3101011001002","suara":null}]}"#
            .to_owned(),
    ];
    for text in texts {
        assert_eq!(rows(text.clone()), expected(), "{text}");
    }
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(CLEAN.as_bytes()).unwrap();
    let marked = format!("\u{feff}{CLEAN}");
    for bytes in [
        encoding_rs::WINDOWS_1252.encode(CLEAN).0.into_owned(),
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        CLEAN.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        gzip.finish().unwrap(),
    ] {
        assert_eq!(rows(bytes.clone()), expected(), "{bytes:?}");
    }
}

#[test]
fn single_accent_late_in_a_large_file_keeps_its_letter() {
    for name in ["Andr\u{e9}", "JUM\u{2019}AT", "\u{201c}\u{d1}\u{d2}NG\u{201d}"] {
        let text = format!("kode,nama\n{}31,{name}", "31,DKI\n".repeat(20_000));
        for bytes in [text.as_bytes(), &encoding_rs::WINDOWS_1252.encode(&text).0] {
            assert_eq!(rows(bytes).pop(), Some(Ok(("31".into(), name.into(), None))));
        }
    }
}

#[test]
fn faulty_row_is_reported_without_stopping_the_read() {
    for (row, message) in [
        ("31,\"DKI,1", "line 3: a quote opens in this line"),
        ("31,DKI", "line 3: 2 cells, but the header has 3"),
        ("31,DKI, JAKARTA,", "line 3: 4 cells, but the header has 3"),
        ("3.10101E+12,A,1", "line 3: column kode: \"3.10101E+12\" was rounded by a spreadsheet"),
        ("31,A,8O", "line 3: column suara: \"8O\" is not a whole number"),
        ("31,A,1.234", "line 3: column suara: \"1.234\" may mean 1234 or a fraction"),
        ("31,A,100000", "line 3: column suara: \"100000\" is more than 99999"),
        ("31,,1", "line 3: column nama: \"\" must be a name"),
    ] {
        let mut found = rows(CLEAN.replacen('\n', &format!("\r\n\r\n{row}\r\n"), 1));
        let fault = found.remove(0).unwrap_err();
        assert!(fault.starts_with(message), "{fault}");
        assert_eq!(found, expected(), "{row}");
    }
    let mixed = [CLEAN.as_bytes(), b"31,JUM\x92AT,1\n"].concat();
    assert!(rows(mixed)[2].as_ref().unwrap_err().contains("save as UTF-8"));
}

#[test]
fn error_for_a_faulty_file_names_the_cause() {
    let cell = "<table:table-cell office:value-type=\"float\" office:value=\"1\" table:number-columns-repeated=\"9000\"/>";
    for (bytes, message) in [
        (
            b"judul\nid;name;x\n1;2;3".to_vec(),
            "line 2: there is no column kode, nama; this line has: id, name, x",
        ),
        (b"kode,nama,suraa\n".to_vec(), "line 1: column \"suraa\" is unknown; write \"suara\""),
        (b"kode,nama,Nama\n".to_vec(), "line 1: column \"Nama\" appears twice"),
        (b" \n".to_vec(), "is empty"),
        (b"\xff\xfe".to_vec(), "is empty"),
        (b"\x89PNG\0\0\0\x0dIHDR".to_vec(), "is not a table"),
        (b"%PDF-1.7".to_vec(), "this is a PDF"),
        (b"\x1f\x8b\x08\0".to_vec(), "cannot be read"),
        (b"PK\x03\x04broken".to_vec(), "cannot be read"),
        (archive(&[("xl/a.xml", &" ".repeat(2 << 20))]), "holds more than 1 MiB"),
        (
            ods(&format!("<table:table-row table:number-rows-repeated=\"9000\">{cell}</table:table-row>")),
            "holds more than",
        ),
    ] {
        let fault = rows(bytes).remove(0).unwrap_err();
        assert!(fault.starts_with(message), "{fault}");
    }
}

#[test]
fn ods_sheet_keeps_row_numbers_and_full_codes() {
    let text = |text: &str| {
        format!("<table:table-cell office:value-type=\"string\"><text:p>{text}</text:p></table:table-cell>")
    };
    let number =
        |text: &str| format!("<table:table-cell office:value-type=\"float\" office:value=\"{text}\"/>");
    let row = |cells: &[String]| format!("<table:table-row>{}</table:table-row>", cells.concat());
    let sheet = [
        row(&["<table:table-cell/>".to_owned()]),
        row(&["kode", "nama", "suara"].map(text)),
        row(&[number("3101011001002"), text("Andr\u{e9}")]),
        row(&[number("31"), text("A"), number("1.234")]),
    ];
    let found = rows(ods(&sheet.concat()));
    assert_eq!(found[0], expected()[1]);
    assert!(found[1].as_ref().unwrap_err().starts_with("line 4: column suara"), "{found:?}");
}

#[test]
fn count_parser_accepts_only_unambiguous_numbers() {
    for (text, separator, count) in [
        ("100.0", b',', 100),
        ("100,00", b';', 100),
        ("007", b',', 7),
        ("2.40E+02", b',', 240),
        ("4.100000e+01", b',', 41),
        ("1 234", b'\t', 1_234),
        ("1.234.567", b'|', 1_234_567),
        ("1.234,00", b'\t', 1_234),
        ("\u{ff14}\u{ff11}", b',', 41),
    ] {
        assert_eq!(cell::count(text, separator), Ok(Some(count)), "{text}");
    }
    for text in [
        "1,234",
        "1.5",
        "-1",
        "0.100",
        "12.34.5",
        "1e3",
        "1,23E+03",
        "1,25E+01",
        "41 suara",
        "2024-02-14",
        "#DIV/0!",
    ] {
        assert!(cell::count(text, b';').is_err(), "{text}");
    }
}

proptest! {
    #[test]
    fn escaping_prevents_spreadsheet_formulas_and_is_reversible(text in "[=+@a;' \"\t\n-]{0,12}") {
        let escaped = cell::escaped(&text);
        prop_assert_eq!(cell::unescaped(&escaped), text.as_str());
        let formula = |part: &str| part.trim_start_matches([' ', '"']).starts_with(['=', '+', '-', '@']);
        prop_assert!(!escaped.split([';', '\t', '\n']).any(formula));
    }

    #[test]
    fn rejected_row_round_trips_through_the_rejects_file(name in "[=a;,'\" ]{1,12}") {
        let write = |records: &[Vec<String>]| {
            let mut writer = csv::Writer::from_writer(Vec::new());
            records.iter().try_for_each(|record| writer.write_record(record)).unwrap();
            writer.into_inner().unwrap()
        };
        let file = write(&[["kode", "nama"], ["3101011001001", &name]].map(|row| row.map(str::to_owned).to_vec()));
        let row = open(file).unwrap().next().unwrap().unwrap();
        let again = open(write(&[row.reject_header(), row.reject("=why")])).unwrap().next().unwrap().unwrap();
        prop_assert_eq!((again.code(0), again.verbatim(1)), (row.code(0), row.verbatim(1)));
        prop_assert_eq!((again.reject_header(), again.reject("x")), (row.reject_header(), row.reject("x")));
    }

    #[test]
    fn broken_line_does_not_hide_later_rows(broken in "1,[1a,\"]{0,12}") {
        let found = rows(CLEAN.replacen('\n', &format!("\n{broken},,\n"), 1));
        prop_assert_eq!(&found[1..], &expected()[..]);
    }
}

#[test]
fn second_header_row_must_match_the_first() {
    for same in ["KODE,Nama:,SUARA", "code, nama ,suara", "kode,nama,suara,"] {
        assert_eq!(rows(CLEAN.replace("1234\n", &format!("1234\n{same}\n"))), expected(), "{same}");
    }
    let refusal = "line 3: this header has other columns than that in line 1";
    for other in ["kode,suara,nama", "Nama,Code,Suara", "kode,nama", "kode,calon 2,calon 1", "tps,suara,nama"]
    {
        let read = rows(CLEAN.replace("1234\n", &format!("1234\n{other}\n")));
        assert!(matches!(&read[..], [Ok(_), Err(fault)] if fault.starts_with(refusal)), "{other}: {read:?}");
    }
    // The file holds two tables, and the second header is the better match for the expected columns. The reader must
    // report an error instead of silently skipping the first table's rows.
    for first in ["kode,nama\n31,DKI", "TPS;p1;p2\n3101011001003;5;6"] {
        let read = rows(format!("{first}\n{CLEAN}"));
        assert!(
            matches!(&read[..], [Err(fault)] if fault.starts_with("line 2: data above the header")),
            "{read:?}"
        );
    }
    assert_eq!(rows(format!("Kode:,31.01,Nama:,SERIBU\nDicetak:,20.02.2024\n{CLEAN}")), expected());
    assert_eq!(rows("kode,nama\n31,KODE\n"), [Ok(("31".into(), "KODE".into(), None))]);
}

#[test]
fn totals_row_is_skipped_but_account_named_total_is_kept() {
    let shape =
        Shape { columns: vec![Column::required(&["akun"]), Column::required(&["peran"])], skips_sums: false };
    let input =
        Input::of_bytes("akun,peran\ntotal,admin\nakun,admin\nTotal,2\nJumlah semua,\n".into(), 1 << 20);
    let keys: Vec<String> = Table::open(&input.unwrap(), &shape)
        .unwrap()
        .map(|row| row.unwrap().cell("akun").to_owned())
        .collect();
    assert_eq!(keys, ["total", "akun"]);
}

#[test]
fn json_size_limit_applies_per_entry() {
    let open = |text: String| Input::of_bytes(text.into(), 1 << 30).unwrap().into_rows();
    let huge = open(format!(r#"[{{"kode":"33","nama":"A","x":[{}0]}}]"#, "0,".repeat(600_000)));
    assert!(huge.unwrap_err().message().english.contains("more than 1 MiB"));
    let entries = vec![format!(r#"{{"kode":"33","nama":"{}"}}"#, "A".repeat(2_000)); 600].join(",");
    let long =
        open(format!(r#"{{"contest":"ppwp","stations":[{entries}],"as_of":{{"rehearsal":true}}}}"#)).unwrap();
    assert_eq!((long.fact("contest"), long.fact("as_of.rehearsal")), (Some("ppwp"), Some("true")));
}

#[test]
fn line_without_a_key_stops_the_table_whatever_its_words() {
    for line in
        ["Wilayah,Banyak,Sebutan", "Wilayah,2024,Sebutan", "Total per desa,Banyak,Sebutan", "1,3,2", ",2,1"]
    {
        let read = rows(CLEAN.replace("1234\n", &format!("1234\n{line}\n")));
        assert!(
            matches!(&read[..], [Ok(_), Err(fault)] if fault.contains("another table")),
            "{line}: {read:?}"
        );
    }
}

#[test]
fn titles_and_column_numbers_are_skipped() {
    let text = CLEAN.replace("suara\n", "suara\n(1),(2),(3)\n").replace("1234\n", "1234\nHalaman 2\n1,2,3\n");
    assert_eq!(rows(format!("{text}Sumber: KPU,,\n")), expected());
}
