//! P3: the operations on one station have an order in which each takes effect between its call and its return.
//!
//! Invariant: a history is linearizable only if such an order was found, and violated only if all orders were tried. If
//! the step budget runs out first, the verdict is open. The search is Wing and Gong's, with Lowe's memoization. The
//! memo holds 128-bit hashes, so a wrong verdict is possible in theory.

use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum WriteResult {
    /// The write created this revision.
    Accepted(u32),
    /// The write was refused as stale. The value is the current revision.
    Stale(u32),
    Unknown,
}

/// A write or a read, with its result.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Action {
    /// Writes a value if the current revision is `seen`.
    Write {
        /// The revision that the writer had seen.
        seen: u32,
        value: u64,
        ended: WriteResult,
    },
    Read {
        revision: u32,
        value: u64,
    },
}

/// An operation with its call and return times, in any unit.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Operation {
    pub called: u64,
    /// When the operation returned; `None` if it never did.
    pub returned: Option<u64>,
    pub action: Action,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Linearizability {
    Linearizable,
    /// No valid order exists. The value is the position of the operation at which the search got stuck, in its most
    /// successful attempt.
    Violated(usize),
    /// The step budget ran out.
    Open,
}

/// The state of one station: its revision and its value.
type State = (u32, u64);

/// The state after an action; `None` if the action's result is impossible in `state`.
pub(crate) const fn step(state: State, action: Action) -> Option<State> {
    match action {
        Action::Read { revision, value } if state.0 == revision && state.1 == value => Some(state),
        Action::Write { seen, ended: WriteResult::Stale(revision), .. }
            if state.0 == revision && revision != seen =>
        {
            Some(state)
        }
        Action::Write { seen, value, ended: WriteResult::Accepted(revision) }
            if state.0 == seen && seen.saturating_add(1) == revision =>
        {
            Some((revision, value))
        }
        Action::Write { seen, value, ended: WriteResult::Unknown } if state.0 == seen => {
            Some((seen.saturating_add(1), value))
        }
        Action::Read { .. } | Action::Write { .. } => None,
    }
}

/// A call or a return in a doubly linked list ordered by time.
#[derive(Clone, Copy, Debug)]
struct Event {
    operation: usize,
    is_return: bool,
    before: usize,
    after: usize,
}

/// Calls and returns. The first and last elements are sentinels.
struct Events {
    list: Vec<Event>,
    /// Position of each operation's return.
    returns: Vec<usize>,
}

impl Events {
    fn new(operations: &[Operation]) -> Self {
        let mut order: Vec<(u64, bool, usize)> = Vec::new();
        for (place, operation) in operations.iter().enumerate() {
            order.push((operation.called, false, place));
            // A missing return sorts last.
            order.push((operation.returned.unwrap_or(u64::MAX), true, place));
        }
        order.sort_unstable();
        let mut returns = vec![0; operations.len()];
        let nothing = Event { operation: usize::MAX, is_return: false, before: 0, after: 1 };
        let mut list = vec![nothing];
        for (_, is_return, operation) in order {
            let place = list.len();
            if is_return && let Some(slot) = returns.get_mut(operation) {
                *slot = place;
            }
            let (before, after) = (place - 1, place + 1);
            list.push(Event { operation, is_return, before, after });
        }
        let end = list.len();
        list.push(Event { before: end - 1, after: end, ..nothing });
        Self { list, returns }
    }

    fn at(&self, place: usize) -> Option<Event> {
        self.list.get(place).copied().filter(|event| event.operation != usize::MAX)
    }

    fn first(&self) -> usize {
        self.list.first().map_or(0, |head| head.after)
    }

    fn link(&mut self, before: usize, after: usize) {
        if let Some(event) = self.list.get_mut(before) {
            event.after = after;
        }
        if let Some(event) = self.list.get_mut(after) {
            event.before = before;
        }
    }

    /// Removes an operation's call event and return event from the linked list. `call` is the call event's position.
    fn lift(&mut self, call: usize, operation: usize) {
        for place in [call, self.returns.get(operation).copied().unwrap_or_default()] {
            if let Some(event) = self.at(place) {
                self.link(event.before, event.after);
            }
        }
    }

    fn unlift(&mut self, call: usize, operation: usize) {
        for place in [self.returns.get(operation).copied().unwrap_or_default(), call] {
            if let Some(event) = self.at(place) {
                self.link(event.before, place);
                self.link(place, event.after);
            }
        }
    }
}

/// A hash of an operation. The XOR of these hashes identifies a set of operations.
fn token(operation: usize) -> u128 {
    let number = operation as u64;
    let mut rng = crate::rng::Rng::new(number ^ 0x5851_f42d_4c95_7f2d);
    (u128::from(rng.next_u64()) << 64) | u128::from(rng.next_u64())
}

/// Searches for a valid order, for at most `steps_max` steps.
pub fn check(operations: &[Operation], steps_max: u64) -> Linearizability {
    let mut events = Events::new(operations);
    let known = |operation: usize| operations.get(operation).is_some_and(|found| found.returned.is_some());
    let wanted = operations.iter().filter(|operation| operation.returned.is_some()).count();
    let mut tried: BTreeSet<(u128, State)> = BTreeSet::new();
    let mut path: Vec<(usize, State)> = Vec::new();
    let (mut state, mut done, mut set): (State, usize, u128) = ((0, 0), 0, 0);
    let (mut farthest, mut blocked) = (0, 0);
    let mut place = events.first();
    for _ in 0..steps_max {
        if done == wanted {
            return Linearizability::Linearizable;
        }
        let event = events.at(place);
        if let Some(Event { operation, is_return: false, after, .. }) = event {
            let action = operations.get(operation).map(|found| found.action);
            let next = action.and_then(|action| step(state, action));
            let next_set = set ^ token(operation);
            match next.filter(|next| tried.insert((next_set, *next))) {
                Some(next) => {
                    path.push((place, state));
                    (state, set) = (next, next_set);
                    done += usize::from(known(operation));
                    events.lift(place, operation);
                    place = events.first();
                }
                None => place = after,
            }
            continue;
        }
        if let Some(Event { operation, is_return: true, after, .. }) = event
            && !known(operation)
        {
            place = after;
            continue;
        }
        if done >= farthest {
            (farthest, blocked) = (done, event.map_or(0, |event| event.operation));
        }
        // The search reached the return of an operation that has not taken effect yet, so backtrack.
        let Some((call, before)) = path.pop() else { return Linearizability::Violated(blocked) };
        let Some(event) = events.at(call) else { return Linearizability::Violated(blocked) };
        (state, set) = (before, set ^ token(event.operation));
        done -= usize::from(known(event.operation));
        events.unlift(call, event.operation);
        place = event.after;
    }
    Linearizability::Open
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const BUDGET: u64 = 20_000_000;

    fn write(called: u64, returned: u64, seen: u32, value: u64, ended: WriteResult) -> Operation {
        let returned = (ended != WriteResult::Unknown).then_some(returned);
        Operation { called, returned, action: Action::Write { seen, value, ended } }
    }

    fn read(called: u64, returned: u64, revision: u32, value: u64) -> Operation {
        Operation { called, returned: Some(returned), action: Action::Read { revision, value } }
    }

    /// Tries every order.
    fn brute(operations: &[Operation], state: State, done: u32) -> bool {
        let left = |place: usize| done & (1 << place) == 0;
        let all = operations.iter().enumerate();
        if all.clone().all(|(place, operation)| !left(place) || operation.returned.is_none()) {
            return true;
        }
        let ends =
            all.clone().filter(|(place, _)| left(*place)).filter_map(|(_, operation)| operation.returned);
        let first_end = ends.min().unwrap_or(u64::MAX);
        all.clone().any(|(place, operation)| {
            left(place)
                && operation.called <= first_end
                && step(state, operation.action)
                    .is_some_and(|next| brute(operations, next, done | 1 << place))
        })
    }

    #[test]
    fn known_histories_get_expected_verdicts() {
        use WriteResult::{Accepted, Stale, Unknown};
        let good = [
            vec![],
            vec![write(0, 5, 0, 7, Accepted(1)), read(6, 7, 1, 7)],
            vec![write(0, 9, 0, 7, Accepted(1)), read(1, 2, 0, 0), read(3, 4, 1, 7)],
            vec![write(0, 9, 0, 7, Accepted(1)), write(0, 9, 0, 8, Stale(1)), read(10, 11, 1, 7)],
            vec![write(0, 0, 0, 7, Unknown), read(5, 6, 0, 0), read(90, 91, 1, 7)],
            vec![write(0, 0, 0, 7, Unknown), read(5, 6, 0, 0), read(90, 91, 0, 0)],
            vec![write(0, 0, 0, 7, Unknown), write(50, 60, 0, 8, Stale(1)), read(90, 91, 1, 7)],
        ];
        for history in good {
            assert_eq!(check(&history, BUDGET), Linearizability::Linearizable, "{history:?}");
        }
        let bad = [
            // A stale read.
            vec![write(0, 5, 0, 7, Accepted(1)), read(6, 7, 0, 0)],
            // A later read returns an older revision.
            vec![write(0, 9, 0, 7, Accepted(1)), read(1, 2, 1, 7), read(3, 4, 0, 0)],
            // Two writes both created revision 1.
            vec![write(0, 9, 0, 7, Accepted(1)), write(0, 9, 0, 8, Accepted(1))],
            // A lost write.
            vec![write(0, 5, 0, 7, Accepted(1)), write(6, 9, 0, 8, Accepted(1))],
            // A write is refused as stale, although no other write came before it.
            vec![write(0, 5, 0, 7, Stale(1)), read(6, 7, 0, 0)],
            // A value that was never written.
            vec![write(0, 5, 0, 7, Accepted(1)), read(6, 7, 1, 8)],
            // One read sees a write whose outcome is unknown, but the next read does not see it.
            vec![write(0, 0, 0, 7, Unknown), read(5, 6, 1, 7), read(7, 8, 0, 0)],
        ];
        for history in bad {
            assert!(matches!(check(&history, BUDGET), Linearizability::Violated(_)), "{history:?}");
        }
    }

    #[test]
    fn exhausted_search_budget_leaves_verdict_undecided() {
        let history = vec![write(0, 5, 0, 7, WriteResult::Accepted(1)), read(6, 7, 1, 7)];
        assert_eq!(check(&history, 1), Linearizability::Open);
    }

    /// A run of `count` operations by eight clients; every fiftieth has an unknown outcome.
    fn run(count: u64) -> Vec<Operation> {
        let mut rng = crate::rng::Rng::new(5);
        let mut free = [0_u64; 8];
        let mut planned = Vec::new();
        for number in 0..count {
            let client = usize::try_from(number % 8).unwrap();
            let called = free[client] + rng.below(50);
            let effect = called + 1 + rng.below(300);
            let returned = effect + 1 + rng.below(300);
            free[client] = returned + 1;
            planned.push((effect, called, returned, number));
        }
        planned.sort_unstable();
        let mut state: State = (0, 0);
        let mut history = Vec::new();
        for (_, called, returned, number) in planned {
            history.push(if number % 3 == 0 {
                read(called, returned, state.0, state.1)
            } else if number % 7 == 0 && state.0 > 0 {
                write(called, returned, state.0 - 1, number, WriteResult::Stale(state.0))
            } else {
                let seen = state.0;
                state = (seen + 1, number);
                let ended =
                    if number % 50 == 1 { WriteResult::Unknown } else { WriteResult::Accepted(seen + 1) };
                write(called, returned, seen, number, ended)
            });
        }
        history
    }

    #[test]
    fn history_of_hundred_thousand_operations_gets_verdict_within_budget() {
        let mut history = run(100_000);
        assert_eq!(check(&history, BUDGET), Linearizability::Linearizable);
        let place =
            (50_000..60_000).find(|place| matches!(history[*place].action, Action::Read { .. })).unwrap();
        let Action::Read { revision, value } = history[place].action else { unreachable!() };
        history[place].action = Action::Read { revision: revision - 40, value };
        assert!(matches!(check(&history, BUDGET), Linearizability::Violated(_)));
    }

    fn operation() -> impl Strategy<Value = Operation> {
        let action = prop_oneof![
            (0..3_u32, 0..3_u64).prop_map(|(revision, value)| Action::Read { revision, value }),
            (0..3_u32, 0..3_u64).prop_map(|(seen, value)| Action::Write {
                seen,
                value,
                ended: WriteResult::Accepted(seen + 1)
            }),
            (0..3_u32, 0..3_u32).prop_map(|(seen, now)| Action::Write {
                seen,
                value: 9,
                ended: WriteResult::Stale(now)
            }),
            (0..3_u32, 0..3_u64).prop_map(|(seen, value)| Action::Write {
                seen,
                value,
                ended: WriteResult::Unknown
            }),
        ];
        (0..20_u64, 0..12_u64, action).prop_map(|(called, took, action)| {
            let unknown = matches!(action, Action::Write { ended: WriteResult::Unknown, .. });
            Operation { called, returned: (!unknown).then_some(called + took), action }
        })
    }

    proptest! {
        #[test]
        fn search_agrees_with_brute_force(history in proptest::collection::vec(operation(), 0..7)) {
            let linearizable = check(&history, BUDGET) == Linearizability::Linearizable;
            prop_assert_eq!(linearizable, brute(&history, (0, 0), 0));
        }
    }
}
