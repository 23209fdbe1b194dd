//! Wire types for signing in.

use serde::{Deserialize, Serialize};
use tally::account;
use utoipa::ToSchema;

use super::description::body;
use super::sets;
use crate::limits::PASSWORD_BYTES_MAX;

body! {
    /// Body of `POST /session`.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct SignInBody {
        /// Name of the account.
        pub username: String => str().map(account_name),
        /// The account's password.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub password: Option<String> => optional().text(),
        /// Second factor, where the account has one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub totp: Option<String> => optional().text(),
        /// One-time code instead of a password.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub code: Option<String> => optional().text(),
    }

    fn build(body) -> Option<Credential> {
        if password.as_ref().is_some_and(|password| password.len() > PASSWORD_BYTES_MAX) {
            body.get("password").refuse(texts::too_long());
        }
        let secret = password.map(Secret::Password).xor(code.map(Secret::Code));
        let secret =
            body.or_refuse(secret, texts::credential_wrong())?;
        Some(Credential { username: username?, secret, totp })
    }
}

/// Response of `POST /session`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SignedIn {
    /// The bearer token. Shown once.
    pub token: String,
    /// Expiry time.
    pub expires_at: String,
    /// Its account.
    pub account: Account,
}

/// An account as its owner sees it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Account {
    /// The account's user name.
    pub username: String,
    /// The account's role.
    #[schema(value_type = sets::Role)]
    pub role: String,
    /// Its scope.
    pub scope: String,
    /// Whether it has a second factor. Omitted if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub second_factor: bool,
}

/// Response of `GET /me/stations`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct OwnStations {
    /// The contest.
    pub contest: String,
    /// The stations in the account's scope that take part in the contest, sorted by code.
    pub stations: Vec<OwnStation>,
    /// Next-page cursor; null at the end.
    #[schema(required)]
    pub next: Option<String>,
}

/// A station in an account's scope.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct OwnStation {
    /// The contest that this station takes part in. Present only if the request named a whole election.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contest: Option<String>,
    /// Code.
    pub code: String,
    /// Number within the village.
    pub number: u16,
    /// Name.
    pub name: String,
    /// Name of its village.
    pub village: String,
    /// Name of its district.
    pub district: String,
    /// State of its form, `absent` if none.
    #[schema(value_type = sets::StationState)]
    pub state: String,
    /// Revision of the station's form; 0 if the station has no form.
    pub revision: u32,
}

/// An app in which people sign in.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum App {
    Entry,
    Desk,
}

impl App {
    pub const ALL: [Self; 2] = [Self::Entry, Self::Desk];

    /// The app that takes a role's one-time code. Only the back office asks for a password, which every role but the
    /// officer's needs, because its sessions are short.
    pub fn of(role: account::Role) -> Self {
        if role == account::Role::Officer { Self::Entry } else { Self::Desk }
    }

    /// The value of the parameter `app`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Entry => "entry",
            Self::Desk => "desk",
        }
    }

    /// The path that a person types.
    pub const fn path(self) -> &'static str {
        match self {
            Self::Entry => "/entri/",
            Self::Desk => "/meja/",
        }
    }

    /// The path of a card's QR code. The code is in the fragment, so a browser never sends it to a server.
    pub fn activation_path(self, username: &str, code: &str) -> String {
        let page = if self == Self::Desk { "masuk" } else { "" };
        format!("{}{page}#akun={username}&kode={code}", self.path())
    }
}

/// The credentials of a sign-in attempt.
pub struct Credential {
    pub username: String,
    pub secret: Secret,
    /// Code of the second factor, if one was given.
    pub totp: Option<String>,
}

pub enum Secret {
    Password(String),
    /// A one-time code.
    Code(String),
}

impl From<&account::Account> for Account {
    fn from(account: &account::Account) -> Self {
        Self {
            username: account.username.clone(),
            role: account.role.name().to_owned(),
            scope: account.scope.to_string(),
            second_factor: account.second_factor.is_some(),
        }
    }
}

/// Lowercases an account name, because phones capitalise the first letter. An invalid name stays as typed, for the
/// audit log.
fn account_name(typed: &str) -> String {
    let name = typed.trim().to_ascii_lowercase();
    if account::username_allowed(&name) { name } else { typed.to_owned() }
}
