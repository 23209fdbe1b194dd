//! The two channels that deliver SMS to a gateway: the spool directory of `gammu-smsd`, and a provider's HTTP posts.
//!
//! Invariant: each simulated channel delivers a message once, and retries only when the real one would.

use std::ffi::OsString;
use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use kit::wait::{PATIENCE, poll};
use serde_json::{Value, json};

use super::network::Arrival;
use crate::fleet::Fleet;
use crate::{RunError, harness, violation};

const PHONE_PREFIX: &str = "+62812";
const TOKEN: &str = "token-penyedia-untuk-klaster-uji";
const POST_MAX: Duration = Duration::from_secs(40);

fn phone_number(phone: u64) -> String {
    format!("{PHONE_PREFIX}{phone:08}")
}

/// The files that `gammu-smsd` shares with a gateway.
pub(super) struct Spool(PathBuf);

impl Spool {
    pub(super) fn create(parent: &Path) -> Result<Self, RunError> {
        let spool = parent.join("spool");
        for folder in ["inbox", "outbox", "sent", "error"] {
            std::fs::create_dir_all(spool.join(folder)).map_err(harness)?;
        }
        Ok(Self(spool))
    }

    pub(super) fn flags(&self) -> [OsString; 2] {
        ["--gammu".into(), self.0.clone().into()]
    }

    /// Writes an incoming message as `gammu-smsd` does: directly to its final file name, with the first free serial
    /// number. A file name can therefore be reused.
    pub(super) fn receive(&self, arrival: &Arrival, sent_at: Timestamp) -> Result<(), RunError> {
        let time = sent_at.to_zoned(TimeZone::system()).strftime("%Y%m%d_%H%M%S").to_string();
        let sender = phone_number(arrival.delivery.sender);
        for serial in 0..100 {
            match File::create_new(self.0.join(format!("inbox/IN{time}_{serial:02}_{sender}_00.txt"))) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
                file => {
                    return file
                        .and_then(|mut file| file.write_all(arrival.text.as_bytes()))
                        .map_err(harness);
                }
            }
        }
        Err(harness("no free name in the inbox"))
    }

    fn names(&self, folder: &str, prefix: &str) -> Result<Vec<String>, RunError> {
        let entries = std::fs::read_dir(self.0.join(folder)).map_err(harness)?;
        let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        Ok(names.filter(|name| name.starts_with(prefix)).collect())
    }

    /// The number of messages that the gateway has not taken yet.
    pub(super) fn backlog(&self) -> Result<usize, RunError> {
        Ok(self.names("inbox", "IN")?.len())
    }

    /// Sends the answers in the outbox, and returns the recipient and text of each. If `keep` is true, the files stay
    /// in the outbox, so the next call sends them again.
    pub(super) fn send(&self, keep: bool) -> Result<Vec<(u64, String)>, RunError> {
        let send = |name: String| {
            let path = self.0.join("outbox").join(&name);
            let phone =
                name.split(['_', '.']).find_map(|field| field.strip_prefix(PHONE_PREFIX)?.parse().ok());
            let phone =
                phone.ok_or_else(|| violation(format!("the answer {name} has no known recipient")))?;
            // The file may be UTF-16. Answers are pure ASCII, so dropping zero and non-ASCII bytes decodes it.
            let bytes = std::fs::read(&path).map_err(harness)?;
            let text =
                bytes.into_iter().filter(|byte| byte.is_ascii() && *byte != 0).map(char::from).collect();
            if !keep {
                std::fs::rename(&path, self.0.join("sent").join(&name)).map_err(harness)?;
            }
            Ok((phone, text))
        };
        self.names("outbox", "OUT")?.into_iter().map(send).collect()
    }
}

/// An SMS provider that posts each message until the gateway takes it.
pub(crate) struct Provider {
    client: reqwest::Client,
    address: String,
    token_file: PathBuf,
}

impl Provider {
    pub(crate) fn create(fleet: &Fleet, port: u16) -> Result<Self, RunError> {
        let token_file = fleet.folder().join("provider.token");
        kit::write_file(&token_file, TOKEN).map_err(harness)?;
        Ok(Self { client: fleet.http(POST_MAX)?, address: format!("127.0.0.1:{port}"), token_file })
    }

    pub(crate) fn flags(&self) -> [OsString; 4] {
        [
            "--listen".into(),
            self.address.clone().into(),
            "--token-file".into(),
            self.token_file.clone().into(),
        ]
    }

    /// Posts a message until the gateway accepts it. Returns the gateway's SMS answer, if the response has one. `id` is
    /// the provider's message ID.
    pub(crate) async fn post(
        &self,
        id: &str,
        phone: u64,
        text: &str,
        sent_at: Timestamp,
    ) -> Result<Option<String>, RunError> {
        let body =
            json!({"id": id, "from": phone_number(phone), "text": text, "sent_at": sent_at.to_string()});
        let attempt = async || {
            let request = self.client.post(format!("http://{}/sms", self.address)).bearer_auth(TOKEN);
            let response = request.json(&body).send().await.ok()?;
            let status = response.status();
            let is_final = !status.is_server_error() && status != http::StatusCode::TOO_MANY_REQUESTS;
            Some((status, response.bytes().await.ok().filter(|_| is_final)?))
        };
        let response = poll(PATIENCE, attempt).await;
        let (status, bytes) = response.ok_or_else(|| violation("the gateway takes no post for a minute"))?;
        let reply = serde_json::from_slice::<Value>(&bytes).ok().filter(|_| status.is_success());
        let reply =
            reply.ok_or_else(|| violation(format!("the gateway refuses {body}: {status}, {bytes:?}")))?;
        Ok(reply.get("answer").and_then(Value::as_str).map(str::to_owned))
    }
}
