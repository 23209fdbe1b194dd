//! A sample country on the in-memory model. Three nodes sign its log, and a recount uses only the published files.

use std::sync::Arc;

use tally::amendment::Amendment;
use tally::command::{Command, FormStep, Principal};
use tally::contest::Contest;
use tally::election::Catalog;
use tally::form::Form;
use tally::ids::{ContestId, NodeId};
use tally::log::{CheckpointKind, Entry, LogCommand, NodeSignature, SignedText};
use tally::outcome::Outcome;
use tally::query::{RowVisitor, StateQueries};
use tally::region::StationCode;
use tally::row::{Change, Row, RowKey};
use tally::sample::{self, ADMIN, Country, item, ppwp};
use tally::station::Submission;
use tlog::key::{KeyRole, SigningKey};
use tlog::tile::{Tile, TileKind, entries};

use crate::checkpoint::Statement;
use crate::forms::{Options, options_text};
use crate::keys::KeyList;
use crate::reader;
use crate::recount::{CheckedEntry, Recount};

#[derive(Clone)]
pub(super) struct World(pub(super) sample::World, Catalog);

impl StateQueries for World {
    type Error = Change;

    fn index(&self) -> u64 {
        self.0.index
    }

    fn row(&self, key: &RowKey) -> Result<Option<Row>, Change> {
        Ok(self.0.model.rows().get(key).cloned())
    }

    fn rows(&self, first: &RowKey, last: &RowKey, visit: &mut RowVisitor<'_>) -> Result<(), Change> {
        let mut rows = self.0.model.rows().range(first..=last);
        rows.any(|(key, row)| visit(key.clone(), row.clone()).is_break());
        Ok(())
    }

    fn missing_event(&self, change: Change) -> Change {
        change
    }

    fn contests(&self) -> Result<Vec<Arc<Contest>>, Change> {
        Ok(self.contest(&ppwp())?.into_iter().collect())
    }

    fn contest(&self, id: &ContestId) -> Result<Option<Arc<Contest>>, Change> {
        Ok(if let Some(Row::Contest(contest)) = self.row(&RowKey::Contest(*id))? {
            Some(contest)
        } else {
            None
        })
    }

    fn catalog(&self) -> &Catalog {
        &self.1
    }
}

/// The code of test station `number`. The stations are spread over two provinces, four districts and eight villages.
pub(super) fn station(number: u64) -> StationCode {
    let village = 1_101_012_001 + number % 2 * 100_000_000 + number / 2 % 2 * 10_000 + number / 4 % 2;
    StationCode::new(village * 1000 + number / 8 + 1).unwrap()
}

pub(super) fn submission(votes: [u32; 3]) -> Submission {
    let form = Form { votes: votes.into(), valid: Some(votes.iter().sum()), ..Form::default() };
    let confirm = (1..=40).filter_map(tally::rules::RuleId::new).collect();
    Submission { form, confirm, reason: Some("sesuai kertas".into()), ..Submission::default() }
}

pub(super) fn report(number: u64) -> Command {
    let votes = u32::try_from(number % 90).unwrap();
    FormStep::Report { submission: submission([votes, 100 - votes, 7]) }.on(ppwp(), station(number))
}

pub(super) fn amend(amendment: Amendment) -> Command {
    Command::Amend { amendment, reason: "SK 1".into() }
}

pub(super) fn key(origin: &str, seed: u8) -> SigningKey {
    SigningKey::new(origin, KeyRole::Log, &[seed; 32]).unwrap()
}

impl World {
    /// A world at the last feature level without a transparency log, as old data replays it.
    pub(super) fn new(stations: u64) -> Self {
        let world = sample::World::founded(&Country::with_stations((0..stations).map(station)));
        let catalog = tally::model::catalog(world.model.rows());
        let mut world = Self(world, catalog);
        loop {
            let mut next = world.clone();
            next.raise_to(world.ledger().unwrap().level + 1);
            if next.clone().ask(Principal::System, Command::Log(LogCommand::Extend)) == Outcome::Done {
                return world;
            }
            world = next;
        }
    }

    fn raise_to(&mut self, goal: u32) {
        for level in self.ledger().unwrap().level + 1..=goal {
            self.ask(Principal::Operator, Command::RaiseLevel { level });
        }
        assert_eq!(self.ledger().unwrap().level, goal);
    }

    pub(super) fn ask(&mut self, principal: Principal, command: Command) -> Outcome {
        self.0.entry(principal, vec![item(command)]).remove(0).outcome
    }

    pub(super) fn report(&mut self, numbers: std::ops::Range<u64>) {
        for answer in self.0.entry(ADMIN, numbers.map(report).map(item).collect()) {
            assert!(!matches!(answer.outcome, Outcome::Refused(_)), "{answer:?}");
        }
    }

    pub(super) fn command(&mut self, command: LogCommand) {
        assert_eq!(self.ask(Principal::System, Command::Log(command)), Outcome::Done);
    }

    /// Raises the feature level to the floor, and gives nodes 1 to 3 a key each, seeded with the node's number.
    pub(super) fn raise(&mut self) {
        self.raise_to(tally::LEVEL_FLOOR);
        self.command(LogCommand::SetSigners([1, 2, 3].map(NodeId).into()));
        for node in 1..=3 {
            self.set_key(node, node);
        }
    }

    pub(super) fn set_key(&mut self, node: u8, seed: u8) {
        self.command(LogCommand::SetKey {
            node: NodeId(node.into()),
            key: key("a", seed).verifier().public(),
        });
    }

    /// Extends the transparency log until it includes all past events. Returns the number of `Extend` commands.
    pub(super) fn complete(&mut self) -> usize {
        let mut steps = 0;
        while self.log().unwrap().is_none() {
            self.command(LogCommand::Extend);
            steps += 1;
        }
        steps
    }

    pub(super) fn keys(&self) -> KeyList {
        KeyList::of(&self.log().unwrap().unwrap().name.origin(), &self.signatures().unwrap()).unwrap()
    }

    pub(super) fn statement(&self) -> Statement {
        Statement::of(
            &self.log().unwrap().unwrap(),
            &self.keys(),
            self.index(),
            self.ledger().unwrap().log_time,
        )
    }

    /// Builds the command that submits a node's signature of `statement`. The signing key is seeded with the node's
    /// number. Node 1 acts as the leader.
    pub(super) fn signature(&self, statement: &Statement, node: u8) -> LogCommand {
        let text = statement.to_string();
        let keys = self.keys().to_string();
        let line = key(&statement.origin, node).sign(&text, 0).to_string();
        let signatures = vec![NodeSignature { node: NodeId(node.into()), line }];
        LogCommand::Sign {
            generation: self.signatures().unwrap().generation,
            kind: if statement.totals.is_some() { CheckpointKind::Totals } else { CheckpointKind::Tree },
            opens: node == 1,
            checkpoint: SignedText { index: statement.index, text, keys, signatures },
        }
    }

    pub(super) fn sign(&mut self, statement: &Statement, nodes: &[u8]) {
        for node in nodes {
            self.command(self.signature(statement, *node));
        }
    }

    /// Recounts the first `size` entries, using only the published bundles.
    pub(super) fn recount(&self, size: u64) -> Recount {
        let options =
            Options::parse(ppwp(), &options_text(&self.contest(&ppwp()).unwrap().unwrap())).unwrap();
        let mut recount = Recount::default();
        for tile in (0..).map_while(|index| Tile::in_tree(TileKind::Entries, index, size)) {
            let bundle = reader::tile(self, tile).unwrap().unwrap();
            let forms = reader::forms(self, tile).unwrap().unwrap();
            for (entry, form) in
                entries(&bundle, tile.width).unwrap().iter().zip(entries(&forms, tile.width).unwrap())
            {
                recount
                    .push(CheckedEntry::new(Entry::decode(entry).unwrap(), form, &options).unwrap())
                    .unwrap();
            }
        }
        recount
    }
}
