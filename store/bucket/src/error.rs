//! Errors as one short line for an operator, and the kinds of fault that callers treat differently.

use std::error::Error;
use std::time::Duration;

use object_store::RetryError;
use object_store::client::{HttpError, HttpErrorKind};

/// Maximum length of an error's cause, in characters.
const CAUSE_CHARS_MAX: usize = 400;

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum BucketError {
    /// The store refused the request, or did not answer in time.
    #[error("{0}")]
    Unavailable(String),
    /// The store returned an object whose content differs from what was stored under this key.
    #[error("the object {0} is damaged")]
    Damaged(String),
}

/// Why a request failed.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Fault {
    /// Throttling, a server error, a timeout or a lost connection.
    Transient,
    /// No connection could be opened.
    Unreachable,
    /// The store accepts this upload only with a checksum header.
    ChecksumMissing,
    /// The object is in a storage class that cannot be read directly, such as Glacier.
    Archived,
    /// The access key or a retention rule does not allow the request.
    Forbidden,
    Other,
}

impl Fault {
    fn of_response(status: u16, body: &str) -> Self {
        let body = body.to_ascii_lowercase();
        let has = |words: &[&str]| words.iter().any(|word| body.contains(word));
        match status {
            408 | 429 | 500 | 502.. => Self::Transient,
            // S3 can report an error after it has sent the status 200, and it ends a stalled upload with 400.
            200 | 400
                if has(&[">slowdown<", ">internalerror<", ">serviceunavailable<", ">requesttimeout<"]) =>
            {
                Self::Transient
            }
            400 if has(&["md5", "checksum"]) => Self::ChecksumMissing,
            _ if has(&[">invalidobjectstate<"]) => Self::Archived,
            403 | 405 => Self::Forbidden,
            _ => Self::Other,
        }
    }

    fn of(error: &(dyn Error + 'static)) -> Self {
        let found = std::iter::successors(Some(error), |error| (*error).source()).find_map(|error| {
            if let Some(error) = error.downcast_ref::<RetryError>() {
                return Some(Self::of_response(error.status()?.as_u16(), error.body().unwrap_or_default()));
            }
            let kind = error.downcast_ref::<HttpError>()?.kind();
            // A connection attempt that times out has the kind `Timeout`.
            let source = error.source().and_then(|source| source.downcast_ref::<reqwest::Error>());
            Some(if kind == HttpErrorKind::Connect || source.is_some_and(reqwest::Error::is_connect) {
                Self::Unreachable
            } else if kind == HttpErrorKind::InvalidRequest {
                Self::Other
            } else {
                Self::Transient
            })
        });
        found.unwrap_or(Self::Other)
    }
}

pub(crate) struct RequestError {
    pub(crate) fault: Fault,
    pub(crate) cause: String,
}

impl RequestError {
    pub(crate) fn new(error: &object_store::Error, secrets: &[String]) -> Self {
        Self { fault: Fault::of(error), cause: cause(error, secrets) }
    }

    pub(crate) fn timeout(deadline: Duration) -> Self {
        Self { fault: Fault::Transient, cause: format!("no answer within {} s", deadline.as_secs()) }
    }
}

impl From<RequestError> for BucketError {
    fn from(error: RequestError) -> Self {
        Self::Unavailable(error.cause)
    }
}

/// Shortens an S3 error to its code and message. The rest of its body is dropped, as it can echo credentials.
pub(crate) fn cause(error: &(dyn Error + 'static), secrets: &[String]) -> String {
    let whole = error.to_string();
    let mut text =
        whole.split('<').next().unwrap_or_default().trim_start_matches("Generic S3 error: ").to_owned();
    for tag in ["Code", "Message"] {
        let inner = whole.split_once(&format!("<{tag}>")).and_then(|(_, rest)| rest.split('<').next());
        text.extend(inner.into_iter().flat_map(|inner| [" ", inner]));
    }
    let root = std::iter::successors(Some(error), |error| (*error).source()).last().map(ToString::to_string);
    text.extend(
        root.iter()
            .filter(|root| !whole.contains(*root) && !root.contains('<'))
            .flat_map(|root| [": ", root]),
    );
    for secret in secrets {
        text = text.replace(secret, "[secret]");
    }
    text.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(CAUSE_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_responses_that_may_pass_are_transient() {
        for (status, code, fault) in [
            (503, "SlowDown", Fault::Transient),
            (429, "", Fault::Transient),
            (200, "InternalError", Fault::Transient),
            (400, "RequestTimeout", Fault::Transient),
            (400, "MissingContentMD5", Fault::ChecksumMissing),
            (400, "InvalidArgument", Fault::Other),
            (403, "InvalidObjectState", Fault::Archived),
            (403, "AccessDenied", Fault::Forbidden),
            (501, "NotImplemented", Fault::Other),
        ] {
            let body = format!("<Error><Code>{code}</Code></Error>");
            assert_eq!(Fault::of_response(status, &body), fault, "{status} {code}");
        }
    }

    #[test]
    fn error_cause_keeps_s3_code_and_hides_credentials() {
        let body = "403 Forbidden: <?xml version=\"1.0\"?>\n<Error><Code>InvalidAccessKeyId</Code>\
            <Message>No key AKIA7</Message><CanonicalRequest>x-amz-security-token:T0KEN</CanonicalRequest></Error>";
        let cause = cause(&std::io::Error::other(body), &["AKIA7".to_owned()]);
        assert_eq!(cause, "403 Forbidden: InvalidAccessKeyId No key [secret]");
    }
}
