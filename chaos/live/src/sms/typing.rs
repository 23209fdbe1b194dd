//! Generates hand-typed SMS for a presidential form, in the many spellings that `docs/reference/sms.md` allows.

use std::ops::Range;

use chaos_checkers::rng::Rng;

use super::paper::Paper;

const SEPARATORS: [&str; 10] = [" ", " ", " ", ",", ", ", "\n", "#", ".", "  ", " - "];

/// A message as it leaves the phone.
#[derive(Clone, Debug)]
pub(super) struct Message {
    pub(super) text: String,
    /// Byte range of `text` that holds the station and the correction keyword. The cluster could not detect corruption
    /// in this range.
    pub(super) unchecked: Range<usize>,
}

impl Message {
    pub(super) const fn plain(text: String) -> Self {
        Self { text, unchecked: 0..0 }
    }
}

pub(super) fn one_of<'t>(texts: &[&'t str], rng: &mut Rng) -> &'t str {
    rng.pick(texts).copied().unwrap_or_default()
}

fn spelled(count: u32, rng: &mut Rng) -> String {
    match (count, rng.below(10)) {
        (0, 0..5) => one_of(&["nol", "NIHIL", "O", "xxx"], rng).to_owned(),
        (_, 0) => format!("{count:03}"),
        (_, 1) => format!("{count:X>3}"),
        // Keep at least one real digit: the gateway reads `O` and `l` as digits only in a word that has one.
        (_, 2) if count.to_string().contains(|digit| digit > '1') => {
            count.to_string().replace('0', "O").replace('1', "l")
        }
        _ => count.to_string(),
    }
}

/// The words that name a station. An officer who uses the station's own account usually omits them.
fn station_words(station: &str, is_own: bool, rng: &mut Rng) -> String {
    let number = station.get(10..).unwrap_or_default();
    match rng.below(5) {
        _ if is_own && rng.percent(80) => String::new(),
        0 => format!("TPS {station} "),
        1 => format!("tps{} ", number.trim_start_matches('0')),
        2 => format!("Tps: {number}, "),
        _ => format!("TPS {} ", number.trim_start_matches('0')),
    }
}

/// Builds a hand-typed SMS: either the first report of a form, or a correction of revision 1. Set `is_own` if `code`
/// belongs to this station's account. The SMS then usually omits the station number.
pub(super) fn typed(
    code: &str,
    station: &str,
    is_own: bool,
    paper: &Paper,
    is_correction: bool,
    rng: &mut Rng,
) -> Message {
    let separator = one_of(&SEPARATORS, rng);
    let groups: Vec<_> = code.as_bytes().chunks(4).map(String::from_utf8_lossy).collect();
    let keyword = one_of(&["", "", "", "RAKIT ", "kode "], rng);
    let code = groups.join(one_of(&[" ", " ", "", "-"], rng));
    let ballot = one_of(&["", "", "", " PRESIDEN", " presiden"], rng);
    let start = format!("{keyword}{code}{ballot}");
    let correction = if is_correction { one_of(&["RALAT ", "ralat, ", "Ralat\n"], rng) } else { "" };
    let target = format!(" {}{correction}", station_words(station, is_own, rng));
    let counts = paper.votes.iter().copied().chain([paper.invalid, paper.total()]);
    let numbers: Vec<String> = counts.map(|count| spelled(count, rng)).collect();
    let end = one_of(&["", "", ".", "\n"], rng);
    Message {
        unchecked: start.len()..start.len() + target.len(),
        text: format!("{start}{target}{}{end}", numbers.join(separator)),
    }
}
