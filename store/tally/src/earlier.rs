//! Totals of an earlier election, kept for comparison. They are not added to any sum.

use alloc::string::String;
use alloc::vec::Vec;

use crate::region::RegionCode;

/// The feature level from which an [`EarlierResult`] can be stored.
pub const EARLIER_LEVEL: u32 = 5;
/// Maximum number of regions in one command, so that the command fits in a log entry.
pub const REGIONS_MAX: usize = 32;
/// Maximum number of contestants in one region.
pub const CONTESTANTS_MAX: usize = 64;
pub const NAME_BYTES_MAX: usize = 200;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct EarlierResult {
    /// The region's current code, which may differ from its code in the earlier election.
    pub region: RegionCode,
    pub name: String,
    /// The contestants, in display order. An empty list removes the result.
    pub contestants: Vec<Contestant>,
}

/// A party or candidate of an earlier election.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Contestant {
    pub name: String,
    pub votes: u32,
    /// The ballot number of the party or candidate in the current election that this contestant is compared with.
    pub number_now: Option<u32>,
}

/// Whether a text can be the name of an election or a contestant.
pub fn is_name(text: &str) -> bool {
    !text.trim().is_empty() && text.len() <= NAME_BYTES_MAX && !text.chars().any(char::is_control)
}
