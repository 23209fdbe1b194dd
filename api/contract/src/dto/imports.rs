//! Wire types for the forms that an import has written, and for confirming and undoing them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tally::command::REASON_BYTES_MAX;
use tally::ids::{ContestId, FormDigest, parse_hex};
use tally::region::StationCode;
use utoipa::ToSchema;

use super::description::{BodyField, body};
use super::sets;
use crate::limits::BATCH_ITEMS_MAX;

/// The request header that names the import to which a batch or a release belongs.
pub const IMPORT_HEADER: &str = "rakit-import";

body! {
    /// Body of `POST /imports/{import}/undo`.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct UndoBody {
        /// The reason. The public can read it in each form's history.
        pub reason: String => not_blank(REASON_BYTES_MAX, texts::reason_wrong()),
    }

    fn build(body) -> Option<String> {
        reason
    }
}

body! {
    /// Body of `POST /imports/{import}/confirmations`.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct DigestsBody {
        /// The contest.
        pub contest: String => parsed(ContestId::parse, texts::contest_id_wrong()),
        /// The digest of each station's form; at most 500.
        pub digests: BTreeMap<String, String> => with(digests),
    }

    fn build(body) -> Option<(ContestId, Vec<(StationCode, FormDigest)>)> {
        contest.zip(digests)
    }
}

fn digests(field: &BodyField<'_>) -> Option<Vec<(StationCode, FormDigest)>> {
    let stations = Some(field.map()?).filter(|stations| (1..=BATCH_ITEMS_MAX).contains(&stations.len()));
    let stations = field.or_refuse(stations, texts::batch_size_wrong(BATCH_ITEMS_MAX))?;
    // Build the messages only for wrong fields.
    let parse = |code: &String| {
        let member = field.get(code);
        let station = StationCode::parse(code).or_else(|| member.or_refuse(None, texts::not_a_station()))?;
        let digest =
            parse_hex(member.str()?).or_else(|| member.or_refuse(None, texts::not_hexadecimal(64)))?;
        Some((station, FormDigest(digest)))
    };
    Some(stations.keys().filter_map(parse).collect())
}

/// The forms that an import need not send.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ConfirmedForms {
    /// The stations whose counted form has that digest.
    pub stations: Vec<String>,
}

/// One page of the forms that an import has written, in the order of writing.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ImportedForms {
    /// The forms. Those of one log index are on one page, so a page may exceed `limit`.
    pub forms: Vec<ImportedForm>,
    /// Cursor of the next page; null on the last one.
    #[schema(required)]
    pub next: Option<String>,
}

/// A form that an import has written.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ImportedForm {
    /// The contest.
    pub contest: String,
    /// The station's current code.
    pub station: String,
    /// Whether the station had no form before the import.
    pub created: bool,
    /// Whether the import is undone at this form, or why it cannot be.
    pub status: UndoStatus,
    /// Kind of the event that decides the status: the import's own, its undo, or the last change since.
    #[schema(value_type = sets::EventKind)]
    pub event: String,
    /// The role that caused this event.
    #[schema(value_type = sets::Role)]
    pub role: String,
    /// Log index of this event.
    pub index: u64,
    /// The later imports that brought the same numbers; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub confirmed_by: Vec<String>,
}

/// Whether an import is undone at one form, or why it cannot be.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UndoStatus {
    /// The import can be undone.
    Pending,
    /// The import is undone.
    Undone,
    /// An account or another import has acted on the form since.
    Changed,
    /// A later import has brought the same numbers, and is not undone.
    Confirmed,
    /// The station is withdrawn.
    Withdrawn,
    /// The contest is closed.
    Closed,
    /// The station is outside the caller's scope.
    Forbidden,
}
