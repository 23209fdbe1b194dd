//! An officer's phone, and the printed sheet with the officer's codes.

use api_contract::client::Call;
use api_contract::dto::text::parse_hex;
use api_contract::media::MediaType;
use http::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::sms::encoder::{AppKey, AppWrite, code_digest, printed_code};
use crate::transport::HttpClient;
use crate::{RunError, country, harness, scenario, violation};

/// Makes a call that must succeed, and returns its JSON.
pub(super) async fn call(
    client: &HttpClient,
    method: Method,
    path: &str,
    body: Option<&Value>,
) -> Result<Value, RunError> {
    let mut call = Call::new(method, path);
    if let Some(body) = body {
        call = call.with_json(body).and_then(|call| call.with_key(Uuid::new_v4())).map_err(harness)?;
    }
    let (response, _) = client.send(&call).await.map_err(|error| violation(format!("{path}: {error}")))?;
    serde_json::from_slice(response.body()).map_err(harness)
}

fn field<'v, T>(value: &'v Value, pointer: &str, read: fn(&'v Value) -> Option<T>) -> Result<T, RunError> {
    value.pointer(pointer).and_then(read).ok_or_else(|| harness(format!("no {pointer} in {value}")))
}

/// The credentials that are printed for an officer.
pub(super) struct Sheet {
    username: String,
    code: String,
    sms_code: String,
}

impl Sheet {
    pub(super) async fn issue(admin: &HttpClient, username: String) -> Result<Self, RunError> {
        let body = json!({"username": username, "role": "officer", "scope": "0"});
        let issued = call(admin, Method::POST, "/api/v1/accounts", Some(&body)).await?;
        let code = field(&issued, "/code", Value::as_str)?.replace('-', "");
        let sms_code =
            printed_code(field(&issued, "/account/number", Value::as_u64)?, &code_digest(&username, &code))?;
        Ok(Self { username, code, sms_code })
    }

    /// Signs in with the printed code, and fetches the app's secret key for SMS.
    pub(super) async fn sign_in(&self, client: &HttpClient) -> Result<Phone, RunError> {
        let body = json!({"username": self.username, "code": self.code});
        let session = call(client, Method::POST, "/api/v1/session", Some(&body)).await?;
        let token = field(&session, "/token", Value::as_str)?.to_owned();
        client.set_token(Some(token.clone()));
        let own = call(client, Method::GET, "/api/v1/me/sms", None).await?;
        let key = AppKey {
            account: field(&own, "/key/account", Value::as_u64)?,
            expires_day: field(&own, "/key/expires_day", |day| day.as_u64()?.try_into().ok())?,
            secret: field(&own, "/key/secret", |secret| parse_hex(secret.as_str()?))?,
        };
        Ok(Phone { token, key })
    }

    pub(super) fn typed(&self, station: &str) -> String {
        format!("{} TPS {station} 41 60 40 2 143", self.sms_code)
    }
}

/// The credentials that the entry app stores.
pub(super) struct Phone {
    token: String,
    key: AppKey,
}

impl Phone {
    /// Sends a photo to `uploads`, and form `number` with that photo to `client`. Returns the photo's SHA-256.
    pub(super) async fn report(
        &self,
        client: &HttpClient,
        uploads: &HttpClient,
        station: &str,
        number: u64,
    ) -> Result<String, RunError> {
        client.set_token(Some(self.token.clone()));
        uploads.set_token(Some(self.token.clone()));
        let photo =
            uploads.upload(MediaType::Jpeg, scenario::photo(number)?).await.map_err(violation)?.value.sha256;
        let mut body = country::body(number)?;
        body.attachments = vec![photo.clone()];
        client.put_tally((country::CONTEST, station), 0, Uuid::new_v4(), &body).await.map_err(violation)?;
        Ok(photo)
    }

    /// The SMS text that the entry app sends for a complete form.
    pub(super) fn message(&self, station: &str, observed_at_ms: u64) -> Result<String, RunError> {
        let write = AppWrite {
            key: Uuid::new_v4().into_bytes(),
            station: station.parse().map_err(harness)?,
            contest: country::CONTEST,
            replaces: 0,
            observed_at_ms,
            confirm: &[],
            boxes: [
                125, 125, 250, 70, 73, 143, 0, 0, 0, 0, 0, 0, 70, 73, 143, 255, 143, 0, 112, 0, 0, 0, 141, 2,
                143,
            ],
            votes: country::OPTIONS.map(str::to_owned).into_iter().zip([41, 60, 40]).collect(),
            reason: None,
        };
        Ok(write.messages(&self.key)?.concat())
    }
}
