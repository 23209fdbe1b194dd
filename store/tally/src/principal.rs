//! The sender of a command.

use crate::ids::{AccountId, ImportId, LogTime, SessionId};

/// From this feature level on, a step can depend on the state that its page showed.
pub const SHOWN_LEVEL: u32 = 11;

/// The sender of a command. Its rights are checked when the entry is applied, against the stored accounts and sessions.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Principal {
    /// The system itself. It creates the first account, advances the replicated clock (`LogTime`) and allocates node
    /// numbers. No user request can act as the system.
    System,
    /// An operator at the ops listener (loopback or a client certificate of this cluster).
    Operator,
    Session {
        account: AccountId,
        session: SessionId,
    },
    /// An anonymous member of the public. All of them share this one principal.
    Public,
    /// An officer who sent an SMS that a node has verified. This principal can only report and correct forms.
    Sms {
        account: AccountId,
        /// The value of the account's `sessions_after` when the SMS was verified. If that value has changed since, the
        /// command is refused.
        sessions_after: LogTime,
    },
    /// A session that writes for an import. It has the session's rights, and its events name the import.
    Import {
        account: AccountId,
        session: SessionId,
        import: ImportId,
    },
    /// A session that repeats a write which was acknowledged in an earlier epoch, and lost. It has the session's rights,
    /// and its events are counted.
    Resend {
        account: AccountId,
        session: SessionId,
    },
    /// A session whose page showed the form as of this log index. It has the session's rights, and its step is refused if
    /// the form has changed since. The revision does not show every change: a hold keeps it, and the first real form has
    /// that of the first practice form.
    Shown {
        account: AccountId,
        session: SessionId,
        index: u64,
    },
}

impl Principal {
    /// The account under which request keys are stored.
    pub const fn account(self) -> AccountId {
        match self {
            Self::System | Self::Operator => AccountId::SYSTEM,
            Self::Session { account, .. }
            | Self::Sms { account, .. }
            | Self::Import { account, .. }
            | Self::Resend { account, .. }
            | Self::Shown { account, .. } => account,
            Self::Public => AccountId::PUBLIC,
        }
    }

    pub const fn resends(self) -> bool {
        matches!(self, Self::Resend { .. })
    }

    pub const fn shown_index(self) -> Option<u64> {
        if let Self::Shown { index, .. } = self { Some(index) } else { None }
    }

    pub const fn import(self) -> Option<ImportId> {
        if let Self::Import { import, .. } = self { Some(import) } else { None }
    }
}
