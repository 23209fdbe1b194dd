//! Whether the count survives the loss of any one site.
//!
//! Invariant: a form or a photo on the nodes is acknowledged by a majority of the voters. So if the voters outside each
//! site are a majority, one of them has it. They keep accepting forms if one of them reaches that majority.

use std::collections::BTreeSet;

use texts::{Language, text};

use super::{Condition, LAG_ENTRIES_MAX, lag, list};
use crate::dto::cluster::{Cluster, Member, Signals};
use crate::dto::roles::{DiskState, NodeRole};

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Survival {
    /// No voter has a site.
    NoSites,
    Survives,
    AtRisk(Box<Condition>),
}

impl Survival {
    /// Judges the members as they are now.
    pub fn of(cluster: &Cluster) -> Self {
        Self::with(&cluster.nodes, |leader, member| is_sound(member, cluster) && is_linked(leader, member))
    }

    /// Judges the members as if `stopped` were down too.
    pub fn without(cluster: &Cluster, stopped: u64) -> Self {
        Self::with(&cluster.nodes, |leader, member| {
            member.id != stopped && is_sound(member, cluster) && is_linked(leader, member)
        })
    }

    /// Judges only where the voters are, as if all of them were running.
    pub fn of_layout(members: &[Member]) -> Self {
        Self::with(members, |_, _| true)
    }

    /// `follows(leader, member)` says whether the member would acknowledge that leader's entries.
    fn with(members: &[Member], follows: impl Fn(&Member, &Member) -> bool) -> Self {
        let voters: Vec<&Member> = members.iter().filter(|member| member.role == NodeRole::Voter).collect();
        let sites: BTreeSet<&str> = voters.iter().filter_map(|voter| voter.site.as_deref()).collect();
        let outside = |site: &str| -> Vec<&Member> {
            voters.iter().copied().filter(|voter| voter.site.as_deref() != Some(site)).collect()
        };
        let largest = sites.iter().map(|site| (outside(site).len(), site)).min();
        let up_outside = |site: &str| {
            let left = outside(site);
            let leaders = left.iter().filter(|leader| follows(leader, leader));
            leaders
                .map(|leader| left.iter().filter(|voter| follows(leader, voter)).count())
                .max()
                .unwrap_or(0)
        };
        let most_needed = sites.iter().map(|site| (up_outside(site), site)).min();
        let Some(((others, largest), (left, most_needed))) = largest.zip(most_needed) else {
            return Self::NoSites;
        };
        let needed = voters.len() / 2 + 1;
        let there = voters.len() - others;
        let risk = if there >= needed {
            list::site_has_majority(largest, there, voters.len())
        } else if let Some(voter) = voters.iter().find(|voter| voter.site.is_none()) {
            list::site_unknown(voter.id)
        } else if others < needed {
            list::site_has_half(largest)
        } else if left < needed {
            list::site_needed(most_needed, left, needed)
        } else {
            return Self::Survives;
        };
        Self::AtRisk(Box::new(risk))
    }

    pub fn risk(self) -> Option<Condition> {
        match self {
            Self::AtRisk(risk) => Some(*risk),
            Self::NoSites | Self::Survives => None,
        }
    }

    /// The answer in one sentence; `None` for a cluster without sites. `answers` are the statuses that are at hand: only
    /// a voter itself knows whether it lacks photos.
    pub fn summary(&self, members: &[Member], answers: &[&Cluster], language: Language) -> Option<String> {
        match self {
            Self::NoSites => None,
            Self::AtRisk(risk) => Some(risk.message(language).to_owned()),
            Self::Survives => {
                let photos = photos(members, answers, language);
                Some(text!(
                    language,
                    "penghitungan bertahan bila satu lokasi mana pun hilang, dengan semua formulir yang sudah diakui{photos}",
                    "the count survives the loss of any one site, with every acknowledged form{photos}"
                ))
            }
        }
    }
}

/// The end of the sentence. A restore gives the photos to one node only, so the layout alone promises nothing about them.
fn photos(members: &[Member], answers: &[&Cluster], language: Language) -> String {
    let signals_of = |id: u64| answers.iter().find(|status| status.node == id)?.signals.as_ref();
    let voters = members.iter().filter(|member| member.role == NodeRole::Voter && member.reachable);
    let signals: Vec<Option<&Signals>> = voters.map(|voter| signals_of(voter.id)).collect();
    if answers.iter().filter_map(|status| status.signals.as_ref()).any(|signals| signals.bucket_in_use) {
        text!(
            language,
            "; foto bergantung pada replikasi bucket",
            "; photos depend on the replication of the bucket"
        )
    } else if signals.iter().flatten().any(|signals| signals.attachments_to_fetch > 0) {
        text!(language, "; sebagian foto masih disalin", "; some photos are still being copied")
    } else if signals.contains(&None) {
        text!(
            language,
            "; untuk foto, tanyakan semua simpul dengan rakit health",
            "; for photos, ask all nodes with rakit health",
        )
    } else {
        text!(language, " beserta fotonya", " and photo")
    }
}

pub(super) fn is_linked(one: &Member, other: &Member) -> bool {
    !one.unreached.contains(&other.id) && !other.unreached.contains(&one.id)
}

/// Whether the member can acknowledge new log entries.
pub(super) fn is_sound(member: &Member, cluster: &Cluster) -> bool {
    member.reachable
        && member.lost_index.is_none()
        && member.disk < DiskState::Critical
        && lag(member, cluster).is_none_or(|entries| entries <= LAG_ENTRIES_MAX)
}

pub(super) fn leader_elsewhere(cluster: &Cluster) -> Option<Condition> {
    let voters = || cluster.nodes.iter().filter(|member| member.role == NodeRole::Voter);
    let best = cluster
        .preferred_sites
        .iter()
        .find(|site| voters().any(|voter| voter.site.as_ref() == Some(site)))?;
    let leader = voters().find(|member| Some(member.id) == cluster.leader)?;
    (leader.site.as_ref() != Some(best)).then(|| list::leader_elsewhere(leader.id, best))
}
