//! Message pages: not found, no data yet, unavailable.
//!
//! The error pages need no state but the organiser, and work without it.

use std::sync::Arc;

use askama::Template;
use bytes::Bytes;
use tally::organiser::Organiser;

use super::branded::BrandedPage;
use super::frame::{Conditions, Frame};
use crate::page::{Kind, Page};

#[derive(Template)]
#[template(path = "notice.html")]
struct NoticePage<'a> {
    frame: Frame,
    heading: &'static str,
    text: &'static str,
    links: &'a [(String, String)],
}

/// Renders a message page. `links` holds the URL and label of each alternative page. If it is empty, the page links to
/// the results.
pub(super) fn with_links(heading: &'static str, text: &'static str, links: &[(String, String)]) -> Bytes {
    render(Arc::default(), heading, text, links)
}

fn render(
    organiser: Arc<Organiser>,
    heading: &'static str,
    text: &'static str,
    links: &[(String, String)],
) -> Bytes {
    let frame = Frame::new(format!("{heading} \u{2013} Rakit"), Conditions::quiet(0)).by(organiser);
    let page = NoticePage { frame, heading, text, links };
    // Rendering cannot fail: all template values are plain strings.
    page.render().map_or_else(|_| Bytes::from_static(heading.as_bytes()), Bytes::from)
}

fn notice(organiser: Arc<Organiser>, heading: &'static str, text: &'static str) -> Page {
    Page::plain(Kind::Notice, render(organiser, heading, text, &[]))
}

fn not_found(organiser: Arc<Organiser>) -> Bytes {
    let text = "Wilayah, TPS, atau pemilihan dengan kode itu tidak terdaftar. Periksa kembali alamatnya. Kalau alamatnya \
                benar, halaman itu mungkin tidak ada di salinan situs ini.";
    render(organiser, "Halaman tidak ditemukan", text, &[])
}

pub(crate) static NOT_FOUND: BrandedPage =
    BrandedPage::new(|organiser| Page::compressed(Kind::Notice, not_found(organiser)));

/// The 404 page for callers that have no state. It names no organiser.
pub fn static_not_found() -> Bytes {
    not_found(Arc::default())
}

/// No contest is open. `closed` has the links to the closed ones.
pub(super) fn nothing_open(organiser: Arc<Organiser>, closed: &[(String, String)]) -> Bytes {
    if closed.is_empty() {
        return render(
            organiser,
            "Belum ada pemilihan",
            "Data pemilihan belum dimuat. Muat ulang halaman ini nanti.",
            &[],
        );
    }
    render(
        organiser,
        "Pemilihan sebelumnya",
        "Semua pemilihan sudah ditutup. Hasilnya tetap dapat dibaca.",
        closed,
    )
}

pub(super) static PRIVATE_COUNT: BrandedPage = BrandedPage::new(|organiser| {
    let text = "Penyelenggara belum membuka hasilnya untuk umum. Simpan checkpoint dan daftar kuncinya: setelah hasil \
                dibuka, keduanya membuktikan bahwa angka yang sudah masuk tidak diubah diam-diam.";
    let links = [
        ("/log/checkpoint", "Checkpoint bertanda tangan"),
        ("/log/keys", "Daftar kunci"),
        ("/entri/", "Petugas: isi formulir"),
        ("/meja/", "Penyelenggara: masuk ke meja petugas"),
    ];
    let links = links.map(|(address, name)| (address.to_owned(), name.to_owned()));
    Page::plain(Kind::Notice, render(organiser, "Hitungan belum dibuka", text, &links))
});

/// The node cannot answer now.
pub(crate) static UNAVAILABLE: BrandedPage = BrandedPage::new(|organiser| {
    let text = "Server ini belum dapat menampilkan halaman itu. Muat ulang beberapa detik lagi.";
    notice(organiser, "Sedang penuh", text)
});

/// The trend is not ready, because the node is still reading the change feed.
pub(super) static TREND_EARLY: BrandedPage = BrandedPage::new(|organiser| {
    let text = "Server ini sedang membaca riwayat penghitungan. Halaman ini memuat ulang sendiri.";
    notice(organiser, "Tren sedang disusun", text)
});
