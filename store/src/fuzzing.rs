//! Fuzz targets for every stored format. `tests/fuzz` drives them, and the tests below replay the saved corpus.
//!
//! Invariant: no input may cause a panic. Every decoded value must survive a round trip. The targets first add a valid
//! checksum to the input; otherwise the decoders would reject nearly every input. This module is not part of any
//! release.
#![allow(clippy::missing_panics_doc, reason = "fuzz targets panic when a property fails")]

use std::fmt::Debug;

use bytes::Bytes;
use tally::model::Model;

use crate::backup::{BackupManifest, LogBatch};
use crate::codec::{self, CodecError, framed};
use crate::entry::{LogEntry, LogId, Payload};
use crate::snapshot::Manifest;
use crate::{directory, keys};

const ROW: u8 = 0x01;
const PROPOSAL: u8 = 0x11;
const ANSWERS: u8 = 0x21;
const META: u8 = 0x41;
const MANIFEST: u8 = 0x51;
const ATTACHMENT: u8 = 0x61;
const BACKUP: u8 = 0x62;
const LOG_BATCH: u8 = 0x63;

/// If the frame decodes, its value must survive a round trip.
fn round_trip<T: Debug + PartialEq, F: AsRef<[u8]>>(
    frame: &[u8],
    decode: impl Fn(&[u8]) -> Result<T, CodecError>,
    encode: impl Fn(&T) -> F,
) -> Option<T> {
    let value = decode(frame).ok()?;
    let written = encode(&value);
    assert_eq!(decode(written.as_ref()).as_ref(), Ok(&value), "written and read again");
    assert!(
        written.as_ref().len() <= frame.len(),
        "nothing is written longer than it can be read: {value:?}"
    );
    Some(value)
}

/// Fuzzes a row and its key. The input is the key's length (one byte), the key, then the body of the row.
pub fn rows(data: &[u8]) {
    let Some((length, rest)) = data.split_first() else { return };
    let Some((key, body)) = rest.split_at_checked(usize::from(*length)) else { return };
    let Some(parsed) = keys::parse_row(key) else { return };
    assert_eq!(keys::row(&parsed), key, "a key has one spelling: {parsed:?}");
    let frame = framed(ROW, body);
    round_trip(&frame, |frame| codec::decode_row(&parsed, frame), codec::encode_row);
    // Also decode the unframed body. Ignore the result, because the body may by chance be a valid frame.
    drop(codec::decode_row(&parsed, body));
}

/// Fuzzes the metadata records and small files. The first byte selects the format.
pub fn records(data: &[u8]) {
    let Some((kind, body)) = data.split_first() else { return };
    let meta = || framed(META, body);
    match kind {
        b'i' => drop(round_trip(&meta(), codec::decode_identity, codec::encode_identity)),
        b'l' => drop(round_trip(&meta(), codec::decode_log_id, codec::encode_log_id)),
        b'v' => drop(round_trip(&meta(), codec::decode_vote, codec::encode_vote)),
        b'a' => drop(round_trip(&meta(), codec::decode_applied, codec::encode_applied)),
        b'm' => drop(round_trip(&meta(), codec::decode_mark, codec::encode_mark)),
        b'g' => codec::group::fuzz(body),
        b's' => drop(round_trip(&meta(), codec::decode_sums, codec::encode_sums)),
        b'b' => drop(round_trip(
            &framed(ATTACHMENT, body),
            codec::decode_attachment_record,
            codec::encode_attachment_record,
        )),
        b't' => drop(round_trip(
            &framed(ATTACHMENT, body),
            codec::decode_attachment_totals,
            codec::encode_attachment_totals,
        )),
        b'S' => manifest(body),
        b'B' => backup(body),
        b'L' => log_batch(body),
        b'e' => entry(body),
        b'k' => other_keys(body),
        b'p' => pointer(body),
        _ => {}
    }
}

fn manifest(body: &[u8]) {
    let manifest = round_trip(&framed(MANIFEST, body), Manifest::decode, Manifest::encode);
    let Some(manifest) = manifest else { return };
    let inside = |name: &str| !name.is_empty() && !name.contains('/') && name != "." && name != "..";
    assert!(inside(&manifest.id) && manifest.files.iter().all(|file| inside(&file.name)), "{manifest:?}");
}

fn backup(body: &[u8]) {
    let manifest = round_trip(&framed(BACKUP, body), BackupManifest::decode, BackupManifest::encode);
    let Some(manifest) = manifest else { return };
    let inside = |name: &str| !name.is_empty() && !name.contains('/') && name != "." && name != "..";
    assert!(inside(&manifest.id) && manifest.objects.iter().all(|object| inside(&object.name)));
    assert!(manifest.objects.iter().all(|object| manifest.object(&object.sha256).is_some()));
}

fn log_batch(body: &[u8]) {
    let Some(batch) = round_trip(&framed(LOG_BATCH, body), LogBatch::decode, LogBatch::encode) else {
        return;
    };
    let last = batch.last();
    assert_eq!((batch.link(last.id.index), batch.link(last.id.index + 1)), (Some(last), None));
}

/// Fuzzes the log entry codec. `body` holds an index, term, kind and payload. An entry has exactly one encoding.
fn entry(body: &[u8]) {
    let Some((index, rest)) = body.split_first_chunk::<8>() else { return };
    let index = u64::from_be_bytes(*index);
    drop(codec::decode_entry(index, &Bytes::copy_from_slice(rest)));
    let Some((term, rest)) = rest.split_first_chunk::<8>() else { return };
    let Some((kind, frame)) = rest.split_first() else { return };
    let frame = Bytes::copy_from_slice(frame);
    let payload = match kind % 3 {
        0 => Payload::Blank,
        1 => Payload::Proposal(frame),
        _ => Payload::Membership(frame),
    };
    let entry = LogEntry { id: LogId { term: u64::from_be_bytes(*term), index }, payload };
    let value = Bytes::from(codec::encode_entry(&entry));
    assert_eq!(codec::decode_entry(index, &value).as_ref(), Ok(&entry));
    assert!(codec::decode_entry(index.wrapping_add(1), &value).is_err(), "under another's key");
}

fn other_keys(body: &[u8]) {
    if let Some(index) = keys::entry_index(body) {
        assert_eq!(keys::entry(index), body);
    }
    if let Some(index) = keys::hash_point_index(body) {
        assert_eq!(keys::hash_point(index), body);
    }
    if let Some(name) = std::str::from_utf8(body).ok().and_then(crate::attachments::parse_name) {
        assert_eq!(tally::ids::hex(&name.0).as_bytes(), body, "an attachment's file has one name");
    }
}

/// Fuzzes a checksummed text file, such as `CURRENT` or `FORMAT`.
fn pointer(body: &[u8]) {
    if let Some(text) = directory::line_text(body) {
        assert_eq!(directory::line_of(text), body, "a line has one spelling");
    }
    if let Ok(text) = std::str::from_utf8(body) {
        assert_eq!(directory::line_text(&directory::line_of(text)), Some(text));
    }
}

/// Fuzzes the encodings of proposals and of answers. A proposal that decodes is also applied to an empty state.
pub fn proposals(data: &[u8]) {
    let Some((kind, body)) = data.split_first() else { return };
    if *kind == b'a' {
        let decode = |frame: &[u8]| codec::decode_answers(frame);
        round_trip(&framed(ANSWERS, body), decode, |answers| codec::encode_answers(answers));
        return;
    }
    let proposal = round_trip(&framed(PROPOSAL, body), codec::decode_proposal, codec::encode_proposal);
    let Some(proposal) = proposal else { return };
    let mut model = Model::default();
    if let Ok(answers) = model.apply(&proposal, 1, 1) {
        assert_eq!(answers.len(), proposal.items.len());
        assert_eq!(model.violations(), [], "{proposal:?}");
        for (key, row) in model.rows() {
            let frame = codec::encode_row(row);
            assert_eq!(codec::decode_row(key, &frame).as_ref(), Ok(row), "a row that the rules made");
            assert_eq!(keys::parse_row(&keys::row(key)).as_ref(), Some(key), "a key that the rules made");
        }
    }
}

#[cfg(test)]
#[path = "../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::replay::replay;
    use super::*;

    #[test]
    fn row_fuzz_corpus_replays_cleanly() {
        replay("store_rows", rows);
    }

    #[test]
    fn record_fuzz_corpus_replays_cleanly() {
        replay("store_records", records);
    }

    #[test]
    fn proposal_fuzz_corpus_replays_cleanly() {
        replay("store_proposals", proposals);
    }
}
