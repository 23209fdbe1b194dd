//! What an import has written into a form's history, and whether that can be undone.
//!
//! Invariant: an undo only appends an event, of a kind that every reader of the change feed and of the transparency log
//! knows. It is a correction with the earlier form, or a withdrawal if the station had none.

use core::borrow::Borrow;

use super::{Event, EventKind, ImportMark, Tally};
use crate::ids::ImportId;

/// The feature level from which events name their import, and an import can be undone.
pub const IMPORT_LEVEL: u32 = 10;

/// Whether an import can be undone at one form.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum UndoState<'a> {
    /// The import's events can be undone.
    Pending {
        /// The number of events before them.
        kept: usize,
        /// The form before them; `None` if the station had none.
        before: Option<&'a Tally>,
    },
    /// This event has undone them.
    Undone(&'a Event),
    /// This later event, of an account or of another import, is still in force.
    Changed(&'a Event),
}

impl Event {
    pub const fn is_undo(&self) -> bool {
        matches!(self.import, Some(ImportMark::Undo { .. }))
    }

    /// Whether the event undoes a first report, so that the station has no form.
    pub fn undoes_report(&self) -> bool {
        self.is_undo() && self.kind == EventKind::Withdrawal
    }

    pub fn is_written_by(&self, wanted: ImportId) -> bool {
        matches!(self.import, Some(ImportMark::Write { import, .. }) if import == wanted)
    }

    /// Whether a change of master data caused the event. Such an event is no judgement of the form's numbers.
    const fn is_amendment(&self) -> bool {
        use EventKind::{Move, Reevaluation, Restoration, Withdrawal};
        !self.is_undo() && matches!(self.kind, Withdrawal | Restoration | Move | Reevaluation)
    }
}

impl<'a> UndoState<'a> {
    /// Reads a form's whole history, oldest event first. `None` if the import has no event in it.
    pub fn of<E: Borrow<Event>>(import: ImportId, history: &'a [E]) -> Option<Self> {
        let events = || history.iter().map(Borrow::<Event>::borrow).enumerate().rev();
        let is_own = |event: &Event| event.import.as_ref().is_some_and(|mark| mark.import() == import);
        let (last, event) = events().find(|(_, event)| is_own(event))?;
        if event.is_undo() {
            return Some(Self::Undone(event));
        }
        // A later import that was undone is no obstacle, so imports can be undone from the newest to the oldest.
        let mut in_force = history.len();
        for (position, event) in events().take_while(|(position, _)| *position > last) {
            if position >= in_force || event.is_amendment() {
                continue;
            }
            let Some(ImportMark::Undo { kept, .. }) = event.import else { return Some(Self::Changed(event)) };
            in_force = usize::try_from(kept).ok()?;
        }
        let earlier = events().filter(|(position, event)| *position <= last && !event.is_amendment());
        let (kept, first) = earlier.take_while(|(_, event)| event.is_written_by(import)).last()?;
        let Some(ImportMark::Write { before, .. }) = &first.import else { return None };
        Some(Self::Pending { kept, before: before.as_deref() })
    }
}
