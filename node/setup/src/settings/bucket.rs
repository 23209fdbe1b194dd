//! The section `[bucket]`: how this node reaches the object store.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use tally::bucket_url::BucketUrl;

use crate::failure::Failure;
use crate::text;

/// Minimum value of `keep_unnamed_s`, in seconds. It must exceed the time between two steps of a write: checking that
/// an attachment exists, and committing the form that refers to it.
const KEEP_UNNAMED_S_MIN: u64 = 10;
const KEEP_UNNAMED_S_MAX: u64 = 366 * 24 * 60 * 60;

/// The object store for attachments. It is used only after `rakit attachments move`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Bucket {
    /// `s3://BUCKET/PREFIX`; empty for none.
    pub url: String,
    /// The store's address, without the bucket.
    pub endpoint: String,
    /// The region that requests are signed for.
    pub region: String,
    /// Whether the bucket is part of the host name instead of the path.
    pub virtual_hosted: bool,
    /// The CA that signed the store's certificate. Default: the system's trust roots.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// The file with the access key. If unset, the key comes from the environment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials_file: Option<PathBuf>,
    /// Whether a node without an access key asks the cloud's metadata service for one.
    pub instance_credentials: bool,
    /// The URL at which a CDN serves the objects under `url` to browsers; empty for none.
    pub cdn_url: String,
    /// An upload that no form references moves to the trash after this many seconds, and stays there equally long.
    pub keep_unnamed_s: u64,
}

impl Default for Bucket {
    fn default() -> Self {
        Self {
            url: String::new(),
            endpoint: String::new(),
            region: "us-east-1".to_owned(),
            virtual_hosted: false,
            ca: None,
            credentials_file: None,
            instance_credentials: false,
            cdn_url: String::new(),
            keep_unnamed_s: tally::attachment::ATTACHMENT_UNNAMED_MS / 1_000,
        }
    }
}

/// The scheme and host of an HTTP(S) URL; `None` if the URL has a user name, query or unusual character.
pub(super) fn origin(url: &str) -> Option<String> {
    let is_plain = url.bytes().all(|byte| byte.is_ascii_alphanumeric() || b":/._-[]".contains(&byte));
    let uri = url.parse::<http::Uri>().ok().filter(|_| is_plain && reqwest::Url::parse(url).is_ok())?;
    let scheme = uri.scheme_str().filter(|scheme| matches!(*scheme, "http" | "https"))?;
    Some(format!("{scheme}://{}", uri.authority()?))
}

impl Bucket {
    /// Scheme and host of the CDN, if there is one.
    pub fn cdn_origin(&self) -> Option<String> {
        origin(&self.cdn_url)
    }

    /// Validates the section. Errors omit the values, because a URL may contain a password.
    pub(super) fn check(&self, name: &str) -> Result<(), Failure> {
        let is_numeric = |host: &str| host.starts_with('[') || host.parse::<std::net::IpAddr>().is_ok();
        let host = self.endpoint.parse::<http::Uri>().ok().and_then(|uri| uri.host().map(is_numeric));
        let is_region = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
        let (key, example) = if *self == Self::default() {
            return Ok(());
        } else if BucketUrl::parse(&self.url).is_none() {
            ("url", "s3://pemilu/2029")
        } else if origin(&self.endpoint).is_none_or(|origin| origin != self.endpoint.trim_end_matches('/'))
            || (self.virtual_hosted && host == Some(true))
        {
            ("endpoint", "https://s3.example:8333")
        } else if self.region.is_empty() || !self.region.bytes().all(is_region) {
            ("region", "ap-southeast-3")
        } else if !self.cdn_url.is_empty() && self.cdn_origin().is_none() {
            ("cdn_url", "https://foto.example/2029")
        } else if !(KEEP_UNNAMED_S_MIN..=KEEP_UNNAMED_S_MAX).contains(&self.keep_unnamed_s) {
            return Err(Failure::usage(text!(
                "{name}: bucket.keep_unnamed_s harus {KEEP_UNNAMED_S_MIN} sampai {KEEP_UNNAMED_S_MAX}",
                "{name}: bucket.keep_unnamed_s must be {KEEP_UNNAMED_S_MIN} to {KEEP_UNNAMED_S_MAX}"
            )));
        } else {
            return Ok(());
        };
        Err(Failure::usage(text!(
            "{name}: bucket.{key} harus seperti {example}",
            "{name}: bucket.{key} must look like {example}"
        )))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_bucket_setting_is_refused_without_leaking_secrets() {
        let valid = Bucket {
            url: "s3://foto".into(),
            endpoint: "http://127.0.0.1:8333/".into(),
            ..Bucket::default()
        };
        assert_eq!(valid.check("f"), Ok(()));
        for (key, wrong) in [
            ("url", Bucket { url: String::new(), ..valid.clone() }),
            ("endpoint", Bucket { endpoint: String::new(), ..valid.clone() }),
            ("endpoint", Bucket { endpoint: "https://k:rahasia@s3.example".into(), ..valid.clone() }),
            ("endpoint", Bucket { endpoint: "https://s3.example/foto".into(), ..valid.clone() }),
            ("endpoint", Bucket { virtual_hosted: true, ..valid.clone() }),
            ("region", Bucket { region: "a\nb".into(), ..valid.clone() }),
            ("cdn_url", Bucket { cdn_url: "https://a.example; script-src *".into(), ..valid.clone() }),
            ("keep_unnamed_s", Bucket { keep_unnamed_s: 0, ..valid.clone() }),
        ] {
            let refusal = wrong.check("f").unwrap_err().to_string();
            assert!(
                refusal.starts_with(&format!("f: bucket.{key} ")) && !refusal.contains("rahasia"),
                "{refusal}"
            );
        }
    }
}
