//! Request header checks that apply to every route: `Host`, and `If-Match` on GET and HEAD requests.

use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode, Version, header};

/// Whether a `Host` has only the characters of a host and a port (RFC 3986, 3.2.2).
pub(super) fn is_host(value: &[u8]) -> bool {
    value.iter().all(|byte| byte.is_ascii_alphanumeric() || b".:-[]_~%!$&'()*+,;=".contains(byte))
}

/// RFC 9112, 3.2: HTTP/1.1 needs exactly one valid `Host`, and no version allows two.
pub(super) fn has_one_valid_host<B>(request: &Request<B>) -> bool {
    let mut hosts = request.headers().get_all(header::HOST).iter();
    match (hosts.next(), hosts.next()) {
        (None, _) => request.version() != Version::HTTP_11,
        (Some(host), second) => second.is_none() && is_host(host.as_bytes()),
    }
}

/// Whether the fast path may ignore a header. True if the header does not affect framing, keep-alive or the response
/// status.
pub(super) fn is_plain(header: &httparse::Header<'_>) -> bool {
    const OTHERS: [&str; 6] =
        ["content-length", "transfer-encoding", "expect", "upgrade", "trailer", "if-match"];
    if header.name.eq_ignore_ascii_case("connection") {
        return header.value.eq_ignore_ascii_case(b"keep-alive");
    }
    if header.name.eq_ignore_ascii_case("host") {
        return is_host(header.value);
    }
    !OTHERS.iter().any(|name| header.name.eq_ignore_ascii_case(name))
}

/// The `If-Match` headers of a GET or HEAD request. For other methods, the request handler interprets `If-Match`
/// itself.
pub(super) struct IfMatch(Vec<HeaderValue>);

impl IfMatch {
    pub(super) fn of(method: &Method, headers: &HeaderMap) -> Self {
        let reads = matches!(*method, Method::GET | Method::HEAD);
        Self(headers.get_all(header::IF_MATCH).iter().filter(|_| reads).cloned().collect())
    }

    /// Whether the response fails the precondition. Entity tags use strong comparison. Always false for an error
    /// response, which must be sent unchanged (RFC 9110, 13.1.1 and 13.2.1).
    pub(super) fn fails<B>(&self, response: &Response<B>) -> bool {
        let has_content = response.status().is_success() || response.status() == StatusCode::NOT_MODIFIED;
        if self.0.is_empty() || !has_content {
            return false;
        }
        let tag = response.headers().get(header::ETAG).map(HeaderValue::as_bytes);
        let tag = tag.filter(|tag| !tag.starts_with(b"W/"));
        let listed = self.0.iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b','));
        !listed.map(<[u8]>::trim_ascii).any(|one| one == b"*" || Some(one) == tag)
    }
}
