//! Faults that the model test puts into the engine, to show that it finds them. A real build has none.

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Bug {
    /// A cluster continues every history of its epoch that it has outgrown, and `prune` believes the catalogue.
    GuessedAncestry,
    /// Of several histories, a restore takes the one with the latest time.
    NewestWins,
    /// A follower reports from memory.
    UncheckedFollower,
    /// `verify` does not compare the photos with the forms.
    UncountedPhotos,
    /// A restore stops at a damaged full backup.
    NoFallback,
    /// A restore takes an earlier full backup, although no log leads on from it.
    SilentFallback,
}

#[cfg(test)]
thread_local! {
    pub(crate) static INJECTED: std::cell::Cell<Option<Bug>> = const { std::cell::Cell::new(None) };
}

impl Bug {
    #[cfg(test)]
    pub(crate) fn is_injected(self) -> bool {
        INJECTED.get() == Some(self)
    }

    #[cfg(not(test))]
    #[expect(clippy::unused_self, reason = "the signature of the test build")]
    pub(crate) const fn is_injected(self) -> bool {
        false
    }
}
