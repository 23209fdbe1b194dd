//! Disk space levels and their thresholds. `disk` measures the space and enforces the restrictions.

use store::engine::disk::Space;

/// Margin for lifting a restriction, in percent of the disk size. Free space must exceed the restriction's threshold by
/// this margin. On a large disk the threshold is capped at a fixed size, and the margin is capped in proportion.
const HYSTERESIS_PERCENT: u64 = 3;

/// How full a disk is. Each level adds a restriction. The levels' numeric values are part of the wire format.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub enum DiskLevel {
    /// No restriction.
    #[default]
    Plenty,
    NoUploads,
    /// Client writes are refused once a majority of the voters is this short of disk space.
    Scarce,
    /// A follower accepts no client entries and fetches no attachments.
    Critical,
}

impl DiskLevel {
    const ALL: [Self; 4] = [Self::Plenty, Self::NoUploads, Self::Scarce, Self::Critical];

    /// The free space below which this disk level begins, as (percent of the disk, bytes). The smaller of the two
    /// amounts applies.
    const fn limit(self) -> (u64, u64) {
        match self {
            Self::Plenty => (100, u64::MAX),
            Self::NoUploads => (15, 8 << 30),
            Self::Scarce => (8, 4 << 30),
            Self::Critical => (4, 2 << 30),
        }
    }

    /// The free space, in bytes, below which this level applies. For hysteresis, `extra_percent` is added to the
    /// level's percentage.
    fn bytes(self, total_bytes: u64, extra_percent: u64) -> u64 {
        let (percent, bytes) = self.limit();
        let raised_percent = percent + extra_percent;
        (total_bytes / 100).min(bytes / percent) * raised_percent
    }

    /// The free space with which a node on a disk of this size lifts every restriction.
    pub fn plenty_bytes(total_bytes: u64) -> u64 {
        Self::NoUploads.bytes(total_bytes, HYSTERESIS_PERCENT)
    }

    /// Returns the disk space level for `space`. `before` is the previous level, which is needed for hysteresis.
    pub(crate) fn after(before: Self, space: Space) -> Self {
        let is_below = |level: &Self| {
            let extra_percent = if *level <= before { HYSTERESIS_PERCENT } else { 0 };
            space.free_bytes < level.bytes(space.total_bytes, extra_percent)
        };
        let [_, limits @ ..] = Self::ALL;
        limits.into_iter().rev().find(is_below).unwrap_or_default()
    }

    /// The level as a number, from 0 for plenty to 3 for critical.
    pub const fn number(self) -> u8 {
        match self {
            Self::Plenty => 0,
            Self::NoUploads => 1,
            Self::Scarce => 2,
            Self::Critical => 3,
        }
    }

    pub(crate) fn of_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|level| level.number() == number)
    }

    /// The name used in API responses and metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Plenty => "plenty",
            Self::NoUploads => "no-uploads",
            Self::Scarce => "scarce",
            Self::Critical => "critical",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_pressure_follows_free_space_with_hysteresis() {
        let small = |free| Space { free_bytes: free, total_bytes: 1_000 };
        let large = |free| Space { free_bytes: free, total_bytes: 1 << 42 };
        let cases = [
            (DiskLevel::Plenty, small(150), DiskLevel::Plenty),
            (DiskLevel::Plenty, small(149), DiskLevel::NoUploads),
            (DiskLevel::Plenty, small(79), DiskLevel::Scarce),
            (DiskLevel::Plenty, small(39), DiskLevel::Critical),
            (DiskLevel::Critical, small(69), DiskLevel::Critical),
            (DiskLevel::Critical, small(70), DiskLevel::Scarce),
            (DiskLevel::Scarce, small(109), DiskLevel::Scarce),
            (DiskLevel::Scarce, small(110), DiskLevel::NoUploads),
            (DiskLevel::NoUploads, small(179), DiskLevel::NoUploads),
            (DiskLevel::NoUploads, small(180), DiskLevel::Plenty),
            (DiskLevel::Critical, small(900), DiskLevel::Plenty),
            (DiskLevel::Plenty, large(8 << 30), DiskLevel::Plenty),
            (DiskLevel::Plenty, large((8 << 30) - (1 << 20)), DiskLevel::NoUploads),
            (DiskLevel::Plenty, large(1 << 30), DiskLevel::Critical),
        ];
        for (before, space, expected) in cases {
            assert_eq!(DiskLevel::after(before, space), expected, "{before:?} {space:?}");
        }
        for level in DiskLevel::ALL {
            assert_eq!(DiskLevel::of_number(level.number()), Some(level));
        }
    }
}
