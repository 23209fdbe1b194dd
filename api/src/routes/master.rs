//! Bulk definition of master data: regions with their stations, contests, and accounts.
//!
//! Invariant: a request body is split into ordered commands that each fit in a log entry. Their idempotency keys are
//! derived from the request's key. A retry replays the stored outcome of every command that the first attempt
//! completed.

use std::collections::BTreeSet;

use api_contract::dto::master::{self, Defined};
use api_contract::dto::outcome::unexpected;
use api_contract::dto::{contests, seats::SeatsBody};
use api_contract::error::{Code, FieldError, Problem};
use api_contract::limits::BULK_BYTES_MAX;
use api_contract::routes::Listener;
use axum::extract::{FromRequest, Request};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tally::account::Role;
use tally::command::{
    AccountDefinition, Command, Item, NewCredential, Principal, RegionDefinition, RequestIdentity,
    StationDefinition,
};
use tally::contact::ContactChange;
use tally::contest::Contest;
use tally::ids::RequestKey;
use tally::outcome::{Answer, DefinitionProblem, Outcome, Refusal};

use super::credentials::{Credentials, credentials};
use super::{HandlerState, json, precheck, replayed};
use crate::auth::Caller;

/// Maximum number of definitions in one command. `CHUNK_BYTES_MAX` limits their total size. Together, the two limits
/// keep a command far below the maximum size of a log entry.
const CHUNK_ITEMS_MAX: usize = 500;
const CHUNK_BYTES_MAX: usize = 64 * 1024;
/// Size of a definition in bytes, excluding its text fields.
const DEFINITION_BYTES: usize = 32;

/// A command built from a chunk of the request body. `list` and `offset` locate that chunk in the body.
pub(super) struct Part {
    pub(super) command: Command,
    pub(super) list: &'static str,
    pub(super) offset: usize,
}

/// The commands built from a body.
pub(super) struct Commands {
    parts: Vec<Part>,
    /// Names of the accounts whose existing credential stays unchanged.
    kept: BTreeSet<String>,
}

impl Commands {
    pub(super) const fn of(parts: Vec<Part>) -> Self {
        Self { parts, kept: BTreeSet::new() }
    }

    pub(super) fn one(command: Command, list: &'static str) -> Self {
        Self::of(vec![Part { command, list, offset: 0 }])
    }
}

/// A request of a super admin or the operator to define master data.
pub(super) struct DefineRequest {
    pub(super) state: HandlerState,
    pub(super) body: Value,
    principal: Principal,
    parts: Parts,
    key: RequestKey,
}

impl FromRequest<HandlerState> for DefineRequest {
    type Rejection = Problem;

    /// Checks the caller's role. Then reads the body and the idempotency key. Leaves the fingerprint to [`define`],
    /// because computing it copies the whole body.
    async fn from_request(request: Request, state: &HandlerState) -> Result<Self, Problem> {
        let (parts, body) = request.into_parts();
        let principal = match parts.extensions.get::<Caller>() {
            Some(caller) if caller.account.role == Role::SuperAdmin => caller.principal(),
            None if state.listener == Listener::Ops => Principal::Operator,
            Some(_) | None => return Err(Problem::new(Code::Forbidden)),
        };
        let body = precheck::body(&parts, body, BULK_BYTES_MAX).await?;
        let key = precheck::key(&parts.headers)?;
        Ok(Self { state: state.clone(), body, principal, parts, key })
    }
}

pub(super) async fn regions(request: DefineRequest) -> Result<Response, Problem> {
    let parts = region_parts(master::RegionsBody::parse(&request.body)?);
    define(request, Commands::of(parts)).await
}

/// Parses the contests in a request body and normalises their names. Earlier releases stored names without normalising
/// them. If that is the only difference between a stored contest and the parsed one, returns the stored contest, so
/// that resending the same body changes nothing.
fn definitions(state: &HandlerState, value: &Value) -> Result<Vec<Contest>, Problem> {
    let mut definitions = contests::Contests::parse(value)?;
    let Ok(view) = state.ports().queries.local() else { return Ok(definitions) };
    for definition in &mut definitions {
        if let Some(stored) =
            view.contest(&definition.id)?.filter(|stored| contests::is_cleaned(definition, stored))
        {
            *definition = Contest::clone(&stored);
        }
    }
    Ok(definitions)
}

pub(super) async fn contests(request: DefineRequest) -> Result<Response, Problem> {
    let parts = contest_parts(definitions(&request.state, &request.body)?)?;
    define(request, Commands::of(parts)).await
}

pub(super) async fn seats(request: DefineRequest) -> Result<Response, Problem> {
    let seats = SeatsBody::parse(&request.body, request.state.linearizable().await?.catalog())?;
    define(request, Commands::one(Command::DefineSeats(seats), "seats")).await
}

pub(super) async fn earlier(request: DefineRequest) -> Result<Response, Problem> {
    let command = api_reads::earlier::parse(&*request.state.linearizable().await?, &request.body)?;
    define(request, Commands::one(command, "regions")).await
}

pub(super) async fn accounts(request: DefineRequest) -> Result<Response, Problem> {
    let requests = master::AccountsBody::parse(&request.body)?;
    let Credentials { accounts, kept } = credentials(&request.state, requests).await?;
    define(request, Commands { parts: account_parts(accounts), kept }).await
}

/// Splits a list into chunks that each fit a command.
fn chunks<T>(items: Vec<T>, bytes: impl Fn(&T) -> usize) -> Vec<(usize, Vec<T>)> {
    let mut chunks = Vec::new();
    let mut chunk = Vec::new();
    let (mut offset, mut filled) = (0_usize, 0_usize);
    for (position, item) in items.into_iter().enumerate() {
        let size = bytes(&item) + DEFINITION_BYTES;
        let full = chunk.len() >= CHUNK_ITEMS_MAX || filled + size > CHUNK_BYTES_MAX;
        if full && !chunk.is_empty() {
            chunks.push((offset, std::mem::take(&mut chunk)));
            (offset, filled) = (position, 0);
        }
        filled += size;
        chunk.push(item);
    }
    if !chunk.is_empty() {
        chunks.push((offset, chunk));
    }
    chunks
}

fn region_parts((regions, stations): (Vec<RegionDefinition>, Vec<StationDefinition>)) -> Vec<Part> {
    let regions = chunks(regions, |region| region.name.len());
    let stations = chunks(stations, |station| station.name.as_ref().map_or(0, String::len));
    let mut parts: Vec<Part> = regions
        .into_iter()
        .map(|(offset, chunk)| Part { command: Command::DefineRegions(chunk), list: "regions", offset })
        .collect();
    let stations = stations.into_iter();
    parts.extend(stations.map(|(offset, chunk)| Part {
        command: Command::DefineStations(chunk),
        list: "stations",
        offset,
    }));
    parts
}

fn contest_parts(contests: Vec<Contest>) -> Result<Vec<Part>, Problem> {
    if contests.is_empty() {
        return Err(Problem::invalid_field("/contests", texts::contests_empty()));
    }
    let numbered = contests.into_iter().enumerate();
    Ok(numbered
        .map(|(offset, contest)| Part { command: Command::DefineContest(contest), list: "contests", offset })
        .collect())
}

fn account_parts(accounts: Vec<(AccountDefinition, ContactChange)>) -> Vec<Part> {
    let bytes = |(account, contact): &(AccountDefinition, ContactChange)| {
        let secret = match &account.credential {
            NewCredential::Kept => 0,
            NewCredential::Password(hash) => hash.len(),
            NewCredential::Code(digest) => digest.len(),
        };
        account.username.len()
            + secret
            + contact.holder.iter().chain(&contact.phone).map(String::len).sum::<usize>()
    };
    let accounts = chunks(accounts, bytes).into_iter();
    accounts
        .map(|(offset, chunk)| Part { command: Command::define_accounts(chunk), list: "accounts", offset })
        .collect()
}

/// The idempotency key of the command at `position`. Command 0 uses the request's key; the others use derived keys.
fn part_key(key: RequestKey, position: usize) -> RequestKey {
    if position == 0 {
        return key;
    }
    let mut hash = Sha256::new();
    hash.update(key.0);
    hash.update(tally::units::to_u64(position).to_be_bytes());
    RequestKey(hash.finalize().first_chunk().copied().unwrap_or_default())
}

/// The stored answers of the first `items`, as far as this node knows them. A retry submits only the other items, so it
/// gets further than an attempt that timed out. The last item is always left, so that the leader confirms the response.
fn stored_answers(state: &HandlerState, principal: Principal, items: &[Item]) -> Vec<Answer> {
    let Some((_, earlier @ [_, ..])) = items.split_last() else { return Vec::new() };
    let Ok(view) = state.ports().queries.local() else { return Vec::new() };
    let stored = |item: &Item| {
        let answer = precheck::remembered(view.as_ref(), principal.account(), item.request?);
        answer.ok().flatten().filter(|answer| answer.replay)
    };
    earlier.iter().map_while(stored).collect()
}

pub(super) async fn define(request: DefineRequest, commands: Commands) -> Result<Response, Problem> {
    let DefineRequest { state, body, principal, parts, key } = request;
    let fingerprint = precheck::fingerprint(parts.method.as_str(), parts.uri.path(), None, &body);
    let mut places = Vec::with_capacity(commands.parts.len());
    let mut items = Vec::with_capacity(commands.parts.len());
    for (position, part) in commands.parts.into_iter().enumerate() {
        places.push((part.list, part.offset));
        let request = Some(RequestIdentity { key: part_key(key, position), fingerprint });
        items.push(Item { request, command: part.command });
    }
    let kept = commands.kept.into_iter().collect();
    let mut defined = Defined { kept, ..Defined::default() };
    let mut replay = true;
    let stored = stored_answers(&state, principal, &items);
    let submitted = state.submit(principal, items.split_off(stored.len())).await;
    for (outcome, (list, offset)) in stored.into_iter().map(Ok).chain(submitted).zip(places) {
        let answer = outcome?;
        replay &= answer.replay;
        match answer.outcome {
            Outcome::Defined { created, changed, unchanged } => {
                defined.created += u64::from(created);
                defined.changed += u64::from(changed);
                defined.unchanged += u64::from(unchanged);
            }
            Outcome::Refused(refusal) => {
                return Err(Problem { replay: answer.replay, ..refused(&refusal, list, offset) });
            }
            Outcome::Tallied { .. }
            | Outcome::SessionOpened { .. }
            | Outcome::Done
            | Outcome::NodeAllocated(_)
            | Outcome::LevelRaised(_)
            | Outcome::Complained(_) => return Err(unexpected(&answer.outcome)),
        }
    }
    Ok(replayed(json(StatusCode::OK, &defined)?, replay))
}

/// Builds the error response for a refused definition. A JSON pointer locates the definition in the request.
pub(super) fn refused(refusal: &Refusal, list: &str, offset: usize) -> Problem {
    let mut problem = Problem::of_refusal(refusal);
    let Refusal::DefinitionConflict(conflict) = refusal else { return problem };
    let at = |position: u32| {
        // Each contest or amendment has a command of its own. For these, `position` points inside the item, not into
        // the request's list, so ignore it.
        let position = if matches!(list, "contests" | "amendments") { 0 } else { position as usize };
        format!("/{list}/{}", offset + position)
    };
    let (pointer, detail) = match conflict {
        DefinitionProblem::ParentUnknown { position } => (at(*position), texts::parent_unknown()),
        DefinitionProblem::Malformed { position } => (at(*position), texts::definition_malformed()),
        DefinitionProblem::ContestDiffers => (at(0), texts::contest_differs()),
        DefinitionProblem::RegionUnknown => (format!("{}/regions", at(0)), texts::region_not_defined()),
        DefinitionProblem::LastSuperAdmin => (format!("/{list}"), texts::last_super_admin()),
        DefinitionProblem::Length => (at(0), texts::list_length_wrong()),
    };
    problem.extra.errors = Some(vec![FieldError::new(pointer, detail)]);
    problem
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chunks_fit_limits_and_keep_order() {
        let items: Vec<String> = (0..1_200).map(|number| format!("{number:0100}")).collect();
        let chunks = chunks(items.clone(), String::len);
        assert!(chunks.len() > 2);
        let mut joined = Vec::new();
        for (offset, chunk) in chunks {
            assert_eq!(offset, joined.len());
            assert!(chunk.len() <= CHUNK_ITEMS_MAX);
            assert!(chunk.iter().map(|item| item.len() + DEFINITION_BYTES).sum::<usize>() <= CHUNK_BYTES_MAX);
            joined.extend(chunk);
        }
        assert_eq!(joined, items);
    }

    #[test]
    fn each_chunk_gets_a_distinct_deterministic_idempotency_key() {
        let key = RequestKey([3; 16]);
        assert_eq!(part_key(key, 0), key);
        assert_ne!(part_key(key, 1), part_key(key, 2));
        assert_eq!(part_key(key, 1), part_key(key, 1));
    }
}
