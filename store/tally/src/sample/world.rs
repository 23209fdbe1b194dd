//! Runs the sample country on the in-memory model.

use alloc::vec::Vec;

use crate::command::{Header, Item, Proposal};
use crate::ids::{LogTime, NodeId};
use crate::model::Model;
use crate::outcome::{Answer, Outcome};
use crate::principal::Principal;

use super::country::Country;
use super::parts::{FOUNDED_AT, item};

/// A `Model`, together with a log index and a simulated clock.
#[derive(Clone, Debug)]
pub struct World {
    pub model: Model,
    /// Index of the last entry.
    pub index: u64,
    /// The leader's clock in milliseconds. Each entry advances it by one.
    pub now: u64,
}

impl World {
    pub fn empty() -> Self {
        Self { model: Model::default(), index: 0, now: FOUNDED_AT }
    }

    /// A world in which the country is created and its accounts are signed in. Each command gets its own log entry.
    ///
    /// # Panics
    /// If a command is refused.
    pub fn founded(country: &Country) -> Self {
        let mut world = Self::empty();
        let master_data = country.master_data().into_iter().map(|command| (Principal::Operator, command));
        let sign_in = country.sign_in().into_iter().map(|command| (Principal::System, command));
        for (principal, command) in master_data.chain(sign_in) {
            for answer in world.entry(principal, [item(command)].into()) {
                assert!(!matches!(answer.outcome, Outcome::Refused(_)), "founding failed: {answer:?}");
            }
        }
        world
    }

    /// Applies one log entry.
    ///
    /// # Panics
    /// If no decision can be made, which is a bug or a damaged state.
    pub fn entry(&mut self, principal: Principal, items: Vec<Item>) -> Vec<Answer> {
        self.index += 1;
        self.now += 1;
        let header = Header { principal, node: NodeId(1), proposed_at: LogTime(self.now) };
        let answers = self.model.apply(&Proposal { header, items }, self.index, 3);
        answers.unwrap_or_else(|error| panic!("entry {} cannot be applied: {error:?}", self.index))
    }
}
