//! How often each digit was misread as each other digit.
//!
//! The counts come from 625 boxes on forms of the February 2024 presidential election. In each of these boxes, one
//! digit of the displayed value had changed some weeks later.

/// `READ_FOR[read][written]` counts how often the digit `written` on paper was misread as `read`.
const READ_FOR: [[u8; 10]; 10] = [
    [0, 10, 3, 4, 3, 4, 4, 3, 7, 1],
    [0, 0, 6, 0, 2, 0, 1, 3, 0, 0],
    [0, 68, 0, 25, 0, 1, 2, 5, 5, 1],
    [0, 19, 3, 0, 4, 3, 0, 4, 3, 7],
    [4, 62, 0, 5, 0, 5, 3, 2, 31, 33],
    [3, 12, 7, 1, 0, 0, 49, 0, 1, 9],
    [0, 33, 1, 0, 0, 0, 0, 0, 2, 1],
    [4, 37, 4, 58, 1, 0, 2, 0, 3, 2],
    [1, 16, 1, 0, 0, 1, 5, 1, 0, 4],
    [2, 1, 0, 5, 5, 0, 0, 2, 5, 0],
];

/// How often `written` was misread as `read`. Both are digits from 0 to 9.
pub(super) fn times(read: u8, written: u8) -> u32 {
    READ_FOR[usize::from(read)][usize::from(written)].into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digit_confusion_matrix_returns_measured_counts() {
        assert_eq!((times(2, 1), times(4, 1), times(7, 3), times(9, 4)), (68, 62, 58, 5));
        assert_eq!((0..10).map(|digit| times(digit, digit)).sum::<u32>(), 0);
    }
}
