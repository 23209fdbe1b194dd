//! Sends answers through a provider's URL, such as Kannel's `sendsms`.
//!
//! Invariant: URL, body and header may hold a password, so no error text quotes them or the provider's response.

use std::time::Duration;

use api_contract::client::Transport as _;
use bytes::Bytes;
use clap::Args;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode};
use node_client::transport::HttpTransport;
use node_client::web;
use node_setup::failure::Failure;
use node_setup::text;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;

use super::lanes::Attempt;
use super::state::Answer;

/// Timeout of one request to the provider. If the request times out, the SMS answer is sent again.
const TIMEOUT: Duration = Duration::from_secs(20);

/// How answers reach the provider.
#[derive(Args, Clone, Debug, Default)]
pub struct SendOptions {
    /// The provider's URL for late answers and reminders, with {to} and {text}
    /// | URL penyedia untuk jawaban yang terlambat dan pengingat, dengan {to} dan {text}
    #[arg(
        long = "send-url",
        value_name = "URL",
        env = "RAKIT_SEND_URL",
        hide_env_values = true,
        requires = "listen"
    )]
    pub(super) url: Option<String>,
    /// Send by POST with this JSON or form; {to} and {text} may stand here
    /// | Kirim dengan POST berisi JSON atau formulir ini; {to} dan {text} boleh ada di sini
    #[arg(
        long = "send-body",
        value_name = "BODY",
        env = "RAKIT_SEND_BODY",
        hide_env_values = true,
        requires = "url"
    )]
    pub(super) body: Option<String>,
    /// A header for the provider, such as 'Authorization: Bearer TOKEN'
    /// | Header untuk penyedia, misalnya 'Authorization: Bearer TOKEN'
    #[arg(
        long = "send-header",
        value_name = "HEADER",
        env = "RAKIT_SEND_HEADER",
        hide_env_values = true,
        requires = "url"
    )]
    pub(super) header: Option<String>,
    /// Count an answer as sent only if the provider's response has this text; spaces are ignored
    /// | Anggap jawaban terkirim hanya bila respons penyedia memuat teks ini; spasi diabaikan
    #[arg(long = "send-expect", value_name = "TEXT", requires = "url")]
    pub(super) expect: Option<String>,
}

/// The template of a request to the provider, with the placeholders `{to}` and `{text}`.
#[derive(Clone)]
pub struct SendUrl {
    url: String,
    body: Option<String>,
    headers: HeaderMap,
    expected: String,
    transport: HttpTransport,
}

fn escape_url(value: &str) -> String {
    utf8_percent_encode(value, NON_ALPHANUMERIC).to_string()
}

/// Escapes a value for a JSON string, without the surrounding quotes.
fn escape_json(value: &str) -> String {
    let quoted = Value::from(value).to_string();
    quoted.get(1..quoted.len() - 1).unwrap_or_default().to_owned()
}

fn fill(template: &str, to: &str, text: &str, escape: fn(&str) -> String) -> String {
    template.replace("{to}", &escape(to)).replace("{text}", &escape(text))
}

fn is_json(body: &str) -> bool {
    body.trim_start().starts_with(['{', '['])
}

fn without_spaces(text: &str) -> String {
    text.split_whitespace().collect()
}

impl SendOptions {
    fn headers(&self) -> Result<HeaderMap, Failure> {
        let mut headers = HeaderMap::new();
        if let Some(body) = &self.body {
            if is_json(body) && serde_json::from_str::<Value>(body).is_err() {
                return Err(Failure::usage(text!(
                    "--send-body: bukan JSON yang sah; tulis {{to}} dan {{text}} di dalam tanda kutip",
                    "--send-body: not valid JSON; write {{to}} and {{text}} inside quotes"
                )));
            }
            let kind = if is_json(body) { "application/json" } else { "application/x-www-form-urlencoded" };
            headers.insert(CONTENT_TYPE, HeaderValue::from_static(kind));
        }
        if let Some(header) = &self.header {
            let parsed = header.split_once(':').and_then(|(name, value)| {
                name.trim().parse::<HeaderName>().ok().zip(value.trim().parse().ok())
            });
            let (name, value) = parsed.ok_or_else(|| {
                Failure::usage(text!(
                    "--send-header: tulis seperti 'Nama: nilai'",
                    "--send-header: write it like 'Name: value'"
                ))
            })?;
            headers.insert(name, value);
        }
        Ok(headers)
    }

    /// Validates the options; `None` without `--send-url`. HTTPS requests trust the system's certificate authorities.
    pub fn parse(&self) -> Result<Option<SendUrl>, Failure> {
        let Some(url) = self.url.clone() else { return Ok(None) };
        let example = fill(&url, "to", "text", escape_url);
        let has = |place| url.contains(place) || self.body.as_ref().is_some_and(|body| body.contains(place));
        let has_host = |uri: http::Uri| uri.authority().is_some_and(|host| !host.as_str().contains('@'));
        if !has("{to}") || !has("{text}") || !web::is_url(&example) || !example.parse().is_ok_and(has_host) {
            return Err(Failure::usage(text!(
                "--send-url: tulis seperti http://127.0.0.1:13013/cgi-bin/sendsms?to={{to}}&text={{text}}, tanpa kata sandi sebelum host",
                "--send-url: write it like http://127.0.0.1:13013/cgi-bin/sendsms?to={{to}}&text={{text}}, without a password before the host"
            )));
        }
        let expected = without_spaces(self.expect.as_deref().unwrap_or_default());
        let (headers, transport) = (self.headers()?, web::transport(&example, None)?);
        Ok(Some(SendUrl { url, body: self.body.clone(), headers, expected, transport }))
    }
}

impl SendUrl {
    pub(super) fn request(&self, to: &str, text: &str) -> http::Result<Request<Bytes>> {
        let body = self
            .body
            .as_ref()
            .map(|body| fill(body, to, text, if is_json(body) { escape_json } else { escape_url }));
        let request = Request::builder().method(if body.is_some() { Method::POST } else { Method::GET });
        let mut request =
            request.uri(fill(&self.url, to, text, escape_url)).body(body.unwrap_or_default().into())?;
        request.headers_mut().clone_from(&self.headers);
        Ok(request)
    }

    /// Classifies the provider's response. A 2xx response that lacks the `--send-expect` text is not retried. Otherwise
    /// a wrong value of that flag would cause endless resends.
    pub(super) fn classify(&self, status: StatusCode, body: &[u8]) -> Attempt<()> {
        match status {
            StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY => {
                Attempt::Invalid(status.to_string())
            }
            _ if !status.is_success() => Attempt::Failed(status.to_string()),
            _ if without_spaces(&String::from_utf8_lossy(body)).contains(&self.expected) => Attempt::Done(()),
            _ => Attempt::Invalid(text!(
                "{status} tanpa teks dari --send-expect",
                "{status} without the text of --send-expect"
            )),
        }
    }

    pub(super) async fn send(&self, answer: &Answer) -> Attempt<()> {
        let request = match self.request(answer.to.as_str(), &answer.text) {
            Ok(request) => request,
            Err(error) => return Attempt::Invalid(error.to_string()),
        };
        match tokio::time::timeout(TIMEOUT, self.transport.send("", request)).await {
            Ok(Ok(response)) => self.classify(response.status(), response.body()),
            Ok(Err(error)) => Attempt::Failed(error.text),
            Err(_) => Attempt::Failed(text!("tidak ada jawaban pada waktunya", "no answer in time")),
        }
    }
}
