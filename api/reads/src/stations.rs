//! A station, its forms and their history.

use api_contract::dto::amendments::Closure;
use api_contract::dto::flags::{Flag, Subject, pointer};
use api_contract::dto::form::Form;
use api_contract::dto::results::Totals;
use api_contract::dto::stations::{Attachment, HistoryAttachment, HistoryEntry, StationPage, TallyPage};
use api_contract::dto::text::{station_name, time};
use tally::contest::Contest;
use tally::ids::{AttachmentId, hex};
use tally::region::StationCode;
use tally::station::{CountKind, Event, ImportMark, Station};

use super::regions::path_to;
use crate::closed::ContestView;
use crate::notices::Notices;
use crate::ports::{ReadError, StateView};
use crate::standing::Contestant;

pub use tally::station::{count_kind_of as count_kind, photos_of as photos};

/// Reads the page of a station; `None` when there is no such station.
pub fn read(view: &dyn StateView, code: StationCode) -> Result<Option<StationPage>, ReadError> {
    let Some(station) = view.station(code)? else { return Ok(None) };
    let held = view.catalog().contests_at(code).into_iter();
    Ok(Some(StationPage {
        code: code.to_string(),
        number: code.station_number(),
        name: station_name(&station),
        kind: station.kind.name().to_owned(),
        path: path_to(view, code.village())?,
        registered: station.registered,
        location: None,
        contests: held.map(|contest| contest.id.to_string()).collect(),
        closure: station.withdrawal.map(Closure::of_station),
    }))
}

/// Reads the form of a station with its history.
pub fn read_tally(
    view: &dyn StateView,
    contest: &Contest,
    station: &Station,
) -> Result<TallyPage, ReadError> {
    let view = &*ContestView::of(view, contest);
    let tally = view.tally(&contest.id, station.code)?;
    let events = view.events(&contest.id, station.code)?;
    let flags = tally.as_ref().map_or_else(Vec::new, |tally| {
        Flag::all(&tally.flags, Subject { form: &tally.form, contest, station })
    });
    let without_form = if station.withdrawal.is_some() { "withdrawn" } else { "absent" };
    let ledger = view.ledger()?;
    let mut notices = Notices::read(view, contest, station.code.village())?;
    notices.add_station(station);
    let totals = tally.as_ref().map(|tally| Totals::of_form(&tally.form, contest));
    let mut contestants = Vec::new();
    if let Some(totals) = &totals {
        let all = Contestant::all(contest, &view.profiles(&contest.id)?);
        contestants.extend(all.iter().map(|one| one.to_wire(one.score(totals))));
    }
    Ok(TallyPage {
        station: station.code.to_string(),
        contest: contest.id.to_string(),
        state: tally.as_ref().map_or(without_form, |tally| tally.state.name()).to_owned(),
        revision: tally.as_ref().map_or(0, |tally| tally.revision),
        form: tally.as_ref().map(|tally| Form::of(&tally.form, contest)),
        contestants,
        flags,
        history: history(view, &events, contest)?,
        attachments: attachments(linked(view, photos(&events))?),
        certified_level: tally
            .as_ref()
            .and_then(|tally| tally.certified)
            .map(|level| level.name().to_owned()),
        approval_pending: tally.as_ref().is_some_and(|tally| tally.approval_pending),
        rehearsal: ledger.master_data.rehearsal.is_some(),
        demo: api_contract::demo::notice(&ledger),
        count_kind: count_kind(&events).map(|kind| kind.name().to_owned()),
        counted_votes: totals.and_then(|totals| totals.counted_votes),
        notices: if notices.has_amendment() { notices.to_wire() } else { Vec::new() },
    })
}

/// Adds the accounts to the history that [`read_tally`] has read from the same view.
pub fn name_accounts(
    view: &dyn StateView,
    contest: &Contest,
    station: StationCode,
    page: &mut TallyPage,
) -> Result<(), ReadError> {
    let events = ContestView::of(view, contest).events(&contest.id, station)?;
    for (entry, event) in page.history.iter_mut().zip(events) {
        entry.account = view.account(event.account)?.map(|account| account.username);
    }
    Ok(())
}

/// The history of a form. If an event carries no form, its entry shows the form that was current at the time.
fn history(
    view: &dyn StateView,
    events: &[Event],
    contest: &Contest,
) -> Result<Vec<HistoryEntry>, ReadError> {
    let mut form = None;
    let mut entries = Vec::with_capacity(events.len());
    for event in events {
        if let Some(new) = &event.form {
            form = Some(Form::of(new, contest));
        }
        entries.push(HistoryEntry {
            revision: event.revision,
            at: time(event.at),
            kind: event.kind.name().to_owned(),
            role: event.role.name().to_owned(),
            account: None,
            reason: event.reason.clone(),
            form: form.clone(),
            digest: hex(&event.digest.0),
            index: event.index,
            attachments: linked(view, &event.attachments)?,
            count_kind: (event.count_kind != CountKind::Regular).then(|| event.count_kind.name().to_owned()),
            reading: event.reading.as_ref().map(|reading| Form::of(reading, contest)),
            differences: event.differences.iter().map(|field| pointer(*field, contest)).collect(),
            level: event.level.map(|level| level.name().to_owned()),
            import: event.import.as_ref().map(|mark| mark.import().to_string()),
            undone: false,
        });
        if let Some(ImportMark::Undo { kept, .. }) = event.import {
            let since = entries.iter_mut().skip(usize::try_from(kept).unwrap_or(usize::MAX));
            since.for_each(|entry| entry.undone = entry.import.is_some());
        }
    }
    Ok(entries)
}

/// The hash of each photo, with its path unless it is withdrawn. Every outlet links to photos through this function.
pub fn linked(view: &dyn StateView, photos: &[AttachmentId]) -> Result<Vec<HistoryAttachment>, ReadError> {
    let link = |id: &AttachmentId| {
        let sha256 = hex(&id.0);
        let url = (!view.is_withdrawn(*id)?).then(|| format!("/api/v1/attachments/{sha256}"));
        Ok(HistoryAttachment { sha256, url })
    };
    photos.iter().map(link).collect()
}

fn attachments(photos: Vec<HistoryAttachment>) -> Vec<Attachment> {
    let served = photos.into_iter().filter_map(|HistoryAttachment { sha256, url }| {
        Some(Attachment { sha256, media_type: None, size: None, page: None, url: url? })
    });
    served.collect()
}
