//! The rows and commands of the transparency log. Available from feature level 7 on.

use tally::log::{
    CheckpointKind, Checkpoints, Cosigned, FeedPosition, LogCommand, LogName, LogNode, LogState,
    NodeSignature, PreviousLog, Signatures, SignedText, Signer, Witness,
};

use super::{choice, record};
use crate::codec::frame::{CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Stored};

record! {
    FeedPositionV1 for FeedPosition { index: u64, item: u16 }
}

record! {
    LogNameV1 for LogName { id: [u8; 16], rehearsal: Option<u64> }
}

record! {
    PreviousLogV1 for PreviousLog { name: LogNameV1, size: u64, root: [u8; 32] }
}

record! {
    LogStateV1 for LogState {
        name: LogNameV1,
        cluster: [u8; 16],
        epoch: u64,
        previous: Option<PreviousLogV1>,
        size: u64,
        subtrees: Vec<[u8; 32]>,
        last: FeedPositionV1,
        complete: bool,
    }
}

record! {
    LogNodeV1 for LogNode { hash: [u8; 32], last: FeedPositionV1 }
}

record! {
    SignerV1 for Signer { node: u64, key: Option<[u8; 32]> }
}

record! {
    NodeSignatureV1 for NodeSignature { node: u64, line: String }
}

record! {
    SignedTextV1 for SignedText { index: u64, text: String, keys: String, signatures: Vec<NodeSignatureV1> }
}

record! {
    CheckpointsV1 for Checkpoints { signed: Option<SignedTextV1>, draft: Option<SignedTextV1> }
}

record! {
    CosignedV1 for Cosigned { index: u64, at: u64, size: u64, note: String }
}

record! {
    WitnessV1 for Witness { name: String, key: String, cosigned: Option<CosignedV1> }
}

record! {
    SignaturesV1 for Signatures {
        generation: u64,
        signers: Vec<SignerV1>,
        tree: CheckpointsV1,
        totals: CheckpointsV1,
        witnesses: Vec<WitnessV1>,
    }
}

choice! {
    CheckpointKindV1 for CheckpointKind {
        1 => Tree,
        2 => Totals,
    }
}

choice! {
    LogCommandV1 for LogCommand {
        1 => Extend,
        2 => SetSigners(nodes: Vec<u64>),
        3 => SetKey { node: u64, key: [u8; 32] },
        4 => Sign { generation: u64, kind: CheckpointKindV1, opens: bool, checkpoint: SignedTextV1 },
        5 => SetWitness { name: String, key: Option<String> },
        6 => Cosign { log: [u8; 16], key: String, cosigned: CosignedV1 },
    }
}
