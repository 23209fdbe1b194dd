//! What a change of the members does to the survival of a site's loss. The routes and the commands share this rule.

use super::{Condition, Survival};
use crate::dto::cluster::Member;
use crate::dto::roles::NodeRole;

#[derive(Clone, Copy, Debug)]
pub enum MemberChange<'a> {
    Promote(u64),
    Remove(u64),
    Replace { old: u64, new: u64 },
    Relocate(u64, Option<&'a str>),
}

#[derive(Clone, Debug)]
pub struct SiteRisk {
    pub finding: Condition,
    /// Whether the change needs the operator's consent. The removal of an unreachable voter does not, so that an outage
    /// never blocks its own repair.
    pub needs_consent: bool,
}

impl MemberChange<'_> {
    /// `None` if the count would survive the loss of any site, or if no voter has one.
    pub fn risk(self, members: &[Member]) -> Option<SiteRisk> {
        let (promoted, removed) = match self {
            Self::Promote(id) => (Some(id), None),
            Self::Remove(id) => (None, Some(id)),
            Self::Replace { old, new } => (Some(new), Some(old)),
            Self::Relocate(..) => (None, None),
        };
        let (gone, mut after): (Vec<Member>, Vec<Member>) =
            members.iter().cloned().partition(|member| Some(member.id) == removed);
        // One request can add a node and make it a voter. It has no site yet.
        if let Some(id) = promoted.filter(|id| members.iter().all(|member| member.id != *id)) {
            after.extend(members.first().map(|model| Member { id, site: None, ..model.clone() }));
        }
        for member in &mut after {
            if Some(member.id) == promoted {
                member.role = NodeRole::Voter;
            }
            if let Self::Relocate(id, site) = self
                && id == member.id
            {
                member.site = site.map(str::to_owned);
            }
        }
        let is_repair = gone.iter().any(|member| member.role == NodeRole::Voter && !member.reachable);
        let needs_consent = Survival::of_layout(members) == Survival::Survives && !is_repair;
        Some(SiteRisk { finding: Survival::of_layout(&after).risk()?, needs_consent })
    }
}
