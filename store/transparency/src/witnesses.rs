//! Tracks how far the registered witnesses have cosigned the transparency log.

use tally::ids::LogTime;
use tally::log::Signatures;
use tally::query::StateQueries;
use tlog::note::Note;

/// A witness counts as agreeing if its checkpoint is at most ten minutes older than the newest cosigned checkpoint.
const BEHIND_MS_MAX: u64 = 600_000;

/// How many witnesses agree on the transparency log, and how far they have cosigned it.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Agreement {
    pub registered: usize,
    /// The number of witnesses that have cosigned the log at least up to the time in `until`.
    pub agreeing: usize,
    /// The log time up to which all agreeing witnesses have cosigned; `None` if no witness agrees.
    pub until: Option<LogTime>,
    /// The number of entries that all agreeing witnesses have cosigned.
    pub size: u64,
}

/// Computes how much of the log the witnesses have cosigned. Ignores witnesses that lag by more than `BEHIND_MS_MAX`,
/// so that they do not hold back `Agreement::until`.
pub fn agreement<Q: StateQueries + ?Sized>(state: &Q) -> Result<Agreement, Q::Error> {
    let signatures = state.signatures()?;
    let current = state.log()?.is_some();
    let cosigned =
        signatures.witnesses.iter().filter_map(|witness| witness.cosigned.as_ref()).filter(|_| current);
    let newest = cosigned.clone().map(|cosigned| cosigned.at.0).max().unwrap_or(0);
    let recent = cosigned.filter(|cosigned| newest - cosigned.at.0 <= BEHIND_MS_MAX);
    let oldest = recent.clone().min_by_key(|cosigned| cosigned.index);
    Ok(Agreement {
        registered: signatures.witnesses.len(),
        agreeing: recent.count(),
        until: oldest.map(|cosigned| cosigned.at),
        size: oldest.map_or(0, |cosigned| cosigned.size),
    })
}

/// Adds witness cosignatures to a checkpoint: one signature line for each witness that has cosigned exactly the same
/// text.
pub fn with_cosignatures(mut note: Note, signatures: &Signatures) -> Note {
    for cosigned in signatures.witnesses.iter().filter_map(|witness| witness.cosigned.as_ref()) {
        // The API stores each cosigned note with the witness's signature as the last line.
        let theirs = Note::parse(&cosigned.note).ok().filter(|theirs| theirs.text == note.text);
        note.signatures.extend(theirs.and_then(|mut theirs| theirs.signatures.pop()));
    }
    note
}

/// Chooses a checkpoint that covers a log index. The candidates are the latest cosigned checkpoint of each witness.
/// Prefers the one with the most cosignatures, then the newest. If `name` is given, only that witness's checkpoint is
/// considered.
pub fn covering(signatures: &Signatures, index: u64, name: Option<&str>) -> Option<Note> {
    let all =
        || signatures.witnesses.iter().filter_map(|witness| Some((witness, witness.cosigned.as_ref()?)));
    let chosen =
        all().filter(|(witness, last)| last.index >= index && name.is_none_or(|name| witness.name == name));
    let alike = |index: u64| all().filter(|(_, other)| other.index == index).count();
    let notes = chosen.filter_map(|(_, last)| Some((last.index, Note::parse(&last.note).ok()?)));
    // Skip notes that a witness posted without a quorum of node signatures: a receipt with such a note would prove
    // nothing.
    let signed = notes.filter(|(_, note)| note.signatures.len() > signatures.quorum());
    let (_, mut note) = signed.max_by_key(|(index, _)| (alike(*index), *index))?;
    // The last signature is the witness's own. Remove it, because `with_cosignatures` adds it again.
    note.signatures.pop();
    Some(with_cosignatures(note, signatures))
}
