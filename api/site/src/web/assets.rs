//! Static assets, embedded in the binary so that no page depends on another host.
//!
//! An asset's URL contains a content hash, so it can be cached permanently. A request with any other hash, for example
//! from another release during an upgrade, gets the current file with a short cache lifetime.

use std::sync::LazyLock;

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;

use super::minify::{minified, minified_style, without_comment_lines};
use crate::page::{Kind, Page};

#[derive(Clone, Debug)]
pub(super) struct Asset {
    /// Its path without the version.
    pub(super) path: &'static str,
    /// The asset's versioned URL, which pages link to.
    pub(super) address: String,
    pub(super) media_type: &'static str,
    pub(super) bytes: Bytes,
}

impl Asset {
    fn new(path: &'static str, media_type: &'static str, bytes: impl AsRef<[u8]> + Send + 'static) -> Self {
        let digest = hex(&Sha256::digest(bytes.as_ref()));
        let version = digest.get(..12).unwrap_or_default();
        Self { path, address: format!("{path}?v={version}"), media_type, bytes: Bytes::from_owner(bytes) }
    }

    fn style(path: &'static str, bytes: impl AsRef<[u8]> + Send + 'static) -> Self {
        Self::new(path, "text/css; charset=utf-8", bytes)
    }

    fn script(path: &'static str, bytes: impl AsRef<[u8]> + Send + 'static) -> Self {
        Self::new(path, "text/javascript; charset=utf-8", bytes)
    }
}

/// A style sheet without its comments and spaces, for the files that every reader downloads.
fn compact(style: &str) -> String {
    minified_style(&without_comment_lines(style))
}

/// An asset with its prepared responses.
pub(crate) struct PublicFile {
    /// The asset's URL path, without the version.
    pub(crate) path: &'static str,
    /// The query string that identifies this version.
    query: &'static str,
    versioned: Page,
    unversioned: Page,
}

impl PublicFile {
    fn new(asset: &'static Asset) -> Self {
        let query = asset.address.split_once('?').map_or("", |(_, query)| query);
        // The best compression delays a node's start, so only the files that nearly every reader loads get it.
        let is_common = [&STYLE, &SCRIPT, &DETAIL_STYLE].iter().any(|common| common.path == asset.path);
        let prepare = if is_common { Page::smallest } else { Page::compressed };
        let versioned = prepare(Kind::Asset(asset.media_type), asset.bytes.clone());
        versioned.compress();
        let unversioned = versioned.as_kind(Kind::AssetOfNow(asset.media_type));
        Self { path: asset.path, query, versioned, unversioned }
    }

    /// The response is cached as immutable if `query` names the asset's current version, and only briefly otherwise.
    pub(crate) fn page(&self, query: Option<&str>) -> &Page {
        if query == Some(self.query) { &self.versioned } else { &self.unversioned }
    }
}

/// The prepared responses of all assets.
pub(crate) static PUBLIC_FILES: LazyLock<[PublicFile; 12]> = LazyLock::new(|| all().map(PublicFile::new));

pub(super) static STYLE: LazyLock<Asset> =
    LazyLock::new(|| Asset::style("/aset/rakit.css", compact(include_str!("../../assets/rakit.css"))));

/// The additional style sheet of the back office.
pub(super) static DESK_STYLE: LazyLock<Asset> =
    LazyLock::new(|| Asset::style("/aset/meja.css", include_bytes!("../../assets/meja.css")));

/// The script that refreshes results without a page reload. Pages work without it.
pub(super) static SCRIPT: LazyLock<Asset> =
    LazyLock::new(|| Asset::script("/aset/rakit.js", minified(include_str!("../../assets/rakit.js"))));

/// The style sheet for photos and charts. The home page does not load it.
pub(super) static DETAIL_STYLE: LazyLock<Asset> =
    LazyLock::new(|| Asset::style("/aset/rinci.css", compact(include_str!("../../assets/rinci.css"))));

/// The back office's script. It checks the sums when a reviewer enters a second reading of a form.
pub(super) static DESK_SCRIPT: LazyLock<Asset> =
    LazyLock::new(|| Asset::script("/aset/meja.js", include_bytes!("../../assets/meja.js")));

/// The script that compares a receipt with a station's form.
pub(super) static RECEIPT_SCRIPT: LazyLock<Asset> =
    LazyLock::new(|| Asset::script("/aset/bukti.js", include_bytes!("../../assets/bukti.js")));

/// The script that verifies a page's proofs and shows the result.
pub(super) static PROOF_SCRIPT: LazyLock<Asset> =
    LazyLock::new(|| Asset::script("/aset/periksa.js", include_bytes!("../../assets/periksa.js")));

/// The script that verifies transparency log proofs. The entry app uses the same file.
pub(super) static VERIFIER: LazyLock<Asset> =
    LazyLock::new(|| Asset::script("/aset/verifier.js", include_bytes!("entry/verifier.js")));

pub(super) static CONSOLE_STYLE: LazyLock<Asset> =
    LazyLock::new(|| Asset::style("/aset/konsol.css", include_bytes!("../../assets/konsol.css")));

/// The script that refreshes the console.
pub(super) static CONSOLE_SCRIPT: LazyLock<Asset> =
    LazyLock::new(|| Asset::script("/aset/konsol.js", include_bytes!("../../assets/konsol.js")));

/// The script that shows the OpenAPI document with Swagger UI.
pub(super) static REFERENCE_SCRIPT: LazyLock<Asset> =
    LazyLock::new(|| Asset::script("/aset/referensi.js", include_bytes!("../../assets/referensi.js")));

pub(super) static ICON: LazyLock<Asset> = LazyLock::new(|| {
    Asset::new("/aset/rakit.svg", "image/svg+xml", include_bytes!("../../assets/rakit.svg"))
});

pub(super) fn all() -> [&'static Asset; 12] {
    [
        &STYLE,
        &DESK_STYLE,
        &DETAIL_STYLE,
        &SCRIPT,
        &DESK_SCRIPT,
        &RECEIPT_SCRIPT,
        &PROOF_SCRIPT,
        &VERIFIER,
        &CONSOLE_STYLE,
        &CONSOLE_SCRIPT,
        &REFERENCE_SCRIPT,
        &ICON,
    ]
}

#[cfg(test)]
mod tests {
    use axum::body::HttpBody as _;
    use http::header::ACCEPT_ENCODING;
    use http::{HeaderMap, HeaderValue, Method};

    use super::*;

    #[test]
    fn style_and_script_of_the_first_view_fit_their_budget() {
        const BYTES_MAX: u64 = 6_200;
        let brotli = HeaderMap::from_iter([(ACCEPT_ENCODING, HeaderValue::from_static("br"))]);
        let files = PUBLIC_FILES.iter().filter(|file| [STYLE.path, SCRIPT.path].contains(&file.path));
        let size =
            |file: &PublicFile| file.page(None).respond(&Method::GET, &brotli).body().size_hint().lower();
        let bytes: u64 = files.map(size).sum();
        assert!(bytes <= BYTES_MAX, "{bytes} bytes");
    }

    #[test]
    fn asset_is_immutable_only_if_the_url_has_the_content_hash() {
        for file in PUBLIC_FILES.iter() {
            let kept = |query: Option<&str>| {
                let answer = file.page(query).respond(&Method::GET, &HeaderMap::new());
                answer.headers()["cache-control"].to_str().unwrap().contains("immutable")
            };
            let kept = [Some(file.query), None, Some("v=000000000000")].map(kept);
            assert_eq!(kept, [true, false, false], "{}", file.path);
        }
    }
}
