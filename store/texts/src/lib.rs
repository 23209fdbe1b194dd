//! Texts in Indonesian and English. A node's refusals are messages with a code and named values, so a client can choose
//! the language. All other texts are written with [`text!`].
//!
//! Invariant: each function's name is also the message's code on the wire. Once released, a message keeps its code and
//! the names of its values.
#![forbid(unsafe_code)]

/// Defines one function for each message, and the list of their templates.
macro_rules! catalog {
    ($list:ident: $($code:ident($($name:ident),*): $indonesian:literal, $english:literal;)*) => {
        $(
            #[doc = concat!("```text\n", $english, "\n```")]
            pub fn $code($($name: impl std::fmt::Display),*) -> $crate::Message {
                let template = &$crate::Template {
                    code: stringify!($code),
                    names: &[$(stringify!($name)),*],
                    indonesian: $indonesian,
                    english: $english,
                };
                $crate::Message { template, values: vec![$($name.to_string()),*] }
            }
        )*

        pub(crate) const $list: &[$crate::Template] = &[$($crate::Template {
            code: stringify!($code),
            names: &[$(stringify!($name)),*],
            indonesian: $indonesian,
            english: $english,
        }),*];
    };
}

mod fields;
mod language;
mod operations;
mod refusals;

pub use fields::*;
pub use language::{Bilingual, Language, in_language, language};
pub use operations::*;
pub use refusals::*;

#[derive(Debug, Eq, PartialEq)]
struct Template {
    code: &'static str,
    names: &'static [&'static str],
    indonesian: &'static str,
    english: &'static str,
}

const VERBATIM: Template = Template { code: "", names: &["text"], indonesian: "{text}", english: "{text}" };

/// A message with its values, not yet rendered in a language.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Message {
    template: &'static Template,
    /// The values, in the same order as the template's placeholder names.
    values: Vec<String>,
}

/// Wraps a text that cannot be translated, such as one from the operating system, a library or an older release.
pub fn verbatim(text: impl std::fmt::Display) -> Message {
    Message { template: &VERBATIM, values: vec![text.to_string()] }
}

fn templates() -> impl Iterator<Item = &'static Template> {
    [FIELDS, REFUSALS, OPERATIONS].into_iter().flatten()
}

impl Message {
    /// The message with this code. `None` if this release does not know the code, or if a value is missing.
    pub fn from_code(code: &str, value: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let template = templates().find(|template| template.code == code)?;
        Some(Self { template, values: template.names.iter().map(|name| value(name)).collect::<Option<_>>()? })
    }

    /// The message's code. A [`verbatim`] text has none.
    pub fn code(&self) -> Option<&'static str> {
        Some(self.template.code).filter(|code| !code.is_empty())
    }

    /// The message's placeholder values, each with its name.
    pub fn into_values(self) -> impl ExactSizeIterator<Item = (&'static str, String)> {
        self.template.names.iter().copied().zip(self.values)
    }

    /// Renders the message in a language. Braces inside a value are not treated as placeholders.
    pub fn text(&self, language: Language) -> String {
        let template = match language {
            Language::Indonesian => self.template.indonesian,
            Language::English => self.template.english,
        };
        let value = |wanted| {
            let mut values = self.template.names.iter().zip(&self.values);
            values.find(|(name, _)| **name == wanted).map_or("", |(_, value)| value.as_str())
        };
        // The parts alternate between literal text and the names of values.
        let parts = template.split(['{', '}']).zip([false, true].into_iter().cycle());
        parts.map(|(part, is_name)| if is_name { value(part) } else { part }).collect()
    }

    pub fn indonesian(&self) -> String {
        self.text(Language::Indonesian)
    }

    pub fn english(&self) -> String {
        self.text(Language::English)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;

    #[test]
    fn translations_use_exactly_the_declared_placeholders() {
        for template in templates() {
            for text in [template.indonesian, template.english] {
                let used: BTreeSet<&str> = text.split(['{', '}']).skip(1).step_by(2).collect();
                assert_eq!(used, template.names.iter().copied().collect(), "{}", template.code);
            }
        }
    }

    /// Add a line to the golden file for each new message. Never change a line that a supported release sends.
    #[test]
    fn message_codes_and_placeholders_match_the_golden_file() {
        let mut lines: Vec<String> = templates()
            .map(|template| format!("{}({})\n", template.code, template.names.join(", ")))
            .collect();
        lines.sort();
        assert_eq!(lines.concat(), include_str!("codes.txt"));
    }

    #[test]
    fn message_can_be_rebuilt_from_code_and_arguments() {
        let sent = not_in_range(1, "{least}");
        let values: BTreeMap<_, _> = sent.clone().into_values().collect();
        let value = |name: &str| values.get(name).cloned();
        let received = Message::from_code(sent.code().unwrap(), value).unwrap();
        assert_eq!(received.english(), "Must be an integer from 1 to {least}.");
        assert_eq!(received.indonesian(), "Harus bilangan bulat dari 1 sampai {least}.");
        assert_eq!(Message::from_code("not_in_range", |_| None), None);
        assert_eq!(Message::from_code("of_a_later_release", value), None);
        assert_eq!((verbatim("a {b}").code(), verbatim("a {b}").english()), (None, "a {b}".to_owned()));
    }
}
