//! The text of Rakit's checkpoints: a tree head, and extension lines with the Raft index, time, keys and totals.
//!
//! Invariant: each statement has exactly one encoding as text. A text with an unknown line is refused.

use std::fmt;

use tally::ids::LogTime;
use tally::log::LogState;
use tlog::checkpoint::Checkpoint;
use tlog::note::Note;
use tlog::tree::{Hash, TreeHead};

use crate::encoding::{parse_hash, to_base64};
use crate::error::ProofError;
use crate::keys::KeyList;

/// After a restore or recovery, a new transparency log continues an earlier one. This identifies the earlier log.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Previous {
    pub origin: String,
    /// The size and root hash of the part of the earlier log that the new log kept.
    pub head: TreeHead,
}

/// The content of a checkpoint, which its signers attest to.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Statement {
    /// The name of the log.
    pub origin: String,
    pub head: TreeHead,
    /// The tree holds exactly the events up to this Raft log index.
    pub index: u64,
    /// The timestamp that the leader gave the Raft entry at `index`.
    pub at: LogTime,
    /// The hash of the key list.
    pub keys: Hash,
    /// The root of the sum tree; `None` unless the checkpoint also signs the totals.
    pub totals: Option<Hash>,
    pub previous: Option<Previous>,
}

impl Statement {
    /// Builds a `Statement` that covers all current entries of `log`, without totals.
    pub fn of(log: &LogState, keys: &KeyList, index: u64, at: LogTime) -> Self {
        let previous = log.previous.map(|previous| Previous {
            origin: previous.name.origin(),
            head: TreeHead { size: previous.size, root: previous.root },
        });
        Self {
            origin: log.name.origin(),
            head: log.head(),
            index,
            at,
            keys: keys.hash(),
            totals: None,
            previous,
        }
    }

    /// Parses the text of a note.
    pub fn parse(text: &str) -> Option<Self> {
        let Checkpoint { origin, head, extensions } = Checkpoint::parse(text)?;
        let line = |name: &str| extensions.iter().find_map(|line| line.strip_prefix(name));
        let previous = line("previous ").and_then(|line| {
            let (origin, rest) = line.split_once(' ')?;
            let (size, root) = rest.split_once(' ')?;
            let head = TreeHead { size: size.parse().ok()?, root: parse_hash(root)? };
            Some(Previous { origin: origin.to_owned(), head })
        });
        let statement = Self {
            origin,
            head,
            index: line("index ")?.parse().ok()?,
            at: LogTime(line("time ")?.parse().ok()?),
            keys: parse_hash(line("keys ")?)?,
            totals: line("totals ").and_then(parse_hash),
            previous,
        };
        (statement.to_string() == text).then_some(statement)
    }

    /// Parses the statement in a note without checking the note's signatures. [`KeyList::verify`] checks them.
    pub fn unverified(note: &Note) -> Result<Self, ProofError> {
        Self::parse(&note.text).ok_or(ProofError::Malformed("checkpoint"))
    }

    pub fn is_rehearsal(&self) -> bool {
        self.origin.starts_with("rakit/rehearsal/")
    }
}

impl fmt::Display for Statement {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut extensions = vec![
            format!("index {}", self.index),
            format!("time {}", self.at.0),
            format!("keys {}", to_base64(&self.keys)),
        ];
        extensions.extend(self.totals.map(|root| format!("totals {}", to_base64(&root))));
        extensions.extend(self.previous.as_ref().map(|Previous { origin, head }| {
            format!("previous {origin} {} {}", head.size, to_base64(&head.root))
        }));
        Checkpoint { origin: self.origin.clone(), head: self.head, extensions }.fmt(formatter)
    }
}
