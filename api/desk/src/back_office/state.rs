//! The state that the back office handlers share.

use std::sync::Arc;

use api_contract::limits::DESK_FILES_MAX;
use api_loading::commands::Commands;
use axum::Router;
use tally::organiser::Organiser;
use tokio::sync::Semaphore;

#[derive(Clone)]
pub(super) struct BackOffice {
    /// The API's routes, with their normal authentication.
    pub(super) routes: Router,
    /// Limits how many exports and master data uploads run at once.
    pub(super) export_slots: Arc<Semaphore>,
    pub(super) is_demo: Arc<dyn Fn() -> bool + Send + Sync>,
    /// `None` while the node withholds its state.
    pub(super) is_rehearsal: Arc<dyn Fn() -> Option<bool> + Send + Sync>,
    /// Empty while the node withholds its state.
    pub(super) organiser: Arc<dyn Fn() -> Arc<Organiser> + Send + Sync>,
    pub(super) commands: Option<Arc<dyn Commands>>,
}

impl BackOffice {
    pub(super) fn new(
        routes: Router,
        is_demo: impl Fn() -> bool + Send + Sync + 'static,
        is_rehearsal: impl Fn() -> Option<bool> + Send + Sync + 'static,
        organiser: impl Fn() -> Option<Arc<Organiser>> + Send + Sync + 'static,
        commands: Option<Arc<dyn Commands>>,
    ) -> Self {
        Self {
            routes,
            commands,
            export_slots: Arc::new(Semaphore::new(DESK_FILES_MAX)),
            is_demo: Arc::new(is_demo),
            is_rehearsal: Arc::new(is_rehearsal),
            organiser: Arc::new(move || organiser().unwrap_or_default()),
        }
    }
}
