//! Collects the keys, node signatures and witness cosignatures for the transparency log's checkpoints.
//!
//! Invariant: a checkpoint is published only after a majority of the Raft voters has signed it. It never replaces a
//! checkpoint with a higher index.

use alloc::collections::BTreeSet;

use crate::ids::NodeId;
use crate::log::{
    CheckpointKind, Checkpoints, Cosigned, Signatures, SignedText, Signer, WITNESS_NAME_BYTES_MAX,
    WITNESSES_MAX, Witness,
};
use crate::outcome::{DefinitionProblem, Refusal};

/// Drops the checkpoints that refer to an outdated list of signing keys. The last signed tree checkpoint is an
/// exception: it is still served, with its old key list, so that `/log/checkpoint` answers until the next checkpoint is
/// signed.
fn next_generation(signatures: &mut Signatures) {
    signatures.generation += 1;
    signatures.tree.draft = None;
    signatures.totals = Checkpoints::default();
}

/// Prepares for a new transparency log: drops all checkpoints and cosignatures of the previous one.
pub(super) fn start_log(signatures: &mut Signatures) {
    next_generation(signatures);
    signatures.tree = Checkpoints::default();
    for witness in &mut signatures.witnesses {
        witness.cosigned = None;
    }
}

pub(super) fn set_signers(signatures: &mut Signatures, nodes: &[NodeId]) {
    let signer = |node: &NodeId| {
        let known = signatures.signers.iter().find(|signer| signer.node == *node);
        Signer { node: *node, key: known.and_then(|signer| signer.key) }
    };
    let signers = nodes.iter().collect::<BTreeSet<_>>().into_iter().map(signer).collect();
    if signatures.signers != signers {
        signatures.signers = signers;
        next_generation(signatures);
    }
}

/// Sets the key of a Raft voter. Ignores a key that any voter already has, so that one key cannot count twice.
pub(super) fn set_key(signatures: &mut Signatures, node: NodeId, key: [u8; 32]) {
    let taken = signatures.signers.iter().any(|signer| signer.key == Some(key));
    if let Some(signer) = signatures.signers.iter_mut().find(|signer| signer.node == node && !taken) {
        signer.key = Some(key);
        next_generation(signatures);
    }
}

pub(super) fn sign(signatures: &mut Signatures, kind: CheckpointKind, opens: bool, offered: &SignedText) {
    let quorum = signatures.quorum();
    let Signatures { signers, tree, totals, .. } = signatures;
    let Checkpoints { signed, draft } = match kind {
        CheckpointKind::Tree => tree,
        CheckpointKind::Totals => totals,
    };
    if opens && [&*signed, &*draft].into_iter().flatten().all(|known| known.index < offered.index) {
        *draft = Some(SignedText { signatures: [].into(), ..offered.clone() });
    }
    // Keep signatures that arrive after the quorum too: a verifier with an older key list may need them.
    for known in [&mut *signed, &mut *draft].into_iter().flatten().filter(|known| known.text == offered.text)
    {
        for signature in &offered.signatures {
            let has_key = |signer: &Signer| signer.node == signature.node && signer.key.is_some();
            if signers.iter().any(has_key) && !known.is_signed_by(signature.node) {
                known.signatures.push(signature.clone());
            }
        }
        known.signatures.sort_by_key(|signature| signature.node);
    }
    if let Some(complete) = draft.take_if(|draft| draft.signatures.len() >= quorum) {
        *signed = Some(complete);
    }
}

pub(super) fn set_witness(signatures: &mut Signatures, name: &str, key: Option<&str>) -> Result<(), Refusal> {
    let witnesses = &mut signatures.witnesses;
    witnesses.retain(|witness| witness.name != name || Some(witness.key.as_str()) == key);
    let Some(key) = key else { return Ok(()) };
    if let Some(holder) = witnesses.iter().find(|witness| witness.key == key) {
        return if holder.name == name {
            Ok(())
        } else {
            Err(Refusal::DefinitionConflict(DefinitionProblem::Malformed { position: 0 }))
        };
    }
    if name.is_empty() || name.len() > WITNESS_NAME_BYTES_MAX || witnesses.len() >= WITNESSES_MAX {
        return Err(Refusal::DefinitionConflict(DefinitionProblem::Length));
    }
    witnesses.push(Witness { name: name.into(), key: key.into(), cosigned: None });
    witnesses.sort_by(|left, right| left.name.cmp(&right.name));
    Ok(())
}

pub(super) fn cosign(signatures: &mut Signatures, key: &str, cosigned: &Cosigned) {
    if let Some(witness) = signatures.witnesses.iter_mut().find(|witness| witness.key == key)
        && witness.cosigned.as_ref().is_none_or(|known| known.index < cosigned.index)
    {
        witness.cosigned = Some(cosigned.clone());
    }
}
