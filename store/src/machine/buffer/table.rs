//! A hash table with the rows of many apply rounds. Rows are added in batches, called chunks.
//!
//! Invariant: only one thread adds rows at a time, and a row never changes. Readers take no lock. Each reader specifies
//! how many chunks it may see, and its lookups skip the row versions in later chunks.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Size of the header before each key. The header holds the `Place` of the row's previous version, the key length, and
/// the value length.
const HEADER_BYTES: usize = 16;
const DELETED: u32 = u32::MAX;
/// The usual size of a row with its header.
const ROW_BYTES: usize = 160;
/// A `Place` has 16 bits for the chunk number.
const CHUNKS_MAX: usize = 0xffff;
/// The bits of a slot that hold part of the key's hash. They let a probe skip most non-matching keys without reading
/// them.
const TAG: u64 = 0xffff << 48;

/// A batch of changed rows. Each key occurs at most once.
pub(in crate::machine) struct Chunk {
    bytes: Vec<u8>,
    pub(super) rows: usize,
}

impl Chunk {
    pub(in crate::machine) fn with_capacity(rows: usize) -> Self {
        Self { bytes: Vec::with_capacity(rows * ROW_BYTES), rows: 0 }
    }

    /// Adds a row, or its deletion. Returns the key followed by the value, as one slice.
    pub(in crate::machine) fn add(&mut self, key: &[u8], value: Option<&[u8]>) -> &[u8] {
        let length = |bytes: &[u8]| u32::try_from(bytes.len()).unwrap_or(DELETED);
        self.bytes.extend(Place::NONE.0.to_le_bytes());
        self.bytes.extend(length(key).to_le_bytes());
        self.bytes.extend(value.map_or(DELETED, length).to_le_bytes());
        let start = self.bytes.len();
        self.bytes.extend_from_slice(key);
        self.bytes.extend_from_slice(value.unwrap_or_default());
        self.rows += 1;
        self.bytes.split_at(start).1
    }

    pub(in crate::machine) const fn bytes(&self) -> usize {
        self.bytes.len()
    }
}

/// The location of a row version: its chunk number (starting at 1) and its offset in that chunk.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) struct Place(u64);

impl Place {
    const NONE: Self = Self(0);

    const fn new(chunk: usize, offset: usize) -> Self {
        Self(((chunk + 1) << 32 | offset) as u64)
    }

    const fn chunk(self) -> Option<usize> {
        ((self.0 >> 32) as usize).checked_sub(1)
    }

    const fn offset(self) -> usize {
        (self.0 & 0xffff_ffff) as usize
    }
}

struct Version<'a> {
    previous: Place,
    key: &'a [u8],
    value: Option<&'a [u8]>,
    /// The offset of the next row in the chunk.
    end: usize,
}

impl<'a> Version<'a> {
    fn at(chunk: &'a [u8], offset: usize) -> Option<Self> {
        let (previous, rest) = chunk.get(offset..)?.split_first_chunk()?;
        let (key_bytes, rest) = rest.split_first_chunk()?;
        let (value_bytes, rest) = rest.split_first_chunk()?;
        let (key, rest) = rest.split_at_checked(u32::from_le_bytes(*key_bytes) as usize)?;
        let value = match u32::from_le_bytes(*value_bytes) {
            DELETED => None,
            bytes => Some(rest.get(..bytes as usize)?),
        };
        let end = offset + HEADER_BYTES + key.len() + value.map_or(0, <[u8]>::len);
        Some(Self { previous: Place(u64::from_le_bytes(*previous)), key, value, end })
    }

    /// The row versions in a chunk, with their offsets.
    fn all(chunk: &'a [u8]) -> impl Iterator<Item = (usize, Self)> {
        let at = |offset| Some((offset, Self::at(chunk, offset)?));
        std::iter::successors(at(0), move |(_, version)| at(version.end))
    }
}

/// The first 40 bytes of a key. Only keys with a user name are longer, so sorting seldom has to read the full key.
pub(super) type Prefix = [u64; 5];

pub(super) type Run = Vec<(Prefix, Place)>;

/// The keys of the table's oldest chunks (`chunks` of them), in sorted runs. The `order` module builds the runs.
#[derive(Default)]
pub(super) struct Runs {
    pub(super) chunks: usize,
    /// Each run is less than half as long as the previous run.
    pub(super) runs: Vec<Arc<Run>>,
}

pub(super) struct Table {
    /// The hash table's slots, with open addressing. A slot holds the `Place` of a row's newest version.
    slots: Box<[AtomicU64]>,
    chunks: Box<[OnceLock<Box<[u8]>>]>,
    seed: u64,
    pub(super) order: ArcSwap<Runs>,
}

impl Table {
    pub(super) fn new(keys: usize, seed: u64) -> Self {
        let slots = (keys + keys / 3 + 1).next_power_of_two();
        Self {
            slots: std::iter::repeat_with(AtomicU64::default).take(slots).collect(),
            chunks: std::iter::repeat_with(OnceLock::new).take((slots / 8).clamp(1, CHUNKS_MAX)).collect(),
            seed,
            order: ArcSwap::default(),
        }
    }

    pub(super) fn holds(&self, chunks: usize, keys: usize) -> bool {
        chunks <= self.chunks.len() && keys * 4 <= self.slots.len() * 3
    }

    /// The row version at `place`, which must not be `Place::NONE`.
    fn version(&self, place: Place) -> Version<'_> {
        let chunk = place.chunk().and_then(|number| self.chunks[number].get());
        let version = chunk.and_then(|bytes| Version::at(bytes, place.offset()));
        version.unwrap_or_else(|| unreachable!("a chunk is published before any place in it"))
    }

    pub(super) fn key(&self, place: Place) -> &[u8] {
        self.version(place).key
    }

    fn hash(&self, key: &[u8]) -> u64 {
        xxh3_64_with_seed(key, self.seed)
    }

    /// Splits the slots at the position where probing for `hash` begins.
    fn split(&self, hash: u64) -> (&[AtomicU64], &[AtomicU64]) {
        self.slots.split_at((hash & 0xffff_ffff) as usize & (self.slots.len() - 1))
    }

    /// Returns the key's slot and the `Place` of its newest version. For an absent key, returns a free slot and
    /// `Place::NONE`.
    fn probe(&self, key: &[u8], hash: u64) -> Option<(&AtomicU64, Place)> {
        let (before, from) = self.split(hash);
        from.iter().chain(before).find_map(|slot| {
            let content = slot.load(Ordering::Acquire);
            let place = Place(content & !TAG);
            let is_own = place == Place::NONE || (content & TAG == hash & TAG && self.key(place) == key);
            is_own.then_some((slot, place))
        })
    }

    /// Looks up a key in the first `chunks` chunks. Returns `None` if the key is not there, and `Some(None)` if its row
    /// is deleted.
    #[expect(clippy::option_option, reason = "a deletion hides the stored row")]
    pub(super) fn get(&self, key: &[u8], chunks: usize) -> Option<Option<&[u8]>> {
        let (_, mut place) = self.probe(key, self.hash(key))?;
        while place.chunk()? >= chunks {
            place = self.version(place).previous;
        }
        Some(self.version(place).value)
    }

    /// Adds the next chunk. The table must have capacity for it. Returns the number of new keys.
    pub(super) fn push(&self, number: usize, Chunk { mut bytes, rows }: Chunk) -> Option<usize> {
        let mut keys = Vec::with_capacity(rows);
        keys.extend(Version::all(&bytes).map(|(offset, version)| (offset, self.hash(version.key), None)));
        // Prefetch the slots. Nearly every slot access misses the CPU cache, and a separate loop lets the CPU serve
        // those misses in parallel.
        let first_slots = keys.iter().filter_map(|(_, hash, _)| self.split(*hash).1.first());
        std::hint::black_box(first_slots.fold(0, |all, slot| all ^ slot.load(Ordering::Relaxed)));
        for (offset, hash, own_slot) in &mut keys {
            let (slot, previous) = self.probe(Version::at(&bytes, *offset)?.key, *hash)?;
            *bytes.get_mut(*offset..)?.first_chunk_mut()? = previous.0.to_le_bytes();
            *own_slot = (previous != Place::NONE).then_some(slot);
        }
        // Publish the chunk before updating the slots, so that a reader never finds a slot that points to a missing
        // chunk.
        self.chunks.get(number)?.set(bytes.into()).ok()?;
        for &(offset, hash, own_slot) in &keys {
            let place = Place::new(number, offset);
            // Probe again for a new key: another key of this chunk may have taken the free slot that the loop above
            // found.
            let slot = own_slot.or_else(|| Some(self.probe(self.key(place), hash)?.0))?;
            slot.store(hash & TAG | place.0, Ordering::Release);
        }
        Some(keys.iter().filter(|(_, _, own_slot)| own_slot.is_none()).count())
    }

    /// The keys that first appear in this chunk.
    pub(super) fn new_keys(&self, chunk: usize) -> impl Iterator<Item = (Place, &[u8])> {
        let versions =
            self.chunks.get(chunk).and_then(OnceLock::get).into_iter().flat_map(|bytes| Version::all(bytes));
        let first = versions.filter(|(_, version)| version.previous == Place::NONE);
        first.map(move |(offset, version)| (Place::new(chunk, offset), version.key))
    }
}
