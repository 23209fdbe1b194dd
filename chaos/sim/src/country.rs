//! The simulation's master data and accounts, and the forms that its clients write.
//!
//! Invariant: each write has a unique number, which is encoded in the form's votes. A read thus identifies the write.

use chaos_checkers::readings::life;
use chaos_checkers::steps;
use tally::account::Role;
use tally::command::{AccountDefinition, Command, FormStep, Item, NewCredential, Principal, RequestIdentity};
use tally::form::{Ballots, Form, People, Turnout};
use tally::ids::{ContestId, Fingerprint, RequestKey};
use tally::region::{RegionCode, StationCode};
use tally::rules::RuleSet;
use tally::sample::{self, Country};
use tally::station::Submission;

pub(super) const STATIONS: u64 = 9;
/// Index of the first station that is used for review and certification. These stations come after the ordinary ones.
pub(super) const READ_FIRST: u64 = STATIONS;
pub(super) const READ: u64 = 3;
pub(super) const ALL_STATIONS: u64 = STATIONS + READ;
/// The staff members. Each has a name, a role in Rakit, and a role in the checker's model.
pub(super) const STAFF: [(&str, Role, life::Role); 5] = [
    ("penulis", Role::Officer, life::Role::Officer),
    ("pembaca-1", Role::Reviewer, life::Role::Reviewer),
    ("pembaca-2", Role::Reviewer, life::Role::Reviewer),
    ("pengesah", Role::Certifier, life::Role::Certifier),
    ("ketua", Role::SuperAdmin, life::Role::Chief),
];
const VILLAGES: [u64; 3] = [1_101_012_001, 1_101_012_002, 1_201_012_001];
const REGIONS: [&str; 9] =
    ["11", "1101", "110101", "1101012001", "1101012002", "12", "1201", "120101", "1201012001"];
/// Exclusive upper bound for the votes of one option.
const VOTES: u64 = 300;
/// Session lifetime: a year, so no session expires. Runs are shorter, and clocks jump by a day at most.
const LIFETIME_MS: u64 = 365 * 24 * 60 * 60 * 1_000;
/// Voters in the register of each station.
const REGISTERED: u32 = 250;

pub(super) fn contest() -> Option<ContestId> {
    ContestId::parse("ppwp")
}

/// All officers share one account. Idempotency keys distinguish their requests.
pub(super) const OFFICER: Principal = sample::ADMIN;

/// The principal of staff member `number`, counted from 1. Each member has a separate account and session.
pub(super) fn person(number: u64) -> Principal {
    sample::signed_in(u8::try_from(number + 1).unwrap_or(u8::MAX))
}

pub(super) fn station(number: u64) -> Option<StationCode> {
    let village = VILLAGES.get(usize::try_from(number % 3).ok()?)?;
    StationCode::new(village * 1_000 + number + 1)
}

/// All regions, including the nation.
pub(super) fn regions() -> Vec<RegionCode> {
    REGIONS.iter().filter_map(|code| RegionCode::parse(code)).chain([RegionCode::NATION]).collect()
}

/// An item whose idempotency key is derived from `number`.
pub(super) fn keyed(number: u64, command: Command) -> Item {
    let mut key = [0x5e; 16];
    key.iter_mut().zip(number.to_be_bytes()).for_each(|(slot, byte)| *slot = byte);
    Item { request: Some(RequestIdentity { key: RequestKey(key), fingerprint: Fingerprint(key) }), command }
}

/// The commands that set up the simulated country, in order. Each is paired with the principal that sends it.
pub(super) fn founding() -> Vec<(Principal, Command)> {
    let mut country = Country::with_stations((0..ALL_STATIONS).filter_map(station));
    country.session_ms = LIFETIME_MS;
    country.contest.options.iter_mut().for_each(|option| option.id = option.order.to_string());
    let account = |name: &str, role| AccountDefinition {
        credential: NewCredential::Password(sample::password_hash("")),
        ..sample::account_definition(name, role, "0")
    };
    let staff = STAFF.map(|(name, role, _)| account(name, role));
    country.accounts = [account("petugas", Role::SuperAdmin)].into_iter().chain(staff).collect();
    // Skip the first command: it founds the cluster, and `Cluster::initialize` has already done that.
    let mut commands = country.master_data().split_off(1);
    let contest = commands.pop();
    let principal = |command: Command| {
        let is_session = matches!(command, Command::OpenSession { .. });
        (if is_session { Principal::System } else { Principal::Operator }, command)
    };
    commands.into_iter().chain(country.sign_in()).chain(contest).map(principal).collect()
}

/// The votes on form `number`, in ballot order.
fn votes(number: u64) -> [u64; 3] {
    [1, VOTES, VOTES * VOTES].map(|power| number / power % VOTES)
}

fn form(number: u64) -> Form {
    let votes = votes(number).map(|votes| u32::try_from(votes).unwrap_or_default()).to_vec();
    let total: u32 = votes.iter().sum();
    let all = People { male: total, female: 0, total };
    let none = People::default();
    Form {
        registered: Some(all),
        turnout: Some(Turnout { dpt: all, dptb: none, dpk: none, total: all }),
        registered_total: None,
        turnout_total: None,
        ballots: Some(Ballots { received: total, used: total, returned: 0, unused: 0 }),
        disabled: Some(none),
        votes,
        valid: Some(total),
        invalid: Some(0),
        total: Some(total),
    }
}

/// Returns a number that encodes the votes of a form. That form breaks no rule, so it is not put on hold. Each `serial`
/// below 80,000 gives a different number.
pub(super) fn unflagged_number(serial: u64) -> u64 {
    let votes = [60 + serial % 50, 40 + serial / 50 % 40, 10 + serial / 2_000 % 40];
    votes.into_iter().rev().fold(0, |number: u64, votes| number * VOTES + votes)
}

/// Builds a form that breaks no rule. `number` must come from `unflagged_number`. The form's number of registered
/// voters matches the station's voter list, and turnout is below 100 %.
pub(super) fn unflagged_form(number: u64) -> Form {
    let people = |total: u32| Some(People { male: total, female: 0, total });
    let form = form(number);
    let used = form.total.unwrap_or_default();
    let received = REGISTERED + REGISTERED.div_ceil(50);
    let ballots = Ballots { received, used, returned: 0, unused: received - used };
    Form { registered: people(REGISTERED), ballots: Some(ballots), ..form }
}

/// A command that reports or corrects a form with `unflagged_form(number)`. `reason` adds a fixed reason text.
pub(super) fn unflagged_submission(at: u64, seen: u32, number: u64, reason: bool) -> Option<Command> {
    let reason = reason.then(|| "sesuai formulir".to_owned());
    let submission = Submission { form: unflagged_form(number), reason, ..Submission::default() };
    report_or_correction(at, seen, submission)
}

/// Whether changing a form's votes from `votes(old)` to `votes(new)` is a large change (rule R27).
pub(super) fn is_large_change(old: u64, new: u64) -> bool {
    steps::is_large_change(votes(old), votes(new))
}

/// Decodes the write's number from the form's votes.
pub(super) fn number_of(form: &Form) -> u64 {
    form.votes
        .iter()
        .rev()
        .fold(0, |number, votes| number.saturating_mul(VOTES).saturating_add(u64::from(*votes)))
}

/// A command that submits the form that encodes `number`: a first report, or a correction of revision `seen`.
pub(super) fn submission(at: u64, seen: u32, number: u64) -> Option<Command> {
    let submission = Submission {
        form: form(number),
        confirm: RuleSet(!1),
        reason: Some("sesuai formulir".to_owned()),
        ..Submission::default()
    };
    report_or_correction(at, seen, submission)
}

fn report_or_correction(at: u64, seen: u32, submission: Submission) -> Option<Command> {
    let step = if seen == 0 {
        FormStep::Report { submission }
    } else {
        FormStep::Correct { revision: seen, submission }
    };
    Some(step.on(contest()?, station(at)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn synthetic_form_round_trips_through_integer_id() {
        for number in [1, 299, 300, 90_000, 1_234_567] {
            assert_eq!(number_of(&form(number)), number);
        }
        assert_eq!((0..ALL_STATIONS).filter_map(station).count(), 12);
        let calm: std::collections::BTreeSet<u64> = (0..80_000).map(unflagged_number).collect();
        assert_eq!(calm.len(), 80_000);
        assert!(calm.iter().all(|number| number_of(&unflagged_form(*number)) == *number));
        assert!(
            calm.iter().all(|number| unflagged_form(*number).total.is_some_and(|total| total <= REGISTERED))
        );
    }
}
