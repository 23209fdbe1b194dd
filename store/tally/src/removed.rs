//! What stays of a practice form after its rehearsal.

use alloc::vec::Vec;

use crate::ids::ContestId;
use crate::region::StationCode;
use crate::station::Event;

/// The last revision of a form that the end of a rehearsal removed. No read shows it. If a corrected poll day proves that it
/// was real, it is stored again.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RemovedForm {
    pub contest: ContestId,
    pub station: StationCode,
    /// The event that brought the numbers, with the flags, photos and kind of count that the form had at the end.
    pub event: Event,
    /// Whether a rule held the form before `steps`.
    pub held_by_rule: bool,
    /// The reviews, holds, releases and certifications that gave the form its state, oldest first.
    pub steps: Vec<Event>,
}
