//! Checks that downloaded files open in common desktop programs.
//!
//! Invariant: the numbers that `LibreOffice` and poppler read equal those in the CSV file and in `/results`.

use kit::command::CommandOutput;
use kit::country::{CONTEST, stations};
use serde_json::Value;
use tempfile::TempDir;
use tests::cluster::Cluster;
use tests::files::write_bytes;
use tests::program::{require, run};
use tokio::process::Command;

use super::{counted, election_report};

/// Downloads a result file into a folder.
async fn file(cluster: &Cluster, folder: &TempDir, name: &str) -> std::path::PathBuf {
    let url = format!("{}/api/v1/exports/{CONTEST}/{name}", cluster.nodes()[0].public);
    let path = folder.path().join(name);
    write_bytes(&path, &cluster.download(&url).await);
    path
}

async fn ran(program: &str, words: &[&str], home: &TempDir) -> CommandOutput {
    let mut command = Command::new(program);
    command.args(words).current_dir(home.path()).env("HOME", home.path());
    run(&mut command).await.expect_code(0)
}

/// Downloads the workbook `NAME.xlsx`, and returns the CSV that `LibreOffice` makes of it.
async fn converted(cluster: &Cluster, folder: &TempDir, name: &str) -> Vec<u8> {
    require(&["/usr/bin/soffice"]);
    let book = file(cluster, folder, &format!("{name}.xlsx")).await;
    let words = ["--headless", "--convert-to", "csv", "--outdir", "dari-excel", book.to_str().unwrap()];
    ran("soffice", &words, folder).await;
    std::fs::read(folder.path().join(format!("dari-excel/{name}.csv"))).expect("what LibreOffice read")
}

/// Parses CSV whose cells contain no line breaks.
fn cells(text: &str) -> Vec<Vec<String>> {
    let cell = |cell: &str| cell.trim_matches('"').to_owned();
    text.trim_start_matches('\u{feff}').lines().map(|line| line.split(',').map(cell).collect()).collect()
}

/// A region's workbook has the same rows as its CSV file.
async fn workbook(cluster: &Cluster, folder: &TempDir, region: &str, rows: usize) {
    let opened = String::from_utf8(converted(cluster, folder, region).await).unwrap();
    let plain = std::fs::read_to_string(file(cluster, folder, &format!("{region}.csv")).await).unwrap();
    let (opened, plain) = (cells(&opened), cells(&plain));
    assert_eq!(opened.len(), 1 + rows, "{:?}", opened.first());
    let head = |rows: &[Vec<String>]| rows[0].clone();
    assert_eq!(head(&opened).len(), head(&plain).len(), "{:?}", head(&opened));
    let other = opened[1..].iter().zip(&plain[1..]).find(|(opened, plain)| opened != plain);
    assert_eq!((other, opened.len()), (None, plain.len()), "rows of the workbook and of the comma file");
}

async fn document(cluster: &Cluster, folder: &TempDir, results: &Value) {
    require(&["/usr/bin/pdftotext"]);
    let document = file(cluster, folder, "0.pdf").await;
    let text = ran("pdftotext", &["-layout", document.to_str().unwrap(), "-"], folder).await.stdout;
    let grouped = |count: &Value| {
        let digits = count.to_string();
        let (thousands, rest) = digits.split_at(digits.len().saturating_sub(3));
        if thousands.is_empty() { rest.to_owned() } else { format!("{thousands}.{rest}") }
    };
    for option in ["100025", "100026", "100027"] {
        let votes = grouped(&results["totals"]["votes"][option]);
        assert!(text.contains(&votes), "{votes}: {text}");
    }
    for words in ["WILAYAH 31", "WILAYAH 32", "PASANGAN 3", "bukan hasil resmi", "Halaman 1 dari 1"] {
        assert!(text.contains(words), "{words}: {text}");
    }
}

async fn common_data_format(cluster: &Cluster, folder: &TempDir, results: &Value) {
    for code in ["0", "31", "3101", "310101", "3101011001"] {
        let path = file(cluster, folder, &format!("{code}.cdf.json")).await;
        let report: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).expect("JSON");
        assert_eq!(election_report::complaints(&report), [""; 0], "{code}: {report}");
        if code == "0" {
            let contest = &report["Election"][0]["Contest"][0];
            for selection in contest["ContestSelection"].as_array().unwrap() {
                let option = selection["CandidateIds"][0].as_str().unwrap().trim_start_matches("candidate-");
                let counts = selection["VoteCounts"].as_array().unwrap();
                let own = counts.iter().find(|count| count["GpUnitId"] == "unit-0").unwrap();
                assert_eq!(own["Count"], results["totals"]["votes"][option], "{option}");
            }
        }
    }
}

#[tokio::test]
#[ignore = "needs LibreOffice and Poppler"]
async fn downloads_open_in_desktop_programs() {
    let (cluster, _) = counted().await;
    let folder = tempfile::Builder::new().prefix("rakit-berkas-").tempdir().expect("a folder");
    let results = cluster.public(0, &format!("/api/v1/results/{CONTEST}/0")).await.json();
    assert_eq!(results["progress"]["stations"], stations().len(), "{results}");
    common_data_format(&cluster, &folder, &results).await;
    document(&cluster, &folder, &results).await;
    workbook(&cluster, &folder, "32", 120).await;
    let opened = converted(&cluster, &folder, "32.people").await;
    let opened = String::from_utf8_lossy(&opened);
    let lines: Vec<&str> = opened.lines().collect();
    assert!(
        lines[1].contains("versi") && lines[2].contains("PASANGAN 3") && lines[3].starts_with("32.01."),
        "{opened}"
    );
    assert_eq!(lines.len(), 3 + 120 + 1);
    assert!(lines[123].starts_with("Jumlah,"), "{opened}");
}

#[tokio::test]
#[ignore = "needs LibreOffice and Poppler"]
async fn workbook_has_every_station_of_a_large_province() {
    const VILLAGES: u32 = 75;
    const STATIONS: u32 = 800;
    let cluster = Cluster::single().await;
    let villages: Vec<(String, u32)> =
        (0..VILLAGES).map(|village| (format!("320101{}", 1_001 + village), STATIONS)).collect();
    cluster.load(&villages).await;
    let folder = tempfile::Builder::new().prefix("rakit-berkas-").tempdir().expect("a folder");
    workbook(&cluster, &folder, "32", usize::try_from(VILLAGES * STATIONS).unwrap()).await;
}
