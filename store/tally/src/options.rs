//! The options of a contest, with a cached order that sorts them by identifier. That order is needed to compute a
//! form's digest.
//!
//! Invariant: the cached order either matches the current list or is empty.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::ops::{Deref, DerefMut};

/// One line of the ballot.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ContestOption {
    /// Identifier on the wire, such as `100025`.
    pub id: String,
    /// Name as on the ballot.
    pub name: String,
    /// Ballot number (nomor urut).
    pub order: u32,
    /// Neutral colour as `#RRGGBB`, if one is given.
    pub color: Option<String>,
    /// Party or parties, if given.
    pub party: Option<String>,
}

impl ContestOption {
    /// Whether this is a party's own line on the ballot. That line gets the votes cast for the party rather than for a
    /// candidate.
    pub fn is_party(&self) -> bool {
        self.party.as_ref() == Some(&self.name)
    }
}

/// A list of options with a cached sort order. Changing the list drops the cache, and `by_id` then sorts on every call.
#[derive(Clone, Default, Eq)]
pub struct Options {
    list: Vec<ContestOption>,
    by_id: Vec<usize>,
}

impl Options {
    /// The positions of the options, sorted by the bytes of their identifiers.
    pub fn by_id(&self) -> Cow<'_, [usize]> {
        if self.by_id.len() == self.list.len() {
            return Cow::Borrowed(&self.by_id);
        }
        let mut positions: Vec<usize> = (0..self.list.len()).collect();
        positions.sort_by_key(|&position| &self.list[position].id);
        Cow::Owned(positions)
    }
}

impl FromIterator<ContestOption> for Options {
    fn from_iter<I: IntoIterator<Item = ContestOption>>(options: I) -> Self {
        let unsorted = Self { list: Vec::from_iter(options), by_id: Vec::new() };
        Self { by_id: unsorted.by_id().into_owned(), ..unsorted }
    }
}

impl<L: Into<Vec<ContestOption>>> From<L> for Options {
    fn from(list: L) -> Self {
        Self::from_iter(list.into())
    }
}

impl Deref for Options {
    type Target = Vec<ContestOption>;

    fn deref(&self) -> &Self::Target {
        &self.list
    }
}

impl DerefMut for Options {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self.by_id.clear();
        &mut self.list
    }
}

impl<'a> IntoIterator for &'a Options {
    type Item = &'a ContestOption;
    type IntoIter = core::slice::Iter<'a, ContestOption>;

    fn into_iter(self) -> Self::IntoIter {
        self.list.iter()
    }
}

impl PartialEq for Options {
    fn eq(&self, other: &Self) -> bool {
        self.list == other.list
    }
}

impl fmt::Debug for Options {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.list.fmt(formatter)
    }
}

#[cfg(test)]
mod tests {
    use super::{ContestOption, Options};
    use crate::tests::fixtures;

    #[test]
    fn options_are_sorted_again_after_an_id_changes() {
        let first = fixtures::contest().options[0].clone();
        let mut options =
            Options::from(["9", "10", "B"].map(|id| ContestOption { id: id.into(), ..first.clone() }));
        assert_eq!(*options.by_id(), [1, 0, 2]);
        options[2].id = "0".into();
        assert_eq!(*options.by_id(), [2, 1, 0]);
        assert_eq!(options, Options::from(options.to_vec()));
    }
}
