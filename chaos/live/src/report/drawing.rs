//! Draws the timeline: node roles, faults, write rate and latency.
//!
//! Invariant: all lanes share one time scale. Coordinates are integers.

use super::operation::{Operation, OperationOutcome};
use super::run::{Role, RunReport};

/// Width of the time axis.
pub(super) const WIDTH: u64 = 1_080;
/// Width of the label column on the left.
pub(super) const LEFT: u64 = 110;
/// Height of one node's lane.
const LANE: u64 = 26;
/// Height of the rate lane and of the latency lane.
const TALL: u64 = 90;
/// Number of time buckets in the rate and latency lanes.
const COLUMNS: u64 = 540;
/// Maximum number of write gaps that get a label. The longest gaps are chosen.
const LABELS_MAX: usize = 14;

#[derive(Clone, Debug)]
pub(super) struct Bar {
    pub(super) x: u64,
    pub(super) y: u64,
    pub(super) width: u64,
    pub(super) height: u64,
    pub(super) class: &'static str,
    pub(super) title: String,
}

#[derive(Clone, Debug)]
pub(super) struct Label {
    pub(super) x: u64,
    pub(super) y: u64,
    pub(super) class: &'static str,
    pub(super) text: String,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Drawing {
    pub(super) bars: Vec<Bar>,
    pub(super) labels: Vec<Label>,
    pub(super) lines: Vec<(&'static str, String)>,
    pub(super) height: u64,
    pub(super) width: u64,
}

/// The length of the run in microseconds, at least 1.
struct Scale(u64);

impl Scale {
    fn x(&self, at_us: u64) -> u64 {
        LEFT + at_us.min(self.0) * WIDTH / self.0
    }

    fn width(&self, from_us: u64, to_us: u64) -> u64 {
        self.x(to_us).saturating_sub(self.x(from_us)).max(1)
    }

    fn column(&self, at_us: u64) -> usize {
        let column = at_us.min(self.0) * COLUMNS / self.0;
        usize::try_from(column.min(COLUMNS - 1)).unwrap_or(0)
    }
}

impl Drawing {
    pub(super) fn of(report: &RunReport) -> Self {
        let scale = Scale(report.took_us.max(1));
        let mut drawing = Self { width: WIDTH + LEFT + 20, ..Self::default() };
        let mut y = 8;
        for (place, name) in report.nodes.iter().enumerate() {
            drawing.node(report, &scale, place, name, y);
            y += LANE;
        }
        y += 10;
        drawing.rate(report, &scale, y);
        y += TALL + 14;
        drawing.latency(report, &scale, y);
        y += TALL;
        drawing.gaps(report, &scale, y);
        drawing.seconds(report.took_us, &scale, y + 16);
        drawing.height = y + 28;
        drawing
    }

    fn label(&mut self, x: u64, y: u64, class: &'static str, text: String) {
        self.labels.push(Label { x, y, class, text });
    }

    fn node(&mut self, report: &RunReport, scale: &Scale, place: usize, name: &str, y: u64) {
        self.label(LEFT - 8, y + 15, "name", name.to_owned());
        for stretch in report.stretches.iter().filter(|stretch| stretch.node == place) {
            let class = match stretch.role {
                Role::Leader => "leader",
                Role::Follower => "follower",
                Role::Silent => "silent",
            };
            let (x, width) = (scale.x(stretch.from_us), scale.width(stretch.from_us, stretch.to_us));
            self.bars.push(Bar { x, y, width, height: 18, class, title: class.to_owned() });
        }
        for fault in report.faults.iter().filter(|fault| fault.nodes.contains(&place)) {
            let (x, width) = (scale.x(fault.from_us), scale.width(fault.from_us, fault.to_us));
            let title = format!("{} at {} ms", fault.name, fault.from_us / 1_000);
            let bar = Bar { x, y: y + 13, width: width.max(3), height: 9, class: "fault", title };
            self.bars.push(bar);
        }
    }

    fn columns(report: &RunReport, scale: &Scale) -> Vec<Vec<u64>> {
        let mut columns = vec![Vec::new(); usize::try_from(COLUMNS).unwrap_or(0)];
        let done = |operation: &&Operation| operation.is_write() && operation.ended == OperationOutcome::Done;
        for write in report.operations.iter().filter(done) {
            if let Some(column) = columns.get_mut(scale.column(write.ended_us)) {
                column.push(write.ended_us - write.called_us);
            }
        }
        for column in &mut columns {
            column.sort_unstable();
        }
        columns
    }

    fn rate(&mut self, report: &RunReport, scale: &Scale, y: u64) {
        let columns = Self::columns(report, scale);
        let most = columns.iter().map(Vec::len).max().unwrap_or(0).max(1) as u64;
        let most_rate = most * COLUMNS * 1_000_000 / scale.0;
        self.label(LEFT - 8, y + 12, "name", "answered".to_owned());
        self.label(LEFT - 8, y + 27, "unit", format!("top {most_rate}/s"));
        for (place, column) in (0_u64..).zip(&columns) {
            let height = column.len() as u64 * TALL / most;
            if height > 0 {
                let x = place * WIDTH / COLUMNS + LEFT;
                let top = y + TALL - height;
                self.bars.push(Bar { x, y: top, width: 2, height, class: "rate", title: String::new() });
            }
        }
    }

    /// Draws latency on a log scale that starts at 1 ms and doubles with each tenth of the height.
    fn latency(&mut self, report: &RunReport, scale: &Scale, y: u64) {
        self.label(LEFT - 8, y + 12, "name", "latency".to_owned());
        for (exponent, text) in [(0, "1 ms"), (4, "16 ms"), (7, "128 ms"), (10, "1 s")] {
            let line = y + TALL - exponent * 9;
            self.label(LEFT - 8, line, "unit", text.to_owned());
        }
        let columns = Self::columns(report, scale);
        for (class, percent) in [("middle", 50), ("worst", 100)] {
            let points = (0_u64..).zip(&columns).filter_map(|(place, column)| {
                let rank = (column.len() * percent).div_ceil(100).checked_sub(1)?;
                let height = height_of(*column.get(rank)?);
                let x = place * WIDTH / COLUMNS + LEFT;
                Some(format!("{x},{}", y + TALL - height))
            });
            let points: Vec<String> = points.collect();
            self.lines.push((class, points.join(" ")));
        }
    }

    fn gaps(&mut self, report: &RunReport, scale: &Scale, bottom: u64) {
        let mut gaps = report.availability().gaps;
        for gap in &gaps {
            let (x, width) = (scale.x(gap.from_us), scale.width(gap.from_us, gap.to_us).max(2));
            let title = format!("no write answered for {} ms", gap.length_us() / 1_000);
            self.bars.push(Bar { x, y: 4, width, height: bottom - 4, class: "gap", title });
        }
        gaps.sort_unstable_by_key(|gap| std::cmp::Reverse(gap.length_us()));
        for gap in gaps.iter().take(LABELS_MAX) {
            let text = (gap.length_us() / 1_000).to_string();
            self.label(scale.x(gap.from_us), bottom - 2, "length", text);
        }
    }

    fn seconds(&mut self, took_us: u64, scale: &Scale, y: u64) {
        let step = (took_us / 10_000_000).max(1);
        let last = took_us / 1_000_000;
        let mut second = 0;
        while second <= last {
            self.label(scale.x(second * 1_000_000), y, "second", format!("{second} s"));
            second += step;
        }
    }
}

/// Converts a latency to a height: nine units for each doubling above one millisecond, capped at the lane's height.
fn height_of(latency_us: u64) -> u64 {
    let latency_us = latency_us.clamp(1_000, 1_024_000);
    let doublings = (latency_us / 1_000).ilog2();
    let floor_us = 1_000_u64 << doublings;
    u64::from(doublings) * 9 + (latency_us - floor_us) * 9 / floor_us
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latency_axis_is_logarithmic() {
        assert_eq!(height_of(10), 0);
        assert_eq!(height_of(1_000), 0);
        assert_eq!(height_of(2_000), 9);
        assert_eq!(height_of(3_000), 13);
        assert_eq!(height_of(1_024_000), 90);
        assert_eq!(height_of(u64::MAX), 90);
    }

    #[test]
    fn times_after_end_of_run_are_drawn_at_end_of_axis() {
        let scale = Scale(1_000);
        assert_eq!((scale.x(0), scale.x(1_000), scale.x(9_000)), (LEFT, LEFT + WIDTH, LEFT + WIDTH));
        assert_eq!(scale.column(9_000), usize::try_from(COLUMNS - 1).unwrap());
    }
}
