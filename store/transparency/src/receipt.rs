//! The proof that one entry is in the log. The file format is C2SP `tlog-proof`.

use std::fmt;

use tally::log::Entry;
use tlog::note::Note;
use tlog::proof::includes;
use tlog::tree::{Hash, leaf_hash};

use crate::checkpoint::Statement;
use crate::encoding::{from_base64, parse_hash, to_base64};
use crate::error::ProofError;
use crate::unknown::is_unknown;

pub const HEADER: &str = "c2sp.org/tlog-proof@v1";

/// An entry, its inclusion proof and a checkpoint.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ReceiptProof<E = Entry> {
    pub entry: E,
    /// The entry's position in the transparency log, from 0.
    pub position: u64,
    /// The inclusion proof: sibling hashes from the leaf up to the root.
    pub path: Vec<Hash>,
    /// The signed checkpoint.
    pub note: Note,
}

impl<E> ReceiptProof<E> {
    fn parse_with(text: &str, decode: fn(Vec<u8>) -> Option<E>) -> Result<Self, ProofError> {
        let (proof, note) = text.split_once("\n\n").ok_or(ProofError::Malformed("proof"))?;
        let mut lines = proof.split('\n');
        let mut line = |prefix: &str| lines.next()?.strip_prefix(prefix);
        line(HEADER).filter(|rest| rest.is_empty()).ok_or(ProofError::Malformed("first line"))?;
        let entry = line("extra ").and_then(from_base64).and_then(decode);
        let position = line("index ").and_then(|position| position.parse().ok());
        Ok(Self {
            entry: entry.ok_or(ProofError::Malformed("entry"))?,
            position: position.ok_or(ProofError::Malformed("index line"))?,
            path: lines.map(parse_hash).collect::<Option<_>>().ok_or(ProofError::Malformed("path"))?,
            note: Note::parse(note)?,
        })
    }

    fn include(&self, entry: &[u8]) -> Result<Statement, ProofError> {
        let statement = Statement::unverified(&self.note)?;
        if !includes(&statement.head, self.position, &leaf_hash(entry), &self.path) {
            return Err(ProofError::NotIncluded);
        }
        Ok(statement)
    }
}

impl ReceiptProof {
    /// Parses the file, as `Display` writes it.
    pub fn parse(text: &str) -> Result<Self, ProofError> {
        Self::parse_with(text, |bytes| Entry::decode(&bytes))
    }

    /// Checks that the entry is in the checkpoint's Merkle tree. Check the signatures separately, with
    /// [`crate::keys::KeyList::verify`].
    pub fn verify(&self) -> Result<Statement, ProofError> {
        self.include(&self.entry.encode())
    }
}

impl ReceiptProof<Vec<u8>> {
    /// Parses the proof of an [unknown entry](is_unknown); `None` for any other file.
    pub fn parse_unknown(text: &str) -> Option<Self> {
        Self::parse_with(text, |bytes| is_unknown(&bytes).then_some(bytes)).ok()
    }

    /// Like [`ReceiptProof::verify`].
    pub fn verify_unknown(&self) -> Result<Statement, ProofError> {
        self.include(&self.entry)
    }
}

impl fmt::Display for ReceiptProof {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{HEADER}\nextra {}\nindex {}", to_base64(&self.entry.encode()), self.position)?;
        self.path.iter().try_for_each(|hash| writeln!(formatter, "{}", to_base64(hash)))?;
        write!(formatter, "\n{}", self.note)
    }
}
