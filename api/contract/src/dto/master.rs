//! Master data on the wire: regions with stations, and accounts.
#![warn(clippy::arithmetic_side_effects)]

use serde::{Deserialize, Serialize};
use tally::account::{Role, Scope};
use tally::command::{NAME_BYTES_MAX, RegionDefinition, StationDefinition};
use tally::contact::ContactChange;
use tally::region::RegionCode;
use tally::station::StationKind;
use tally::units;
use utoipa::ToSchema;

use super::description::{BodyField, body};
use super::sets;
use super::text::{grouped, parse_hex};
use crate::credentials::password::hash_allowed;
use crate::limits::{PASSWORD_BYTES_MAX, PASSWORDS_PER_CALL_MAX};

body! {
    /// Body of `POST /master/regions`.
    #[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct RegionsBody {
        /// Regions, parents before children.
        #[serde(default)]
        pub regions: Vec<RegionEntry> => optional().list(RegionEntry::read),
        /// Stations. Each station's region must already exist or be listed in `regions`.
        #[serde(default)]
        pub stations: Vec<StationEntry> => optional().list(StationEntry::read),
    }

    fn build(body) -> Option<(Vec<RegionDefinition>, Vec<StationDefinition>)> {
        if regions.is_empty() && stations.is_empty() {
            body.refuse(texts::master_data_empty());
        }
        Some((regions, stations))
    }
}

body! {
    /// A region to define or rename.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct RegionEntry {
        /// Code.
        pub code: String => parsed(RegionCode::parse, texts::region_code_wrong()),
        /// The region's name.
        pub name: String => name(NAME_BYTES_MAX, texts::length_wrong(NAME_BYTES_MAX)),
    }

    fn build(entry) -> Option<RegionDefinition> {
        Some(RegionDefinition { code: code?, name: name? })
    }
}

body! {
    /// A station to define or change.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct StationEntry {
        /// Code.
        pub code: String => station(),
        /// `home`, `special`, `tpsln`, `ksk` or `pos`.
        #[schema(value_type = sets::StationKind)]
        pub kind: String =>
            one_of(StationKind::ALL, StationKind::name, texts::station_kind_unknown()),
        /// Custom name, if any.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub name: Option<String> => optional().name(NAME_BYTES_MAX, texts::length_wrong(NAME_BYTES_MAX)),
        /// Number of registered voters, if known. A value of 0 is stored as "not known".
        #[serde(default)]
        pub registered: Option<u32> => optional().count(10_000_000),
    }

    fn build(entry) -> Option<StationDefinition> {
        // Other systems write 0 for "not known". With 0 registered voters, R16 would put every form of the station on
        // hold.
        let registered = registered.filter(|voters| *voters > 0);
        Some(StationDefinition { code: code?, kind: kind?, name, registered })
    }
}

body! {
    /// Body of `POST /master/accounts`.
    #[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct AccountsBody {
        /// Accounts, at most 100 of them with a plain password.
        pub accounts: Vec<AccountEntry> => nullable().list(AccountEntry::read),
    }

    fn build(body) -> Option<Vec<AccountRequest>> {
        let plain = accounts.iter().filter(|account| matches!(account.secret, Secret::Password(_))).count();
        if plain > PASSWORDS_PER_CALL_MAX {
            let detail = texts::too_many_passwords(PASSWORDS_PER_CALL_MAX);
            body.get("accounts").refuse(detail);
        }
        if accounts.is_empty() {
            body.get("accounts").refuse(texts::accounts_empty());
        }
        Some(accounts)
    }
}

body! {
    /// An account to define.
    #[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    // Renamed in OpenAPI, so that the schema name does not clash with the entry type of `GET /accounts`.
    #[schema(as = AccountDefinition)]
    pub struct AccountEntry {
        /// Its name.
        pub username: String => username(),
        /// The account's password, in plain text.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub password: Option<String>,
        /// The password's argon2id hash in PHC form. Send it instead of `password`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub password_hash: Option<String>,
        /// Digest of a one-time code, instead of a password. It is the hexadecimal SHA-256 of the account name, a zero
        /// byte and the code's 16 characters.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub code_digest: Option<String>,
        /// Its role.
        #[schema(value_type = sets::Role)]
        pub role: String => role(),
        /// A region code, `0` for everywhere, or a station code.
        pub scope: String => scope(),
        /// Whether `code_digest` replaces the credential of an existing account. If false or missing, such an account
        /// keeps its credential and is listed under `kept` in the response.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub reset: Option<bool> => optional().flag().unwrap_or_default(),
        /// Whether the account may sign in. If omitted, an existing account keeps its setting and a new one is enabled.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub active: Option<bool> => optional().flag(),
        /// The name of the account's holder, at most 100 bytes. An empty text erases it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub holder: Option<String> => optional().holder(),
        /// The holder's phone number. An empty text erases it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub phone: Option<String> => optional().phone(),
    }

    fn build(entry) -> Option<AccountRequest> {
        let secret = secret(entry)?;
        let contact = ContactChange { holder, phone };
        Some(AccountRequest { username: username?, secret, role: role?, scope: scope?, active, reset, contact })
    }
}

/// Result of a master data upload.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Defined {
    /// Rows created.
    pub created: u64,
    /// Rows changed.
    pub changed: u64,
    /// Rows unchanged.
    pub unchanged: u64,
    /// Accounts that already existed, and whose `code_digest` in the request was ignored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept: Vec<String>,
}

impl Defined {
    /// Adds the counts of another response.
    pub fn add(&mut self, more: Self) {
        self.created = self.created.saturating_add(more.created);
        self.changed = self.changed.saturating_add(more.changed);
        self.unchanged = self.unchanged.saturating_add(more.unchanged);
        self.kept.extend(more.kept);
    }
}

/// A parsed account definition.
pub struct AccountRequest {
    pub username: String,
    pub secret: Secret,
    pub role: Role,
    pub scope: Scope,
    /// Whether it may sign in. `None` keeps an existing account's setting and enables a new account.
    pub active: Option<bool>,
    /// Whether the code replaces an existing account's credential.
    pub reset: bool,
    pub contact: ContactChange,
}

/// The credential in an account definition.
pub enum Secret {
    /// A plain password that this node hashes.
    Password(String),
    Hash(String),
    CodeDigest([u8; 32]),
}

/// Reads the credential of an [`AccountEntry`]: exactly one of `password`, `password_hash` and `code_digest`.
fn secret(entry: &BodyField<'_>) -> Option<Secret> {
    let fits = |password: &str| (1..=PASSWORD_BYTES_MAX).contains(&password.len());
    let [password, hash, digest] =
        ["password", "password_hash", "code_digest"].map(|key| entry.get(key).optional());
    match [password, hash, digest].map(|field| field.value().is_some()) {
        [true, false, false] => password
            .text_if(fits, texts::length_wrong(grouped(units::to_u64(PASSWORD_BYTES_MAX))))
            .map(Secret::Password),
        [false, true, false] => hash.text_if(hash_allowed, texts::password_hash_wrong()).map(Secret::Hash),
        [false, false, true] => digest.parsed(parse_hex, texts::not_a_sha256()).map(Secret::CodeDigest),
        _ => entry.or_refuse(None, texts::account_secret_wrong()),
    }
}
