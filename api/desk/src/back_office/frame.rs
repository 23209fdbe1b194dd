//! The layout shared by all back office pages.
//!
//! Pages must not be cached or embedded in a frame. They load at most one script, which helps with typing and printing.
//! Forms submit only to this host.

use std::sync::Arc;

use api_contract::dto::organiser::logo_path;
use api_contract::error::{Code, Problem};
use api_site::web::DeskAssets;
use askama::Template;
use axum::response::{Html, IntoResponse as _, Response};
use http::{HeaderName, HeaderValue, header};
use tally::organiser::Organiser;

use super::blocks::{Block, FormMethod, Kind, Link, Section, Side};
use super::visitor::Visitor;

const POLICY: &str = "default-src 'none'; style-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

const HEADERS: [(HeaderName, &str); 7] = [
    (header::CONTENT_SECURITY_POLICY, POLICY),
    (header::CACHE_CONTROL, "no-store"),
    (header::REFERRER_POLICY, "same-origin"),
    (header::X_FRAME_OPTIONS, "DENY"),
    (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
    (HeaderName::from_static("permissions-policy"), "camera=(), microphone=(), geolocation=()"),
];

/// Adds the security and cache headers of every back office response.
pub fn with_security_headers(mut response: Response) -> Response {
    let headers = response.headers_mut();
    for (name, value) in HEADERS {
        headers.entry(name).or_insert(HeaderValue::from_static(value));
    }
    response
}

/// A one-line message at the top of a page.
#[derive(Clone, Debug)]
pub(super) struct Notice {
    pub(super) text: String,
    pub(super) is_error: bool,
}

#[derive(Clone, Debug)]
pub(super) struct AccountBadge {
    pub(super) username: String,
    pub(super) role: String,
    pub(super) scope: String,
}

/// The node that served a page's data, and the log index that the node had applied.
#[derive(Clone, Copy, Debug)]
pub(super) struct Origin {
    pub(super) node: u64,
    pub(super) index: u64,
}

#[derive(Clone, Debug)]
pub(super) struct Frame {
    pub(super) title: String,
    pub(super) assets: DeskAssets,
    pub(super) runs_script: bool,
    pub(super) is_demo: bool,
    /// `None` on a page that has read no state.
    pub(super) is_rehearsal: Option<bool>,
    pub(super) organiser: Arc<Organiser>,
    pub(super) account: Option<AccountBadge>,
    pub(super) links: Vec<Link>,
    pub(super) here: String,
    pub(super) csrf: String,
    /// Idempotency key of the sign-out form.
    pub(super) key: String,
    pub(super) notice: Option<Notice>,
    pub(super) origin: Option<Origin>,
}

/// The notices that the query parameter `pesan` can select. Other values are ignored, so a URL cannot inject text.
const MESSAGES: [(&str, &str); 21] = [
    ("disimpan", "Formulir disimpan. Angka sebelumnya tetap ada dalam riwayat."),
    ("ditahan", "Formulir ditahan dan tidak ikut dijumlahkan."),
    ("dilepas", "Penahanan dicabut; formulir ikut dijumlahkan."),
    ("disahkan", "Formulir disahkan."),
    ("disetujui", "Koreksi besar disetujui."),
    ("sesuai", "Bacaan kedua sama dengan formulir tadi. Terima kasih."),
    ("berbeda", "Bacaan ini berbeda dari formulir. Formulir ditandai dan menunggu pemeriksa lain."),
    ("menentukan", "Bacaan tadi sama dengan bacaan kedua, jadi angka itu yang sekarang dipakai."),
    ("terbaca", "Akun ini tidak dapat membaca formulir ini: sudah membacanya, atau bukan tugasnya."),
    ("laporan-dijawab", "Laporan dijawab; jawabannya tampil di halaman TPS."),
    ("keterangan-tampil", "Keterangan pelapor tampil di halaman TPS."),
    ("keterangan-ditarik", "Keterangan pelapor ditarik."),
    ("foto-ditarik", "Foto ditarik. Salinan di peramban dan proksi hilang dalam beberapa jam."),
    ("data-diubah", "Perubahan disimpan."),
    ("akun-diubah", "Akun diubah."),
    ("sesi-diakhiri", "Semua sesi akun itu diakhiri."),
    ("sandi-diganti", "Kata sandi diganti. Masuk dengan yang baru."),
    ("sandi-tertunda", "Anda sudah masuk, tetapi sandi baru belum tersimpan. Simpan di bawah ini sekarang."),
    ("totp-dipasang", "Kode autentikator dipasang."),
    ("totp-dicabut", "Kode autentikator dicabut."),
    ("dimulai", "Pekerjaan dimulai di simpul ini."),
];

impl Notice {
    pub(super) fn error(text: impl Into<String>) -> Self {
        Self { text: text.into(), is_error: true }
    }

    /// Looks up a message by its name in the URL.
    pub(super) fn named(name: &str) -> Option<Self> {
        let (_, text) = MESSAGES.iter().find(|(known, _)| *known == name)?;
        Some(Self { text: (*text).to_owned(), is_error: name == "sandi-tertunda" })
    }
}

impl Frame {
    pub(super) fn signed_out(title: &str, csrf: String) -> Self {
        Self {
            title: title.to_owned(),
            assets: DeskAssets::current(),
            runs_script: false,
            is_demo: false,
            is_rehearsal: None,
            organiser: Arc::default(),
            account: None,
            links: Vec::new(),
            here: String::new(),
            csrf,
            key: String::new(),
            notice: None,
            origin: None,
        }
    }

    pub(super) fn signed_in(title: &str, visitor: &Visitor) -> Self {
        let account = &visitor.account;
        Self {
            account: Some(AccountBadge {
                username: account.username.clone(),
                role: visitor.role_label(&account.role).to_owned(),
                scope: visitor.scope_name.clone(),
            }),
            is_demo: visitor.is_demo,
            is_rehearsal: visitor.is_rehearsal,
            organiser: Arc::clone(&visitor.organiser),
            links: links(visitor),
            here: visitor.here.clone(),
            key: uuid::Uuid::new_v4().hyphenated().to_string(),
            notice: Notice::named(visitor.query_value("pesan")),
            ..Self::signed_out(title, visitor.csrf.clone())
        }
    }

    pub(super) fn site_name(&self) -> &str {
        self.organiser.name().unwrap_or("Rakit")
    }

    /// The path of the organiser's logo.
    pub(super) fn logo(&self) -> Option<String> {
        self.organiser.logo.as_ref().map(logo_path)
    }

    pub(super) fn read_at(mut self, node: Option<u64>, index: Option<u64>) -> Self {
        self.origin = node.zip(index).map(|(node, index)| Origin { node, index });
        self
    }

    /// Renders a page whose heading is the frame's title.
    pub(super) fn page(self, sections: Vec<Section>) -> Response {
        let heading = self.title.clone();
        page(self, &heading, sections)
    }
}

/// The navigation links for an account. Links that the API would refuse are hidden, but only the API enforces
/// permissions.
fn links(visitor: &Visitor) -> Vec<Link> {
    const ADMINS: &[&str] = &["super_admin", "admin"];
    let all: [(&str, &str, &[&str]); 12] = [
        ("/meja/", "Ringkasan", &[]),
        ("/meja/formulir", "Formulir", &[]),
        ("/meja/sahkan", "Pengesahan", &["super_admin", "certifier"]),
        ("/meja/laporan", "Laporan warga", &["super_admin", "admin", "certifier", "reviewer", "auditor"]),
        ("/meja/rekap", "Rekap", &[]),
        ("/meja/akun", "Akun", &["super_admin", "admin", "auditor"]),
        ("/meja/sesi", "Sesi", &["super_admin", "admin", "auditor"]),
        ("/meja/sms", "SMS", &["super_admin", "admin", "auditor"]),
        ("/meja/catatan", "Log audit", &["super_admin", "auditor"]),
        ("/meja/transaksi", "Cek kiriman", &[]),
        ("/meja/perawatan", "Data", ADMINS),
        ("/meja/profil", "Sandi", &[]),
    ];
    let may = |address: &str, roles: &[&str]| {
        let refused = address == "/meja/catatan" && !visitor.reads_audit_log();
        !refused && visitor.may_open(address) && (roles.is_empty() || visitor.is(roles))
    };
    let visible = all.into_iter().filter(|(address, _, roles)| may(address, roles));
    visible.map(|(address, words, _)| Link::new(address, words)).collect()
}

#[derive(Template)]
#[template(path = "desk/page.html")]
struct SectionsPage {
    frame: Frame,
    heading: String,
    sections: Vec<Section>,
}

pub(super) fn page(frame: Frame, heading: &str, sections: Vec<Section>) -> Response {
    let page = SectionsPage { frame, heading: heading.to_owned(), sections };
    match page.render() {
        Ok(text) => Html(text).into_response(),
        Err(error) => {
            tracing::error!(%error, "cannot render a back office page");
            Problem::new(Code::Internal).into_response()
        }
    }
}

/// Like [`page`], but the page loads the script that helps with typing and printing.
pub(super) fn page_with_script(frame: Frame, heading: &str, sections: Vec<Section>) -> Response {
    let page = page(Frame { runs_script: true, ..frame }, heading, sections);
    ([(header::CONTENT_SECURITY_POLICY, format!("{POLICY}; script-src 'self'"))], page).into_response()
}
