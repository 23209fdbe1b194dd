//! Display data for `seal.html`: a transparency log checkpoint, with its signers, its witnesses and the log's origin.

use api_contract::dto::text::grouped;
use api_reads::ports::{ReadError, StateView};
use tally::log::Witness;
use tlog::note::Note;
use transparency::checkpoint::Statement;
use transparency::{reader, witnesses};

use super::datetime::{self, Zone};

/// Shown instead of a proof if the feature level does not enable the transparency log yet, or if the log has no
/// checkpoint yet.
pub(super) const NO_LOG: &str = "Penyelenggara belum menerbitkan catatan publik di situs ini. Angka, foto, dan riwayat \
    tiap formulir tetap dapat dibaca di halaman TPS.";

/// A checkpoint, formatted for display.
pub(super) struct Seal {
    pub(super) origin: String,
    pub(super) rehearsal: bool,
    pub(super) size: String,
    pub(super) time: String,
    pub(super) signers: usize,
    pub(super) nodes: usize,
    pub(super) quorum: usize,
    /// Each registered witness's name, and the time (to the minute) of the checkpoint that it last cosigned.
    pub(super) witnesses: Vec<(String, Option<String>)>,
    pub(super) agreeing: usize,
    pub(super) agreed_until: Option<String>,
    /// Set after a restore or recovery: the origin of the previous transparency log, and how many of its entries were
    /// kept.
    pub(super) previous: Option<(String, String)>,
}

pub(super) fn newest(view: &dyn StateView, zone: Zone) -> Result<Option<Seal>, ReadError> {
    reader::checkpoint(view)?.map_or(Ok(None), |note| of(view, &note, zone))
}

/// Formats the checkpoint in `note`, with this view's signers and witnesses. `None` if `note` is not a checkpoint.
pub(super) fn of(view: &dyn StateView, note: &Note, zone: Zone) -> Result<Option<Seal>, ReadError> {
    let Some(statement) = Statement::parse(&note.text) else { return Ok(None) };
    let (signatures, agreement) = (view.signatures()?, witnesses::agreement(view)?);
    let line = |witness: &Witness| {
        let until = witness.cosigned.as_ref().map(|cosigned| datetime::format_minute(cosigned.at, zone));
        (witness.name.clone(), until)
    };
    Ok(Some(Seal {
        // The view of a closed contest has no later rehearsal, although its forms are in that log too.
        rehearsal: statement.is_rehearsal() && view.ledger()?.master_data.rehearsal.is_some(),
        size: grouped(statement.head.size),
        time: datetime::format(statement.at, zone),
        signers: note.signatures.len(),
        nodes: signatures.signers.len(),
        quorum: signatures.quorum(),
        witnesses: signatures.witnesses.iter().map(line).collect(),
        agreeing: agreement.agreeing,
        agreed_until: agreement.until.map(|until| datetime::format_minute(until, zone)),
        previous: statement.previous.map(|previous| (previous.origin, grouped(previous.head.size))),
        origin: statement.origin,
    }))
}
