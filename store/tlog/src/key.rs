//! Ed25519 keys that sign notes: log keys (C2SP `signed-note`) and witness keys (`tlog-cosignature`).
//!
//! Invariant: a log's signature never verifies as a witness's signature, or the reverse. The two roles use different
//! key IDs and sign different messages.

use alloc::format;
use alloc::string::{String, ToString as _};
use alloc::vec::Vec;
use core::fmt;

use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest as _, Sha256};

use crate::note::{Note, Signature, is_key_name};

/// The role of a key, which determines what its signature covers.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeyRole {
    /// The log's own key. It signs only the note's text.
    Log,
    /// A witness key signs the note's text and the time at which the witness verified that text.
    Witness,
}

impl KeyRole {
    /// The signature type byte that C2SP assigns to this role.
    const fn byte(self) -> u8 {
        match self {
            Self::Log => 1,
            Self::Witness => 4,
        }
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Verification {
    /// No signature line has this key's name and ID.
    Absent,
    /// A signature line has this key's name and ID but fails verification. The caller must reject the whole note.
    Invalid,
    Valid {
        /// For a witness's key, the newest timestamp among its signatures, in Unix seconds. `None` for a log's key.
        time_s: Option<u64>,
    },
}

fn message(text: &str, time_s: Option<u64>) -> String {
    time_s.map_or_else(|| text.into(), |time_s| format!("cosignature/v1\ntime {time_s}\n{text}"))
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct VerifierKey {
    name: String,
    role: KeyRole,
    public: [u8; 32],
}

impl VerifierKey {
    /// `None` if the name is empty, or has a space, a control character or a plus sign.
    pub fn new(name: &str, role: KeyRole, public: [u8; 32]) -> Option<Self> {
        is_key_name(name).then(|| Self { name: name.into(), role, public })
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub const fn role(&self) -> KeyRole {
        self.role
    }

    /// The Ed25519 public key.
    pub const fn public(&self) -> [u8; 32] {
        self.public
    }

    /// Whether a signature line has this key's name and ID.
    pub fn is_named_by(&self, line: &Signature) -> bool {
        line.name == self.name && line.key_id == self.id()
    }

    /// Parses `name+id+key`, as `Display` writes it.
    pub fn parse(text: &str) -> Option<Self> {
        let (name, rest) = text.split_once('+')?;
        let decoded = STANDARD.decode(rest.split_once('+')?.1).ok()?;
        let (byte, public) = decoded.split_first()?;
        let role = [KeyRole::Log, KeyRole::Witness].into_iter().find(|role| role.byte() == *byte)?;
        let key = Self { name: name.into(), role, public: public.try_into().ok()? };
        (is_key_name(name) && key.to_string() == text).then_some(key)
    }

    fn encoded(&self) -> Vec<u8> {
        [[self.role.byte()].as_slice(), &self.public].concat()
    }

    fn id(&self) -> [u8; 4] {
        let hash = Sha256::digest([self.name.as_bytes(), b"\n", &self.encoded()].concat());
        [hash[0], hash[1], hash[2], hash[3]]
    }

    /// Checks each of the note's signature lines that has this key's name and ID. Repeated lines count once.
    pub fn verify(&self, note: &Note) -> Verification {
        let mut result = Verification::Absent;
        let mut latest_s = None;
        for line in note.signatures.iter().filter(|line| self.is_named_by(line)) {
            let (time_s, signature) = match (self.role, line.bytes.split_first_chunk()) {
                (KeyRole::Witness, Some((time, rest))) => (Some(u64::from_be_bytes(*time)), rest),
                (KeyRole::Witness, None) => return Verification::Invalid,
                (KeyRole::Log, _) => (None, line.bytes.as_slice()),
            };
            let public = UnparsedPublicKey::new(&ED25519, self.public);
            if time_s.is_some_and(|time_s| i64::try_from(time_s).is_err())
                || public.verify(message(&note.text, time_s).as_bytes(), signature).is_err()
            {
                return Verification::Invalid;
            }
            latest_s = latest_s.max(time_s);
            result = Verification::Valid { time_s: latest_s };
        }
        result
    }
}

impl fmt::Display for VerifierKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let id = u32::from_be_bytes(self.id());
        let encoded = STANDARD.encode(self.encoded());
        write!(formatter, "{}+{id:08x}+{encoded}", self.name)
    }
}

pub struct SigningKey {
    pair: Ed25519KeyPair,
    verifier: VerifierKey,
}

impl SigningKey {
    /// Derives a key from a secret seed. `None` if the name is empty or has a space, control character or plus sign.
    pub fn new(name: &str, role: KeyRole, seed: &[u8; 32]) -> Option<Self> {
        let pair = Ed25519KeyPair::from_seed_unchecked(seed).ok()?;
        let public = pair.public_key().as_ref().try_into().ok()?;
        Some(Self { pair, verifier: VerifierKey::new(name, role, public)? })
    }

    pub const fn verifier(&self) -> &VerifierKey {
        &self.verifier
    }

    /// Signs the text of a note. `now_s` is the time in seconds since 1970. A witness key includes it in the signature,
    /// and a log key ignores it.
    pub fn sign(&self, text: &str, now_s: u64) -> Signature {
        let time_s = (self.verifier.role == KeyRole::Witness).then_some(now_s);
        let mut bytes: Vec<u8> = time_s.into_iter().flat_map(u64::to_be_bytes).collect();
        bytes.extend(self.pair.sign(message(text, time_s).as_bytes()).as_ref());
        Signature { name: self.verifier.name.clone(), key_id: self.verifier.id(), bytes }
    }
}
