//! Reads the candidate list (DCT). Builds contests from the candidates, the constituencies and the parties.
//!
//! Invariant: the order of rows does not matter. A party is on the ballot even where it has no candidate.

use std::collections::BTreeMap;

use api_contract::dto::contests::{Contest, ContestOption};
use api_loading::candidates_shape;
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::Value;
use table::{Fault, normalised};
use tally::command::NAME_BYTES_MAX;

use super::constituencies::{BALLOT_NUMBER_MAX, ConstituencyEntry, Party, number};
use super::contest_names::contest_name;

/// Limits memory use. A general election has 260,000 candidates.
const CANDIDATES_MAX: usize = 2_000_000;

/// Candidate names, keyed by party number (if any) and candidate number.
pub type CandidateList = BTreeMap<(Option<u32>, u32), Box<str>>;

/// Reads the candidates and groups them by constituency code.
pub fn read(
    file: &TableFile,
    constituencies: &BTreeMap<String, ConstituencyEntry>,
    parties: &[Party],
) -> Result<BTreeMap<String, CandidateList>, Failure> {
    let names: BTreeMap<String, &Party> = parties
        .iter()
        .flat_map(|party| [(normalised(&party.name), party), (party.number.to_string(), party)])
        .collect();
    let mut lists: BTreeMap<String, CandidateList> = BTreeMap::new();
    let mut capacity = 0..CANDIDATES_MAX;
    file.rows(&candidates_shape(), |row| {
        capacity.next().ok_or_else(|| {
            Fault::of_line(
                row.line(),
                text!(both:
                    "lebih dari 2 juta calon; bagi per provinsi",
                    "more than 2 million candidates; split the file by province"
                ),
            )
        })?;
        let code = row.code("kode_dapil")?.to_ascii_lowercase();
        let constituency = constituencies.get(&code).ok_or_else(|| {
            row.fault(
                "kode_dapil",
                text!(both: "tidak ada di tabel --constituencies", "is not in the table of --constituencies"),
            )
        })?;
        let party = names
            .get(normalised(&row.code("partai")?).trim_start_matches('0'))
            .filter(|party| party.stands_in(constituency));
        if party.is_none() && constituency.kind.council.is_some() {
            return Err(row.fault(
                "partai",
                text!(both:
                    "bukan partai di dapil ini; tulis nomor atau nama dari tabel --parties",
                    "is no party in this constituency; write a number or name from the table of --parties"
                ),
            ));
        }
        let name = row.name("nama", NAME_BYTES_MAX)?;
        if party.is_some_and(|party| party.name == name) {
            return Err(row.fault(
                "nama",
                text!(both:
                    "adalah partai, bukan calon; hapus baris ini",
                    "is the party, not a candidate; remove this row"
                ),
            ));
        }
        let key = (party.map(|party| party.number), number(row, "nomor_urut", BALLOT_NUMBER_MAX)?);
        match lists.entry(code).or_default().insert(key, name.into()) {
            Some(other) => Err(row.fault(
                "nomor_urut",
                text!(both: "sudah dipakai oleh {other:?}", "is already the number of {other:?}"),
            )),
            None => Ok(()),
        }
    })?;
    Ok(lists)
}

/// Builds the contest of a constituency. Option ids look like `2` for party 2 and `2-1` for its first candidate.
pub fn contest(constituency: &ConstituencyEntry, parties: &[Party], candidates: &CandidateList) -> Contest {
    let option = |id: String, name: &str, order: u32, party: Option<&Party>| ContestOption {
        id,
        name: name.to_owned(),
        order,
        color: None,
        party: party.map(|party| party.name.clone()),
    };
    let list = |party: Option<u32>| candidates.range((party, 0)..=(party, u32::MAX));
    let mut options: Vec<ContestOption> =
        list(None).map(|((_, order), name)| option(order.to_string(), name, *order, None)).collect();
    for party in parties.iter().filter(|party| party.stands_in(constituency)) {
        let number = party.number;
        options.push(option(number.to_string(), &party.name, number, Some(party)));
        options.extend(
            list(Some(number))
                .map(|((_, order), name)| option(format!("{number}-{order}"), name, *order, Some(party))),
        );
    }
    Contest {
        id: constituency.id.clone(),
        name: contest_name(constituency.kind, &constituency.name, constituency.regions.first().copied()),
        kind: constituency.kind.id.to_owned(),
        // A placeholder: nodes derive this field from `regions`.
        region: "0".to_owned(),
        regions: constituency.regions.iter().map(ToString::to_string).collect(),
        partial_forms: false,
        photo_required: false,
        reason_required: false,
        poll_day: None,
        options,
        exemptions: Vec::new(),
    }
}

/// The contest as JSON, without the values that neither the tables nor a flag give. A stored contest keeps those.
pub fn named_values(contest: &Contest) -> Value {
    fn drop_defaults(value: &mut Value) {
        if let Some(object) = value.as_object_mut() {
            object.retain(|_, value| !matches!(value, Value::Null | Value::Bool(false)));
        }
    }
    let mut value = serde_json::json!(contest);
    drop_defaults(&mut value);
    value.get_mut("options").and_then(Value::as_array_mut).into_iter().flatten().for_each(drop_defaults);
    value
}

#[cfg(test)]
mod tests {
    use super::super::constituencies;
    use super::*;

    const AREAS: &str = "jenis dapil,kode dapil,nama dapil,kode wilayah\nDPR RI,1101,ACEH I,1101\nDPR RI,1101,ACEH I,11.02\nDPRD PROVINSI,110001,ACEH 1,1101\nDPD,11,ACEH,11\n";
    const PARTIES: &str = "nomor_urut,nama,kode_wilayah\n2,Dua,\n1,Satu,\n21,Lokal,11\n";
    const LIST: &str =
        "kode_dapil,partai,nomor_urut,nama\n1101,2,1,Andr\u{e9}\n11,,1,Cut\n110001,Lokal,1,Teuku\n";

    fn load(areas: &str, list: &[u8]) -> Result<Vec<Contest>, Failure> {
        let areas = constituencies::read(&TableFile::embedded("dapil", areas.as_bytes())?)?;
        let parties = constituencies::parties(&TableFile::embedded("partai", PARTIES.as_bytes())?)?;
        let lists = read(&TableFile::embedded("calon", list)?, &areas, &parties)?;
        Ok(lists.iter().map(|(code, list)| contest(&areas[code], &parties, list)).collect())
    }

    #[test]
    fn local_parties_appear_only_on_local_ballots() {
        let contests = load(AREAS, LIST.as_bytes()).unwrap();
        let ids: Vec<Vec<&str>> = contests
            .iter()
            .map(|contest| contest.options.iter().map(|option| option.id.as_str()).collect())
            .collect();
        assert_eq!(ids, [vec!["1"], vec!["1", "2", "21", "21-1"], vec!["1", "2", "2-1"]]);
        assert_eq!(contests[2].regions, ["1101", "1102"]);
    }

    #[test]
    fn candidate_list_parses_identically_across_csv_dialects() {
        let variants: [Vec<u8>; 6] = [
            format!("sep=;\r\n{}", LIST.replace(',', ";").replace('\n', "\r\n")).into(),
            format!("\u{feff}DAFTAR CALON TETAP\n\n{LIST},,,\n\n").into(),
            LIST.replace("kode_dapil", " Kode Dapil")
                .replace(",1,", ",1.0,")
                .replace("Lokal", "LOKAL")
                .into(),
            LIST.replace('\n', "\r").trim_end().into(),
            LIST.chars().map(|letter| u8::try_from(letter).unwrap()).collect(),
            format!("\u{feff}{}", LIST.replace(',', "\t"))
                .encode_utf16()
                .flat_map(u16::to_le_bytes)
                .collect(),
        ];
        for variant in variants {
            assert_eq!(load(AREAS, &variant).unwrap(), load(AREAS, LIST.as_bytes()).unwrap());
        }
    }

    #[test]
    fn error_for_invalid_candidate_or_constituency_names_its_line() {
        let rows = [
            "1101,2,1,Budi",
            "1101,21,1,Budi",
            "9999,1,1,Budi",
            "1101,1,x,Budi",
            "1101,1,1,",
            "1101,1,1,Budi, S.H.",
            "1101,1,1",
            "1101,1,1,\"Budi\n1101,1,2,Ani",
        ];
        for row in rows {
            let fault = load(AREAS, format!("{LIST}\n{row}").as_bytes()).unwrap_err().text;
            assert!(fault.starts_with("calon") && fault.contains(" 6: "), "{row}: {fault}");
        }
        for row in [
            "DPR,1102,ACEH II,110101",
            "DPR,1102,ACEH II,1102",
            "DPR,1101,LAIN,1103",
            "MPR,1,A,12",
            "DPR,1102,A,1.10E+09",
        ] {
            let fault = load(&format!("{AREAS}{row}"), LIST.as_bytes()).unwrap_err().text;
            assert!(fault.starts_with("dapil") && fault.contains(" 6: "), "{row}: {fault}");
        }
    }
}
