//! Whether the election is loaded, and whether its officers can work.

use texts::{Language, text};

use super::evidence::{Evidence, Finding, State};
use crate::conditions::Kind;
use crate::dto::readiness::{Coverage, Shortfall};
use crate::dto::text::grouped;

const LOAD_ON_PAGE: &str = "unggah berkas calon dan TPS di halaman Muat pemilihan";

fn number(count: u64, language: Language) -> String {
    if language == Language::English { grouped(count).replace('.', ",") } else { grouped(count) }
}

fn examples(shortfall: &Shortfall) -> String {
    let is_cut = usize::try_from(shortfall.count).is_ok_and(|count| count > shortfall.examples.len());
    shortfall.examples.join(", ") + if is_cut { ", \u{2026}" } else { "" }
}

/// Judges the counts, and adds their age if they are not current.
fn counted(evidence: &Evidence<'_>, judge: impl FnOnce(&Coverage) -> Finding) -> Finding {
    let language = evidence.language;
    let Some(coverage) = &evidence.newest.coverage else {
        let text = text!(
            language,
            "simpul sedang menghitung TPS dan akun; coba lagi dalam satu menit",
            "the node is counting stations and accounts; try again in a minute"
        );
        return (State::Unchecked, text);
    };
    match (judge(coverage), coverage.age_s) {
        (finding, 0) => finding,
        ((state, text), age_s) => {
            (state, text!(language, "{text} (dihitung {age_s} detik lalu)", "{text} (counted {age_s} s ago)"))
        }
    }
}

pub(super) fn contests(evidence: &Evidence<'_>) -> Finding {
    let (language, contests) = (evidence.language, evidence.newest.contests);
    if contests == 0 {
        let command = text!(
            language,
            "muat calon dan TPS dengan `rakit setup`",
            "load candidates and stations with `rakit setup`"
        );
        let remedy = evidence.remedy(LOAD_ON_PAGE, command);
        return (
            State::Failed,
            text!(language, "belum ada pemilihan; {remedy}", "there is no contest; {remedy}"),
        );
    }
    counted(evidence, |coverage| {
        if coverage.stations == 0 {
            let command = text!(language, "muat dengan `rakit setup`", "load them with `rakit setup`");
            let remedy = evidence.remedy(LOAD_ON_PAGE, command);
            let text = text!(
                language,
                "belum ada TPS di wilayah pemilihan; {remedy}",
                "no contest has a station; {remedy}"
            );
            return (State::Failed, text);
        }
        let (contests, stations) = (number(contests, language), number(coverage.stations, language));
        (
            State::Ok,
            text!(
                language,
                "{contests} pemilihan, {stations} TPS",
                "contests: {contests}, stations: {stations}"
            ),
        )
    })
}

pub(super) fn accounts(evidence: &Evidence<'_>) -> Finding {
    let language = evidence.language;
    counted(evidence, |Coverage { stations, without_account, .. }| {
        let (all, count) = (number(*stations, language), number(without_account.count, language));
        let examples = examples(without_account);
        let command = text!(
            language,
            "buat dengan `rakit setup` atau `rakit import accounts BERKAS --codes DIR`",
            "make them with `rakit setup` or `rakit import accounts FILE --codes DIR`"
        );
        let remedy = evidence.remedy("unduh kartunya di halaman Kartu", command);
        match (stations, without_account.count) {
            (0, _) => (State::Unchecked, text!(language, "muat TPS dahulu", "load the stations first")),
            (_, 0) => (
                State::Ok,
                text!(
                    language,
                    "setiap TPS ada dalam lingkup seorang petugas",
                    "each station is in an officer's scope"
                ),
            ),
            _ => (
                State::Failed,
                text!(
                    language,
                    "{count} dari {all} TPS belum punya akun petugas ({examples}); {remedy}",
                    "{count} of {all} stations have no officer's account ({examples}); {remedy}"
                ),
            ),
        }
    })
}

pub(super) fn sign_ins(evidence: &Evidence<'_>) -> Finding {
    let language = evidence.language;
    counted(evidence, |Coverage { officers, not_signed_in, without_password, locked_out, .. }| {
        let all = number(*officers, language);
        let mut warnings = Vec::new();
        if locked_out.count > 0 {
            let (count, examples) = (number(locked_out.count, language), examples(locked_out));
            let command = text!(
                language,
                "beri kode baru dengan `rakit accounts reset NAMA`",
                "give new codes with `rakit accounts reset NAME`"
            );
            let remedy = evidence.remedy("buka akunnya di halaman Akun, lalu tekan Beri kode baru", command);
            warnings.push(text!(
                language,
                "{count} akun tidak dapat masuk lagi karena kodenya sudah terpakai atau kedaluwarsa ({examples}); {remedy}",
                "accounts whose code is used or expired, and that cannot sign in again: {count} ({examples}); {remedy}"
            ));
        }
        if not_signed_in.count > 0 {
            let (count, examples) = (number(not_signed_in.count, language), examples(not_signed_in));
            warnings.push(text!(
                language,
                "{count} dari {all} petugas belum masuk ({examples}); minta mereka memindai kartunya di tempat yang ada sinyal",
                "{count} of {all} officers have not signed in ({examples}); ask them to scan their cards where they have a signal"
            ));
        }
        if without_password.count > 0 {
            let (count, examples) = (number(without_password.count, language), examples(without_password));
            warnings.push(text!(
                language,
                "{count} akun meja belum punya kata sandi ({examples}); minta pemiliknya memindai kartu dan memilih sandi",
                "back office accounts without a password: {count} ({examples}); ask their holders to scan their cards and choose one"
            ));
        }
        match (warnings.is_empty(), officers) {
            (false, _) => (State::Warning, warnings.join(". ")),
            (true, 0) => (
                State::Unchecked,
                text!(language, "buat akun petugas dahulu", "make the officers' accounts first"),
            ),
            (true, _) => (
                State::Ok,
                text!(language, "semua petugas sudah masuk ({all})", "all officers are signed in ({all})"),
            ),
        }
    })
}

pub(super) fn rehearsal(evidence: &Evidence<'_>) -> Finding {
    let language = evidence.language;
    if let Some(day) = &evidence.newest.rehearsal_until {
        let text = text!(
            language,
            "formulir adalah latihan sampai {day} pukul 00.00, lalu dihapus dengan sendirinya; pastikan hari itu benar",
            "forms are practice until 00:00 on {day}, and are then removed without a command; make sure that the day is right"
        );
        return (State::Ok, text);
    }
    evidence.of_kinds(State::Failed, &[Kind::Rehearsal]).unwrap_or_else(|| {
        if !evidence.newest.untried {
            return (
                State::Ok,
                text!(language, "tidak ada latihan yang berjalan", "no rehearsal is running"),
            );
        }
        let text = if evidence.is_for_clerk() {
            text!(
                language,
                "belum pernah ada latihan; latihan mulai sendiri kalau pemilihan dimuat sebelum hari pemungutan suara",
                "there has been no rehearsal; one begins when an election is loaded before its poll day"
            )
        } else {
            text!(
                language,
                "belum pernah ada latihan; mulai dengan `rakit rehearsal begin` sebelum formulir pertama",
                "there has been no rehearsal; run `rakit rehearsal begin` before the first form"
            )
        };
        (State::Warning, text)
    })
}
