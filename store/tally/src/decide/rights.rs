//! Authenticates and authorises a command's caller (R02). Uses the stored accounts and sessions as they are when the
//! entry is applied, and checks expiry against log time.

use crate::account::{Account, CERTIFIER_FORMS_LEVEL, Role, Scope, Session};
use crate::command::Command;
use crate::ids::SessionId;
use crate::outcome::Refusal;
use crate::principal::Principal;
use crate::region::StationCode;
use crate::row::{Row, RowKey};

use super::draft::{Case, Draft};
use super::error::Stop;

/// An authenticated caller.
pub(super) enum Caller<'a> {
    System,
    /// An operator who sent the request to the `ops` listener.
    Operator,
    /// An active account. `session` is its valid session, or `None` for an SMS.
    Account {
        account: &'a Account,
        session: Option<SessionId>,
    },
    Public,
}

/// Authenticates the caller. A session is valid if it exists, has not expired, was opened after the last password
/// change, and its account is active.
pub(super) fn authenticate<'a>(case: &Case<'a>, command: &Command) -> Result<Caller<'a>, Stop> {
    let (id, session) = match case.header.principal {
        Principal::System => return Ok(Caller::System),
        Principal::Operator => return Ok(Caller::Operator),
        Principal::Public => return Ok(Caller::Public),
        Principal::Session { account, session }
        | Principal::Import { account, session, .. }
        | Principal::Resend { account, session }
        | Principal::Shown { account, session, .. } => (account, session),
        Principal::Sms { account, sessions_after } => {
            let is_valid = |account: &&Account| account.active && account.sessions_after == sessions_after;
            let account = case.rows.account(account)?.filter(is_valid).ok_or(Refusal::Unauthenticated)?;
            let is_form = matches!(command, Command::OnForm { step, .. } if step.submission().is_some());
            if !is_form || account.role != Role::Officer {
                return Err(Refusal::Forbidden.into());
            }
            return Ok(Caller::Account { account, session: None });
        }
    };
    let row = case.rows.session(session)?.filter(|row| row.account == id).ok_or(Refusal::Unauthenticated)?;
    let account = case.rows.account(id)?.ok_or(Refusal::Unauthenticated)?;
    let alive = row.alive_at(case.now) && row.opened_at > account.sessions_after && account.active;
    if !alive {
        return Err(Refusal::Unauthenticated.into());
    }
    Ok(Caller::Account { account, session: Some(session) })
}

/// Updates the last-use time of the caller's session, if an update is due.
pub(super) fn touch_session(case: &Case<'_>, caller: &Caller<'_>, draft: &mut Draft) -> Result<(), Stop> {
    let Caller::Account { session: Some(session), .. } = caller else { return Ok(()) };
    if let Some(row) = case.rows.session(*session)?.filter(|row| row.needs_touch(case.now)) {
        draft.put(RowKey::Session(*session), Row::Session(Session { seen_at: case.now, ..*row }));
    }
    Ok(())
}

impl<'a> Caller<'a> {
    /// Checks that the caller may run housekeeping commands, such as `Mark`, `Found` or `OpenSession`. Only the system
    /// and operators may.
    pub(super) const fn housekeeping(&self) -> Result<(), Refusal> {
        match self {
            Self::System | Self::Operator => Ok(()),
            Self::Account { .. } | Self::Public => Err(Refusal::Forbidden),
        }
    }

    /// Checks that the caller may manage accounts with this role and scope. The system and operators always pass. An
    /// account passes if its own role governs `role` and its own scope contains `scope`.
    pub(super) fn governs(&self, role: Role, scope: Scope) -> Result<(), Refusal> {
        match self {
            Self::System | Self::Operator => Ok(()),
            Self::Account { account, .. }
                if account.role.governs(role) && account.scope.covers_scope(scope) =>
            {
                Ok(())
            }
            Self::Account { .. } | Self::Public => Err(Refusal::Forbidden),
        }
    }

    /// Checks that the caller may define master data. The caller must be an operator, or a super admin for whose scope
    /// `covers` returns true.
    pub(super) fn master_data(&self, covers: impl Fn(Scope) -> bool) -> Result<(), Refusal> {
        match self {
            Self::Operator => Ok(()),
            Self::Account { account, .. } if account.role == Role::SuperAdmin && covers(account.scope) => {
                Ok(())
            }
            Self::System | Self::Account { .. } | Self::Public => Err(Refusal::Forbidden),
        }
    }

    /// Checks that the caller may act on a station's form. The caller must be an account whose role allows the action
    /// and whose scope contains the station.
    pub(super) fn station_step(
        &self,
        takes: impl Fn(Role) -> bool,
        station: StationCode,
    ) -> Result<&'a Account, Refusal> {
        match self {
            Self::Account { account, .. } if takes(account.role) && account.scope.covers(station) => {
                Ok(account)
            }
            Self::System | Self::Operator | Self::Account { .. } | Self::Public => Err(Refusal::Forbidden),
        }
    }

    /// Checks that the caller may report or correct the station's form at this feature level.
    pub(super) fn enters_form(&self, level: u32, station: StationCode) -> Result<&'a Account, Refusal> {
        self.station_step(
            if level >= CERTIFIER_FORMS_LEVEL { Role::enters_forms } else { Role::reports },
            station,
        )
    }

    /// Only anonymous callers may complain, so that an officer's complaint carries no more weight than a voter's.
    pub(super) const fn complains(&self) -> Result<(), Refusal> {
        match self {
            Self::Public => Ok(()),
            Self::System | Self::Operator | Self::Account { .. } => Err(Refusal::Forbidden),
        }
    }
}
