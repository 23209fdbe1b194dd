//! The gateway's calls to the cluster.
//!
//! Invariant: all calls share one session. When the session ends, a single sign-in renews it for all calls. A
//! submission is retried until a node answers 200 or refuses the request body as invalid.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api_contract::client::{Call, Client, ClientError};
use api_contract::dto::sms::{GatewayReport, OwnSms, SmsBody, SmsResult};
use api_contract::dto::text::time;
use api_contract::error::ProblemBody;
use bytes::Bytes;
use http::header::RETRY_AFTER;
use http::{Method, Response, StatusCode};
use node_client::client::{CallError, failure};
use node_client::transport::HttpTransport;
use node_client::web;
use node_setup::failure::{Exit, Failure};
use node_setup::messages::print_error;
use node_setup::text;
use tally::account::Role;
use tally::ids::{LogTime, hex};
use tokio::sync::{Mutex, watch};

use super::lanes::Attempt;
use super::log::Warnings;
use super::now_ms;
use super::state::{Route, Submission};

/// Overall timeout of a submission or a sign-in, across all nodes. One attempt takes up to 7 s.
const PATIENCE: Duration = Duration::from_secs(15);
const ATTEMPT_MS: u64 = 7_000;
/// How long the gateway waits for the cluster at startup. After that it stores messages until the cluster answers.
const START_PATIENCE: Duration = Duration::from_secs(5);
/// The pause after a failed sign-in. If a node refused the account, `REFUSED_SIGN_IN_PAUSE` applies instead. That pause
/// is longer, because a node allows only five wrong passwords in ten minutes.
const SIGN_IN_PAUSE: Duration = Duration::from_secs(1);
const REFUSED_SIGN_IN_PAUSE: Duration = Duration::from_secs(150);
/// Interval for resending an unchanged report. It is long enough to save traffic, and short enough that a restarted
/// node soon gets the report.
const REPORT_REPEAT: Duration = Duration::from_secs(10);

/// The time and result of the last sign-in. The result is a token or a failure.
type Session = Option<(Instant, Result<String, Failure>)>;

/// The nodes of a cluster, and the gateway's account there.
pub struct Nodes {
    /// A client that fails over between all nodes.
    any: Client<HttpTransport>,
    /// One client per node, with that node's URL.
    each: Vec<(String, Client<HttpTransport>)>,
    /// A separate client for signing in, because a sign-in clears a client's token.
    sign_in_client: Client<HttpTransport>,
    username: String,
    password: String,
    session: Mutex<Session>,
}

fn refusal(response: &Response<Bytes>) -> String {
    let problem = serde_json::from_slice::<Box<ProblemBody>>(response.body());
    match problem {
        Ok(_) if response.status() == StatusCode::CONFLICT => switched_off(),
        Ok(problem) => Failure::from(CallError::Problem(problem)).text,
        Err(_) => format!("HTTP {}", response.status()),
    }
}

fn switched_off() -> String {
    text!(
        "SMS belum aktif di klaster; isi sms.numbers di tiap simpul (docs/operating/sms.md)",
        "SMS is off in the cluster; set sms.numbers on each node (docs/operating/sms.md)"
    )
}

impl Nodes {
    pub fn new(
        urls: &[String],
        ca: Option<&Path>,
        username: &str,
        password: String,
    ) -> Result<Self, Failure> {
        let transports = urls.iter().map(|url| web::transport(url, ca)).collect::<Result<Vec<_>, _>>()?;
        let shared = transports.first().ok_or_else(|| Failure::usage("--officer"))?;
        let client = |urls: &[String]| web::client(shared.clone(), urls, PATIENCE);
        let each = urls.iter().map(|url| (url.clone(), client(std::slice::from_ref(url)))).collect();
        let (username, session) = (username.to_owned(), Mutex::new(None));
        Ok(Self { any: client(urls), each, sign_in_client: client(urls), username, password, session })
    }

    /// Signs in and returns the token. Fails with [`Exit::Usage`] if the account is refused or has the wrong role.
    async fn sign_in(&self) -> Result<String, Failure> {
        let username = &self.username;
        match self.sign_in_client.sign_in(username, &self.password).await.map(|response| response.value) {
            Ok(session) if session.account.role == Role::SmsGateway.name() => Ok(session.token),
            Ok(session) => {
                let role = session.account.role;
                drop(self.sign_in_client.sign_out(uuid::Uuid::new_v4()).await);
                Err(Failure::usage(text!(
                    "akun {username} berperan {role}; gerbang perlu akun berperan sms_gateway",
                    "the account {username} has the role {role}; a gateway needs one with the role sms_gateway"
                )))
            }
            Err(ClientError::Refused(problem)) if problem.status == 401 => Err(Failure::usage(text!(
                "klaster menolak akun {username}; periksa --username, --password-file, dan apakah akunnya aktif",
                "the cluster refuses the account {username}; check --username, --password-file, and that it is active"
            ))),
            Err(error) => Err(failure(error)),
        }
    }

    /// Returns the session's token, and signs in first if there is none. To replace a token that a node has refused,
    /// pass that token as `ended`.
    async fn token(&self, ended: Option<&str>) -> Result<String, Failure> {
        let mut session = self.session.lock().await;
        let is_current = |(at, result): &&(Instant, Result<String, Failure>)| match result {
            Ok(token) => Some(token.as_str()) != ended || at.elapsed() < SIGN_IN_PAUSE,
            Err(failure) if failure.exit == Exit::Usage => at.elapsed() < REFUSED_SIGN_IN_PAUSE,
            Err(_) => at.elapsed() < SIGN_IN_PAUSE,
        };
        if let Some((_, result)) = session.as_ref().filter(is_current) {
            return result.clone();
        }
        let result = self.sign_in().await;
        *session = Some((Instant::now(), result.clone()));
        result
    }

    /// Sends a call with the session's token. After a 401, retries once with a new session.
    async fn send(&self, client: &Client<HttpTransport>, call: &Call) -> Result<Response<Bytes>, Failure> {
        let send = async |token: &str| {
            let call = call
                .clone()
                .with_attempt_ms(ATTEMPT_MS)
                .with_header("authorization", &format!("Bearer {token}"))?;
            client.send_for_any(&call).await.map(|(response, _)| response)
        };
        let token = self.token(None).await?;
        let response = send(&token).await.map_err(failure)?;
        if response.status() != StatusCode::UNAUTHORIZED {
            return Ok(response);
        }
        send(&self.token(Some(&token)).await?).await.map_err(failure)
    }

    /// Fails if the account is refused or has the wrong role. Only warns if the cluster is down or has SMS disabled.
    pub async fn check(&self) -> Result<(), Failure> {
        let call = Call::new(Method::GET, "/api/v1/me/sms");
        let fault = match tokio::time::timeout(START_PATIENCE, self.send(&self.any, &call)).await {
            Ok(Err(failure)) if failure.exit == Exit::Usage => return Err(failure),
            Ok(Err(failure)) => failure.text,
            Ok(Ok(response)) => match serde_json::from_slice::<OwnSms>(response.body()) {
                Ok(own) if own.numbers.is_empty() => switched_off(),
                Ok(_) => return Ok(()),
                Err(_) => refusal(&response),
            },
            Err(_) => text!("tidak ada --officer yang menjawab", "no --officer answers"),
        };
        print_error(&text!(
            "{fault}; pesan disimpan sampai bisa dikirim",
            "{fault}; messages are stored until they can be sent"
        ));
        Ok(())
    }

    async fn post(&self, submission: Submission) -> Result<Response<Bytes>, Failure> {
        // Tell the node how old the message is: a message sent during a rehearsal may wait in the gateway until the
        // rehearsal is over. Send the age as a duration, because this machine's clock may be wrong. An absolute time is
        // sent only if the provider supplied it.
        let waited_ms = now_ms().saturating_sub(submission.sent_at.unwrap_or(submission.at));
        let sent_at = submission.sent_at.filter(|_| submission.route == Route::Http);
        let body = SmsBody { parts: submission.texts, sent_at: sent_at.map(|at| time(LogTime(at))) };
        let call = Call::new(Method::POST, "/api/v1/sms").with_json(&body).map_err(failure)?;
        // The sender's name is hex-encoded, because it may contain any character.
        let call =
            call.with_header("sms-sender", &hex(submission.sender.as_str().as_bytes())).map_err(failure)?;
        let call = call.with_header("sms-waited-ms", &waited_ms.to_string()).map_err(failure)?;
        let is_off = |response: &Response<Bytes>| response.status().as_u16() == 409;
        let response = self.send(&self.any, &call).await?;
        if is_off(&response) && self.each.len() > 1 {
            // Try every node: while the setting `sms.numbers` is being rolled out, some may already have SMS enabled.
            for (position, (_, client)) in self.each.iter().enumerate() {
                if let Some(response) =
                    self.send(client, &call).await.ok().filter(|response| !is_off(response))
                {
                    self.any.begin_at(position);
                    return Ok(response);
                }
            }
        }
        Ok(response)
    }

    pub(super) async fn submit(&self, submission: Submission) -> Attempt<SmsResult> {
        let response = match self.post(submission).await {
            Ok(response) => response,
            Err(failure) => return Attempt::Failed(failure.text),
        };
        match (response.status().as_u16(), serde_json::from_slice::<ProblemBody>(response.body())) {
            (200, _) => serde_json::from_slice(response.body())
                .map_or_else(|error| Attempt::Failed(format!("POST /api/v1/sms: {error}")), Attempt::Done),
            (429, _) => {
                let seconds =
                    response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
                Attempt::Throttled(seconds.unwrap_or(10_u64).saturating_mul(1_000))
            }
            // These statuses are final only if the body is a node's `ProblemBody`. Any other body comes from a proxy.
            // In that case the submission is retried, because an operator can fix the proxy.
            (400 | 413 | 422, Ok(_)) => Attempt::Invalid(refusal(&response)),
            _ => Attempt::Failed(refusal(&response)),
        }
    }

    /// Starts one task per node. Each task sends the newest status report to its node, until the `reports` channel
    /// closes.
    pub(super) fn spawn_reporters(self: &Arc<Self>, reports: &watch::Receiver<GatewayReport>) {
        for position in 0..self.each.len() {
            let report = move |(nodes, reports)| Self::report(nodes, position, reports);
            tokio::spawn(api_http::supervise("status reports", (Arc::clone(self), reports.clone()), report));
        }
    }

    async fn report(self: Arc<Self>, position: usize, mut reports: watch::Receiver<GatewayReport>) {
        let Some((url, client)) = self.each.get(position) else { return };
        let mut warnings = Warnings::default();
        loop {
            let call = Call::new(Method::PUT, "/api/v1/sms/gateway").with_json(&*reports.borrow_and_update());
            let Ok(call) = call else { return };
            let fault = match self.send(client, &call).await {
                Ok(response) => (!response.status().is_success()).then(|| refusal(&response)),
                Err(failure) => Some(failure.text),
            };
            if let Some(fault) = fault {
                warnings.warn(
                    "report",
                    &text!("laporan ke {url} gagal: {fault}", "cannot report to {url}: {fault}"),
                );
            }
            if let Ok(Err(_)) = tokio::time::timeout(REPORT_REPEAT, reports.changed()).await {
                return;
            }
        }
    }
}
