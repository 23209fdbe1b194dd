//! `DefineAccounts`: creates or changes accounts by name.
//!
//! Invariant: the last active super admin cannot be removed. Deactivating an account or giving it a new credential ends
//! all its sessions. A caller can create, change or take over only accounts whose role and scope it may manage.

use alloc::collections::BTreeMap;
use alloc::string::String;

use crate::account::{Account, ActivationCode, CODE_EXPIRY_LEVEL, Role, username_allowed};
use crate::audit::{AccountChange, AuditEvent};
use crate::command::{AccountDefinition, NewCredential};
use crate::contact::{Contact, ContactChange};
use crate::ids::{AccountId, LogTime};
use crate::outcome::DefinitionProblem;
use crate::row::{Row, RowKey};

use super::definitions::{Count, check_length, malformed, with_positions};
use super::draft::{Case, Draft};
use super::error::{CommandResult, Contradiction, Stop};
use super::rights::Caller;

pub(super) const PASSWORD_HASH_BYTES_MAX: usize = 512;

/// Creates or changes the accounts. `Caller::System` may do this too, because it creates the first super admin.
pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    definitions: &[AccountDefinition],
    contacts: &[ContactChange],
) -> CommandResult {
    for definition in definitions {
        caller.governs(definition.role, definition.scope)?;
    }
    check_length(definitions)?;
    let super_admins = draft.ledger.super_admins;
    let mut accounts: BTreeMap<&str, Account> = BTreeMap::new();
    let mut count = Count::default();
    let kept = ContactChange::KEEP;
    let contacts = contacts.iter().chain(core::iter::repeat(&kept));
    for ((position, definition), contact) in with_positions(definitions).zip(contacts) {
        if !username_allowed(&definition.username)
            || !credential_allowed(&definition.credential)
            || !contact.is_valid()
        {
            return Err(malformed(position));
        }
        let before = match accounts.get(definition.username.as_str()) {
            Some(account) => Some(account.clone()),
            None => stored(case, &definition.username)?,
        };
        let after = match &before {
            Some(before) => {
                caller.governs(before.role, before.scope)?;
                changed(before, definition, case)
            }
            None if definition.credential == NewCredential::Kept => return Err(malformed(position)),
            None => created(draft, definition, case.now)?,
        };
        let has_new_contact = change_contact(case, draft, before.as_ref(), &after, contact)?;
        match &before {
            None => count.created(),
            Some(before) if *before == after && !has_new_contact => count.unchanged(),
            Some(_) => count.changed(),
        }
        count_super_admins(draft, before.as_ref(), &after)?;
        if before.as_ref() != Some(&after) {
            draft.note(AuditEvent::AccountDefined(change(before.as_ref(), &after)));
            accounts.insert(&definition.username, after);
        }
        if has_new_contact {
            draft.note(AuditEvent::ContactChanged { username: definition.username.clone() });
        }
    }
    if super_admins > 0 && draft.ledger.super_admins == 0 {
        return Err(DefinitionProblem::LastSuperAdmin.into());
    }
    for account in accounts.into_values() {
        draft.put(RowKey::Username(account.username.clone()), Row::Username(account.id));
        draft.put(RowKey::Account(account.id), Row::Account(account));
    }
    Ok(count.outcome())
}

/// Stores the account's contact under its new scope. Returns whether a value has changed.
fn change_contact(
    case: &Case<'_>,
    draft: &mut Draft,
    before: Option<&Account>,
    after: &Account,
    change: &ContactChange,
) -> Result<bool, Stop> {
    let scope = before.map_or(after.scope, |before| before.scope);
    if *change == ContactChange::KEEP && scope == after.scope {
        return Ok(false);
    }
    let stored = draft.rows(case).contact(scope, after.id)?.cloned();
    if stored.is_some() {
        draft.delete(RowKey::Contact(scope, after.id));
    }
    let stored = stored.unwrap_or_default();
    let contact = change.applied_to(&stored);
    let is_changed = contact != stored;
    if contact != Contact::default() {
        draft.put(RowKey::Contact(after.scope, after.id), Row::Contact(contact));
    }
    Ok(is_changed)
}

fn credential_allowed(credential: &NewCredential) -> bool {
    match credential {
        NewCredential::Kept | NewCredential::Code(_) => true,
        NewCredential::Password(hash) => (1..=PASSWORD_HASH_BYTES_MAX).contains(&hash.len()),
    }
}

fn stored(case: &Case<'_>, username: &str) -> Result<Option<Account>, Stop> {
    let Some(id) = case.rows.username(username)?.copied() else {
        return Ok(None);
    };
    Ok(Some(case.rows.account(id)?.ok_or(Contradiction::Username)?.clone()))
}

/// Converts a credential to an account's password hash and one-time code. At most one of the two is `Some`.
fn secrets(credential: &NewCredential) -> (Option<String>, Option<ActivationCode>) {
    match credential {
        NewCredential::Kept => (None, None),
        NewCredential::Password(hash) => (Some(hash.clone()), None),
        NewCredential::Code(digest) => (None, Some(ActivationCode { digest: *digest, used: None })),
    }
}

fn created(
    draft: &mut Draft,
    definition: &AccountDefinition,
    now: LogTime,
) -> Result<Account, Contradiction> {
    let number = draft.ledger.accounts.checked_add(1).ok_or(Contradiction::Overflow)?;
    draft.ledger.accounts = number;
    let (password_hash, code) = secrets(&definition.credential);
    let expires =
        code.is_some() && definition.role != Role::Officer && draft.ledger.level >= CODE_EXPIRY_LEVEL;
    Ok(Account {
        id: AccountId(number),
        username: definition.username.clone(),
        role: definition.role,
        scope: definition.scope,
        password_hash,
        code,
        second_factor: None,
        active: definition.active,
        sessions_after: if expires { now } else { LogTime::default() },
        sms_key: None,
    })
}

/// The account with `definition` applied. A new credential removes the second factor, because admins issue new
/// credentials to reset locked-out users. Repeating the same credential changes nothing.
fn changed(before: &Account, definition: &AccountDefinition, case: &Case<'_>) -> Account {
    let same = match &definition.credential {
        NewCredential::Kept => true,
        NewCredential::Password(hash) => before.password_hash.as_ref() == Some(hash),
        NewCredential::Code(digest) => before.code.as_ref().is_some_and(|code| code.digest == *digest),
    };
    let sessions_after = if !same {
        before.ending_sessions(case.now)
    } else if before.active && !definition.active {
        before.ending_sessions_only(case.ledger.level, case.now)
    } else {
        before.sessions_after
    };
    let after = Account {
        role: definition.role,
        scope: definition.scope,
        active: definition.active,
        sessions_after,
        ..before.clone()
    };
    if same {
        return after;
    }
    let (password_hash, code) = secrets(&definition.credential);
    Account { password_hash, code, second_factor: None, ..after }
}

fn change(before: Option<&Account>, after: &Account) -> AccountChange {
    let secrets = |account: &Account| (account.password_hash.clone(), account.code.clone());
    AccountChange {
        username: after.username.clone(),
        role: after.role,
        scope: after.scope,
        active: after.active,
        created: before.is_none(),
        credential: before.is_none_or(|before| secrets(before) != secrets(after)),
    }
}

fn count_super_admins(
    draft: &mut Draft,
    before: Option<&Account>,
    after: &Account,
) -> Result<(), Contradiction> {
    let counts = |account: &Account| u64::from(account.active && account.role == Role::SuperAdmin);
    let sum = draft.ledger.super_admins.checked_add(counts(after)).ok_or(Contradiction::Overflow)?;
    draft.ledger.super_admins = sum.checked_sub(before.map_or(0, counts)).ok_or(Contradiction::Underflow)?;
    Ok(())
}
