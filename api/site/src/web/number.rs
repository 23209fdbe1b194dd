//! The numbers that pages format.

pub(super) use api_reads::number::{Share, percent, points_between};

/// How many items a list leaves out if it shows at most `shown_max`.
pub(super) const fn omitted<T>(items: &[T], shown_max: usize) -> usize {
    items.len().saturating_sub(shown_max)
}
