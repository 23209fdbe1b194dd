//! Loads regions and stations: reads the file, compares it with the cluster, and sends the differences.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use api_contract::dto::master::{Defined, RegionsBody};
use api_contract::dto::regions::{RegionChild, RegionPage};
use api_contract::routes::OfficerCall;
use api_loading::register::{Register, check_station_count};
use api_loading::{Comparison, halves};
use futures_util::{StreamExt as _, stream};
use indicatif::ProgressBar;
use node_client::client::{CallError, Client};
use node_client::table_file::TableFile;
use node_setup::failure::Failure;
use node_setup::text;
use table::{Fault, Row, Shape};
use tally::region::RegionCode;

use super::rejects::{Reject, Rejects};
use super::writer::{Pass, Writer, request};

/// The number of requests in flight, if none depends on another. A node decides two dry runs at once.
const REQUESTS_AT_ONCE: usize = 2;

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
    let status = client.status().await?;
    let index = status.index.unwrap_or_default();
    let fetch = |code| async move {
        let path = format!("/api/v1/regions/{code}?consistency=local&min_index={index}");
        let page = client.find::<RegionPage>(&path).await;
        progress.inc(1);
        page.map(|page| page.map(|page| page.value)).map_err(Failure::from)
    };
    Comparison::of(register, fetch).await
}

/// Refuses the rows whose parent region does not exist or is dissolved. The first row in such a region speaks for all.
pub fn reject_orphans(
    file: &TableFile,
    shape: &Shape,
    comparison: &Comparison,
    rejects: &mut Rejects,
) -> Result<(), Failure> {
    if comparison.orphans.is_empty() {
        return Ok(());
    }
    let mut unreported: BTreeMap<&str, u64> = BTreeMap::new();
    for cause in comparison.orphans.values() {
        *unreported.entry(&cause.english).or_default() += 1;
    }
    for row in file.table(shape)?.flatten() {
        let Some(cause) = comparison.orphans.get(&row.position()) else { continue };
        let mut reject = Reject::of(&row, &row.fault(0, cause.clone()));
        match unreported.remove(cause.english.as_str()) {
            Some(rows @ 2..) => reject
                .message
                .push_str(&text!(" (berlaku untuk {rows} baris)", " (this applies to {rows} rows)")),
            Some(_) => {}
            None => reject.is_repeat = true,
        }
        rejects.add_rows(std::slice::from_ref(&row), reject)?;
    }
    Ok(())
}

/// Stores the new and changed regions and stations, or does a dry run. After a failure, `defined` counts what is stored.
pub async fn load(
    client: &Client,
    comparison: &Comparison,
    dry_run: bool,
    defined: &mut Defined,
    progress: &ProgressBar,
) -> Result<(), Failure> {
    for writer in Writer::passes(client, dry_run) {
        let mut counts = Defined { unchanged: comparison.counts.unchanged, ..Defined::default() };
        progress.set_position(0);
        let result = send(writer, comparison, &mut counts, progress).await;
        if result.is_ok() || writer.pass == Pass::Store {
            *defined = counts;
        }
        result.map_err(|error| writer.failure(error))?;
    }
    Ok(())
}

async fn send(
    writer: Writer<'_>,
    comparison: &Comparison,
    defined: &mut Defined,
    progress: &ProgressBar,
) -> Result<(), CallError> {
    let define = |body: &RegionsBody| request(OfficerCall::DefineRegions, body);
    let (counts, has_halved) = (RefCell::new(defined), Cell::new(false));
    let send_whole = async |body: RegionsBody| {
        let mut waiting = vec![body];
        while let Some(body) = waiting.pop() {
            let parents = (writer.pass != Pass::Store).then(|| comparison.parents_of(&body)).flatten();
            let parents = parents.as_ref().map(define).transpose()?;
            match writer.send(define(&body)?, parents.as_slice()).await {
                Err(CallError::Problem(problem)) => {
                    waiting.extend(halves(body, &problem).ok_or(CallError::Problem(problem))?);
                    has_halved.set(true);
                }
                answer => {
                    counts.borrow_mut().add(answer?);
                    progress.inc(tally::units::to_u64(body.regions.len() + body.stations.len()));
                }
            }
        }
        Ok::<_, CallError>(())
    };
    // Later requests need the regions of earlier ones. A dry run brings its own.
    let mut bodies = comparison.bodies().peekable();
    while let Some(body) = bodies.next_if(|body| writer.pass == Pass::Store && !body.regions.is_empty()) {
        send_whole(body).await?;
    }
    // After a failure, the request in flight is still awaited, so that the counts include it.
    let has_failed = Cell::new(false);
    let send_rest = async |body| send_whole(body).await.inspect_err(|_| has_failed.set(true));
    let rest = stream::iter(bodies.take_while(|_| !has_failed.get()));
    let results: Vec<_> = rest.map(send_rest).buffered(REQUESTS_AT_ONCE).collect().await;
    results.into_iter().collect::<Result<(), _>>()?;
    // A refused request may have stored its first stations, which its halves then report as unchanged.
    if has_halved.get() {
        counts.into_inner().clone_from(&comparison.counts);
    }
    Ok(())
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
