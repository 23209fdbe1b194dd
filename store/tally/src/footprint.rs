//! Lists the rows that a decision reads. Called before [`crate::decide()`], so that deciding never waits for a disk.
//!
//! Invariant: a decision reads only rows listed by [`footprint`] and [`footprint_more`], unless master data changes
//! ([`crate::load`]). Any other row is a [`MissingRow`], never a silent `None`.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use crate::command::{
    ATTACHMENTS_MAX, AccountDefinition, Command, EXPIRED_SESSIONS_MAX, FormStep, Header, Item,
};
use crate::decide::{request, review};
use crate::earlier::{EarlierResult, REGIONS_MAX};
use crate::ids::{AttachmentId, ContestId};
use crate::log::LOG_LEVEL;
use crate::principal::Principal;
use crate::region::{RegionCode, StationCode};
use crate::row::{FORM_ROWS, Ledger, MissingRow, RememberedAnswer, RowKey, WorkingSet};

/// The rows that can be named knowing only the ledger, always with [`RowKey::Ledger`].
#[must_use]
pub fn footprint(ledger: &Ledger, header: &Header, item: &Item) -> Vec<RowKey> {
    let mut keys = Vec::with_capacity(FORM_ROWS);
    keys.push(RowKey::Ledger);
    match header.principal {
        Principal::Session { account, session } => {
            keys.extend([RowKey::Account(account), RowKey::Session(session)]);
        }
        Principal::Sms { account, .. } => keys.push(RowKey::Account(account)),
        Principal::System | Principal::Operator | Principal::Public => {}
    }
    if let Some(request) = &item.request {
        keys.push(RowKey::Request(header.principal.account(), request.key));
    }
    keys.extend(request::expirable(ledger).map(RowKey::RequestQueue));
    let writes_events =
        matches!(item.command, Command::OnForm { .. } | Command::Amend { .. } | Command::DefineStations(_));
    if writes_events && ledger.level >= LOG_LEVEL {
        keys.push(RowKey::Log);
    }
    command_rows(&item.command, &mut keys);
    keys
}

fn earlier_rows(contest: ContestId, results: &[EarlierResult], keys: &mut Vec<RowKey>) {
    keys.extend(results.iter().take(REGIONS_MAX).map(|result| RowKey::EarlierResult(contest, result.region)));
}

fn command_rows(command: &Command, keys: &mut Vec<RowKey>) {
    match command {
        Command::Mark
        | Command::Found { .. }
        | Command::RaiseLevel { .. }
        | Command::AllocateNode
        | Command::CloseSession
        | Command::TouchSession
        | Command::SetPassword { .. }
        | Command::SetSecondFactor(_)
        | Command::SetSmsKey(_)
        | Command::Amend { .. }
        | Command::Observe(_) => {}
        Command::Log(_) => keys.extend([RowKey::Log, RowKey::Signatures]),
        Command::NoteStart { node, .. } => {
            keys.push(RowKey::Node(*node));
        }
        Command::DefineEarlier { contest, results } => earlier_rows(*contest, results, keys),
        Command::DefineSeats(plan) => {
            keys.push(RowKey::SeatPlan(plan.election));
        }
        Command::ExpireSessions(sessions) => {
            keys.extend(sessions.iter().take(EXPIRED_SESSIONS_MAX).copied().map(RowKey::Session));
        }
        Command::EndSessions(account) => {
            keys.push(RowKey::Account(*account));
        }
        Command::DefineRegions(regions) => {
            let codes = regions.iter().map(|region| region.code);
            keys.extend(codes.flat_map(|code| [Some(code), code.parent()]).flatten().map(RowKey::Region));
        }
        Command::DefineStations(stations) => {
            let villages: BTreeSet<_> = stations.iter().map(|station| station.code.village()).collect();
            keys.extend(villages.into_iter().flat_map(RegionCode::ancestry).map(RowKey::Region));
            keys.extend(stations.iter().map(|station| RowKey::Station(station.code)));
        }
        Command::DefineContest(contest) => {
            keys.push(RowKey::Contest(contest.id));
            keys.extend(contest.regions.iter().copied().map(RowKey::Region));
        }
        Command::DefineAccounts(accounts) => {
            keys.extend(accounts.iter().map(username_row));
        }
        Command::OpenSession { session, account, .. } => {
            keys.extend([RowKey::Session(*session), RowKey::Account(*account)]);
        }
        Command::OnForm { contest, station, step } => step_rows(*contest, *station, step, keys),
    }
}

fn step_rows(contest: ContestId, station: StationCode, step: &FormStep, keys: &mut Vec<RowKey>) {
    keys.extend([RowKey::Contest(contest), RowKey::Station(station)]);
    match step {
        FormStep::Report { submission } | FormStep::Correct { submission, .. } => {
            photo_rows(contest, station, &submission.attachments, keys);
        }
        FormStep::Attach { attachments, .. } => photo_rows(contest, station, attachments, keys),
        FormStep::Hold { .. }
        | FormStep::Release { .. }
        | FormStep::Certify { .. }
        | FormStep::Approve { .. } => tally_rows(contest, station, keys),
        FormStep::Review { .. } => {
            tally_rows(contest, station, keys);
            // A third reading may replace the form with the second.
            keys.push(RowKey::Neighbourhood(contest, station.village()));
        }
        FormStep::Complain { .. } => {
            keys.extend([RowKey::Tally(contest, station), RowKey::Complaints(station, contest)]);
        }
        FormStep::AnswerComplaint { number, .. } => {
            keys.extend([RowKey::Complaint(contest, station, *number), RowKey::Complaints(station, contest)]);
        }
    }
}

fn username_row(definition: &AccountDefinition) -> RowKey {
    RowKey::Username(definition.username.clone())
}

fn photo_rows(contest: ContestId, station: StationCode, named: &[AttachmentId], keys: &mut Vec<RowKey>) {
    tally_rows(contest, station, keys);
    keys.push(RowKey::Neighbourhood(contest, station.village()));
    // A longer list is refused before any row is read.
    keys.extend(named.iter().take(ATTACHMENTS_MAX).copied().map(RowKey::Attachment));
}

fn tally_rows(contest: ContestId, station: StationCode, keys: &mut Vec<RowKey>) {
    keys.push(RowKey::Tally(contest, station));
    keys.extend(station.village().ancestry().map(|region| RowKey::Aggregate(contest, region)));
}

/// The rows that loaded rows point to and that are not loaded yet: the event behind a stored answer, the accounts
/// behind user names, the last event of a form whose state changes. Call it until it returns none. A replayed request
/// needs only its event.
pub fn footprint_more(rows: &WorkingSet, header: &Header, item: &Item) -> Result<Vec<RowKey>, MissingRow> {
    let mut keys = Vec::new();
    if let Some(record) = request::record(rows, header, item)? {
        if let RememberedAnswer::Event(change) = &record.answer {
            keys.push(RowKey::Event(change.contest, change.station, change.event));
        }
    } else {
        pointed_to(rows, &item.command, &mut keys)?;
    }
    keys.retain(|key| !rows.contains(key));
    Ok(keys)
}

fn pointed_to(rows: &WorkingSet, command: &Command, keys: &mut Vec<RowKey>) -> Result<(), MissingRow> {
    if let Command::DefineAccounts(accounts) = command {
        for definition in accounts {
            keys.extend(rows.username(&definition.username)?.map(RowKey::Account));
        }
    }
    let &Command::OnForm { contest, station, ref step } = command else { return Ok(()) };
    let last_event = || {
        rows.tally(contest, station)
            .map(|tally| tally.map(|tally| RowKey::Event(contest, station, tally.events)))
    };
    match step {
        FormStep::Hold { .. }
        | FormStep::Release { .. }
        | FormStep::Certify { .. }
        | FormStep::Attach { .. }
        | FormStep::Approve { .. } => keys.extend(last_event()?),
        FormStep::Review { .. } => {
            keys.extend(last_event()?);
            keys.extend(review::next_event(rows, contest, station)?);
        }
        FormStep::Report { .. }
        | FormStep::Correct { .. }
        | FormStep::Complain { .. }
        | FormStep::AnswerComplaint { .. } => {}
    }
    Ok(())
}
