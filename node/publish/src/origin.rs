//! The history that a published version shows.
//!
//! Invariant: no version replaces one of another history without a flag that names it. Only the operator knows whether a
//! restored or recovered cluster is a drill.

use std::fmt::Display;

use node_setup::failure::Failure;
use node_setup::text;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Origin<'a> {
    pub(crate) cluster: &'a str,
    pub(crate) epoch: u64,
    pub(crate) history: Option<&'a str>,
}

impl Origin<'_> {
    pub(crate) fn is_same(self, other: Origin<'_>) -> bool {
        (self.cluster, self.epoch) == (other.cluster, other.epoch)
            && self.history.zip(other.history).is_none_or(|(one, other)| one == other)
    }

    /// What `--take-over` names to replace a version by another one of the same cluster.
    pub(crate) fn name(&self) -> &str {
        self.history.unwrap_or(self.cluster)
    }

    /// Refuses to replace the version of this origin at `place` by one of `next`.
    pub(crate) fn check_succession(
        self,
        next: Origin<'_>,
        place: impl Display,
        take_over: Option<&str>,
    ) -> Result<(), Failure> {
        let Self { cluster, epoch, .. } = self;
        // A recovery keeps the cluster's identifier, so that must not name its later histories too.
        let name = if cluster == next.cluster { self.name() } else { cluster };
        if self.is_same(next) || take_over == Some(name) {
            return Ok(());
        }
        let (theirs, their_epoch) = (next.cluster, next.epoch);
        if cluster != theirs {
            return Err(Failure::precondition(text!(
                "{place}: berisi klaster {cluster}, bukan {theirs}; pilih direktori atau awalan lain, atau bila klaster itu sudah berakhir, ganti situsnya dengan --take-over {cluster}",
                "{place}: holds cluster {cluster}, not {theirs}; choose another directory or prefix, or if that cluster has ended, replace its site with --take-over {cluster}"
            )));
        }
        let text = text!(
            "{place}: berisi riwayat lain (epoch {epoch}) daripada yang dijawab simpul (epoch {their_epoch}); bila riwayat itu sudah berakhir atau hanya latihan, hentikan penerbitnya, lalu ganti situsnya dengan --take-over {name}",
            "{place}: holds another history (epoch {epoch}) than the nodes answer with (epoch {their_epoch}); if that one has ended or was a drill, stop its publisher and replace its site with --take-over {name}"
        );
        // The nodes that answer may be left over from before a recovery, so the next round may find the right ones.
        Err(if their_epoch < epoch { Failure::unavailable(text) } else { Failure::precondition(text) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_other_history_needs_the_flag_that_names_it() {
        let origin = |cluster, epoch, history| Origin { cluster, epoch, history };
        let shown = origin("a", 2, Some("first"));
        let check = |next, flag| shown.check_succession(next, "site", flag);
        assert!(check(shown, None).is_ok() && check(origin("a", 2, None), None).is_ok());
        for next in [
            origin("a", 2, Some("second")),
            origin("a", 1, None),
            origin("a", 3, Some("x")),
            origin("b", 3, Some("y")),
        ] {
            assert!(check(next, None).is_err() && check(next, Some("second")).is_err(), "{next:?}");
            let flags = [Some("first"), Some("a")].map(|flag| check(next, flag).is_ok());
            assert_eq!(flags, [next.cluster == "a", next.cluster == "b"], "{next:?}");
        }
    }
}
