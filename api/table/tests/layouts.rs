//! Tests of tables that are laid out for print: sheets, headers of several lines, merged cells, sums and signatures.
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fmt::Write as _;
use std::io::{Cursor, Write as _};
use std::sync::mpsc;

use table::{Column, Fault, Input, Shape, SumCheck, SumLines, Table};

/// The name of a sheet, its rows with commas between the cells, and its merged cells.
type Sheet<'s> = (&'s str, &'s str, &'s [&'s str]);

fn xlsx(sheets: &[Sheet<'_>]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let mut add = |name: &str, text: &str| {
        archive.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        archive.write_all(text.as_bytes()).unwrap();
    };
    let kind = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let (mut listed, mut links) = (String::new(), String::new());
    for (id, (name, rows, merged)) in sheets.iter().enumerate() {
        write!(listed, r#"<sheet name="{name}" sheetId="{id}" r:id="r{id}"/>"#).unwrap();
        write!(links, r#"<Relationship Id="r{id}" Type="{kind}/worksheet" Target="worksheets/{id}.xml"/>"#)
            .unwrap();
        let mut xml = "<worksheet><sheetData>".to_owned();
        for (line, row) in (1..).zip(rows.lines()) {
            write!(xml, r#"<row r="{line}">"#).unwrap();
            for (column, text) in ('A'..).zip(row.split(',')) {
                write!(xml, r#"<c r="{column}{line}" t="inlineStr"><is><t>{text}</t></is></c>"#).unwrap();
            }
            xml.push_str("</row>");
        }
        xml.push_str("</sheetData><mergeCells>");
        for cells in *merged {
            write!(xml, r#"<mergeCell ref="{cells}"/>"#).unwrap();
        }
        add(&format!("xl/worksheets/{id}.xml"), &format!("{xml}</mergeCells></worksheet>"));
    }
    let book = format!(r#"<Relationship Id="b" Type="{kind}/officeDocument" Target="xl/workbook.xml"/>"#);
    add("_rels/.rels", &format!("<Relationships>{book}</Relationships>"));
    add("xl/workbook.xml", &format!(r#"<workbook xmlns:r="{kind}"><sheets>{listed}</sheets></workbook>"#));
    add("xl/_rels/workbook.xml.rels", &format!("<Relationships>{links}</Relationships>"));
    archive.finish().unwrap().into_inner()
}

/// The rows as `code name voters`, and the lines of sums.
fn read(
    bytes: impl Into<Vec<u8>>,
    sheets: &[String],
    sum: SumCheck,
) -> Result<(Vec<String>, SumLines), String> {
    let columns = vec![
        Column::required(&["kode_tps"]),
        Column { defining: true, ..Column::optional(&["nama_desa"]) },
        Column { sum, ..Column::optional(&["dpt_jumlah", "dpt"]) },
    ];
    let read = || {
        let input = Input::of_bytes(bytes.into(), 1 << 20)?.into_rows()?.with_sheets(sheets)?;
        let (sender, sums) = mpsc::channel();
        let mut rows = Vec::new();
        let table = Table::open(&input, &Shape { columns, skips_sums: true })?;
        for row in table.on_sums(move |lines| sender.send(lines).unwrap()) {
            let row = row?;
            rows.push(format!("{} {} {}", row.cell(0), row.cell(1), row.count(2, 999)?.unwrap_or(0)));
        }
        Ok((rows, sums.try_recv().unwrap()))
    };
    read().map_err(|fault: Fault| fault.message().english)
}

fn rows(bytes: impl Into<Vec<u8>>) -> Result<Vec<String>, String> {
    read(bytes, &[], SumCheck::Stop).map(|(rows, _)| rows)
}

const EAST: Sheet<'_> = ("Timur", "kode_tps,nama_desa,dpt\n11,Jati,400\nJumlah,,400", &[]);
const WEST: Sheet<'_> = ("Barat", "Judul\nDPT,Kode TPS,Nama Desa\n300,21,Ulin\n700,Total", &[]);

#[test]
fn all_sheets_with_the_header_are_read() {
    let cover = ("Sampul", "DAFTAR TPS\nKPU", &[][..]);
    let summary = ("Rekap", "kode_tps,dpt\n2,700", &[][..]);
    let book = xlsx(&[cover, summary, EAST, ("Kosong", "", &[]), WEST]);
    assert_eq!(rows(book.clone()).unwrap(), ["11 Jati 400", "21 Ulin 300"]);
    assert_eq!(read(book.clone(), &["timur".to_owned()], SumCheck::Stop).unwrap().0, ["11 Jati 400"]);
    assert!(
        read(book, &["Utara".to_owned()], SumCheck::Stop)
            .unwrap_err()
            .contains("Sampul, Rekap, Timur, Barat")
    );
}

#[test]
fn fault_names_its_sheet() {
    for (rows_of_sheet, message) in [
        ("kode_tps,nama_desa,dpt\n21,Ulin,3OO", "sheet \"Barat\", line 2: column dpt"),
        ("kode_tps,nama_desa\n21,Ulin", "sheet \"Barat\", line 1: has other columns"),
    ] {
        let fault = rows(xlsx(&[EAST, ("Barat", rows_of_sheet, &[])])).unwrap_err();
        assert!(fault.starts_with(message), "{fault}");
    }
}

#[test]
fn merged_name_holds_for_each_row_but_a_merged_count_does_not() {
    let text = "Kode TPS,Nama Desa,DPT\n,,L,P,Jumlah\n11,Jati,1,2,3\n12\n13,,2,2,4";
    let book = xlsx(&[("A", text, &["A1:A2", "B1:B2", "C1:E1", "B3:B4", "E3:E4"])]);
    assert_eq!(rows(book).unwrap(), ["11 Jati 3", "12 Jati 0", "13  4"]);
}

#[test]
fn headings_and_footers_for_print_give_the_same_rows() {
    for text in [
        "kodeTps,NAMADESA,D P T\n11,Jati,400\n",
        "Kode,Nama,DPT\nTPS,Desa,(orang)\n11,Jati,400\n",
        "Kode TPS,Nama Desa,DPTb,,DPT,\n,,L,Jumlah,L,Jumlah\n11,Jati,1,2,200,400\n",
        "kode_tps,nama_desa,dpt\n11,Jati,400\n,Jati Total,400\n,Mengetahui,\"Jati, 1 Mei 2029\"\n,Ani,Budi\n",
    ] {
        assert_eq!(rows(text), Ok(vec!["11 Jati 400".to_owned()]), "{text}");
    }
    assert!(rows("kode_tps,nama_desa,dpt\n11,Jati,400\n,Ketua,Sekretaris\n12,Jati,300\n").is_err());
}

#[test]
fn wrong_sum_is_named_or_stops_the_table() {
    let text = "kode_tps,nama_desa,dpt\n11,Jati,400\nJumlah,,400\n21,Ulin,300\nJ U M L A H,,950\n";
    let message = "line 5: column dpt: \"950\" is not the sum of its rows, which is 700";
    assert!(rows(text).unwrap_err().starts_with(message));
    let (_, sums) = read(text, &[], SumCheck::Warn).unwrap();
    assert_eq!(sums.positions.iter().map(|position| position.line).collect::<Vec<_>>(), [3, 5]);
    assert!(matches!(&sums.wrong[..], [fault] if fault.message().english.starts_with(message)));
}
