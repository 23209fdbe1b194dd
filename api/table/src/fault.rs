//! Errors in a file, in Indonesian and in English.

use texts::text;

/// An error message quotes at most this many characters of a cell.
const VALUE_CHARACTERS_MAX: usize = 60;

/// The cause of an error and how to fix it.
pub type Cause = texts::Bilingual;

/// A cause with its position in a file.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Fault {
    /// The line, from 1; `None` for the file as a whole.
    pub line: Option<u64>,
    /// The column's name as spelled in the header, and the cell's text.
    pub cell: Option<Box<(String, String)>>,
    pub cause: Cause,
}

impl Fault {
    pub const fn of_file(cause: Cause) -> Self {
        Self { line: None, cell: None, cause }
    }

    pub const fn of_line(line: u64, cause: Cause) -> Self {
        Self { line: Some(line), cell: None, cause }
    }

    pub(crate) fn of_cell(line: u64, column: &str, value: &str, cause: Cause) -> Self {
        let cell = (shortened(column), shortened(value));
        Self { line: Some(line), cell: Some(Box::new(cell)), cause }
    }

    pub(crate) fn unreadable(error: impl std::fmt::Display) -> Self {
        Self::of_file(text!(both: "tidak terbaca: {error}", "cannot be read: {error}"))
    }

    /// Line, column, value and cause as one sentence.
    pub fn message(&self) -> Cause {
        let Cause { indonesian, english } = &self.cause;
        match (self.line, self.cell.as_deref()) {
            (None, _) => self.cause.clone(),
            (Some(line), None) => text!(both: "baris {line}: {indonesian}", "line {line}: {english}"),
            (Some(line), Some((column, value))) => text!(both:
                "baris {line}: kolom {column}: {value:?} {indonesian}",
                "line {line}: column {column}: {value:?} {english}"
            ),
        }
    }
}

/// Truncates a text, and blanks out control characters that a terminal would act on.
pub(crate) fn shortened(text: &str) -> String {
    text.chars()
        .take(VALUE_CHARACTERS_MAX)
        .map(|letter| if letter.is_control() { ' ' } else { letter })
        .collect()
}
