//! Measures the cost of applying a form on both engines (one thread, one report per entry, 16 entries per
//! round, each for another village), and of a full read by the unthrottled scrubber and by `fsck`. Each engine runs without and with
//! the transparency log. The two take turns round by round, so that a busy machine slows both alike.
//!
//! `cargo run --release -p store --example apply_cost -- 20000`
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::disallowed_methods,
    clippy::indexing_slicing,
    reason = "a measurement for a person"
)]

use std::time::Instant;

use store::engine::{Disk, Engine};
use store::{Identity, LogEntry, LogId, Machine, MemoryDisk, Options, Payload, RocksDisk, codec, create_on};
use tally::command::{Command, FormStep, Item, Principal, Proposal, RequestIdentity};
use tally::form::{Form, People};
use tally::ids::{Fingerprint, RequestKey};
use tally::log::{LOG_LEVEL, LogCommand};
use tally::query::StateQueries as _;
use tally::region::{RegionCode, StationCode};
use tally::rules::RuleSet;
use tally::sample::{ADMIN, CLUSTER, Country, item, ppwp, proposal};
use tally::station::Submission;

const ENTRIES_A_ROUND: usize = 16;
/// Without and with the transparency log.
const LEVELS: [u32; 2] = [LOG_LEVEL - 1, LOG_LEVEL];
/// A prime, so that stepping by it reaches every station.
const STRIDE: u64 = 7_919;

/// Eight stations a village, ten villages a district.
fn station(number: u64) -> StationCode {
    let (village, own) = (number / 8, number % 8 + 1);
    let (district, village) = (village / 10, village % 10 + 1);
    let district = 110_101 + district % 80 + (district / 80) * 100;
    StationCode::new((district * 10_000 + 2_000 + village) * 1000 + own).unwrap()
}

fn report(number: u64) -> Item {
    let votes = [u32::try_from(number % 90).unwrap(), 60, 20];
    let valid: u32 = votes.iter().sum();
    let half = People { male: valid / 2, female: valid - valid / 2, total: valid };
    let form = Form {
        registered: Some(half),
        votes: votes.to_vec(),
        valid: Some(valid),
        invalid: Some(0),
        total: Some(valid),
        ..Form::default()
    };
    let submission =
        Submission { form, confirm: RuleSet(!1), reason: Some("impor".to_owned()), ..Submission::default() };
    let mut key = [0; 16];
    key[..8].copy_from_slice(&number.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_le_bytes());
    let request = Some(RequestIdentity { key: RequestKey(key), fingerprint: Fingerprint(key) });
    Item { request, command: FormStep::Report { submission }.on(ppwp(), station(number)) }
}

/// Defines the country at a feature level, and returns one report for each station.
fn prepare<E: Engine>(machine: &Machine<E>, stations: u64, level: u32) -> Vec<LogEntry> {
    let mut index = 0;
    let mut entry = |proposal: &Proposal| {
        index += 1;
        LogEntry {
            id: LogId { term: 1, index },
            payload: Payload::Proposal(codec::encode_proposal(proposal)),
        }
    };
    let country = Country::with_stations((0..stations).map(station));
    let sign_in = country.sign_in().into_iter().map(item).collect();
    let master_data =
        country.master_data().into_iter().map(|command| (Principal::Operator, vec![item(command)]));
    let raise = (2..=level).map(|level| Command::RaiseLevel { level });
    let upgrade = raise.chain((level >= LOG_LEVEL).then_some(Command::Log(LogCommand::Extend))).map(item);
    let system = [sign_in, upgrade.collect()].map(|items| (Principal::System, items));
    for (principal, items) in master_data.chain(system) {
        let answers = machine.apply(vec![entry(&proposal(principal, 0, items))]).unwrap();
        assert!(!format!("{answers:?}").contains("Refused"), "{answers:?}");
    }
    let reports = (0..stations).map(|step| report(step * STRIDE % stations));
    let entries: Vec<LogEntry> = reports.map(|item| entry(&proposal(ADMIN, 0, vec![item]))).collect();
    machine.flush().unwrap();
    entries
}

/// Applies the reports at both levels in turns.
fn measure<E: Engine>(name: &str, machines: [&Machine<E>; 2], stations: u64) {
    let mut sides = [0, 1].map(|side| {
        let (machine, level) = (machines[side], LEVELS[side]);
        (level, machine, prepare(machine, stations, level).into_iter(), Vec::new())
    });
    while sides[0].2.len() > 0 {
        for (_, machine, entries, times) in &mut sides {
            let round = entries.take(ENTRIES_A_ROUND).collect();
            let started = Instant::now();
            machine.apply(round).unwrap();
            times.push(started.elapsed().as_nanos());
        }
        // The second of a pair finds the code in the processor's cache.
        sides.reverse();
    }
    sides.sort_by_key(|(level, ..)| *level);
    for (level, machine, _, mut times) in sides {
        let reported = machine.view().aggregate(&ppwp(), RegionCode::NATION).unwrap().unwrap().reported;
        assert_eq!(reported, stations, "all were accepted");
        let logged = machine.view().log().unwrap().map(|log| log.size);
        assert_eq!(logged, (level >= LOG_LEVEL).then_some(stations));
        times.sort_unstable();
        let median = times[times.len() / 2] / u128::try_from(ENTRIES_A_ROUND).unwrap();
        let mean = times.iter().sum::<u128>() / u128::from(stations);
        println!("{name}, level {level}: {mean} ns a form; {median} in the median round ({stations} forms)");
    }
}

fn run<D: Disk>(name: &str, [plain, disk]: &[D; 2], stations: u64) {
    let identity = Identity { cluster: CLUSTER, epoch: 1, node: 1, incarnation: [1; 16], edge: false };
    let (_log, without) = create_on(plain, &identity, Options::default()).unwrap();
    let (log, machine) = create_on(disk, &identity, Options::default()).unwrap();
    measure(name, [&without, &machine], stations);
    machine.flush().unwrap();
    let started = Instant::now();
    let scrubbed = machine.scrub(&mut || std::ops::ControlFlow::Continue(()));
    println!("{name}: {scrubbed:?} read again in {} ms", started.elapsed().as_millis());
    drop((log, machine));
    let started = Instant::now();
    let report = store::fsck::fsck_on(disk).unwrap();
    let wrong: Vec<&str> =
        report.checks.iter().filter(|check| check.wrong > 0).map(|check| check.name).collect();
    // There is no log behind this state.
    assert_eq!(wrong, ["log and state"], "{report:#?}");
    println!("{name}: checked in {} ms", started.elapsed().as_millis());
}

fn main() {
    let stations = std::env::args().nth(1).and_then(|count| count.parse().ok()).unwrap_or(20_000);
    run("memory", &[MemoryDisk::new(), MemoryDisk::new()], stations);
    let directory = tempfile::tempdir().unwrap();
    run("rocks", &["plain", "logged"].map(|name| RocksDisk::new(&directory.path().join(name))), stations);
}
