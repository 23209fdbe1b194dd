//! The steps of one story, and the promises that are checked between them.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use node_client::output::Output;
use store::attachments::{is_intact, path_of};
use store::engine::{Disk as _, OpenMode};
use store::restore::{EpochPlan, RestorePoint, Survivor};
use store::{Identity, MemoryDisk};
use tally::epoch::{EpochCause, EpochRecord, Omissions};
use tally::ids::{LogTime, NodeId};
use tally::query::StateQueries as _;

use super::node::{Address, Node, Past, STATIONS, photo, station};
use crate::catalog::HistoryId;
use crate::follow::check::{Checker, Verdict};
use crate::follow::follower::{Follower, Setback, Step};
use crate::follow::photos::named_by;
use crate::photos::PhotoCopy;
use crate::point::{CheckedState, Choice};
use crate::take::{Terms, take};
use crate::{Place, prune, verify};

const STEPS: u64 = 40;

type State = CheckedState<MemoryDisk>;

pub(super) struct Story {
    random: u64,
    /// The serial number of the last entry of any node.
    serial: u64,
    forms: u64,
    /// The real cluster is the first.
    nodes: Vec<Address>,
    disk: MemoryDisk,
    follower: Option<(Follower<Address, MemoryDisk>, Checker)>,
    /// For each state hash that a node has had, its past and its forms.
    states: BTreeMap<u128, (Past, BTreeSet<u64>)>,
    /// The serial numbers of the entries with forms that have reached the place, and the histories that got them.
    stored: BTreeMap<u64, BTreeSet<HistoryId>>,
    /// The files that were damaged or deleted.
    damaged: Vec<String>,
    told: Vec<String>,
}

fn serials_of_forms(past: &Past, through: u64) -> impl Iterator<Item = u64> {
    past.range(..=through).filter_map(|(_, (serial, form))| form.map(|_| *serial))
}

/// A restore copies the files of a state database. One in memory has none until it is written out.
fn write_out(disk: &MemoryDisk) {
    const STATE: &str = "state-000001";
    disk.checkpoint(&disk.open(STATE, OpenMode::ReadOnly).unwrap(), "copy").unwrap();
    disk.remove_tree(STATE).unwrap();
    disk.rename("copy", STATE).unwrap();
}

impl Story {
    pub(super) fn new(seed: u64) -> Self {
        let mut serial = 0;
        let nodes = vec![Address(Rc::new(RefCell::new(Node::found(&mut serial))))];
        let (states, stored) = (BTreeMap::new(), BTreeMap::new());
        Self {
            random: seed,
            serial,
            forms: 0,
            nodes,
            disk: MemoryDisk::new(),
            follower: None,
            states,
            stored,
            damaged: Vec::new(),
            told: Vec::new(),
        }
    }

    /// The generator is `SplitMix64`.
    fn below(&mut self, bound: usize) -> usize {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.random ^ (self.random >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from(mixed ^ (mixed >> 31)).unwrap() % bound
    }

    fn place(&self) -> Place<MemoryDisk> {
        Place::on(self.disk.clone())
    }

    fn any_node(&mut self) -> Address {
        let position = if self.below(3) == 0 { self.below(self.nodes.len()) } else { 0 };
        self.told.push(format!("at {position}:"));
        self.nodes[position].clone()
    }

    fn remember_states(&mut self) {
        for Address(node) in &self.nodes {
            let node = node.borrow();
            self.states
                .entry(node.machine.state_hash().hash)
                .or_insert_with(|| (node.past.clone(), node.forms.clone()));
        }
    }

    pub(super) async fn tell(mut self) {
        // Damage excuses a loss, so most stories have none.
        let kinds = if self.below(3) == 0 { 32 } else { 29 };
        let forks = self.below(4) > 0;
        for number in 1..=STEPS {
            self.remember_states();
            let (kind, node) = (self.below(kinds), self.any_node());
            self.told.push(kind.to_string());
            match kind {
                0..=8 if self.forms < STATIONS => {
                    node.0.borrow_mut().report(&mut self.serial, self.forms);
                    self.forms += 1;
                }
                9 => node.0.borrow_mut().switch_rehearsal(&mut self.serial),
                10 => node.0.borrow().purge(),
                11..=13 => drop(self.back_up(&node, true).await),
                14..=19 => self.follow(&node).await,
                20 => self.follower = None,
                21..=23 => self.prune().await,
                24 if forks => self.nodes.push(Address(Rc::new(RefCell::new(node.0.borrow().cloned())))),
                // A rollback: an earlier copy takes the place of the real cluster.
                25 if self.nodes.len() > 1 => self.nodes.last().unwrap().0.swap(&self.nodes[0].0),
                26 if forks => self.recover(&node),
                27 if forks => self.restore().await,
                29.. => self.damage(),
                _ => node.0.borrow_mut().mark(&mut self.serial),
            }
            self.remember_states();
            if number % 10 == 0 || kind >= 29 {
                self.check_promises().await;
            }
        }
    }

    fn note_stored(&mut self, node: &Address, history: HistoryId, through: u64) {
        for serial in serials_of_forms(&node.0.borrow().past, through) {
            self.stored.entry(serial).or_default().insert(history);
        }
    }

    async fn back_up(&mut self, node: &Address, may_take_over: bool) -> Option<HistoryId> {
        let (sources, mut place) = ([node.clone()], self.place());
        let taken_over =
            if may_take_over && self.below(6) == 0 { self.histories().await } else { Vec::new() };
        let terms = Terms { may_be_stale: false, taken_over: &taken_over };
        let taken = take(&mut place, &sources, terms, &Output::new(true)).await.ok()?;
        PhotoCopy::new(&sources, 0, &place).complete(&|| ()).await.unwrap();
        self.note_stored(node, taken.history, u64::MAX);
        Some(taken.history)
    }

    async fn histories(&self) -> Vec<HistoryId> {
        let mut place = self.place();
        let Ok(directory) = place.open().await else { return Vec::new() };
        place.catalog(&directory).await.unwrap().histories.into_keys().collect()
    }

    /// Runs the follower until it has nothing to do. A new one follows `node`.
    async fn follow(&mut self, node: &Address) {
        let begin = || (Follower::new(vec![node.clone()], self.place()), Checker::default());
        let (mut follower, checker) =
            if self.follower.is_some() { self.follower.take().unwrap() } else { begin() };
        let source = follower.nodes.sources[0].clone();
        for _ in 0..10 {
            match follower.round(true).await {
                Ok(Step::Stored(batch)) => {
                    let place = self.place();
                    // A place that has lost its `FORMAT` takes no photos.
                    drop(
                        PhotoCopy::new(&follower.nodes.sources, 0, &place)
                            .copy_missing(&named_by(&batch).unwrap())
                            .await,
                    );
                    self.note_stored(&source, follower.position().unwrap().0, batch.end());
                    break;
                }
                Ok(Step::NeedsFullBackup) => follower.own = self.back_up(&source, false).await,
                Ok(Step::Opened(_) | Step::Gap { .. } | Step::Waiting) => {}
                Err(Setback::Passing(_)) => break,
                Err(Setback::Final(_)) => return,
            }
        }
        self.follower = Some((follower, checker));
    }

    async fn prune(&mut self) {
        let histories = self.histories().await;
        let given_up = if histories.len() > 1 && self.below(5) == 0 {
            vec![histories[self.below(histories.len())]]
        } else {
            Vec::new()
        };
        let order = prune::Order {
            keep: if self.below(3) == 0 { 2 } else { 1 },
            given_up: &given_up,
            dry_run: false,
        };
        if prune::run(&mut self.place(), order, &Output::new(true)).await.is_ok() && !given_up.is_empty() {
            self.told.push(format!("gave up {}", given_up[0]));
            self.stored.retain(|_, histories| {
                histories.remove(&given_up[0]);
                !histories.is_empty()
            });
            self.follower = None;
        }
    }

    fn plan(&mut self, from: Identity, last: store::LogId, cause: EpochCause, epoch: u64) -> EpochPlan {
        self.serial += 1;
        let random = u128::from(self.serial).to_be_bytes();
        let cluster = if cause == EpochCause::Restored { random } else { from.cluster };
        let record = EpochRecord {
            cause,
            at: LogTime(self.serial),
            cluster: from.cluster,
            epoch: from.epoch,
            node: NodeId(1),
            index: last.index,
            term: last.term,
            committed: last.index,
            hash: 0,
            given_up: Vec::new(),
            omitted: Omissions::default(),
        };
        EpochPlan {
            identity: Identity { cluster, epoch, incarnation: random, ..from },
            name: "model".to_owned(),
            next_node: NodeId(2),
            membership: random.to_vec().into(),
            record,
            end_sessions: false,
            disabled: Vec::new(),
            withdrawals: Vec::new(),
        }
    }

    /// Starts a new epoch: as the real cluster, or as a drill beside it.
    fn start(&mut self, disk: MemoryDisk, (past, forms): (Past, BTreeSet<u64>)) {
        let mut node = Node::open(disk, past, forms);
        node.mark(&mut self.serial);
        self.nodes.push(Address(Rc::new(RefCell::new(node))));
        if self.below(2) == 0 {
            self.nodes.last().unwrap().0.swap(&self.nodes[0].0);
        }
    }

    fn recover(&mut self, node: &Address) {
        let stopped = node.0.borrow().stopped_disk();
        let survivor = Survivor::examine(stopped.clone()).unwrap();
        write_out(&stopped);
        let (identity, disk) = (survivor.report().identity, MemoryDisk::new());
        let plan = self.plan(identity, survivor.report().last, EpochCause::Recovered, identity.epoch + 1);
        store::restore::recover(&disk, &survivor, &plan, u64::MAX).unwrap();
        let known = (node.0.borrow().past.clone(), node.0.borrow().forms.clone());
        self.start(disk, known);
    }

    /// Restores the newest state, or one a few entries earlier.
    async fn restore(&mut self) {
        let Ok(mut state) = State::find(&mut self.place(), &Choice::newest(None)).await else { return };
        let point = RestorePoint::Index(state.last().index - tally::units::to_u64(self.below(3)).min(1));
        if let Ok(earlier) = State::find(&mut self.place(), &Choice { point, ..Choice::newest(None) }).await {
            assert_eq!(RestorePoint::Index(earlier.last().index), point);
            state = earlier;
        }
        let Some(known) = self.states.get(&state.sums().state).cloned() else { return };
        let (meta, disk) = (&state.manifest().meta, MemoryDisk::new());
        let from =
            Identity { cluster: meta.cluster, epoch: meta.epoch, node: 1, incarnation: [0; 16], edge: false };
        let plan = self.plan(from, state.last(), EpochCause::Restored, state.newest_epoch() + 1);
        if let Some((_, scratch)) = &state.replayed {
            write_out(scratch);
        }
        state.restore(&disk, &plan).unwrap();
        self.start(disk, known.clone());
        for Address(node) in [&self.nodes[0], self.nodes.last().unwrap()] {
            let node = node.borrow();
            let has_form = |number: &u64| {
                node.machine.view().tally(&tally::sample::ppwp(), station(*number)).unwrap().is_some()
            };
            assert_eq!((0..STATIONS).filter(has_form).collect::<BTreeSet<_>>(), node.forms);
        }
    }

    fn files(&self, folder: &str) -> Vec<String> {
        let paths = self.disk.list(folder).unwrap().into_iter().map(|name| format!("{folder}/{name}"));
        paths
            .flat_map(|path| if self.disk.size(&path).is_ok() { vec![path] } else { self.files(&path) })
            .collect()
    }

    fn damage(&mut self) {
        let folder =
            ["objects", "objects", "backups", "log", "blobs", "histories", "settings"][self.below(7)];
        let files = self.files(folder);
        if files.is_empty() {
            return;
        }
        let path = &files[self.below(files.len())];
        let mut bytes = self.disk.read(path).unwrap().unwrap().to_vec();
        // Nothing that remains can show that the last file of a log, or a manifest, was deleted.
        if self.below(3) == 0 && !["log", "backups"].contains(&folder) {
            self.disk.remove_tree(path).unwrap();
        } else {
            // Damage adds up, so it never undoes itself.
            bytes.insert(0, b'x');
            self.disk.write_whole(path, &bytes).unwrap();
        }
        self.told.push(format!("damaged {path}"));
        self.damaged.push(path.clone());
    }

    /// The serial numbers of the forms in a state's past.
    fn serials(&self, state: &State) -> BTreeSet<u64> {
        let (past, _) =
            self.states.get(&state.sums().state).expect("a restore gives a state that a node has had");
        serials_of_forms(past, u64::MAX).collect()
    }

    /// Whether damage has destroyed a log file of `history`, and another copy of the cluster has since written past it.
    fn is_overwritten(&self, history: HistoryId, state: &State) -> bool {
        let is_passed = |path: &String| {
            let Some(name) = path.strip_prefix(&format!("log/{history}/")) else { return false };
            let is_whole = self.disk.read(path).unwrap().is_none_or(|file| !file.starts_with(b"x"));
            is_whole || name[..20].parse::<u64>().unwrap() <= state.manifest().meta.applied.unwrap().index
        };
        self.nodes.len() > 1 && self.damaged.iter().any(is_passed)
    }

    async fn check_promises(&mut self) {
        let told = self.told.join(" ");
        let histories = self.histories().await;
        if self.damaged.is_empty() {
            let reachable = self.reachable(&histories).await;
            let lost: Vec<_> = self.stored.keys().filter(|serial| !reachable.contains(serial)).collect();
            assert!(lost.is_empty(), "promise 1: the entries {lost:?} are lost after {told}");
        }
        let found = State::find(&mut self.place(), &Choice::newest(None)).await;
        if let Ok(state) = &found {
            let serials = self.serials(state);
            let lacking = self.stored.iter().filter(|(serial, _)| !serials.contains(serial));
            let warnings = state.left_behind().concat();
            for (serial, histories) in lacking {
                // The damage of another history's only file can hide that history.
                let is_hidden = |history: &HistoryId| {
                    *history != state.history
                        && self.damaged.iter().any(|path| path.contains(&history.to_string()))
                };
                let is_named = histories.iter().any(|history| {
                    warnings.contains(&format!("--history {history}"))
                        || is_hidden(history)
                        || self.is_overwritten(*history, state)
                });
                assert!(
                    is_named,
                    "promise 2: entry {serial} of {histories:?} is silently missing from {} after {told}",
                    state.history
                );
            }
        }
        if let Ok((state, ..)) =
            verify::verify(&mut self.place(), &Choice::newest(None), true, &Output::new(true)).await
        {
            for (id, _) in self.states[&state.sums().state].1.iter().map(|number| photo(*number)) {
                let is_there = self.disk.read(&path_of(id)).unwrap().is_some_and(|file| is_intact(id, &file));
                assert!(is_there && found.is_ok(), "promise 3: verified without a photo after {told}");
            }
        }
        let place = self.place();
        if let Some((follower, checker)) = &mut self.follower
            && let Some((history, end)) = follower.position().map(|(history, batch)| (history, batch.last()))
        {
            match checker.check(&mut place.shared(), history, end).await {
                Verdict::Restorable => {
                    let reached =
                        found.as_ref().map(|state| (state.history, state.last().index >= end.id.index));
                    assert!(
                        reached == Ok((history, true)),
                        "promise 3: current, but a restore gives {reached:?} after {told}"
                    );
                }
                Verdict::Broken(_) => follower.close(),
                Verdict::Blocked(_) | Verdict::Unsettled => {}
            }
        }
        if let ([history], Err(failure)) = (&histories[..], &found) {
            self.check_fallback(*history, &failure.text, &told).await;
        }
    }

    /// The forms that some restore can give, with whatever choice it takes.
    async fn reachable(&self, histories: &[HistoryId]) -> BTreeSet<u64> {
        let mut reachable = BTreeSet::new();
        for history in histories {
            if let Ok(state) = State::find(&mut self.place(), &Choice::newest(Some(*history))).await {
                reachable.extend(self.serials(&state));
                continue;
            }
            for choice in self.choices(*history).await {
                reachable.extend(
                    State::find(&mut self.place(), &choice)
                        .await
                        .iter()
                        .flat_map(|state| self.serials(state)),
                );
            }
        }
        reachable
    }

    /// Each full backup of a history: alone, and with the log up to each later index.
    async fn choices(&self, history: HistoryId) -> Vec<Choice> {
        let mut place = self.place();
        let directory = place.open().await.unwrap();
        let history = place.catalog(&directory).await.unwrap().histories.remove(&history).unwrap();
        let end = history.log_end.map_or(0, |(link, _)| link.id.index);
        let choices = history.backups.iter().flat_map(|backup| {
            let indexes = backup.link.id.index..=end.max(backup.link.id.index);
            indexes.map(|index| Choice {
                id: Some(backup.id.clone()),
                history: None,
                point: RestorePoint::Index(index),
            })
        });
        choices.collect()
    }

    async fn check_fallback(&self, history: HistoryId, failure: &str, told: &str) {
        // A clone's backup in the history needs a choice, and a damaged log has an unknown end.
        if !failure.contains("damaged")
            || self.nodes.len() > 1
            || self.damaged.iter().any(|path| path.starts_with("log"))
        {
            return;
        }
        let choices = self.choices(history).await;
        let index_of =
            |choice: &Choice| if let RestorePoint::Index(index) = choice.point { index } else { 0 };
        let end = choices.iter().map(index_of).max();
        for choice in choices.iter().filter(|choice| Some(index_of(choice)) == end) {
            let is_served = State::find(&mut self.place(), choice).await.is_ok();
            assert!(!is_served, "promise 4: {failure}, although {choice:?} works after {told}");
        }
    }
}
