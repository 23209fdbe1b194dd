//! Reads the change feed and the national and provincial vote totals after a run.
//!
//! Invariant: reading starts only after all nodes have the same state, so it is enough to read one node's feed.

use api_contract::dto::results::{Progress, ResultChild, ResultsPage, Totals};
use api_contract::limits::LIST_MAX;
use chaos_checkers::sms::{RegionTotals, RevisionId, SmsHistory, StoredForm};

use super::paper::{Ballot, digest};
use crate::fleet::Fleet;
use crate::{RunError, checks, violation};

async fn feed(fleet: &Fleet, last_index: u64) -> Result<Vec<StoredForm>, RunError> {
    let (mut stored, mut after) = (Vec::new(), 0);
    while after < last_index {
        let page = fleet.public(0)?.changes(after, LIST_MAX, 1_000).await.map_err(violation)?.value;
        if page.next_after <= after {
            return Err(violation(format!("the feed ends at {after}, before index {last_index}")));
        }
        after = page.next_after;
        for change in page.changes {
            let ballot = Ballot::ALL.into_iter().find(|ballot| ballot.contest() == change.contest);
            let ballot =
                ballot.ok_or_else(|| violation(format!("no client made this change: {change:?}")))?;
            stored.push(StoredForm {
                digest: digest(&change.form)?,
                counts: ballot.counts(&change.form.votes, change.form.invalid.unwrap_or(0).into()),
                index: change.index,
                id: RevisionId {
                    contest: change.contest,
                    station: change.station,
                    revision: change.revision,
                },
            });
        }
    }
    Ok(stored)
}

/// Adds the change feed to `history`, along with the national and provincial totals that each node reports.
pub(super) async fn read(fleet: &Fleet, history: &mut SmsHistory) -> Result<(), RunError> {
    checks::equal_states(fleet).await?;
    let index = fleet.operator(0)?.state_hash(None).await.map_err(violation)?.value.index;
    history.stored = feed(fleet, index).await?;
    for (node, client) in fleet.numbered() {
        for ballot in Ballot::ALL {
            let path = format!("/api/v1/results/{}/0?min_index={index}", ballot.contest());
            let page = client.read::<ResultsPage>(path).await.map_err(violation)?.value;
            let totals = |region: &str, progress: &Progress, totals: &Totals| RegionTotals {
                node,
                contest: ballot.contest().to_owned(),
                region: region.to_owned(),
                reported: progress.reported,
                counts: ballot.counts(&totals.votes, totals.invalid),
            };
            history.totals.push(totals("", &page.progress, &page.totals));
            history.totals.extend(page.children.iter().filter_map(|child| match child {
                ResultChild::Region(line) => Some(totals(&line.code, &line.progress, &line.totals)),
                ResultChild::Station(_) => None,
            }));
        }
    }
    Ok(())
}
