//! Normalises names and queries: lower case, no accents or punctuation, split into words.
//!
//! Queries and registered names go through the same function, so equal names match.

/// Characters of a query beyond this limit are ignored.
const QUERY_LETTERS_MAX: usize = 120;
/// Words of a query beyond this limit are ignored.
pub(super) const WORDS_MAX: usize = 8;
pub(super) const STATION_NUMBERS: std::ops::RangeInclusive<u32> = 1..=999;
/// Words for a kind of region, such as "desa". They are rarely part of a region's name.
const KINDS: [&str; 14] = [
    "desa",
    "di",
    "indonesia",
    "kab",
    "kabupaten",
    "kec",
    "kecamatan",
    "kel",
    "kelurahan",
    "kota",
    "no",
    "nomor",
    "prov",
    "provinsi",
];

/// Splits text into lower-case words of unaccented letters and digits.
pub(super) fn words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    for letter in text.chars().take(QUERY_LETTERS_MAX).flat_map(char::to_lowercase) {
        match plain(letter) {
            Some(letter) => word.push(letter),
            // An apostrophe does not split a word: "Ma'rang" and "Marang" are the same name.
            None if matches!(letter, '\'' | '\u{2019}' | '`' | '\u{2bc}') => {}
            // A combining accent.
            None if matches!(letter, '\u{300}'..='\u{36f}') => {}
            None if !word.is_empty() => words.push(std::mem::take(&mut word)),
            None => {}
        }
    }
    if !word.is_empty() {
        words.push(word);
    }
    words
}

/// The letter's unaccented ASCII form.
const fn plain(letter: char) -> Option<char> {
    match letter {
        'a'..='z' | '0'..='9' => Some(letter),
        '\u{e0}'..='\u{e5}' | '\u{101}' => Some('a'),
        '\u{e8}'..='\u{eb}' | '\u{113}' => Some('e'),
        '\u{ec}'..='\u{ef}' | '\u{12b}' => Some('i'),
        '\u{f2}'..='\u{f6}' | '\u{14d}' => Some('o'),
        '\u{f9}'..='\u{fc}' | '\u{16b}' => Some('u'),
        '\u{e7}' => Some('c'),
        '\u{f1}' => Some('n'),
        _ => None,
    }
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(super) struct Query {
    /// The words to match against names, in query order.
    pub(super) words: Vec<String>,
    /// Number of a station. After "TPS", it may be one that no station can have.
    pub(super) station: Option<u32>,
    /// The region or station code, if the query is one. Digits only.
    pub(super) code: Option<String>,
    /// Whether the last word may be incomplete.
    pub(super) open: bool,
}

impl Query {
    /// Parses a query. It is either a code, or region names with an optional station number. The number follows "TPS"
    /// or ends the query.
    pub(super) fn read(text: &str) -> Self {
        let digits: String = text.chars().filter(|letter| !matches!(letter, ' ' | '.' | '-')).collect();
        let all_digits = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
        if all_digits && matches!(digits.len(), 2 | 4 | 6 | 10 | 13) {
            return Self { code: Some(digits), ..Self::default() };
        }
        let mut read = words(text);
        let station = take_station(&mut read);
        let open = station.is_none() && text.chars().next_back().is_some_and(char::is_alphanumeric);
        read.truncate(WORDS_MAX);
        Self { words: read, station, code: None, open }
    }

    /// Parses `text` again and treats its final number as part of a name ("Ramunia 2"), not as a station number. `None`
    /// if the query has no station number, contains "TPS", or has too many words.
    pub(super) fn with_number_in_name(&self, text: &str) -> Option<Self> {
        let words = words(text);
        let bare = self.station.is_some() && !words.iter().any(|word| word.starts_with("tps"));
        (bare && words.len() <= WORDS_MAX).then(|| Self { words, ..Self::default() })
    }

    /// Whether a word names a kind of region.
    pub(super) fn is_kind(word: &str) -> bool {
        KINDS.contains(&word)
    }
}

/// Removes the station number from `words` and returns it. It is the number after "tps", or else a number at the end.
fn take_station(words: &mut Vec<String>) -> Option<u32> {
    let number = |word: &str| word.parse().ok();
    if let Some(place) = words.iter().position(|word| word == "tps" || word == "tpsln") {
        words.remove(place);
        let found = words.get(place).and_then(|word| number(word));
        if found.is_some() {
            words.remove(place);
        }
        return found;
    }
    // The station number may be joined to "tps" in one word, as in "tps5".
    let joined = |word: &String| word.strip_prefix("tps").and_then(number);
    if let Some(place) = words.iter().position(|word| joined(word).is_some()) {
        return joined(&words.remove(place));
    }
    let last = words.last()?;
    let found = number(last).filter(|number| STATION_NUMBERS.contains(number) && words.len() > 1)?;
    words.pop();
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn normalisation_removes_case_accents_and_punctuation() {
        assert_eq!(words("  MA'RANG-Kapu\u{e9} (Kota) "), ["marang", "kapue", "kota"]);
        assert_eq!(words("\u{1f5f3} <script>"), ["script"]);
        assert_eq!(words(""), [""; 0]);
    }

    #[test]
    fn query_is_parsed_as_code_or_as_name_with_station_number() {
        let read = |text: &str| {
            let query = Query::read(text);
            (query.words.join(" "), query.station, query.code)
        };
        let names = |words: &str, station| (words.to_owned(), station, None);
        assert_eq!(read("Suka Maju TPS 005"), names("suka maju", Some(5)));
        assert_eq!(read("tps 5 sukamaju cibinong"), names("sukamaju cibinong", Some(5)));
        assert_eq!(read("sukamaju 12"), names("sukamaju", Some(12)));
        assert_eq!(read("sukamaju tps12"), names("sukamaju", Some(12)));
        assert_eq!(read("tps"), names("", None));
        assert_eq!(read("sukamaju tps 0"), names("sukamaju", Some(0)));
        assert_eq!(read("sukamaju 2024"), names("sukamaju 2024", None));
        assert_eq!(read("7"), names("7", None));
        assert_eq!(read("3175 0910 01087"), (String::new(), None, Some("3175091001087".to_owned())));
        assert_eq!(read("31.75"), (String::new(), None, Some("3175".to_owned())));
        assert_eq!(Query::read(&"a ".repeat(500)).words.len(), WORDS_MAX);
    }
}
