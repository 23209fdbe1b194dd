//! Runs all clients other than the officers: readers, visitors and users who sign in and out.
//!
//! Invariant: all of them stop on request. Their collected observations are judged after the cluster has settled.

use api_contract::client::Client;

use super::accounts::AdminClient;
use super::auditors::{self, AuditorContext};
use super::codes::{self, CodesContext};
use super::flagged::{self, FlaggedStations};
use super::people::{self, AUDITOR};
use super::plant::PlantSet;
use super::readers::{self, ReaderContext};
use super::readings::{self, ReadingsContext, StepLog};
use super::sessions::{self, SessionsContext, SessionsState};
use super::visitors::{self, VisitorContext, VisitorObservations};
use super::watch::{NodeProbe, Silence};
use super::{followers, pages, photographers};
use crate::chance::Chance;
use crate::judges::feed::Feed;
use crate::judges::pages::Pages;
use crate::judges::photos::Photos;
use crate::live::fleet::Fleet;
use crate::live::record::Record;
use crate::live::transport::HttpTransport;
use crate::live::visitor::Visitor;
use crate::live::{Trouble, harness};

/// The observations that are judged at the end.
pub(super) struct AudienceObservations {
    feeds: Vec<Feed>,
    pages: Pages,
    sessions: SessionsState,
    codes: codes::CodesState,
    book: StepLog,
    audit: auditors::AuditProgress,
    sights: VisitorObservations,
    pub(super) photos: Photos,
}

/// The HTTP clients. A client holds one token, so each user has a separate one.
pub(super) struct AudienceClients {
    /// An officer client for each node, for the session workload.
    officers: Vec<Client<HttpTransport>>,
    /// The same for the one-time code workload.
    codes: Vec<Client<HttpTransport>>,
    /// The same for the auditor.
    archive: Vec<Client<HttpTransport>>,
    /// The photographer's client, then the administrator's.
    signed_in: [Client<HttpTransport>; 2],
    /// Clients of the staff, who stay signed in. The auditor's is last.
    staff: Vec<Client<HttpTransport>>,
    /// Raw public clients, for everything except pages.
    visitors: Vec<Visitor>,
    /// The flagged forms that visitors page through.
    flagged: FlaggedStations,
    pub(super) probes: Vec<NodeProbe>,
}

impl AudienceClients {
    pub(super) async fn of(
        fleet: &Fleet,
        officers: &Client<HttpTransport>,
        record: &Record,
    ) -> Result<Self, Trouble> {
        let signed_in = <[_; 2]>::try_from(fleet.spread(officers, 2, 0));
        Ok(Self {
            officers: fleet.desks(),
            codes: fleet.desks(),
            archive: fleet.desks(),
            signed_in: signed_in.map_err(|_| harness("no clients"))?,
            staff: fleet.spread(officers, people::STAFF_COUNT + 1, 0),
            visitors: fleet.visitors(),
            flagged: flagged::report(officers, record).await?,
            probes: fleet.lookers(),
        })
    }
}

#[derive(Clone, Copy)]
pub(super) struct AudienceContext<'r> {
    pub(super) public: ReaderContext<'r>,
    pub(super) clients: &'r AudienceClients,
    /// Whether photos are uploaded, which needs a virus scanner.
    pub(super) photographs: bool,
    pub(super) planted: PlantSet<'r>,
    pub(super) silence: &'r Silence,
    pub(super) seed: u64,
}

impl<'r> AudienceContext<'r> {
    fn desks(&self) -> SessionsContext<'r> {
        SessionsContext { nodes: &self.clients.officers, record: self.public.record }
    }

    fn office(&self) -> AdminClient<'r> {
        let [_, admin] = &self.clients.signed_in;
        AdminClient { admin, record: self.public.record }
    }

    fn counter(&self) -> CodesContext<'r> {
        CodesContext {
            office: self.office(),
            nodes: &self.clients.codes,
            probes: &self.clients.probes,
            planted: self.planted,
        }
    }

    fn archive(&self) -> AuditorContext<'r> {
        AuditorContext { nodes: &self.clients.archive, record: self.public.record, planted: self.planted }
    }

    fn square(&self) -> VisitorContext<'r> {
        VisitorContext {
            visitors: &self.clients.visitors,
            record: self.public.record,
            stop: self.public.stop,
            planted: self.planted,
            silence: self.silence,
            flagged: &self.clients.flagged,
        }
    }

    /// Signs the staff in, then runs second readings.
    async fn read_again(&self, chance: Chance) -> StepLog {
        let people = people::staff(self.office(), &self.clients.staff).await;
        let hall = ReadingsContext { people: &people, record: self.public.record, planted: self.planted };
        readings::work(hall, chance, self.public.stop).await
    }

    /// Signs the auditor in, then reads the audit log.
    async fn audit(&self, chance: Chance) -> auditors::AuditProgress {
        let Some(client) = self.clients.staff.last() else { return auditors::AuditProgress::default() };
        let token = people::come_in(self.office(), client, AUDITOR).await;
        self.clients.archive.iter().for_each(|node| node.set_token(token.clone()));
        auditors::read(self.archive(), chance, self.public.stop).await
    }

    /// Runs all workloads until stopped.
    pub(super) async fn attend(&self) -> Result<AudienceObservations, Trouble> {
        let (desk, chance) = (self.public, |part: u64| Chance::of(self.seed, part));
        let [photographer, _] = &self.clients.signed_in;
        let photographer = self.photographs.then_some(photographer);
        let reading = async {
            tokio::join!(
                readers::linearizable(desk, chance(100)),
                readers::linearizable(desk, chance(101)),
                readers::session(desk, chance(102), readers::LONG_WAIT),
                readers::session(desk, chance(103), readers::SHORT_WAIT),
                readers::sums(desk, chance(104)),
            )
        };
        let (_, one, two, pages, sessions, photos, codes, book, audit, sights) = tokio::join!(
            reading,
            followers::follow(desk, chance(105)),
            followers::follow(desk, chance(106)),
            pages::browse(desk, chance(107)),
            sessions::come_and_go(self.desks(), chance(108), desk.stop),
            photographers::work(photographer, desk, chance(109)),
            codes::use_codes(self.counter(), chance(110), desk.stop),
            self.read_again(chance(111)),
            self.audit(chance(112)),
            visitors::attend(self.square(), chance(115)),
        );
        let feeds = vec![one, two];
        Ok(AudienceObservations { feeds, pages, sessions, codes, book, audit, sights, photos: photos? })
    }

    /// Runs the final checks. Call after writes have stopped.
    pub(super) async fn finish(
        &self,
        mut seen: AudienceObservations,
        nodes: &[(u64, &Client<HttpTransport>)],
    ) {
        let (desk, chance) = (self.public, |part: u64| Chance::of(self.seed, part));
        auditors::knock(&self.clients.codes, desk.record).await;
        followers::finish(desk.nodes, desk.record, &mut seen.feeds).await;
        let steps = seen.book.acknowledged();
        seen.feeds.iter().for_each(|feed| desk.record.judged("feed", feed.lacks(&steps)));
        pages::finish(desk.nodes, desk.record, &mut seen.pages).await;
        visitors::finish(self.square(), desk.nodes, seen.sights, &seen.pages).await;
        sessions::finish(self.desks(), &seen.sessions).await;
        photographers::finish(desk.nodes, desk.record, &seen.photos).await;
        codes::finish(self.counter(), &seen.codes, chance(113)).await;
        readings::finish(nodes, desk.record, self.planted, &seen.book).await;
        auditors::finish(self.archive(), &seen.audit, chance(114)).await;
    }
}
