//! Frames for comparing state hashes.
//!
//! Invariant: decoding yields the encoded value or a [`WireError`]. A frame holds at most [`POINTS_MAX`] points.

use store::{BUCKETS, HashPoint, StateSums};

use super::fields::{Reader, WireError, Writer};
use super::frame::{Codec, Kind};
use super::record::{Field, record};

/// Maximum number of `HashPoint`s (state hashes by log index) in one response. A node keeps the same number.
pub(crate) const POINTS_MAX: usize = 64;

pub(crate) const POINTS_REQUEST: Codec<()> = Codec::new(Kind::PointsRequest);
pub(crate) const POINTS_RESPONSE: Codec<Points> = Codec::new(Kind::PointsResponse);
/// Requests the state's checksums at the given log index, which is the index of a `HashPoint`.
pub(crate) const SUMS_REQUEST: Codec<u64> = Codec::new(Kind::SumsRequest);
/// The state's checksums at the requested index, or `None` if the node does not have them.
pub(crate) const SUMS_RESPONSE: Codec<Option<StateSums>> = Codec::new(Kind::SumsResponse);

record! {
    /// A node's recent state hashes, and whether the node is quarantined.
    #[derive(Clone, Debug, Default, Eq, PartialEq)]
    struct Points {
        quarantined: bool,
        /// The state hashes, oldest first.
        points: Vec<HashPoint> where len <= POINTS_MAX,
    }
}

record!(impl HashPoint { index: u64, hash: u128 });
record!(impl StateSums { hash: u128, buckets: [u64; BUCKETS] });

impl Field for [u64; BUCKETS] {
    fn write(&self, writer: &mut Writer) {
        for bucket in self {
            writer.u64(*bucket);
        }
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        let mut buckets = [0; BUCKETS];
        for bucket in &mut buckets {
            *bucket = reader.u64()?;
        }
        Ok(buckets)
    }
}
