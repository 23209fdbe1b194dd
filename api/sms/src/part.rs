//! One SMS of the entry app: a numbered piece of the content, with a checksum.
//!
//! Invariant: the MAC decides whether a form is accepted. The checksum only distinguishes a damaged message from a
//! forged one, and keeps a damaged copy from replacing a good copy.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use sha2::{Digest as _, Sha256};

use crate::bits;

/// The prefix of a message in format version 1.
pub(crate) const VERSION: &str = "RK1";
pub const PARTS_MAX: usize = 4;
/// The MAC's 11 characters hold 66 bits. That is enough, because each guess costs an attacker one SMS.
pub(crate) const MAC_CHARACTERS: usize = 11;
const GROUP_CHARACTERS: usize = 4;
const CHECKSUM_CHARACTERS: usize = 3;
/// Maximum number of content characters per SMS. `SINGLE_PIECE_MAX` applies to a single-part message, and `PIECE_MAX`
/// to each part of a multi-part message.
const SINGLE_PIECE_MAX: usize = 152;
const PIECE_MAX: usize = SINGLE_PIECE_MAX - GROUP_CHARACTERS;
/// Longest word that a person would type. A text with a longer word is taken to come from the entry app.
const WORD_LETTERS_MAX: usize = 30;

/// One SMS that carries all or part of a form. Its checksum has been verified.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Part {
    /// The part's number, from 1.
    pub number: usize,
    pub count: usize,
    /// An identifier that all parts of one form share; empty for a single-part message.
    pub group: String,
    piece: String,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PartError {
    /// The text is not from the entry app. It may be a form that a person typed by hand.
    OtherText,
    /// The text is from the entry app, but was corrupted in transit.
    Damaged,
}

fn checksum(text: &str) -> String {
    bits::prefix(&Sha256::digest(text), CHECKSUM_CHARACTERS)
}

fn parse_checked(text: &str) -> Option<Part> {
    let (body, stated) = text.split_at_checked(text.len().checked_sub(CHECKSUM_CHARACTERS)?)?;
    let (number, rest) = body.strip_prefix(VERSION)?.split_at_checked(1)?;
    let (count, rest) = rest.split_at_checked(1)?;
    let (number, count): (usize, usize) = (number.parse().ok()?, count.parse().ok()?);
    let (group, piece) = rest.split_at_checked(if count > 1 { GROUP_CHARACTERS } else { 0 })?;
    let fits = text.len() <= crate::MESSAGE_CHARACTERS_MAX && count <= PARTS_MAX;
    (fits && (1..=count).contains(&number) && checksum(body) == stated).then(|| Part {
        number,
        count,
        group: group.to_owned(),
        piece: piece.to_owned(),
    })
}

impl Part {
    /// Reads a message. Tolerates white space within it, or text around it, such as a phone's signature.
    pub fn parse(text: &str) -> Result<Self, PartError> {
        let joined: String = text.split_whitespace().collect();
        let is_long = |word: &str| word.bytes().filter(u8::is_ascii_alphabetic).count() > WORD_LETTERS_MAX;
        let is_of_app = joined.get(..VERSION.len()).is_some_and(|start| start.eq_ignore_ascii_case(VERSION))
            || text.split(|character: char| !character.is_ascii_alphanumeric()).any(is_long);
        let error = if is_of_app { PartError::Damaged } else { PartError::OtherText };
        parse_checked(&joined).or_else(|| text.split_whitespace().find_map(parse_checked)).ok_or(error)
    }
}

/// Joins the parts of one form, given in any order. `None` if a part is missing or belongs to another form.
pub fn join(mut parts: Vec<Part>) -> Option<String> {
    parts.sort_by_key(|part| part.number);
    parts.dedup();
    let group = &parts.first()?.group;
    let belongs = |(number, part): (usize, &Part)| {
        part.number == number && part.count == parts.len() && part.group == *group
    };
    (1..).zip(&parts).all(belongs).then(|| parts.iter().map(|part| part.piece.as_str()).collect())
}

/// Splits the encoded fields and their MAC into SMS messages. `None` if that takes more than [`PARTS_MAX`] messages.
pub(crate) fn split(fields: &str, mac: &str) -> Option<Vec<String>> {
    let content: Vec<char> = fields.chars().chain(mac.chars()).collect();
    let (piece_max, group) = if content.len() <= SINGLE_PIECE_MAX {
        (SINGLE_PIECE_MAX, "")
    } else {
        (PIECE_MAX, mac.get(..GROUP_CHARACTERS)?)
    };
    let count = content.len().div_ceil(piece_max);
    let message = |(number, piece): (usize, &[char])| {
        let body = format!("{VERSION}{number}{count}{group}{}", String::from_iter(piece));
        format!("{body}{}", checksum(&body))
    };
    (count <= PARTS_MAX).then(|| (1..).zip(content.chunks(piece_max)).map(message).collect())
}
