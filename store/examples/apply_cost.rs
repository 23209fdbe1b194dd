//! Measures the CPU time needed to apply a station's first form. Setup: RocksDB, the newest feature level, stations in
//! random order, one form per log entry, 16 entries per call of `apply`, and a flush every 20,000 forms.
//!
//! `cargo run --profile production --example apply_cost -- FORMS OPTIONS`
#![allow(clippy::print_stdout, clippy::unwrap_used, reason = "a measurement for a person")]

use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use store::{Identity, LogEntry, LogId, Options, Payload, RocksDisk, codec, create_on};
use tally::command::{Command, FormStep, Item, Principal, RequestIdentity};
use tally::contest::ContestOption;
use tally::form::{Ballots, Form, People, Turnout};
use tally::ids::{Fingerprint, RequestKey};
use tally::log::LogCommand;
use tally::query::StateQueries as _;
use tally::region::{RegionCode, StationCode};
use tally::sample::{ADMIN, CLUSTER, Country, item, ppwp, proposal};
use tally::station::Submission;
use xxhash_rust::xxh3::{xxh3_64_with_seed, xxh3_128};

/// The same allocator as a node uses.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

const ROUND_ENTRIES: usize = 16;
const FLUSH_ENTRIES: usize = 20_000;

/// The code of the station with this number. There are ten stations per village, ten villages per district, ten
/// districts per regency and ten regencies per province.
fn station(number: u64) -> StationCode {
    let digit = |place: u32| number / 10_u64.pow(place) % 10 + 1;
    let district = (11 + number / 10_000) * 10_000 + digit(3) * 100 + digit(2);
    StationCode::new((district * 10_000 + 1_000 + digit(1)) * 1_000 + digit(0)).unwrap()
}

fn report(number: u64, options: u32) -> Item {
    let valid = 180 + u32::try_from(number % 40).unwrap();
    let mut votes = vec![0; usize::try_from(options).unwrap()];
    for voter in 0..valid {
        votes[usize::try_from(xxh3_64_with_seed(&voter.to_le_bytes(), number) % u64::from(options))
            .unwrap()] += 1;
    }
    let total = valid + 4;
    let people = |total| People { male: total / 2, female: total - total / 2, total };
    let form = Form {
        registered: Some(people(250)),
        turnout: Some(Turnout { dpt: people(total), total: people(total), ..Turnout::default() }),
        registered_total: None,
        turnout_total: None,
        ballots: Some(Ballots { received: 255, used: total, returned: 0, unused: 255 - total }),
        disabled: Some(people(0)),
        votes,
        valid: Some(valid),
        invalid: Some(4),
        total: Some(total),
    };
    let key = xxh3_128(&number.to_le_bytes()).to_le_bytes();
    let request = Some(RequestIdentity { key: RequestKey(key), fingerprint: Fingerprint(key) });
    let submission = Submission { form, ..Submission::default() };
    Item { request, command: FormStep::Report { submission }.on(ppwp(), station(number)) }
}

/// Builds two lists of log entries. The first list sets up the country. The second list submits one form per station.
fn entries(forms: u64, options: u32) -> [Vec<LogEntry>; 2] {
    let mut country = Country::with_stations((0..forms).map(station));
    let first = country.contest.options[0].clone();
    let option = |order: u32| ContestOption {
        id: order.to_string(),
        name: format!("P{order}"),
        order,
        ..first.clone()
    };
    country.contest.options = (1..=options).map(option).collect();
    let raises = (2..=tally::LEVEL_NEWEST).map(|level| Command::RaiseLevel { level });
    let system = country.sign_in().into_iter().chain(raises).chain([Command::Log(LogCommand::Extend)]);
    let mut index = 0;
    let mut entry = |principal, item| {
        index += 1;
        let payload = Payload::Proposal(codec::encode_proposal(&proposal(principal, index / 8, vec![item])));
        LogEntry { id: LogId { term: 1, index }, payload }
    };
    let mut setup: Vec<_> =
        country.master_data().into_iter().map(|command| entry(Principal::Operator, item(command))).collect();
    setup.extend(system.map(|command| entry(Principal::System, item(command))));
    let mut order: Vec<u64> = (0..forms).collect();
    order.sort_by_cached_key(|number| xxh3_128(&number.to_be_bytes()));
    [setup, order.into_iter().map(|number| entry(ADMIN, report(number, options))).collect()]
}

fn cpu_times() -> [Duration; 2] {
    [ClockId::ThreadCPUTime, ClockId::ProcessCPUTime].map(|clock| clock_gettime(clock).try_into().unwrap())
}

fn main() {
    let argument = |place, default| std::env::args().nth(place).map_or(default, |text| text.parse().unwrap());
    let forms: u32 = argument(1, 200_000);
    let options: u32 = argument(2, 3);
    let directory = tempfile::tempdir().unwrap();
    let identity = Identity { cluster: CLUSTER, epoch: 1, node: 1, incarnation: [1; 16], edge: false };
    let (_log, machine) =
        create_on(&RocksDisk::new(directory.path()), &identity, Options::default()).unwrap();
    let [setup, reports] = entries(forms.into(), options);
    for entry in setup {
        machine.apply(vec![entry]).unwrap();
    }
    machine.flush().unwrap();
    while !machine.is_preloaded() {
        machine.preload().unwrap();
    }
    let began = cpu_times();
    for part in reports.chunks(FLUSH_ENTRIES) {
        part.chunks(ROUND_ENTRIES).for_each(|round| drop(machine.apply(round.to_vec()).unwrap()));
        machine.flush().unwrap();
    }
    let ended = cpu_times();
    let [thread, process] = [0, 1].map(|clock| ended[clock].saturating_sub(began[clock]) / forms);
    let reported = machine.view().aggregate(&ppwp(), RegionCode::NATION).unwrap().unwrap().reported;
    assert_eq!(reported, u64::from(forms), "all were accepted");
    let background = process.saturating_sub(thread);
    let hash = machine.state_hash().hash;
    println!("a form: {thread:.1?} to apply, {background:.1?} in RocksDB's threads; state hash {hash:032x}");
}
