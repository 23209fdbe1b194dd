//! Whether an installation can hold an election. `rakit ready` and the back office show these checks, and judge nothing
//! themselves.
//!
//! Invariant: a check is `Ok` only on evidence. Every other state comes with its remedy.

mod election;
mod evidence;
mod nodes;
mod phones;
#[cfg(test)]
mod tests;

use texts::{Language, text};

pub use evidence::{AddressProbe, Evidence, Probe, State};

/// One line of the readiness check.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Check {
    /// A stable name for scripts.
    pub name: &'static str,
    pub label: String,
    pub state: State,
    /// The finding and its remedy. Commands and settings are in backticks.
    pub text: String,
}

const REHEARSAL: &str = "rehearsal";

/// All checks, in the order in which an operator sets things up.
pub fn checks(evidence: &Evidence<'_>) -> Vec<Check> {
    let language = evidence.language;
    let check = |name, label, (state, text)| Check { name, label, state, text };
    vec![
        check("address", text!(language, "Alamat", "Address"), phones::address(evidence)),
        check("certificate", text!(language, "Sertifikat", "Certificate"), phones::certificate(evidence)),
        check("scanner", text!(language, "Pemeriksa virus", "Virus scanner"), phones::scanner(evidence)),
        check("election", text!(language, "Pemilihan", "Election"), election::contests(evidence)),
        check("accounts", text!(language, "Akun TPS", "Accounts"), election::accounts(evidence)),
        check("sign-ins", text!(language, "Petugas masuk", "Sign-ins"), election::sign_ins(evidence)),
        check(REHEARSAL, text!(language, "Latihan", "Rehearsal"), election::rehearsal(evidence)),
        check("backup", text!(language, "Cadangan", "Backup"), nodes::backup(evidence)),
        check("survival", text!(language, "Ketahanan", "Loss of a node"), nodes::survival(evidence)),
        check("health", text!(language, "Kesehatan", "Health"), nodes::health(evidence)),
    ]
}

/// The most severe state, and the result in a sentence or two.
pub fn verdict(checks: &[Check], language: Language) -> (State, String) {
    let count = |state| checks.iter().filter(|check| check.state == state).count();
    let (failed, warnings, unchecked) =
        (count(State::Failed), count(State::Warning), count(State::Unchecked));
    let is_rehearsing = checks.iter().any(|check| check.name == REHEARSAL && check.state == State::Failed);
    let worst = checks.iter().map(|check| check.state).min().unwrap_or(State::Unchecked);
    let mut sentences = vec![match worst {
        State::Failed if failed == 1 && is_rehearsing && unchecked > 0 => text!(
            language,
            "Latihan masih berjalan. Pemeriksaan lain tidak ada yang gagal.",
            "The rehearsal still runs. No other check has failed."
        ),
        State::Failed if failed == 1 && is_rehearsing => text!(
            language,
            "Tinggal latihan: akhiri dengan `rakit rehearsal end` sebelum penghitungan.",
            "Only the rehearsal is left: run `rakit rehearsal end` before the count."
        ),
        State::Failed => {
            text!(language, "Belum siap. Harus diperbaiki: {failed}.", "Not ready. To repair: {failed}.")
        }
        State::Warning | State::Unchecked if unchecked > 0 => {
            text!(language, "Tidak ada pemeriksaan yang gagal.", "No check has failed.")
        }
        State::Warning | State::Unchecked | State::Ok => {
            text!(language, "Siap untuk penghitungan.", "Ready for the count.")
        }
    }];
    sentences
        .extend((warnings > 0).then(|| text!(language, "Peringatan: {warnings}.", "Warnings: {warnings}.")));
    sentences.extend(
        (unchecked > 0)
            .then(|| text!(language, "Belum diperiksa: {unchecked}.", "Not checked: {unchecked}.")),
    );
    (worst, sentences.join(" "))
}
