//! Errors in a file, in Indonesian and in English.

use texts::text;

/// An error message quotes at most this many characters of a cell.
const VALUE_CHARACTERS_MAX: usize = 60;

/// The cause of an error and how to fix it.
pub type Cause = texts::Bilingual;

/// Where a row stands in its file. No two rows of a file have the same position.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Position {
    /// The sheet, from 1; 0 if the file has no other sheet.
    pub sheet: u32,
    /// The line in that sheet, from 1.
    pub line: u32,
}

impl Position {
    /// Such as `line 3`, or `line 3 of sheet 2`.
    pub fn text(self) -> Cause {
        let Self { sheet, line } = self;
        if sheet == 0 {
            text!(both: "baris {line}", "line {line}")
        } else {
            text!(both: "baris {line} di lembar ke-{sheet}", "line {line} of sheet {sheet}")
        }
    }
}

/// A cause with its position in a file.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Fault {
    /// The sheet, if the file has several: its name in quotes, or its number.
    pub sheet: Option<Box<str>>,
    /// The line, from 1; `None` for the file as a whole.
    pub line: Option<u64>,
    /// The column's name as spelled in the header, and the cell's text.
    pub cell: Option<Box<(String, String)>>,
    pub cause: Cause,
}

impl Fault {
    pub const fn of_file(cause: Cause) -> Self {
        Self { sheet: None, line: None, cell: None, cause }
    }

    pub const fn of_line(line: u64, cause: Cause) -> Self {
        Self { sheet: None, line: Some(line), cell: None, cause }
    }

    pub fn at(position: Position, cause: Cause) -> Self {
        let sheet = (position.sheet > 0).then(|| position.sheet.to_string().into());
        Self { sheet, ..Self::of_line(position.line.into(), cause) }
    }

    pub(crate) fn of_cell(line: u64, column: &str, value: &str, cause: Cause) -> Self {
        let cell = (shortened(column), shortened(value));
        Self { sheet: None, line: Some(line), cell: Some(Box::new(cell)), cause }
    }

    pub(crate) fn unreadable(error: impl std::fmt::Display) -> Self {
        Self::of_file(text!(both: "tidak terbaca: {error}", "cannot be read: {error}"))
    }

    /// Sheet, line, column, value and cause as one sentence.
    pub fn message(&self) -> Cause {
        let message = self.message_in_sheet();
        let Some(sheet) = &self.sheet else { return message };
        let Cause { indonesian, english } = message;
        text!(both: "lembar {sheet}, {indonesian}", "sheet {sheet}, {english}")
    }

    fn message_in_sheet(&self) -> Cause {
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
        .map(|letter| if letter.is_control() || letter == '\u{2028}' { ' ' } else { letter })
        .collect()
}
