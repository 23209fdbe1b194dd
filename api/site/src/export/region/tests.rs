//! Tests that exports of the sample country add up to the totals on its pages.

use std::io::Read as _;
use std::sync::Arc;

use api_contract::dto::text::grouped;
use api_reads::fixture::{Country, ModelView, form, ppwp, station};
use api_reads::ports::{Queries as _, StateView};
use api_reads::standing::Standing;
use serde_json::Value;
use tally::aggregate::{Aggregate, Totals};
use tally::contest::{Contest, ContestOption};
use tally::region::RegionCode;
use tally::row::{Row, RowKey};
use tally::sample::{self, World};

use super::chunks::{Chunks, Source};
use super::{Format, Order};
use crate::export::tests::pdf_text;

fn country() -> Arc<Country> {
    let country = Country::new();
    country.report(station("1101011001001"), form([90, 41, 7]));
    country.report(station("5101011002003"), form([10, 20, 30]));
    country
}

fn file(country: &Country, region: &str, format: Format, packed: bool) -> Vec<u8> {
    export(
        country.local().unwrap(),
        Order { contest: ppwp(), region: sample::region(region), format, packed },
    )
}

pub(crate) fn export(view: Arc<dyn StateView>, order: Order) -> Vec<u8> {
    let contest = api_reads::elections::find(&*view, &order.contest).unwrap().unwrap();
    let standing = Standing::read(&*view, order.format.outlet(), &contest, order.region).unwrap().unwrap();
    let mut chunks = Chunks::of(Source { view, standing }, order).unwrap();
    let mut bytes = Vec::new();
    loop {
        let (chunk, last) = chunks.next().unwrap();
        bytes.extend(chunk);
        if last {
            return bytes;
        }
    }
}

#[test]
fn export_file_names_are_parsed_strictly() {
    let region = RegionCode::parse("3175").unwrap();
    for (name, format) in [
        ("3175.csv", Format::Csv),
        ("3175.xlsx", Format::Xlsx),
        ("3175.pdf", Format::Pdf),
        ("3175.json", Format::Json),
        ("3175.cdf.json", Format::Cdf),
    ] {
        assert_eq!(Format::parse(name), Some((region, format)), "{name}");
    }
    for name in ["3175", "3175.", "3175.CSV", "317.csv", ".csv", "3175.csv.json", "3175.cdf"] {
        assert_eq!(Format::parse(name), None, "{name}");
    }
}

#[test]
fn station_rows_in_csv_add_up_to_the_region_totals() {
    let country = country();
    let bytes = file(&country, "0", Format::Csv, false);
    assert!(bytes.windows(2).any(|pair| pair == b"\r\n"));
    let mut reader = csv::Reader::from_reader(&*bytes);
    let head = reader.headers().unwrap().clone();
    let names: Vec<&str> = head.iter().collect();
    assert_eq!(
        names[..8],
        ["station", "nation", "province", "regency", "district", "village", "state", "revision"]
    );
    let column = |name: &str| names.iter().position(|other| *other == name).unwrap();
    let (votes, total, male) = (column("votes.100025"), column("total"), column("turnout.total.male"));
    let rows: Vec<csv::StringRecord> = reader.records().map(Result::unwrap).collect();
    assert_eq!(rows.len(), 12 * 2 * 3);
    let sum = |column: usize| rows.iter().filter_map(|row| row[column].parse::<u64>().ok()).sum::<u64>();
    let totals = country.local().unwrap().aggregate(&ppwp(), RegionCode::NATION).unwrap().unwrap().totals;
    assert_eq!((totals.votes[1], totals.total), (sum(votes), sum(total)));
    assert!(sum(male) > 0);
    let absent = rows.iter().find(|row| &row[6] == "absent").unwrap();
    assert_eq!((&absent[7], &absent[votes], &absent[total]), ("0", "", ""), "unknown is empty, not zero");
    assert_eq!(&rows[0][5], "Kelurahan Satu");
}

#[test]
fn all_table_formats_contain_the_same_numbers() {
    let country = country();
    let shape =
        api_loading::boxes::shape(&country.local().unwrap().contest(&ppwp()).unwrap().unwrap().options);
    let read = |format| -> Vec<(String, Vec<Option<u32>>)> {
        let input =
            table::Input::of_bytes(file(&country, "0", format, false), 1 << 20).unwrap().into_rows().unwrap();
        let rows = table::Table::open(&input, &shape).unwrap().map(Result::unwrap);
        let counts = |row: &table::Row| {
            (1..shape.columns.len()).map(|column| row.count(column, 999).unwrap()).collect()
        };
        rows.map(|row| (row.code(0).unwrap(), counts(&row))).collect()
    };
    let plain = read(Format::Csv);
    assert_eq!(
        (plain.len(), plain[0].0.as_str(), &plain[0].1[22..25]),
        (72, "1101011001001", &[Some(90), Some(41), Some(7)][..])
    );
    for format in [Format::Xlsx, Format::Json, Format::PeopleCsv, Format::PeopleXlsx] {
        assert_eq!(read(format), plain, "{format:?}");
    }
    let text = String::from_utf8(file(&country, "11", Format::PeopleCsv, false)).unwrap();
    assert!(
        text.starts_with("\u{feff}Kode TPS;Provinsi;")
            && text.contains("2. H. Prabowo")
            && text.contains("\n11.01.01.1001.001;Aceh;"),
        "{text}"
    );
}

#[test]
fn gzipped_export_decompresses_to_the_plain_file() {
    let country = country();
    for format in [Format::Csv, Format::Json, Format::Cdf] {
        let packed = file(&country, "0", format, true);
        let mut unpacked = Vec::new();
        flate2::read::GzDecoder::new(&*packed).read_to_end(&mut unpacked).unwrap();
        assert!(unpacked == file(&country, "0", format, false), "{format:?}");
        assert!(packed.len() < unpacked.len() / 4, "{format:?}");
    }
}

#[test]
fn json_export_lists_stations_with_their_forms() {
    let file: Value = serde_json::from_slice(&file(&country(), "11", Format::Json, false)).unwrap();
    let stations = file["stations"].as_array().unwrap();
    assert_eq!(stations.len(), 6);
    assert_eq!(file["region"]["code"], "11");
    assert_eq!(stations[0]["form"]["votes"]["100026"], 90);
    assert_eq!((&stations[1]["state"], &stations[1]["form"]), (&Value::from("absent"), &Value::Null));
    assert_eq!(stations[0]["district"], "Kecamatan Satu");
}

#[test]
fn region_without_forms_still_exports() {
    let country = Country::new();
    for (_, format) in ["csv", "xlsx", "pdf", "json", "cdf.json"]
        .map(|ending| Format::parse(&format!("0.{ending}")).unwrap())
    {
        assert!(!file(&country, "0", format, false).is_empty(), "{format:?}");
    }
}

#[test]
fn region_is_exported_as_xlsx_and_as_readable_pdf() {
    let country = country();
    assert!(file(&country, "0", Format::Xlsx, false).starts_with(b"PK"));
    let (_, text) = pdf_text(&file(&country, "0", Format::Pdf, false));
    for words in
        ["Aceh", "Luar Negeri", "Jumlah", "2. H. Prabowo Subianto", "bukan hasil resmi", "Halaman 1 dari 1"]
    {
        assert!(text.contains(words), "{words}: {text}");
    }
}

#[test]
fn pdf_has_every_option_of_a_long_ballot() {
    const PARTIES: u32 = 9;
    const CANDIDATES: u32 = 3;
    let option = |id: String, name: String, order, party: &String| ContestOption {
        party: Some(party.clone()),
        ..sample::option(&id, &name, order)
    };
    // As in real master data, each party has one option for itself, followed by its candidates. Candidate numbers start
    // at 1 in each party.
    let options = (1..=PARTIES)
        .flat_map(|party| {
            let name = format!("Partai {party}");
            let own = option(party.to_string(), name.clone(), party, &name);
            let candidate =
                move |order| option(format!("{party}-{order}"), format!("Calon {order}"), order, &name);
            std::iter::once(own).chain((1..=CANDIDATES).map(candidate))
        })
        .collect();
    let contest = Contest { options, ..sample::contest() };
    let mut world = World::founded(&sample::Country { contest, ..sample::Country::default() });
    let options = u64::from(PARTIES * (CANDIDATES + 1));
    for (region, first) in [("0", 96_214_000), ("11", 12_345_000)] {
        let totals = Totals { votes: (first..first + options).collect(), ..Totals::default() };
        let sums = Row::Aggregate(Aggregate { totals, ..Aggregate::default() });
        world.model.put(RowKey::Aggregate(ppwp(), sample::region(region)), sums);
    }
    let view = Arc::new(ModelView::new(world.model.rows().clone(), world.index, 0, ""));
    let order = Order { contest: ppwp(), region: RegionCode::NATION, format: Format::Pdf, packed: false };
    let (pages, text) = pdf_text(&export(view, order));
    assert_eq!(pages, 8, "9 parties on 2 sheets, then 36 boxes, 6 on a sheet");
    assert!(text.contains(&grouped(4 * 96_214_000 + 6)), "the first party's total: {text}");
    for place in 0..options {
        for count in [96_214_000 + place, 12_345_000 + place] {
            assert!(text.contains(&grouped(count)), "{count}: {text}");
        }
    }
    for words in [
        "No. 9 (partai saja)",
        "No. 9.3",
        "9. Partai 9: 11,11%",
        "9. Partai 9 (suara partai saja)",
        "9.3. Calon 3 (Partai 9)",
        "bagian 8 dari 8",
        "Halaman 8 dari 8",
    ] {
        assert!(text.contains(words), "{words}: {text}");
    }
    assert_eq!(text.matches("Tidak sah").count(), pages, "sums are on every sheet: {text}");
}

#[test]
fn subregion_votes_sum_to_the_total_in_nist_export() {
    let report: Value = serde_json::from_slice(&file(&country(), "0", Format::Cdf, false)).unwrap();
    assert_eq!(report["@type"], "ElectionResults.ElectionReport");
    assert_eq!(report["Status"], "unofficial-partial");
    assert_eq!(report["GeneratedDate"].as_str().map(str::len), Some("2024-02-14T15:40:00Z".len()));
    let units = report["GpUnit"].as_array().unwrap();
    assert_eq!(units.len(), 13);
    assert_eq!(units[0]["ComposingGpUnitIds"].as_array().map(Vec::len), Some(12));
    let contest = &report["Election"][0]["Contest"][0];
    let counts = contest["ContestSelection"][0]["VoteCounts"].as_array().unwrap();
    let count = |unit: &str| counts.iter().find(|count| count["GpUnitId"] == unit).unwrap()["Count"].as_u64();
    let children: u64 = counts[1..].iter().map(|count| count["Count"].as_u64().unwrap()).sum();
    assert_eq!((count("unit-0"), children), (Some(100), 100));
    assert_eq!(count("unit-11"), Some(90));
}
