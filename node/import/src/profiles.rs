//! The columns `nama_singkat` and `foto` of a candidate list.
//!
//! Invariant: a contest is changed only if one of its rows fills a column. Its rows then replace all its profiles.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use api_contract::dto::catalog::ContestPage;
use api_contract::dto::master::Defined;
use api_contract::dto::organiser::{ProfileEntry, ProfilesBody};
use api_contract::routes::OfficerCall;
use api_loading::candidates_shape;
use node_client::client::Client;
use node_client::table_file::{TableFile, localised};
use node_setup::failure::Failure;
use node_setup::text;
use table::{Fault, Row, cell};
use tally::contest::same_name;
use tally::organiser::{PROFILES_MAX, SHORT_NAME_BYTES_MAX};

use crate::constituencies::{BALLOT_NUMBER_MAX, ConstituencyEntry, number};
use crate::organiser::{read_image, upload};
use crate::writer::request;

const SHORT_NAME: &str = "nama_singkat";
const PORTRAIT: &str = "foto";

struct Entry {
    line: u64,
    number: u32,
    short_name: Option<String>,
    portrait: Option<PathBuf>,
}

/// The short names and portraits of one file.
#[derive(Default)]
pub struct Profiles {
    /// `None` for an uploaded file, whose paths must not be read on the node.
    directory: Option<PathBuf>,
    /// All rows of each contest, also those that fill neither column.
    contests: BTreeMap<String, Vec<Entry>>,
    /// The first line whose short name or portrait is not read.
    unread_line: Option<u64>,
}

fn filled<'r>(row: &'r Row, column: &'static str) -> Option<&'r str> {
    // `NA` may be a pair's initials.
    Some(row.cell(column)).filter(|text| !cell::is_unknown(text) || column == SHORT_NAME && *text == "NA")
}

impl Profiles {
    /// The paths of portraits are relative to the directory of `file`.
    pub fn beside(file: &Path) -> Self {
        let directory = file.parent().map(Path::to_owned).unwrap_or_default();
        Self { directory: Some(directory), ..Self::default() }
    }

    /// Reads a list of candidates that [`crate::candidates::read`] has accepted. `path` is that of `file`.
    pub fn of_candidates(
        file: &TableFile,
        path: &Path,
        constituencies: &BTreeMap<String, ConstituencyEntry>,
    ) -> Result<Self, Failure> {
        let mut profiles = Self::beside(path);
        file.rows(&candidates_shape(), |row| {
            let constituency = constituencies.get(&row.code("kode_dapil")?.to_ascii_lowercase());
            if let Some(constituency) = constituency.filter(|one| one.kind.council.is_none()) {
                return profiles.add(row, &constituency.id, number(row, "nomor_urut", BALLOT_NUMBER_MAX)?);
            }
            if filled(row, SHORT_NAME).or_else(|| filled(row, PORTRAIT)).is_some() {
                profiles.unread_line.get_or_insert_with(|| row.line());
            }
            Ok(())
        })?;
        profiles.check().map_err(|fault| file.failure(&fault))?;
        Ok(profiles)
    }

    /// Reads the row of the contestant with this ballot number, and checks the file of its portrait.
    pub fn add(&mut self, row: &Row, contest: &str, number: u32) -> Result<(), Fault> {
        let short_name =
            filled(row, SHORT_NAME).map(|_| row.name(SHORT_NAME, SHORT_NAME_BYTES_MAX)).transpose()?;
        let directory = self.directory.as_ref().filter(|_| !row.cell(PORTRAIT).contains("://"));
        if directory.is_none() && filled(row, PORTRAIT).is_some() {
            self.unread_line.get_or_insert_with(|| row.line());
        }
        // A table from Windows separates folders with backslashes.
        let portrait = filled(row, PORTRAIT).zip(directory);
        let portrait = portrait.map(|(path, directory)| directory.join(path.replace('\\', "/")));
        if let Some(path) = &portrait {
            read_image(path).map_err(|cause| row.fault(PORTRAIT, cause))?;
        }
        let entries = self.contests.entry(contest.to_owned()).or_default();
        let is_namesake = |other: &&Entry| {
            other.short_name.as_ref().zip(short_name.as_ref()).is_some_and(|(one, two)| same_name(one, two))
        };
        if let Some(Entry { line, .. }) = short_name.as_ref().and_then(|_| entries.iter().find(is_namesake)) {
            return Err(row.fault(
                SHORT_NAME,
                text!(both:
                    "sudah dipakai di baris {line}; pilih yang lain",
                    "is already used in line {line}; choose another"
                ),
            ));
        }
        entries.push(Entry { line: row.line(), number, short_name, portrait });
        Ok(())
    }

    /// Says which cells were skipped. They are no faults, because published lists of candidates have a column `foto`.
    pub fn warning(&self) -> Option<String> {
        self.unread_line.map(|line| {
            if self.directory.is_none() {
                return text!(
                    "kolom foto tidak dibaca, mulai baris {line}; foto calon hanya dimuat oleh `rakit setup`",
                    "the column foto is not read, first in line {line}; only `rakit setup` loads portraits"
                );
            }
            text!(
                "tidak dibaca, mulai baris {line}: nama_singkat dan foto dalam daftar partai, serta foto yang berupa alamat web",
                "not read, first in line {line}: nama_singkat and foto in a party list, and a foto that is a web address"
            )
        })
    }

    /// Whether the file has no short name and no portrait.
    pub fn is_empty(&self) -> bool {
        self.given().next().is_none()
    }

    /// The contests with at least one short name or portrait.
    fn given(&self) -> impl Iterator<Item = (&String, &Vec<Entry>)> {
        let is_filled = |entry: &Entry| entry.short_name.is_some() || entry.portrait.is_some();
        self.contests.iter().filter(move |(_, entries)| entries.iter().any(is_filled))
    }

    /// Checks each contest as a whole. Call it after the last row.
    pub fn check(&self) -> Result<(), Fault> {
        for (_, entries) in self.given() {
            if let Some(entry) = entries.get(PROFILES_MAX) {
                return Err(Fault::of_line(
                    entry.line,
                    text!(both:
                        "nama_singkat dan foto hanya untuk paling banyak {PROFILES_MAX} peserta; kosongkan kolom itu",
                        "nama_singkat and foto are for at most {PROFILES_MAX} contestants; empty these columns"
                    ),
                ));
            }
            let has_portraits = entries.iter().any(|entry| entry.portrait.is_some());
            if let Some(entry) = entries.iter().find(|entry| has_portraits && entry.portrait.is_none()) {
                return Err(Fault::of_line(
                    entry.line,
                    text!(both:
                        "kolom foto kosong; beri foto untuk semua peserta pemilihan ini, atau tidak sama sekali",
                        "column foto is empty; give a portrait for all contestants of this contest, or for none"
                    ),
                ));
            }
        }
        Ok(())
    }

    /// Moves a contest's profiles to the identifier that it has in the cluster.
    pub fn rename_contest(&mut self, listed: &str, stored: &str) {
        if let Some(entries) = self.contests.remove(listed) {
            self.contests.insert(stored.to_owned(), entries);
        }
    }

    /// Uploads the portraits and stores the profiles. The contests must be stored already.
    pub async fn store(&self, client: &Client) -> Result<Defined, Failure> {
        self.send(client).await.map_err(|mut failure| {
            let cause = failure.text.trim_end_matches('.');
            failure.text = text!(
                "{cause}. Kontesnya tersimpan; jalankan lagi untuk sisanya",
                "{cause}. The contests are stored; run this again for the rest"
            );
            failure
        })
    }

    async fn send(&self, client: &Client) -> Result<Defined, Failure> {
        let mut defined = Defined::default();
        for (contest, entries) in self.given() {
            let body = body(client, contest, entries).await?;
            defined.add(client.call(&request(OfficerCall::DefineProfiles, &body)?).await?.value);
        }
        Ok(defined)
    }
}

async fn body(client: &Client, contest: &str, entries: &[Entry]) -> Result<ProfilesBody, Failure> {
    let path = format!("/api/v1/contests/{contest}?consistency=linearizable");
    let options = client.get::<ContestPage>(&path).await?.value.contest.options;
    let mut profiles = Vec::new();
    for option in options {
        let Some(entry) = entries.iter().find(|entry| entry.number == option.order) else { continue };
        let mut profile =
            ProfileEntry { option: option.id, short_name: entry.short_name.clone(), portrait: None };
        if let Some(path) = &entry.portrait {
            let name = path.display().to_string();
            let image =
                read_image(path).map_err(|cause| Failure::usage(format!("{name}: {}", localised(&cause))))?;
            profile.portrait = Some(upload(client, &name, image).await?);
        }
        profiles.push(profile);
    }
    if profiles.len() != entries.len() {
        return Err(Failure::precondition(text!(
            "{contest}: nomor urut di berkas berbeda dari yang tersimpan; koreksi kontesnya dahulu",
            "{contest}: the file's ballot numbers differ from the stored ones; correct the contest first"
        )));
    }
    Ok(ProfilesBody { contest: contest.to_owned(), profiles })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::constituencies;

    fn read(rows: &str) -> Profiles {
        let table = |text: &str| TableFile::embedded("tabel", text.as_bytes()).unwrap();
        let areas = "jenis_dapil,kode_dapil,nama_dapil,kode_wilayah\nDPD,31,DKI,31\nDPR,3101,DKI I,3101\n";
        let list = table(&format!("kode_dapil,nomor_urut,nama,nama_singkat,foto\n{rows}\n"));
        let areas = constituencies::read(&table(areas)).unwrap();
        Profiles::of_candidates(&list, "calon.csv".as_ref(), &areas).unwrap()
    }

    #[test]
    fn links_and_portraits_of_party_lists_are_skipped_with_a_warning() {
        for row in ["3101,1,Ani,,1.jpg", "3101,1,Ani,Ani,", "31,2,Ani,,https://dct.example/1.jpg"] {
            let profiles = read(&format!("31,1,Budi,,\n{row}"));
            assert!(profiles.is_empty() && profiles.warning().unwrap().contains("line 3"), "{row}");
        }
    }

    #[test]
    fn marks_for_an_empty_cell_are_no_short_names_or_paths() {
        for mark in ["-", "\u{2013}", "#N/A", "NULL", "nan"] {
            let profiles = read(&format!("31,1,Ani,{mark},{mark}\n3101,1,Budi,{mark},{mark}"));
            assert!(profiles.is_empty() && profiles.warning().is_none(), "{mark}");
        }
        assert!(!read("31,1,Nur - Ani,NA,NA").is_empty());
    }
}
