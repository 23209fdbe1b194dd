//! Reads saved proofs and key lists, and undoes the changes that browsers and editors make when they save a file.
//!
//! Invariant: only the encoding, line ends and surrounding white space are repaired. Signatures are checked afterwards.

use std::path::Path;

use node_setup::failure::Failure;
use node_setup::text;

use super::site::read_limited;

/// Size limit for a saved file. A totals proof for the largest ballot takes less than a tenth of this.
const FILE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// A signature line starts with an em dash. This is its UTF-8 form, misread as Windows-1252 and saved again.
const MISREAD_DASH: &str = "\u{e2}\u{20ac}\u{201d}";
/// The em dash in Windows-1252.
const WINDOWS_DASH: u8 = 0x97;

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> String {
    String::from_utf16_lossy(&bytes.as_chunks().0.iter().copied().map(unit).collect::<Vec<_>>())
}

fn decode(bytes: &[u8]) -> String {
    match bytes {
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => utf16(bytes, u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => utf16(bytes, u16::from_be_bytes),
        _ => String::from_utf8(bytes.to_vec()).unwrap_or_else(|_| {
            let character = |byte: &u8| if *byte == WINDOWS_DASH { '\u{2014}' } else { char::from(*byte) };
            bytes.iter().map(character).collect()
        }),
    }
}

/// Decodes the text, trims each line, and ends each line with a line feed.
fn normalise(bytes: &[u8]) -> String {
    let text = decode(bytes).replace(MISREAD_DASH, "\u{2014}").replace("\r\n", "\n").replace('\r', "\n");
    let text = text.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\u{feff}' | '\u{1a}'));
    text.lines().flat_map(|line| [line.trim(), "\n"]).collect()
}

pub fn read(path: &Path) -> Result<String, Failure> {
    let shown = path.display();
    let bytes = read_limited(path, FILE_BYTES_MAX).map_err(|error| {
        Failure::usage(text!("{shown}: tidak dapat dibaca: {error}", "{shown}: cannot be read: {error}"))
    })?;
    Ok(normalise(&bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_file_gives_same_text_in_every_encoding() {
        let text = "origin\n3\n\n\u{2014} name AAAA\n";
        let marked = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        for bytes in [
            text.as_bytes().to_vec(),
            marked.as_bytes().to_vec(),
            marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            text.trim_end().into(),
            text.replace('\n', "\r").into(),
            format!("\n{}\n\n", text.replace('\n', " \n")).into(),
            text.replace('\u{2014}', MISREAD_DASH).into(),
            b"origin\n3\n\n\x97 name AAAA\n".to_vec(),
        ] {
            assert_eq!(normalise(&bytes), text, "{bytes:?}");
        }
    }
}
