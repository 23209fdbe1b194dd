//! Notes, keys and checkpoints: golden values, forgeries and malformed texts.

use alloc::string::ToString as _;
use alloc::vec;

use crate::checkpoint::Checkpoint;
use crate::key::{KeyRole, SigningKey, Verification, VerifierKey};
use crate::note::{Note, NoteError, SIGNATURES_MAX};

const TEXT: &str = "hasil.example/log\n70000\nGkzfy2Y3SgwNy+9JrL1JdtE+6GT7PLJB/JQ8rQTwL34=\n";
const LOG_KEY: &str = "node-1+f4b2cb48+AYqI4910CfGV/VLbLTy6XXLKZwm/HZQSG/N0iAG0D29c";
/// Go's `note` package does not support cosignatures. So the second line was made with Go's `crypto/ed25519`, by
/// signing the message that the specification defines.
const SIGNATURES: &str = concat!(
    "\u{2014} node-1 9LLLSOKy6s35/Y1FnuJd4kUyRkdXJJEN4j+X98v4INhcN7N0Qj5icAVJcD3BT6FzefUPumHZkIOZHpBZkVI6kDLb3QI=\n",
    "\u{2014} saksi 2H690wAAAABlzAKAF6g4apyL6tStTlBARILjnvdbfCG/1IFBfDk5vOmoxhWK2Mf3EJn65UUSAg9ogLoad8/1a/aa/8KIzassF8uOAA==\n",
);
const TIME_S: u64 = 1_707_868_800;

fn keys() -> [SigningKey; 2] {
    [
        SigningKey::new("node-1", KeyRole::Log, &[1; 32]).unwrap(),
        SigningKey::new("saksi", KeyRole::Witness, &[2; 32]).unwrap(),
    ]
}

fn note() -> Note {
    Note { text: TEXT.into(), signatures: keys().map(|key| key.sign(TEXT, TIME_S)).into() }
}

fn verifications(note: &Note) -> [Verification; 2] {
    keys().map(|key| VerifierKey::parse(&key.verifier().to_string()).unwrap().verify(note))
}

#[test]
fn keys_and_signatures_match_go_implementation() {
    let golden = [TEXT, "\n", SIGNATURES].concat();
    assert_eq!(keys()[0].verifier().to_string(), LOG_KEY);
    assert_eq!(note().to_string(), golden);
    let valid = [None, Some(TIME_S)].map(|time_s| Verification::Valid { time_s });
    assert_eq!(verifications(&Note::parse(&golden).unwrap()), valid);
    assert_eq!(Checkpoint::parse(TEXT).unwrap().head.size, 70_000);
}

#[test]
fn tampered_note_fails_verification() {
    let smaller = Note { text: TEXT.replace("70000", "69999"), ..note() };
    assert_eq!(verifications(&smaller), [Verification::Invalid; 2]);
    let mut later = note();
    later.signatures.push(later.signatures[1].clone());
    later.signatures[2].bytes[7] ^= 1;
    assert_eq!(verifications(&later)[1], Verification::Invalid);
    for (role, seed) in [(KeyRole::Log, 3), (KeyRole::Witness, 1)] {
        let other = SigningKey::new("node-1", role, &[seed; 32]).unwrap();
        let mut note = Note { signatures: vec![other.sign(TEXT, TIME_S)], ..note() };
        assert_eq!(verifications(&note), [Verification::Absent; 2]);
        note.signatures[0].key_id = keys()[0].sign(TEXT, 0).key_id;
        assert_eq!(verifications(&note)[0], Verification::Invalid);
    }
    assert_eq!(VerifierKey::parse(&LOG_KEY.replace("node-1", "node-2")), None);
    assert!(["", "a b", "a+b"].iter().all(|name| SigningKey::new(name, KeyRole::Log, &[1; 32]).is_none()));
}

#[test]
fn any_changed_byte_invalidates_a_signature() {
    let golden = note().to_string().into_bytes();
    for place in 0..golden.len() {
        let mut bytes = golden.clone();
        bytes[place] ^= 1;
        let Some(note) = str::from_utf8(&bytes).ok().and_then(|text| Note::parse(text).ok()) else {
            continue;
        };
        let valid = verifications(&note).map(|result| matches!(result, Verification::Valid { .. }));
        assert_ne!(valid, [true; 2], "byte {place}");
    }
}

#[test]
fn malformed_notes_return_specific_errors() {
    let golden = note().to_string();
    assert_eq!(Note::parse(&golden.replace('\n', "\r\n")), Err(NoteError::ControlCharacter));
    assert_eq!(Note::parse(golden.trim_end()), Err(NoteError::Incomplete));
    assert_eq!(Note::parse(TEXT), Err(NoteError::Incomplete));
    assert_eq!(Note::parse(&golden.replace('\u{2014}', "-")), Err(NoteError::Signature));
    assert_eq!(Note::parse(&(golden + &SIGNATURES.repeat(SIGNATURES_MAX / 2))), Err(NoteError::TooLarge));
}

#[test]
fn checkpoint_rejects_non_canonical_text() {
    assert_eq!(Checkpoint::parse(&[TEXT, "more\n"].concat()).unwrap().extensions, ["more"]);
    for (from, to) in
        [("70000", "070000"), ("70000", "+70000"), ("=\n", "="), ("=\n", "\n"), ("=\n", "=\n\n")]
    {
        assert_eq!(Checkpoint::parse(&TEXT.replace(from, to)), None, "{to}");
    }
    assert_eq!(Checkpoint::parse(&TEXT.replace("hasil.example/log", "")), None);
}
