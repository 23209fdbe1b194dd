//! The building blocks of back office pages: sections of text, tables and forms.
//!
//! Blocks hold plain text. A single template renders them and escapes everything.

use api_site::export::{Column, Sheet, Value};
use fast_qr::{ECL, QRBuilder};

/// Columns that are renamed in exports, as (heading on the page, heading in the export). Programs rely on the export
/// headings.
const FILE_HEADINGS: [(&str, &str); 3] =
    [("Status", "Keadaan"), ("Ditandai", "Bertanda"), ("Kode autentikator", "Kode enam angka")];

/// Whether a cell has a word, such as a hash, that would widen its table beyond the page.
pub(super) fn has_long_word(cell: &Value) -> bool {
    matches!(cell, Value::Text(text) if text.split(' ').any(|word| word.len() > 40))
}

#[derive(Clone, Debug, Default)]
pub(super) struct Section {
    pub(super) heading: String,
    pub(super) blocks: Vec<Block>,
    pub(super) side: Option<Side>,
}

/// The column in which a section appears in the two-column layout for wide screens.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Side {
    Photo,
    Numbers,
}

#[derive(Clone, Debug)]
pub(super) enum Block {
    Text(String),
    /// A highlighted paragraph.
    Warning(String),
    /// A secret that is shown once.
    Secret(String),
    /// Labels and values.
    Pairs(Vec<(String, String)>),
    /// The lines of the readiness check.
    Checks(Vec<CheckLine>),
    Table(Table),
    Form(Form),
    Links(Vec<Link>),
    /// The page's main action: a link styled as a button.
    Button(Link),
    /// A button that prints only the page section that contains it.
    Print,
    /// The numbers and URLs of a form's photos.
    Pictures(Vec<(u32, String)>),
    /// A QR code: its width in modules (squares), and the dark modules as an SVG path.
    QrCode {
        side: usize,
        path: String,
        label: String,
    },
}

#[derive(Clone, Debug)]
pub(super) struct CheckLine {
    /// The state as a CSS class, and in words.
    pub(super) state: &'static str,
    pub(super) word: String,
    pub(super) label: String,
    /// The parts alternate between plain text and commands.
    pub(super) parts: Vec<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Link {
    pub(super) address: String,
    pub(super) label: String,
    /// Whether it opens in a new tab, to preserve the input on this page.
    pub(super) opens_new_tab: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Table {
    pub(super) caption: String,
    pub(super) columns: Vec<Column>,
    pub(super) rows: Vec<Row>,
    /// The text shown when there are no rows.
    pub(super) empty: String,
}

#[derive(Clone, Debug)]
pub(super) struct Row {
    pub(super) cells: Vec<Value>,
    /// The link target of the first cell.
    pub(super) address: Option<String>,
    /// The value of the row's checkbox, in a form that selects rows.
    pub(super) pick: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(super) enum FormMethod {
    /// The form is sent by POST, with the session's CSRF token.
    #[default]
    Post,
    /// By POST, with a file upload.
    Multipart,
    /// By GET, for forms that change nothing.
    Get,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Form {
    pub(super) action: String,
    pub(super) method: FormMethod,
    /// Whether its fields are laid out in one row.
    pub(super) inline: bool,
    /// Whether its action is hard to undo.
    pub(super) is_dangerous: bool,
    pub(super) groups: Vec<Group>,
    /// A table whose rows the user can select.
    pub(super) table: Option<Table>,
    /// A JSON list of sums, or empty if there are none. The page's script checks these sums while the user types.
    pub(super) sums: String,
    pub(super) button: String,
}

/// Fields under a common heading. The heading may be empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Group {
    pub(super) heading: String,
    pub(super) fields: Vec<Field>,
}

#[derive(Clone, Debug)]
pub(super) struct Field {
    /// Tells apart text areas of the same name in several forms of one page.
    pub(super) id_suffix: &'static str,
    pub(super) name: String,
    pub(super) label: String,
    pub(super) value: String,
    pub(super) hint: String,
    /// The validation error; empty if there is none.
    pub(super) error: String,
    pub(super) kind: Kind,
    pub(super) required: bool,
    pub(super) autocomplete: &'static str,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Kind {
    Text,
    Password,
    Number,
    Date,
    Lines,
    File,
    Check,
    /// A selection list of values and labels.
    Choice(Vec<(String, String)>),
    Hidden,
}

impl Section {
    pub(super) fn new(heading: &str, blocks: Vec<Block>) -> Self {
        Self { heading: heading.to_owned(), blocks, side: None }
    }

    pub(super) fn on(self, side: Side) -> Self {
        Self { side: Some(side), ..self }
    }
}

impl Block {
    pub(super) fn text(text: &str) -> Self {
        Self::Text(text.to_owned())
    }

    pub(super) fn warning(text: &str) -> Self {
        Self::Warning(text.to_owned())
    }

    pub(super) fn link(address: impl Into<String>, label: impl Into<String>) -> Self {
        Self::Links(vec![Link::new(address, label)])
    }

    pub(super) fn pairs<V: Into<String>>(pairs: impl IntoIterator<Item = (&'static str, V)>) -> Self {
        Self::Pairs(pairs.into_iter().map(|(label, value)| (label.to_owned(), value.into())).collect())
    }

    /// Encodes text as a QR code. `None` if it is too long.
    pub(super) fn qr_code(text: &str, label: &str) -> Option<Self> {
        let code = QRBuilder::new(text).ecl(ECL::M).build().ok()?;
        let side = code.size;
        let dark = (0..side).flat_map(|line| {
            let modules = code[line].iter().enumerate().filter(|(_, module)| module.value());
            modules.map(move |(column, _)| format!("M{column} {line}h1v1h-1z"))
        });
        Some(Self::QrCode { side, path: dark.collect(), label: label.to_owned() })
    }
}

impl Link {
    pub(super) fn new(address: impl Into<String>, label: impl Into<String>) -> Self {
        Self { address: address.into(), label: label.into(), opens_new_tab: false }
    }
}

impl Row {
    pub(super) const fn new(cells: Vec<Value>) -> Self {
        Self { cells, address: None, pick: None }
    }

    pub(super) const fn linked(address: String, cells: Vec<Value>) -> Self {
        Self { cells, address: Some(address), pick: None }
    }
}

impl Field {
    pub(super) fn new(name: &str, label: &str, kind: Kind) -> Self {
        Self {
            id_suffix: "",
            name: name.to_owned(),
            label: label.to_owned(),
            value: String::new(),
            hint: String::new(),
            error: String::new(),
            kind,
            required: true,
            autocomplete: "off",
        }
    }

    pub(super) fn hidden(name: &str, value: impl Into<String>) -> Self {
        Self { value: value.into(), ..Self::new(name, "", Kind::Hidden) }
    }

    pub(super) fn choice(name: &str, label: &str, options: &[(&str, &str)], chosen: &str) -> Self {
        let options =
            options.iter().map(|(value, label)| ((*value).to_owned(), (*label).to_owned())).collect();
        Self { value: chosen.to_owned(), ..Self::new(name, label, Kind::Choice(options)) }
    }

    pub(super) fn with_value(self, value: impl Into<String>) -> Self {
        Self { value: value.into(), ..self }
    }

    pub(super) fn with_hint(self, hint: &str) -> Self {
        Self { hint: hint.to_owned(), ..self }
    }

    pub(super) fn optional(self) -> Self {
        Self { required: false, ..self }
    }

    pub(super) fn with_autocomplete(self, autocomplete: &'static str) -> Self {
        Self { autocomplete, ..self }
    }
}

impl Form {
    /// A POST form with a new idempotency key, so that a double submit takes effect once.
    pub(super) fn post(action: impl Into<String>, button: &str, fields: Vec<Field>) -> Self {
        Self::with_key(uuid::Uuid::new_v4(), action, button, fields)
    }

    /// A POST form with an existing idempotency key, to retry a request whose outcome is unknown.
    pub(super) fn with_key(
        key: uuid::Uuid,
        action: impl Into<String>,
        button: &str,
        mut fields: Vec<Field>,
    ) -> Self {
        fields.push(Field::hidden("kunci", key.hyphenated().to_string()));
        Self {
            action: action.into(),
            button: button.to_owned(),
            groups: vec![Group { heading: String::new(), fields }],
            ..Self::default()
        }
    }

    /// A form that is submitted with GET and changes no data.
    pub(super) fn query(action: impl Into<String>, fields: Vec<Field>) -> Self {
        Self {
            action: action.into(),
            method: FormMethod::Get,
            inline: true,
            button: "Tampilkan".to_owned(),
            groups: vec![Group { heading: String::new(), fields }],
            ..Self::default()
        }
    }
}

/// Builds columns from their headings. A leading `#` marks a numeric column.
pub(super) fn columns(names: &[&str]) -> Vec<Column> {
    let column = |name: &&str| Column {
        name: name.trim_start_matches('#').to_owned(),
        numeric: name.starts_with('#'),
    };
    names.iter().map(column).collect()
}

impl Table {
    /// Converts the table for export.
    pub(super) fn sheet(&self, file: &str, source: String, cut: bool) -> Sheet {
        let in_file = |column: &Column| {
            let name = FILE_HEADINGS.iter().find(|(shown, _)| *shown == column.name);
            Column { name: name.map_or(column.name.as_str(), |(_, name)| name).to_owned(), ..*column }
        };
        Sheet {
            title: self.caption.clone(),
            source,
            file: file.to_owned(),
            columns: self.columns.iter().map(in_file).collect(),
            rows: self.rows.iter().map(|row| row.cells.clone()).collect(),
            cut,
            ..Sheet::default()
        }
    }
}
