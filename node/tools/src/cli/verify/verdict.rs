//! The verdict of `rakit verify results`, as text, as JSON and as an exit code.
//!
//! Invariant: `verified` is true only if the signatures were checked against `--keys`, and `faults` and `notices` are
//! empty. The exit code is 0 only if `verified` is true.

use node_setup::failure::Failure;
use node_setup::text;
use node_verify::finding::{Difference, Finding, FindingKind};
use node_verify::kept::Changes;
use serde::Serialize;

/// The text output lists at most this many differences and this many faults.
const LINES_MAX: usize = 200;

#[derive(Default, Serialize)]
pub(super) struct Report {
    pub(super) verified: bool,
    /// Whether the signatures were checked against `--keys`.
    pub(super) trusted_keys: bool,
    /// The SHA-256 of the served key list.
    pub(super) keys: String,
    pub(super) origin: String,
    pub(super) rehearsal: bool,
    pub(super) size: u64,
    pub(super) index: u64,
    pub(super) time: String,
    pub(super) forms: usize,
    /// Number of JSON pages that were compared.
    pub(super) compared: usize,
    /// Number of compared pages whose region has log entries newer than the page.
    pub(super) outdated: usize,
    /// The deepest region level of the fetched pages.
    pub(super) depth: Option<&'static str>,
    pub(super) html_pages: usize,
    pub(super) sirekap_files: usize,
    /// Number of Sirekap files that differ from their region's page, but possibly only because a newer form arrived.
    pub(super) sirekap_undecided: usize,
    pub(super) not_compared: &'static [&'static str],
    /// Number of pages that were not compared, because they show a state that is newer than the checkpoint.
    pub(super) uncovered: usize,
    /// Contests that are in the log but for which no page was compared.
    pub(super) unpublished: Vec<String>,
    pub(super) retired: Vec<String>,
    pub(super) excluded: Vec<String>,
    /// Ballot options that are disqualified according to the site, each written as `CONTEST/OPTION`.
    pub(super) disqualified: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) since_checkpoint: Option<Changes>,
    pub(super) difference_count: u64,
    pub(super) differences: Vec<Difference>,
    pub(super) faults: Vec<Finding>,
    pub(super) notices: Vec<Finding>,
    /// Set if the check must be repeated later.
    #[serde(skip)]
    pub(super) unsettled: Option<Failure>,
    /// Set if the recount ended at an entry that needs a later release.
    #[serde(skip)]
    pub(super) unknown_entry: Option<String>,
}

impl Report {
    /// The interim message after the check of the nation's pages, printed before the other pages are fetched.
    pub(super) fn first_lines(&self) -> String {
        let (forms, pages) = (self.forms, self.compared + self.html_pages);
        let is_clean = self.comparison().is_ok() && self.unknown_entry.is_none() && pages > 0;
        let nation = if is_clean {
            text!("{pages} halaman nasional cocok", "{pages} national pages match")
        } else {
            text!("halaman nasional belum terbukti cocok", "the national pages are not confirmed yet")
        };
        text!(
            "hitung ulang: {forms} formulir cocok dengan log bertanda tangan; {nation}\nsekarang halaman di bawahnya, sampai --depth",
            "recount: {forms} forms match the signed log; {nation}\nnow the pages below, down to --depth"
        )
    }

    pub(super) fn text(&self) -> String {
        let Self { origin, size, time, forms, keys, .. } = self;
        let matching = if self.unknown_entry.is_some() {
            text!("akar dan ubin cocok", "root and tiles match")
        } else {
            text!("akar, ubin, dan total bertanda tangan cocok", "root, tiles and signed totals match")
        };
        let mut lines = vec![text!(
            "log {origin}: {size} entri sampai {time}; {forms} formulir dihitung ulang; {matching}",
            "log {origin}: {size} entries up to {time}; {forms} forms recounted; {matching}"
        )];
        lines.push(if self.trusted_keys {
            text!("ditandatangani mayoritas kunci dari --keys", "signed by a majority of the keys of --keys")
        } else {
            text!(
                "tanda tangan hanya diperiksa dengan daftar kunci situs itu sendiri (SHA-256 {keys}); berikan daftar tepercaya dengan --keys",
                "signatures were checked only against the site's own key list (SHA-256 {keys}); pass a trusted one with --keys"
            )
        });
        if self.rehearsal {
            lines.push(text!("GLADI: ini bukan penghitungan resmi", "REHEARSAL: this is not the real count"));
        }
        lines.extend(self.since_checkpoint.iter().flat_map(Changes::lines));
        lines.extend(self.differences.iter().take(LINES_MAX).map(Difference::line));
        lines.extend(self.faults.iter().take(LINES_MAX).chain(&self.notices).map(Finding::line));
        if self.differences.len().max(self.faults.len()) > LINES_MAX {
            lines.push(text!("--json memuat selisih lainnya", "--json lists more differences"));
        }
        lines.extend(self.scope());
        lines.push(if self.verified {
            text!(
                "TERBUKTI: semua angka yang dibandingkan adalah jumlah formulir dalam log",
                "VERIFIED: every compared number is the sum of the forms in the log"
            )
        } else if self.comparison().is_err() {
            text!("hasil TIDAK terbukti", "the results are NOT verified")
        } else if self.trusted_keys {
            text!(
                "BELUM PASTI: angka yang dibandingkan cocok, tetapi lihat catatan di atas",
                "INCONCLUSIVE: the compared numbers match, but see the notices above"
            )
        } else {
            text!(
                "BELUM PASTI: angka yang dibandingkan cocok, tetapi tanpa --keys situs itu sendiri bisa membuat log seperti ini",
                "INCONCLUSIVE: the compared numbers match, but without --keys the site could have made this log"
            )
        });
        lines.join("\n")
    }

    /// What was compared, and what was not.
    fn scope(&self) -> Vec<String> {
        let Self { compared, outdated, difference_count, html_pages, sirekap_files, .. } = self;
        let depth = self.depth.unwrap_or("-");
        let mut lines = vec![
            text!(
                "{compared} halaman hasil dibandingkan sampai tingkat {depth}, masing-masing pada indeks lognya: {difference_count} selisih",
                "{compared} pages of results compared down to level {depth}, each at its own log index: {difference_count} differences"
            ),
            text!(
                "{outdated} di antaranya belum memuat entri terbaru wilayahnya",
                "{outdated} of them do not include the newest entries of their region"
            ),
            text!(
                "juga dibandingkan: {html_pages} halaman HTML dan {sirekap_files} berkas Sirekap, untuk nasional, provinsi, dan wilayah teratas tiap pemilihan, sampai tingkat itu",
                "also compared: {html_pages} HTML pages and {sirekap_files} of Sirekap's files, of the nation, the provinces and each contest's top region, down to that level"
            ),
            text!(
                "tidak dibandingkan, karena tidak ada dalam log: nama dan nomor urut, partai tiap calon, jumlah TPS dan pemilih menurut daftar, tanda janggal, pembatalan, jenis penghitungan",
                "not compared, because the log lacks them: names and ballot numbers, each candidate's party, the register's counts of stations and voters, flags, disqualifications, kinds of count"
            ),
            text!(
                "juga tidak dibandingkan: waktu, semua halaman lain (tingkat lebih rendah, TPS, kursi, tren, gambar), berkas di /pilkada, unduhan, skrip, dan lembar gaya",
                "also not compared: times, all other pages (lower levels, stations, seats, trends, pictures), the files below /pilkada, exports, scripts and style sheets"
            ),
        ];
        if let count @ 1.. = self.sirekap_undecided {
            lines.push(text!(
                "tidak dapat dinilai: {count} berkas Sirekap berbeda dari halamannya selagi formulir masuk",
                "not decided: {count} of Sirekap's files differ from their pages while forms arrive"
            ));
        }
        let lists = [
            (
                &self.unpublished,
                text!("tidak ada halaman yang dibandingkan untuk", "no page was compared for"),
            ),
            (
                &self.retired,
                text!("ditutup, menurut situs itu sendiri", "retired, according to the site alone"),
            ),
            (
                &self.disqualified,
                text!("dibatalkan, menurut situs itu sendiri", "disqualified, according to the site alone"),
            ),
            (&self.excluded, text!("tidak dijumlahkan dalam pemilunya", "left out of their election's sums")),
        ];
        let named = lists.into_iter().filter(|(contests, _)| !contests.is_empty());
        lines.extend(named.map(|(contests, words)| format!("{words}: {}", contests.join(", "))));
        lines
    }

    /// Fails if the report has a difference or a fault, or if pages could not be compared.
    fn comparison(&self) -> Result<(), Failure> {
        let Self { difference_count, uncovered, .. } = self;
        if *difference_count > 0 {
            return Err(Failure::unhealthy(text!(
                "{difference_count} angka yang diumumkan berbeda dari hitung ulang",
                "{difference_count} published numbers differ from the recount"
            )));
        }
        if let Some(fault) = self.faults.first() {
            return Err(Failure::unhealthy(fault.line()));
        }
        if let Some(failure) = &self.unsettled {
            return Err(failure.clone());
        }
        if *uncovered > 0 {
            return Err(Failure::unavailable(text!(
                "{uncovered} halaman lebih baru daripada checkpoint dan belum diperiksa; ulangi nanti",
                "{uncovered} pages are newer than the checkpoint and were not checked; try again later"
            )));
        }
        if self.compared == 0 && self.forms > 0 && self.unknown_entry.is_none() {
            return Err(Failure::unavailable(text!(
                "tidak ada halaman hasil di /api/v1/results, jadi tidak ada total yang dibandingkan",
                "there is no page of results below /api/v1/results, so no total was compared"
            )));
        }
        Ok(())
    }

    /// Succeeds only if the results are verified: it also fails without trusted keys, on any notice, and on any
    /// undecided Sirekap file.
    pub(super) fn result(&self, is_strict: bool) -> Result<(), Failure> {
        self.comparison()?;
        if !self.trusted_keys {
            return Err(keys_required(is_strict));
        }
        // A site of another release has failed no check, so `--strict` does not call it a fault.
        if let Some(text) = &self.unknown_entry {
            return Err(Failure::precondition(text));
        }
        if let Some(notice) = self.notices.iter().find(|notice| notice.kind != FindingKind::Stale) {
            return Err(inconclusive(notice.line(), is_strict && notice.kind != FindingKind::UnknownLayout));
        }
        if let count @ 1.. = self.sirekap_undecided {
            return Err(Failure::unavailable(text!(
                "{count} berkas Sirekap berbeda dari halamannya selagi formulir masuk; ulangi nanti, atau periksa direktori dari rakit publish",
                "{count} of Sirekap's files differ from their pages while forms arrive; try again later, or check a directory of rakit publish"
            )));
        }
        self.notices.first().map_or(Ok(()), |stale| Err(Failure::unavailable(stale.line())))
    }
}

/// The failure of a check that found no fault but proves nothing. `--strict` counts it as a failed check.
fn inconclusive(text: String, is_strict: bool) -> Failure {
    if is_strict { Failure::unhealthy(text) } else { Failure::precondition(text) }
}

pub(super) fn keys_required(is_strict: bool) -> Failure {
    let text = text!(
        "tanpa daftar kunci tepercaya tidak ada yang terbukti; berikan dengan --keys",
        "nothing is proven without a trusted key list; pass it with --keys"
    );
    inconclusive(text, is_strict)
}

#[cfg(test)]
mod tests {
    use node_setup::failure::Exit;

    use super::*;

    #[test]
    fn undecided_sirekap_file_asks_for_another_try() {
        let report =
            |sirekap_undecided| Report { trusted_keys: true, sirekap_undecided, ..Report::default() };
        assert!(report(0).result(false).is_ok());
        assert_eq!(report(1).result(false).unwrap_err().exit, Exit::Unavailable);
    }
}
