//! The subcommands of `rakit-chaos`: each runs a scenario, prints its report, and chooses the exit code.

use std::fmt::Display;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use chaos::soak;
use chaos_live::{CommonArguments, RunError, crash, gaps, scenario};

use crate::output::{BROKEN, HARNESS, SKIPPED, TOO_LITTLE, print, print_stderr};

/// Runs a scenario on the program under test and prints its report.
pub(crate) fn play<P, R: Display>(
    plan: &P,
    common: &CommonArguments,
    run: impl FnOnce(&P, PathBuf, &mut dyn FnMut(&str)) -> (R, Result<(), RunError>),
) -> Result<R, RunError> {
    let (report, result) = run(plan, common.rakit()?, &mut print_stderr);
    drop(write!(std::io::stdout(), "{report}"));
    result.map(|()| report)
}

pub(crate) fn code_of<R>(result: &Result<R, RunError>) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    print_stderr(&error.to_string());
    ExitCode::from(match error {
        RunError::Violation(_) => BROKEN,
        RunError::Harness(_) => HARNESS,
        RunError::TooLittle(_) => TOO_LITTLE,
    })
}

pub(crate) fn crash(plan: &crash::Plan) -> ExitCode {
    match play(plan, &plan.common, crash::run) {
        Ok(report) if report.skipped.is_some() => ExitCode::from(SKIPPED),
        played => code_of(&played),
    }
}

pub(crate) fn gaps(plan: &gaps::Plan) -> ExitCode {
    match play(plan, &plan.common, gaps::run) {
        Ok(gaps) if gaps.skipped.is_some() => ExitCode::from(SKIPPED),
        played => code_of(&played),
    }
}

pub(crate) fn live(plan: &scenario::Plan) -> ExitCode {
    let rakit = match plan.common.rakit() {
        Ok(rakit) => rakit,
        Err(error) => return code_of::<()>(&Err(error)),
    };
    print_stderr(&format!("{}: {}", plan.scenario.name(), plan.scenario.description()));
    let (report, result) = scenario::run(plan, rakit, &mut print_stderr);
    let text = if plan.json { report.to_json() } else { Ok(report.to_text()) };
    let saved = plan.report.as_ref().map_or(Ok(()), |directory| report.save(directory));
    let printed = text.and_then(|text| writeln!(std::io::stdout(), "{text}"));
    if let Err(error) = saved.and(printed) {
        print_stderr(&format!("rakit-chaos: the report was not written: {error}"));
        return ExitCode::from(HARNESS);
    }
    if result.is_ok() && report.skipped.is_some() {
        return ExitCode::from(SKIPPED);
    }
    code_of(&result)
}

pub(crate) fn soak(plan: &soak::Plan) -> ExitCode {
    let (total, code) = soak::run(plan, &mut print);
    print(&total.to_text());
    ExitCode::from(u8::try_from(code).unwrap_or(HARNESS))
}
