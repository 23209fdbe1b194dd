//! Clients that page through all flagged forms, requesting each page from a random node.
//!
//! Invariant: a page is ignored if its log index is too low to include all expected flagged forms. A node that has just
//! started may lag that far behind.

use std::time::Duration;

use api_contract::dto::anomalies::AnomaliesPage;
use chaos_checkers::rng::Rng;
use chaos_checkers::walks::Walk;
use tokio::time::sleep;

use super::context::{PATIENCE, VisitorContext, some_region};
use crate::country;
use crate::report::OperationOutcome;
use crate::scenario::bugs::ScenarioBug;

/// Pause between two pages.
const PAUSE: Duration = Duration::from_millis(40);
/// The smallest and the largest number of items to request per page.
const LIMIT: (u64, u64) = (2, 11);
/// Number of nodes tried for one page.
const ATTEMPTS: u32 = 8;

/// The path that lists a region's flagged forms.
pub(super) fn path(region: &str, limit: u64, next: Option<&str>) -> String {
    let next = next.map(|next| format!("&next={next}")).unwrap_or_default();
    format!("/api/v1/anomalies/{}/{region}?limit={limit}{next}", country::CONTEST)
}

/// Repeatedly pages through the flagged forms, until stopped.
pub(super) async fn walk(context: VisitorContext<'_>, mut rng: Rng) {
    let regions = country::region_codes();
    while !context.stop.get() {
        let region = some_region(&regions, &mut rng);
        let called_us = context.record.now_us();
        let walked = through(context, &region, &mut rng).await;
        let call = ("walker".to_owned(), region.clone(), called_us);
        let ended = if walked.is_some() { OperationOutcome::Done } else { OperationOutcome::Refused };
        let met = walked.as_ref().map_or(0, Walk::form_count);
        context.record.did(call, "walk-anomalies", ended, met as u64, 0);
        let Some(walk) = walked else { continue };
        let within = |station: &&String| region == "0" || station.starts_with(&region);
        let violation = walk.end(context.flagged.stations.iter().filter(within));
        context.record.checked("walks", violation.map(|violation| format!("region {region}: {violation}")));
    }
}

/// Reads all pages of one region's flagged forms. `None` if it did not reach the last page.
async fn through(context: VisitorContext<'_>, region: &str, rng: &mut Rng) -> Option<Walk> {
    let (mut walk, mut next) = (Walk::default(), None);
    let mut attempts: u32 = 0;
    while !context.stop.get() && attempts < ATTEMPTS {
        sleep(PAUSE).await;
        attempts += 1;
        let (limit, visitor) = (rng.between(LIMIT.0, LIMIT.1), rng.pick(context.visitors)?);
        let visit = visitor.get(&path(region, limit, next.as_deref()), &[], PATIENCE).await;
        let Some(visit) = visit.filter(|visit| visit.status == 200) else { continue };
        if visit.index().is_none_or(|index| index < context.flagged.index) {
            continue;
        }
        let Ok(page) = serde_json::from_slice::<AnomaliesPage>(&visit.body) else {
            let detail = format!("node {}, region {region}: no page of flagged forms", visitor.id);
            context.record.checked("walks", Some(detail));
            return None;
        };
        attempts = 0;
        let mut codes: Vec<String> = page.items.into_iter().map(|item| item.station).collect();
        if context.injected.has(ScenarioBug::SkippedForm) {
            codes.pop();
        }
        let violation = walk.page(limit, &codes, page.next.as_deref());
        let source = format!("node {}, region {region}", visitor.id);
        context.record.checked("walks", violation.map(|violation| format!("{source}: {violation}")));
        if page.next.is_none() {
            return Some(walk);
        }
        next = page.next;
    }
    None
}
