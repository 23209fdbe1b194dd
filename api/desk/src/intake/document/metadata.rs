//! Removes the metadata of a PDF: its information dictionary, XMP, the authors of annotations, earlier revisions, and the
//! EXIF of embedded JPEGs. Pages and pixels stay as they are.

use std::collections::BTreeSet;
use std::io::{Read as _, Write as _};

use flate2::Compression;
use flate2::read::ZlibDecoder;
use flate2::write::ZlibEncoder;
use lopdf::xref::XrefType;
use lopdf::{DecompressError, Dictionary, Document, Error, Object, Stream};
use memchr::memchr_iter;
use memchr::memmem::find;
use tally::units::to_u64;

use super::DocumentFault;
use super::tokens::name_at;

/// Keys whose values describe the file, its author or the program that wrote it.
const KEYS: [&[u8]; 4] = [b"Info", b"Metadata", b"PieceInfo", b"Author"];
/// A JPEG that the PDF has compressed once more may be this many times as large. The largest upload then stays
/// within the memory that is reserved for its check.
const JPEG_GROWTH_MAX: u64 = 10;
/// Maximum decompressed size of the drawing instructions of all pages together.
const DRAWING_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Writes the document again without its metadata. `None` if `bytes`, from which it was parsed, has none.
pub(super) fn remove(mut document: Document, bytes: &[u8]) -> Result<Option<Vec<u8>>, DocumentFault> {
    refuse_inline_jpegs(&document)?;
    // An update leaves the replaced objects in the file, where the parser does not see them.
    let mut is_changed = find(bytes, b"/Prev").is_some() || document.trailer.has(b"Info");
    for object in document.objects.values_mut() {
        is_changed |= clean(object)?;
    }
    if !is_changed {
        return Ok(None);
    }
    let root = document.trailer.remove(b"Root").ok_or(DocumentFault::Unreadable)?;
    document.trailer = Dictionary::from_iter([("Root", root)]);
    document.prune_objects();
    document.max_id = document.objects.keys().next_back().map_or(0, |(number, _)| *number);
    document.reference_table.cross_reference_type = XrefType::CrossReferenceTable;
    let mut cleaned = Vec::with_capacity(bytes.len());
    document.save_to(&mut cleaned).map_err(|_| DocumentFault::Unreadable)?;
    Ok(Some(cleaned))
}

/// A JPEG among a page's drawing instructions is no object, so [`clean`] does not reach it.
fn refuse_inline_jpegs(document: &Document) -> Result<(), DocumentFault> {
    let pages: BTreeSet<_> = document.page_iter().flat_map(|page| document.get_page_contents(page)).collect();
    let mut left = DRAWING_BYTES_MAX;
    for (id, object) in &document.objects {
        let Object::Stream(stream) = object else { continue };
        // Forms and patterns are drawings too. Both should state their bounds.
        let is_form = stream.dict.get(b"Subtype").and_then(Object::as_name).is_ok_and(|name| name == b"Form");
        if !(pages.contains(id) || is_form || stream.dict.has(b"BBox") || stream.dict.has(b"PatternType")) {
            continue;
        }
        let drawing = stream.get_plain_content_with_limit(left).map_err(|error| {
            let is_large = matches!(error, Error::Decompress(DecompressError::MemoryLimitExceeded { .. }));
            if is_large { DocumentFault::Excessive } else { DocumentFault::Opaque }
        })?;
        left = left.saturating_sub(drawing.len());
        if names_jpeg_filter(&drawing) {
            return Err(DocumentFault::Metadata);
        }
    }
    Ok(())
}

/// A text may have `/DCT` too, the usual abbreviation of the final list of candidates. A filter follows its key, perhaps
/// after other filters.
fn names_jpeg_filter(drawing: &[u8]) -> bool {
    let mut is_filter = false;
    memchr_iter(b'/', drawing).any(|offset| {
        match name_at(drawing, offset + 1).0.as_slice() {
            b"DCT" | b"DCTDecode" => return is_filter,
            b"F" | b"Filter" => is_filter = true,
            b"A85" | b"AHx" | b"Fl" | b"LZW" | b"RL" => {}
            name => is_filter &= name.ends_with(b"Decode"),
        }
        false
    })
}

/// Returns whether the object changed. The inspection has limited the depth.
fn clean(object: &mut Object) -> Result<bool, DocumentFault> {
    match object {
        Object::Array(items) => {
            items.iter_mut().try_fold(false, |is_changed, item| Ok(clean(item)? | is_changed))
        }
        Object::Dictionary(dictionary) => clean_entries(dictionary),
        Object::Stream(stream) => Ok(clean_entries(&mut stream.dict)? | clean_image(stream)?),
        Object::Null
        | Object::Boolean(_)
        | Object::Integer(_)
        | Object::Real(_)
        | Object::Name(_)
        | Object::String(..)
        | Object::Reference(_) => Ok(false),
    }
}

fn clean_entries(dictionary: &mut Dictionary) -> Result<bool, DocumentFault> {
    // `T` is the author of an annotation, but the name of a form's field.
    let subtype = dictionary.get(b"Subtype").and_then(Object::as_name);
    let is_annotation = dictionary.has(b"Rect") && subtype.is_ok_and(|subtype| subtype != b"Widget");
    let mut is_changed = false;
    for key in KEYS.into_iter().chain(is_annotation.then_some(b"T".as_slice())) {
        is_changed |= dictionary.remove(key).is_some();
    }
    dictionary.iter_mut().try_fold(is_changed, |is_changed, (_, value)| Ok(clean(value)? | is_changed))
}

/// Refuses an image whose metadata cannot be reached.
fn clean_image(stream: &mut Stream) -> Result<bool, DocumentFault> {
    if !stream.dict.has(b"Filter") {
        return Ok(false);
    }
    let content = stream.content.as_slice();
    let cleaned = match stream.filters().map_err(|_| DocumentFault::Metadata)?[..] {
        [b"DCTDecode" | b"DCT"] => Some(plain_jpeg(content).ok_or(DocumentFault::Metadata)?),
        [b"FlateDecode" | b"Fl", b"DCTDecode" | b"DCT"] => {
            Some(packed_jpeg(content).ok_or(DocumentFault::Metadata)?)
        }
        [b"JPXDecode"] if [&b"Exif"[..], b"xmpmeta"].iter().all(|mark| find(content, mark).is_none()) => None,
        [.., b"DCTDecode" | b"DCT" | b"JPXDecode"] => return Err(DocumentFault::Metadata),
        _ => None,
    };
    let Some(cleaned) = cleaned.filter(|cleaned| cleaned != content) else { return Ok(false) };
    stream.set_content(cleaned);
    Ok(true)
}

/// Like [`plain_jpeg`], for a JPEG that is compressed with Flate.
fn packed_jpeg(packed: &[u8]) -> Option<Vec<u8>> {
    let (mut unpacking, mut jpeg) =
        (ZlibDecoder::new(packed).take(JPEG_GROWTH_MAX * to_u64(packed.len())), Vec::new());
    unpacking.read_to_end(&mut jpeg).ok().filter(|_| unpacking.limit() > 0)?;
    let mut packing = ZlibEncoder::new(Vec::new(), Compression::default());
    packing.write_all(&plain_jpeg(&jpeg)?).ok()?;
    packing.finish().ok()
}

/// Copies a JPEG without its comments, its application segments and the bytes after its end. Keeps the segments of JFIF and
/// Adobe, which define the colours. `None` if the segments are malformed.
fn plain_jpeg(jpeg: &[u8]) -> Option<Vec<u8>> {
    let mut rest = jpeg.strip_prefix(b"\xff\xd8")?;
    let mut plain = b"\xff\xd8".to_vec();
    loop {
        // Pixel data lasts until the next marker. It escapes its own 0xff with 0, and contains the restart markers.
        let is_marker = |pair: &[u8]| matches!(pair, [0xff, next] if !matches!(next, 0 | 0xd0..=0xd7 | 0xff));
        let (pixels, segment) = rest.split_at(rest.windows(2).position(is_marker).unwrap_or(rest.len()));
        plain.extend_from_slice(pixels);
        let (marker, length) = match *segment {
            [] | [_, 0xd9, ..] => break,
            [_, marker, high, low, ..] => (marker, usize::from(u16::from_be_bytes([high, low]))),
            _ => return None,
        };
        let (segment, after) = segment.split_at_checked(2 + length)?;
        let is_jfif = segment.get(4..9) == Some(b"JFIF\0");
        if is_jfif || !matches!(marker, 0xe0..=0xed | 0xef | 0xfe) {
            plain.extend_from_slice(segment);
        }
        rest = after;
    }
    plain.extend_from_slice(b"\xff\xd9");
    Some(plain)
}
