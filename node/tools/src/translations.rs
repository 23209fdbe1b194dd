//! Messages of a node, in the language of the command.
//!
//! The API answers people in Indonesian and operators in English, and older releases offer no choice of language. So
//! the command translates. A message that is not listed here is shown unchanged.

use api_contract::error::Code;
use node_setup::messages::{Language, language};

/// Indonesian and English. `{}` stands for a value; both have their values in the same order.
const TEMPLATES: &[(&str, &str)] = &[
    (
        "Undangan ini sudah dipakai; mintalah yang baru kepada operator.",
        "This invitation is used; ask the operator for a new one.",
    ),
    (
        "Undangan tidak dikenal simpul ini atau kedaluwarsa; mintalah yang baru kepada operator.",
        "The invitation is unknown to this node or has expired; ask the operator for a new one.",
    ),
    (
        "Terlalu banyak undangan yang terbuka; tunggu sampai ada yang selesai atau kedaluwarsa.",
        "Too many invitations are open; wait until one ends or expires.",
    ),
    (
        "Perlu peran {}; sertifikat ini berperan {}.",
        "This needs the role {}; the certificate has the role {}.",
    ),
    (
        "tidak ada pemimpin yang memastikan bahwa keadaan simpul ini mutakhir",
        "no leader confirms that this node's state is current",
    ),
    ("belum ada pemimpin; coba lagi", "there is no leader now; try again"),
    ("simpul ini bukan pemimpin lagi; coba lagi", "this node does not lead any more; try again"),
    (
        "perubahan tidak selesai pada waktunya; lihat status",
        "the change did not finish in time; check the status",
    ),
    (
        "pemimpin berganti; lihat status lalu coba lagi",
        "leadership changed meanwhile; check the status and try again",
    ),
    (
        "perubahan anggota lain lebih dahulu; ulangi setelah selesai",
        "another change of members came first; ask again when it is done",
    ),
    ("pemilik suara terakhir tidak dapat dikeluarkan", "the last voter cannot be removed"),
    ("nomor {} tidak pernah diberikan; lihat status", "number {} was never given out; check the status"),
    ("simpul {} bukan anggota; tambahkan dahulu", "node {} is not a member; add it first"),
    ("simpul {} belum menyusul; naikkan nanti", "node {} has not caught up yet; promote it later"),
    (
        "simpul {} belum mengambil {} lampiran; naikkan nanti",
        "node {} has not fetched {} attachments yet; promote it later",
    ),
    ("simpul {} tidak memberi suara; naikkan yang lain", "node {} does not vote; promote the other"),
    ("simpul {} tidak dapat diganti dirinya sendiri", "node {} cannot be replaced by itself"),
    (
        "tanpa simpul {} hanya tersisa {} pemilik suara dan tidak satu pun boleh gagal: naikkan simpul lain dahulu, atau ganti simpul ini; paksa hanya bila harus",
        "without node {} only {} voters are left and none may fail: let another node vote first, or replace this one; force it only when you must",
    ),
    (
        "mayoritas baru tidak hidup: dari simpul {} hanya {} yang menjawab, perlu {} lagi; pulihkan dahulu",
        "the new voters have no live majority: of nodes {} only {} answer, {} more must; bring them back first",
    ),
    (
        "{} lampiran akan ada di kurang dari mayoritas; tunggu sampai simpul lain mengambilnya",
        "{} attachments would be on less than a majority; wait until the others have fetched them",
    ),
    (
        "simpul {} hanya mengenal tingkat sampai {}; perbarui dahulu",
        "node {} supports levels up to {}; upgrade it first",
    ),
    (
        "{} tidak menjawab, jadi rilisnya tidak diketahui; nyalakan atau keluarkan dahulu",
        "no answer from {}: its release is unknown; start or remove it first",
    ),
    (
        "tidak ada pemilik suara lain yang hidup, lengkap lognya, dan boleh memimpin",
        "no other voter is online, caught up and allowed to lead",
    ),
    ("simpul {} bukan pemilik suara", "node {} is not a voter"),
    ("simpul {} tidak menjawab", "node {} does not answer"),
    ("simpul {} tertinggal {} entri", "node {} is {} entries behind"),
    ("nama klaster ini \"{}\"", "the name of this cluster is \"{}\""),
    ("pemimpin: belum terdengar sejak simpul menyala", "leader: no leader was heard since the start"),
    (
        "pemimpin: terakhir terdengar {} ms yang lalu",
        "leader: a leader with a majority was last heard {} ms ago",
    ),
    (
        "pemulihan: simpul ini belum menyusul keadaannya sebelum berhenti",
        "recovered: this node has not caught up with what it may have answered before its last stop",
    ),
    (
        "pendirian: simpul ini belum melihat pendirian klaster, yang memerlukan simpul pertama dan mayoritas",
        "founded: this node has not seen the cluster's founding yet, which needs the first node and a majority",
    ),
    (
        "pendirian: simpul ini belum melihat pendirian klaster, yang memerlukan simpul 1 dan mayoritas",
        "founded: this node has not seen the cluster's founding yet, which needs node 1 and a majority",
    ),
    (
        "anggota: simpul ini sudah dikeluarkan, atau belum menyusul saat ia bergabung",
        "member: this node was removed, or has not caught up with its joining",
    ),
    ("anggota: simpul ini belum punya keadaan", "member: this node has no state yet"),
    (
        "anggota: simpul ini sedang menerima keadaan pertamanya, sudah {} bita",
        "member: this node is receiving its first state, {} bytes so far",
    ),
    ("halaman: halaman utama belum dibuat", "pages: the top pages are not rendered yet"),
    ("berhenti: simpul ini akan berhenti", "stopping: this node is about to stop"),
    (
        "dikosongkan: operator sedang mengosongkan simpul ini; batalkan dengan `rakit node resume`",
        "draining: an operator is draining this node; `rakit node resume` takes that back",
    ),
    ("cakram: tersisa {} bita; kosongkan tempat", "disk: {} bytes are free; make room"),
    ("koneksi ditolak (galat {})", "Connection refused (os error {})"),
    ("koneksi diputus (galat {})", "Connection reset by peer (os error {})"),
    ("host tidak terjangkau (galat {})", "No route to host (os error {})"),
    ("tidak ada jawaban pada waktunya", "no answer in time"),
];

/// Matches the start of a message against a template. Returns the values and the remaining text.
fn values<'m>(template: &str, message: &'m str) -> Option<(Vec<&'m str>, &'m str)> {
    let mut parts = template.split("{}");
    let (mut rest, mut values) = (message.strip_prefix(parts.next()?)?, Vec::new());
    for part in parts {
        let (value, after) = rest.split_once(part).filter(|(value, _)| !value.contains(';'))?;
        values.push(value);
        rest = after;
    }
    Some((values, rest))
}

/// Translates messages that are joined by `; `. One message may hold that separator too.
fn list_into(mut rest: &str, wanted: Language) -> String {
    let mut translated = Vec::new();
    while !rest.is_empty() {
        let known = TEMPLATES.iter().find_map(|(indonesian, english)| {
            let (from, to) =
                if wanted == Language::English { (indonesian, english) } else { (english, indonesian) };
            let (values, after) =
                values(from, rest).filter(|(_, after)| after.is_empty() || after.starts_with("; "))?;
            let filled = to.split("{}").zip(values.into_iter().chain([""])).flat_map(<[&str; 2]>::from);
            Some((filled.collect::<String>(), after.trim_start_matches("; ")))
        });
        let (message, after) = known.unwrap_or_else(|| {
            let (message, after) = rest.split_once("; ").unwrap_or((rest, ""));
            (message.to_owned(), after)
        });
        translated.push(message);
        rest = after;
    }
    translated.join("; ")
}

/// A message of a node, or several with `; ` between them.
pub(crate) fn list(messages: &str) -> String {
    list_into(messages, language())
}

/// The detail of a problem. Its usual advice is for officers, so operators get their own.
pub(crate) fn detail(code: &str, detail: &str) -> String {
    let Some(code) = Code::parse(code).filter(|code| code.advice() == detail) else { return list(detail) };
    if code == Code::DiskFull {
        return disks_full();
    }
    let english = [
        (Code::BadRequest, "The request is not valid."),
        (Code::Unauthenticated, "Sign in first."),
        (Code::Forbidden, "This account may not do that; use one with the right role and region."),
        (Code::NotFound, "Check the name or code, and that the node's release has this call."),
        (Code::InvalidState, "The state does not allow it; check it and ask again."),
        (Code::TooLarge, "Split the request into smaller ones."),
        (Code::TooManyRequests, "Too many requests; wait a few minutes."),
        (Code::Overloaded, "The node is busy; run it again."),
        (Code::NoLeader, "There is no leader; `rakit health` shows which nodes to start."),
        (Code::Stale, "The node is behind; run it again, or ask another one."),
        (Code::Internal, "The node failed; see its log, and ask another one."),
    ];
    let english = english.into_iter().find(|(known, _)| *known == code && language() == Language::English);
    english.map_or(detail, |(_, advice)| advice).to_owned()
}

/// What to do when writes are refused for lack of disk space.
pub(crate) fn disks_full() -> String {
    node_setup::text!(
        "cakram mayoritas simpul hampir penuh; lihat mana dengan `rakit status`, kosongkan tempat (docs/operating/full-disk.md), lalu jalankan lagi",
        "the disks of a majority are nearly full; see which with `rakit status`, free some space (docs/operating/full-disk.md), then run it again"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_template_translates_both_ways() {
        for (indonesian, english) in TEMPLATES {
            let [indonesian, english] = [indonesian, english].map(|template| template.replace("{}", "7"));
            assert_eq!(list_into(&english, Language::Indonesian), indonesian);
            assert_eq!(list_into(&indonesian, Language::English), english);
        }
    }

    #[test]
    fn unknown_messages_in_a_list_stay() {
        let list = "disk: 5 bytes are free; make room; other: x; stopping: this node is about to stop";
        let expected =
            "cakram: tersisa 5 bita; kosongkan tempat; other: x; berhenti: simpul ini akan berhenti";
        assert_eq!(list_into(list, Language::Indonesian), expected);
    }
}
