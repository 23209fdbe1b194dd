//! What can be wrong with a cluster. `rakit status`, `rakit health`, the rollout, the console, `/readyz` and the metric
//! `rakit_condition` all show these conditions, and judge nothing themselves.
//!
//! `list` declares each condition, and `detect` finds them in a node's status. A new condition needs a row, a rule, and
//! an entry in `samples.json`, with which the tests look for it in every outlet.

mod address;
mod detect;
mod list;
mod member_change;
pub mod readiness;
mod sites;

pub use address::{address_fault, card_warning, is_local_address};
pub use detect::{
    BACKUP_LAG_MS_MAX, LAG_ENTRIES_MAX, disks_refuse_forms, has_majority, lag, of, of_nodes, unreachable,
};
pub use list::*;
pub use member_change::{MemberChange, SiteRisk};
pub use sites::Survival;
use texts::{Bilingual, Language, Message};

use crate::dto::roles::NodeRole;

/// How much a condition matters, most severe first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Severity {
    /// The node or the cluster is unhealthy.
    Fault,
    /// It needs attention, but changes no exit code.
    Warning,
    /// It may be intended. It changes no exit code and raises no alert.
    Notice,
}

impl Severity {
    /// The name in JSON and in metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Fault => "fault",
            Self::Warning => "warning",
            Self::Notice => "notice",
        }
    }
}

/// How a condition affects a rollout.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Gate {
    Open,
    /// The rollout halts if a node has it after its restart. It blocks no restart, because new settings may be the fix.
    Restarted,
    /// While a voter has it, no other node may stop.
    Voter,
    /// While any member has it, no other node may stop.
    Member,
    /// No node may stop, not even the one that has it.
    Closed,
}

/// The fixed properties of a [`Kind`].
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Declaration {
    /// A stable name for scripts. Related kinds share one.
    pub code: &'static str,
    pub severity: Severity,
    pub gate: Gate,
    /// The Prometheus alert that covers it. Empty for a notice, and for a condition that only a command can find.
    pub alert: &'static str,
}

/// A condition that holds now.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Condition {
    pub kind: Kind,
    /// The node that has it; `None` for the whole cluster.
    pub node: Option<u64>,
    /// The original message of a check or of another program.
    pub cause: Option<String>,
    /// `cause` in both languages, if this release can translate it.
    pub translated_cause: Option<Message>,
    /// Whether `node` is a voter.
    votes: bool,
    message: Bilingual,
}

impl Condition {
    const fn new(kind: Kind, message: Bilingual) -> Self {
        Self { kind, node: None, cause: None, translated_cause: None, votes: false, message }
    }

    /// Names the node that has this condition.
    #[must_use]
    pub fn on(self, node: u64, role: NodeRole) -> Self {
        Self { node: Some(node), votes: role == NodeRole::Voter, ..self }
    }

    #[must_use]
    pub fn because(self, cause: &str) -> Self {
        Self { cause: Some(cause.to_owned()), ..self }
    }

    pub const fn code(&self) -> &'static str {
        self.kind.declaration().code
    }

    pub const fn severity(&self) -> Severity {
        self.kind.declaration().severity
    }

    pub const fn gate(&self) -> Gate {
        self.kind.declaration().gate
    }

    /// Whether this condition forbids stopping another node.
    pub const fn stops(&self) -> bool {
        match self.gate() {
            Gate::Open | Gate::Restarted => false,
            Gate::Voter => self.votes,
            Gate::Member | Gate::Closed => true,
        }
    }

    /// Whether the node is out of service, as it also is during an ordinary restart.
    pub const fn is_outage(&self) -> bool {
        matches!(
            self.kind,
            Kind::Silent
                | Kind::VoterUnreachable
                | Kind::MajorityUnreachable
                | Kind::ReaderUnreachable
                | Kind::NotReady
                | Kind::Drained
                | Kind::Behind
        )
    }

    /// Whether this is a fault of the cluster. The outage of an edge or a learner is a fault of that node only.
    pub fn harms_cluster(&self) -> bool {
        self.severity() == Severity::Fault && (self.votes || !self.is_outage())
    }

    /// What is wrong and what to do, without the cause.
    pub fn message(&self, language: Language) -> &str {
        self.message.text(language)
    }

    /// The cause. In English it stays the original, which also names the failed check.
    pub fn cause_in(&self, language: Language) -> Option<String> {
        let translated = self.translated_cause.as_ref().filter(|_| language != Language::English);
        translated.map(|cause| cause.text(language)).or_else(|| self.cause.clone())
    }

    /// The message with its cause.
    pub fn text(&self, language: Language) -> String {
        let message = self.message(language);
        self.cause_in(language).map_or_else(|| message.to_owned(), |cause| format!("{message}: {cause}"))
    }
}
