//! Entries that only a later release can interpret.

use tally::station::EventKind;

/// Whether an encoded entry has a later version, or a kind that this release lacks. No version or kind is 0. Any other
/// entry that [`tally::log::Entry::decode`] refuses is malformed.
pub fn is_unknown(entry: &[u8]) -> bool {
    match *entry {
        [1 | 2, kind @ 1..=u8::MAX, ..] => EventKind::from_number(kind).is_none(),
        [3..=u8::MAX, ..] => true,
        _ => false,
    }
}
