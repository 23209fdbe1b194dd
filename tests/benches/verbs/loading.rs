//! The order of a run, and the verbs that load or remove data.

use std::path::Path;

use kit::country::CONTEST;
use serde_json::{Value, json};
use tests::program::write_file;

use super::run::{Run, Timings};
use super::{inputs, officers, reading, storing};
use crate::demo::{Demo, text};
use crate::{Arguments, postgres};

pub(super) const TALLIES: &str = "import tallies";
pub(super) const AGAIN: &str = "the same file again";
pub(super) const UNDO: &str = "import undo";
pub(super) const WORKBOOK: &str = "import of a workbook";
pub(super) const PARTY_LISTS: &str = "import of party lists, for a tenth of the stations";
pub(super) const COPY_IN: &str = "PostgreSQL's COPY with history and sums";
pub(super) const COPY_LISTS: &str = "PostgreSQL's COPY of party lists";
pub(super) const COPY_OUT: &str = "PostgreSQL's COPY with the regions' names";
const CARDS: &str = "accounts with cards, for a tenth of the stations";
const MOVE: &str = "regions move of a regency";
const REHEARSAL_END: &str = "rehearsal end";
const PEAK: &str = "peak memory of a node";

fn import(file: &str, contest: &str) -> String {
    format!("import tallies {file} --contest {contest} --confirm --json")
}

fn tenth(stations: &[String]) -> &[String] {
    &stations[..stations.len().div_ceil(10)]
}

async fn define(run: &Run, contests: &[Value]) {
    write_file(&run.folder.join("contests.json"), &json!({"contests": contests}).to_string());
    run.verb("import contests contests.json").await.expect("the contests are loaded");
}

async fn cards(run: &Run, stations: &[String], timings: &mut Timings) {
    write_file(&run.folder.join("accounts.csv"), &inputs::accounts(stations));
    timings.time_if_wanted(CARDS, run.verb("import accounts accounts.csv --codes cards")).await;
}

/// Stops the nodes, and checks the first one's data.
async fn fsck(mut run: Run, timings: &mut Timings) {
    timings.add(PEAK, "MiB", run.peak_mib());
    run.stop().await;
    let words = format!("fsck {}/node-1/data", run.demo.dir.display());
    timings.time_if_wanted("fsck", run.offline(&words)).await;
}

/// Takes one contest through all verbs, from the import of the regions to the undo of the forms.
pub(super) async fn one_ballot(program: &Path, folder: &Path, count: u32, arguments: &Arguments) -> Timings {
    let (stations, mut timings) = (inputs::stations(count), Timings::of(&arguments.verb));
    let contest = inputs::pairs(CONTEST);
    write_file(&folder.join("regions.csv"), &inputs::regions(&stations));
    write_file(&folder.join("forms.csv"), &inputs::forms(&stations, &contest, !arguments.shuffled));
    let run = Run::of(program, folder, Demo::empty(program, folder.join("count")).await);
    timings.time("import regions", run.verb("import regions regions.csv")).await;
    define(&run, &[contest]).await;
    run.quiet().await;
    let words = import("forms.csv", CONTEST);
    timings.time_if_wanted("dry run of the forms", run.verb(&format!("{words} --dry-run"))).await;
    let Some(summary) = timings.time(TALLIES, run.verb(&words)).await else { return timings };
    let summary: Value = serde_json::from_str(&summary).expect("a summary");
    storing::catch_up(&run, "after the import", &mut timings).await;
    reading::all(&run, &[CONTEST], &mut timings).await;
    storing::all(&run, &mut timings).await;
    cards(&run, tenth(&stations), &mut timings).await;
    run.quiet().await;
    let undo = format!("import undo {} --reason salah", text(&summary["import"]));
    timings.time_if_wanted(UNDO, run.verb(&undo)).await;
    fsck(run, &mut timings).await;
    if [AGAIN, WORKBOOK, PARTY_LISTS, officers::NAME, MOVE, REHEARSAL_END]
        .iter()
        .any(|what| timings.wants(what))
    {
        Box::pin(rehearse(program, folder, &stations, arguments, &mut timings)).await;
    }
    for (file, names) in [("forms.csv", &[COPY_IN, COPY_OUT][..]), ("lists.csv", &[COPY_LISTS])] {
        if folder.join(file).exists() && timings.wants(COPY_IN) {
            let seconds =
                postgres::copy(&arguments.dir, &folder.join("regions.csv"), &folder.join(file)).await;
            names.iter().zip(seconds).for_each(|(name, seconds)| timings.add(name, "s", seconds));
        }
    }
    timings
}

/// The verbs that would change what the others find, in a second cluster. An undo leaves the forms that a later import
/// has brought again.
async fn rehearse(
    program: &Path,
    folder: &Path,
    stations: &[String],
    arguments: &Arguments,
    timings: &mut Timings,
) {
    let run = Run::of(program, folder, Demo::empty(program, folder.join("rehearsal")).await);
    let lists = inputs::party_lists("lists");
    run.verb("import regions regions.csv").await.expect("the regions are loaded");
    define(
        &run,
        &[
            inputs::pairs(CONTEST),
            inputs::pairs("book"),
            inputs::pairs("bulk"),
            inputs::pairs("single"),
            lists.clone(),
        ],
    )
    .await;
    run.verb("rehearsal begin --reason latihan").await.expect("the rehearsal begins");
    let words = import("forms.csv", CONTEST);
    run.verb(&words).await.expect("the forms are loaded");
    run.quiet().await;
    timings.time_if_wanted(AGAIN, run.verb(&words)).await;
    if timings.wants(WORKBOOK) {
        let export = run.get(&format!("/api/v1/exports/{CONTEST}/0.xlsx"));
        run.download(export, Some("forms.xlsx")).await.expect("a workbook");
        run.quiet().await;
        let words = format!("{} --allow other-contest,demo --partial", import("forms.xlsx", "book"));
        timings.time(WORKBOOK, run.verb(&words)).await;
    }
    if timings.wants(PARTY_LISTS) {
        write_file(&folder.join("lists.csv"), &inputs::forms(tenth(stations), &lists, !arguments.shuffled));
        run.quiet().await;
        timings.time(PARTY_LISTS, run.verb(&import("lists.csv", "lists"))).await;
    }
    if timings.wants(officers::NAME) {
        officers::beside_bulk_work(&run, stations, &import("forms.csv", "bulk"), timings).await;
    }
    run.quiet().await;
    timings.time_if_wanted(MOVE, run.verb("regions move 1101 --to 1171 --reason pemekaran --yes")).await;
    timings.time_if_wanted(REHEARSAL_END, run.verb("rehearsal end --reason selesai --yes")).await;
    timings.add(&format!("{PEAK} in the rehearsal"), "MiB", run.peak_mib());
}

/// Lets the demo load five ballots, and takes them through the verbs that read and store.
pub(super) async fn general_election(
    program: &Path,
    folder: &Path,
    count: u32,
    arguments: &Arguments,
) -> Timings {
    let mut timings = Timings::of(&arguments.verb);
    let dir = arguments.demo.clone().unwrap_or_else(|| folder.join("count"));
    let is_new = !dir.exists();
    let (demo, seconds) = Demo::general_election(program, dir, count.into()).await;
    if is_new {
        timings.add("all forms in batches", "s", seconds);
    }
    let run = Run::of(program, folder, demo);
    storing::catch_up(&run, "after the batches", &mut timings).await;
    reading::all(&run, &[CONTEST, "pdpr", "pdpd", "pdprdp", "pdprdk"], &mut timings).await;
    storing::all(&run, &mut timings).await;
    fsck(run, &mut timings).await;
    timings
}
