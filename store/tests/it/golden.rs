//! Compares frames with the files in `tests/golden`, which hold one frame on each line.

use std::fmt::Write as _;

use store::codec::{
    decode_answers, decode_proposal, decode_row, encode_answers, encode_proposal, encode_row,
};
use tally::command::Proposal;
use tally::outcome::Answer;
use tally::row::{Row, RowKey};

/// Compares with the golden file. If it is missing, writes it and fails, so that it gets reviewed.
pub(crate) fn golden(name: &str, frames: &[impl AsRef<[u8]>]) {
    let mut text = String::new();
    for frame in frames {
        writeln!(text, "{}", tally::ids::hex(frame.as_ref())).unwrap();
    }
    // Read at run time, not at build time: checkouts may share a build directory.
    let package = std::env::var("CARGO_MANIFEST_DIR").unwrap();
    let path = format!("{package}/tests/golden/{name}.hex");
    if let Ok(expected) = std::fs::read_to_string(&path) {
        assert!(expected == text, "{name}: the format changed; give it a new format byte");
        return;
    }
    std::io::Write::write_all(&mut std::fs::File::create(&path).unwrap(), text.as_bytes()).unwrap();
    panic!("{path} was not there and is written now: look at it, and keep it");
}

/// Checks that the values round-trip, and that the golden file holds their frames. The order is: one frame per
/// proposal, one frame for all answers (if any), then one frame per row.
pub(crate) fn golden_values(name: &str, proposals: &[Proposal], answers: &[Answer], rows: &[(RowKey, Row)]) {
    let mut frames = Vec::new();
    for proposal in proposals {
        let frame = encode_proposal(proposal);
        assert_eq!(&decode_proposal(&frame).unwrap(), proposal);
        frames.push(frame);
    }
    if !answers.is_empty() {
        let frame = encode_answers(answers);
        assert_eq!(decode_answers(&frame).unwrap(), answers);
        frames.push(frame);
    }
    for (key, row) in rows {
        let frame = encode_row(row);
        assert_eq!(&decode_row(key, &frame).unwrap(), row);
        frames.push(frame.into());
    }
    golden(name, &frames);
}
