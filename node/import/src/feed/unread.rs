//! Finds votes in the columns that are not read.
//!
//! Invariant: a candidate may have any name. So a column of counts holds votes, unless its name or its numbers
//! show that it counts something else.

use api_contract::dto::form::COUNT_MAX;
use node_setup::text;
use table::{ColumnKey as _, Fault, Header, Row, cell, normalised};

use super::layout::Layout;
use super::numbering;

/// Words for an option of a contest.
const OPTION_WORDS: &str = "calon caleg candidate kandidat kosong parpol partai party pasangan paslon";
/// Words for a value that is derived from votes.
const DERIVED_WORDS: &str =
    "margin pct pemenang percent percentage persen persentase rank selisih share winner";
/// Words for identifiers, times, notes, voters and ballot papers.
const OTHER_WORDS: &str = "\
    ballots baris batch catatan code count dapil desa disabilitas district dpk dpt dptb foto golput hadir id \
    index jam kab kabupaten kec kecamatan kel kelurahan ket keterangan kode laki lat latitude line lon \
    longitude masuk nama name no nomor note notes number operator partisipasi pemantau pemilih pengguna \
    perempuan petugas photo photos province provinsi putaran regency registered relawan revisi revision \
    round row rt rusak rw saksi station status surat tahun tanggal time tps ts turnout unggah unnamed urut \
    versi version village voters waktu wilayah year";

#[derive(Clone, Copy, Eq, PartialEq)]
enum Name {
    /// `suara_pN` or `votes.ID`.
    OwnVotes,
    /// Such as `4. Dodi` or `Kotak kosong`.
    Option,
    /// Such as `Dodi`.
    Unknown,
}

struct Suspect {
    position: usize,
    name: Name,
    /// The number of cells that hold a count, less the number of cells that hold anything else.
    balance: i64,
    has_votes: bool,
    /// The number of rows whose sums leave no votes for this column, less the number of other rows with a count in it.
    explained: i64,
}

/// The columns that are not read and may hold votes.
pub(super) struct UnreadColumns(Vec<Suspect>);

/// What a column's name says. `None` if the column holds no votes.
fn classify(text: &str) -> Option<Name> {
    let name = normalised(text);
    let words: Vec<&str> = name.split('_').collect();
    let has = |list: &str| list.split_whitespace().any(|word| words.contains(&word));
    let is_number = |word: &str| word.trim_start_matches('p').parse::<u16>().is_ok();
    if has(DERIVED_WORDS) || text.contains('%') {
        return None;
    }
    if numbering::is_numbered(&name) || name.trim_start_matches("form_").starts_with("votes_") {
        return Some(Name::OwnVotes);
    }
    let is_ordinal = |word: &str| ["no", "nomor", "urut"].contains(&word);
    let is_numbered = words.iter().find(|word| **word != "suara").is_some_and(|word| is_number(word))
        || words.windows(2).any(|pair| is_ordinal(pair[0]) && is_number(pair[1]));
    // Names such as `id_partai` and `jumlah_calon` are about options, but name none.
    let names_one = has("kosong suara votes") || words.iter().any(|word| is_number(word));
    let known = || OPTION_WORDS.split_whitespace().chain(OTHER_WORDS.split_whitespace()).chain(["jumlah"]);
    let names_one = names_one || words.iter().any(|word| known().all(|known| known != *word));
    let is_about_options = has("code id kode surat") || has("jumlah no nomor urut") && !names_one;
    if is_numbered || has(OPTION_WORDS) {
        return (is_numbered || !is_about_options).then_some(Name::Option);
    }
    // Men, women and their sum.
    let is_people = ["l", "lk", "p", "pr", "j"].contains(&name.as_str());
    (!cell::is_sum_label(&name) && !is_people && !has(OTHER_WORDS)).then_some(Name::Unknown)
}

impl UnreadColumns {
    pub(super) fn of(header: &Header, layout: &Layout) -> Self {
        // Before the first column that is read, a number without a telling name counts the rows.
        let first = (0..layout.shape.columns.len()).filter_map(|column| column.position(header)).min();
        let suspect = |(position, text): (usize, &str)| {
            let can_be_unknown = !layout.names_columns && Some(position) > first;
            let name = classify(text).filter(|name| *name != Name::Unknown || can_be_unknown)?;
            Some(Suspect { position, name, balance: 0, has_votes: false, explained: 0 })
        };
        // In a table with a row for each box, the options are rows.
        Self(header.unused_columns().filter(|_| layout.keyed.is_none()).filter_map(suspect).collect())
    }

    pub(super) fn note(&mut self, layout: &Layout, row: &Row) {
        let needs_counts = self.0.iter().any(|suspect| suspect.name == Name::Unknown);
        let counts = needs_counts.then(|| layout.counts(row).ok()).flatten().unwrap_or_default();
        let votes: u64 =
            counts.get(layout.votes()).into_iter().flatten().flatten().copied().map(u64::from).sum();
        let [valid, invalid, _] =
            counts.last_chunk().copied().unwrap_or_default().map(|count| count.map(u64::from));
        for suspect in &mut self.0 {
            let step = match cell::count(row.at(suspect.position), row.header().separator) {
                Ok(None) => 0,
                Ok(Some(count)) if count <= u64::from(COUNT_MAX) => {
                    // A column of only 0 and 1 is a flag, unless the valid votes include it.
                    let is_in_sum = count > 0 && valid == Some(votes.saturating_add(count));
                    suspect.has_votes |= count > 1 || is_in_sum || suspect.name == Name::Option;
                    let is_sum = [votes, votes.saturating_add(invalid.unwrap_or(0))].contains(&count);
                    let step = if is_sum || valid == Some(votes) { 1 } else { -1 };
                    suspect.explained = suspect.explained.saturating_add(if count > 0 { step } else { 0 });
                    1
                }
                Ok(Some(_)) | Err(_) => -1,
            };
            suspect.balance = suspect.balance.saturating_add(step);
        }
    }

    /// A fault for each column with votes. `is_left_out` says that a mapping omits these columns.
    pub(super) fn with_votes(&self, header: &Header, is_left_out: bool) -> Vec<Fault> {
        let has_votes = |suspect: &&Suspect| match suspect.name {
            Name::OwnVotes => true,
            Name::Option => suspect.has_votes && suspect.balance >= 0,
            Name::Unknown => suspect.has_votes && suspect.balance >= 0 && suspect.explained <= 0,
        };
        let fault = |suspect: &Suspect| {
            let number = suspect.position.saturating_add(1);
            let cause = if is_left_out {
                text!(both:
                    "tampaknya berisi suara, tetapi tidak ada di --columns, jadi tidak dibaca",
                    "seems to hold votes, but --columns leaves it out, so it is not read"
                )
            } else {
                text!(both:
                    "(kolom ke-{number}) mungkin berisi suara, tetapi bukan pilihan di kontes ini; periksa --contest, hapus kolom ini, atau sebutkan kolom yang dibaca dengan --columns",
                    "(number {number}) may hold votes, but is no option of this contest; check --contest, remove the column, or name the columns to read with --columns"
                )
            };
            header.fault(&header.names[suspect.position], &cause)
        };
        self.0.iter().filter(has_votes).map(fault).collect()
    }
}
