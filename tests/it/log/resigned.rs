//! Changes the entries of a published log and signs the result with the node's key, as a later release would.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::SignatureScheme;
use rustls::crypto::aws_lc_rs::sign::any_eddsa_type;
use sha2::{Digest as _, Sha256};

use super::sample_site::SampleSite;
use super::verify_fixture::Tampered;

const ENTRIES: &str = "log/tile/entries/000.p/15";
/// What precedes the seed of an Ed25519 key in PKCS #8.
const KEY_PREFIX: &str = "302e020100300506032b657004220420";

fn root(entries: &[Vec<u8>]) -> Vec<u8> {
    if let [entry] = entries {
        return Sha256::digest([&[0], &entry[..]].concat()).to_vec();
    }
    let (left, right) = entries.split_at(entries.len().next_power_of_two() / 2);
    Sha256::digest([vec![1], root(left), root(right)].concat()).to_vec()
}

impl SampleSite {
    pub(super) fn entries(&self) -> Vec<Vec<u8>> {
        let bundle = fs::read(self.version.join(ENTRIES)).unwrap();
        let mut rest = bundle.as_slice();
        let mut entries = Vec::new();
        while let Some((length, after)) = rest.split_first_chunk() {
            let (entry, after) = after.split_at(u16::from_be_bytes(*length).into());
            entries.push(entry.to_vec());
            rest = after;
        }
        entries
    }

    /// Replaces the log's entries and their hashes, but not its checkpoints.
    pub(super) fn put_entries(&self, entries: &[Vec<u8>]) -> [Vec<Tampered>; 2] {
        let framed =
            |entry: &Vec<u8>| [&u16::try_from(entry.len()).unwrap().to_be_bytes(), &entry[..]].concat();
        let bundle: Vec<u8> = entries.iter().flat_map(framed).collect();
        let hashes: Vec<u8> = entries.chunks(1).flat_map(root).collect();
        [self.put(ENTRIES, Some(&bundle)), self.put("log/tile/0/000.p/15", Some(&hashes))]
    }

    /// The checkpoint in `file` with the size and root of these entries, and with a valid signature.
    pub(super) fn signed(&self, file: &str, entries: &[Vec<u8>]) -> String {
        let note = self.read(file);
        let (text, line) = note.split_once("\n\n").unwrap();
        let [origin, _, _, rest] = text.splitn(4, '\n').collect::<Vec<_>>()[..] else { panic!("{note}") };
        let text = format!("{origin}\n{}\n{}\n{rest}\n", entries.len(), STANDARD.encode(root(entries)));
        let seed = fs::read_to_string(self.cluster.nodes()[0].dir.join("data/log.key")).unwrap();
        let digits = format!("{KEY_PREFIX}{}", &seed[..64]);
        let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
        let key: Vec<u8> = (0..digits.len()).step_by(2).map(byte).collect();
        let signer = any_eddsa_type(&key.into()).unwrap().choose_scheme(&[SignatureScheme::ED25519]).unwrap();
        let mut signature = STANDARD.decode(line.split_whitespace().nth(2).unwrap()).unwrap();
        signature.splice(4.., signer.sign(text.as_bytes()).unwrap());
        format!("{text}\n\u{2014} {origin} {}\n", STANDARD.encode(signature))
    }

    /// Replaces the log's entries and signs them.
    pub(super) fn put_signed(&self, entries: &[Vec<u8>]) -> Vec<Tampered> {
        let notes = ["log/checkpoint", "log/totals"]
            .map(|file| self.put(file, Some(self.signed(file, entries).as_bytes())));
        notes.into_iter().chain(self.put_entries(entries)).flatten().collect()
    }
}
