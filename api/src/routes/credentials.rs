//! Prepares the credentials when many accounts are defined in one request.

use std::collections::BTreeSet;

use api_contract::credentials::password::is_weak;
use api_contract::dto::master::{AccountRequest, Secret};
use api_contract::error::{Code, Problem};
use tally::account::Account;
use tally::command::{AccountDefinition, NewCredential};
use tally::contact::ContactChange;

use super::HandlerState;

/// The account definitions to propose. `kept` lists the existing accounts whose credential stays unchanged.
pub(super) struct Credentials {
    pub(super) accounts: Vec<(AccountDefinition, ContactChange)>,
    pub(super) kept: BTreeSet<String>,
}

/// Hashes plaintext passwords. If an account's stored hash already matches the password, that hash is reused. A
/// one-time code is set only if the account is new or its definition has `reset`.
pub(super) async fn credentials(
    state: &HandlerState,
    requests: Vec<AccountRequest>,
) -> Result<Credentials, Problem> {
    let mut plain = Vec::new();
    let (mut kept, mut inactive) = (BTreeSet::new(), BTreeSet::new());
    {
        let depends = |request: &AccountRequest| {
            request.active.is_none() || matches!(request.secret, Secret::CodeDigest(_))
        };
        let newest = requests.iter().any(depends);
        let view = if newest { state.linearizable().await? } else { state.ports().queries.local()? };
        for request in &requests {
            let known = view.account_named(&request.username)?;
            if known.as_ref().is_some_and(|account| !account.active) {
                inactive.insert(request.username.clone());
            }
            match &request.secret {
                Secret::Password(password) => {
                    plain.push((password.clone(), known.and_then(|account| account.password_hash)));
                }
                Secret::CodeDigest(digest) => {
                    let same =
                        |account: &Account| account.code.as_ref().is_some_and(|code| code.digest == *digest);
                    if !request.reset && known.is_some_and(|account| !same(&account)) {
                        kept.insert(request.username.clone());
                    }
                }
                Secret::Hash(_) => {}
            }
        }
    }
    // Only warn about weak password hashes. Released versions accept them, so a refusal would break clients.
    let weak =
        requests.iter().filter(|request| matches!(&request.secret, Secret::Hash(hash) if is_weak(hash)));
    if let count @ 1.. = weak.count() {
        tracing::warn!(
            count,
            "accounts come with weak password hashes; hash with at least 19 MiB and two passes"
        );
    }
    let mut hashes = if plain.is_empty() {
        Vec::new().into_iter()
    } else {
        state.api.0.passwords.hash_all(plain).await?.into_iter()
    };
    let mut accounts = Vec::with_capacity(requests.len());
    for request in requests {
        let credential = match request.secret {
            Secret::Hash(hash) => NewCredential::Password(hash),
            Secret::Password(_) => {
                NewCredential::Password(hashes.next().ok_or_else(|| Problem::new(Code::Internal))?)
            }
            Secret::CodeDigest(_) if kept.contains(&request.username) => NewCredential::Kept,
            Secret::CodeDigest(digest) => NewCredential::Code(digest),
        };
        // Resending an account list must not reactivate an account that was disabled in the meantime.
        let active = request.active.unwrap_or_else(|| !inactive.contains(&request.username));
        let AccountRequest { username, role, scope, contact, .. } = request;
        accounts.push((AccountDefinition { username, role, scope, credential, active }, contact));
    }
    Ok(Credentials { accounts, kept })
}
