//! Parses one cell: numbers and codes as spreadsheets write them. Also escapes text that a spreadsheet would take for a
//! formula.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use std::borrow::Cow;

use texts::text;
use unicode_normalization::UnicodeNormalization as _;

use crate::Cause;

const SUM_WORDS: [&str; 7] = ["jumlah", "jml", "total", "subtotal", "sub", "grand", "sum"];
/// Words that mark a row as the total of valid or of invalid votes.
const VALIDITY_WORDS: [&str; 3] = ["sah", "valid", "invalid"];
/// Other words that may appear in the label of a sum, as in `Jumlah seluruh suara sah`.
const LABEL_WORDS: [&str; 8] = ["suara", "tidak", "dan", "seluruh", "semua", "keseluruhan", "akhir", "votes"];

/// Ends a line within a cell of a workbook.
pub(crate) const LINE_BREAK: char = '\u{2028}';

/// Converts a text to lower case and joins its words with a single `_`.
pub fn normalised(text: &str) -> String {
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("_").to_lowercase()
}

/// Whether a text starts with a word for a sum, such as `Jumlah` or `J U M L A H`.
pub fn begins_like_sum(text: &str) -> bool {
    let is_sum = |word: &str| SUM_WORDS.iter().any(|sum| word.eq_ignore_ascii_case(sum));
    let mut words = text.split(|letter: char| !letter.is_alphabetic());
    let first = words.next().unwrap_or_default();
    if first.len() != 1 {
        return is_sum(first);
    }
    is_sum(&std::iter::once(first).chain(words.take_while(|word| word.len() <= 1)).collect::<String>())
}

/// Whether a text begins like a sum, or ends like the subtotal of a pivot table, such as `Ganting Total`.
pub fn labels_sum(text: &str) -> bool {
    let last = text.split_whitespace().next_back().unwrap_or_default();
    begins_like_sum(text) || ["total", "jumlah", "subtotal"].iter().any(|sum| last.eq_ignore_ascii_case(sum))
}

/// The lines of a cell that are not empty.
pub fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.split(['\r', '\n', LINE_BREAK]).map(trimmed).filter(|line| !line.is_empty())
}

/// Whether the whole text is the label of a sum row. False for a name that only begins like such a label.
pub fn is_sum_label(text: &str) -> bool {
    let text = normalised(text);
    let marks_sum = |word: &str| SUM_WORDS.contains(&word) || VALIDITY_WORDS.contains(&word);
    text.split('_').any(marks_sum)
        && text.split('_').all(|word| marks_sum(word) || LABEL_WORDS.contains(&word))
}

/// Placeholders that people and programs write for an unknown number.
const UNKNOWN: [&str; 11] =
    ["", "-", "--", "\u{2013}", "\u{2014}", "n/a", "#n/a", "na", "nan", "null", "none"];
/// A spreadsheet treats a cell that starts with one of these as a formula.
const FORMULA_STARTS: [char; 4] = ['=', '+', '-', '@'];
/// Some spreadsheets start a new cell after each of these, even inside quotes.
const CELL_BREAKS: [char; 4] = [';', '\t', '\r', '\n'];

/// Trims spaces and invisible marks from both ends.
pub fn trimmed(text: &str) -> &str {
    if [text.bytes().next(), text.bytes().next_back()].iter().flatten().all(u8::is_ascii_graphic) {
        return text;
    }
    text.trim_matches(|letter: char| letter.is_whitespace() || ['\u{feff}', '\u{200b}'].contains(&letter))
}

/// Normalises a name for storage: Unicode NFC, single spaces and no invisible marks. `None` if it contains a control
/// character or U+FFFD, or if a word mixes Latin letters with look-alike Greek or Cyrillic ones.
pub fn name(text: &str) -> Option<String> {
    let is_visible = |letter: &char| !matches!(letter, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}');
    let text: String = text.chars().filter(is_visible).nfc().collect();
    let words: Vec<&str> = text.split_whitespace().collect();
    let is_broken = |word: &&str| {
        let is_mixed = word.contains(|letter: char| letter.is_ascii_alphabetic())
            && word.contains(|letter| ('\u{370}'..='\u{52f}').contains(&letter));
        is_mixed || word.contains(|letter: char| letter.is_control() || letter == char::REPLACEMENT_CHARACTER)
    };
    (!words.iter().any(is_broken)).then(|| words.join(" "))
}

/// Strips the marks that make a spreadsheet keep digits as text: `'12`, `'12'` and `="12"`. Converts full-width digits
/// to ASCII.
fn strip_text_marks(text: &str) -> String {
    let text = text.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"')).unwrap_or(text);
    let text = text.trim_matches('\'');
    let plain = |letter: char| match letter {
        '\u{ff10}'..='\u{ff19}' => letter.nfkc().next().unwrap_or(letter),
        space if space.is_whitespace() => ' ',
        other => other,
    };
    text.chars().map(plain).collect()
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Strips a trailing zero fraction, such as `.0` or `,00`.
fn without_zero_fraction(text: &str) -> &str {
    [".0", ",0", ".00", ",00"].iter().find_map(|ending| text.strip_suffix(ending)).unwrap_or(text)
}

/// Converts a whole number in scientific notation, such as `2.40E+02`, to plain digits. Returns an error if rounding
/// has lost digits, and `None` if the text is not such a number.
fn scientific(text: &str) -> Option<Result<String, Cause>> {
    let (mantissa, exponent) = text.split_once("E+").or_else(|| text.split_once("e+"))?;
    let (first, rest) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, ""));
    let digits = Some(format!("{first}{rest}")).filter(|digits| first.len() == 1 && is_digits(digits))?;
    match digits.split_at_checked(exponent.parse::<usize>().ok()?.saturating_add(1)) {
        Some((whole, fraction)) => fraction.bytes().all(|digit| digit == b'0').then(|| Ok(whole.to_owned())),
        None => Some(Err(text!(both:
            "dibulatkan oleh lembar kerja dan angkanya hilang; ambil lagi berkas aslinya dan atur kolom ini sebagai teks",
            "was rounded by a spreadsheet and has lost digits; go back to the original file and format this column as text"
        ))),
    }
}

pub fn is_unknown(text: &str) -> bool {
    UNKNOWN.iter().any(|mark| text.trim_start_matches('\'').eq_ignore_ascii_case(mark))
}

/// Parses a whole number; `None` if the cell marks the number as unknown.
///
/// In `1.234` and `1,234`, the dot or comma could be a thousands separator or a decimal mark. The file's cell separator
/// decides which. Locales with a decimal comma separate cells with semicolons, and locales with a decimal dot separate
/// cells with commas.
pub fn count(text: &str, separator: u8) -> Result<Option<u64>, Cause> {
    if is_digits(text) {
        return Ok(Some(text.parse().unwrap_or(u64::MAX)));
    }
    if is_unknown(text) {
        return Ok(None);
    }
    let bare = strip_text_marks(text);
    if let Some(digits) = scientific(&bare) {
        return digits.map(|digits| Some(digits.parse().unwrap_or(u64::MAX)));
    }
    let whole = without_zero_fraction(&bare);
    let mark = whole.chars().find(|letter| ['.', ',', ' '].contains(letter)).unwrap_or(' ');
    let groups: Vec<&str> = whole.split(mark).collect();
    let grouped = match groups.as_slice() {
        [only] => is_digits(only),
        [first, rest @ ..] => {
            (1..=3).contains(&first.len())
                && !first.starts_with('0')
                && rest.iter().all(|group| group.len() == 3)
                && groups.iter().all(|group| is_digits(group))
        }
        [] => false,
    };
    if !grouped {
        return Err(text!(both:
            "bukan bilangan bulat; tulis angka saja, atau kosongkan jika tidak diketahui",
            "is not a whole number; write digits only, or leave it empty if unknown"
        ));
    }
    let digits = groups.concat();
    let clear = groups.len() != 2
        || whole != bare
        || [(' ', separator), ('.', b';'), (',', b',')].contains(&(mark, separator));
    if !clear {
        return Err(text!(both:
            "bisa berarti {digits} atau pecahan; tulis tanpa pemisah ribuan",
            "may mean {digits} or a fraction; write it without a thousands separator"
        ));
    }
    Ok(Some(digits.parse().unwrap_or(u64::MAX)))
}

/// The digits of a code such as `31.01.01.1001`. Other text is returned unchanged.
pub fn code(text: &str) -> Result<String, Cause> {
    if is_digits(text) {
        return Ok(text.to_owned());
    }
    let bare = strip_text_marks(text);
    if let Some(digits) = scientific(&bare) {
        return digits;
    }
    let digits = without_zero_fraction(&bare).replace(['.', ',', ' '], "");
    Ok(if is_digits(&digits) { digits } else { bare })
}

/// Formats a 13-digit code as `31.01.01.1001.001`, so that spreadsheets do not round it. Other text is returned
/// unchanged.
pub fn dotted(code: &str) -> Cow<'_, str> {
    if code.len() != 13 || !is_digits(code) {
        return Cow::Borrowed(code);
    }
    let parts = [0..2, 2..4, 4..6, 6..10, 10..13].map(|range| code.get(range).unwrap_or_default());
    Cow::Owned(parts.join("."))
}

/// Whether a spreadsheet could treat `part` as a formula, either directly or after removing a leading apostrophe.
fn needs_apostrophe(part: &str) -> bool {
    part.trim_start_matches(['\'', '"', ' ']).starts_with(FORMULA_STARTS)
}

fn map_parts(text: &str, map: impl Fn(&str) -> Cow<'_, str>) -> Cow<'_, str> {
    if !text.contains(FORMULA_STARTS) {
        return Cow::Borrowed(text);
    }
    Cow::Owned(text.split_inclusive(CELL_BREAKS).map(map).collect())
}

/// Escapes a text for a CSV file. Inserts an apostrophe wherever a spreadsheet could see the start of a formula.
pub fn escaped(text: &str) -> Cow<'_, str> {
    map_parts(
        text,
        |part| if needs_apostrophe(part) { Cow::Owned(format!("'{part}")) } else { Cow::Borrowed(part) },
    )
}

pub fn unescaped(text: &str) -> Cow<'_, str> {
    map_parts(text, |part| {
        Cow::Borrowed(part.strip_prefix('\'').filter(|rest| needs_apostrophe(rest)).unwrap_or(part))
    })
}
