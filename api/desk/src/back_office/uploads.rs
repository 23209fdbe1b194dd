//! Parses an uploaded master data file in the same way as `rakit import`.
//!
//! One invalid row rejects the whole file. The decompressed size is limited.

use std::io::Read as _;

use api_contract::limits::BULK_BYTES_MAX;
use api_loading::accounts::{self, AccountList};
use api_loading::commands::UNPACKED_BYTES_MAX;
use api_loading::register::{Register, regions_shape, stations_shape};
use bytes::Bytes;
use table::{Fault, Input, Row, Shape};
use tally::units::to_u64;
use texts::text;

use super::failure::Failure;

/// Maximum accounts per file, since one page shows all their codes.
const ACCOUNTS_MAX: usize = 500;
/// Maximum stations per file. Loading more would take longer than a browser waits.
const STATIONS_MAX: usize = 200_000;
const FAULTS_MAX: usize = 20;

pub(super) enum Upload {
    Register(Register),
    Contests(serde_json::Value),
    Accounts(AccountList),
}

pub(super) fn failure(faults: impl IntoIterator<Item = Fault>) -> Failure {
    let sentences = faults.into_iter().take(FAULTS_MAX).map(|fault| {
        let message = fault.message().indonesian;
        message
            .strip_prefix("baris ")
            .map_or_else(|| format!("Berkas: {message}."), |rest| format!("Baris {rest}."))
    });
    Failure::faulty_file(sentences.collect())
}

/// Parses a file of the given kind. This call blocks.
pub(super) fn read(kind: &str, file: Bytes) -> Result<Upload, Failure> {
    let input = Input::of_bytes(file.into(), UNPACKED_BYTES_MAX).map_err(|fault| failure([fault]))?;
    let register = |input: Input, shape: &Shape, add: fn(&mut Register, &Row) -> Result<(), Fault>| {
        let mut register = Register::default();
        rows(input, shape, |row| add(&mut register, row).map(|()| register.size().1 <= STATIONS_MAX))?;
        Ok(Upload::Register(register))
    };
    match kind {
        "wilayah" => register(input, &regions_shape(), Register::add_region),
        "tps" => {
            let has_codes = stations_shape().fit(&input).complete;
            let hint = "Daftar TPS dengan nama kecamatan dan desa dibaca di halaman Muat pemilihan.";
            let read = register(input, &stations_shape(), Register::add_station);
            read.map_err(|failure| if has_codes { failure } else { failure.with_line(hint) })
        }
        "pemilihan" => contests(&input).map(Upload::Contests),
        "akun" => {
            let mut list = AccountList::default();
            rows(input, &accounts::shape(), |row| list.add(row).map(|()| list.rows.len() <= ACCOUNTS_MAX))?;
            Ok(Upload::Accounts(list))
        }
        _ => Err(Failure::unreadable()),
    }
}

/// Passes each row of the table to `add`, which returns false once the file has too many accounts or stations.
fn rows(
    input: Input,
    shape: &Shape,
    mut add: impl FnMut(&Row) -> Result<bool, Fault>,
) -> Result<(), Failure> {
    let table = input.into_rows().and_then(|input| api_loading::open(&input, shape));
    let mut table = table.map_err(|fault| failure([fault]))?.peekable();
    if table.peek().is_none() {
        return Err(Failure::bad_request("Berkas tidak berisi baris data."));
    }
    let mut faults = Vec::new();
    while let Some(row) = table.next().filter(|_| faults.len() < FAULTS_MAX) {
        match row.and_then(|row| add(&row)) {
            Ok(true) => {}
            Ok(false) => {
                return Err(Failure::bad_request(
                    "Paling banyak 500 akun atau 200.000 TPS sekali unggah. Untuk lebih banyak: rakit import.",
                ));
            }
            Err(fault) => faults.push(fault),
        }
    }
    if faults.is_empty() { Ok(()) } else { Err(failure(faults)) }
}

/// Parses an uploaded JSON file of contests. It may hold a list of contests, a single contest, or a `/contests`
/// response.
fn contests(input: &Input) -> Result<serde_json::Value, Failure> {
    // Read no more than the API's body limit, because parsed JSON takes many times as much memory as its text.
    let text = input.text().take(to_u64(BULK_BYTES_MAX));
    let value: serde_json::Value = serde_json::from_reader(text).map_err(|error| {
        let cause = text!(both:
            "bukan JSON yang sah, atau lebih dari 4 MB",
            "not valid JSON, or more than 4 MB"
        );
        failure([Fault::of_line(to_u64(error.line()), cause)])
    })?;
    if value.get("contests").is_some() {
        return Ok(value);
    }
    let list = if value.is_array() { value } else { serde_json::Value::Array(vec![value]) };
    Ok(serde_json::json!({ "contests": list }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(kind: &str, file: &'static [u8]) -> String {
        read(kind, Bytes::from_static(file)).err().unwrap().text()
    }

    #[test]
    fn upload_reports_each_invalid_row_with_its_line() {
        let text = refusal(
            "tps",
            b"code,registered\n3175091001087,250\n,1\n3175091001088,banyak\n3175091001089\n3175091001090,0",
        );
        for words in [
            "Baris 3: kolom code",
            "Baris 4: kolom registered: \"banyak\"",
            "Baris 5: 1 sel",
            "Baris 6: kolom registered",
        ] {
            assert!(text.contains(words), "{words}: {text}");
        }
        assert!(refusal("tps", b"code,registered\n").contains("tidak berisi"));
        assert!(refusal("wilayah", b"username,role,scope\nani,admin,0").contains("import accounts"));
    }

    #[test]
    fn contest_upload_accepts_each_json_layout() {
        for text in [r#"{"id":"a"}"#, r#"[{"id":"a"}]"#, "\u{feff}{\"contests\":[{\"id\":\"a\"}]}"] {
            let Ok(Upload::Contests(value)) = read("pemilihan", text.into()) else { panic!("{text}") };
            assert_eq!(value["contests"][0]["id"], "a");
        }
        assert!(refusal("pemilihan", b"{").contains("Baris 1"));
    }
}
