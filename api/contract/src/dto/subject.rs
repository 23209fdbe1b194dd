//! A form with its contest and station, and JSON pointers to its boxes.

use tally::contest::Contest;
use tally::form::{Field, Form};
use tally::station::Station;

/// The context needed to build a flag's message.
#[derive(Clone, Copy, Debug)]
pub struct Subject<'a> {
    pub form: &'a Form,
    pub contest: &'a Contest,
    pub station: &'a Station,
}

/// The JSON pointer of a box in the form.
pub fn pointer(field: Field, contest: &Contest) -> String {
    if let Some(fixed) = field.fixed_pointer() {
        return fixed.to_owned();
    }
    let option = field.option_position().and_then(|position| contest.options.get(position));
    option.map_or_else(|| "/votes".to_owned(), |option| format!("/votes/{}", escape(&option.id)))
}

/// Escapes a key for use in a JSON pointer.
pub(super) fn escape(key: &str) -> String {
    key.replace('~', "~0").replace('/', "~1")
}
