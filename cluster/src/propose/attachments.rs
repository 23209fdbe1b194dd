//! Replicates the attachments that items reference, before the items are proposed.

use std::collections::BTreeSet;

use store::Engine;
use tally::command::{Item, Principal};

use super::{Proposals, Results};
use crate::attachments::Holders;
use crate::attachments::rule::{self, BucketChecks};
use crate::error::ProposeError;
use crate::quorum::is_majority;
use crate::runtime::Instant;

impl<E: Engine> Proposals<E> {
    /// Proposes items that reference attachments. Each item is first given the list of nodes that store its
    /// attachments. An item is refused unless each of its attachments is on a majority of the voters or in the bucket.
    pub(super) async fn propose_with_attachments(
        &self,
        principal: Principal,
        mut items: Vec<Item>,
        checked: &BucketChecks,
        deadline: Instant,
    ) -> Results {
        let on_nodes: Vec<_> =
            rule::referenced_by(&items).into_iter().filter(|id| !checked.contains_key(id)).collect();
        let holding = if on_nodes.is_empty() {
            Holders::default()
        } else {
            self.attachments.hold(&on_nodes, deadline).await
        };
        let configurations = self.node.configurations();
        let mut refusals = Vec::with_capacity(items.len());
        // The forms that have a refused item in this batch. A later item for the same form depends on the refused one,
        // so the state machine would refuse it permanently. This loop refuses it first, with a retryable error.
        let mut waiting = BTreeSet::new();
        for item in &mut items {
            let form = rule::form(item);
            if form.is_some_and(|form| waiting.contains(&form)) {
                refusals.push(Some(ProposeError::AttachmentNotHeld));
                continue;
            }
            let Some(refs) = rule::attachment_refs(item) else {
                refusals.push(None);
                continue;
            };
            let mut checks = refs.attachments.iter().map(|id| checked.get(id));
            let holders = match checks.clone().flatten().find_map(|check| check.err()) {
                Some(error) => Err(error),
                None if checks.all(|check| check.is_some()) => Ok(BTreeSet::new()),
                None => match holding.of_all(refs.attachments) {
                    Some(holders) if is_majority(&configurations, &holders) => Ok(holders),
                    Some(_) => Err(ProposeError::AttachmentNotHeld),
                    None => Err(ProposeError::AttachmentUnknown),
                },
            };
            match &holders {
                Ok(holders) => rule::set_holders(item, holders),
                Err(_) => waiting.extend(form),
            }
            refusals.push(holders.err());
        }
        let admitted = items.into_iter().zip(&refusals).filter(|(_, refusal)| refusal.is_none());
        let admitted: Vec<Item> = admitted.map(|(item, _)| item).collect();
        let mut answers = self.propose_chunks(principal, admitted, deadline, true).await.into_iter();
        let answer = |refusal: Option<ProposeError>| match refusal {
            Some(refusal) => Err(refusal),
            None => answers.next().unwrap_or(Err(ProposeError::Unknown)),
        };
        refusals.into_iter().map(answer).collect()
    }
}
