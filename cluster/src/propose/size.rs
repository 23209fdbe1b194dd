//! Estimates the encoded size of items, and splits them into chunks of one log entry each.

use tally::amendment::Amendment;
use tally::command::{Command, FormStep, Item, NewCredential, Proof};
use tally::contest::Contest;

use crate::settings::SPLIT_BYTES;

/// Splits items into chunks of about [`SPLIT_BYTES`].
pub(super) fn split(items: Vec<Item>) -> Vec<Vec<Item>> {
    let mut chunks = Vec::new();
    let mut chunk = Vec::new();
    let mut bytes = 0_usize;
    for item in items {
        let weight = weight(&item);
        if !chunk.is_empty() && bytes.saturating_add(weight) > SPLIT_BYTES {
            chunks.push(std::mem::take(&mut chunk));
            bytes = 0;
        }
        bytes = bytes.saturating_add(weight);
        chunk.push(item);
    }
    if !chunk.is_empty() {
        chunks.push(chunk);
    }
    chunks
}

/// Estimates an item's encoded size. A chunk that turns out too large is halved.
pub(super) fn weight(item: &Item) -> usize {
    const FIXED: usize = 64;
    let sum = |weights: &mut dyn Iterator<Item = usize>| weights.fold(0, usize::saturating_add);
    let contest_bytes = |contest: &Contest| {
        let options = contest.options.iter().map(|option| option.name.len().saturating_add(64));
        sum(&mut options
            .chain(contest.regions.iter().map(|_| 8))
            .chain(contest.exemptions.iter().map(|_| 16)))
    };
    let variable = match &item.command {
        Command::Mark
        | Command::RaiseLevel { .. }
        | Command::AllocateNode
        | Command::CloseSession
        | Command::TouchSession
        | Command::EndSessions(_) => 0,
        Command::Found { name, .. } => name.len(),
        Command::DefineEarlier { results, .. } => sum(&mut results.iter().flat_map(|result| {
            let names = result.contestants.iter().map(|contestant| &contestant.name);
            names.chain([&result.name]).map(|name| name.len().saturating_add(16))
        })),
        Command::DefineSeats(plan) => plan.constituencies.len().saturating_mul(24),
        Command::Log(command) => sum(&mut command.lengths().into_iter()).saturating_add(64),
        Command::NoteStart { release, .. } => release.len(),
        Command::DefineRegions(regions) => {
            sum(&mut regions.iter().map(|region| region.name.len().saturating_add(16)))
        }
        Command::DefineStations(stations) => sum(&mut stations
            .iter()
            .map(|station| station.name.as_ref().map_or(0, String::len).saturating_add(24))),
        Command::DefineContest(contest) => contest_bytes(contest),
        Command::Amend {
            amendment:
                Amendment::CorrectContest(contest) | Amendment::RetireContest { successor: Some(contest), .. },
            reason,
        } => contest_bytes(contest).saturating_add(reason.len()),
        Command::DefineAccounts(accounts) => sum(&mut accounts.iter().map(|account| {
            account.username.len().saturating_add(credential_bytes(&account.credential)).saturating_add(32)
        })),
        Command::OpenSession { proof, .. } => match proof {
            Proof::Password(hash) => hash.len(),
            Proof::Code { .. } => 48,
        },
        Command::SetPassword { before, after } => {
            before.as_ref().map_or(0, String::len).saturating_add(after.len())
        }
        Command::SetSecondFactor(factor) => factor.as_ref().map_or(0, |factor| factor.secret.len()),
        Command::SetSmsKey(key) => key.len(),
        Command::SetStorage { url, .. } => url.len(),
        Command::ExpireSessions(sessions) => sessions.len().saturating_mul(16),
        Command::Observe(seen) => {
            sum(&mut seen.iter().map(|observation| observation.username.len().saturating_add(32)))
        }
        Command::Amend { reason, .. } => reason.len(),
        Command::OnForm { step, .. } => step_bytes(step),
    };
    variable.saturating_add(FIXED)
}

fn step_bytes(step: &FormStep) -> usize {
    let form_bytes = |options: usize| options.saturating_mul(5).saturating_add(160);
    let attachments_bytes = |count: usize| count.saturating_mul(32).saturating_add(16);
    match step {
        FormStep::Review { form, .. } => form_bytes(form.votes.len()),
        FormStep::Report { submission } | FormStep::Correct { submission, .. } => {
            form_bytes(submission.form.votes.len())
                .saturating_add(attachments_bytes(submission.attachments.len()))
                .saturating_add(submission.reason.as_ref().map_or(0, String::len))
        }
        FormStep::Attach { attachments, .. } => attachments_bytes(attachments.len()),
        FormStep::Hold { reason, .. }
        | FormStep::Release { reason, .. }
        | FormStep::Certify { reason, .. }
        | FormStep::Approve { reason, .. } => reason.len(),
        FormStep::Complain { complaint, .. } => complaint.text.len(),
        FormStep::AnswerComplaint { text, .. } => text.len(),
    }
}

fn credential_bytes(credential: &NewCredential) -> usize {
    match credential {
        NewCredential::Kept => 0,
        NewCredential::Password(hash) => hash.len(),
        NewCredential::Code(_) => 32,
    }
}
