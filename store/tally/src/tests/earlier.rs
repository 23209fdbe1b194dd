//! Tests for defining the totals of an earlier election.

use alloc::borrow::ToOwned as _;

use crate::command::Command;
use crate::earlier::{Contestant, EarlierResult};
use crate::outcome::{DefinitionProblem, Outcome, Refusal};
use crate::region::RegionCode;

use super::world::{ADMIN, OFFICER, at_level, ppwp};

fn nation(names: &[&str]) -> Command {
    let contestant = |name: &&str| Contestant { name: (*name).to_owned(), votes: 7, number_now: None };
    let contestants = names.iter().map(contestant).collect();
    let result = EarlierResult { region: RegionCode::NATION, name: "2019".to_owned(), contestants };
    Command::DefineEarlier { contest: ppwp(), results: [result].into() }
}

#[test]
fn past_election_result_can_be_replaced_or_removed() {
    let mut world = at_level(5);
    let steps: [(&[&str], _); 5] = [
        (&["A"], (1, 0, 0)),
        (&["A"], (0, 0, 1)),
        (&["A", "B"], (0, 1, 0)),
        (&[], (0, 1, 0)),
        (&[], (0, 0, 1)),
    ];
    for (names, (created, changed, unchanged)) in steps {
        assert_eq!(world.accept(ADMIN, nation(names)), Outcome::Defined { created, changed, unchanged });
    }
}

#[test]
fn past_election_result_is_refused_if_forbidden_or_malformed() {
    assert_eq!(at_level(4).refusal(ADMIN, nation(&["A"])), Refusal::LevelTooLow { level: 4 });
    let mut world = at_level(5);
    assert_eq!(world.refusal(OFFICER, nation(&["A"])), Refusal::Forbidden);
    let malformed = Refusal::DefinitionConflict(DefinitionProblem::Malformed { position: 0 });
    assert_eq!(world.refusal(ADMIN, nation(&["A\nB"])), malformed);
}
