//! Bugs injected into a live scenario, to test that each checker detects a violation.
//!
//! Invariant: the nodes run the shipped binary. An injected bug makes a client lie, alters an answer it received, or
//! removes something that the nodes depend on.

#[derive(Clone, Copy, Debug, Eq, PartialEq, clap::ValueEnum)]
pub enum ScenarioBug {
    /// The virus scanner detects nothing.
    BlindScanner,
    /// A photo's file is deleted from every node.
    LostPhoto,
    /// Two sign-in attempts with the same one-time code send the same attempt key.
    SharedAttempt,
    /// The client retries a sign-in with a new attempt key instead of the original one.
    ForgottenAttempt,
    /// A sign-out is recorded as acknowledged but never sent.
    UnsentSignOut,
    /// A second reading is recorded under the name of the form's author.
    BorrowedName,
    /// One node omits the last workflow step from every form's history.
    LostStep,
    /// One node's audit log lacks a line.
    LostLine,
    /// One node's audit log has a line twice.
    DoubleLine,
    /// A client that reconnects to an event stream receives an older event.
    OldEvent,
    /// An event in an event stream repeats the previous event's results instead of carrying its own.
    OtherEvent,
    /// A search returns the second-best match first.
    WrongFind,
    /// An export file is truncated.
    TornFile,
    /// One row of an export file is older than the others.
    MixedFile,
    /// A page of flagged forms omits its last form.
    SkippedForm,
    /// A Sirekap-compatible file has one vote too many, in its total and in one row.
    WrongSirekap,
    /// A node's ports close while it restarts.
    ClosedPorts,
    /// An interrupted rollout loses its saved progress.
    ForgottenRound,
    /// A node reports a wrong state hash.
    OtherState,
    /// The last surviving node claims that it has just heard from a leader.
    YoungSurvivor,
}

/// The bugs injected in a run.
#[derive(Clone, Copy, Debug)]
pub(super) struct BugSet<'r>(pub(super) &'r [ScenarioBug]);

impl BugSet<'_> {
    pub(super) fn has(self, bug: ScenarioBug) -> bool {
        self.0.contains(&bug)
    }
}
