//! The key list: the voters' keys, and how many of them must sign a checkpoint.
//!
//! Invariant: the quorum is a majority of the listed keys, and no key or node is listed twice. So any two checkpoints
//! with a quorum share a signer.

use std::collections::BTreeSet;
use std::fmt;

use sha2::{Digest as _, Sha256};
use tally::log::Signatures;
use tlog::key::{KeyRole, Verification, VerifierKey};
use tlog::note::{Note, SIGNATURES_MAX};
use tlog::tree::Hash;

use crate::error::ProofError;

const HEADER: &str = "rakit/keys@v1";

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct KeyList {
    pub quorum: usize,
    /// Each voter's node ID and key, sorted by node ID.
    pub keys: Vec<(u64, VerifierKey)>,
}

impl KeyList {
    /// The current key list of a log; `None` until a majority of the voters have a key.
    pub fn of(origin: &str, signatures: &Signatures) -> Option<Self> {
        let keys = signatures
            .signers
            .iter()
            .filter_map(|signer| Some((signer.node.0, VerifierKey::new(origin, KeyRole::Log, signer.key?)?)));
        Some(Self { quorum: signatures.quorum(), keys: keys.collect() }).filter(Self::is_sound)
    }

    /// Parses a key list in the format that `Display` writes.
    pub fn parse(text: &str) -> Option<Self> {
        let mut lines = text.lines().skip(1);
        let quorum = lines.next()?.strip_prefix("quorum ")?.parse().ok()?;
        let key = |line: &str| {
            let (node, key) = line.strip_prefix("node ")?.split_once(' ')?;
            Some((node.parse().ok()?, VerifierKey::parse(key)?))
        };
        let list = Self { quorum, keys: lines.take(SIGNATURES_MAX).map(key).collect::<Option<_>>()? };
        (list.is_sound() && list.to_string() == text).then_some(list)
    }

    fn is_sound(&self) -> bool {
        let distinct: BTreeSet<[u8; 32]> = self.keys.iter().map(|(_, key)| key.public()).collect();
        (self.keys.len() / 2 < self.quorum && self.quorum <= distinct.len())
            && distinct.len() == self.keys.len()
            && self.keys.is_sorted_by(|(left, _), (right, _)| left < right)
            && self.keys.iter().all(|(_, key)| key.role() == KeyRole::Log && key.name() == self.origin())
    }

    /// The name of the log that these keys sign.
    pub fn origin(&self) -> &str {
        self.keys.first().map_or("", |(_, key)| key.name())
    }

    /// The hash of the key list, which each checkpoint includes.
    pub fn hash(&self) -> Hash {
        Sha256::digest(self.to_string()).into()
    }

    /// Checks that a checkpoint belongs to this log and is signed by a quorum. Returns the nodes that signed it.
    pub fn verify(&self, note: &Note) -> Result<Vec<u64>, ProofError> {
        let found = note.text.lines().next().unwrap_or_default();
        if found != self.origin() {
            return Err(ProofError::OtherOrigin {
                expected: self.origin().to_owned(),
                found: found.to_owned(),
            });
        }
        let mut signers = Vec::new();
        for (node, key) in &self.keys {
            match key.verify(note) {
                Verification::Absent => {}
                Verification::Invalid => return Err(ProofError::InvalidSignature { node: *node }),
                Verification::Valid { .. } => signers.push(*node),
            }
        }
        if signers.len() < self.quorum {
            return Err(ProofError::NoQuorum { signers: signers.len(), quorum: self.quorum });
        }
        Ok(signers)
    }
}

impl fmt::Display for KeyList {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{HEADER}\nquorum {}", self.quorum)?;
        self.keys.iter().try_for_each(|(node, key)| writeln!(formatter, "node {node} {key}"))
    }
}
