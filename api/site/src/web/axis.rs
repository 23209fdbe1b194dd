//! The axis of a region's bars: their scale, and the line that the deciding rule draws across them.

use api_reads::deciding::{Decision, Line};
use api_reads::standing::Standing;

use super::number::Share;

/// For a ballot with many options, the scale of the bars is rounded up to a multiple of this percentage.
const SCALE_STEP: u64 = 5;

pub(super) struct Axis {
    /// The percentage that a whole bar stands for.
    pub(super) scale: u32,
    /// The position of the majority or threshold line, as an SVG length.
    pub(super) line: Option<String>,
    /// Sentences that explain the line and the scale.
    pub(super) notes: Vec<String>,
}

impl Axis {
    /// With `fitted`, the longest bar nearly fills the width; otherwise the scale is 100 %.
    pub(super) fn of(standing: &Standing, fitted: bool) -> Self {
        let goal = standing.decision().and_then(Decision::line);
        let line = goal.as_ref().map(|goal| Share::from_basis_points(goal.basis_points));
        let shares = standing.contestants().iter().filter_map(|one| standing.count().score(one).share());
        let longest =
            shares.chain(line).map(|share| share.basis_points().unsigned_abs()).max().filter(|_| fitted);
        let scale = longest.map_or(100, |longest| longest.div_ceil(SCALE_STEP * 100).max(1) * SCALE_STEP);
        let scale = u32::try_from(scale).unwrap_or(100);
        let mut notes = Vec::from_iter(goal.map(Line::text));
        notes.extend((scale < 100).then(|| format!("Batang penuh: {scale}% suara.")));
        Self { scale, line: line.map(|line| line.on_scale(scale).length()), notes }
    }
}
