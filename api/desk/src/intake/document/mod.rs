//! Validates PDF uploads. A PDF is stored without metadata, and only if it can be fully inspected and has no active content.
//!
//! Two independent passes check it. One scans the tokens in file order, including escaped names and object streams. The
//! other parses the objects as a viewer would. Anything that cannot be inspected is refused, and decompression is
//! bounded.

mod metadata;
mod tokens;

use std::io::{self, Read as _};

use api_contract::limits::UPLOAD_BYTES_MAX;
use bytes::Bytes;
use flate2::read::ZlibDecoder;
use lopdf::{Dictionary, Document, LoadOptions, Object};
use memchr::memchr_iter;
use memchr::memmem::find;
use tally::units;

use tokens::{Token, Tokens, name_at};

/// Maximum number of PDF tokens. Each token becomes an object in memory. Stream data is not counted, except in object
/// streams.
const TOKENS_MAX: usize = 200_000;
const OBJECTS_MAX: usize = 20_000;
/// Maximum number of pages in a PDF. It is enough for all forms of a station, with a margin.
const PAGES_MAX: usize = 100;
/// Maximum decompressed size of all object streams together.
const PACKED_OBJECTS_BYTES_MAX: u64 = 8 * 1024 * 1024;
/// Maximum decompressed size of all streams together.
const UNPACKED_BYTES_MAX: u64 = 512 * 1024 * 1024;
/// Maximum filters on one stream.
const FILTERS_MAX: usize = 2;
const DEPTH_MAX: usize = 64;

/// PDF names that indicate active content. These names are too long to occur by chance in compressed data.
const ACTIVE: [&[u8]; 11] = [
    b"JavaScript",
    b"Launch",
    b"EmbeddedFile",
    b"EmbeddedFiles",
    b"OpenAction",
    b"RichMedia",
    b"SubmitForm",
    b"ImportData",
    b"GoToR",
    b"GoToE",
    b"Rendition",
];
/// Short PDF names that indicate active content. They can occur by chance in compressed data, so `scan_raw_names`
/// ignores them.
const ACTIVE_SHORT: [&[u8]; 6] = [b"JS", b"AA", b"XFA", b"Movie", b"Sound", b"EF"];
const ENCRYPTED: &[u8] = b"Encrypt";
const PACKED: &[u8] = b"ObjStm";

#[derive(Debug, Eq, PartialEq)]
pub(super) enum DocumentFault {
    /// The file is not a valid PDF.
    Unreadable,
    /// It is encrypted or has content that cannot be inspected.
    Opaque,
    /// The PDF has active content. The field is the PDF name that indicates it, such as `JavaScript`.
    Active(String),
    /// The PDF exceeds a size or count limit, such as the page limit.
    Excessive,
    /// An embedded image may have metadata that cannot be removed.
    Metadata,
}

impl DocumentFault {
    /// The error message for the officer.
    pub(super) fn message(&self) -> texts::Message {
        match self {
            Self::Unreadable => texts::pdf_damaged(),
            Self::Opaque => texts::pdf_locked(),
            Self::Active(name) => texts::pdf_active(name),
            Self::Excessive => texts::pdf_too_complex(PAGES_MAX),
            Self::Metadata => texts::pdf_metadata(),
        }
    }
}

fn active(name: &[u8]) -> DocumentFault {
    DocumentFault::Active(String::from_utf8_lossy(name).into_owned())
}

pub(super) fn inspect(bytes: &[u8]) -> Result<(), DocumentFault> {
    parse(bytes).map(drop)
}

/// Inspects a PDF, and returns it without metadata. One that has none keeps its bytes.
pub(super) fn clean(bytes: Bytes) -> Result<Bytes, DocumentFault> {
    let Some(cleaned) = metadata::remove(parse(&bytes)?, &bytes)? else { return Ok(bytes) };
    if units::to_u64(cleaned.len()) > UPLOAD_BYTES_MAX {
        return Err(DocumentFault::Excessive);
    }
    inspect(&cleaned)?;
    Ok(cleaned.into())
}

/// Checks a PDF: first scans its bytes and tokens, then checks its parsed objects.
fn parse(bytes: &[u8]) -> Result<Document, DocumentFault> {
    let packed = scan_raw_names(bytes)?;
    let mut scan = TokenScan::default();
    scan.document(bytes)?;
    // The raw scan and the token scan each count the object streams. If the counts differ, an object stream is hidden
    // inside a comment, a string or another stream, where some PDF viewers would still find it.
    if scan.packed != packed {
        return Err(DocumentFault::Opaque);
    }
    objects(bytes)
}

/// Scans the raw bytes, ignoring PDF syntax. Fails if it finds a PDF name that indicates active content (`ACTIVE`) or
/// encryption. Returns the number of `/ObjStm` markers.
fn scan_raw_names(bytes: &[u8]) -> Result<usize, DocumentFault> {
    let mut packed = 0_usize;
    for offset in memchr_iter(b'/', bytes) {
        let (name, _) = name_at(bytes, offset + 1);
        if ACTIVE.contains(&name.as_slice()) {
            return Err(active(&name));
        }
        if name == ENCRYPTED {
            return Err(DocumentFault::Opaque);
        }
        packed += usize::from(name == PACKED);
    }
    Ok(packed)
}

#[derive(Default)]
struct TokenScan {
    tokens: usize,
    packed: usize,
    unpacked_bytes: u64,
}

impl TokenScan {
    fn token(&mut self, token: &Token) -> Result<(), DocumentFault> {
        self.tokens += 1;
        if self.tokens > TOKENS_MAX {
            return Err(DocumentFault::Excessive);
        }
        match token {
            Token::Name(name) if is_active(name) => Err(active(name)),
            Token::Name(_) | Token::Object | Token::Stream(_) | Token::Other => Ok(()),
        }
    }

    fn document(&mut self, bytes: &[u8]) -> Result<(), DocumentFault> {
        let mut tokens = Tokens::of(bytes);
        // The PDF names seen so far in the current object. When a stream starts, this list includes the stream's filter
        // names.
        let mut names: Vec<Vec<u8>> = Vec::new();
        while let Some(token) = tokens.next() {
            self.token(&token)?;
            match token {
                Token::Name(name) => names.push(name),
                Token::Object => names.clear(),
                Token::Stream(offset) => {
                    let data = bytes.get(offset..).unwrap_or_default();
                    if names.iter().any(|name| name == PACKED) {
                        self.packed_objects(&names, data)?;
                    }
                    let length = find(data, b"endstream").ok_or(DocumentFault::Unreadable)?;
                    tokens.skip_to(offset + length);
                    names.clear();
                }
                Token::Other => {}
            }
        }
        Ok(())
    }

    /// Decompresses an object stream and scans its tokens. Only the usual Flate encoding is supported.
    fn packed_objects(&mut self, names: &[Vec<u8>], data: &[u8]) -> Result<(), DocumentFault> {
        self.packed += 1;
        let flate = names.iter().filter(|name| name.as_slice() == b"FlateDecode").count();
        let is_other_filter = |name: &Vec<u8>| name.ends_with(b"Decode") && name.as_slice() != b"FlateDecode";
        let is_transform =
            |name: &Vec<u8>| matches!(name.as_slice(), b"Predictor" | b"Crypt" | b"F" | b"FFilter");
        let packed = names.iter().any(|name| name == b"Filter");
        if flate != usize::from(packed)
            || names.iter().any(|name| is_other_filter(name) || is_transform(name))
        {
            return Err(DocumentFault::Opaque);
        }
        let mut objects = Vec::new();
        if flate == 1 {
            let left = PACKED_OBJECTS_BYTES_MAX - self.unpacked_bytes;
            let mut unpacking = ZlibDecoder::new(data).take(left);
            unpacking.read_to_end(&mut objects).map_err(|_| DocumentFault::Unreadable)?;
        } else {
            let length = find(data, b"endstream").ok_or(DocumentFault::Unreadable)?;
            objects.extend_from_slice(data.get(..length).unwrap_or_default());
        }
        let length = units::to_u64(objects.len());
        self.unpacked_bytes += length;
        if self.unpacked_bytes >= PACKED_OBJECTS_BYTES_MAX {
            return Err(DocumentFault::Excessive);
        }
        for token in Tokens::of(&objects) {
            self.token(&token)?;
        }
        Ok(())
    }
}

fn is_active(name: &[u8]) -> bool {
    ACTIVE.contains(&name) || ACTIVE_SHORT.contains(&name)
}

/// Checks the parsed objects, as a viewer would see them.
fn objects(bytes: &[u8]) -> Result<Document, DocumentFault> {
    let options = LoadOptions {
        max_decompressed_size: usize::try_from(PACKED_OBJECTS_BYTES_MAX).ok(),
        ..LoadOptions::default()
    };
    let document = Document::load_mem_with_options(bytes, options).map_err(|_| DocumentFault::Unreadable)?;
    if document.is_encrypted() || document.was_encrypted() {
        return Err(DocumentFault::Opaque);
    }
    if document.objects.len() > OBJECTS_MAX {
        return Err(DocumentFault::Excessive);
    }
    entries(&document.trailer, 0)?;
    let mut unpacked_bytes = 0_u64;
    for found in document.objects.values() {
        object(found, 0)?;
        if let Object::Stream(stream) = found {
            unpacked_bytes += unpacked(stream, unpacked_bytes)?;
        }
    }
    let pages = document.page_iter().take(PAGES_MAX + 1).count();
    match pages {
        0 => Err(DocumentFault::Unreadable),
        pages if pages > PAGES_MAX => Err(DocumentFault::Excessive),
        _ => Ok(document),
    }
}

fn object(found: &Object, depth: usize) -> Result<(), DocumentFault> {
    if depth > DEPTH_MAX {
        return Err(DocumentFault::Excessive);
    }
    let below = depth + 1;
    match found {
        Object::Name(name) if is_active(name) => Err(active(name)),
        Object::Array(items) => items.iter().try_for_each(|item| object(item, below)),
        Object::Dictionary(dictionary) => entries(dictionary, below),
        Object::Stream(stream) => entries(&stream.dict, below),
        Object::Null
        | Object::Boolean(_)
        | Object::Integer(_)
        | Object::Real(_)
        | Object::Name(_)
        | Object::String(..)
        | Object::Reference(_) => Ok(()),
    }
}

fn entries(dictionary: &Dictionary, depth: usize) -> Result<(), DocumentFault> {
    dictionary.iter().try_for_each(|(key, value)| {
        if is_active(key) {
            return Err(active(key));
        }
        object(value, depth)
    })
}

/// Measures a stream's decompressed size without storing the output.
fn unpacked(stream: &lopdf::Stream, before: u64) -> Result<u64, DocumentFault> {
    let filters = stream.filters().unwrap_or_default();
    let flate = filters.iter().filter(|filter| matches!(**filter, b"FlateDecode" | b"Fl")).count();
    if filters.len() > FILTERS_MAX || flate > 1 {
        return Err(DocumentFault::Opaque);
    }
    if !filters.first().is_some_and(|filter| matches!(*filter, b"FlateDecode" | b"Fl")) {
        return Ok(0);
    }
    let left = UNPACKED_BYTES_MAX - before;
    let mut unpacking = ZlibDecoder::new(stream.content.as_slice()).take(left);
    // Ignore a decoding error, but count the bytes decoded before it, because a viewer would show them.
    drop(io::copy(&mut unpacking, &mut io::sink()));
    if unpacking.limit() == 0 { Err(DocumentFault::Excessive) } else { Ok(left - unpacking.limit()) }
}

#[cfg(test)]
mod tests;
