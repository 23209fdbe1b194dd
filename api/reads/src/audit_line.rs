//! Lines of the audit log, with names in place of identifiers.

use std::collections::BTreeMap;
use std::net::Ipv6Addr;

use api_contract::dto::audit::AuditLine;
use api_contract::dto::storage::storage_name;
use api_contract::dto::text::time;
use tally::amendment::{Subject, ValueChange};
use tally::audit::{Actor, Address, AuditEvent, AuditRecord, Observation, ObservedRequest};
use tally::ids::{AccountId, ContestId, hex};
use tally::row::Change;

use crate::ports::{AuditPosition, ReadError, StateView};

/// The name of a step's event is this, followed by the step's kind.
pub(crate) const FORM_EVENT_PREFIX: &str = "form_";

/// Converts a step in a form's history to the wire type of an audit record.
pub(crate) fn step_line(view: &dyn StateView, change: Change) -> Result<AuditLine, ReadError> {
    let Change { contest, station, event } = change;
    let event = view.event(&contest, station, event)?.ok_or_else(|| view.missing_event(change))?;
    let details = [
        ("contest", Some(contest.to_string())),
        ("revision", Some(event.revision.to_string())),
        ("role", Some(event.role.name().to_owned())),
        ("level", event.level.map(|level| level.name().to_owned())),
        ("import", event.import.map(|mark| hex(&mark.import().0))),
        ("reason", event.reason),
    ];
    Ok(AuditLine {
        index: event.index,
        at: time(event.at),
        actor: name(view, event.account)?,
        event: format!("{FORM_EVENT_PREFIX}{}", event.kind.name()),
        subject: Some(station.to_string()),
        details: details.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect(),
    })
}

/// Converts an audit record to its wire type.
pub(crate) fn line(
    view: &dyn StateView,
    place: AuditPosition,
    record: &AuditRecord,
) -> Result<AuditLine, ReadError> {
    let actor = match record.actor {
        Actor::System => "system".to_owned(),
        Actor::Operator => "operator".to_owned(),
        Actor::Account(id) => name(view, id)?,
        Actor::Public => "public".to_owned(),
    };
    let (event, subject, details) = describe(view, &record.event)?;
    let mut details: BTreeMap<String, String> =
        details.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
    if let AuditEvent::Amended { changes, .. } = &record.event {
        for ValueChange { field, before, after } in changes {
            details.extend(before.clone().map(|value| (format!("{field}.before"), value)));
            details.extend(after.clone().map(|value| (format!("{field}.after"), value)));
        }
    }
    Ok(AuditLine {
        index: place.index,
        at: time(record.at),
        actor,
        event: event.to_owned(),
        subject,
        details,
    })
}

fn name(view: &dyn StateView, id: AccountId) -> Result<String, ReadError> {
    Ok(view.account(id)?.map_or_else(|| format!("#{}", id.0), |account| account.username))
}

fn address_text(address: Address) -> String {
    Ipv6Addr::from(address).to_canonical().to_string()
}

fn complaint(contest: &ContestId, number: u32, more: &[(&'static str, &str)]) -> Vec<(&'static str, String)> {
    let more = more.iter().map(|&(name, value)| (name, value.to_owned()));
    [("contest", contest.to_string()), ("number", number.to_string())].into_iter().chain(more).collect()
}

type EventDescription = (&'static str, Option<String>, Vec<(&'static str, String)>);

fn amended(subject: Subject, reason: &str) -> EventDescription {
    let (event, subject) = match subject {
        Subject::Contest(id) => ("contest_amended", id.to_string()),
        Subject::Region(code) => ("region_amended", code.to_string()),
        Subject::Station(code) => ("station_amended", code.to_string()),
    };
    (event, Some(subject), vec![("reason", reason.to_owned())])
}

fn counts(created: u32, changed: u32) -> Vec<(&'static str, String)> {
    vec![("created", created.to_string()), ("changed", changed.to_string())]
}

/// Describes an audit event that sets a witness's or a node's key. A `key` of `None` means that a witness was removed,
/// and the event is then named `witness_removed`.
fn with_key(event: &'static str, subject: &dyn ToString, key: Option<String>) -> EventDescription {
    let event = if key.is_some() { event } else { "witness_removed" };
    (event, Some(subject.to_string()), key.map(|key| ("key", key)).into_iter().collect())
}

fn describe(view: &dyn StateView, event: &AuditEvent) -> Result<EventDescription, ReadError> {
    Ok(match event {
        AuditEvent::Founded => ("founded", None, Vec::new()),
        AuditEvent::LevelRaised(level) => ("level_raised", Some(level.to_string()), Vec::new()),
        AuditEvent::NodeAllocated(node) => ("node_allocated", Some(node.0.to_string()), Vec::new()),
        AuditEvent::NodeStarted { node, release } => {
            ("node_started", Some(node.0.to_string()), vec![("release", release.clone())])
        }
        AuditEvent::WitnessChanged { name, key } => with_key("witness_changed", name, key.clone()),
        AuditEvent::LogKeyChanged { node, key } => with_key("log_key_changed", &node.0, Some(hex(key))),
        AuditEvent::StorageChanged { storage, url } => {
            ("storage_changed", Some(url.clone()), vec![("after", storage_name(*storage).to_owned())])
        }
        AuditEvent::RegionsDefined { created, changed } => {
            ("regions_defined", None, counts(*created, *changed))
        }
        AuditEvent::StationsDefined { created, changed } => {
            ("stations_defined", None, counts(*created, *changed))
        }
        AuditEvent::SeatsDefined { election, seats, threshold_basis_points: threshold } => {
            let details =
                vec![("seats", seats.to_string()), ("threshold_basis_points", threshold.to_string())];
            ("seats_defined", Some(election.to_string()), details)
        }
        AuditEvent::EarlierDefined { contest, created, changed } => {
            ("earlier_results_defined", Some(contest.to_string()), counts(*created, *changed))
        }
        AuditEvent::OrganiserDefined { name } => ("organiser_defined", None, vec![("name", name.clone())]),
        AuditEvent::ProfilesDefined(contest) => ("profiles_defined", Some(contest.to_string()), Vec::new()),
        AuditEvent::Amended { subject, reason, .. } => amended(*subject, reason),
        AuditEvent::Rehearsal { running, reason } => (
            if *running { "rehearsal_began" } else { "rehearsal_ended" },
            None,
            vec![("reason", reason.clone())],
        ),
        AuditEvent::ContestDefined(contest) => ("contest_defined", Some(contest.to_string()), Vec::new()),
        AuditEvent::AccountDefined(change) => {
            let event = if change.created { "account_created" } else { "account_changed" };
            let details = vec![
                ("role", change.role.name().to_owned()),
                ("scope", change.scope.to_string()),
                ("active", change.active.to_string()),
                ("credential", change.credential.to_string()),
            ];
            (event, Some(change.username.clone()), details)
        }
        AuditEvent::SignedIn { account, address, by_code } => {
            let mut details = vec![("by", if *by_code { "code" } else { "password" }.to_owned())];
            details.extend(address.map(|address| ("address", address_text(address))));
            ("signed_in", Some(name(view, *account)?), details)
        }
        AuditEvent::ContactChanged { username } => ("contact_changed", Some(username.clone()), Vec::new()),
        AuditEvent::SignedOut => ("signed_out", None, Vec::new()),
        AuditEvent::PasswordChanged => ("password_changed", None, Vec::new()),
        AuditEvent::SecondFactor { enabled } => {
            ("second_factor", None, vec![("enabled", enabled.to_string())])
        }
        AuditEvent::SessionsEnded { account } => ("sessions_ended", Some(name(view, *account)?), Vec::new()),
        AuditEvent::Complained { contest, station, number, kind } => {
            let details = complaint(contest, *number, &[("kind", kind.name())]);
            ("complained", Some(station.to_string()), details)
        }
        AuditEvent::ComplaintAnswered { contest, station, number, verdict } => {
            let details = complaint(contest, *number, &[("verdict", verdict.name())]);
            ("complaint_answered", Some(station.to_string()), details)
        }
        AuditEvent::TextReleased { contest, station, number } => {
            ("text_released", Some(station.to_string()), complaint(contest, *number, &[]))
        }
        AuditEvent::TextWithdrawn { contest, station, number, sha256, reason } => {
            let details = complaint(contest, *number, &[("sha256", &hex(sha256)), ("reason", reason)]);
            ("text_withdrawn", Some(station.to_string()), details)
        }
        AuditEvent::AttachmentWithdrawn { contest, station, attachment, reason } => {
            let details = vec![
                ("contest", contest.to_string()),
                ("sha256", hex(&attachment.0)),
                ("reason", reason.clone()),
            ];
            ("attachment_withdrawn", Some(station.to_string()), details)
        }
        AuditEvent::Observed(observation) => observed(observation, None),
        AuditEvent::RequestObserved(ObservedRequest { observation, request }) => {
            observed(observation, Some(request))
        }
    })
}

fn observed(observation: &Observation, request: Option<&String>) -> EventDescription {
    let mut details =
        vec![("address", address_text(observation.address)), ("count", observation.count.to_string())];
    details.extend(request.map(|request| ("request", request.clone())));
    (observation.sighting.name(), Some(observation.username.clone()), details)
}
