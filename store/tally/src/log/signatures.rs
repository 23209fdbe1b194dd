//! The checkpoints of the log with their signers and witnesses, and the commands that change them.
//!
//! Invariant: the state machine only collects texts and signatures, and verifies neither. Nodes verify a text before
//! they sign it, and clients verify the signatures.

use alloc::string::String;
use alloc::vec::Vec;

use crate::ids::{LogTime, NodeId};

/// What a checkpoint covers.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CheckpointKind {
    /// Covers only the Merkle tree. These checkpoints are cheap to make, so a new receipt's event is covered by a
    /// checkpoint within seconds.
    Tree,
    /// Covers the Merkle tree and the vote totals computed from the tree's entries. Witnesses cosign this kind.
    Totals,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Signer {
    pub node: NodeId,
    /// Its Ed25519 key, once it has announced one.
    pub key: Option<[u8; 32]>,
}

/// A Raft voter's signature.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NodeSignature {
    pub node: NodeId,
    /// This voter's signature line in the signed note, without a line feed.
    pub line: String,
}

/// A checkpoint and its signatures so far.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SignedText {
    /// The Raft log index that the checkpoint covers.
    pub index: u64,
    /// The checkpoint's text: the signed note without its signatures.
    pub text: String,
    /// The key list whose hash appears in `text`.
    pub keys: String,
    /// At most one signature per Raft voter, sorted by node.
    pub signatures: Vec<NodeSignature>,
}

impl SignedText {
    pub fn note(&self) -> String {
        let lines = self.signatures.iter().flat_map(|signature| [signature.line.as_str(), "\n"]);
        [self.text.as_str(), "\n"].into_iter().chain(lines).collect()
    }

    pub fn is_signed_by(&self, node: NodeId) -> bool {
        self.signatures.iter().any(|signature| signature.node == node)
    }
}

/// The checkpoints of one kind.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Checkpoints {
    /// The newest checkpoint that a majority has signed.
    pub signed: Option<SignedText>,
    /// A newer checkpoint that a majority has not signed yet.
    pub draft: Option<SignedText>,
}

/// A checkpoint that a witness has cosigned.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Cosigned {
    /// The Raft log index that the checkpoint covers.
    pub index: u64,
    /// The log time at the checkpoint's Raft log index.
    pub at: LogTime,
    /// The number of transparency log entries that the checkpoint covers.
    pub size: u64,
    /// The note, with the signatures of the nodes and of the witness.
    pub note: String,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Witness {
    pub name: String,
    pub key: String,
    /// Its newest cosignature in the current log.
    pub cosigned: Option<Cosigned>,
}

/// The signers and witnesses of the transparency log, and the checkpoints that they have signed.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Signatures {
    /// Increases when a new log starts, or when the voters or their keys change. Signatures made for an older
    /// generation are ignored.
    pub generation: u64,
    /// The Raft voters, sorted by node number.
    pub signers: Vec<Signer>,
    /// See [`CheckpointKind::Tree`].
    pub tree: Checkpoints,
    /// See [`CheckpointKind::Totals`].
    pub totals: Checkpoints,
    /// The witnesses, by name.
    pub witnesses: Vec<Witness>,
}

impl Signatures {
    /// The number of signatures that a checkpoint needs: a majority of the voters.
    pub const fn quorum(&self) -> usize {
        self.signers.len() / 2 + 1
    }

    pub const fn of(&self, kind: CheckpointKind) -> &Checkpoints {
        match kind {
            CheckpointKind::Tree => &self.tree,
            CheckpointKind::Totals => &self.totals,
        }
    }
}

/// A command about the log. Only nodes and operators send these. An outdated command changes nothing.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum LogCommand {
    /// Starts a log if the current epoch or rehearsal has none. Then appends events that are missing from the log,
    /// oldest first.
    Extend,
    /// Sets the list of Raft voters, which sign the checkpoints.
    SetSigners(Vec<NodeId>),
    /// Announces or replaces a voter's key.
    SetKey { node: NodeId, key: [u8; 32] },
    Sign {
        /// See [`Signatures::generation`].
        generation: u64,
        kind: CheckpointKind,
        /// If true, this checkpoint becomes the draft (the one that is collecting signatures), provided that it is
        /// newer than the stored checkpoints. Only the leader sets this flag.
        opens: bool,
        /// The checkpoint with the new signatures.
        checkpoint: SignedText,
    },
    /// Registers a witness, replaces its key, or removes it.
    SetWitness {
        name: String,
        /// The witness's verifier key; `None` removes the witness.
        key: Option<String>,
    },
    /// Records a cosignature that the gateway has verified.
    Cosign {
        /// The identifier of the log that the cosigned checkpoint belongs to.
        log: [u8; 16],
        key: String,
        /// The checkpoint that the witness signed.
        cosigned: Cosigned,
    },
}

impl LogCommand {
    /// The sizes of the command's texts and lists, in bytes.
    pub fn lengths(&self) -> Vec<usize> {
        match self {
            Self::Extend | Self::SetKey { .. } => Vec::new(),
            Self::SetSigners(nodes) => [nodes.len() * 9].into(),
            Self::Sign { checkpoint, .. } => {
                let lines = checkpoint.signatures.iter().map(|signature| signature.line.len() + 12);
                [checkpoint.text.len(), checkpoint.keys.len(), lines.sum::<usize>()].into()
            }
            Self::SetWitness { name, key } => [name.len(), key.as_ref().map_or(0, String::len)].into(),
            Self::Cosign { key, cosigned, .. } => [key.len(), cosigned.note.len()].into(),
        }
    }
}
