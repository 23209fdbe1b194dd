//! The language of the console, and how it writes numbers and times.

use api_contract::dto::text::grouped;
use tally::calendar::Zone;
use tally::ids::LogTime;
use texts::{Language, text};

use crate::web::datetime;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct Locale(pub(super) Language);

impl Locale {
    /// The language that an `Accept-Language` value prefers. English if it names only unsupported languages, Indonesian
    /// if it is empty or `*`.
    pub(super) fn from_accept_language(header: &str) -> Self {
        let choice = |range: &str| {
            let (tag, weight) = range.split_once(';').unwrap_or((range, "q=1"));
            let language = match tag.trim().split('-').next()?.to_ascii_lowercase().as_str() {
                "id" | "in" => Language::Indonesian,
                "en" => Language::English,
                _ => return None,
            };
            let digits = weight.chars().filter(char::is_ascii_digit).chain(std::iter::repeat('0')).take(4);
            Some((digits.collect::<String>().parse::<u32>().ok().filter(|weight| *weight > 0)?, language))
        };
        let best = header.rsplit(',').filter_map(choice).max_by_key(|(weight, _)| *weight);
        let otherwise =
            if matches!(header.trim(), "" | "*") { Language::Indonesian } else { Language::English };
        Self(best.map_or(otherwise, |(_, language)| language))
    }

    pub(super) fn is_english(self) -> bool {
        self.0.is_english()
    }

    pub(super) fn count(self, count: u64) -> String {
        grouped(count).replace('.', &text!(self, ".", ","))
    }

    pub(super) fn clock_separator(self) -> char {
        if self.is_english() { ':' } else { '.' }
    }

    /// Formats the time of day, with the date if `at` is not within the last twelve hours.
    pub(super) fn time(self, at: LogTime, now: LogTime) -> String {
        let date = if datetime::elapsed_ms(at, now) < 12 * 3_600_000 { "" } else { "%Y-%m-%d " };
        datetime::clock(at, Zone::West, &text!(self, "{date}%H.%M.%S WIB", "{date}%H:%M:%S WIB"))
    }

    pub(super) fn node(self, id: u64) -> String {
        text!(self, "Simpul {id}", "Node {id}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accept_language_selects_the_console_language() {
        for (header, is_english) in [
            ("", false),
            ("id-ID,id;q=0.9,en;q=0.8", false),
            ("en-US,en;q=0.9,id;q=0.8", true),
            ("en;q=0.5, ID;q=0.75", false),
            ("jv, id;q=0.2", false),
            ("en,id", true),
            ("id;q=0, de", true),
        ] {
            assert_eq!(Locale::from_accept_language(header).is_english(), is_english, "{header}");
        }
    }
}
