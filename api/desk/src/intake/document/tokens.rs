//! A minimal PDF tokenizer: it resolves escapes in names and finds the starts of objects and streams.
//!
//! Every call of `next` advances, on any input.

#[derive(Debug, Eq, PartialEq)]
pub(super) enum Token {
    /// A name without its slash.
    Name(Vec<u8>),
    /// The start of an object.
    Object,
    /// A stream whose data starts at this offset.
    Stream(usize),
    /// Anything else: a number, a string, a bracket, another keyword.
    Other,
}

pub(super) struct Tokens<'a> {
    bytes: &'a [u8],
    offset: usize,
}

const fn is_space(byte: u8) -> bool {
    matches!(byte, 0 | b'\t' | b'\n' | 0x0c | b'\r' | b' ')
}

const fn is_delimiter(byte: u8) -> bool {
    matches!(byte, b'(' | b')' | b'<' | b'>' | b'[' | b']' | b'{' | b'}' | b'/' | b'%')
}

fn digit(byte: Option<&u8>) -> Option<u8> {
    let digit = char::from(*byte?).to_digit(16)?;
    u8::try_from(digit).ok()
}

/// Decodes the name that starts at offset `first`. Returns it and its end offset.
pub(super) fn name_at(bytes: &[u8], first: usize) -> (Vec<u8>, usize) {
    let mut name = Vec::new();
    let mut offset = first;
    while let Some(byte) = bytes.get(offset).filter(|byte| !is_space(**byte) && !is_delimiter(**byte)) {
        let escaped = (*byte == b'#').then(|| {
            let high = digit(bytes.get(offset + 1))?;
            let low = digit(bytes.get(offset + 2))?;
            Some((high << 4) | low)
        });
        if let Some(letter) = escaped.flatten() {
            name.push(letter);
            offset += 3;
        } else {
            name.push(*byte);
            offset += 1;
        }
    }
    (name, offset)
}

impl<'a> Tokens<'a> {
    pub(super) const fn of(bytes: &'a [u8]) -> Self {
        Self { bytes, offset: 0 }
    }

    /// Skips forward to offset `offset`; never moves back.
    pub(super) fn skip_to(&mut self, offset: usize) {
        self.offset = self.offset.max(offset);
    }

    fn at(&self, more: usize) -> Option<u8> {
        self.bytes.get(self.offset + more).copied()
    }

    fn advance(&mut self) {
        self.offset += 1;
    }

    fn skip_spaces_and_comments(&mut self) {
        while let Some(byte) = self.at(0) {
            if byte == b'%' {
                while self.at(0).is_some_and(|byte| byte != b'\n' && byte != b'\r') {
                    self.advance();
                }
            } else if !is_space(byte) {
                return;
            }
            self.advance();
        }
    }

    fn skip_string(&mut self) {
        let mut depth = 0_usize;
        while let Some(byte) = self.at(0) {
            self.advance();
            match byte {
                b'\\' => self.advance(),
                b'(' => depth += 1,
                b')' => depth -= 1,
                _ => {}
            }
            if depth == 0 {
                return;
            }
        }
    }

    fn keyword(&mut self) -> Token {
        let first = self.offset;
        while self.at(0).is_some_and(|byte| !is_space(byte) && !is_delimiter(byte)) {
            self.advance();
        }
        match self.bytes.get(first..self.offset) {
            Some(b"obj") => Token::Object,
            Some(b"stream") => {
                if self.at(0) == Some(b'\r') {
                    self.advance();
                }
                if self.at(0) == Some(b'\n') {
                    self.advance();
                }
                Token::Stream(self.offset)
            }
            Some(_) | None => Token::Other,
        }
    }
}

impl Iterator for Tokens<'_> {
    type Item = Token;

    fn next(&mut self) -> Option<Token> {
        self.skip_spaces_and_comments();
        match self.at(0)? {
            b'/' => {
                let (name, end) = name_at(self.bytes, self.offset + 1);
                self.offset = end;
                Some(Token::Name(name))
            }
            b'(' => {
                self.skip_string();
                Some(Token::Other)
            }
            b'<' if self.at(1) == Some(b'<') => {
                self.advance();
                self.advance();
                Some(Token::Other)
            }
            b'<' => {
                while self.at(0).is_some_and(|byte| byte != b'>') {
                    self.advance();
                }
                self.advance();
                Some(Token::Other)
            }
            byte if is_delimiter(byte) => {
                self.advance();
                Some(Token::Other)
            }
            _ => Some(self.keyword()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(bytes: &[u8]) -> Vec<String> {
        let names = Tokens::of(bytes).filter_map(|token| match token {
            Token::Name(name) => Some(String::from_utf8_lossy(&name).into_owned()),
            Token::Object | Token::Stream(_) | Token::Other => None,
        });
        names.collect()
    }

    #[test]
    fn hex_escapes_in_names_are_decoded() {
        assert_eq!(names(b"/S/Java#53cript /J#53(x)/#4a#53<</A>>"), ["S", "JavaScript", "JS", "JS", "A"]);
        assert_eq!(names(b"/a#zz /#/b"), ["a#zz", "#", "b"]);
    }

    #[test]
    fn tokenizer_ignores_string_and_comment_contents() {
        assert_eq!(names(b"(a (/no) \\) /no) /yes % /no\n/too <2f6e6f> /end"), ["yes", "too", "end"]);
    }

    #[test]
    fn stream_data_starts_after_the_line_break() {
        let bytes = b"1 0 obj <</L 3>> stream\r\nabc endstream";
        let offsets: Vec<Token> = Tokens::of(bytes).collect();
        assert!(offsets.contains(&Token::Object) && offsets.contains(&Token::Stream(25)), "{offsets:?}");
    }

    #[test]
    fn tokenizer_terminates_on_truncated_input() {
        for bytes in [&b"((((("[..], b"<", b"/", b"%", b"\\", b")", b"stream", b"<<<<>>", b"(\\"] {
            assert!(Tokens::of(bytes).count() <= bytes.len());
        }
    }
}
