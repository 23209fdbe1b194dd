//! Endpoints that change the transparency log's state. Operators register witnesses and replace keys. Witnesses send
//! cosignatures.
//!
//! Invariant: an anonymous client cannot cause a write. A cosignature is proposed only if a registered witness made it.
//! The cosigned checkpoint must belong to this transparency log, and must be newer than the last one that the witness
//! cosigned.

use api_contract::dto::witnesses::WitnessBody;
use api_contract::error::{Code, Problem};
use api_http::address::client_address;
use api_reads::ports::StateView;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use tally::command::{Command, Item, Principal};
use tally::log::{Cosigned, LogCommand, TEXT_BYTES_MAX, WITNESS_NAME_BYTES_MAX, WITNESSES_MAX};
use tally::outcome::Outcome;
use tlog::key::{KeyRole, Verification, VerifierKey};
use tlog::note::{NOTE_BYTES_MAX, Note};
use transparency::checkpoint::Statement;
use transparency::keys::KeyList;
use transparency::reader::has_history;

use super::HandlerState;
use super::bodies::json_body;
use super::log::in_pool;

/// Maximum length of a witness's verifier key, in bytes. The key includes a name, which every cosignature repeats.
const KEY_BYTES_MAX: usize = 255;

async fn submit(state: &HandlerState, principal: Principal, command: LogCommand) -> Result<(), Problem> {
    let answer = state.submit_one(principal, Item { request: None, command: Command::Log(command) }).await?;
    if let Outcome::Refused(refusal) = &answer.outcome { Err(Problem::of_refusal(refusal)) } else { Ok(()) }
}

pub(super) async fn register(
    State(state): State<HandlerState>,
    Path(name): Path<String>,
    request: Request,
) -> Result<StatusCode, Problem> {
    let body = serde_json::from_value(json_body(request).await?);
    let WitnessBody { key } = body.map_err(|_| Problem::invalid_field("", texts::witness_malformed()))?;
    let parsed = Some(key.trim()).filter(|key| key.len() <= KEY_BYTES_MAX).and_then(VerifierKey::parse);
    let wrong = || Problem::invalid_field("/key", texts::witness_key_wrong());
    let key = parsed.filter(|key| key.role() == KeyRole::Witness).ok_or_else(wrong)?;
    if name.trim() != name || name.len() > WITNESS_NAME_BYTES_MAX || name.contains(char::is_control) {
        return Err(Problem::invalid_field("name", texts::not_one_line(WITNESS_NAME_BYTES_MAX)));
    }
    let signatures = state.linearizable().await?.signatures()?;
    let mut others = signatures.witnesses.iter().filter(|witness| witness.name != name);
    let same_key =
        |other: &str| VerifierKey::parse(other).is_some_and(|other| other.public() == key.public());
    let obstacle = if others.clone().count() >= WITNESSES_MAX {
        Some(texts::too_many_witnesses(WITNESSES_MAX))
    } else {
        others.find(|other| same_key(&other.key)).map(|other| texts::witness_key_taken(&other.name))
    };
    if let Some(obstacle) = obstacle {
        return Err(Problem::with_detail(Code::InvalidState, obstacle));
    }
    submit(&state, Principal::Operator, LogCommand::SetWitness { name, key: Some(key.to_string()) }).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn remove(
    State(state): State<HandlerState>,
    Path(name): Path<String>,
) -> Result<StatusCode, Problem> {
    if !state.linearizable().await?.signatures()?.witnesses.iter().any(|witness| witness.name == name) {
        return Err(Problem::with_detail(Code::NotFound, texts::witness_unknown()));
    }
    submit(&state, Principal::Operator, LogCommand::SetWitness { name, key: None }).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn replace_key(State(state): State<HandlerState>) -> Result<StatusCode, Problem> {
    state.ports().operations.replace_log_key().await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn cosign(
    State(state): State<HandlerState>,
    request: Request,
) -> Result<StatusCode, Problem> {
    let (parts, body) = request.into_parts();
    let bytes = api_desk::bodies::read(&parts, body, NOTE_BYTES_MAX).await?;
    let note = std::str::from_utf8(&bytes).ok().and_then(|text| Note::parse(text).ok());
    let signed = note
        .and_then(|note| Some((Statement::parse(&note.text).filter(|text| text.totals.is_some())?, note)));
    let (statement, note) = signed.ok_or_else(|| Problem::invalid_field("", texts::not_a_checkpoint()))?;
    let check = move |view: &dyn StateView| cosignatures(view, &statement, &note);
    for command in in_pool(&state, client_address(&parts.extensions), check).await? {
        submit(&state, Principal::System, command).await?;
    }
    Ok(StatusCode::OK)
}

/// Builds the commands that store the new cosignatures found in a signed checkpoint, `note`.
fn cosignatures(
    view: &dyn StateView,
    statement: &Statement,
    note: &Note,
) -> Result<Vec<LogCommand>, Problem> {
    let signatures = view.signatures()?;
    let signed = signatures.witnesses.iter().filter_map(|witness| {
        let key = VerifierKey::parse(&witness.key)?;
        let line = note.signatures.iter().rfind(|line| key.is_named_by(line))?.clone();
        let alone = Note { text: note.text.clone(), signatures: vec![line.clone()] };
        matches!(key.verify(&alone), Verification::Valid { .. }).then_some((witness, line))
    });
    let signed: Vec<_> = signed.collect();
    let log = view.log()?.filter(|log| log.name.origin() == statement.origin);
    let log = log.ok_or_else(|| Problem::with_detail(Code::NotFound, texts::checkpoint_of_other_log()))?;
    let Some((first, _)) = signed.first() else {
        return Err(Problem::with_detail(Code::Forbidden, texts::checkpoint_not_cosigned()));
    };
    if statement.index > view.index() {
        return Err(Problem::with_detail(Code::Stale, texts::checkpoint_ahead()));
    }
    let own = view
        .signed_totals()
        .filter(|own| (&own.statement.origin, own.statement.head) == (&statement.origin, statement.head));
    if !has_history(view, statement)? || own.is_some_and(|own| own.statement.totals != statement.totals) {
        tracing::error!(witness = first.name, checkpoint = note.text, "a witness was shown another history");
        return Err(Problem::with_detail(Code::InvalidForm, texts::checkpoint_foreign()));
    }
    let keys = KeyList::of(&statement.origin, &signatures).map(|list| list.keys).unwrap_or_default();
    let of_node =
        |(_, key): &(u64, VerifierKey)| note.signatures.iter().find(|line| key.is_named_by(line)).cloned();
    let of_nodes: Vec<_> = keys
        .iter()
        .filter(|(_, key)| key.verify(note) != Verification::Invalid)
        .filter_map(of_node)
        .collect();
    let newer = signed
        .into_iter()
        .filter(|(witness, _)| witness.cosigned.as_ref().is_none_or(|known| known.index < statement.index));
    let commands = newer.filter_map(|(witness, line)| {
        let signatures = of_nodes.iter().cloned().chain([line]).collect();
        let note = Note { text: note.text.clone(), signatures }.to_string();
        let cosigned = Cosigned { index: statement.index, at: statement.at, size: statement.head.size, note };
        (cosigned.note.len() <= TEXT_BYTES_MAX).then(|| LogCommand::Cosign {
            log: log.name.id,
            key: witness.key.clone(),
            cosigned,
        })
    });
    Ok(commands.collect())
}
