//! Addresses of the form `s3://BUCKET/PREFIX`.

use alloc::borrow::ToOwned as _;
use alloc::format;
use alloc::string::String;
use core::fmt;

use crate::storage::BUCKET_URL_BYTES_MAX;

/// A bucket, and the prefix of all keys that Rakit uses in it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BucketUrl {
    name: String,
    prefix: String,
}

impl BucketUrl {
    /// Parses a bucket address. Rejects any character that an object store might escape or normalise.
    pub fn parse(text: &str) -> Option<Self> {
        let (scheme, rest) = text.trim().split_once("://")?;
        let mut parts = rest.trim_end_matches('/').split('/');
        let name = parts.next()?.to_owned();
        let is_name = (3..=63).contains(&name.len())
            && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-'))
            && !name.starts_with(['.', '-']);
        let is_folder = |part: &str| {
            !matches!(part, "" | "." | "..")
                && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
        };
        let is_valid = scheme.eq_ignore_ascii_case("s3")
            && is_name
            && parts.clone().all(is_folder)
            && text.len() <= BUCKET_URL_BYTES_MAX;
        is_valid.then(|| Self { name, prefix: parts.flat_map(|part| [part, "/"]).collect() })
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// The key prefix. It is either empty or ends with a slash.
    pub fn prefix(&self) -> &str {
        &self.prefix
    }
}

impl fmt::Display for BucketUrl {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(format!("s3://{}/{}", self.name, self.prefix).trim_end_matches('/'))
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString as _;

    use super::*;

    #[test]
    fn equivalent_addresses_normalise_to_one_url() {
        for (text, url) in [
            ("s3://foto", "s3://foto"),
            (" S3://foto/ ", "s3://foto"),
            ("s3://foto/a/B_1/", "s3://foto/a/B_1"),
        ] {
            assert_eq!(BucketUrl::parse(text).unwrap().to_string(), url);
        }
    }

    #[test]
    fn malformed_or_unsafe_bucket_urls_are_refused() {
        for text in [
            "",
            "foto",
            "https://foto",
            "s3://",
            "s3://Foto",
            "s3://k:s@foto",
            "s3://foto/../a",
            "s3://foto//a",
            "s3://foto/a b",
        ] {
            assert_eq!(BucketUrl::parse(text), None, "{text}");
        }
    }
}
