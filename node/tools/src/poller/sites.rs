//! What the nodes' answers say about sites: the survival of the count, and the round trips.

use std::collections::BTreeMap;

use api_contract::conditions::{Condition, Survival};
use api_contract::dto::cluster::{Cluster, Member};
use node_setup::messages::language;
use node_setup::text;
use serde_json::{Value, json};
use tally::ids::NodeId;

use super::Answers;

pub struct SiteReport<'a> {
    answers: &'a Answers,
    /// The leader's answer, or else the newest. Members that were asked and did not answer are unreachable in it.
    cluster: Option<Cluster>,
}

impl<'a> SiteReport<'a> {
    pub fn of(answers: &'a Answers) -> Self {
        let leader = answers.leader().and_then(|leader| answers.nodes.get(&leader));
        let mut cluster = leader.or_else(|| answers.newest()).cloned();
        let unasked = answers.unasked();
        for member in cluster.iter_mut().flat_map(|cluster| &mut cluster.nodes) {
            let id = NodeId(member.id);
            member.reachable &= answers.nodes.contains_key(&id) || unasked.contains(&id);
        }
        Self { answers, cluster }
    }

    fn members(&self) -> &[Member] {
        self.cluster.as_ref().map_or(&[], |cluster| &cluster.nodes)
    }

    fn preferred(&self) -> &[String] {
        self.cluster.as_ref().map_or(&[], |cluster| &cluster.preferred_sites)
    }

    pub fn has_sites(&self) -> bool {
        self.members().iter().any(|member| member.site.is_some())
    }

    fn summary(&self) -> Option<String> {
        let answers: Vec<&Cluster> = self.answers.nodes.values().collect();
        self.survival().summary(self.members(), &answers, language())
    }

    fn survival(&self) -> Survival {
        self.cluster.as_ref().map_or(Survival::NoSites, Survival::of)
    }

    /// The longest round trip between the nodes of each two sites, in microseconds.
    fn round_trips(&self) -> BTreeMap<(&str, &str), u64> {
        let mut longest = BTreeMap::new();
        for status in self.answers.nodes.values() {
            let Some(here) = status.own().and_then(|own| own.site.as_deref()) else { continue };
            let measured =
                status.nodes.iter().filter_map(|peer| peer.site.as_deref().zip(peer.round_trip_us));
            for (there, us) in measured {
                let known = longest.entry((here.min(there), here.max(there))).or_default();
                *known = us.max(*known);
            }
        }
        longest
    }

    pub fn json(&self) -> Value {
        let survival = self.survival();
        let trips = self.round_trips().into_iter();
        json!({
            "survives": (survival != Survival::NoSites).then(|| survival == Survival::Survives),
            "summary": self.summary(),
            "preferred": self.preferred(),
            "round_trips": trips.map(|((from, to), us)| json!({"from": from, "to": to, "us": us})).collect::<Vec<_>>(),
        })
    }

    /// Lines for an operator; none without sites. They omit the summary if one of the `shown` conditions is the same.
    pub fn lines(&self, shown: &[Condition]) -> Vec<String> {
        let trip = |((from, to), us): ((&str, &str), u64)| {
            let (whole, tenths) = (us / 1_000, us / 100 % 10);
            text!("{from} ke {to} {whole},{tenths} ms", "{from} to {to} {whole}.{tenths} ms")
        };
        let trips = self.round_trips().into_iter().map(trip).collect::<Vec<_>>().join("; ");
        let preferred = self.preferred().join(", ");
        let lines = [
            (!trips.is_empty()).then(|| text!("waktu pulang pergi: {trips}", "round trips: {trips}")),
            (self.has_sites() && !preferred.is_empty()).then(|| {
                text!("lokasi pilihan untuk pemimpin: {preferred}", "preferred to lead: {preferred}")
            }),
            self.summary().filter(|summary| shown.iter().all(|one| one.message(language()) != summary)),
        ];
        lines.into_iter().flatten().collect()
    }

    /// A warning if the count survives the loss of a site now, but not while one of `nodes` restarts.
    pub fn restart_warning(&self, nodes: &[NodeId]) -> Option<String> {
        let cluster = self.cluster.as_ref()?;
        let needed = nodes.iter().filter(|node| Survival::without(cluster, node.0) != Survival::Survives);
        let numbers = needed.map(|node| node.0.to_string()).collect::<Vec<_>>().join(", ");
        (self.survival() == Survival::Survives && !numbers.is_empty()).then(|| {
            text!(
                "penghitungan berhenti bila satu lokasi lain hilang selama salah satu simpul ini dinyalakan ulang: {numbers}",
                "the count stops if another site is lost while one of these nodes restarts: {numbers}"
            )
        })
    }
}
