//! Times the verbs and routes that users call, at several sizes, each beside its baseline.
//!
//! Invariant: a ratio comes from one run. A verb that fails has a note and no figure.

mod inputs;
mod loading;
mod officers;
mod reading;
mod run;
mod storing;

use std::path::Path;

use tests::program;

use self::run::Timings;
use crate::Arguments;
use crate::load::number;
use crate::report::Report;

/// Each verb that has a baseline, with the baseline's name.
const BASELINES: [(&str, &str); 9] = [
    (loading::TALLIES, loading::COPY_IN),
    (loading::WORKBOOK, loading::COPY_IN),
    (loading::PARTY_LISTS, loading::COPY_LISTS),
    (loading::AGAIN, loading::TALLIES),
    (loading::UNDO, loading::TALLIES),
    (reading::NATIONAL_CSV, loading::COPY_OUT),
    (storing::PUBLISH, storing::COPY_SITE),
    (storing::PUBLISH_AGAIN, storing::PUBLISH),
    (storing::BACKUP, storing::COPY_BACKUP),
];

async fn timings(program: &Path, stations: u32, arguments: &Arguments) -> Timings {
    let folder = tempfile::tempdir_in(&arguments.dir).expect("a directory");
    if arguments.ballots == "5" {
        Box::pin(loading::general_election(program, folder.path(), stations, arguments)).await
    } else {
        Box::pin(loading::one_ballot(program, folder.path(), stations, arguments)).await
    }
}

pub(crate) async fn measure(arguments: &Arguments, report: &mut Report) {
    let mut smaller: Option<(u32, Timings)> = None;
    for &stations in &arguments.size {
        let part = format!("{stations} stations");
        let own = timings(&program::path_of("rakit"), stations, arguments).await;
        for (what, unit, value) in &own.figures {
            report.single(&part, what, unit, *value);
        }
        own.failures.iter().for_each(|failure| report.note(format!("{part}: {failure}")));
        for (verb, baseline) in BASELINES {
            if let Some((time, other)) = own.get(verb).zip(own.get(baseline)) {
                report.pair(&part, &format!("{verb}, beside {baseline}"), "s", vec![time], vec![other]);
            }
        }
        if let Some(program) = &arguments.beside {
            let other = timings(program, stations, arguments).await;
            other
                .failures
                .iter()
                .for_each(|failure| report.note(format!("{part}, other program: {failure}")));
            for (what, unit, value) in &own.figures {
                if let Some(other) = other.get(what) {
                    report.pair(
                        &format!("{part}, beside the other program"),
                        what,
                        unit,
                        vec![*value],
                        vec![other],
                    );
                }
            }
        }
        if let Some((fewer, before)) = smaller.filter(|(fewer, _)| *fewer < stations) {
            let tenfolds = (number(stations) / number(fewer)).log10();
            for (what, _, time) in own.figures.iter().filter(|(_, unit, _)| *unit == "s") {
                if let Some(before) = before.get(what) {
                    let growth = (time / before).powf(tenfolds.recip());
                    report.single(&format!("from {fewer} to {part}"), what, "growth for ten times", growth);
                }
            }
        }
        smaller = Some((stations, own));
    }
}
