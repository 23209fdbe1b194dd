//! The input of the readiness check, and the states of its lines.

use texts::{Language, text};

use crate::conditions::{Condition, Kind};
use crate::dto::cluster::{Cluster, Member};
use crate::dto::readiness::Readiness;

/// The result of a check, most severe first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum State {
    /// The count cannot run like this.
    Failed,
    /// The count can run, at a risk.
    Warning,
    Unchecked,
    Ok,
}

impl State {
    /// The name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Failed => "failed",
            Self::Warning => "warning",
            Self::Unchecked => "unchecked",
            Self::Ok => "ok",
        }
    }

    pub fn word(self, language: Language) -> String {
        match self {
            Self::Failed => text!(language, "GAGAL", "FAILED"),
            Self::Warning => text!(language, "peringatan", "warning"),
            Self::Unchecked => text!(language, "belum diperiksa", "not checked"),
            Self::Ok => text!(language, "baik", "ok"),
        }
    }
}

/// A state with its text.
pub(super) type Finding = (State, String);

/// What happened when a client opened the officers' address.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Probe {
    NotTried,
    /// A browser asked for this host. Its user may have clicked a certificate warning away.
    Browser {
        host: String,
    },
    /// The entry app answered, with a certificate that the system's authorities accept.
    Trusted,
    /// The TLS handshake failed at the certificate.
    Untrusted,
    /// Neither the entry app nor this cluster answered, for this reason.
    Failed(String),
}

/// What happened at one address of the officers' name.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AddressProbe {
    pub address: std::net::IpAddr,
    pub probe: Probe,
    /// The node that served the entry app there.
    pub node: Option<u64>,
    /// Whether any HTTP response came from there.
    pub has_answered: bool,
}

impl Probe {
    /// The result for a name. A browser fails over from an address that does not answer, but not from a wrong answer
    /// or a refused certificate.
    pub fn of_name(addresses: &[AddressProbe]) -> Self {
        let decisive = addresses.iter().min_by_key(|address| match address.probe {
            Self::Failed(_) if address.has_answered => 0,
            Self::Untrusted => 1,
            Self::Trusted => 2,
            Self::Failed(_) | Self::NotTried | Self::Browser { .. } => 3,
        });
        decisive.map_or(Self::NotTried, |address| address.probe.clone())
    }
}

#[derive(Clone, Debug)]
pub struct Evidence<'a> {
    /// The answer that counts for the replicated state: that of the node with the highest index.
    pub newest: &'a Readiness,
    /// The answers of all nodes that were asked, `newest` among them.
    pub answers: &'a [Readiness],
    pub conditions: &'a [Condition],
    pub probe: Probe,
    /// Each address of the officers' name; empty if they were not tried.
    pub addresses: &'a [AddressProbe],
    pub language: Language,
}

impl Readiness {
    /// The address that cards are printed with.
    pub fn officers_url(&self) -> &str {
        let members = self.cluster.own().into_iter().chain(&self.cluster.nodes);
        let mut urls = self.common_url.iter().chain(members.map(|member| &member.officer_url));
        urls.find(|url| !url.is_empty()).map_or("", String::as_str)
    }
}

impl Evidence<'_> {
    pub(super) const fn cluster(&self) -> &Cluster {
        &self.newest.cluster
    }

    /// Whether a clerk reads the check in the back office. Its texts then name that page, not a command.
    pub(super) const fn is_for_clerk(&self) -> bool {
        matches!(self.probe, Probe::Browser { .. })
    }

    /// The remedy for this reader. The back office is in Indonesian only.
    pub(super) fn remedy(&self, in_back_office: &str, command: String) -> String {
        if self.is_for_clerk() { in_back_office.to_owned() } else { command }
    }

    /// The conditions that `is_meant` selects, as one text. `None` if there is none.
    pub(super) fn texts(&self, is_meant: impl Fn(&Condition) -> bool) -> Option<String> {
        let found = self.conditions.iter().filter(|one| is_meant(one));
        let texts: Vec<String> = found.map(|one| one.text(self.language)).collect();
        (!texts.is_empty()).then(|| texts.join(". "))
    }

    pub(super) fn of_kinds(&self, state: State, kinds: &[Kind]) -> Option<Finding> {
        self.texts(|one| kinds.contains(&one.kind)).map(|text| (state, text))
    }

    /// An `Unchecked` finding if a member that `matters` gave no answer.
    pub(super) fn unasked(&self, matters: impl Fn(&Member) -> bool) -> Option<Finding> {
        let has_answered = |id| self.answers.iter().any(|answer| answer.cluster.node == id);
        let members =
            self.cluster().nodes.iter().filter(|member| matters(member) && !has_answered(member.id));
        let nodes = members.map(|member| member.id.to_string()).collect::<Vec<_>>().join(", ");
        let command = text!(
            self.language,
            "tanyakan semua simpul dengan `rakit ready`",
            "ask all nodes with `rakit ready`"
        );
        let remedy = self.remedy("muat ulang halaman ini, dan hubungi teknisi kalau tetap begitu", command);
        let text = text!(
            self.language,
            "belum ada jawaban dari simpul {nodes}; {remedy}",
            "there is no answer from node {nodes}; {remedy}"
        );
        (!nodes.is_empty()).then_some((State::Unchecked, text))
    }
}
