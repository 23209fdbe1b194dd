//! Opens an input file as text: unpacks and decodes it. The text can be read any number of times.
//!
//! Invariant: a file's format is detected from its content, never from its name.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read};
use std::path::Path;
use std::sync::Arc;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::bufread::MultiGzDecoder;
use texts::text;

use crate::fault::shortened;
use crate::spool::{Content, too_large};
use crate::workbook::Sheet;
use crate::{Fault, heading_key, json, workbook};

/// Maximum file size after unpacking. For comparison, the whole country's forms for one kind of ballot take 500 MB as
/// JSON.
const FILE_BYTES_MAX: u64 = 4 << 30;
const CHUNK_BYTES: u64 = 64 * 1024;
const GZIP: &[u8] = b"\x1f\x8b";
const ZIP: &[u8] = b"PK\x03\x04";

/// An open file.
#[derive(Clone, Debug)]
pub struct Input {
    content: Content,
    bytes_max: u64,
    packed: bool,
    encoding: &'static Encoding,
    /// Whether the rows were converted from a workbook or JSON. In such rows, cells cannot shift into the wrong column,
    /// but trailing empty cells may be missing.
    pub(crate) converted: bool,
    /// The sheets of a workbook that have content.
    sheets: Arc<[Sheet]>,
    /// The one sheet that this input stands for.
    pub(crate) sheet: Option<Sheet>,
    facts: json::Cells,
}

fn io_fault(error: &io::Error) -> Fault {
    if error.kind() == io::ErrorKind::FileTooLarge {
        return Fault::of_file(text!(both:
            "isinya lebih dari {error}; bagi menjadi beberapa berkas",
            "holds more than {error}; split it into several files"
        ));
    }
    Fault::unreadable(error)
}

impl Input {
    /// Opens a file, or copies a pipe to a temporary file.
    pub fn open(path: &Path) -> Result<Self, Fault> {
        let open = || {
            let mut file = File::open(path)?;
            if file.metadata()?.is_file() {
                return Self::of(Content::of_file(file), FILE_BYTES_MAX);
            }
            let mut copy = tempfile::tempfile()?;
            io::copy(&mut (&mut file).take(FILE_BYTES_MAX + 1), &mut copy)?;
            Self::of(Content::of_file(copy), FILE_BYTES_MAX)
        };
        open().map_err(|error| io_fault(&error))
    }

    /// Opens uploaded bytes. `bytes_max` limits their unpacked size. No file is written.
    pub fn of_bytes(bytes: Vec<u8>, bytes_max: u64) -> Result<Self, Fault> {
        Self::of(Content::of_bytes(bytes), bytes_max).map_err(|error| io_fault(&error))
    }

    fn of(content: Content, bytes_max: u64) -> io::Result<Self> {
        let mut input = Self {
            content,
            bytes_max,
            packed: false,
            encoding: UTF_8,
            converted: false,
            sheets: Arc::new([]),
            sheet: None,
            facts: Vec::new(),
        };
        input.packed = input.start()?.starts_with(GZIP);
        input.encoding = input.detect_encoding()?;
        Ok(input)
    }

    fn bytes(&self) -> Box<dyn Read + Send> {
        if let Some(Sheet { bytes, .. }) = &self.sheet {
            return Box::new(self.content.starting_at(bytes.start).take(bytes.end - bytes.start));
        }
        let content = BufReader::new(self.content.clone());
        if self.packed { Box::new(MultiGzDecoder::new(content)) } else { Box::new(content) }
    }

    fn start(&self) -> io::Result<Vec<u8>> {
        let mut start = Vec::new();
        self.bytes().take(8).read_to_end(&mut start)?;
        Ok(start)
    }

    /// Detects the text encoding. This reads the whole file, so it also detects a broken archive or a file above the
    /// size limit.
    fn detect_encoding(&self) -> io::Result<&'static Encoding> {
        let mut reader = BufReader::new(self.bytes().take(self.bytes_max.saturating_add(1)));
        let (mut chunk, mut multibyte) = (Vec::new(), false);
        while reader.by_ref().take(CHUNK_BYTES).read_to_end(&mut chunk)? > 0 {
            // A chunk must not end inside a character.
            let rest =
                reader.fill_buf()?.iter().take(3).take_while(|byte| (0x80..0xc0).contains(*byte)).count();
            reader.by_ref().take(rest as u64).read_to_end(&mut chunk)?;
            multibyte |= chunk.utf8_chunks().any(|part| !part.valid().is_ascii());
            chunk.clear();
        }
        if reader.get_ref().limit() == 0 {
            return Err(too_large(self.bytes_max));
        }
        let start = self.start()?;
        if let Some((encoding, _)) = Encoding::for_bom(&start) {
            return Ok(encoding);
        }
        Ok(match start.as_slice() {
            [1..=127, 0, 1..=127, 0, ..] => UTF_16LE,
            [0, 1..=127, 0, 1..=127, ..] => UTF_16BE,
            // Also if the file is only partly valid: bad bytes become U+FFFD and are refused in names.
            _ if multibyte => UTF_8,
            _ => WINDOWS_1252,
        })
    }

    /// The content as UTF-8, without a byte order mark.
    pub fn text(&self) -> BufReader<Box<dyn Read + Send>> {
        let mut decoder = DecodeReaderBytesBuilder::new();
        BufReader::new(Box::new(decoder.encoding(Some(self.encoding)).build(self.bytes())))
    }

    /// Turns a workbook or a JSON list into lines of text. Text stays as it is.
    pub fn into_rows(self) -> Result<Self, Fault> {
        let start = self.start().map_err(|error| io_fault(&error))?;
        if start.starts_with(b"\xd0\xcf\x11\xe0") || start.starts_with(b"%PDF") {
            return Err(Fault::of_file(text!(both:
                "ini PDF, .xls lama, atau buku kerja bersandi; simpan sebagai .xlsx tanpa sandi, atau CSV",
                "this is a PDF, an old .xls or a workbook with a password; save it as .xlsx without one, or as CSV"
            )));
        }
        let is_workbook = start.starts_with(ZIP);
        if !is_workbook && !json::looks_like_json(self.text()) {
            return Ok(self);
        }
        let limit = json::EntryLimit::default();
        let convert = || {
            let mut builder = csv::WriterBuilder::new();
            let mut rows =
                builder.delimiter(b'\t').flexible(true).from_writer(self.content.spool(self.bytes_max)?);
            let (sheets, facts) = if is_workbook {
                (workbook::convert(self.unpacked()?, self.bytes_max, &mut rows)?, Vec::new())
            } else {
                (Vec::new(), json::convert(|| self.text(), &limit, &mut rows)?)
            };
            let content = rows.into_inner().map_err(csv::IntoInnerError::into_error)?.finish()?;
            Ok(Self {
                content,
                bytes_max: self.bytes_max,
                packed: false,
                encoding: UTF_8,
                converted: true,
                sheets: sheets.into(),
                sheet: None,
                facts,
            })
        };
        convert().map_err(|error| limit.fault().unwrap_or_else(|| io_fault(&error)))
    }

    /// Keeps only the sheets with these names. Keeps all if `names` is empty.
    pub fn with_sheets(mut self, names: &[String]) -> Result<Self, Fault> {
        let is_named = |sheet: &Sheet, name: &String| heading_key(&sheet.name) == heading_key(name);
        if let Some(name) = names.iter().find(|name| !self.sheets.iter().any(|sheet| is_named(sheet, name))) {
            let known = self.sheets.iter().map(|sheet| shortened(&sheet.name)).collect::<Vec<_>>().join(", ");
            return Err(Fault::of_file(if known.is_empty() {
                text!(both:
                    "bukan buku kerja, jadi tidak punya lembar {name:?}; jangan pilih lembar",
                    "is no workbook, so it has no sheet {name:?}; do not choose a sheet"
                )
            } else {
                text!(both:
                    "tidak punya lembar berisi bernama {name:?}; pilih dari: {known}",
                    "has no sheet {name:?} with content; choose from: {known}"
                )
            }));
        }
        if !names.is_empty() {
            let chosen = self.sheets.iter().filter(|sheet| names.iter().any(|name| is_named(sheet, name)));
            self.sheets = chosen.cloned().collect();
        }
        Ok(self)
    }

    /// One input for each sheet. Any other file is its own only sheet.
    pub(crate) fn sheets(&self) -> Vec<Self> {
        if self.sheets.is_empty() {
            return vec![self.clone()];
        }
        self.sheets.iter().map(|sheet| Self { sheet: Some(sheet.clone()), ..self.clone() }).collect()
    }

    /// Looks up a metadata value of a JSON export. `name` is `contest`, or a key nested in `as_of`, such as
    /// `as_of.rehearsal`.
    pub fn fact(&self, name: &str) -> Option<&str> {
        self.facts.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    fn unpacked(&self) -> io::Result<Content> {
        if !self.packed {
            return Ok(self.content.clone());
        }
        let mut spool = self.content.spool(self.bytes_max)?;
        io::copy(&mut self.bytes(), &mut spool)?;
        spool.finish()
    }
}
