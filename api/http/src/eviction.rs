//! Chooses the connection that a full listener closes to admit a new one.
//!
//! Invariant: the victim is the oldest connection of the busiest address in the largest class. So a flood closes its
//! own connections, and each class can always keep an equal share of the capacity.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// Identifies a connection. Numbers rise in the order of arrival.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct Key {
    pub(super) address: IpAddr,
    pub(super) number: u64,
}

/// An address's number of connections, its oldest connection, and the address. The first victim sorts first.
type Rank = (Reverse<usize>, u64, IpAddr);

/// Open connections by class `C`, each with a value `T`.
pub(super) struct EvictionOrder<C, T> {
    classes: BTreeMap<C, Class<T>>,
}

struct Class<T> {
    by_address: BTreeMap<IpAddr, BTreeMap<u64, T>>,
    ranking: BTreeSet<Rank>,
    len: usize,
}

impl<C: Copy + Ord, T> EvictionOrder<C, T> {
    pub(super) const fn new() -> Self {
        Self { classes: BTreeMap::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.classes.values().map(|class| class.len).sum()
    }

    pub(super) fn insert(&mut self, class: C, key: Key, value: T) {
        let empty = || Class { by_address: BTreeMap::new(), ranking: BTreeSet::new(), len: 0 };
        let class = self.classes.entry(class).or_insert_with(empty);
        class.change(key.address, |connections| connections.insert(key.number, value));
    }

    pub(super) fn remove(&mut self, class: C, key: Key) -> Option<T> {
        self.classes.get_mut(&class)?.change(key.address, |connections| connections.remove(&key.number))
    }

    /// Removes the next victim. Among classes of the same size, the greatest `C` loses a connection.
    pub(super) fn pop(&mut self) -> Option<T> {
        let class = self.classes.values_mut().max_by_key(|class| class.len)?;
        let &(_, number, address) = class.ranking.first()?;
        class.change(address, |connections| connections.remove(&number))
    }
}

impl<T> Class<T> {
    /// Changes the connections of one address, and keeps `ranking` and `len` in step.
    fn change<R>(&mut self, address: IpAddr, change: impl FnOnce(&mut BTreeMap<u64, T>) -> R) -> R {
        let rank = |connections: &BTreeMap<u64, T>| {
            Some((Reverse(connections.len()), *connections.first_key_value()?.0, address))
        };
        let mut connections = self.by_address.remove(&address).unwrap_or_default();
        if let Some(old) = rank(&connections) {
            self.ranking.remove(&old);
        }
        self.len -= connections.len();
        let result = change(&mut connections);
        self.len += connections.len();
        if let Some(new) = rank(&connections) {
            self.ranking.insert(new);
            self.by_address.insert(address, connections);
        }
        result
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(host: u8, number: u64) -> Key {
        Key { address: IpAddr::from([10, 0, 0, host]), number }
    }

    /// Connections given as class and host, numbered from 0.
    fn order(connections: &[(char, u8)]) -> EvictionOrder<char, u64> {
        let mut order = EvictionOrder::new();
        for (number, (class, host)) in (0..).zip(connections) {
            order.insert(*class, key(*host, number), number);
        }
        order
    }

    #[test]
    fn victim_is_the_oldest_of_the_busiest_address_in_the_largest_class() {
        let mut order = order(&[('a', 9), ('a', 9), ('b', 1), ('b', 2), ('b', 3), ('b', 2)]);
        assert_eq!(std::iter::from_fn(|| order.pop()).collect::<Vec<_>>(), [3, 2, 4, 0, 5, 1]);
        assert_eq!(order.len(), 0);
    }

    #[test]
    fn removed_connection_is_no_victim_and_leaves_no_entry() {
        let mut order = order(&[('a', 1), ('a', 2)]);
        assert_eq!((order.remove('a', key(1, 0)), order.remove('a', key(1, 0))), (Some(0), None));
        assert_eq!((order.pop(), order.pop()), (Some(1), None));
        assert!(order.classes[&'a'].by_address.is_empty());
    }
}
