//! The sites of nodes.

use alloc::string::String;
use alloc::vec::Vec;

use crate::command::Command;
use crate::ids::NodeId;
use crate::outcome::Refusal;
use crate::principal::Principal;
use crate::row::{Row, RowKey};
use crate::sites::{NODES_MAX, PREFERRED_MAX, SITES_LEVEL, SitesChange};
use crate::units::to_u64;

use super::world::{ADMIN, at_level};

fn place(nodes: &[(u64, Option<&str>)]) -> Command {
    let nodes = nodes.iter().map(|(id, site)| (NodeId(*id), site.map(String::from))).collect();
    Command::SetSites(SitesChange { nodes, preferred: None })
}

fn prefer(sites: &[&str]) -> Command {
    let preferred = Some(sites.iter().copied().map(String::from).collect());
    Command::SetSites(SitesChange { nodes: Vec::new(), preferred })
}

#[test]
fn sites_need_their_feature_level_and_an_operator() {
    let too_low = at_level(SITES_LEVEL - 1).refusal(Principal::System, prefer(&["a"]));
    assert_eq!(too_low, Refusal::LevelTooLow { level: 9 });
    assert_eq!(at_level(SITES_LEVEL).refusal(ADMIN, prefer(&["a"])), Refusal::Forbidden);
}

#[test]
fn sites_change_keeps_omitted_values() {
    let mut world = at_level(SITES_LEVEL);
    world.accept(Principal::System, place(&[(3, Some("c")), (1, Some("a")), (2, Some("a"))]));
    world.accept(Principal::System, prefer(&["b", "a"]));
    world.accept(Principal::System, place(&[(2, Some("b")), (3, None)]));
    let Some(Row::Sites(sites)) = world.model.rows().get(&RowKey::Sites) else { panic!("no row") };
    assert_eq!([1, 2, 3].map(|id| sites.of(NodeId(id))), [Some("a"), Some("b"), None]);
    assert_eq!([1, 2, 3].map(|id| sites.rank(NodeId(id))), [1, 0, 2]);
}

#[test]
fn wrong_names_and_long_lists_of_sites_are_refused() {
    let mut world = at_level(SITES_LEVEL);
    for name in ["", "Jakarta", "a b", "<a>", &"a".repeat(64)] {
        world.refusal(Principal::System, place(&[(1, Some(name))]));
        world.refusal(Principal::System, prefer(&[name]));
    }
    world.refusal(Principal::System, prefer(&["a"; PREFERRED_MAX + 1]));
    let many: Vec<_> = (0..=to_u64(NODES_MAX)).map(|id| (id, Some("a"))).collect();
    world.refusal(Principal::System, place(&many));
    assert!(!world.model.rows().contains_key(&RowKey::Sites));
}
