//! The language of the command's messages: Indonesian if the environment asks for it, else English.
//!
//! Invariant: the language is chosen once per process. Each message has both languages in one place, in
//! [`text!`](crate::text).

use std::sync::OnceLock;

pub use texts::Language;

/// The language of the first nonempty variable among `LC_ALL`, `LC_MESSAGES` and `LANG`. A value that starts with `id`
/// (or the old code `in`) selects Indonesian.
pub fn language() -> Language {
    static CHOSEN: OnceLock<Language> = OnceLock::new();
    *CHOSEN.get_or_init(|| choose(|name| std::env::var(name).ok()))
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

/// Formats one sentence in the language of the environment: `text!("kalimat {x}", "sentence {x}")`.
#[macro_export]
macro_rules! text {
    ($indonesian:literal, $english:literal $(,)?) => {
        match $crate::messages::language() {
            $crate::messages::Language::Indonesian => format!($indonesian),
            $crate::messages::Language::English => format!($english),
        }
    };
}

pub fn print_error(text: &str) {
    crate::stderr::write(format!("rakit: {text}\n").as_bytes());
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
