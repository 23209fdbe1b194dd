//! Lays out the seats of a council in a half circle, one dot each.
//!
//! Each dot is given as a radius and an angle, and the SVG does the rotation. So this code needs only integers.

/// `RADIUS` is the outer radius of the half circle. `DEPTH` is the width of the band that holds the rows of seats. Both
/// are in SVG units.
const RADIUS: u64 = 1_000;
const DEPTH: u64 = 560;
/// Maximum number of seats drawn. A council with more seats gets no picture.
const SEATS_MAX: u64 = 1_000;

pub(super) struct Hemicycle {
    pub(super) dot_radius: u64,
    pub(super) blocks: Vec<Block>,
}

/// The seats of one party.
pub(super) struct Block {
    pub(super) title: String,
    /// `None` for seats that are not allocated yet.
    pub(super) color: Option<String>,
    /// The radius of each dot, and its angle from the left in degrees.
    pub(super) dots: Vec<(u64, String)>,
}

/// `parties` has each party's name, colour and seats, from left to right.
pub(super) fn hemicycle(parties: Vec<(String, Option<String>, u64)>) -> Option<Hemicycle> {
    let seats = Some(parties.iter().map(|(.., seats)| seats).sum::<u64>())
        .filter(|all| (1..=SEATS_MAX).contains(all))?;
    let radii = |rows: u64| (0..rows).map(move |row| RADIUS - DEPTH * (2 * row + 1) / (2 * rows));
    // Find the fewest rows that hold all seats. A row's capacity is its length divided by the row spacing.
    let rows = (2..DEPTH)
        .find(|rows| radii(*rows).map(|radius| radius * 314 * rows / (100 * DEPTH)).sum::<u64>() >= seats)?;
    let (length, mut length_before, mut places) = (radii(rows).sum::<u64>(), 0, Vec::new());
    for radius in radii(rows) {
        let count = seats * (length_before + radius) / length - seats * length_before / length;
        places.extend((0..count).map(|seat| (1_800 * (2 * seat + 1) / (2 * count), radius)));
        length_before += radius;
    }
    places.sort_unstable();
    let mut dots =
        places.into_iter().map(|(tenths, radius)| (radius, format!("{}.{}", tenths / 10, tenths % 10)));
    let block = |(name, color, seats): (String, Option<String>, u64)| Block {
        title: format!("{name}: {seats} kursi"),
        color,
        dots: (0..seats).zip(&mut dots).map(|(_, dot)| dot).collect(),
    };
    let blocks = parties.into_iter().filter(|(.., seats)| *seats > 0).map(block).collect();
    Some(Hemicycle { dot_radius: DEPTH * 42 / (100 * rows), blocks })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn seat_chart_has_one_distinct_dot_per_seat() {
        for seats in 1..=SEATS_MAX {
            let counts = [seats - seats / 3, seats / 3];
            let picture = hemicycle(counts.map(|count| (String::new(), None, count)).into()).unwrap();
            assert_eq!(picture.blocks[0].dots.len() as u64, counts[0]);
            let places: BTreeSet<_> = picture.blocks.iter().flat_map(|block| &block.dots).collect();
            assert_eq!(places.len() as u64, seats);
        }
        assert!(hemicycle(Vec::new()).is_none());
    }
}
