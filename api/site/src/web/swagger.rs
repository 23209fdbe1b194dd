//! The files of Swagger UI, which `/docs` loads when a reader opens the full reference.
//!
//! They are 1.7 MB, so a node unpacks and compresses them at the first request, not at its start.

use std::io::{Cursor, Read as _};

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use http::StatusCode;
use tokio::sync::OnceCell;
use utoipa_swagger_ui_vendored::SWAGGER_UI_VENDORED;

use crate::page::{Kind, Page};

struct File {
    name: &'static str,
    media_type: &'static str,
    page: OnceCell<Option<Page>>,
}

static FILES: [File; 2] = [
    File::new("swagger-ui-bundle.js", "text/javascript; charset=utf-8"),
    File::new("swagger-ui.css", "text/css; charset=utf-8"),
];

pub(super) fn routes<S: Clone + Send + Sync + 'static>() -> Router<S> {
    FILES.iter().fold(Router::new(), |router, file| {
        router.route(&format!("/aset/{}", file.name), get(move |request| file.respond(request)))
    })
}

impl File {
    const fn new(name: &'static str, media_type: &'static str) -> Self {
        Self { name, media_type, page: OnceCell::const_new() }
    }

    async fn respond(&'static self, request: Request) -> Response {
        let (head, _) = request.into_parts();
        // Unpack in a spawned task, which survives a client disconnect. Otherwise unpacking would restart after each
        // cancelled request.
        let unpack =
            move || async move { tokio::task::spawn_blocking(move || self.unpack()).await.ok().flatten() };
        let page = match self.page.get() {
            Some(page) => Some(page),
            None => tokio::spawn(self.page.get_or_init(unpack)).await.ok(),
        };
        match page.and_then(Option::as_ref) {
            Some(page) => page.respond(&head.method, &head.headers).map(Body::new),
            None => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        }
    }

    fn unpack(&self) -> Option<Page> {
        let mut archive = zip::ZipArchive::new(Cursor::new(SWAGGER_UI_VENDORED)).ok()?;
        let ending = format!("/dist/{}", self.name);
        let index = (0..archive.len()).find(|&index| {
            archive.by_index(index).is_ok_and(|file| file.name_raw().ends_with(ending.as_bytes()))
        })?;
        let mut bytes = Vec::new();
        archive.by_index(index).ok()?.read_to_end(&mut bytes).ok()?;
        let page = Page::compressed(Kind::AssetOfNow(self.media_type), bytes.into());
        page.compress();
        Some(page)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn swagger_ui_archive_contains_script_and_style_sheet() {
        for (file, word) in FILES.iter().zip(["SwaggerUIBundle", ".swagger-ui"]) {
            let page = file.unpack().expect(file.name);
            assert!(String::from_utf8_lossy(page.body()).contains(word), "{}", file.name);
        }
    }
}
