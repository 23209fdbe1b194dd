//! The choice of a language, and texts without a code.
//!
//! Invariant: each text has both languages in one place, in [`text!`](crate::text).

use std::cell::Cell;
use std::sync::OnceLock;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Language {
    Indonesian,
    English,
}

impl Language {
    pub const fn is_english(self) -> bool {
        matches!(self, Self::English)
    }
}

/// A text in both languages, for a reader whose language is not known yet.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Bilingual {
    pub indonesian: String,
    pub english: String,
}

impl Bilingual {
    pub fn text(&self, language: Language) -> &str {
        if language.is_english() { &self.english } else { &self.indonesian }
    }
}

/// Formats a text that is written in Indonesian and in English.
///
/// | call | result |
/// |---|---|
/// | `text!("kalimat {x}", "sentence {x}")` | a `String` in the process's [`language`], for commands |
/// | `text!(reader, "kalimat {x}", "sentence {x}")` | a `String`; `reader.is_english()` chooses the language |
/// | `text!(both: "kalimat {x}", "sentence {x}")` | a [`Bilingual`] |
#[macro_export]
macro_rules! text {
    ($indonesian:literal, $english:literal $(,)?) => {
        $crate::text!($crate::language(), $indonesian, $english)
    };
    (both: $indonesian:literal, $english:literal $(,)?) => {
        $crate::Bilingual { indonesian: format!($indonesian), english: format!($english) }
    };
    ($reader:expr, $indonesian:literal, $english:literal $(,)?) => {
        if $reader.is_english() { format!($english) } else { format!($indonesian) }
    };
}

/// The language of the first nonempty variable among `LC_ALL`, `LC_MESSAGES` and `LANG`. A value that starts with `id`
/// (or the old code `in`) selects Indonesian.
pub fn language() -> Language {
    static CHOSEN: OnceLock<Language> = OnceLock::new();
    OF_THREAD.get().unwrap_or_else(|| *CHOSEN.get_or_init(|| choose(|name| std::env::var(name).ok())))
}

thread_local! {
    static OF_THREAD: Cell<Option<Language>> = const { Cell::new(None) };
}

/// Runs `work` with another [`language`] on this thread, for a reader who did not start the process.
pub fn in_language<T>(language: Language, work: impl FnOnce() -> T) -> T {
    let before = OF_THREAD.replace(Some(language));
    let result = work();
    OF_THREAD.set(before);
    result
}

fn choose(variable: impl Fn(&str) -> Option<String>) -> Language {
    let locale = ["LC_ALL", "LC_MESSAGES", "LANG"]
        .into_iter()
        .filter_map(variable)
        .find(|value| !value.is_empty())
        .unwrap_or_default();
    let code = locale.split(['_', '.', '@']).next().unwrap_or_default();
    if matches!(code, "id" | "in") { Language::Indonesian } else { Language::English }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(pairs: &[(&str, &str)]) -> Language {
        choose(|name| pairs.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).to_owned()))
    }

    #[test]
    fn first_nonempty_locale_variable_selects_language() {
        assert_eq!(with(&[]), Language::English);
        assert_eq!(with(&[("LANG", "id_ID.UTF-8")]), Language::Indonesian);
        assert_eq!(with(&[("LANG", "id_ID.UTF-8"), ("LC_ALL", "C.UTF-8")]), Language::English);
        assert_eq!(with(&[("LC_ALL", ""), ("LC_MESSAGES", "id")]), Language::Indonesian);
        assert_eq!(with(&[("LANG", "idle")]), Language::English);
    }
}
