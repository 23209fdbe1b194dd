//! `SetSmsKey`: gives an officer's account its random SMS key.
//!
//! Invariant: the key can be replaced only after the account's sessions have been revoked. So a retry or a second phone
//! does not invalidate the SMS secrets derived from the key.

use crate::account::{Account, Role, SmsKey};
use crate::outcome::{Outcome, Refusal};
use crate::row::{Row, RowKey};

use super::draft::Draft;
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(caller: &Caller<'_>, draft: &mut Draft, bytes: [u8; 32]) -> CommandResult {
    let Caller::Account { account: account @ Account { role: Role::Officer, .. }, .. } = caller else {
        return Err(Refusal::Forbidden.into());
    };
    if account.current_sms_key().is_none() {
        let sms_key = Some(SmsKey { bytes, sessions_after: account.sessions_after });
        draft.put(RowKey::Account(account.id), Row::Account(Account { sms_key, ..(*account).clone() }));
    }
    Ok(Outcome::Done)
}
