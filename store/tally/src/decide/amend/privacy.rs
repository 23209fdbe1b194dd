//! Keeps the count private, and opens it.
//!
//! Invariant: a count becomes private only before its first real form, so no node has shown one of its votes.

use crate::amendment::{Obstacle, Subject, ValueChange};
use crate::decide::draft::Draft;
use crate::decide::error::CommandResult;
use crate::decide::phase;
use crate::privacy::SaltKey;
use crate::region::RegionCode;

use super::edit::{CHANGED, Edit, UNCHANGED};

/// With a key the count becomes private, and without one public.
pub(super) fn set(edit: Edit<'_>, draft: &mut Draft, key: Option<SaltKey>) -> CommandResult {
    edit.caller.master_data(|scope| scope.covers_region(RegionCode::NATION))?;
    let master_data = draft.ledger.master_data;
    let word = |is_private| Some(if is_private { "private" } else { "public" }.into());
    let Some(change) = ValueChange::of("count", word(master_data.is_private()), word(key.is_some())) else {
        return Ok(UNCHANGED);
    };
    if key.is_some() && master_data.rehearsal.is_none() && phase::has_forms(edit.case, draft)? {
        return Err(Obstacle::CountPublic.into());
    }
    draft.ledger.master_data.phases.salt_key = key;
    draft.outdate_published_pages(edit.case);
    edit.record(draft, Subject::Region(RegionCode::NATION), [change].into());
    Ok(CHANGED)
}
