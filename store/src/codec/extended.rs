//! Encodes rows that have extra fields. Feature level 4 adds an extra field to the ledger, regions, stations and
//! contests. Level 9 adds one to accounts, and a second one to the ledger and contests. Level 10 adds one to the
//! choice of storage and to events, and a third one to contests. Level 11 adds more to the ledger and to contests,
//! one to complaints, and a second one to events.
//!
//! Invariant: a row whose extra fields have their default values is written in format 1, so earlier releases can read
//! it and get the same hash. Format 2 is format 1 followed by the first extra field. Format 3 is for rows that use the
//! second extra field, format 4 for those that use the third, and format 5 for a ledger or contest that uses a field
//! of level 11.

use tally::contest::{Contest, ContestStatus};
use tally::ids::LogTime;
use tally::phases::Phases;
use tally::row::Ledger;
use tally::station::Event;

use super::frame::{CodecError, Decode, Encode, Format, Stored, seal, unseal};
use super::v1::{
    ContestStatusV1, ContestStatusV2, ContestV1, DisqualificationV1, EventV1, ImportMarkV1, LedgerV1,
    MasterDataV1, PhasesV1,
};

pub(super) fn seal_extended<S: Encode, F: Default + PartialEq, X: Encode + Stored<F>>(
    row: S,
    field: &F,
) -> Vec<u8> {
    if *field == F::default() { seal(Format::RowV1, &row) } else { seal(Format::RowV2, &(row, X::of(field))) }
}

/// Decodes a row of format 1 or 2. Format 2 has an extra field, and `field` selects where in the row it goes.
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

pub(super) fn seal_ledger(row: &Ledger) -> Vec<u8> {
    let master_data = &row.master_data;
    if master_data.phases != Phases::default() {
        let ended_at = master_data.rehearsal_ended_at.map(|at| at.0);
        let phases = PhasesV1::of(&master_data.phases);
        return seal(Format::RowV5, &(LedgerV1::of(row), MasterDataV1::of(master_data), ended_at, phases));
    }
    match row.master_data.rehearsal_ended_at {
        None => seal_extended::<_, _, MasterDataV1>(LedgerV1::of(row), &row.master_data),
        Some(at) => seal(Format::RowV3, &(LedgerV1::of(row), MasterDataV1::of(&row.master_data), at.0)),
    }
}

pub(super) fn unseal_ledger(frame: &[u8]) -> Result<Ledger, CodecError> {
    if row_format(frame) == Format::RowV5 {
        let (row, master_data, ended_at, phases) =
            unseal::<(LedgerV1, MasterDataV1, Option<u64>, PhasesV1)>(Format::RowV5, frame)?;
        let mut row = Ledger { master_data: master_data.restore()?, ..row.restore()? };
        row.master_data.rehearsal_ended_at = ended_at.map(LogTime);
        row.master_data.phases = phases.restore()?;
        return Ok(row);
    }
    if row_format(frame) != Format::RowV3 {
        return unseal_extended::<Ledger, LedgerV1, _, MasterDataV1>(frame, |row| &mut row.master_data);
    }
    let (row, master_data, at) = unseal::<(LedgerV1, MasterDataV1, u64)>(Format::RowV3, frame)?;
    let mut row = Ledger { master_data: master_data.restore()?, ..row.restore()? };
    row.master_data.rehearsal_ended_at = Some(LogTime(at));
    Ok(row)
}

pub(super) fn seal_contest(row: &Contest) -> Vec<u8> {
    let ContestStatus { closing, is_final, coverage, left_out, short_form, .. } = &row.status;
    if *closing > 0 || *is_final || coverage.is_some() || !left_out.is_empty() || *short_form {
        return seal(Format::RowV5, &(ContestV1::of(row), ContestStatusV2::of(&row.status)));
    }
    let marks = Vec::<DisqualificationV1>::of(&row.status.disqualified);
    if let Some(spares) = row.status.spare_per_mille {
        return seal(Format::RowV4, &(ContestV1::of(row), ContestStatusV1::of(&row.status), marks, spares));
    }
    if !row.has_disqualified() {
        return seal_extended::<_, _, ContestStatusV1>(ContestV1::of(row), &row.status);
    }
    seal(Format::RowV3, &(ContestV1::of(row), ContestStatusV1::of(&row.status), marks))
}

pub(super) fn unseal_contest(frame: &[u8]) -> Result<Contest, CodecError> {
    type Version3 = (ContestV1, ContestStatusV1, Vec<DisqualificationV1>);
    let format = row_format(frame);
    if format == Format::RowV5 {
        let (row, status) = unseal::<(ContestV1, ContestStatusV2)>(format, frame)?;
        return Ok(Contest { status: status.restore()?, ..row.restore()? });
    }
    let ((row, status, marks), spares) = if format == Format::RowV4 {
        unseal::<(Version3, u32)>(format, frame).map(|(fields, spares)| (fields, Some(spares)))?
    } else if format == Format::RowV3 {
        (unseal::<Version3>(format, frame)?, None)
    } else {
        return unseal_extended::<Contest, ContestV1, _, ContestStatusV1>(frame, |row| &mut row.status);
    };
    let mut row = Contest { status: status.restore()?, ..row.restore()? };
    row.status.disqualified = marks.restore()?;
    row.status.spare_per_mille = spares;
    Ok(row)
}

pub(super) fn seal_event(row: &Event) -> Vec<u8> {
    match row.salt {
        None => seal_extended::<_, _, Option<ImportMarkV1>>(EventV1::of(row), &row.import),
        Some(salt) => seal(Format::RowV3, &(EventV1::of(row), Option::<ImportMarkV1>::of(&row.import), salt)),
    }
}

pub(super) fn unseal_event(frame: &[u8]) -> Result<Event, CodecError> {
    if row_format(frame) != Format::RowV3 {
        return unseal_extended::<Event, EventV1, _, Option<ImportMarkV1>>(frame, |row| &mut row.import);
    }
    let (row, import, salt) = unseal::<(EventV1, Option<ImportMarkV1>, [u8; 16])>(Format::RowV3, frame)?;
    Ok(Event { import: import.restore()?, salt: Some(salt), ..row.restore()? })
}

/// The format of a row, from its first byte. An unknown byte is treated as format 1, and the format check later rejects
/// the frame.
pub(super) fn row_format(frame: &[u8]) -> Format {
    let later = [Format::RowV2, Format::RowV3, Format::RowV4, Format::RowV5];
    later.into_iter().find(|format| frame.first() == Some(&format.byte())).unwrap_or(Format::RowV1)
}
