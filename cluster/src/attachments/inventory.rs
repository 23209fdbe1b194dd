//! Finds out which members store the attachments that forms reference. Membership changes use the result, and so does
//! the list of lost attachments.
//!
//! Invariant: an attachment counts as missing on a node unless the node confirms that it has a copy. If no member
//! confirms a copy, the attachment cannot be fetched, so no membership change waits for it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use store::Engine;
use tally::ids::{AttachmentId, NodeId};
use tally::query::StateQueries as _;
use tally::units;

use super::{AttachmentFailure, Attachments, unavailable};
use crate::dial::Purpose;
use crate::error::OperateError;
use crate::rpc::route::Route;
use crate::rpc::wire;
use crate::settings::ATTACHMENT_NAMES_MAX;

/// Timeout for a peer to check one page of attachment ids.
const CHECK_DEADLINE: Duration = Duration::from_secs(5);

/// Counts of the attachments that some voters lack but could fetch from another member.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct MissingAttachments {
    /// Number of attachments that are referenced by accepted forms.
    pub(crate) named: u64,
    /// How many referenced attachments each voter lacks. Voters that lack none are omitted.
    pub(crate) lacking: BTreeMap<NodeId, u64>,
    /// How many referenced attachments are not on a majority of the voters.
    pub(crate) without_majority: u64,
    /// How many referenced attachments are on none of the voters.
    pub(crate) without_voter: u64,
    /// Members that did not report their attachments.
    pub(crate) silent: BTreeSet<NodeId>,
}

/// The result of checking one page of referenced attachments for lost ones.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct LostAttachmentPage {
    /// Attachments that none of the answering members stores.
    pub lost: Vec<AttachmentId>,
    /// Members that did not answer.
    pub silent: BTreeSet<NodeId>,
    /// Where the next page begins; `None` after the last.
    pub next: Option<AttachmentId>,
}

impl<E: Engine> Attachments<E> {
    /// Asks a member how many attachments it lacks, see [`Self::lacking`]. Attachments that no live member stores are
    /// ignored. Also fails if the member is silent.
    pub(crate) async fn lacking_on(
        &self,
        member: NodeId,
        index: u64,
    ) -> Result<Option<u64>, AttachmentFailure> {
        let mut live = self.storing_members();
        let alive = self.node.alive();
        live.retain(|member| alive.contains(&member.0));
        if member == self.node.id() {
            return self.lacking(index, &live).await;
        }
        let request = wire::attachments::LACKING_REQUEST.encode(&(index, live));
        let answer = self.ask(member, Route::AttachmentLacking, request).await?;
        wire::attachments::LACKING_RESPONSE.decode(answer).map_err(unavailable)
    }

    /// How many attachments this node has to fetch from the `live` members until it is complete through the log `index`.
    /// `None` if it does not know yet. Fails if only a scan can tell.
    pub(crate) async fn lacking(
        &self,
        index: u64,
        live: &[NodeId],
    ) -> Result<Option<u64>, AttachmentFailure> {
        let names = {
            let backlog = self.backlog.lock();
            match backlog.lacking(index) {
                Some(0) => {
                    backlog.unavailable().ok_or_else(|| unavailable("too many attachments are lost"))?
                }
                lacking => return Ok(lacking),
            }
        };
        // A member may have got one of them since the sweep, so ask again.
        let (asked, mut silent): (BTreeSet<NodeId>, BTreeSet<NodeId>) =
            self.storing_members().into_iter().partition(|member| live.contains(member));
        let page = self.absent_page(names, &mut silent).await?;
        let answered = |member| asked.contains(member) && !silent.contains(member);
        if !page.unavailable.is_empty() && !live.iter().all(answered) {
            return Err(unavailable("a live member did not report its attachments"));
        }
        let mut backlog = self.backlog.lock();
        for id in &page.on_peers {
            backlog.add(*id);
            backlog.request_sweep();
        }
        Ok(Some(units::to_u64(page.on_peers.len())))
    }

    /// Counts the attachments that forms reference but `voters` lack. Ignores attachments that no member stores. Every
    /// member checks every file, so this is slow.
    pub(crate) async fn missing_for(
        &self,
        voters: &BTreeSet<u64>,
    ) -> Result<MissingAttachments, OperateError> {
        let mut missing = MissingAttachments::default();
        let mut after = None;
        loop {
            // Take a new view for each page: a view pins old row versions.
            let names = self.node.machine().view().attachments(after, ATTACHMENT_NAMES_MAX);
            let names = names.map_err(OperateError::failed)?;
            let Some(last) = names.last() else { return Ok(missing) };
            after = Some(*last);
            missing.named += units::to_u64(names.len());
            let located = self.locate(&names, &mut missing.silent).await;
            for holders in located.iter().filter(|holders| !holders.is_empty()) {
                for voter in voters.difference(holders) {
                    *missing.lacking.entry(NodeId(*voter)).or_default() += 1;
                }
                let copies = voters.intersection(holders).count();
                missing.without_majority += u64::from(copies <= voters.len() / 2);
                missing.without_voter += u64::from(copies == 0);
            }
        }
    }

    /// Reads the page of referenced attachments that follows the id `after`, and finds those that no member stores.
    pub(crate) async fn lost(
        &self,
        after: Option<AttachmentId>,
    ) -> Result<LostAttachmentPage, AttachmentFailure> {
        let names = self.node.machine().view().attachments(after, ATTACHMENT_NAMES_MAX)?;
        let next = if names.len() == ATTACHMENT_NAMES_MAX { names.last().copied() } else { None };
        let absent = self.absent(names).await?;
        let mut silent = BTreeSet::new();
        let located = absent.iter().zip(self.locate(&absent, &mut silent).await);
        let lost = located.filter(|(_, holders)| holders.is_empty()).map(|(id, _)| *id).collect();
        Ok(LostAttachmentPage { lost, silent, next })
    }

    /// Returns the attachment ids in `names` that are not stored on this node.
    pub(super) async fn absent(
        &self,
        names: Vec<AttachmentId>,
    ) -> Result<Vec<AttachmentId>, AttachmentFailure> {
        self.on_disk(move |files| {
            let mut absent = Vec::new();
            for id in names {
                if !files.contains(id)? {
                    absent.push(id);
                }
            }
            Ok(absent)
        })
        .await
    }

    /// This node, and the other members that are not edges.
    fn storing_members(&self) -> Vec<NodeId> {
        self.sources(None).into_iter().map(|member| member.id).chain([self.node.id()]).collect()
    }

    /// Returns the members that store each of `names`. Edges are not asked. A member that does not answer is added to
    /// `silent`. Members already in `silent` are skipped, because each would cost a timeout.
    pub(super) async fn locate(
        &self,
        names: &[AttachmentId],
        silent: &mut BTreeSet<NodeId>,
    ) -> Vec<BTreeSet<u64>> {
        let mut located = vec![BTreeSet::new(); names.len()];
        if names.is_empty() {
            return located;
        }
        let mut members = self.storing_members();
        members.retain(|id| !silent.contains(id));
        let answers = join_all(members.iter().map(|member| self.present_on(*member, names))).await;
        for (member, present) in members.into_iter().zip(answers) {
            let Some(present) = present else {
                silent.insert(member);
                continue;
            };
            for (holders, _) in located.iter_mut().zip(present).filter(|(_, present)| *present) {
                holders.insert(member.0);
            }
        }
        located
    }

    /// Which of `names` a member stores. `None` if it does not answer.
    async fn present_on(&self, member: NodeId, names: &[AttachmentId]) -> Option<Vec<bool>> {
        let present = if member == self.node.id() {
            self.present(names.to_vec()).await
        } else {
            self.ask_present(member, names).await
        };
        let present = present.inspect_err(|error| {
            tracing::debug!(%error, peer = member.0, "a member did not report its attachments");
        });
        present.ok().filter(|present| present.len() == names.len())
    }

    async fn ask_present(
        &self,
        member: NodeId,
        names: &[AttachmentId],
    ) -> Result<Vec<bool>, AttachmentFailure> {
        let request = wire::attachments::CHECK_REQUEST.encode(&names.to_vec());
        let answer = self.ask(member, Route::AttachmentCheck, request).await?;
        wire::attachments::CHECK_RESPONSE.decode(answer).map_err(unavailable)
    }

    async fn ask(&self, member: NodeId, route: Route, request: Bytes) -> Result<Bytes, AttachmentFailure> {
        let member = self.node.member(member).ok_or(AttachmentFailure::Unknown)?;
        let link = self.node.peers().link(&member, Purpose::Bulk);
        link.call(route, request, CHECK_DEADLINE).await.map_err(unavailable)
    }
}
