//! Wire types for accounts, sessions and the caller's own credentials.

use serde::{Deserialize, Serialize};
use tally::account::{self, Role, Scope};
use tally::contact::ContactChange;
use utoipa::ToSchema;

use super::description::body;
use super::sets;
use super::text::time;
use crate::limits::PASSWORD_BYTES_MAX;

/// Minimum length of a user's password in characters. NIST SP 800-63B, 3.1.1.2 asks for at least 8, or 15 if it is the
/// only authentication factor.
const PASSWORD_CHARACTERS_MIN: usize = 12;

/// An account as its administrator sees it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct AccountEntry {
    /// The account's name.
    pub username: String,
    /// The account's role.
    #[schema(value_type = sets::Role)]
    pub role: String,
    /// The account's scope: the code of a region or a station.
    pub scope: String,
    /// Whether the account may sign in.
    pub active: bool,
    /// Whether its owner has set a password.
    pub password: bool,
    /// State of the account's one-time code: `none`, `unused` or `used`.
    #[schema(value_type = sets::CodeState)]
    pub code: String,
    /// Whether the account has a second factor.
    pub second_factor: bool,
    /// Account number. The account's SMS code starts with this number.
    pub number: u64,
    /// The name of its holder. Omitted if it is unknown.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub holder: String,
    /// The holder's phone number. Omitted if it is unknown, and for auditors.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
}

/// Response of `GET /accounts`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Accounts {
    /// Accounts, sorted by name. More pages may follow even if this one is short or empty.
    pub accounts: Vec<AccountEntry>,
    /// Next-page cursor; null at the end.
    #[schema(required)]
    pub next: Option<String>,
}

body! {
    /// Body of `POST /accounts`.
    #[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct NewAccountBody {
        /// The new account's name.
        pub username: String => username(),
        /// Its role.
        #[schema(value_type = sets::Role)]
        pub role: String => role(),
        /// Where the account may act: a region code or a station code. `0` means everywhere.
        pub scope: String => scope(),
        /// The name of the account's holder, at most 100 bytes. An empty text erases it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub holder: Option<String> => optional().holder(),
        /// The holder's phone number. An empty text erases it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub phone: Option<String> => optional().phone(),
    }

    fn build(body) -> Option<(String, Role, Scope, ContactChange)> {
        Some((username?, role?, scope?, ContactChange { holder, phone }))
    }
}

body! {
    /// Body of `PATCH /accounts/{name}`. Omitted fields are kept.
    #[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct AccountPatch {
        /// Its role.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<sets::Role>)]
        pub role: Option<String> => optional().role(),
        /// Its scope.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub scope: Option<String> => optional().scope(),
        /// Whether the account may sign in.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub active: Option<bool> => optional().flag(),
        /// The name of the account's holder, at most 100 bytes. An empty text erases it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub holder: Option<String> => optional().holder(),
        /// The holder's phone number. An empty text erases it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub phone: Option<String> => optional().phone(),
    }

    fn build(body) -> Option<AccountChange> {
        if role.is_none() && scope.is_none() && !["active", "holder", "phone"].into_iter().any(|key| body.has(key)) {
            body.refuse(texts::account_change_empty());
        }
        Some(AccountChange { role, scope, active, contact: ContactChange { holder, phone } })
    }
}

/// Response with a new one-time code.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct CodeIssued {
    /// The account that the code was issued for.
    pub account: AccountEntry,
    /// The code. It is shown only once: a replayed response omits it, unless the call has `same_code`.
    /// To get a new code, reset the account.
    #[schema(required)]
    pub code: Option<String>,
}

/// Response of `GET /accounts/sessions`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Sessions {
    /// Active sessions.
    pub sessions: Vec<SessionEntry>,
    /// Next-page cursor; null at the end.
    #[schema(required)]
    pub next: Option<String>,
}

/// An active session. Does not reveal its token.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct SessionEntry {
    /// Account name.
    pub username: String,
    /// Its role.
    #[schema(value_type = sets::Role)]
    pub role: String,
    /// The account's scope.
    pub scope: String,
    /// Client address at sign-in, if known.
    #[schema(required)]
    pub address: Option<String>,
    /// Sign-in time.
    pub opened_at: String,
    /// Last recorded use.
    pub seen_at: String,
}

body! {
    /// Body of `POST /me/password`.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct PasswordBody {
        /// The current password; null if there is none.
        #[serde(default)]
        pub current: Option<String> => optional().text(),
        /// The new password, at least 12 characters.
        pub password: String =>
            text_if(password_allowed, texts::password_length_wrong()),
    }

    fn build(body) -> Option<Self> {
        Some(Self { current, password: password? })
    }
}

/// Response of `POST /me/totp`: a TOTP secret that has no effect until confirmed with a valid code.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SecondFactorOffer {
    /// The secret in base 32.
    pub secret: String,
    /// The secret as a URI for authenticator apps.
    pub uri: String,
}

body! {
    /// Body of `PUT /me/totp`. `DELETE /me/totp` needs only the `totp` field.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct SecondFactorBody {
        /// The secret that `POST /me/totp` returned.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub secret: Option<String> => optional().text(),
        /// A TOTP code generated from the secret.
        pub totp: String => text(),
    }

    fn build(body) -> Option<Self> {
        Some(Self { secret, totp: totp? })
    }
}

impl AccountEntry {
    /// The entry without its holder.
    pub fn of(account: &account::Account) -> Self {
        let [none, unused, used] = sets::CODE_STATES;
        let code = match &account.code {
            None => none,
            Some(code) if code.used.is_none() => unused,
            Some(_) => used,
        };
        Self {
            username: account.username.clone(),
            role: account.role.name().to_owned(),
            scope: account.scope.to_string(),
            active: account.active,
            password: account.password_hash.is_some(),
            code: code.to_owned(),
            second_factor: account.second_factor.is_some(),
            number: account.id.0,
            holder: String::new(),
            phone: String::new(),
        }
    }
}

impl SessionEntry {
    pub fn of(session: &account::Session, account: &account::Account) -> Self {
        let address = session.address.map(|bytes| std::net::Ipv6Addr::from(bytes).to_canonical().to_string());
        Self {
            username: account.username.clone(),
            role: account.role.name().to_owned(),
            scope: account.scope.to_string(),
            address,
            opened_at: time(session.opened_at),
            seen_at: time(session.seen_at),
        }
    }
}

/// The requested changes to an account.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AccountChange {
    pub role: Option<Role>,
    pub scope: Option<Scope>,
    pub active: Option<bool>,
    pub contact: ContactChange,
}

pub fn password_allowed(password: &str) -> bool {
    password.chars().count() >= PASSWORD_CHARACTERS_MIN && password.len() <= PASSWORD_BYTES_MAX
}
