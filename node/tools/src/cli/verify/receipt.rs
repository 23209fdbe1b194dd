//! `rakit verify receipt`: checks a saved proof without a connection.
//!
//! Invariant: without `--keys` no signature is checked, the output does not call anything proven, and the exit code
//! is not 0.

use std::collections::BTreeSet;
use std::path::PathBuf;

use api_contract::dto::text::time;
use clap::Args;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use node_verify::saved;
use node_verify::signed::read_keys;
use serde_json::{Value, json};
use tally::ids::hex;
use tally::log::Entry;
use tally::station::{EventKind, TallyState};
use tlog::key::{KeyRole, Verification, VerifierKey};
use tlog::note::Note;
use transparency::checkpoint::Statement;
use transparency::error::ProofError;
use transparency::keys::KeyList;
use transparency::receipt::{self, ReceiptProof};
use transparency::totals::{self, ProvenTotals, Sums, TotalsProof};

use super::verdict::keys_required;

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    /// The saved proof
    /// | Berkas bukti yang disimpan
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Trusted key list; without it the signatures are not checked
    /// | Daftar kunci tepercaya; tanpa ini tanda tangan tidak diperiksa
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Key of a witness that must have cosigned the proof; repeatable
    /// | Kunci saksi yang harus ikut menandatangani bukti; boleh diulang
    #[arg(long = "witness", value_name = "KEY")]
    witnesses: Vec<String>,
    /// Exit with 3 instead of 5 without --keys
    /// | Keluar dengan 3, bukan 5, tanpa --keys
    #[arg(long)]
    strict: bool,
}

/// A proof whose hashes match its checkpoint.
struct CheckedProof {
    note: Note,
    statement: Statement,
    /// The JSON output fields that are specific to this kind of proof.
    details: Value,
    /// What the proof shows; `None` if its entry needs a later release.
    lines: Option<Vec<String>>,
}

fn event_name(kind: EventKind) -> String {
    match kind {
        EventKind::Report => text!("laporan", "report"),
        EventKind::Correction => text!("koreksi", "correction"),
        EventKind::Review => text!("pemeriksaan", "review"),
        EventKind::Hold => text!("penahanan", "hold"),
        EventKind::Release => text!("pelepasan", "release"),
        EventKind::Certification => text!("penetapan", "certification"),
        EventKind::Approval => text!("persetujuan", "approval"),
        EventKind::Withdrawal => text!("penarikan", "withdrawal"),
        EventKind::Restoration => text!("pemulihan", "restoration"),
        EventKind::Move => text!("pemindahan", "move"),
        EventKind::Reevaluation => text!("penilaian ulang", "reevaluation"),
        EventKind::Photos => text!("penambahan foto", "photos"),
    }
}

fn check_receipt(text: &str) -> Result<CheckedProof, ProofError> {
    if let Some(proof) = ReceiptProof::parse_unknown(text) {
        let statement = proof.verify_unknown()?;
        let details = json!({"proof": "receipt", "entry": null});
        return Ok(CheckedProof { note: proof.note, statement, details, lines: None });
    }
    let proof = ReceiptProof::parse(text)?;
    let statement = proof.verify()?;
    let Entry { kind, state, contest, station, revision, leaf_index, index, .. } = proof.entry;
    let (at, digest, event) = (time(proof.entry.at), hex(&proof.entry.digest.0), event_name(kind));
    let (position, photos) = (proof.position, proof.entry.photos.map(|hash| hex(&hash)));
    let mut lines = vec![
        text!(
            "entri {position}: {event}, formulir {contest} TPS {station}, revisi {revision}, {at}",
            "entry {position}: {event}, form {contest} of station {station}, revision {revision}, {at}"
        ),
        text!("sidik data formulir: {digest}", "digest of the form: {digest}"),
    ];
    lines.extend(
        photos.iter().map(|photos| text!("hash foto-fotonya: {photos}", "hash of its photos: {photos}")),
    );
    if state == TallyState::Held || kind == EventKind::Withdrawal {
        lines.push(text!(
            "setelah entri ini formulirnya tidak ikut dijumlahkan",
            "after this entry the form is not part of the totals"
        ));
    }
    lines.push(text!(
        "berkas ini tidak menunjukkan apakah ada revisi berikutnya, atau apakah angkanya benar",
        "this file does not show whether a later revision exists, or whether the numbers are true"
    ));
    let entry = json!({
        "position": position, "kind": kind.name(), "state": state.name(), "contest": contest.as_str(),
        "station": station.to_string(), "revision": revision, "leaf_index": leaf_index, "index": index, "at": at,
        "digest": digest, "photos": photos,
    });
    Ok(CheckedProof {
        note: proof.note,
        statement,
        details: json!({"proof": "receipt", "entry": entry}),
        lines: Some(lines),
    })
}

fn sums_json(code: &str, Sums { reported, held, totals }: &Sums) -> Value {
    json!({
        "code": code, "reported": reported, "held": held, "valid": totals.valid, "invalid": totals.invalid,
        "total": totals.total, "registered": totals.registered, "turnout": totals.turnout, "votes": totals.votes,
    })
}

fn sums_line(place: &str, Sums { reported, held, totals }: &Sums) -> String {
    let votes = totals.votes.iter().map(u64::to_string).collect::<Vec<_>>().join(" ");
    let (valid, invalid) = (totals.valid, totals.invalid);
    text!(
        "{place}: {reported} formulir, {held} ditahan, {valid} sah, {invalid} tidak sah; suara: {votes}",
        "{place}: {reported} forms, {held} held, {valid} valid, {invalid} invalid; votes: {votes}"
    )
}

fn check_totals(text: &str) -> Result<CheckedProof, ProofError> {
    let proof = TotalsProof::parse(text)?;
    let ProvenTotals { statement, regions, station: row } = proof.verify()?;
    let (contest, station, digest) = (proof.contest, proof.station, hex(&row.hash));
    let mut lines = vec![text!(
        "total {contest} dari nasional (0) sampai TPS {station}; setiap total adalah jumlah baris di bawahnya",
        "the totals of {contest} from the nation (0) down to station {station}; each is the sum of the rows below it"
    )];
    lines.extend(
        regions.iter().map(|(code, sums)| sums_line(&text!("wilayah {code}", "region {code}"), sums)),
    );
    lines.push(sums_line(&text!("TPS {station}", "station {station}"), &row.sums));
    // A proof lists votes without option names. After an amendment, their order can differ from the ballot's.
    lines.push(text!(
        "urutan suara mengikuti daftar pilihan di /log/contests/{contest}, yang bisa berbeda dari nomor urut",
        "votes are in the order of the options in /log/contests/{contest}, which can differ from their ballot numbers"
    ));
    lines.push(text!("sidik data formulir: {digest}", "digest of the form: {digest}"));
    lines.push(text!(
        "berkas ini tidak memeriksa TPS lain; untuk itu jalankan rakit verify results",
        "this file does not check the other stations; rakit verify results does"
    ));
    let regions: Vec<_> = regions.iter().map(|(code, sums)| sums_json(&code.to_string(), sums)).collect();
    let details = json!({
        "proof": "totals", "contest": contest.as_str(), "digest": digest, "regions": regions,
        "station": sums_json(&station.to_string(), &row.sums),
    });
    Ok(CheckedProof { note: proof.note, statement, details, lines: Some(lines) })
}

fn explain(error: &ProofError) -> String {
    match error {
        ProofError::Note(_) | ProofError::Malformed(_) => text!(
            "berkasnya terpotong atau sudah diubah; unduh lagi",
            "the file is cut short or was edited ({error}); download it again"
        ),
        ProofError::OtherOrigin { expected, found } => text!(
            "buktinya dari log {found}, tetapi daftar kuncinya dari {expected}",
            "the proof is of the log {found}, but the key list is of {expected}"
        ),
        ProofError::InvalidSignature { node } => text!(
            "tanda tangan simpul {node} tidak cocok dengan checkpoint",
            "the signature of node {node} does not match the checkpoint"
        ),
        ProofError::NoQuorum { signers, quorum } => text!(
            "{signers} kunci dari daftar menandatanganinya, padahal perlu {quorum}; bila kunci sudah diganti, pakai daftar dari waktu itu",
            "{signers} keys of the list have signed it, and {quorum} must; if keys were replaced, use the list of that time"
        ),
        ProofError::NotIncluded => {
            text!(
                "buktinya tidak sampai ke akar checkpoint",
                "the proof does not lead to the checkpoint's root"
            )
        }
        ProofError::Commitment(region) => text!(
            "tabel wilayah {region} tidak cocok dengan komitmennya",
            "the table of region {region} does not match its commitment"
        ),
        ProofError::Sum(region) => text!(
            "total wilayah {region} bukan jumlah bagian-bagiannya",
            "the total of region {region} is not the sum of its parts"
        ),
    }
}

fn verdict(statement: &Statement, signers: Option<&[u64]>) -> Vec<String> {
    let (origin, size, at) = (&statement.origin, statement.head.size, time(statement.at));
    let mut lines = vec![match signers {
        Some(signers) => {
            let nodes = signers.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
            text!(
                "TERBUKTI: simpul {nodes} menandatangani bahwa log {origin} ({size} entri, {at}) memuat:",
                "PROVEN: nodes {nodes} have signed that the log {origin} ({size} entries, {at}) holds:"
            )
        }
        None => text!(
            "TANDA TANGAN BELUM DIPERIKSA: hash dalam berkas ini saling cocok, tetapi siapa pun dapat membuat berkas seperti itu. Simpan /log/keys dari sumber tepercaya dan berikan dengan --keys.\nberkas ini menyatakan bahwa log {origin} ({size} entri, {at}) memuat:",
            "SIGNATURES NOT CHECKED: the hashes in this file fit together, but anyone can make such a file. Save /log/keys from a trusted source and pass it with --keys.\nthe file claims that the log {origin} ({size} entries, {at}) holds:"
        ),
    }];
    if statement.is_rehearsal() {
        lines
            .insert(0, text!("GLADI: ini bukan penghitungan resmi", "REHEARSAL: this is not the real count"));
        lines.insert(1, text!(
            "log gladi juga memuat kontes yang sudah ditutup; untuk kontes itu, simpan buktinya lagi pada hari pemungutan",
            "a rehearsal's log also holds the closed contests; for those, save the proof again on the poll day"
        ));
    }
    lines
}

fn witness_key(text: &str) -> Result<VerifierKey, Failure> {
    VerifierKey::parse(text.trim()).filter(|key| key.role() == KeyRole::Witness).ok_or_else(|| {
        Failure::usage(text!(
            "--witness: perlu NAMA+ID+KUNCI, seperti yang dicetak rakit witness --print-key",
            "--witness: needs NAME+ID+KEY, as rakit witness --print-key prints it"
        ))
    })
}

/// Checks that every witness has cosigned the note, and returns their names. The error names the first witness whose
/// cosignature is missing or invalid.
fn cosigners(keys: &[VerifierKey], note: &Note) -> Result<BTreeSet<String>, String> {
    let check = |key: &VerifierKey| {
        let name = key.name();
        match key.verify(note) {
            Verification::Valid { .. } => Ok(name.to_owned()),
            Verification::Invalid => Err(text!(
                "tanda tangan saksi {name} tidak cocok dengan checkpoint",
                "the cosignature of the witness {name} does not match the checkpoint"
            )),
            Verification::Absent => Err(text!(
                "saksi {name} tidak menandatanganinya dengan kunci itu; simpan /log/receipts/PEMILIHAN/TPS/REVISI/cosigned/{name}",
                "the witness {name} has not cosigned it with that key; save /log/receipts/CONTEST/STATION/REVISION/cosigned/{name}"
            )),
        }
    };
    keys.iter().map(check).collect()
}

pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let (text, shown) = (saved::read(&arguments.file)?, arguments.file.display());
    let keys = arguments.keys.as_deref().map(read_keys).transpose()?;
    let witnesses: Vec<_> =
        arguments.witnesses.iter().map(|key| witness_key(key)).collect::<Result<_, _>>()?;
    let checked = match text.lines().next() {
        Some(receipt::HEADER) => check_receipt(&text),
        Some(totals::HEADER) => check_totals(&text),
        Some(_) | None => {
            let (receipt, totals) = (receipt::HEADER, totals::HEADER);
            return Err(Failure::usage(text!(
                "{shown}: bukan berkas bukti: baris pertamanya harus {receipt} atau {totals}; simpan /log/receipts/PEMILIHAN/TPS/REVISI dari situs hasil",
                "{shown}: not a proof: its first line must be {receipt} or {totals}; save /log/receipts/CONTEST/STATION/REVISION of the result site"
            )));
        }
    };
    let signed = |proof: CheckedProof| {
        let signers = keys.as_ref().map(|keys: &KeyList| keys.verify(&proof.note)).transpose()?;
        Ok((proof, signers))
    };
    let not_proven = |cause: String| {
        let cause = cause.replace(char::is_control, " ");
        Failure::unhealthy(text!("{shown}: TIDAK terbukti: {cause}", "{shown}: NOT proven: {cause}"))
    };
    let (CheckedProof { note, statement, details, lines }, signers) =
        checked.and_then(signed).map_err(|error| not_proven(explain(&error)))?;
    let witnesses = cosigners(&witnesses, &note).map_err(not_proven)?;
    let mut answer = json!({
        "proven": signers.is_some() && lines.is_some(), "signers": signers, "origin": statement.origin,
        "size": statement.head.size, "index": statement.index, "time": time(statement.at),
        "rehearsal": statement.is_rehearsal(), "witnesses": witnesses,
    });
    if let (Value::Object(answer), Value::Object(details)) = (&mut answer, details) {
        answer.extend(details);
    }
    let Some(mut lines) = lines else {
        output.answer(&answer, || {
            text!("BELUM PASTI: entrinya tidak dapat dibaca", "INCONCLUSIVE: the entry cannot be read")
        });
        return Err(Failure::precondition(text!(
            "[unknown-entry] {shown}: jenis entrinya tidak dikenal; pakai rakit yang lebih baru",
            "[unknown-entry] {shown}: its entry is of an unknown kind; use a newer rakit"
        )));
    };
    lines.extend(
        witnesses
            .iter()
            .map(|name| text!("ditandatangani juga oleh saksi {name}", "cosigned by the witness {name}")),
    );
    output.answer(&answer, || [verdict(&statement, signers.as_deref()), lines].concat().join("\n"));
    if signers.is_none() { Err(keys_required(arguments.strict)) } else { Ok(()) }
}
