//! Builds back office URLs.
//!
//! External input is percent-encoded before it becomes part of a URL.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::blocks::Block;
use super::visitor::Visitor;

/// Escapes everything except the unreserved characters of RFC 3986.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Percent-encodes a URL component.
pub(super) fn escaped(text: &str) -> String {
    utf8_percent_encode(text, ESCAPED).to_string()
}

pub(super) fn account(name: &str) -> String {
    format!("/meja/akun/{}", escaped(name))
}

/// `&name=value`, or nothing for an empty value.
pub(super) fn parameter(name: &str, value: &str) -> String {
    if value.is_empty() { String::new() } else { format!("&{name}={}", escaped(value)) }
}

/// The current page's URL with one parameter changed.
pub(super) fn with_parameter(visitor: &Visitor, name: &str, value: &str) -> String {
    let kept = visitor.query.iter().filter(|(key, _)| key != name && key != "pesan");
    let pairs = kept.map(|(key, value)| format!("{}={}", escaped(key), escaped(value)));
    let all: Vec<String> = pairs.chain([format!("{name}={}", escaped(value))]).collect();
    format!("{}?{}", visitor.here, all.join("&"))
}

/// The link to the next page of a list, if the API returned a cursor.
pub(super) fn next_page_link(visitor: &Visitor, cursor: Option<&str>) -> Option<Block> {
    Some(Block::link(with_parameter(visitor, "lanjut", cursor?), "Lanjutkan daftar"))
}
