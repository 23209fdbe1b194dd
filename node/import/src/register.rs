//! Loads regions and stations: reads the file, compares it with the cluster, and sends the differences.

use std::collections::BTreeMap;

use api_contract::dto::master::{Defined, RegionsBody};
use api_contract::dto::regions::{RegionChild, RegionPage};
use api_contract::dto::status::Status;
use api_contract::loading::Comparison;
use api_contract::loading::register::{Register, check_station_count};
use indicatif::ProgressBar;
use node_client::client::{CallError, Client};
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use table::{Fault, Row, Shape};
use tally::region::RegionCode;

use super::rejects::Rejects;

/// A function that adds one row to the register: [`Register::add_region`] or [`Register::add_station`].
pub type RowReader = fn(&mut Register, &Row) -> Result<(), Fault>;

/// Reads the whole file. Faulty rows go to `rejects`.
pub fn read(
    file: &TableFile,
    shape: &Shape,
    add: RowReader,
    rejects: &mut Rejects,
) -> Result<Register, Failure> {
    if shape.columns.iter().any(|column| column.names.iter().any(|name| name == "tps_maks")) {
        check_station_count(file.table(shape)?.flatten()).map_err(|fault| file.failure(&fault))?;
    }
    let mut register = Register::default();
    for row in file.table(shape)? {
        let row = row.map_err(|fault| file.failure(&fault))?;
        add(&mut register, &row).or_else(|fault| rejects.add(&row, &fault))?;
    }
    Ok(register)
}

/// Compares `register` with the newest state of the cluster. Advances `progress` by one for each region fetched.
pub async fn compare(
    client: &Client,
    register: Register,
    progress: &ProgressBar,
) -> Result<Comparison, Failure> {
    let status = client.get::<Status>("/api/v1/status?consistency=linearizable").await?;
    let index = status.index.unwrap_or_default();
    let fetch = |code| async move {
        let path = format!("/api/v1/regions/{code}?consistency=local&min_index={index}");
        let page = client.find::<RegionPage>(&path).await;
        progress.inc(1);
        page.map(|page| page.map(|page| page.value)).map_err(Failure::from)
    };
    Comparison::of(register, fetch).await
}

/// Refuses the rows whose parent region does not exist.
pub fn reject_orphans(
    file: &TableFile,
    shape: &Shape,
    comparison: &Comparison,
    rejects: &mut Rejects,
) -> Result<(), Failure> {
    if comparison.orphans.is_empty() {
        return Ok(());
    }
    for row in file.table(shape)?.flatten() {
        if let Some(cause) = comparison.orphans.get(&row.line()) {
            rejects.add(&row, &row.fault(0, cause.clone()))?;
        }
    }
    Ok(())
}

/// Sends the new and changed regions and stations. Updates the counters in `defined` after each request, so they stay
/// correct if a later request fails.
pub async fn send(
    client: &Client,
    comparison: Comparison,
    defined: &mut Defined,
    progress: &ProgressBar,
) -> Result<(), Failure> {
    defined.unchanged = comparison.counts.unchanged;
    let planned = comparison.counts.clone();
    let mut has_halved = false;
    for body in comparison.bodies() {
        let mut waiting = vec![body];
        while let Some(mut body) = waiting.pop() {
            match client.post("/api/v1/master/regions", &body, None).await {
                // Stations with very many contests or options exceed the budget of a log entry. Send them in halves.
                Err(error) if is_too_much_work(&error) && body.stations.len() > 1 => {
                    let stations = body.stations.split_off(body.stations.len() / 2);
                    waiting.extend([RegionsBody { regions: Vec::new(), stations }, body]);
                    has_halved = true;
                }
                answer => {
                    defined.add(answer?.value);
                    progress.inc(tally::units::to_u64(body.regions.len() + body.stations.len()));
                }
            }
        }
    }
    // A refused request may have stored its first stations, which its halves then report as unchanged.
    if has_halved {
        *defined = planned;
    }
    Ok(())
}

fn is_too_much_work(error: &CallError) -> bool {
    let CallError::Problem(problem) = error else { return false };
    problem.extra.cause.as_ref().is_some_and(|cause| cause.code == "too_much_work")
}

/// Returns the first entry in `regions` whose region the cluster does not know. Sibling regions are adjacent in the
/// map, so each parent's page is fetched only once.
pub async fn first_unknown<'r, T>(
    client: &Client,
    regions: &'r BTreeMap<RegionCode, T>,
) -> Result<Option<(&'r RegionCode, &'r T)>, Failure> {
    let (mut listed, mut children) = (None, Vec::new());
    for entry @ (region, _) in regions {
        let Some(parent) = region.parent() else { continue };
        if listed.replace(parent) != Some(parent) {
            let page = client.find::<RegionPage>(&format!("/api/v1/regions/{parent}")).await?;
            children = page.map(|page| child_codes(page.value)).unwrap_or_default();
        }
        if !children.contains(&region.to_string()) {
            return Ok(Some(entry));
        }
    }
    Ok(None)
}

/// The codes of a region's children. Dissolved regions are included, because a dissolved region stays part of a contest
/// if it has forms for that contest.
fn child_codes(page: RegionPage) -> Vec<String> {
    let open = page
        .children
        .into_iter()
        .filter_map(|child| if let RegionChild::Region(line) = child { Some(line.code) } else { None });
    open.chain(page.closed_children.into_iter().map(|child| child.code)).collect()
}
