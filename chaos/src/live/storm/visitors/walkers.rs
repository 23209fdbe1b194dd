//! Clients that page through all flagged forms, requesting each page from another node.
//!
//! Invariant: a walk counts only if each page has an index at which all expected forms are flagged. A node that has
//! just started may lag behind it.

use std::time::Duration;

use api_contract::dto::anomalies::AnomaliesPage;
use tokio::time::sleep;

use super::context::{PATIENCE, VisitorContext, some_region};
use crate::chance::Chance;
use crate::judges::walks::Walk;
use crate::live::country;
use crate::live::storm::plant::StormPlant;
use crate::report::OperationOutcome;

/// Between two pages.
const PAUSE: Duration = Duration::from_millis(40);
/// Range of page sizes.
const LIMIT: (u64, u64) = (2, 11);
/// Number of nodes tried for one page.
const ATTEMPTS: u32 = 8;

/// The path that lists a region's flagged forms.
pub(super) fn path(region: &str, limit: u64, next: Option<&str>) -> String {
    let next = next.map(|next| format!("&next={next}")).unwrap_or_default();
    format!("/api/v1/anomalies/{}/{region}?limit={limit}{next}", country::CONTEST)
}

/// Walks until stopped.
pub(super) async fn walk(square: VisitorContext<'_>, mut chance: Chance) {
    let regions = country::region_codes();
    while !square.stop.get() {
        let region = some_region(&regions, &mut chance);
        let called_us = square.record.now_us();
        let walked = through(square, &region, &mut chance).await;
        let call = ("walker".to_owned(), region.clone(), called_us);
        let ended = if walked.is_some() { OperationOutcome::Done } else { OperationOutcome::Refused };
        let met = walked.as_ref().map_or(0, Walk::len);
        square.record.did(call, "walk-anomalies", ended, met as u64, 0);
        let Some(walk) = walked else { continue };
        let within = |station: &&String| region == "0" || station.starts_with(&region);
        let complaint = walk.end(square.flagged.stations.iter().filter(within));
        square.record.judged("walks", complaint.map(|complaint| format!("region {region}: {complaint}")));
    }
}

/// Walks through one region. `None` if the walk did not finish.
async fn through(square: VisitorContext<'_>, region: &str, chance: &mut Chance) -> Option<Walk> {
    let (mut walk, mut next) = (Walk::default(), None);
    let mut attempts: u32 = 0;
    while !square.stop.get() && attempts < ATTEMPTS {
        sleep(PAUSE).await;
        attempts += 1;
        let (limit, visitor) = (chance.between(LIMIT.0, LIMIT.1), square.pick(chance)?);
        let visit = visitor.get(&path(region, limit, next.as_deref()), &[], PATIENCE).await;
        let Some(visit) = visit.filter(|visit| visit.status == 200) else { continue };
        if visit.index().is_none_or(|index| index < square.flagged.index) {
            continue;
        }
        let Ok(page) = serde_json::from_slice::<AnomaliesPage>(&visit.body) else {
            let said = format!("node {}, region {region}: no page of flagged forms", visitor.id);
            square.record.judged("walks", Some(said));
            return None;
        };
        attempts = 0;
        let mut codes: Vec<String> = page.items.into_iter().map(|item| item.station).collect();
        if square.planted.has(StormPlant::SkippedForm) {
            codes.pop();
        }
        let complaint = walk.page(limit, &codes, page.next.as_deref());
        let whence = format!("node {}, region {region}", visitor.id);
        square.record.judged("walks", complaint.map(|complaint| format!("{whence}: {complaint}")));
        if page.next.is_none() {
            return Some(walk);
        }
        next = page.next;
    }
    None
}
