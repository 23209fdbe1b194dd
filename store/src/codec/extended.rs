//! Rows that have an extra field from feature level 4 on (ledger, region, station, contest) or 9 on (account).
//!
//! Invariant: a row whose new field has its default is written as format 1, so that earlier releases read it and hash
//! it alike. Any other is format 2: the fields of format 1, then the new one.

use super::frame::{CodecError, Decode, Encode, Format, Stored, seal, unseal};

/// Writes a row and its new field.
pub(super) fn seal_extended<S: Encode, F: Default + PartialEq, X: Encode + Stored<F>>(
    row: S,
    field: &F,
) -> Vec<u8> {
    if *field == F::default() { seal(Format::RowV1, &row) } else { seal(Format::RowV2, &(row, X::of(field))) }
}

/// Reads a row of either format. `field` finds the new field in it.
pub(super) fn unseal_extended<T, S: Decode<()> + Stored<T>, F, X: Decode<()> + Stored<F>>(
    frame: &[u8],
    field: impl FnOnce(&mut T) -> &mut F,
) -> Result<T, CodecError> {
    if row_format(frame) == Format::RowV1 {
        return unseal::<S>(Format::RowV1, frame)?.restore();
    }
    let (row, extension) = unseal::<(S, X)>(Format::RowV2, frame)?;
    let mut row = row.restore()?;
    *field(&mut row) = extension.restore()?;
    Ok(row)
}

/// The format that the frame of a row is checked against.
pub(super) fn row_format(frame: &[u8]) -> Format {
    if frame.first() == Some(&Format::RowV2.byte()) { Format::RowV2 } else { Format::RowV1 }
}
