//! Checks a reviewer's second reading of a form: each total that the reviewer types must equal the sum of its parts.
//!
//! Invariant: the page's script and the server check the same list of sums. Neither uses the first reading.

use api_contract::dto::contests::Contest;
use api_site::web::paper::PEOPLE;
use serde::Serialize;

/// A group of boxes and the box that holds their sum.
#[derive(Serialize)]
pub(super) struct Sum {
    total: String,
    parts: Vec<String>,
    words: &'static str,
}

pub(super) fn of(contest: &Contest) -> Vec<Sum> {
    let sum = |total: &str, parts: &[&str], words| Sum {
        total: total.to_owned(),
        parts: parts.iter().map(|part| (*part).to_owned()).collect(),
        words,
    };
    let rows = PEOPLE.map(|(_, row, _)| {
        sum(&format!("{row}/total"), &[&format!("{row}/male"), &format!("{row}/female")], "L + P")
    });
    let columns = ["male", "female", "total"].map(|part| Sum {
        total: format!("/turnout/total/{part}"),
        parts: ["dpt", "dptb", "dpk"].map(|row| format!("/turnout/{row}/{part}")).into(),
        words: "B.1 + B.2 + B.3",
    });
    let votes = contest.options.iter().map(|option| format!("/votes/{}", option.id)).collect();
    let ballots = ["/ballots/used", "/ballots/returned", "/ballots/unused"];
    let others = [
        sum("/ballots/received", &ballots, "Digunakan + dikembalikan + tidak digunakan"),
        Sum { total: "/valid".to_owned(), parts: votes, words: "Jumlah perolehan suara" },
        sum("/total", &["/valid", "/invalid"], "Sah + tidak sah"),
        sum("/total", &["/ballots/used"], "Surat suara digunakan"),
        sum("/total", &["/turnout/total/total"], "Jumlah pengguna hak pilih"),
    ];
    rows.into_iter().chain(columns).chain(others).collect()
}

/// For each wrong sum, returns the JSON pointer of the total's box and an error message. A sum is checked only if all
/// its boxes are filled.
pub(super) fn faults(sums: &[Sum], typed: impl Fn(&str) -> String) -> Vec<(String, String)> {
    let count = |pointer: &str| typed(pointer).parse::<u32>().ok().map(u64::from);
    let fault = |Sum { total, parts, words }: &Sum| {
        let sum = parts.iter().map(|part| count(part)).sum::<Option<u64>>()?;
        let written = count(total).filter(|written| *written != sum)?;
        Some((total.clone(), format!("{words} = {sum}, tetapi kotak ini berisi {written}.")))
    };
    sums.iter().filter_map(fault).collect()
}
