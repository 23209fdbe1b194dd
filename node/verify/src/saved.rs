//! Reads saved proofs and key lists, and undoes the changes that browsers and editors make when they save a file.
//!
//! Invariant: only the encoding, line ends and surrounding white space are repaired. Signatures are checked afterwards.

use std::path::Path;

use node_client::table_file::read_text;
use node_setup::failure::Failure;

/// Size limit for a saved file. A totals proof for the largest ballot takes less than a tenth of this.
const FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// A signature line starts with an em dash. This is its UTF-8 form, misread as Windows-1252 and saved again.
const MISREAD_DASH: &str = "\u{e2}\u{20ac}\u{201d}";

/// Decodes the text, trims each line, and ends each line with a line feed.
pub fn read(path: &Path) -> Result<String, Failure> {
    let text = read_text(path, FILE_BYTES_MAX)?;
    let text = text.replace(MISREAD_DASH, "\u{2014}").replace("\r\n", "\n").replace('\r', "\n");
    let text = text.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\u{feff}' | '\u{1a}'));
    Ok(text.lines().flat_map(|line| [line.trim(), "\n"]).collect())
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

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
            let mut file = tempfile::NamedTempFile::new().unwrap();
            file.write_all(&bytes).unwrap();
            assert_eq!(read(file.path()).unwrap(), text, "{bytes:?}");
        }
    }
}
