//! Estimates the encoded size of items, and splits a list of items into chunks that each become one log entry. The
//! estimate does not use the codec, because encoding an item only to measure it would copy every form.

use tally::amendment::Amendment;
use tally::command::{Command, FormStep, Item, NewCredential, Proof};
use tally::contest::Contest;

use crate::settings::SPLIT_BYTES;

/// Maximum number of moves, withdrawals and restorations of stations in one entry. Each rewrites a station's forms.
const STATION_AMENDMENTS_MAX: usize = 32;
/// Commands share an entry up to this many stations. Each station may have its forms checked again.
const STATIONS_MAX: usize = 500;

/// Splits items into chunks of about [`SPLIT_BYTES`], or fewer if the items write much more than their size.
pub(super) fn split(items: Vec<Item>) -> Vec<Vec<Item>> {
    let mut chunks = Vec::new();
    let mut chunk = Vec::new();
    let mut bytes = 0_usize;
    for item in items {
        let weight = weight(&item).max(work_share(&item.command));
        if !chunk.is_empty() && bytes + weight > SPLIT_BYTES {
            chunks.push(std::mem::take(&mut chunk));
            bytes = 0;
        }
        bytes += weight;
        chunk.push(item);
    }
    if !chunk.is_empty() {
        chunks.push(chunk);
    }
    chunks
}

/// The part of [`SPLIT_BYTES`] that a command takes for the rows that it may write. It keeps a request's
/// entries within their budget of work.
fn work_share(command: &Command) -> usize {
    if let Command::Amend { amendment, .. } = command {
        match amendment {
            Amendment::EndRehearsal => SPLIT_BYTES,
            Amendment::MoveStation { .. }
            | Amendment::WithdrawStation { .. }
            | Amendment::RestoreStation(_) => SPLIT_BYTES / STATION_AMENDMENTS_MAX,
            // These rewrite no form. Small entries would cost them a round trip each, under one deadline.
            Amendment::CorrectContest(_)
            | Amendment::RetireContest { .. }
            | Amendment::RestoreContest(_)
            | Amendment::SetDisqualified { .. }
            | Amendment::SetCoverage { .. }
            | Amendment::SetLeftOut { .. }
            | Amendment::SetShortForm { .. }
            | Amendment::KeepPrivate(_)
            | Amendment::OpenCount
            | Amendment::DissolveRegion { .. }
            | Amendment::RestoreRegion(_)
            | Amendment::BeginRehearsal => 0,
        }
    } else if let Command::DefineStations(stations) = command {
        stations.len() * (SPLIT_BYTES / STATIONS_MAX)
    } else {
        0
    }
}

/// Estimates an item's encoded size. If a chunk of items is too large despite this estimate, it is split in half later.
pub(super) fn weight(item: &Item) -> usize {
    const FIXED: usize = 64;
    let contest_bytes = |contest: &Contest| {
        let options: usize = contest.options.iter().map(|option| option.name.len() + 64).sum();
        options + 8 * contest.regions.len() + 16 * contest.exemptions.len()
    };
    let variable: usize = match &item.command {
        Command::Mark
        | Command::RaiseLevel { .. }
        | Command::AllocateNode
        | Command::CloseSession
        | Command::TouchSession
        | Command::EndSessions(_) => 0,
        Command::Found { name, .. } | Command::ExpectFollower { name, .. } => name.len(),
        Command::DefineEarlier { results, .. } => {
            let names = results.iter().flat_map(|result| {
                result.contestants.iter().map(|contestant| &contestant.name).chain([&result.name])
            });
            names.map(|name| name.len() + 16).sum()
        }
        Command::DefineSeats(plan) => 24 * plan.constituencies.len(),
        Command::Log(command) => command.lengths().into_iter().sum::<usize>() + 64,
        Command::NoteStart { release, .. } => release.len(),
        Command::DefineRegions(regions) => regions.iter().map(|region| region.name.len() + 16).sum(),
        Command::DefineStations(stations) => {
            stations.iter().map(|station| station.name.as_ref().map_or(0, String::len) + 24).sum()
        }
        Command::DefineContest(contest) => contest_bytes(contest),
        Command::Amend {
            amendment:
                Amendment::CorrectContest(contest) | Amendment::RetireContest { successor: Some(contest), .. },
            reason,
        } => contest_bytes(contest) + reason.len(),
        Command::DefineAccounts(accounts) => accounts_bytes(accounts),
        Command::DefineAccountsWithContacts { accounts, contacts } => {
            let texts = contacts.iter().flat_map(|contact| contact.holder.iter().chain(&contact.phone));
            accounts_bytes(accounts) + 8 * contacts.len() + texts.map(String::len).sum::<usize>()
        }
        Command::OpenSession { proof, .. } => match proof {
            Proof::Password(hash) => hash.len(),
            Proof::Code { .. } => 48,
        },
        Command::SetPassword { before, after } => before.as_ref().map_or(0, String::len) + after.len(),
        Command::SetSecondFactor(factor) => factor.as_ref().map_or(0, |factor| factor.secret.len()),
        Command::SetSmsKey(key) => key.len(),
        Command::SetStorage { url, .. } => url.len(),
        Command::SetBucketIdentity { after, .. } => 2 * after.len(),
        Command::SetSites(change) => {
            let names = change.nodes.len() + change.preferred.as_ref().map_or(0, Vec::len);
            names * (tally::sites::NAME_BYTES_MAX + 16)
        }
        Command::DefineOrganiser(_) => tally::organiser::IMAGE_BYTES_MAX + 512,
        Command::DefineProfiles { profiles, .. } => {
            let portraits = profiles.iter().filter_map(|profile| profile.portrait.as_ref());
            portraits.map(|image| image.bytes.len()).sum::<usize>() + 340 * profiles.len()
        }
        Command::ExpireSessions(sessions) => 16 * sessions.len(),
        Command::ObserveRequests(seen) => {
            seen.iter().map(|one| one.observation.username.len() + one.request.len() + 36).sum()
        }
        Command::Observe(seen) => seen.iter().map(|observation| observation.username.len() + 32).sum(),
        Command::Amend { reason, .. } | Command::WithdrawAttachment { reason, .. } => reason.len(),
        Command::OnForm { step, .. } => step_bytes(step),
    };
    variable + FIXED
}

fn accounts_bytes(accounts: &[tally::command::AccountDefinition]) -> usize {
    accounts.iter().map(|account| account.username.len() + credential_bytes(&account.credential) + 32).sum()
}

fn step_bytes(step: &FormStep) -> usize {
    let form_bytes = |options: usize| 5 * options + 160;
    let attachments_bytes = |count: usize| 32 * count + 16;
    match step {
        FormStep::Review { form, .. } => form_bytes(form.votes.len()),
        FormStep::Report { submission } | FormStep::Correct { submission, .. } => {
            form_bytes(submission.form.votes.len())
                + attachments_bytes(submission.attachments.len())
                + submission.reason.as_ref().map_or(0, String::len)
        }
        FormStep::Attach { attachments, .. } => attachments_bytes(attachments.len()),
        FormStep::Hold { reason, .. }
        | FormStep::Release { reason, .. }
        | FormStep::Certify { reason, .. }
        | FormStep::Undo { reason, .. }
        | FormStep::WithdrawText { reason, .. }
        | FormStep::Approve { reason, .. } => reason.len(),
        FormStep::Complain { complaint, .. } => complaint.text.len(),
        FormStep::AnswerComplaint { text, .. } => text.len(),
        FormStep::ReleaseText { .. } => 0,
        FormStep::Confirm { digest } => digest.0.len(),
    }
}

fn credential_bytes(credential: &NewCredential) -> usize {
    match credential {
        NewCredential::Kept => 0,
        NewCredential::Password(hash) => hash.len(),
        NewCredential::Code(_) => 32,
    }
}

#[cfg(test)]
mod tests {
    use tally::sample::{STATIONS, item, ppwp, station, station_definition};

    use super::*;

    #[test]
    fn small_commands_with_much_work_get_small_entries() {
        let lengths = |command: Command, count| -> Vec<usize> {
            split(vec![item(command); count]).iter().map(Vec::len).collect()
        };
        let amend = |amendment| Command::Amend { amendment, reason: "SK".to_owned() };
        assert_eq!(lengths(amend(Amendment::RestoreStation(station(STATIONS[0]))), 70), [32, 32, 6]);
        assert_eq!(lengths(amend(Amendment::EndRehearsal), 3), [1, 1, 1]);
        assert_eq!(lengths(Command::DefineStations(vec![station_definition(STATIONS[0]); 500]), 2), [1, 1]);
        assert_eq!(lengths(Command::Mark, 70), [70]);
        let light =
            Amendment::SetDisqualified { contest: ppwp(), option: "1".to_owned(), disqualified: true };
        assert_eq!(lengths(amend(light), 70), [70]);
    }
}
