//! The API overview page: one line for each endpoint. A script shows the whole OpenAPI document when the visitor asks
//! for it.
//!
//! The page is generated from the same table as the OpenAPI document, and loads nothing from other hosts.

use std::sync::LazyLock;

use api_contract::openapi::{self, Line};
use askama::Template;
use bytes::Bytes;

use super::assets;
use super::frame::{Conditions, Frame};

#[derive(Template)]
#[template(path = "docs.html")]
struct DocsPage {
    frame: Frame,
    script: &'static str,
    groups: [Group; 3],
}

struct Group {
    name: &'static str,
    note: &'static str,
    lines: Vec<Line>,
}

pub(super) static PAGE: LazyLock<Bytes> = LazyLock::new(|| {
    let [open, guarded, operators] = openapi::lines();
    let group = |name, note, lines| Group { name, note, lines };
    let mut frame = Frame::new("API \u{2013} Rakit".to_owned(), Conditions::quiet(0));
    frame.data_address = Some("/openapi.json".to_owned());
    let page = DocsPage {
        frame,
        script: &assets::REFERENCE_SCRIPT.address,
        groups: [
            group(
                "Untuk semua orang",
                "Tanpa akun, di alamat ini. Boleh dipanggil dari situs mana pun (CORS).",
                open,
            ),
            group("Untuk akun", "Di alamat petugas, dengan token dari POST /api/v1/session.", guarded),
            group("Untuk operator", "Di alamat operasi, yang tidak terbuka untuk umum.", operators),
        ],
    };
    // Rendering cannot fail: all template values are plain strings.
    page.render().map_or_else(|_| Bytes::from_static(b"/openapi.json"), Bytes::from)
});
