//! Account and session requests: an administrator creates accounts, resets them and ends sessions; users sign in and
//! out.
//!
//! Invariant: every request is recorded for the audit checker, answered or not.

use api_contract::client::{Call, CallResponse, ClientError};
use api_contract::dto::accounts::{CodeIssued, NewAccountBody};
use api_contract::dto::session::{SignInBody, SignedIn};
use chaos_checkers::audit::LineContent;
use chaos_checkers::revocation::Answer;
use http::Method;
use kit::node::ADMIN;
use uuid::Uuid;

use crate::record::Record;
use crate::report::OperationOutcome;
use crate::transport::{HttpClient, PATIENCE};

#[derive(Clone, Copy)]
pub(super) struct AdminClient<'r> {
    pub(super) admin: &'r HttpClient,
    pub(super) record: &'r Record,
}

/// The expected content of an audit line.
pub(super) fn content(actor: &str, event: &str, subject: &str, detail: &str) -> LineContent {
    let word = str::to_owned;
    LineContent { actor: word(actor), event: word(event), subject: word(subject), detail: word(detail) }
}

/// The audit line for a sign-in. `by` is the method: "code" or "password".
pub(super) fn signed_in(username: &str, by: &str) -> LineContent {
    content("system", "signed_in", username, by)
}

pub(super) fn signed_out(username: &str) -> LineContent {
    content(username, "signed_out", "", "")
}

impl AdminClient<'_> {
    /// Creates an account with nationwide scope and returns its one-time code.
    pub(super) async fn create(&self, username: &str, role: &str) -> Option<String> {
        let word = str::to_owned;
        let body = NewAccountBody {
            username: word(username),
            role: word(role),
            scope: word("0"),
            holder: None,
            phone: None,
        };
        let call = Call::new(Method::POST, "/api/v1/accounts").with_json(&body).ok()?;
        let line = content(ADMIN, "account_created", username, &defined(role));
        match self.issue_code(call, line).await? {
            CodeIssued { code: Some(code), .. } => Some(code),
            // The first response was lost, and the response to a retry omits the one-time code. Issue a new code.
            CodeIssued { code: None, .. } => self.reset(username, role).await,
        }
    }

    /// Replaces the account's credential by a new one-time code.
    pub(super) async fn reset(&self, username: &str, role: &str) -> Option<String> {
        let path = format!("/api/v1/accounts/{username}/reset");
        for _ in 0..PATIENCE {
            let line = content(ADMIN, "account_changed", username, &defined(role));
            let issued = self.issue_code(Call::new(Method::POST, path.clone()), line).await?;
            if issued.code.is_some() {
                return issued.code;
            }
        }
        None
    }

    /// Ends all sessions of an account. Returns whether that was acknowledged.
    pub(super) async fn end_sessions(&self, username: &str) -> bool {
        let call = Call::new(Method::DELETE, format!("/api/v1/accounts/{username}/sessions"));
        let line = content(ADMIN, "sessions_ended", username, "");
        self.retry(call, line, async |call| self.admin.call_without_result(call).await).await.is_some()
    }

    async fn issue_code(&self, call: Call, line: LineContent) -> Option<CodeIssued> {
        self.retry(call, line, async |call| self.admin.call::<CodeIssued>(call).await).await
    }

    /// Retries the call with the same idempotency key until it succeeds, at most `PATIENCE` times.
    async fn retry<V>(
        &self,
        call: Call,
        line: LineContent,
        send: impl AsyncFn(&Call) -> Result<CallResponse<V>, ClientError>,
    ) -> Option<V> {
        let call = call.with_key(Uuid::new_v4()).ok()?;
        let called_us = self.record.now_us();
        for _ in 0..PATIENCE {
            match send(&call).await {
                Ok(answer) => {
                    self.record.acted(line, called_us, true);
                    return Some(answer.value);
                }
                Err(error) if answer_of(&error) == Answer::None => {}
                Err(error) => {
                    let LineContent { event, subject, .. } = &line;
                    let detail = format!("an administrator may not do this: {event} of {subject}: {error}");
                    self.record.checked("codes", Some(detail));
                }
            }
        }
        self.record.acted(line, called_us, false);
        None
    }
}

/// The `detail` field of the audit line for creating or resetting an account.
fn defined(role: &str) -> String {
    format!("{role} 0 true true")
}

/// Makes one sign-in attempt with a one-time code. Returns the token.
pub(super) async fn sign_in(
    node: &HttpClient,
    record: &Record,
    username: &str,
    code: &str,
    attempt: Uuid,
) -> Result<String, Answer> {
    let body =
        SignInBody { username: username.to_owned(), password: None, totp: None, code: Some(code.to_owned()) };
    let call = Call::new(Method::POST, "/api/v1/session").with_json(&body);
    let call = call.and_then(|call| call.with_key(attempt)).map_err(|error| answer_of(&error))?;
    node.set_token(None);
    let called = (username.to_owned(), "session by a code".to_owned(), record.now_us());
    let (called_us, line) = (called.2, signed_in(username, "code"));
    match node.call::<SignedIn>(&call).await {
        Ok(answer) => {
            // Each earlier try may have opened a session whose answer was lost.
            (1..answer.attempts).for_each(|_| record.acted(line.clone(), called_us, false));
            record.acted(line, called_us, true);
            record.did(called, "sign-in-code", OperationOutcome::Done, 0, 0);
            Ok(answer.value.token)
        }
        Err(error) => {
            let answer = answer_of(&error);
            let refused = answer == Answer::Unauthenticated;
            let ended = if refused { OperationOutcome::Refused } else { OperationOutcome::Unknown };
            record.did(called, "sign-in-code", ended, 0, 0);
            if answer == Answer::None {
                record.acted(line, called_us, false);
            }
            record.refused(username, refused);
            Err(answer)
        }
    }
}

/// Signs out, trying one node after another. Returns [`Answer::None`] if the outcome is unknown.
pub(super) async fn sign_out(
    nodes: impl Iterator<Item = &HttpClient>,
    record: &Record,
    username: &str,
    token: &str,
) -> Answer {
    let (key, called_us) = (Uuid::new_v4(), record.now_us());
    let mut perhaps = false;
    for node in nodes {
        node.set_token(Some(token.to_owned()));
        let answer = answer_to(&node.sign_out(key).await);
        match answer {
            Answer::None => perhaps = true,
            Answer::Accepted | Answer::Unauthenticated => {
                if answer == Answer::Accepted || perhaps {
                    // Record a 401 after an unanswered attempt as an unknown outcome, because either that attempt or
                    // another client may have ended the session.
                    record.acted(signed_out(username), called_us, answer == Answer::Accepted);
                }
                return if perhaps { Answer::Accepted } else { answer };
            }
            Answer::Refused(_) => return answer,
        }
    }
    record.acted(signed_out(username), called_us, false);
    Answer::None
}

/// Classifies the result of a call with a token.
pub(super) fn answer_to<V>(result: &Result<V, ClientError>) -> Answer {
    result.as_ref().map_or_else(answer_of, |_| Answer::Accepted)
}

/// Classifies an error by what it shows about the token or credential that was sent.
fn answer_of(error: &ClientError) -> Answer {
    match error {
        ClientError::Unavailable { .. } => Answer::None,
        ClientError::Refused(problem) if problem.code == "unauthenticated" => Answer::Unauthenticated,
        // A `disk-full` error does not show whether the token is valid.
        ClientError::Refused(problem) if problem.code == "disk-full" => Answer::None,
        ClientError::Refused(problem) => Answer::Refused(problem.code.clone()),
        ClientError::Malformed(content) => Answer::Refused(content.clone()),
    }
}
