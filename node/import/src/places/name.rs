//! The spellings of a place's name that mean the same, and the likeness of those that may.

use table::normalised;
use tally::region::Level;

/// Only this many characters of a name are compared.
const CHARACTERS_MAX: usize = 100;
/// Names are alike if at most this many of ten letters differ.
const DIFFERENCE_TENTHS_MAX: usize = 3;
const ROMAN: [&str; 12] = ["i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix", "x", "xi", "xii"];
const NUMBERS: [&str; 10] =
    ["satu", "dua", "tiga", "empat", "lima", "enam", "tujuh", "delapan", "sembilan", "sepuluh"];
/// Short forms with their long ones. Offices write or omit those without a long form.
const ABBREVIATIONS: [(&str, &str); 11] = [
    ("adm", ""),
    ("administrasi", ""),
    ("dan", ""),
    ("kab", "kabupaten"),
    ("kep", "kepulauan"),
    ("kp", "kampung"),
    ("sei", "sungai"),
    ("tj", "tanjung"),
    ("tg", "tanjung"),
    ("gn", "gunung"),
    ("kodya", "kota"),
];
/// Words that tell neighbours with the same name apart.
const QUALIFIERS: &str = "\
    atas barat baru bawah dalam hilir hulu ilir kanan kidul kiri kulon lama lor luar selatan tengah timur ulu utara wetan";

/// The words that offices write, or omit, before a name of this level.
const fn level_words(level: Level) -> &'static str {
    match level {
        Level::Nation | Level::Province => "provinsi propinsi prov prop",
        Level::Regency => "kabupaten kab kota kodya kotamadya",
        Level::District => "kecamatan kec distrik kapanewon kemantren",
        Level::Village => "kelurahan kel desa ds kalurahan",
    }
}

/// Like [`level_words`], but many names begin with them too.
const fn name_words(level: Level) -> &'static str {
    match level {
        Level::Nation | Level::Province | Level::Regency => "",
        Level::District => "kota",
        Level::Village => "kota nagari gampong kampung kampong kp negeri pekon tiyuh ohoi lembang",
    }
}

fn is_among(words: &str, word: &str) -> bool {
    words.split_whitespace().any(|known| known == word)
}

/// The value of a word such as `3` or `iii`.
fn numeral(word: &str) -> Option<usize> {
    word.parse().ok().or_else(|| ROMAN.iter().position(|roman| *roman == word).map(|index| index + 1))
}

/// Joins words without spaces. Two numerals stay apart, because `I II` is not `III`.
fn joined(words: &[String]) -> String {
    let (mut key, mut follows_numeral) = (String::new(), false);
    for word in words {
        let is_numeral = numeral(word).is_some();
        if is_numeral && follows_numeral {
            key.push('_');
        }
        key.push_str(word);
        follows_numeral = is_numeral;
    }
    key
}

/// The words with abbreviations written out, and numbers in digits.
fn expanded(words: &[String]) -> Vec<String> {
    let expand = |word: &String| {
        let number =
            numeral(word).or_else(|| NUMBERS.iter().position(|one| one == word).map(|index| index + 1));
        let long = ABBREVIATIONS.iter().find(|(short, _)| short == word).map(|(_, long)| *long);
        number.map_or_else(|| long.unwrap_or(word).to_owned(), |number| number.to_string())
    };
    words.iter().map(expand).filter(|word| !word.is_empty()).collect()
}

fn keys(words: &[String]) -> Vec<String> {
    let mut keys = vec![joined(words), joined(&expanded(words))];
    keys.dedup();
    keys.retain(|key| !key.is_empty());
    keys
}

/// A name in lower case, without punctuation.
pub(super) struct Name {
    level: Level,
    pub(super) words: Vec<String>,
}

impl Name {
    pub(super) fn new(level: Level, text: &str) -> Self {
        let text = normalised(&text.chars().take(CHARACTERS_MAX).collect::<String>());
        Self { level, words: text.split('_').map(str::to_owned).collect() }
    }

    /// The word for the level that the name begins with, such as `desa`.
    pub(super) fn prefix(&self) -> Option<&str> {
        let [first, _, ..] = self.words.as_slice() else { return None };
        let is_prefix = is_among(level_words(self.level), first) || is_among(name_words(self.level), first);
        is_prefix.then_some(first.as_str())
    }

    /// Whether the name has a prefix that cannot be a part of the name itself.
    pub(super) fn has_plain_prefix(&self) -> bool {
        self.prefix().is_some_and(|prefix| is_among(level_words(self.level), prefix))
    }

    /// Keys that are equal for `Balai-balai` and `BALAIBALAI`, or for `Sei Dua` and `Sungai II`.
    pub(super) fn keys(&self) -> Vec<String> {
        keys(&self.words)
    }

    /// The name without its prefix, if it has one.
    pub(super) fn bare(&self) -> Option<Self> {
        self.prefix().map(|_| Self { level: self.level, words: self.words[1..].to_vec() })
    }

    /// The keys without the prefix; none if there is no prefix.
    pub(super) fn bare_keys(&self) -> Vec<String> {
        self.bare().map(|bare| bare.keys()).unwrap_or_default()
    }

    fn core(&self) -> Vec<String> {
        expanded(&self.words[usize::from(self.has_plain_prefix())..])
    }

    /// How many letters of a hundred differ. A name that is the other with more words counts as just alike.
    pub(super) fn difference(&self, other: &Self) -> usize {
        let (own, others) = (self.core(), other.core());
        let (first, second) = (own.concat(), others.concat());
        let length = first.chars().count().max(second.chars().count()).max(1);
        let percent = (strsim::osa_distance(&first, &second) * 100).div_ceil(length);
        let is_part = |part: &[String], whole: &[String]| {
            part.concat().len() > 3 && part.iter().all(|word| whole.contains(word))
        };
        if is_part(&own, &others) || is_part(&others, &own) {
            return percent.min(DIFFERENCE_TENTHS_MAX * 10);
        }
        percent
    }

    /// Whether both may be spellings of one name. `Koto Timur` and `Koto Barat` are not.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let qualifiers = |name: &Self| {
            let mut words = name.core();
            words.retain(|word| numeral(word).is_some() || is_among(QUALIFIERS, word));
            words
        };
        let (own, others) = (qualifiers(self), qualifiers(other));
        (own == others || own.is_empty() || others.is_empty())
            && self.difference(other) <= DIFFERENCE_TENTHS_MAX * 10
    }
}

/// A written name without a word such as `Kec.` before it.
pub(super) fn without_prefix(level: Level, text: &str) -> &str {
    let is_break = |letter: char| !letter.is_alphanumeric();
    let rest = text.trim_start_matches(is_break).split_once(is_break).map(|(_, rest)| rest);
    match rest {
        Some(rest) if level != Level::Regency && Name::new(level, text).has_plain_prefix() => {
            rest.trim_start_matches(is_break)
        }
        Some(_) | None => text,
    }
}

/// A name in capitals, with single spaces. Its punctuation stays, because some lists tell namesakes apart by a dot.
pub(super) fn spelling(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").to_uppercase()
}
