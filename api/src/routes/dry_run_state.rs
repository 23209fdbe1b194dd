//! The state that the handlers of one dry run read and write.

use std::sync::Arc;

use api_reads::ports::{StateView, SubmitError};
use api_reads::sandbox::Sandbox;
use tally::command::{Header, Item};
use tally::outcome::Answer;
use tokio::sync::OwnedSemaphorePermit;

/// Maximum number of dry runs at once. Each takes a thread, and up to about 100 MiB for the rows that it changes.
pub(super) const DRY_RUNS_MAX: usize = 2;

pub(super) struct DryRunState {
    sandbox: Arc<Sandbox>,
    /// Held until the last decision ends, even if the client has gone.
    _turn: OwnedSemaphorePermit,
}

impl DryRunState {
    pub(super) fn new(view: Arc<dyn StateView>, turn: OwnedSemaphorePermit) -> Self {
        Self { sandbox: Arc::new(Sandbox::new(view)), _turn: turn }
    }

    pub(super) fn view(&self) -> Arc<dyn StateView> {
        Arc::<Sandbox>::clone(&self.sandbox)
    }

    /// Decides the items in order. If the state cannot be read, every outcome is unknown, so the client fails over.
    pub(super) async fn decide(
        self: Arc<Self>,
        header: Header,
        items: Vec<Item>,
    ) -> Vec<Result<Answer, SubmitError>> {
        let count = items.len();
        let decide = move || {
            let answers: Result<Vec<Answer>, _> =
                items.iter().map(|item| self.sandbox.decide(&header, item)).collect();
            drop(self);
            answers
                .inspect_err(|error| tracing::error!(%error, "a dry run failed; run rakit fsck on this node"))
        };
        match tokio::task::spawn_blocking(decide).await {
            Ok(Ok(answers)) => answers.into_iter().map(Ok).collect(),
            Ok(Err(_)) | Err(_) => vec![Err(SubmitError::Unknown); count],
        }
    }
}
