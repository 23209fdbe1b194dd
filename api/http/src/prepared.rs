//! Finds the prepared response for a request.

use std::mem::MaybeUninit;

use super::conditions::is_plain;
use super::memfd::ReadyBody;

/// Maximum number of request headers on the fast path. hyper handles requests that have more.
const HEADERS_MAX: usize = 48;
/// Responses to pipelined requests are batched up to this size.
pub(super) const BATCH_BYTES_MAX: usize = 32 * 1024;
/// Bodies above this size are sent from their own buffer instead of being copied into the output buffer.
const COPIED_BYTES_MAX: usize = 4 * 1024;

/// The parts of a request that select a prepared response.
#[derive(Clone, Copy, Debug)]
pub struct ReadyRequest<'a> {
    pub head: bool,
    /// The path, without the query.
    pub path: &'a str,
    /// The query string, without the `?`.
    pub query: Option<&'a str>,
    /// All request headers. Responses depend only on `Accept-Encoding` and `If-None-Match`.
    pub headers: &'a [httparse::Header<'a>],
}

impl ReadyRequest<'_> {
    pub fn values(&self, name: &str) -> impl Iterator<Item = &[u8]> {
        self.headers
            .iter()
            .filter(move |header| header.name.eq_ignore_ascii_case(name))
            .map(|header| header.value)
    }
}

/// A source of prepared responses.
pub trait Ready: Send + Sync + 'static {
    /// Appends the response head, including its final empty line, to `head` and returns the body. Returns `None` and
    /// appends nothing if no response is prepared.
    fn answer(&self, request: &ReadyRequest<'_>, head: &mut Vec<u8>) -> Option<ReadyBody>;
}

/// The result of handling the first buffered request.
pub(super) enum ParseStep {
    /// The response was appended to the output buffer. The first field is the request's length. The second is the
    /// response body, if the body was too large to copy into the buffer.
    Answered(usize, Option<ReadyBody>),
    Partial,
    /// No prepared response fits the request, so hyper must handle it.
    Other,
}

/// Parses the first request in `read` and appends its prepared response, if any, to `out`.
pub(super) fn parse(read: &[u8], ready: &dyn Ready, out: &mut Vec<u8>) -> ParseStep {
    if read.is_empty() {
        return ParseStep::Partial;
    }
    let mut headers = [const { MaybeUninit::uninit() }; HEADERS_MAX];
    let mut request = httparse::Request::new(&mut []);
    let length = match request.parse_with_uninit_headers(read, &mut headers) {
        Ok(httparse::Status::Complete(length)) => length,
        Ok(httparse::Status::Partial) => return ParseStep::Partial,
        Err(_) => return ParseStep::Other,
    };
    let head = match request.method {
        Some("GET") => false,
        Some("HEAD") => true,
        Some(_) | None => return ParseStep::Other,
    };
    let hosts = request.headers.iter().filter(|header| header.name.eq_ignore_ascii_case("host")).count();
    if request.version != Some(1) || hosts != 1 || !request.headers.iter().all(is_plain) {
        return ParseStep::Other;
    }
    let Some(target) = request.path.filter(|target| target.starts_with('/')) else { return ParseStep::Other };
    let (path, query) = target.split_once('?').map_or((target, None), |(path, query)| (path, Some(query)));
    let ready_request = ReadyRequest { head, path, query, headers: request.headers };
    let Some(body) = ready.answer(&ready_request, out) else { return ParseStep::Other };
    if head || body.bytes().is_empty() {
        return ParseStep::Answered(length, None);
    }
    if body.bytes().len() > COPIED_BYTES_MAX {
        return ParseStep::Answered(length, Some(body));
    }
    out.extend_from_slice(body.bytes());
    ParseStep::Answered(length, None)
}
