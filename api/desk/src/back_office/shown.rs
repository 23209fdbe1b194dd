//! Ties a step to the state of the form that its page showed. The cluster refuses it if the form has changed since.

use api_contract::client::Call;
use api_contract::dto::stations::TallyPage;
use api_contract::routes::SHOWN_INDEX_HEADER;

use super::blocks::Field;
use super::failure::Failure;
use super::session::FormPost;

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

/// `call`, on the condition that the form is as the posted page showed it. Revision 0 stands for a missing form.
pub(super) fn if_unchanged(call: Call, posted: &FormPost, revision: u32) -> Result<Call, Failure> {
    let call = call.with_header(SHOWN_INDEX_HEADER, &index(posted)?.to_string())?;
    Ok(match revision {
        0 => call.with_header("if-none-match", "*")?,
        _ => call.with_header("if-match", &format!("\"{revision}\""))?,
    })
}
