//! Builds phone photos, and malformed files that pose as photos.

use std::fmt::Write as _;
use std::io::{Cursor, Write as _};

use flate2::write::{DeflateEncoder, ZlibEncoder};
use flate2::{Compression, Crc};
use image::codecs::jpeg::JpegEncoder;
use image::{DynamicImage, ImageEncoder as _, ImageFormat, Rgb, RgbImage};
use sha2::{Digest as _, Sha256};

/// Exif data as a phone writes it: an orientation (rotate 90 degrees clockwise) and a GPS position.
fn note() -> Vec<u8> {
    let mut bytes = b"II*\0\x08\0\0\0\x02\0".to_vec();
    // EXIF tag Orientation: type SHORT, count 1, value 6.
    bytes.extend_from_slice(&[0x12, 0x01, 3, 0, 1, 0, 0, 0, 6, 0, 0, 0]);
    // EXIF tag GPSInfo: type LONG, count 1, offset of the next directory.
    bytes.extend_from_slice(&[0x25, 0x88, 4, 0, 1, 0, 0, 0, 38, 0, 0, 0]);
    bytes.extend_from_slice(&[0, 0, 0, 0]);
    // GPSLatitudeRef, ASCII, "S".
    bytes.extend_from_slice(&[1, 0, 1, 0, 2, 0, 2, 0, 0, 0, b'S', 0, 0, 0, 0, 0, 0, 0]);
    bytes
}

/// A picture that is unique for each `number`: red on the left, blue on the right.
pub fn picture(number: u32, (width, height): (u32, u32)) -> RgbImage {
    RgbImage::from_fn(width, height, |x, y| {
        // Each block of 8 x 8 pixels shows one bit of the number, which survives JPEG compression.
        let bit = (number >> ((x / 8 + y / 8 * 8) % u32::BITS)) & 1;
        let shade = u8::try_from((x * 5 + y * 3 + bit * 30) % 60).unwrap_or(0);
        if x < width / 2 { Rgb([250, shade, 10]) } else { Rgb([10, shade, 250]) }
    })
}

/// A phone photo with Exif data.
pub fn photo(number: u32, sides: (u32, u32)) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut encoder = JpegEncoder::new_with_quality(&mut bytes, 90);
    encoder.set_exif_metadata(note()).expect("JPEG takes notes");
    encoder.encode_image(&picture(number, sides)).expect("a photo");
    bytes
}

/// The result of `picture`, encoded in `format`.
pub fn as_format(number: u32, sides: (u32, u32), format: ImageFormat) -> Vec<u8> {
    let mut bytes = Cursor::new(Vec::new());
    DynamicImage::from(picture(number, sides)).write_to(&mut bytes, format).expect("a picture");
    bytes.into_inner()
}

/// Decodes a picture.
pub fn shown(bytes: &[u8]) -> RgbImage {
    image::load_from_memory(bytes).expect("a picture").into_rgb8()
}

pub fn contains(bytes: &[u8], wanted: &[u8]) -> bool {
    bytes.windows(wanted.len()).any(|window| window == wanted)
}

/// SHA-256, hexadecimal.
pub fn sha256(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes))
}

pub fn hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(u32::from(digit), 16)).collect()
}

fn chunk(kind: [u8; 4], data: &[u8]) -> Vec<u8> {
    let mut bytes = u32::try_from(data.len()).expect("small").to_be_bytes().to_vec();
    let mut crc = Crc::new();
    for part in [&kind, data] {
        crc.update(part);
        bytes.extend_from_slice(part);
    }
    bytes.extend_from_slice(&crc.sum().to_be_bytes());
    bytes
}

fn packed(zeros: usize) -> Vec<u8> {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::best());
    let block = vec![0; 1 << 20];
    let mut left = zeros;
    while left > 0 {
        let length = left.min(block.len());
        encoder.write_all(&block[..length]).expect("memory");
        left -= length;
    }
    encoder.finish().expect("memory")
}

/// A grey PNG whose text chunk inflates to `note_bytes` and whose pixel data inflates to `data_bytes`.
pub fn png((width, height): (u32, u32), note_bytes: usize, data_bytes: usize) -> Vec<u8> {
    let mut bytes = b"\x89PNG\r\n\x1a\n".to_vec();
    let mut header = [width.to_be_bytes(), height.to_be_bytes()].concat();
    header.extend_from_slice(&[8, 0, 0, 0, 0]);
    bytes.extend(chunk(*b"IHDR", &header));
    if note_bytes > 0 {
        let mut note = b"Comment\0\0".to_vec();
        note.extend(packed(note_bytes));
        bytes.extend(chunk(*b"zTXt", &note));
    }
    bytes.extend(chunk(*b"IDAT", &packed(data_bytes)));
    bytes.extend(chunk(*b"IEND", &[]));
    bytes
}

/// A ZIP with one compressed file.
pub fn zip(content: &[u8]) -> Vec<u8> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(content).expect("memory");
    let data = encoder.finish().expect("memory");
    let mut crc = Crc::new();
    crc.update(content);
    let size = |length: usize| u32::try_from(length).expect("small").to_le_bytes();
    let mut facts = vec![20, 0, 0, 0, 8, 0, 0, 0, 0x21, 0x58];
    for four in [crc.sum().to_le_bytes(), size(data.len()), size(content.len())] {
        facts.extend_from_slice(&four);
    }
    facts.extend_from_slice(&[5, 0, 0, 0]);
    let mut bytes = [&b"PK\x03\x04"[..], &facts, b"a.com", &data].concat();
    let directory = bytes.len();
    bytes.extend([&b"PK\x01\x02\x14\0"[..], &facts, &[0; 14][..], b"a.com"].concat());
    let length = bytes.len() - directory;
    let end = [&b"PK\x05\x06\0\0\0\0\x01\0\x01\0"[..], &size(length), &size(directory), &[0, 0]].concat();
    bytes.extend(end);
    bytes
}

/// A one-page PDF with extra catalogue entries and extra objects.
pub fn pdf(catalogue: &str, more: &[Vec<u8>]) -> Vec<u8> {
    let mut objects = vec![
        format!("<</Type /Catalog /Pages 2 0 R {catalogue}>>").into_bytes(),
        b"<</Type /Pages /Kids [3 0 R] /Count 1>>".to_vec(),
        b"<</Type /Page /Parent 2 0 R /MediaBox [0 0 595 842]>>".to_vec(),
    ];
    objects.extend_from_slice(more);
    let mut bytes = b"%PDF-1.5\n".to_vec();
    let mut table = format!("xref\n0 {}\n0000000000 65535 f \n", objects.len() + 1);
    for (number, object) in objects.iter().enumerate() {
        writeln!(table, "{:010} 00000 n ", bytes.len()).expect("memory");
        bytes.extend(format!("{} 0 obj\n", number + 1).into_bytes());
        bytes.extend_from_slice(object);
        bytes.extend_from_slice(b"\nendobj\n");
    }
    let (place, size) = (bytes.len(), objects.len() + 1);
    let end = format!("{table}trailer\n<</Size {size} /Root 1 0 R>>\nstartxref\n{place}\n%%EOF\n");
    bytes.extend(end.into_bytes());
    bytes
}

/// A compressed PDF object stream.
pub fn packed_objects(content: &[u8]) -> Vec<u8> {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(content).expect("memory");
    let data = encoder.finish().expect("memory");
    let head = format!("<</Type /ObjStm /N 1 /First 4 /Filter /FlateDecode /Length {}>>", data.len());
    [head.as_bytes(), b"\nstream\n", &data, b"\nendstream"].concat()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::photo;

    /// The scanner remembers a clean file, so a benchmark that repeated a photo would time too little work.
    #[test]
    fn photos_of_different_numbers_differ() {
        let photos: BTreeSet<Vec<u8>> = (0..200).map(|number| photo(number, (64, 48))).collect();
        assert_eq!(photos.len(), 200);
    }
}
