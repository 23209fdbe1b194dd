//! Formats percentages in Indonesian: `58,59%`. For counts, see `dto::text`.
//!
//! Invariant: integer arithmetic only, so every node writes the same digits.

/// The dash that stands for an unknown number.
pub const UNKNOWN: &str = "\u{2013}";
/// 100 %, in hundredths of a percent.
const WHOLE: u128 = 10_000;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Share {
    basis_points: u128,
}

impl Share {
    /// Computes `part / whole`, rounded half up to a hundredth of a percent. `None` if `whole` is zero.
    pub fn of(part: u64, whole: u64) -> Option<Self> {
        let (part, whole) = (u128::from(part), u128::from(whole));
        Some(Self { basis_points: (2 * part * WHOLE + whole).checked_div(2 * whole)? })
    }

    /// Computes `part / whole` for showing progress. Rounding never gives 100 % before completion, and never gives 0 %
    /// unless `part` is zero.
    pub fn of_progress(part: u64, whole: u64) -> Option<Self> {
        let rounded = Self::of(part, whole)?;
        // Cap at 100 %. `part` can exceed `whole` if a trend counted stations that were withdrawn later.
        let basis_points = rounded.basis_points.min(if part < whole { 9_999 } else { WHOLE });
        let basis_points = if part > 0 { basis_points.max(1) } else { basis_points };
        Some(Self { basis_points })
    }

    pub fn from_basis_points(basis_points: u32) -> Self {
        Self { basis_points: basis_points.into() }
    }

    /// How much of a chart bar this share fills. A full bar stands for `scale` percent.
    #[must_use]
    pub fn on_scale(self, scale: u32) -> Self {
        Self { basis_points: self.basis_points * 100 / u128::from(scale.max(1)) }
    }

    pub fn basis_points(self) -> i64 {
        i64::try_from(self.basis_points).unwrap_or(i64::MAX)
    }

    /// For display: `58,59%`.
    pub fn text(self) -> String {
        format!("{},{:02}%", self.basis_points / 100, self.basis_points % 100)
    }

    /// Formats the value as an SVG length, such as `58.59%`. The result is capped at 100%.
    pub fn length(self) -> String {
        let clamped = self.basis_points.min(WHOLE);
        format!("{}.{:02}%", clamped / 100, clamped % 100)
    }
}

/// A difference of shares in percentage points, with its sign: `+3,10`.
pub fn points_between(basis_points: i64) -> String {
    let sign = match basis_points {
        ..0 => "\u{2212}",
        0 => "",
        1.. => "+",
    };
    format!("{sign}{},{:02}", basis_points.unsigned_abs() / 100, basis_points.unsigned_abs() % 100)
}

/// Formats `part / whole` as a percentage, or as a dash if `whole` is zero.
pub fn percent(part: u64, whole: u64) -> String {
    Share::of(part, whole).map_or_else(|| UNKNOWN.to_owned(), Share::text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn vote_percentages_round_half_up_as_in_official_results() {
        let (one, two, three) = (40_971_906, 96_214_691, 27_040_878);
        let whole = one + two + three;
        let written = [one, two, three].map(|votes| percent(votes, whole));
        assert_eq!(written, ["24,95%", "58,59%", "16,47%"]);
        assert_eq!(percent(1, 20_000), "0,01%");
        assert_eq!(percent(1, 20_001), "0,00%");
        assert_eq!(percent(u64::MAX, u64::MAX), "100,00%");
        assert_eq!(percent(0, 0), "\u{2013}");
    }

    #[test]
    fn progress_never_rounds_to_0_or_100_percent() {
        let text = |part, whole| Share::of_progress(part, whole).map(Share::text);
        assert_eq!(text(820_160, 820_161).as_deref(), Some("99,99%"));
        assert_eq!(text(820_161, 820_161).as_deref(), Some("100,00%"));
        assert_eq!(text(1, 820_161).as_deref(), Some("0,01%"));
        assert_eq!(text(0, 820_161).as_deref(), Some("0,00%"));
        assert_eq!(text(0, 0), None);
    }

    #[test]
    fn bar_length_is_capped_at_100_percent() {
        assert_eq!(Share::of(5, 4).map(Share::length).as_deref(), Some("100.00%"));
        assert_eq!(Share::of(1, 3).map(Share::length).as_deref(), Some("33.33%"));
    }
}
