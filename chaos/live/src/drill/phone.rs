//! An officer's phone, and the printed sheet with the officer's codes.

use api_contract::dto::accounts::CodeIssued;
use api_contract::media::MediaType;
use serde_json::json;
use uuid::Uuid;

use crate::sms::encoder::{AppKey, AppWrite, code_digest, printed_code};
use crate::sms::register;
use crate::transport::HttpClient;
use crate::{RunError, country, harness, operator, scenario, violation};

/// The credentials that are printed for an officer.
pub(super) struct Sheet {
    username: String,
    code: String,
    sms_code: String,
}

impl Sheet {
    pub(super) async fn issue(admin: &HttpClient, username: String) -> Result<Self, RunError> {
        let body = json!({"username": username, "role": "officer", "scope": "0"});
        let issued: CodeIssued = operator::post(admin, "/api/v1/accounts", &body).await?;
        let code =
            issued.code.ok_or_else(|| harness("an account is issued without a code"))?.replace('-', "");
        let sms_code = printed_code(issued.account.number, &code_digest(&username, &code))?;
        Ok(Self { username, code, sms_code })
    }

    /// Signs in with the printed code, and fetches the app's secret key for SMS.
    pub(super) async fn sign_in(&self, client: &HttpClient) -> Result<Phone, RunError> {
        let key = register::sign_in(client, &self.username, &self.code).await?;
        Ok(Phone { token: client.token(), key })
    }

    pub(super) fn typed(&self, station: &str) -> String {
        format!("{} TPS {station} 41 60 40 2 143", self.sms_code)
    }
}

/// The credentials that the entry app stores.
pub(super) struct Phone {
    token: Option<String>,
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
        client.set_token(self.token.clone());
        uploads.set_token(self.token.clone());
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
