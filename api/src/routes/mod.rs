//! The three routers and the state that their handlers share.
//!
//! Invariant: a handler returns a value or a [`Problem`]. Only the `envelope` middleware adds common headers, writes
//! problem bodies, returns 304 and counts responses.

mod access;
mod accounts;
mod amendments;
pub(crate) mod anonymous;
mod attachments;
mod audit;
mod backup;
mod batches;
mod bodies;
mod catalog;
mod complaints;
mod compression;
mod console;
mod contacts;
mod credentials;
mod diagnostics;
mod dispatch;
mod downloads;
mod dry_run_state;
mod dry_runs;
mod durations;
mod envelope;
mod events;
mod exports;
mod feed;
mod forms;
mod health;
mod imports;
mod joining;
mod lapor;
mod log;
mod master;
mod members;
mod meters;
pub(crate) mod officer;
pub(crate) mod ops;
mod organiser;
pub(crate) mod origin;
mod own;
mod own_credentials;
mod params;
mod precheck;
mod privacy;
pub(crate) mod public;
mod readiness;
mod reading;
mod requests;
mod resends;
mod responses;
mod resume;
mod search;
mod session;
mod short_path;
mod shown;
mod slow;
mod sms;
mod steps;
mod tallies;
mod upkeep;
mod witnesses;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use api_contract::dto::roles::NodeRole;
use api_contract::error::{Code, Problem};
use api_contract::limits::{
    AddressLimits, DOWNLOADS_OFFICER_MAX, DOWNLOADS_PER_ADDRESS_MAX, DOWNLOADS_PUBLIC_MAX, EVENTS_MAX,
    EVENTS_PER_ADDRESS_MAX, FEEDS_MAX, FEEDS_PER_ADDRESS_MAX, PROOFS_MAX, PROOFS_PER_ADDRESS_MAX,
    PROVERS_MAX, TOUCHES_MAX, WAITING_READS_MAX, WALKERS_MAX, WALKS_MAX, WALKS_PER_ADDRESS_MAX,
};
use api_contract::routes::Listener;
use api_desk::bodies::BodyBudget;
use api_desk::intake::Intake;
use api_desk::intake::rescan::Rescan;
use api_http::{AddressCounters, ListenerCounters};
use api_reads::blocking::BlockingPool;
use api_reads::ports::{
    ConfirmationTime, Consistency, DerivedFiles, Ports, ReadError, ReadOptions, StateView, SubmitError,
};
use api_reads::slots::SlotPool;
use api_site::export::region::Exports;
use api_site::publisher::Publisher;
use api_site::search::Search;
use api_site::trend::Trends;
use dry_run_state::{DRY_RUNS_MAX, DryRunState};
use meters::Meters;
use responses::{json, listed, page, replayed};
use tally::account::Account;
use tally::audit::{REQUESTS_LEVEL, RejectionKind};
use tally::command::{Header, Item, Principal};
use tally::ids::RequestKey;
use tally::outcome::Answer;
use tokio::sync::{Semaphore, watch};

use crate::auth::password::PasswordQueue;
use crate::complaints::ComplaintLimiter;
use crate::invitations::Invitations;
use crate::sightings::Sightings;
use crate::throttle::FailureTable;
use crate::write_rate::WriteRateLimiter;
use api_site::web::console::History;

/// Fallback timeout for a write, in milliseconds. `Commands::submit` has its own, shorter deadline, so this one fires
/// only if that deadline is missed.
const SUBMIT_MS_MAX: u64 = 6_000;

#[derive(Clone, Debug, Default)]
pub struct ApiSettings {
    pub address_limits: AddressLimits,
    /// One URL for the `officer` listeners of all nodes, without a trailing slash.
    pub common_url: Option<String>,
    /// The phone numbers of the SMS gateways. Without any, no SMS is accepted.
    pub sms_numbers: Vec<String>,
    /// The runtime on which the `officer` listener renders public pages. If `None`, they render on the caller's thread.
    pub readers: Option<tokio::runtime::Handle>,
    /// Maximum number of concurrent uploads. Each holds a temporary file.
    pub uploads_max: usize,
    /// The commands that the back office runs for a clerk. Without them, it cannot load an election or print cards.
    pub commands: Option<Arc<dyn api_desk::back_office::Commands>>,
}

/// The state that all routers of one node share: the interfaces to the node (`Ports`), counters and limits.
#[derive(Clone)]
pub struct Api(Arc<ApiState>);

struct ApiState {
    ports: Ports,
    readers: Option<tokio::runtime::Handle>,
    anonymous: api_http::Pacer,
    health_checks: api_http::Pacer,
    common_url: Option<String>,
    commands: Option<Arc<dyn api_desk::back_office::Commands>>,
    /// Searches by the name of an account's holder, and pages of the audit log.
    private_scans: BlockingPool,
    trends: Arc<Trends>,
    history: History,
    coverage: readiness::CoverageCache,
    passwords: PasswordQueue,
    failures: FailureTable,
    complaints: ComplaintLimiter,
    write_rate: WriteRateLimiter,
    sightings: Sightings,
    sms: sms::SmsState,
    touches: Arc<Semaphore>,
    dry_runs: Arc<Semaphore>,
    meters: Meters,
    slow: slow::SlowRequests,
    invitations: Invitations,
    waiting_public: Semaphore,
    waiting_officer: Semaphore,
    feed: feed::Feed,
    followers: SlotPool,
    bodies: Arc<BodyBudget>,
    intake: Intake,
    rescan: Arc<Rescan>,
    downloads_public: SlotPool,
    downloads_officer: SlotPool,
    publisher: Arc<Publisher>,
    search: Arc<Search>,
    walks: BlockingPool,
    /// The turns of uncached reads of results. The listeners' limits on open requests bound its queue.
    result_readers: Arc<Semaphore>,
    proofs: BlockingPool,
    events: SlotPool,
    reads_by_address: AddressCounters,
    waits_by_address: AddressCounters,
    contests: catalog::FullList,
    exports: Exports,
    orders: exports::ExportQuota,
    /// Whether the node is stopping. If so, long polls return at once and event streams end.
    leaving: watch::Sender<bool>,
}

impl Api {
    /// Prepares for shutdown: long polls return at once and event streams end, so that clients fail over to another
    /// node.
    pub fn leave(&self) {
        self.0.leaving.send_replace(true);
    }

    /// What this node reports to a peer that checks the readiness. `None` if it cannot read its state.
    pub async fn readiness_for_peer(&self) -> Option<api_contract::dto::readiness::Readiness> {
        readiness::of_node(&HandlerState::new(self, Listener::Ops), false).await.ok()
    }

    /// The counters that this node's listeners update. They are exported with the other metrics.
    pub fn counters(&self) -> ListenerCounters {
        self.0.meters.listeners.clone()
    }

    pub fn new(ports: Ports, publisher: Arc<Publisher>, settings: ApiSettings) -> Self {
        let ApiSettings { address_limits, common_url, sms_numbers, readers, uploads_max, commands } =
            settings;
        Self(Arc::new(ApiState {
            ports,
            common_url,
            commands,
            private_scans: BlockingPool::new(SlotPool::new(64, 32), 2),
            readers,
            anonymous: api_http::Pacer::default(),
            health_checks: api_http::Pacer::default(),
            trends: Arc::default(),
            history: History::default(),
            coverage: readiness::CoverageCache::default(),
            passwords: PasswordQueue::default(),
            failures: FailureTable::new(uuid::Uuid::new_v4().into_bytes(), address_limits),
            complaints: ComplaintLimiter::new(uuid::Uuid::new_v4().into_bytes(), address_limits.complaints),
            write_rate: WriteRateLimiter::default(),
            sightings: Sightings::default(),
            sms: sms::SmsState::new(sms_numbers),
            touches: Arc::new(Semaphore::new(TOUCHES_MAX)),
            dry_runs: Arc::new(Semaphore::new(DRY_RUNS_MAX)),
            meters: Meters::default(),
            slow: slow::SlowRequests::default(),
            invitations: Invitations::default(),
            waiting_public: Semaphore::new(WAITING_READS_MAX),
            waiting_officer: Semaphore::new(WAITING_READS_MAX),
            feed: feed::Feed::default(),
            followers: SlotPool::new(FEEDS_MAX, FEEDS_PER_ADDRESS_MAX),
            bodies: Arc::default(),
            intake: Intake::new(uploads_max),
            rescan: Arc::default(),
            downloads_public: SlotPool::new(DOWNLOADS_PUBLIC_MAX, DOWNLOADS_PER_ADDRESS_MAX),
            downloads_officer: SlotPool::new(DOWNLOADS_OFFICER_MAX, DOWNLOADS_PER_ADDRESS_MAX),
            publisher,
            search: Arc::default(),
            walks: BlockingPool::new(SlotPool::new(WALKS_MAX, WALKS_PER_ADDRESS_MAX), WALKERS_MAX),
            result_readers: Arc::new(Semaphore::new(reading::RESULT_READERS_MAX)),
            proofs: BlockingPool::new(SlotPool::new(PROOFS_MAX, PROOFS_PER_ADDRESS_MAX), PROVERS_MAX),
            events: SlotPool::new(EVENTS_MAX, EVENTS_PER_ADDRESS_MAX),
            reads_by_address: AddressCounters::default(),
            waits_by_address: AddressCounters::default(),
            contests: catalog::FullList::default(),
            exports: Exports::default(),
            orders: exports::ExportQuota::default(),
            leaving: watch::channel(false).0,
        }))
    }

    /// Builds the search index and rebuilds it whenever master data changes, until the publisher stops. Run it in one
    /// task per node.
    pub fn read_names(&self) -> impl Future<Output = ()> + Send + 'static {
        let shared = &self.0;
        let queries = Arc::clone(&shared.ports.queries);
        Arc::clone(&shared.search).run(queries, shared.publisher.master_data())
    }

    /// Keeps the trends up to date and saves them to `files`. Call it before the listeners open, and run the returned
    /// future in one task per node.
    pub fn keep_trends(&self, files: Arc<dyn DerivedFiles>) -> impl Future<Output = ()> + Send + 'static {
        Arc::clone(&self.0.trends).keep(Arc::clone(&self.0.ports.queries), files)
    }
}

/// Handler state: the node's HTTP layer and the listener that received the request.
#[derive(Clone)]
struct HandlerState {
    api: Api,
    listener: Listener,
    /// If set, [`Self::view`] and [`Self::submit`] use its sandbox instead of the cluster.
    dry_run: Option<Arc<DryRunState>>,
}

impl HandlerState {
    fn new(api: &Api, listener: Listener) -> Self {
        Self { api: api.clone(), listener, dry_run: None }
    }

    fn ports(&self) -> &Ports {
        &self.api.0.ports
    }

    /// This listener's download slots.
    fn downloads(&self) -> &SlotPool {
        match self.listener {
            Listener::Public => &self.api.0.downloads_public,
            Listener::Officer | Listener::Ops => &self.api.0.downloads_officer,
        }
    }

    /// A view that is as fresh as `options` requires. A local read without `min_index` returns at once. Any other read
    /// takes one of a limited number of slots.
    async fn view(&self, options: ReadOptions) -> Result<Arc<dyn StateView>, Problem> {
        if let Some(dry_run) = &self.dry_run {
            return Ok(dry_run.view());
        }
        let queries = &self.ports().queries;
        if options.consistency == Consistency::Local && options.min_index.is_none() {
            return Ok(queries.local()?);
        }
        let waiting = match self.listener {
            Listener::Public => &self.api.0.waiting_public,
            Listener::Officer | Listener::Ops => &self.api.0.waiting_officer,
        };
        let _place = waiting.try_acquire().map_err(|_| Problem::new(Code::Overloaded))?;
        queries.view(options).await.map_err(|error| self.read_problem(error, options))
    }

    /// Converts a read error to a `Problem`. If this is an edge node that lags behind `min_index`, the problem includes
    /// a voter's URL.
    fn read_problem(&self, error: ReadError, options: ReadOptions) -> Problem {
        let operations = &self.ports().operations;
        if error != ReadError::Stale || options.min_index.is_none() || operations.serves_officers() {
            return error.into();
        }
        let status = operations.status();
        let voters =
            status.nodes.iter().filter(|node| node.role == NodeRole::Voter && !node.public_url.is_empty());
        let best = voters.max_by_key(|node| (status.leader == Some(node.id), node.reachable));
        let Some(url) = best.map(|voter| voter.public_url.clone()) else { return error.into() };
        let detail = texts::edge_behind(&url);
        Problem { instead: Some(url), ..Problem::with_detail(Code::Stale, detail) }
    }

    /// Reports a refused attempt to the audit log.
    fn record_rejection(&self, sighting: RejectionKind, username: &str, from: IpAddr) {
        self.api.0.sightings.record_rejection(&self.ports().commands, sighting, username, from, "");
    }

    /// Reports a request that the account has no right to make. `request` is its method and path.
    fn record_denial(&self, username: &str, from: IpAddr, request: &str) {
        let Ports { commands, queries, .. } = self.ports();
        let ledger = queries.local().and_then(|view| view.ledger());
        let request = if ledger.is_ok_and(|ledger| ledger.level >= REQUESTS_LEVEL) { request } else { "" };
        self.api.0.sightings.record_rejection(commands, RejectionKind::Denied, username, from, request);
    }

    /// Refuses a write that exceeds the account's rate limit (R30), and records the refusal in the audit log. A retry
    /// of a stored request is allowed, so that its outcome is replayed. A dry run is no write.
    fn limit_write_rate(
        &self,
        account: &Account,
        correction: bool,
        key: RequestKey,
        from: IpAddr,
    ) -> Result<(), Problem> {
        if self.dry_run.is_some() {
            return Ok(());
        }
        let Some(wait_s) = self.api.0.write_rate.wait_s(account, correction, self.ports().queries.now())
        else {
            return Ok(());
        };
        if self.ports().queries.local()?.request(account.id, key)?.is_some() {
            return Ok(());
        }
        self.record_rejection(RejectionKind::TooMany, &account.username, from);
        let detail = texts::account_rate_exceeded();
        let problem = Problem::with_detail(Code::TooManyRequests, detail);
        Err(Problem { retry_after_s: Some(wait_s), ..problem })
    }

    /// Returns a view of the state that includes every write that has been acknowledged so far.
    async fn linearizable(&self) -> Result<Arc<dyn StateView>, Problem> {
        self.view(ReadOptions { consistency: Consistency::Linearizable, min_index: None }).await
    }

    /// Proposes items. Returns one result per item, in order, even if the backend returns too few or too many.
    async fn submit(&self, principal: Principal, items: Vec<Item>) -> Vec<Result<Answer, SubmitError>> {
        if let Some(dry_run) = &self.dry_run {
            let queries = &self.ports().queries;
            let header = Header { principal, node: queries.freshness().node, proposed_at: queries.now() };
            return Box::pin(Arc::clone(dry_run).decide(header, items)).await;
        }
        let count = items.len();
        let deadline = Duration::from_millis(SUBMIT_MS_MAX);
        let outcomes = tokio::time::timeout(deadline, self.ports().commands.submit(principal, items)).await;
        let mut outcomes = outcomes.unwrap_or_default();
        outcomes.resize(count, Err(SubmitError::Unknown));
        outcomes
    }

    async fn submit_one(&self, principal: Principal, item: Item) -> Result<Answer, Problem> {
        let outcome = self.submit(principal, vec![item]).await.pop().unwrap_or(Err(SubmitError::Unknown));
        Ok(outcome?)
    }
}

/// Values for the response headers: the log index of the view that was read, and when that view was last known to be up
/// to date.
#[derive(Clone, Copy)]
struct ViewStamp {
    index: u64,
    confirmed: ConfirmationTime,
}

impl ViewStamp {
    fn of(view: &dyn StateView) -> Self {
        Self { index: view.index(), confirmed: view.confirmed() }
    }

    /// Runs `read` on current data, and returns its result with a `ViewStamp`. `index` extracts the log index from that
    /// result.
    fn now<T>(state: &HandlerState, read: impl FnOnce() -> T, index: impl FnOnce(&T) -> u64) -> (Self, T) {
        let confirmed = ConfirmationTime::by(|| state.ports().queries.freshness().leader_age_ms);
        let value = read();
        (Self { index: index(&value), confirmed }, value)
    }

    /// A `ViewStamp` for data at an earlier log index. The age of that data is unknown.
    fn past(index: u64) -> Self {
        Self { index, confirmed: ConfirmationTime::default() }
    }
}

/// The request id. Handlers need it when they embed problems in a response body.
#[derive(Clone, Debug)]
struct RequestId(String);

impl RequestId {
    fn new() -> Self {
        Self(uuid::Uuid::now_v7().to_string())
    }
}

/// Marks an error response whose plain-text body must reach the client unchanged.
#[derive(Clone, Copy)]
struct PlainTextError;
