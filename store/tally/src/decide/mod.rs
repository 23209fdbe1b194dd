//! Dispatch: every command passes through [`decide()`], which calls the module for that command.
//!
//! Order of checks: the entry's budget, feature level, idempotency key, session (401), existence (404), role and scope
//! (403), revision (412), state (409), and last the form, rules and confirmations (422). A refused command changes only
//! the log's latest timestamp and the idempotency record. A repeated request changes only that timestamp. Either may also
//! record that an import confirms a form.

mod acceptance;
mod allocate_node;
mod amend;
mod answer_complaint;
mod attach;
mod certifier_steps;
mod certify;
mod close_session;
mod closing;
mod complain;
mod complaint_text;
mod correct;
mod define_accounts;
mod define_contest;
mod define_earlier;
mod define_organiser;
mod define_profiles;
mod define_regions;
mod define_seats;
mod define_stations;
mod definitions;
mod draft;
mod end_sessions;
mod error;
mod expect_follower;
mod expire_sessions;
mod form_step;
mod found_cluster;
mod imports;
mod log;
mod mark;
mod note_start;
mod observe;
mod open_session;
mod phase;
mod raise_level;
mod read;
mod region_counts;
mod report;
pub mod request;
mod review;
mod rights;
mod set_password;
mod set_second_factor;
mod set_sites;
mod set_sms_key;
mod set_storage;
mod sums;
mod tallying;
mod undo;
mod withdraw_attachment;

use crate::account::{Role, SMS_KEY_LEVEL, SMS_LEVEL};
use crate::amendment::AMENDMENTS_LEVEL;
use crate::command::{Command, Header, Item, Principal, SHOWN_LEVEL, log_time};
use crate::epoch::RESEND_LEVEL;
use crate::log::LOG_LEVEL;
use crate::outcome::{Answer, Outcome, Refusal};
use crate::row::{Ledger, RowKey};
use crate::state::State;
use crate::station::IMPORT_LEVEL;
use crate::work::{BUDGET_LEVEL, ENTRY_WORK_MAX};

use amend::edit::Edit;
pub use define_contest::contest_problem;
pub use draft::ItemPosition;
use draft::{Case, Draft};
use error::{CommandResult, Stop};
pub use error::{Contradiction, DecideError};
use read::{Reader, Rows};
use tallying::Target;

/// Decides one item of a proposal and applies it to `state`. `place` is the item's position, and is advanced to the
/// next item. After an error, the caller must discard `state`.
pub fn decide(
    state: &mut dyn State,
    place: &mut ItemPosition,
    header: &Header,
    item: &Item,
) -> Result<Answer, DecideError> {
    let (draft, answer) = draft_decision(Reader::new(state).rows(), place, header, item)?;
    let last_item = draft.changes(place.index).map(|(position, _)| position.item).fold(place.item, u16::max);
    place.item = last_item.checked_add(1).ok_or(Contradiction::Overflow)?;
    place.work += draft.work;
    draft.commit(state, place.index)?;
    Ok(answer)
}

fn draft_decision(
    rows: Rows<'_>,
    place: &ItemPosition,
    header: &Header,
    item: &Item,
) -> Result<(Draft, Answer), DecideError> {
    let unfounded = Ledger::default();
    let ledger = rows.ledger()?.unwrap_or(&unfounded);
    let case = Case { rows, ledger, place, header, now: log_time(ledger.log_time, header.proposed_at) };
    let mut draft = Draft::new(&case);
    if ledger.level >= BUDGET_LEVEL && place.work >= ENTRY_WORK_MAX {
        return Ok((draft, Answer { outcome: Outcome::ENTRY_FULL, replay: false }));
    }
    // Do not store this refusal under the request key: a retry may succeed once the feature level is raised.
    if let Some(answer) = refusal_at_level(ledger.level, header, &item.command) {
        return Ok((draft, answer));
    }
    if let Some(answer) = request::known_answer(&case, item)? {
        imports::confirm_repeated(&case, &mut draft, &item.command, &answer.outcome)?;
        return Ok((draft, answer));
    }
    let outcome = match dispatch(&case, &mut draft, &item.command) {
        Ok(outcome) => outcome,
        Err(Stop::Refused(refusal)) => {
            // Dropped changes count too, or an entry could repeat an expensive refusal without limit.
            let work = draft.work;
            draft = Draft::new(&case);
            draft.work = work;
            if matches!(refusal, Refusal::StaleRevision { .. }) {
                imports::confirm(&case, &mut draft, &item.command)?;
            }
            Outcome::Refused(refusal)
        }
        Err(Stop::Failed(error)) => return Err(error),
    };
    if draft.ledger.level >= AMENDMENTS_LEVEL && changed_master_data(&item.command, &outcome) {
        draft.outdate_published_pages(&case);
    }
    if draft.ledger.level >= LOG_LEVEL {
        log::append_new_events(&case, &mut draft)?;
    }
    draft.write_notes(&case);
    request::expire(&case, &mut draft)?;
    if let Some(request) = &item.request {
        request::remember(&case, &mut draft, request, &outcome)?;
    }
    Ok((draft, Answer { outcome, replay: false }))
}

/// The refusal for a command that needs a feature level above `level`; `None` if `level` is high enough.
pub fn refusal_at_level(level: u32, header: &Header, command: &Command) -> Option<Answer> {
    let is_unknown = level < level_required(command)
        || (level < SMS_LEVEL && needs_sms(header, command))
        || (level < IMPORT_LEVEL && header.principal.import().is_some())
        || (level < RESEND_LEVEL && header.principal.resends())
        || (level < SHOWN_LEVEL && header.principal.shown_index().is_some());
    is_unknown.then_some(Answer { outcome: Outcome::Refused(Refusal::LevelTooLow { level }), replay: false })
}

fn changed_master_data(command: &Command, outcome: &Outcome) -> bool {
    let Outcome::Defined { created, changed, unchanged } = *outcome else { return false };
    // Finishing a rehearsal changes master data, but reports zero for `created`, `changed` and `unchanged`.
    (created > 0 || changed > 0 || unchanged == 0)
        && !matches!(command, Command::DefineAccounts(_) | Command::DefineAccountsWithContacts { .. })
}

/// The lowest feature level that accepts a command. A cluster that is not founded yet is at level 0.
const fn level_required(command: &Command) -> u32 {
    match command {
        Command::Mark | Command::Found { .. } => 0,
        Command::RaiseLevel { .. }
        | Command::AllocateNode
        | Command::DefineRegions(_)
        | Command::DefineStations(_)
        | Command::DefineContest(_)
        | Command::DefineAccounts(_)
        | Command::OpenSession { .. }
        | Command::CloseSession
        | Command::TouchSession
        | Command::ExpireSessions(_)
        | Command::EndSessions(_)
        | Command::SetPassword { .. }
        | Command::SetSecondFactor(_)
        | Command::Observe(_) => 1,
        Command::NoteStart { .. } => 2,
        Command::DefineSeats(_) => crate::seats::SEATS_LEVEL,
        Command::Amend { amendment, .. } => amendment.level_required(),
        Command::DefineEarlier { .. } => crate::earlier::EARLIER_LEVEL,
        Command::Log(_) => LOG_LEVEL,
        Command::SetSmsKey(_) => SMS_KEY_LEVEL,
        Command::SetStorage { .. } => crate::storage::BUCKET_LEVEL,
        Command::SetBucketIdentity { .. } => crate::storage::BUCKET_IDENTITY_LEVEL,
        Command::SetSites(_) => crate::sites::SITES_LEVEL,
        Command::ExpectFollower { .. } => crate::followers::FOLLOWERS_LEVEL,
        Command::DefineOrganiser(_) | Command::DefineProfiles { .. } => crate::organiser::ORGANISER_LEVEL,
        Command::DefineAccountsWithContacts { .. } => crate::contact::CONTACT_LEVEL,
        Command::ObserveRequests(_) => crate::audit::REQUESTS_LEVEL,
        Command::WithdrawAttachment { .. } => crate::attachment::WITHDRAWAL_LEVEL,
        Command::OnForm { step, .. } => form_step::level_required(step),
    }
}

/// Whether the command was sent by SMS, or defines an account for an SMS gateway.
fn needs_sms(header: &Header, command: &Command) -> bool {
    let defines_gateway = matches!(
        command,
        Command::DefineAccounts(accounts) if accounts.iter().any(|account| account.role == Role::SmsGateway)
    );
    defines_gateway || matches!(header.principal, Principal::Sms { .. })
}

fn dispatch(case: &Case<'_>, draft: &mut Draft, command: &Command) -> CommandResult {
    let caller = rights::authenticate(case, command)?;
    rights::touch_session(case, &caller, draft)?;
    let edit = Edit { case, caller: &caller, reason: None };
    let outcome = match command {
        Command::Mark => mark::decide(&caller),
        Command::Found { cluster, name, epoch, next_node } => {
            found_cluster::decide(&caller, draft, *cluster, name, *epoch, *next_node)
        }
        Command::RaiseLevel { level } => raise_level::decide(case, &caller, draft, *level),
        Command::AllocateNode => allocate_node::decide(&caller, draft),
        Command::DefineRegions(regions) => define_regions::decide(edit, draft, regions),
        Command::DefineStations(stations) => define_stations::decide(edit, draft, stations),
        Command::DefineContest(contest) => define_contest::decide(case, &caller, draft, contest),
        Command::DefineEarlier { contest, results } => {
            define_earlier::decide(case, &caller, draft, *contest, results)
        }
        Command::DefineSeats(plan) => define_seats::decide(case, &caller, draft, plan),
        Command::Amend { amendment, reason } => {
            amend::decide(Edit { reason: Some(reason), ..edit }, draft, amendment)
        }
        Command::DefineAccounts(accounts) => define_accounts::decide(case, &caller, draft, accounts, &[]),
        Command::DefineAccountsWithContacts { accounts, contacts } => {
            define_accounts::decide(case, &caller, draft, accounts, contacts)
        }
        Command::OpenSession {
            session,
            account,
            proof,
            second_factor_step,
            lifetime_ms,
            idle_ms,
            address,
        } => {
            let opening = open_session::OpenArguments {
                session: *session,
                account: *account,
                proof,
                second_factor_step: *second_factor_step,
                lifetime_ms: *lifetime_ms,
                idle_ms: *idle_ms,
                address: *address,
            };
            open_session::decide(case, &caller, draft, &opening)
        }
        Command::CloseSession => close_session::decide(&caller, draft),
        Command::TouchSession => Ok(Outcome::Done),
        Command::ExpireSessions(sessions) => expire_sessions::decide(case, &caller, draft, sessions),
        Command::EndSessions(account) => end_sessions::decide(case, &caller, draft, *account),
        Command::SetPassword { before, after } => {
            set_password::decide(case, &caller, draft, before.as_deref(), after)
        }
        Command::SetSecondFactor(factor) => set_second_factor::decide(&caller, draft, factor.as_ref()),
        Command::SetSmsKey(key) => set_sms_key::decide(&caller, draft, *key),
        Command::SetStorage { storage, url } => set_storage::decide(case, &caller, draft, *storage, url),
        Command::SetBucketIdentity { before, after } => {
            set_storage::identify(case, &caller, draft, *before, *after)
        }
        Command::SetSites(change) => set_sites::decide(case, &caller, draft, change),
        Command::ExpectFollower { name, is_expected } => {
            expect_follower::decide(case, &caller, draft, name, *is_expected)
        }
        Command::DefineOrganiser(change) => define_organiser::decide(case, &caller, draft, change),
        Command::DefineProfiles { contest, profiles } => {
            define_profiles::decide(case, &caller, draft, *contest, profiles)
        }
        Command::Observe(seen) => observe::decide(&caller, draft, &seen.iter().map(|one| (one, ""))),
        Command::ObserveRequests(seen) => {
            observe::decide(&caller, draft, &seen.iter().map(|one| (&one.observation, one.request.as_str())))
        }
        Command::NoteStart { node, release } => note_start::decide(case, &caller, draft, *node, release),
        Command::WithdrawAttachment { attachment, reason } => {
            withdraw_attachment::decide(case, &caller, draft, *attachment, reason)
        }
        Command::Log(command) => log::decide(case, &caller, draft, command),
        Command::OnForm { contest, station, step } => {
            form_step::decide(case, &caller, draft, Target { contest: *contest, station: *station }, step)
        }
    }?;
    closing::keep_register(case, draft)?;
    if draft.keys().any(|key| matches!(key, RowKey::Contest(_))) {
        phase::follow_poll_day(case, draft)?;
    }
    draft.check_work()?;
    Ok(outcome)
}
