//! Whether the nodes are healthy, and whether the count outlasts their loss.

use std::collections::BTreeSet;

use texts::text;

use super::evidence::{Evidence, Finding, State};
use crate::conditions::address::{host_of, is_local_address};
use crate::conditions::sites::is_sound;
use crate::conditions::{Condition, Kind, Severity};
use crate::dto::cluster::{Follower, Member, Signals};
use crate::dto::roles::NodeRole;

/// A daily backup stays below this age, even if it starts an hour late.
const BACKUP_AGE_MS_MAX: u64 = 25 * 60 * 60 * 1_000;
const SITE_RISKS: &[Kind] = &[Kind::SiteHasMajority, Kind::SiteHasHalf, Kind::SiteUnknown, Kind::SiteNeeded];
/// Conditions that have a check of their own, like [`SITE_RISKS`].
const SHOWN_ELSEWHERE: &[Kind] = &[
    Kind::CertificateExpired,
    Kind::CertificateExpires,
    Kind::NoCertificate,
    Kind::RenewalFails,
    Kind::Scanner,
    Kind::NoScanner,
    Kind::Rehearsal,
    Kind::BackupBehind,
    Kind::BackupFailing,
    Kind::BackupPhotos,
];

pub(super) fn backup(evidence: &Evidence<'_>) -> Finding {
    let language = evidence.language;
    let failed = evidence.of_kinds(State::Failed, &[Kind::BackupFailing, Kind::BackupBehind]);
    if let Some(found) = failed.or_else(|| evidence.of_kinds(State::Warning, &[Kind::BackupPhotos])) {
        return found;
    }
    let signals = || evidence.answers.iter().filter_map(|answer| answer.cluster.signals.as_ref());
    let followers: Vec<Follower> = signals().flat_map(Signals::all_followers).collect();
    let is_reported = |name: &str| followers.iter().any(|one| one.name == name && one.reported);
    if let Some(Follower { name, .. }) = followers.iter().find(|one| !is_reported(&one.name)) {
        let text = text!(
            language,
            "cadangan berkelanjutan {name} belum melapor sejak simpul menyala",
            "the continuous backup {name} has not reported since the nodes started"
        );
        return (State::Warning, text);
    }
    let recent =
        || signals().filter(|one| one.backup_age_ms.is_some_and(|age_ms| age_ms <= BACKUP_AGE_MS_MAX));
    let mut devices: BTreeSet<_> =
        followers.iter().filter(|one| one.reported).map(|one| &one.device).collect();
    devices.extend(recent().map(|one| &one.backup_device));
    let has_copy = !devices.is_empty();
    devices.extend(signals().map(|one| &one.device));
    let has_all_answers = evidence.unasked(|member| member.role == NodeRole::Voter).is_none();
    if has_copy && has_all_answers && devices.len() == 1 && !devices.contains(&None) {
        let text = text!(
            language,
            "cadangan ada di diska yang sama dengan datanya, jadi ikut hilang; pasang diska lain di direktorinya, atau jalankan `rakit backup follow` di mesin lain",
            "the backup is on the same device as the data, and is lost with it; mount another disk at its directory, or run `rakit backup follow` on another machine"
        );
        return (State::Warning, text);
    }
    if !followers.is_empty() {
        return (
            State::Ok,
            text!(language, "cadangan berkelanjutan mutakhir", "the continuous backup is current"),
        );
    }
    if let Some(minutes) = recent().filter_map(|one| one.backup_age_ms).min().map(|age_ms| age_ms / 60_000) {
        let text = text!(
            language,
            "cadangan terakhir diambil {minutes} menit lalu",
            "the last one was taken {minutes} min ago"
        );
        return (State::Ok, text);
    }
    // Only the node that served a backup knows of it, and only until it restarts.
    evidence.unasked(|member| member.role != NodeRole::Edge).unwrap_or_else(|| {
        let text = text!(
            language,
            "tidak ada cadangan dalam sehari terakhir, atau sejak simpul menyala; jalankan `rakit backup DIR`, lalu salin ke mesin lain",
            "no backup within a day, or since the nodes started; run `rakit backup DIR`, and copy it to another machine"
        );
        (State::Warning, text)
    })
}

pub(super) fn survival(evidence: &Evidence<'_>) -> Finding {
    let (cluster, language) = (evidence.cluster(), evidence.language);
    let voters: Vec<&Member> = cluster.nodes.iter().filter(|member| member.role == NodeRole::Voter).collect();
    let has_fault = |id| evidence.conditions.iter().any(|one| one.node == Some(id) && one.stops());
    let sound = voters.iter().filter(|voter| is_sound(voter, cluster) && !has_fault(voter.id)).count();
    let (all, spare) = (voters.len(), sound.saturating_sub(voters.len() / 2 + 1));
    let machine =
        |voter: &Member| host_of(&voter.peer_address).filter(|_| !is_local_address(&voter.peer_address));
    let beside = |voter: &&Member| voters.iter().filter(|other| machine(other) == machine(voter)).count();
    let together = voters.iter().map(beside).max().unwrap_or(0);
    let risk = if all < 3 {
        text!(
            language,
            "hanya {all} simpul: bila satu mati, penghitungan berhenti, dan formulir sejak cadangan terakhir dapat hilang; tambah menjadi tiga dengan `rakit node invite` dan `rakit join`",
            "voting nodes: {all}. If one dies, the count stops, and forms since the last backup may be lost; grow to three with `rakit node invite` and `rakit join`"
        )
    } else if spare == 0 {
        text!(
            language,
            "hanya {sound} dari {all} anggota penuh yang sehat, jadi tidak boleh ada lagi yang gagal; pulihkan yang lain (`rakit health`)",
            "only {sound} of {all} voters are sound, so no more may fail; repair the others (`rakit health`)"
        )
    } else if together > spare {
        text!(
            language,
            "{together} dari {all} anggota penuh ada di satu mesin; beri setiap simpul mesinnya sendiri (`rakit node replace`)",
            "{together} of {all} voters are on one machine; give each node its own (`rakit node replace`)"
        )
    } else if let Some(node) = only_serving_node(evidence) {
        let url = evidence.newest.officers_url();
        text!(
            language,
            "di {url} hanya simpul {node} yang menjawab, jadi situs mati bersama mesinnya, kecuali ada penyeimbang beban atau alamat mengambang; beri nama itu alamat setiap mesin (docs/operating/public-name.md)",
            "only node {node} answered at {url}, so the site fails with its machine, unless a balancer or floating address takes over; give the name an address for each machine (docs/operating/public-name.md)"
        )
    } else {
        let text = text!(
            language,
            "penghitungan berlanjut bila {spare} dari {all} simpul gagal",
            "the count continues if {spare} of {all} nodes fail"
        );
        return evidence.of_kinds(State::Warning, SITE_RISKS).unwrap_or((State::Ok, text));
    };
    (State::Warning, risk)
}

/// The node that answered at all working addresses of the officers' name, if it was one and the same.
fn only_serving_node(evidence: &Evidence<'_>) -> Option<u64> {
    let mut nodes = evidence.addresses.iter().filter_map(|address| address.node);
    nodes.next().filter(|first| nodes.all(|node| node == *first))
}

pub(super) fn health(evidence: &Evidence<'_>) -> Finding {
    let is_left = |one: &Condition| {
        one.severity() != Severity::Notice
            && !SHOWN_ELSEWHERE.contains(&one.kind)
            && !SITE_RISKS.contains(&one.kind)
    };
    let is_harmed = evidence.conditions.iter().any(|one| is_left(one) && one.harms_cluster());
    let state = if is_harmed { State::Failed } else { State::Warning };
    let finding = evidence.texts(is_left).map(|text| (state, text)).or_else(|| evidence.unasked(|_| true));
    finding
        .unwrap_or_else(|| (State::Ok, text!(evidence.language, "tidak ada alarm lain", "no other alarms")))
}
