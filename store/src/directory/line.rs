//! Small text files with their own checksum, so that a flipped byte is never read as another value.
//!
//! Invariant: [`read`] returns exactly the text given to [`write`], or `None`.

const SEPARATOR: &str = " crc32c ";

/// Encodes `text` as one line that ends with a checksum.
pub(crate) fn write(text: &str) -> Vec<u8> {
    format!("{text}{SEPARATOR}{:08x}\n", crc32c::crc32c(text.as_bytes())).into_bytes()
}

/// The text of a line, if its checksum matches.
pub(crate) fn read(line: &[u8]) -> Option<&str> {
    let (text, _) = std::str::from_utf8(line).ok()?.rsplit_once(SEPARATOR)?;
    (write(text) == line).then_some(text)
}

#[cfg(test)]
mod tests {
    use super::{read, write};

    #[test]
    fn checksum_rejects_truncated_or_corrupted_line() {
        let line = write("state-000001");
        assert_eq!(line, b"state-000001 crc32c b1472365\n");
        assert_eq!(read(&line), Some("state-000001"));
        for place in 0..line.len() {
            assert_eq!(read(&line[..place]), None, "cut at {place}");
            for bit in 0..8 {
                let mut flipped = line.clone();
                flipped[place] ^= 1 << bit;
                assert_eq!(read(&flipped), None, "bit {bit} of byte {place}");
            }
        }
    }
}
