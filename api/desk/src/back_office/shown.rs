//! Ties a step to the state of the form that its page showed.
//!
//! The revision alone does not: a hold keeps it, and the first real form has the number of the first practice form.

use api_contract::dto::requests::RequestFound;
use api_contract::dto::stations::{HistoryEntry, TallyPage};

use super::blocks::Field;
use super::failure::{Failure, optional};
use super::session::FormPost;
use super::urls::escaped;
use super::visitor::Visitor;

const INDEX: &str = "indeks";

/// The hidden field with the log index at which a page's forms were read.
pub(super) fn field(index: u64) -> Field {
    Field::hidden(INDEX, index.to_string())
}

pub(super) fn index(posted: &FormPost) -> Result<u64, Failure> {
    posted.text(INDEX).parse().map_err(|_| Failure::unreadable())
}

/// The log index of a form's newest event.
pub(super) fn index_of(tally: &TallyPage) -> u64 {
    tally.history.last().map_or(0, |event| event.index)
}

/// Refuses a step if an event that `matters` has followed `index`. The repetition of a stored step passes.
pub(super) async fn check(
    visitor: &Visitor,
    (contest, station): (&str, &str),
    (index, key): (u64, uuid::Uuid),
    matters: fn(&HistoryEntry) -> bool,
) -> Result<(), Failure> {
    let path = format!("/api/v1/stations/{}/{}?consistency=linearizable", escaped(station), escaped(contest));
    let tally: TallyPage = visitor.client.read(path).await?.value;
    if !tally.history.iter().any(|event| event.index > index && matters(event)) {
        return Ok(());
    }
    let stored = optional(visitor.client.read::<RequestFound>(format!("/api/v1/requests/{key}")).await)?;
    stored.map(drop).ok_or_else(Failure::changed)
}
