//! Accounts, their rights, and their sessions.
#![warn(clippy::arithmetic_side_effects)]

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use crate::ids::{AccountId, Address, LogTime, RequestKey, SessionId};
use crate::region::{RegionCode, StationCode};

/// An account's role. The stored numbers are frozen.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Role {
    /// May do everything.
    SuperAdmin,
    /// Manages accounts within its scope.
    Admin,
    /// Certifies forms, puts them on hold, releases them and approves corrections, within its scope.
    Certifier,
    /// Checks forms within its scope by entering an independent second reading.
    Reviewer,
    /// Reports and corrects the forms of its own stations.
    Officer,
    /// Reads everything, including the audit log.
    Auditor,
    /// Forwards officers' SMS within its scope. Exists from [`SMS_LEVEL`] on.
    SmsGateway,
}

/// The feature level from which forms can come by SMS.
pub const SMS_LEVEL: u32 = 8;
/// From this feature level on, the entry app's SMS secret is derived from [`Account::sms_key`].
pub const SMS_KEY_LEVEL: u32 = 9;
/// From this feature level on, a certifier may enter and correct forms.
pub const CERTIFIER_FORMS_LEVEL: u32 = 11;

impl Role {
    /// All roles, in the order of their stored numbers.
    pub const ALL: [Self; 7] = [
        Self::SuperAdmin,
        Self::Admin,
        Self::Certifier,
        Self::Reviewer,
        Self::Officer,
        Self::Auditor,
        Self::SmsGateway,
    ];

    pub const fn number(self) -> u8 {
        match self {
            Self::SuperAdmin => 1,
            Self::Admin => 2,
            Self::Certifier => 3,
            Self::Reviewer => 4,
            Self::Officer => 5,
            Self::Auditor => 6,
            Self::SmsGateway => 7,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::SuperAdmin => "super_admin",
            Self::Admin => "admin",
            Self::Certifier => "certifier",
            Self::Reviewer => "reviewer",
            Self::Officer => "officer",
            Self::Auditor => "auditor",
            Self::SmsGateway => "sms_gateway",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.name() == name)
    }

    /// Whether this role may create and change accounts that have the role `other`. An admin may do so for officers,
    /// reviewers and certifiers.
    pub const fn governs(self, other: Self) -> bool {
        match self {
            Self::SuperAdmin => true,
            Self::Admin => matches!(other, Self::Officer | Self::Reviewer | Self::Certifier),
            Self::Certifier | Self::Reviewer | Self::Officer | Self::Auditor | Self::SmsGateway => false,
        }
    }

    /// Whether the role may report and correct forms.
    pub const fn reports(self) -> bool {
        matches!(self, Self::SuperAdmin | Self::Officer)
    }

    /// Like [`Self::reports`], with the certifiers, who may do so from [`CERTIFIER_FORMS_LEVEL`] on.
    pub const fn enters_forms(self) -> bool {
        self.reports() || self.certifies()
    }

    /// Whether the role may hold, release, certify and approve forms.
    pub const fn certifies(self) -> bool {
        matches!(self, Self::SuperAdmin | Self::Certifier)
    }

    /// Whether the role may undo an import. That takes forms out of the count, as the withdrawal of a station does.
    pub const fn undoes_imports(self) -> bool {
        matches!(self, Self::SuperAdmin)
    }

    /// Whether the role may withdraw a photo. That deletes evidence, so officers and certifiers, who write forms, may not.
    pub const fn withdraws_attachments(self) -> bool {
        matches!(self, Self::SuperAdmin | Self::Admin)
    }

    /// Whether the role may answer complaints, and release or withdraw their texts.
    pub const fn answers(self) -> bool {
        matches!(self, Self::SuperAdmin | Self::Admin | Self::Certifier | Self::Reviewer)
    }

    /// Whether the role may review a form, that is, enter a second reading of it.
    pub const fn reviews(self) -> bool {
        matches!(self, Self::SuperAdmin | Self::Reviewer)
    }
}

/// Where an account may act: anywhere within a region, or at one station.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Scope {
    Region(RegionCode),
    Station(StationCode),
}

impl Scope {
    /// Reads a region code (`0` for everywhere) or a station code.
    pub fn parse(text: &str) -> Option<Self> {
        RegionCode::parse(text).map(Self::Region).or_else(|| StationCode::parse(text).map(Self::Station))
    }

    pub fn covers(self, station: StationCode) -> bool {
        match self {
            Self::Region(region) => region.contains(station.village()),
            Self::Station(own) => own == station,
        }
    }

    pub fn covers_region(self, region: RegionCode) -> bool {
        match self {
            Self::Region(own) => own.contains(region),
            Self::Station(_) => false,
        }
    }

    pub fn covers_scope(self, other: Self) -> bool {
        match other {
            Self::Region(region) => self.covers_region(region),
            Self::Station(station) => self.covers(station),
        }
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Region(region) => region.fmt(formatter),
            Self::Station(station) => station.fmt(formatter),
        }
    }
}

pub const USERNAME_BYTES_MAX: usize = 64;

/// Minimum size of a second factor's secret (RFC 4226, 4: 128 bits).
pub const SECRET_BYTES_MIN: usize = 16;
pub const SECRET_BYTES_MAX: usize = 64;

/// The first use of a one-time code.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct CodeUse {
    /// The idempotency key of the sign-in that used the code. It lets the client retry that sign-in if the response is
    /// lost.
    pub attempt: RequestKey,
    /// The most recent session that was opened with this one-time code.
    pub session: SessionId,
    /// When the code was first used.
    pub at: LogTime,
}

/// A one-time code, handed to the account holder on paper.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ActivationCode {
    /// SHA-256 over the user name and the code. A code has 80 random bits, so a slow hash is not needed.
    pub digest: [u8; 32],
    /// The first use; `None` while the code is unused.
    pub used: Option<CodeUse>,
}

/// A second factor: codes of six digits that change every 30 s (RFC 6238).
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SecondFactor {
    /// The secret that is shared with the holder's device.
    pub secret: Vec<u8>,
    /// Time step of the last code used. Codes of this step or an earlier one are refused.
    pub last_step: u64,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Account {
    pub id: AccountId,
    /// The user name: 1 to 64 characters of `a-z`, `0-9`, `.`, `-`, `_`.
    pub username: String,
    pub role: Role,
    /// The region or station in which the account may act.
    pub scope: Scope,
    /// The argon2id hash in PHC form, if a password is set. This crate does not parse it.
    pub password_hash: Option<String>,
    pub code: Option<ActivationCode>,
    pub second_factor: Option<SecondFactor>,
    /// Whether it may sign in and act.
    pub active: bool,
    /// Sessions opened at or before this log time are invalid. A password change or disabling the account advances this
    /// time.
    pub sessions_after: LogTime,
    /// The stored SMS key, from [`SMS_KEY_LEVEL`] on. It may be outdated, so read it with [`Self::current_sms_key`].
    pub sms_key: Option<SmsKey>,
}

/// The random key from which an officer's SMS secrets are derived. No route returns it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct SmsKey {
    pub bytes: [u8; 32],
    /// The account's `sessions_after` at the time this key was set. The key is valid only while the two are equal.
    pub sessions_after: LogTime,
}

/// From this feature level on, an unused code of the back office expires.
pub const CODE_EXPIRY_LEVEL: u32 = 11;
pub const CODE_DAYS_MAX: u64 = 30;

impl Account {
    /// Whether its code is one of the back office that was left unused for too long. Issuing such a code sets
    /// `sessions_after`. An account from before [`CODE_EXPIRY_LEVEL`] may lack that time, and keeps its code.
    pub fn code_has_expired(&self, level: u32, now: LogTime) -> bool {
        self.has_expiring_code(level)
            && now.ms_since(self.sessions_after) > CODE_DAYS_MAX * 24 * 60 * 60 * 1_000
    }

    fn has_expiring_code(&self, level: u32) -> bool {
        level >= CODE_EXPIRY_LEVEL
            && self.role != Role::Officer
            && self.code.as_ref().is_some_and(|code| code.used.is_none())
            && self.sessions_after != LogTime::default()
    }

    /// [`Self::ending_sessions`] while the credential stays. An unused code has no session, and must not get a later end.
    pub fn ending_sessions_only(&self, level: u32, now: LogTime) -> LogTime {
        if self.has_expiring_code(level) { self.sessions_after } else { self.ending_sessions(now) }
    }

    /// Returns the value to store in [`Self::sessions_after`] to end all existing sessions, including any opened in the
    /// current millisecond.
    pub fn ending_sessions(&self, now: LogTime) -> LogTime {
        now.max(self.sessions_after.plus_ms(1))
    }

    /// The SMS key. `None` if there is none, or if the account's sessions were ended after it was set.
    pub fn current_sms_key(&self) -> Option<[u8; 32]> {
        self.sms_key.filter(|key| key.sessions_after == self.sessions_after).map(|key| key.bytes)
    }
}

pub fn username_allowed(name: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b".-_".contains(&byte);
    !name.is_empty() && name.len() <= USERNAME_BYTES_MAX && name.bytes().all(allowed)
}

/// A session. Closing it deletes the row.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Session {
    pub id: SessionId,
    pub account: AccountId,
    pub opened_at: LogTime,
    /// Absolute expiry, in log time.
    pub expires_at: LogTime,
    pub idle_ms: u64,
    /// Log time of the last recorded use. It lags behind the actual last use by at most an eighth of `idle_ms`.
    pub seen_at: LogTime,
    pub address: Option<Address>,
}

impl Session {
    /// Whether the session is unexpired at `now`. Does not check that the account is active.
    pub const fn alive_at(&self, now: LogTime) -> bool {
        now.0 < self.expires_at.0 && now.0 < self.seen_at.plus_ms(self.idle_ms).0
    }

    pub const fn needs_touch(&self, now: LogTime) -> bool {
        now.ms_since(self.seen_at) >= self.idle_ms / 8
    }
}
