//! The `http` listener: answers ACME challenges, and redirects every other request to the public name.
//!
//! Invariant: a redirect leads to `tls.common_url`, whatever host the request names.

use std::sync::Arc;

use bytes::Bytes;
use http::header::{CONNECTION, CONTENT_TYPE, LOCATION, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderValue, Response, StatusCode, Uri};
use http_body_util::Full;

use crate::acme::Replica;

const CHALLENGES: &str = "/.well-known/acme-challenge/";

#[derive(Clone)]
pub(super) struct Redirect {
    /// The public name's URL, without a trailing slash.
    pub(super) origin: Arc<str>,
    pub(super) acme: Option<Arc<Replica>>,
}

impl Redirect {
    pub(super) fn answer(&self, uri: &Uri) -> Response<Full<Bytes>> {
        let mut response = Response::<Full<Bytes>>::default();
        if let Some(token) = uri.path().strip_prefix(CHALLENGES) {
            match self.acme.as_ref().and_then(|acme| acme.key_authorization(token)) {
                Some(text) => *response.body_mut() = text.into(),
                None => *response.status_mut() = StatusCode::NOT_FOUND,
            }
        } else {
            let target = uri.path_and_query().map(http::uri::PathAndQuery::as_str);
            let target = target.filter(|target| target.starts_with('/')).unwrap_or("/");
            let location = HeaderValue::try_from(format!("{}{target}", self.origin));
            response.headers_mut().extend(location.map(|location| (LOCATION, location)));
            *response.status_mut() = StatusCode::PERMANENT_REDIRECT;
        }
        for (name, value) in
            [(CONTENT_TYPE, "text/plain"), (X_CONTENT_TYPE_OPTIONS, "nosniff"), (CONNECTION, "close")]
        {
            response.headers_mut().insert(name, HeaderValue::from_static(value));
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirect_keeps_path_and_query_and_never_leaves_the_name() {
        let redirect = Redirect { origin: "https://hasil.example".into(), acme: None };
        for (target, expected) in [
            ("/cari?q=a%20b", "https://hasil.example/cari?q=a%20b"),
            ("//other.example/", "https://hasil.example//other.example/"),
            ("http://other.example/a", "https://hasil.example/a"),
            ("*", "https://hasil.example/"),
        ] {
            assert_eq!(redirect.answer(&Uri::from_static(target)).headers()[LOCATION], expected);
        }
        let challenge = Uri::from_static("/.well-known/acme-challenge/abc");
        assert_eq!(redirect.answer(&challenge).status(), StatusCode::NOT_FOUND);
    }
}
