//! The SMS replies to officers, in Indonesian.
//!
//! Invariant: a reply fits into one SMS, and says what to do next. It quotes only letters and digits from the sender's
//! text.

use tally::ids::hex;
use tally::organiser::HELPDESK;
use tally::rules::RuleId;
use tally::station::Receipt;

use crate::MESSAGE_CHARACTERS_MAX;

pub const RECEIPT_DIGEST_DIGITS: usize = 12;
/// Maximum number of characters that a reply quotes from the sender's message.
const QUOTE_CHARACTERS_MAX: usize = 16;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Rejection {
    /// The SMS is not recognised as a tally form.
    Unknown,
    /// A message from the entry app was corrupted in transit.
    Damaged,
    /// A wrong MAC, or an expired secret.
    Key,
    /// The printed code has too few or too many digits.
    CodeLength,
    /// The check digit of the officer's printed SMS code is wrong.
    CodeTypo,
    /// The printed code matches no account.
    Code,
    /// An unknown or repeated word.
    Word(String),
    /// The account has several stations, and the message names none.
    StationMissing,
    /// The station is unknown, or outside the officer's scope.
    Station,
    /// The station is outside the gateway's scope.
    OtherGateway,
    /// The message does not identify one of the station's ballots. The value lists the keywords that the sender can
    /// type to choose a ballot.
    Ballot(Vec<&'static str>),
    /// A typed message has too few or too many vote counts.
    Count {
        /// How many options the ballot has.
        options: usize,
        /// How many numbers the message has after the officer's SMS code.
        found: usize,
    },
    /// A number is too large for a box of the form.
    TooLarge { digits: String, count_max: u32 },
    /// The total that the officer typed is not the sum of the valid and invalid votes.
    Sum {
        /// The votes as typed.
        votes: Vec<u32>,
        invalid: u32,
        /// The total that the sender typed.
        total: u32,
    },
    /// A rehearsal is running, but the message is not marked as a rehearsal.
    RehearsalRuns,
    /// The message is marked as a rehearsal, but no rehearsal is running.
    RehearsalOver,
    /// A hand-typed SMS was sent before polling day, and is not marked as a rehearsal.
    BeforePoll,
    /// The officer typed a correction by hand, but the station has no form to correct.
    NothingToReplace,
    /// The station already has a partial form. To replace it, the typed message must give its revision number.
    Replaceable {
        /// The stored revision.
        revision: u32,
        /// The stored votes, in ballot order; empty in a private count.
        votes: Vec<u32>,
        /// The number of invalid votes on the stored form.
        invalid: Option<u32>,
    },
    /// The station has a whole form, or a short form that was not typed. A typed message replaces neither.
    FinalFormExists,
    /// The stored revision is not the one that the entry app's message expects.
    Stale,
    /// The form breaks the listed rules and needs a confirmation. If the list is empty, the form is invalid instead.
    Rules(Vec<RuleId>),
    /// The form is certified, the station is withdrawn, or the contest is retired.
    Locked,
}

fn quoted(text: &str) -> String {
    let plain = |character: char| if character.is_ascii_alphanumeric() { character } else { '?' };
    text.chars().map(plain).take(QUOTE_CHARACTERS_MAX).collect()
}

fn join_with_spaces<T: ToString>(items: &[T]) -> String {
    items.iter().map(T::to_string).collect::<Vec<_>>().join(" ")
}

fn sum_of(votes: &[u32]) -> u64 {
    votes.iter().copied().map(u64::from).sum()
}

fn invalid_votes(invalid: Option<u32>) -> String {
    invalid.map(|invalid| format!(", tidak sah {invalid}")).unwrap_or_default()
}

/// Explains how to replace the stored revision. The hint starts with "if that is wrong", because the stored revision
/// may be correct: the rejected SMS may be an old one that arrived late.
fn replace_hint(revision: u32) -> String {
    let word = if revision == 1 { "RALAT".to_owned() } else { format!("RALAT{revision} (tanpa spasi)") };
    format!("Jika itu salah, kirim ulang dengan kata {word} setelah kode.")
}

/// Whether a text fits one SMS and uses only characters that the GSM default alphabet and ASCII share.
pub fn is_one_message(text: &str) -> bool {
    let is_shared = |byte: u8| byte.is_ascii_alphanumeric() || b" !\"#%&'()*+,-./:;<=>?".contains(&byte);
    text.len() <= MESSAGE_CHARACTERS_MAX && text.bytes().all(is_shared)
}

fn first_that_fits(texts: impl IntoIterator<Item = String>) -> String {
    texts.into_iter().find(|text| is_one_message(text)).unwrap_or_default()
}

impl Rejection {
    /// The stable `cause` value in the API.
    pub const fn cause(&self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Damaged => "damaged",
            Self::Key => "key",
            Self::CodeLength => "code-length",
            Self::CodeTypo => "code-typo",
            Self::Code => "code",
            Self::Word(_) => "word",
            Self::StationMissing | Self::Station | Self::OtherGateway => "station",
            Self::Ballot(_) => "ballot",
            Self::Count { .. } => "count",
            Self::TooLarge { .. } => "too-large",
            Self::Sum { .. } => "sum",
            Self::RehearsalRuns | Self::RehearsalOver | Self::BeforePoll => "rehearsal",
            Self::NothingToReplace | Self::Replaceable { .. } | Self::FinalFormExists | Self::Stale => {
                "exists"
            }
            Self::Rules(_) => "rules",
            Self::Locked => "locked",
        }
    }

    /// Whether the sender was authenticated as an officer.
    pub const fn is_authenticated(&self) -> bool {
        !matches!(
            self,
            Self::Unknown | Self::Damaged | Self::Key | Self::CodeLength | Self::CodeTypo | Self::Code
        )
    }

    /// Like [`Self::text`], but sends the officer to `helpdesk`. If that makes it too long, the reply names only the
    /// helpdesk.
    pub fn text_for(&self, helpdesk: &str) -> String {
        // The word at the end of a sentence is ours. Elsewhere it may be quoted from the officer's message.
        let own =
            self.text().replace(&format!(" {HELPDESK}."), &format!(" {}.", helpdesk.trim_end_matches('.')));
        first_that_fits([own, format!("DITOLAK. Hubungi {helpdesk}.")])
    }

    pub fn text(&self) -> String {
        let opening = if *self == Self::Unknown { "" } else { "DITOLAK. " };
        let without_votes = if let Self::Replaceable { revision, .. } = self {
            Self::Replaceable { revision: *revision, votes: Vec::new(), invalid: None }.explanation()
        } else if matches!(self, Self::Sum { .. }) {
            "Jumlah suara tidak sama dengan angka terakhir. Cocokkan tiap angka dengan C.Hasil, lalu kirim ulang.".to_owned()
        } else {
            "Hubungi PPK.".to_owned()
        };
        first_that_fits([self.explanation(), without_votes].map(|text| format!("{opening}{text}")))
    }

    fn explanation(&self) -> String {
        let fixed = match self {
            Self::Unknown => "Nomor ini hanya menerima hasil TPS. Ketik kode SMS dari lembar petugas, suara tiap calon, suara tidak sah, lalu jumlah seluruh suara.",
            Self::Damaged => "SMS berubah di jalan. Kirim ulang dari aplikasi, tanpa mengubah isinya.",
            Self::Key => "Kunci aplikasi atau daftar calonnya tidak berlaku lagi. Buka aplikasi saat ada internet, atau ketik SMS dengan kode di lembar petugas.",
            Self::CodeLength => "Kode SMS harus 16 angka dan ditulis paling depan. Salin lagi dari lembar petugas, lalu kirim ulang.",
            Self::CodeTypo => "Kode SMS salah ketik. Cocokkan 16 angkanya dengan lembar petugas, lalu kirim ulang.",
            Self::Code => "Kode SMS tidak berlaku. Cocokkan dengan lembar petugas yang terbaru. Jika sudah sama, minta kode baru ke PPK.",
            Self::StationMissing => "Kode ini berlaku untuk banyak TPS. Setelah kode, ketik TPS dan 13 angka kode TPS, lalu kirim ulang.",
            Self::Station => "TPS itu tidak ada atau bukan tugas Anda. Periksa angka setelah kata TPS, atau hubungi PPK.",
            Self::OtherGateway => "Nomor ini tidak melayani wilayah Anda. Kirim ke nomor lain di lembar petugas, atau hubungi PPK.",
            Self::Ballot(words) if words.is_empty() => "Tidak ada pemilihan di TPS ini yang bisa dikirim dengan SMS ketik. Hubungi PPK.",
            Self::RehearsalRuns => "Sekarang masa uji coba. Tambahkan kata UJI setelah kode, lalu kirim ulang.",
            Self::BeforePoll => "SMS ini dikirim sebelum hari pemungutan suara, jadi tidak dihitung. Kirim hasil sebenarnya setelah penghitungan selesai.",
            Self::RehearsalOver => "Uji coba sudah selesai. Untuk hasil sebenarnya, ketik tanpa kata UJI. Di aplikasi, tekan Akhiri latihan di HP ini.",
            Self::NothingToReplace => "TPS ini belum punya angka untuk diralat. Kirim ulang tanpa kata RALAT.",
            Self::FinalFormExists => "Formulir TPS ini sudah diterima, jadi SMS tidak diperlukan. Jika ada yang salah, koreksi lewat aplikasi atau PPK.",
            Self::Stale => "TPS ini sudah punya formulir lain. Buka aplikasi saat ada internet untuk membandingkannya.",
            Self::Locked => "Formulir ini tidak bisa diubah: sudah disahkan, atau TPS atau pemilihannya ditutup. Hubungi PPK.",
            Self::Word(word) => return format!("Kata {} tidak dikenal atau ditulis dua kali. Tulis angkanya saja, tanpa nama calon, lalu kirim ulang.", quoted(word)),
            Self::Ballot(words) => return format!("Sebutkan pemilihannya setelah kode: {}. Lalu kirim ulang.", words.join(" atau ")),
            Self::Count { options, found } => return format!("Setelah kode ada {found} angka, seharusnya {}: suara {options} calon, suara tidak sah, jumlah seluruh suara. Tulis 0 jika kosong. Tanpa nomor urut calon.", options + 2),
            Self::TooLarge { digits, count_max } => return format!("Angka {} lebih dari {count_max}. Mungkin ada spasi yang terlewat. Perbaiki, lalu kirim ulang.", quoted(digits)),
            Self::Sum { votes, invalid, total } => {
                let sum = sum_of(votes) + u64::from(*invalid);
                return format!("Suara {} dan tidak sah {invalid} berjumlah {sum}, bukan {total}. Cocokkan tiap angka dengan C.Hasil, lalu kirim ulang.", join_with_spaces(votes));
            }
            Self::Replaceable { revision, votes, .. } if votes.is_empty() => return format!("TPS ini sudah punya angka lain. {}", replace_hint(*revision)),
            Self::Replaceable { revision, votes, invalid } => return format!("Yang tercatat: suara {}{}. {}", join_with_spaces(votes), invalid_votes(*invalid), replace_hint(*revision)),
            Self::Rules(rules) => return format!("Formulir perlu dikonfirmasi dengan alasan dan foto. Buka aplikasi saat ada internet, atau hubungi PPK. {}", join_with_spaces(rules)).trim_end().to_owned(),
        };
        fixed.to_owned()
    }
}

/// The reply when parts of a multi-part form from the entry app are missing. `numbers` lists the missing parts, and
/// `count` is the total number of parts.
pub fn parts_missing(numbers: &[usize], count: usize) -> String {
    let numbers = numbers.iter().map(usize::to_string).collect::<Vec<_>>().join(" dan ");
    format!(
        "BELUM LENGKAP. SMS ke-{numbers} dari {count} belum sampai. Kirim ulang dari aplikasi ke nomor ini."
    )
}

/// The receipt's code: station, revision and start of the digest. The page `/b/CODE` verifies it.
pub fn receipt_code(receipt: &Receipt) -> String {
    let digest: String = hex(&receipt.digest.0).chars().take(RECEIPT_DIGEST_DIGITS).collect();
    format!("{}-{}-{}", receipt.station, receipt.revision, digest.to_uppercase())
}

#[derive(Clone, Debug)]
pub struct Acceptance<'a> {
    pub receipt: &'a Receipt,
    /// The one-word name of the ballot.
    pub ballot: &'a str,
    /// The votes, in the order of the options on the paper form.
    pub votes: Vec<u32>,
    pub invalid: Option<u32>,
    /// Whether the form is held (kept out of the sums) because it breaks a rule.
    pub held: bool,
    /// The newest revision, if this form has since been replaced.
    pub replaced_by: Option<u32>,
    /// The public site, without a slash at the end.
    pub site_url: &'a str,
}

impl Acceptance<'_> {
    /// The text of the reply. If it does not fit one SMS, the site's URL is left out. If it is still too long, the
    /// votes per option are replaced with their sum.
    pub fn text(&self) -> String {
        let Self { receipt, ballot, votes, invalid, held, replaced_by, site_url } = self;
        let opening = match replaced_by {
            Some(revision) => format!("DITERIMA dahulu, tetapi sudah diganti revisi {revision}."),
            None if *held => "DITERIMA, ditahan untuk diperiksa.".to_owned(),
            None => "DITERIMA.".to_owned(),
        };
        let invalid = invalid_votes(*invalid);
        let valid = sum_of(votes);
        let (station, code) = (receipt.station.station_number(), receipt_code(receipt));
        let proofs = [format!("{site_url}/b/{code}"), code];
        let texts = [join_with_spaces(votes), format!("sah {valid}")].into_iter().flat_map(|votes| {
            let start = format!("{opening} TPS {station} {ballot}: suara {votes}{invalid}.");
            proofs.iter().map(move |proof| format!("{start} Bukti: {proof}"))
        });
        first_that_fits(texts)
    }
}
