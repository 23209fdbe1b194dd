//! Access keys, from the AWS environment variables or from a file that sets the same variables.

/// How requests are signed. It has no `Debug`, so that it cannot be logged.
#[derive(Clone, Eq, PartialEq)]
pub enum Credentials {
    Key {
        /// The access key id, which is not secret.
        id: String,
        secret: String,
        token: Option<String>,
    },
    /// The cloud role of this machine. Its credentials come from the instance metadata service.
    Instance,
}

impl Credentials {
    /// Reads the standard AWS variables. Returns `None` unless both the access key id and the secret key are set.
    pub fn from_variables(variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let value =
            |name| variable(name).map(|value| value.trim().to_owned()).filter(|value| !value.is_empty());
        let id = value("AWS_ACCESS_KEY_ID")?;
        let secret = value("AWS_SECRET_ACCESS_KEY")?;
        Some(Self::Key { id, secret, token: value("AWS_SESSION_TOKEN") })
    }

    /// Parses an AWS credentials file or an environment file. `None` unless the file has exactly one access key.
    pub fn from_file(text: &str) -> Option<Self> {
        let lines = text.trim_start_matches('\u{feff}').lines();
        let pairs: Vec<_> =
            lines.filter_map(|line| line.trim().trim_start_matches("export ").split_once('=')).collect();
        Self::from_variables(|wanted| {
            let mut values = pairs.iter().filter(|(name, _)| name.trim().eq_ignore_ascii_case(wanted));
            let (_, value) = values.next().filter(|_| values.next().is_none())?;
            Some(value.trim().trim_matches(['"', '\'']).to_owned())
        })
    }

    /// The strings that must never appear in an error message.
    pub(crate) fn secrets(&self) -> Vec<String> {
        let Self::Key { id, secret, token } = self else { return Vec::new() };
        token.iter().chain([secret, id]).cloned().collect()
    }

    /// Whether the key can be sent in a header.
    pub(crate) fn is_printable(&self) -> bool {
        self.secrets().iter().all(|text| text.bytes().all(|byte| byte.is_ascii_graphic()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_parsed_from_aws_and_env_file_formats() {
        for text in [
            "[default]\naws_access_key_id = A\naws_secret_access_key = b/c=\n",
            "\u{feff}export AWS_ACCESS_KEY_ID=\"A\"\r\n# AWS_ACCESS_KEY_ID=old\r\nAWS_SECRET_ACCESS_KEY='b/c='\r\n",
        ] {
            assert_eq!(Credentials::from_file(text).unwrap().secrets(), ["b/c=", "A"]);
        }
    }

    #[test]
    fn file_with_incomplete_or_duplicate_key_is_refused() {
        let whole = "aws_access_key_id=A\naws_secret_access_key=b\n";
        for text in ["", "aws_access_key_id=A\naws_secret_access_key=", &whole.repeat(2)] {
            assert!(Credentials::from_file(text).is_none(), "{text}");
        }
    }
}
