//! Errors as one short line for an operator.

use std::error::Error;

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
    fn error_cause_keeps_s3_code_and_hides_credentials() {
        let body = "403 Forbidden: <?xml version=\"1.0\"?>\n<Error><Code>InvalidAccessKeyId</Code>\
            <Message>No key AKIA7</Message><CanonicalRequest>x-amz-security-token:T0KEN</CanonicalRequest></Error>";
        let cause = cause(&std::io::Error::other(body), &["AKIA7".to_owned()]);
        assert_eq!(cause, "403 Forbidden: InvalidAccessKeyId No key [secret]");
    }
}
