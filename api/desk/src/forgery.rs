//! Protects HTML forms against cross-site request forgery (CSRF).
//!
//! A submitted form is accepted only if it includes its page's CSRF token and the browser does not report a cross-site
//! origin.

use axum::response::Response;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::{COOKIE, HOST, ORIGIN, SET_COOKIE};
use http::{HeaderMap, HeaderValue, Uri};
use sha2::{Digest as _, Sha256};
use subtle::ConstantTimeEq as _;

const COOKIE_ATTRIBUTES: &str = "Path=/; Secure; HttpOnly; SameSite=Strict";

pub fn cookie<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    let lines = headers.get_all(COOKIE).iter().filter_map(|line| line.to_str().ok());
    let mut pairs = lines.flat_map(|line| line.split(';')).filter_map(|pair| pair.trim().split_once('='));
    pairs.find(|(key, _)| *key == name).map(|(_, value)| value)
}

/// Derives a form's CSRF token from the secret in the cookie.
pub fn proof_of(token: &str) -> String {
    let mut hash = Sha256::new();
    hash.update(b"rakit desk form\0");
    hash.update(token.as_bytes());
    URL_SAFE_NO_PAD.encode(hash.finalize())
}

/// Compares two strings in constant time.
pub fn same(one: &str, other: &str) -> bool {
    bool::from(one.as_bytes().ct_eq(other.as_bytes()))
}

/// Whether `Sec-Fetch-Site` or `Origin` marks the request as cross-origin.
pub fn foreign(headers: &HeaderMap, uri: &Uri) -> bool {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    if let Some(site) = text("sec-fetch-site") {
        return !matches!(site, "same-origin" | "none");
    }
    let Some(origin) = text(ORIGIN.as_str()) else { return false };
    // HTTP/2 carries the host in the URI.
    let host =
        text(HOST.as_str()).or_else(|| uri.authority().map(http::uri::Authority::as_str)).unwrap_or_default();
    origin.split_once("://").is_none_or(|(_, from)| !from.eq_ignore_ascii_case(host))
}

/// Sets a secure, same-site cookie. An empty value deletes it.
pub fn set_cookie(response: &mut Response, name: &str, value: &str) {
    let ends = if value.is_empty() { "; Max-Age=0" } else { "" };
    let line = HeaderValue::from_str(&format!("{name}={value}; {COOKIE_ATTRIBUTES}{ends}"));
    if let Ok(line) = line {
        response.headers_mut().append(SET_COOKIE, line);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &'static str)]) -> HeaderMap {
        pairs
            .iter()
            .map(|(name, value)| (http::HeaderName::from_static(name), HeaderValue::from_static(value)))
            .collect()
    }

    #[test]
    fn cross_site_request_is_detected_from_browser_headers() {
        let is_foreign = |pairs: &[(&'static str, &'static str)], uri: &'static str| {
            foreign(&headers(pairs), &Uri::from_static(uri))
        };
        assert!(is_foreign(&[("sec-fetch-site", "cross-site")], "/"));
        assert!(is_foreign(&[("sec-fetch-site", "same-site")], "/"));
        assert!(!is_foreign(&[("sec-fetch-site", "same-origin"), ("origin", "https://x")], "/"));
        assert!(!is_foreign(&[("origin", "https://a:1"), ("host", "a:1")], "/"));
        assert!(!is_foreign(&[("origin", "https://a:1")], "https://a:1/"));
        assert!(is_foreign(&[("origin", "https://b"), ("host", "a")], "/"));
        assert!(is_foreign(&[("origin", "null"), ("host", "a")], "/"));
        assert!(!is_foreign(&[("host", "a")], "/"));
    }

    #[test]
    fn cookie_lookup_matches_the_exact_name() {
        let all = headers(&[("cookie", "a=1; __Host-rakit-masuk=2; __Host-rakit=3")]);
        assert_eq!(
            (cookie(&all, "__Host-rakit"), cookie(&all, "__Host-rakit-masuk")),
            (Some("3"), Some("2"))
        );
        assert_eq!(cookie(&headers(&[]), "__Host-rakit"), None);
    }

    #[test]
    fn csrf_token_differs_between_sessions() {
        assert_ne!(proof_of("a"), proof_of("b"));
        assert!(same(&proof_of("a"), &proof_of("a")));
    }
}
