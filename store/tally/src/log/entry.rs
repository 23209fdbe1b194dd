//! An entry of the transparency log: the public facts of one event.
//!
//! Invariant: these bytes never change, and an entry has exactly one encoding. A new layout gets a new version.

use alloc::vec::Vec;

use sha2::{Digest as _, Sha256};
use tlog::tree::Hash;

use crate::ids::{AttachmentId, ContestId, FormDigest, LogTime};
use crate::privacy::Salt;
use crate::region::StationCode;
use crate::station::{EventKind, TallyState};

const VERSION: u8 = 1;
/// The version of an entry with a salt.
const SALTED_VERSION: u8 = 2;
/// Maximum length of an encoded entry. An entry reaches it if it has the longest contest identifier, a salt and a photo
/// hash.
const BYTES_MAX: usize = 148;

/// One leaf of the log.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Entry {
    pub kind: EventKind,
    /// The form's state after the event.
    pub state: TallyState,
    pub contest: ContestId,
    pub station: StationCode,
    /// The event's number in the form's history, from 1.
    pub event: u32,
    pub revision: u32,
    /// The revision's position among all accepted revisions.
    pub leaf_index: u64,
    /// The Raft log index of the event.
    pub index: u64,
    pub at: LogTime,
    pub digest: FormDigest,
    pub salt: Option<Salt>,
    /// See [`Self::photos_hash`].
    pub photos: Option<Hash>,
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (part, rest) = bytes.split_first_chunk()?;
    *bytes = rest;
    Some(*part)
}

impl Entry {
    /// The hash of an event's photos; `None` without any.
    pub fn photos_hash(photos: &[AttachmentId]) -> Option<Hash> {
        let hash = || photos.iter().fold(Sha256::new(), |hash, id| hash.chain_update(id.0)).finalize().into();
        (!photos.is_empty()).then(hash)
    }

    /// Whether the event gives the station a new form. Reports, corrections and station moves do.
    pub const fn has_form(&self) -> bool {
        matches!(self.kind, EventKind::Report | EventKind::Correction | EventKind::Move)
    }

    /// The bytes that are hashed and published.
    pub fn encode(&self) -> Vec<u8> {
        let contest = self.contest.as_str().as_bytes();
        let mut bytes = Vec::with_capacity(BYTES_MAX);
        let version = if self.salt.is_some() { SALTED_VERSION } else { VERSION };
        bytes.extend([version, self.kind.number(), self.state.number()]);
        bytes.extend(self.station.number().to_be_bytes());
        bytes.extend(self.event.to_be_bytes());
        bytes.extend(self.revision.to_be_bytes());
        bytes.extend(self.leaf_index.to_be_bytes());
        bytes.extend(self.index.to_be_bytes());
        bytes.extend(self.at.0.to_be_bytes());
        bytes.extend(self.digest.0);
        bytes.extend(self.salt.iter().flatten());
        bytes.push(u8::try_from(contest.len()).unwrap_or(u8::MAX));
        bytes.extend(contest);
        if let Some(photos) = self.photos {
            bytes.extend(photos);
        }
        bytes
    }

    /// The inverse of [`Self::encode`]; `None` for any other bytes.
    pub fn decode(mut bytes: &[u8]) -> Option<Self> {
        let rest = &mut bytes;
        let [version @ (VERSION | SALTED_VERSION), kind, state] = take(rest)? else { return None };
        let station = StationCode::new(u64::from_be_bytes(take(rest)?))?;
        let event = u32::from_be_bytes(take(rest)?);
        let revision = u32::from_be_bytes(take(rest)?);
        let leaf_index = u64::from_be_bytes(take(rest)?);
        let index = u64::from_be_bytes(take(rest)?);
        let at = LogTime(u64::from_be_bytes(take(rest)?));
        let digest = FormDigest(take(rest)?);
        let salt = if version == SALTED_VERSION { Some(take(rest)?) } else { None };
        let [length] = take(rest)?;
        let (name, photos) = rest.split_at_checked(length.into())?;
        let name = core::str::from_utf8(name).ok()?;
        let contest = ContestId::parse(name).filter(|contest| contest.as_str() == name)?;
        let photos = if photos.is_empty() { None } else { Some(photos.try_into().ok()?) };
        let kind = EventKind::from_number(kind)?;
        let state = TallyState::from_number(state)?;
        Some(Self {
            kind,
            state,
            contest,
            station,
            event,
            revision,
            leaf_index,
            index,
            at,
            digest,
            salt,
            photos,
        })
    }
}
