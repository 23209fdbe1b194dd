//! Runs all clients other than the officers: readers, visitors and users who sign in and out.
//!
//! Invariant: all of them stop on request. Their collected observations are checked after the cluster has settled.

use chaos_checkers::feed::Feed;
use chaos_checkers::pages::Pages;
use chaos_checkers::photos::Photos;
use chaos_checkers::rng::Rng;

use super::accounts::AdminClient;
use super::auditors::{self, AuditorContext};
use super::bugs::BugSet;
use super::codes::{self, CodesContext, CodesState};
use super::flagged::{self, FlaggedStations};
use super::people::{self, AUDITOR};
use super::readers::{self, ReaderContext};
use super::readings::{self, ReadingsContext, StepLog};
use super::sessions::{self, SessionsContext, SessionsState};
use super::visitors::{self, VisitorContext, VisitorObservations};
use super::watch::Silence;
use super::{followers, pages, photographers};
use crate::fleet::{Fleet, NodeProbe};
use crate::record::Record;
use crate::transport::HttpClient;
use crate::visitor::Visitor;
use crate::{RunError, harness};

pub(super) struct AudienceObservations {
    feeds: Vec<Feed>,
    pages: Pages,
    sessions: SessionsState,
    step_log: StepLog,
    audit: auditors::AuditProgress,
    visits: VisitorObservations,
    pub(super) photos: Photos,
}

/// The HTTP clients. A client holds one token, so each user has a separate one.
pub(super) struct AudienceClients {
    /// An officer client for each node, for the session workload.
    officers: Vec<HttpClient>,
    /// An officer client for each node, for the one-time code workload.
    codes: Vec<HttpClient>,
    /// An officer client for each node, for the auditor's requests.
    archive: Vec<HttpClient>,
    /// Two clients: the first uploads photos, the second is the administrator's.
    signed_in: [HttpClient; 2],
    /// One client for each staff member, who stays signed in. The last client is the auditor's.
    staff: Vec<HttpClient>,
    /// Raw HTTP clients for all public resources except the HTML pages.
    visitors: Vec<Visitor>,
    /// The flagged forms that visitors page through.
    flagged: FlaggedStations,
    pub(super) probes: Vec<NodeProbe>,
}

impl AudienceClients {
    pub(super) async fn of(fleet: &Fleet, officers: &HttpClient, record: &Record) -> Result<Self, RunError> {
        let signed_in = <[_; 2]>::try_from(fleet.officer_clients(officers, 2, 0));
        Ok(Self {
            officers: fleet.officers_by_node(),
            codes: fleet.officers_by_node(),
            archive: fleet.officers_by_node(),
            signed_in: signed_in.map_err(|_| harness("no clients"))?,
            staff: fleet.officer_clients(officers, people::STAFF_COUNT + 1, 0),
            visitors: fleet.visitors(),
            flagged: flagged::report(officers, record).await?,
            probes: fleet.probes(),
        })
    }
}

#[derive(Clone, Copy)]
pub(super) struct AudienceContext<'r> {
    pub(super) public: ReaderContext<'r>,
    pub(super) clients: &'r AudienceClients,
    /// Whether photos are uploaded, which needs a virus scanner.
    pub(super) photographs: bool,
    pub(super) injected: BugSet<'r>,
    pub(super) silence: &'r Silence,
    pub(super) codes: &'r CodesState,
    pub(super) seed: u64,
}

impl<'r> AudienceContext<'r> {
    fn sessions_context(&self) -> SessionsContext<'r> {
        SessionsContext { nodes: &self.clients.officers, record: self.public.record }
    }

    fn admin(&self) -> AdminClient<'r> {
        let [_, admin] = &self.clients.signed_in;
        AdminClient { admin, record: self.public.record }
    }

    fn codes_context(&self) -> CodesContext<'r> {
        CodesContext {
            admin: self.admin(),
            nodes: &self.clients.codes,
            probes: &self.clients.probes,
            injected: self.injected,
            state: self.codes,
        }
    }

    fn auditor_context(&self) -> AuditorContext<'r> {
        AuditorContext { nodes: &self.clients.archive, record: self.public.record, injected: self.injected }
    }

    fn visitor_context(&self) -> VisitorContext<'r> {
        VisitorContext {
            visitors: &self.clients.visitors,
            record: self.public.record,
            stop: self.public.stop,
            injected: self.injected,
            silence: self.silence,
            flagged: &self.clients.flagged,
        }
    }

    /// Signs the staff in, then runs the workload in which they review forms (second readings).
    async fn run_readings(&self, rng: Rng) -> StepLog {
        let people = people::staff(self.admin(), &self.clients.staff).await;
        let context =
            ReadingsContext { people: &people, record: self.public.record, injected: self.injected };
        readings::work(context, rng, self.public.stop).await
    }

    /// Signs the auditor in, then reads the audit log.
    async fn audit(&self, rng: Rng) -> auditors::AuditProgress {
        let Some(client) = self.clients.staff.last() else { return auditors::AuditProgress::default() };
        let token = people::create_and_sign_in(self.admin(), client, AUDITOR).await;
        self.clients.archive.iter().for_each(|node| node.set_token(token.clone()));
        auditors::read(self.auditor_context(), rng, self.public.stop).await
    }

    /// Runs all workloads until stopped.
    pub(super) async fn attend(&self) -> Result<AudienceObservations, RunError> {
        let (public, rng) = (self.public, |part: u64| Rng::of(self.seed, part));
        let [photographer, _] = &self.clients.signed_in;
        let photographer = self.photographs.then_some(photographer);
        let reading = async {
            tokio::join!(
                readers::linearizable(public, rng(100)),
                readers::linearizable(public, rng(101)),
                readers::session(public, rng(102), readers::LONG_WAIT),
                readers::session(public, rng(103), readers::SHORT_WAIT),
                readers::sums(public, rng(104)),
            )
        };
        let (_, one, two, pages, sessions, photos, (), step_log, audit, visits) = tokio::join!(
            reading,
            followers::follow(public, rng(105)),
            followers::follow(public, rng(106)),
            pages::browse(public, rng(107)),
            sessions::run_sessions(self.sessions_context(), rng(108), public.stop),
            photographers::work(photographer, public, rng(109)),
            codes::use_codes(self.codes_context(), rng(110), public.stop),
            self.run_readings(rng(111)),
            self.audit(rng(112)),
            visitors::attend(self.visitor_context(), rng(115)),
        );
        let feeds = vec![one, two];
        Ok(AudienceObservations { feeds, pages, sessions, step_log, audit, visits, photos: photos? })
    }

    /// Runs the final checks. Call after writes have stopped.
    pub(super) async fn finish(&self, mut seen: AudienceObservations, nodes: &[(u64, &HttpClient)]) {
        let (public, rng) = (self.public, |part: u64| Rng::of(self.seed, part));
        auditors::send_failed_sign_ins(&self.clients.codes, public.record).await;
        followers::finish(public.nodes, public.record, &mut seen.feeds).await;
        let steps = seen.step_log.acknowledged();
        seen.feeds.iter().for_each(|feed| public.record.checked("feed", feed.lacks(&steps)));
        pages::finish(public.nodes, public.record, &mut seen.pages).await;
        visitors::finish(self.visitor_context(), public.nodes, seen.visits, &seen.pages).await;
        sessions::finish(self.sessions_context(), &seen.sessions).await;
        photographers::finish(public.nodes, public.record, &seen.photos).await;
        codes::finish(self.codes_context(), rng(113)).await;
        readings::finish(nodes, public.record, self.injected, &seen.step_log).await;
        auditors::finish(self.auditor_context(), &seen.audit, rng(114)).await;
    }
}
