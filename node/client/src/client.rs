//! A cluster client that signs in and renews its session.
//!
//! Invariant: a call either returns the cluster's response or times out after `patience`. An expired session is renewed
//! only once, even if several calls are waiting for it.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Call, CallResponse, ClientError, ClientSettings, Transport};
use api_contract::dto::status::Status;
use api_contract::error::ProblemBody;
use api_loading::commands::Session;
use futures_util::future::BoxFuture;
use http::Method;
use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tally::units;
use tokio::time::Instant;
use uuid::Uuid;

use crate::translations;
use crate::transport::HttpTransport;

/// Pause before a retry when the client is rate-limited.
const PAUSE: Duration = Duration::from_millis(500);

/// Timeout of one attempt. A node answers a write within five seconds.
const ATTEMPT_MAX: Duration = Duration::from_secs(7);
const MASTER_DATA_ATTEMPT_MAX: Duration = Duration::from_secs(30);
/// Minimum overall timeout, enough for one attempt.
const PATIENCE_MIN: Duration = Duration::from_secs(1);
const BACKOFF_MS_MAX: u64 = 1_000;

#[derive(Clone, Debug)]
pub struct Credentials {
    pub username: String,
    pub password: String,
    /// Whether the password file starts with a byte order mark. Releases before 0.3.0 made the mark part of the
    /// password, so a refused sign-in is retried with the mark.
    pub marked: bool,
}

pub struct Client {
    inner: api_contract::client::Client<dyn Transport>,
    endpoints: Vec<String>,
    credentials: Option<Credentials>,
    signing_in: tokio::sync::Mutex<()>,
    patience: Duration,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Client").field("endpoints", &self.endpoints).finish_non_exhaustive()
    }
}

#[derive(Clone, Debug)]
pub enum CallError {
    /// The cluster refused the request.
    Problem(Box<ProblemBody>),
    /// The call timed out, or the response was malformed.
    Failure(Failure),
}

impl From<ClientError> for CallError {
    fn from(error: ClientError) -> Self {
        match error {
            ClientError::Refused(problem) => Self::Problem(problem),
            ClientError::Unavailable { last, problem, .. } => {
                let mut last = translations::unavailable(last, problem.as_deref());
                if problem.is_none() {
                    last += &text!("; periksa dengan `rakit health`", "; check with `rakit health`");
                }
                Self::Failure(Failure::unavailable(text!(
                    "tidak ada simpul yang dapat melayani; terakhir: {last}",
                    "no node could serve the request; last: {last}"
                )))
            }
            ClientError::Malformed(fault) => Self::Failure(Failure::failed(text!(
                "jawaban atau permintaan tidak sah: {fault}",
                "an answer or a request makes no sense: {fault}"
            ))),
        }
    }
}

pub fn failure(error: ClientError) -> Failure {
    CallError::from(error).into()
}

impl From<CallError> for Failure {
    fn from(error: CallError) -> Self {
        let problem = match error {
            CallError::Failure(failure) => return failure,
            CallError::Problem(problem) => problem,
        };
        let places = translations::fields(problem.extra.errors.as_deref());
        let (code, title, detail) = (&problem.code, &problem.title, translations::detail(&problem));
        // `title` only repeats the error code in Indonesian words, so the English text omits it.
        let text = text!("{code}: {title}. {detail} {places}", "{code}: {detail} {places}");
        match problem.status {
            503 => Self::unavailable(text.trim_end()),
            409 | 412 => Self::precondition(text.trim_end()),
            _ => Self::failed(text.trim_end()),
        }
    }
}

impl Client {
    /// Creates a client for the nodes at `endpoints` (URLs without path). It trusts the certificate authority in `ca`.
    /// A call gives up after `patience`, which is raised to at least one second.
    pub fn new(
        endpoints: Vec<String>,
        ca: Option<&Path>,
        credentials: Option<Credentials>,
        patience: Duration,
    ) -> Result<Self, Failure> {
        Self::with_attempts(endpoints, ca, credentials, patience, ATTEMPT_MAX)
    }

    /// Like [`Self::new`], but with a longer timeout per attempt. A node responds slowly to master data, because it
    /// first hashes the data or splits it into many commands.
    pub fn for_master_data(
        endpoints: Vec<String>,
        ca: Option<&Path>,
        credentials: Option<Credentials>,
        patience: Duration,
    ) -> Result<Self, Failure> {
        Self::with_attempts(endpoints, ca, credentials, patience, MASTER_DATA_ATTEMPT_MAX)
    }

    fn with_attempts(
        endpoints: Vec<String>,
        ca: Option<&Path>,
        credentials: Option<Credentials>,
        patience: Duration,
        attempt: Duration,
    ) -> Result<Self, Failure> {
        Ok(Self::over(Arc::new(HttpTransport::new(ca)?), endpoints, credentials, patience, attempt))
    }

    /// A client for master data in a session of the back office. It does not renew that session.
    pub fn in_session(Session { transport, token }: &Session, patience: Duration) -> Self {
        let endpoints = vec!["http://desk".to_owned()];
        let client = Self::over(Arc::clone(transport), endpoints, None, patience, MASTER_DATA_ATTEMPT_MAX);
        client.inner.set_token(Some(token.clone()));
        client
    }

    fn over(
        transport: Arc<dyn Transport>,
        endpoints: Vec<String>,
        credentials: Option<Credentials>,
        patience: Duration,
        attempt: Duration,
    ) -> Self {
        let settings = ClientSettings {
            deadline_ms: units::millis(patience.max(PATIENCE_MIN)),
            attempt_ms: units::millis(attempt),
            backoff_ms_max: BACKOFF_MS_MAX,
            ..ClientSettings::new(endpoints.clone())
        };
        let inner = api_contract::client::Client::new(transport, settings);
        Self { inner, endpoints, credentials, signing_in: tokio::sync::Mutex::default(), patience }
    }

    /// The URL of the first node.
    pub fn address(&self) -> String {
        self.endpoints.first().cloned().unwrap_or_default()
    }

    pub async fn get<V: DeserializeOwned>(&self, path: &str) -> Result<CallResponse<V>, CallError> {
        self.call(&Call::new(Method::GET, path)).await
    }

    /// Sends a GET; `None` for a 404.
    pub async fn find<V: DeserializeOwned>(&self, path: &str) -> Result<Option<CallResponse<V>>, CallError> {
        match self.get(path).await {
            Err(CallError::Problem(problem)) if problem.status == 404 => Ok(None),
            response => response.map(Some),
        }
    }

    /// [`Self::find`] for `/api/v1/{path}`, which has no query. The page reflects all earlier writes.
    pub async fn find_current<V: DeserializeOwned>(&self, path: &str) -> Result<Option<V>, Failure> {
        let page = self.find(&format!("/api/v1/{path}?consistency=linearizable")).await?;
        Ok(page.map(|page| page.value))
    }

    /// The cluster's status. Its index covers all earlier writes.
    pub async fn status(&self) -> Result<CallResponse<Status>, CallError> {
        self.get("/api/v1/status?consistency=linearizable").await
    }

    /// Sends a POST, with a new idempotency key if none is given. Reuse a key only with the same body.
    pub async fn post<B: Serialize, V: DeserializeOwned>(
        &self,
        path: &str,
        body: &B,
        key: Option<Uuid>,
    ) -> Result<CallResponse<V>, CallError> {
        let key = key.unwrap_or_else(Uuid::new_v4);
        let call = Call::new(Method::POST, path).with_json(body)?.with_key(key)?;
        self.call(&call).await
    }

    /// Makes a call. Signs in first if the client has credentials.
    pub async fn call<V: DeserializeOwned>(&self, call: &Call) -> Result<CallResponse<V>, CallError> {
        self.with_session(|| Box::pin(self.inner.call(call))).await
    }

    /// Sends a GET whose response is not JSON.
    pub async fn get_bytes(&self, path: &str) -> Result<CallResponse<bytes::Bytes>, CallError> {
        let call = Call::new(Method::GET, path);
        self.with_session(|| Box::pin(self.inner.call_for_bytes(&call))).await
    }

    /// Like [`Self::call`], for a response that is not JSON.
    pub async fn download(&self, call: &Call) -> Result<Vec<u8>, CallError> {
        Ok(self.with_session(|| Box::pin(self.inner.call_for_bytes(call))).await?.value.into())
    }

    pub async fn call_without_result(&self, call: &Call) -> Result<CallResponse<()>, CallError> {
        self.with_session(|| Box::pin(self.inner.call_without_result(call))).await
    }

    async fn with_session<'c, V>(
        &self,
        send: impl Fn() -> BoxFuture<'c, Result<CallResponse<V>, ClientError>>,
    ) -> Result<CallResponse<V>, CallError> {
        let began = Instant::now();
        loop {
            let token = self.inner.token();
            if let (Some(credentials), None) = (&self.credentials, &token) {
                self.sign_in(credentials, None).await?;
            }
            let problem = match send().await {
                Ok(response) => return Ok(response),
                Err(ClientError::Refused(problem)) => problem,
                Err(error) => return Err(error.into()),
            };
            let has_time = began.elapsed() < self.patience;
            match (problem.code.as_str(), &self.credentials) {
                ("unauthenticated", Some(credentials)) if has_time => {
                    self.sign_in(credentials, token.as_deref()).await?;
                }
                ("too-many-requests", _) if has_time => {
                    tokio::time::sleep(PAUSE).await;
                }
                _ => return Err(CallError::Problem(problem)),
            }
        }
    }

    /// Opens a new session to replace the token `expired`, unless another call has already replaced it.
    async fn sign_in(&self, credentials: &Credentials, expired: Option<&str>) -> Result<(), CallError> {
        let _turn = self.signing_in.lock().await;
        if self.inner.token().as_deref() != expired {
            return Ok(());
        }
        let Credentials { username, password, marked } = credentials;
        let mut response = self.inner.sign_in(username, password).await;
        if *marked && matches!(&response, Err(ClientError::Refused(problem)) if problem.status == 401) {
            response = self
                .inner
                .sign_in(username, &format!("{}{password}", crate::password::BYTE_ORDER_MARK))
                .await;
        }
        match response {
            Ok(_) => Ok(()),
            Err(ClientError::Refused(problem)) if problem.status == 401 => {
                Err(CallError::Failure(Failure::failed(text!(
                    "masuk sebagai \"{username}\" ditolak; periksa nama pengguna dan kata sandi",
                    "signing in as \"{username}\" was refused; check user name and password"
                ))))
            }
            Err(error) => Err(error.into()),
        }
    }
}
