//! The fuzz target for the formats of the log. `tests/fuzz` drives it, and the test below replays the saved corpus.
//!
//! Invariant: any panic here is a bug, whatever the input. Compiled only for tests and with `cfg(fuzzing)`.
#![allow(clippy::missing_panics_doc, reason = "fuzz targets panic when a property fails")]

use std::fmt::Display;

use tally::ids::ContestId;
use tally::log::Entry;
use tlog::checkpoint::Checkpoint;
use tlog::key::VerifierKey;
use tlog::note::Note;
use tlog::tile::{self, Tile};

use crate::checkpoint::Statement;
use crate::forms::{self, Options};
use crate::keys::KeyList;
use crate::receipt::ReceiptProof;
use crate::totals::{SavedTree, TotalsProof};

fn assert_canonical(parsed: Option<impl Display>, text: &str) {
    if let Some(parsed) = parsed {
        assert_eq!(parsed.to_string(), text);
    }
}

fn item(bytes: &[u8]) {
    if let Some(entry) = Entry::decode(bytes) {
        assert_eq!(entry.encode(), bytes);
    }
    if let Some(form) = forms::decode(bytes) {
        assert_eq!(forms::encode(&form), bytes);
    }
}

/// Feeds the input to every parser. Asserts that signed and hashed formats have only one encoding, and that proofs
/// survive a round trip.
pub fn formats(data: &[u8]) {
    item(data);
    drop(SavedTree::decode(data));
    (1..=3).filter_map(|width| tile::entries(data, width)).flatten().for_each(item);
    let Ok(text) = str::from_utf8(data) else { return };
    assert_canonical(Tile::parse(text).map(|tile| tile.path()), text);
    assert_canonical(forms::parse_path(text).map(forms::path), text);
    assert_canonical(VerifierKey::parse(text), text);
    assert_canonical(KeyList::parse(text), text);
    let options = Options::parse(ContestId::FIRST, text);
    assert_canonical(
        options.map(|options| options.ids().flat_map(|id| [id, "\n"]).collect::<String>()),
        text,
    );
    if let Ok(note) = Note::parse(text) {
        assert_eq!(note.to_string(), text);
        assert_canonical(Checkpoint::parse(&note.text), &note.text);
        assert_canonical(Statement::parse(&note.text), &note.text);
    }
    if let Ok(proof) = ReceiptProof::parse(text) {
        let again = ReceiptProof::parse(&proof.to_string());
        assert_eq!(again.as_ref().ok().map(|again| again.verify().ok()), Some(proof.verify().ok()));
        assert_eq!(again.ok(), Some(proof));
    }
    if let Ok(proof) = TotalsProof::parse(text) {
        let again = TotalsProof::parse(&proof.to_string());
        assert_eq!(again.as_ref().ok().map(|again| again.verify().ok()), Some(proof.verify().ok()));
        assert_eq!(again.ok(), Some(proof));
    }
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::formats;
    use super::replay::replay;

    #[test]
    fn fuzz_corpus_and_mutations_replay_cleanly() {
        replay("log_formats", |data| {
            for place in 0..data.len() {
                formats(&data[..=place]);
                let mut changed = data.to_vec();
                changed[place] ^= 1;
                formats(&changed);
            }
        });
    }
}
