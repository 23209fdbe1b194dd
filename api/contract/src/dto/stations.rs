//! Wire types for stations and their forms.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::amendments::Closure;
use super::flags::Flag;
use super::form::{Form, Votes};
use super::regions::PathStep;
use super::sets;

/// Response of `/stations/{station}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct StationPage {
    /// Code.
    pub code: String,
    /// Number within the village.
    pub number: u16,
    /// Name.
    pub name: String,
    /// `home`, `special`, `tpsln`, `ksk` or `pos`.
    #[schema(value_type = sets::StationKind)]
    pub kind: String,
    /// The regions it lies in, from the nation down to its village.
    pub path: Vec<PathStep>,
    /// Voters in the register, if known.
    #[schema(required)]
    pub registered: Option<u32>,
    /// Its location, if known.
    #[schema(required)]
    pub location: Option<Location>,
    /// Contests held here.
    pub contests: Vec<String>,
    /// Set if the station is withdrawn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closure: Option<Closure>,
}

/// A station's location.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Location {
    /// Street address.
    pub address: String,
}

/// Response of `/stations/{station}/{contest}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct TallyPage {
    /// The station's code.
    pub station: String,
    /// The contest.
    pub contest: String,
    /// State of the form; `absent` if there is none. For a `withdrawn` station, the form appears only in `history`.
    #[schema(value_type = sets::TallyPageState)]
    pub state: String,
    /// Revision of the form, 0 if none.
    pub revision: u32,
    /// The form.
    #[schema(required)]
    pub form: Option<Form>,
    /// The form's votes and shares by party or candidate, in ballot order. Absent without a form.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub contestants: Vec<super::results::ResultContestant>,
    /// The validation rules that the form breaks.
    pub flags: Vec<Flag>,
    /// Its events, oldest first.
    pub history: Vec<HistoryEntry>,
    /// The latest photos, from this revision or an earlier one. Withdrawn photos are only in `history`.
    pub attachments: Vec<Attachment>,
    /// The highest level at which the form is certified: `district`, `regency`, `province` or `nation`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::CertificationLevel>)]
    pub certified_level: Option<String>,
    /// Whether a large correction waits for a second person's approval (R27). An absent field means false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub approval_pending: bool,
    /// Whether a rehearsal is running. An absent field means false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rehearsal: bool,
    /// A notice that the numbers are synthetic. Present only in a demo.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub demo: Option<String>,
    /// The kind of the last irregular count at this station, such as `revote`. Correcting the form does not reset this
    /// field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::IrregularCountKind>)]
    pub count_kind: Option<String>,
    /// The form's votes without those for disqualified options. Present only if an option is disqualified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<BTreeMap<String, u64>>)]
    pub counted_votes: Option<Votes>,
    /// All notices that go with this form. Present only if its contest, its region or its station was amended in a way
    /// that readers must know.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<super::results::ResultNotice>,
}

/// One event of a form's history.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct HistoryEntry {
    /// The form's revision after this event.
    pub revision: u32,
    /// When the event was recorded, according to the leader's clock.
    pub at: String,
    /// `report`, `correction`, `review`, `hold`, `release`, `certification`, `approval` or `photos` (photos added to a
    /// stored form). Changes to master data cause the events `withdrawal`, `restoration`, `move` and `reevaluation`.
    #[schema(value_type = sets::EventKind)]
    pub kind: String,
    /// The actor's role.
    #[schema(value_type = sets::Role)]
    pub role: String,
    /// The actor's account. Only auditors and super admins of the station's region get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// The reason given for this event; null if there is none.
    #[schema(required)]
    pub reason: Option<String>,
    /// The form at that revision.
    #[schema(required)]
    pub form: Option<Form>,
    /// The SHA-256 digest of the form, in hexadecimal.
    pub digest: String,
    /// Log index of the event.
    pub index: u64,
    /// The photos that this event names. They replace the earlier ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attachments: Vec<HistoryAttachment>,
    /// Kind of an irregular count, such as `recount` or `revote`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::EventCountKind>)]
    pub count_kind: Option<String>,
    /// The values of a second reading.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reading: Option<Form>,
    /// JSON pointers of the boxes in which two readings differ.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<String>,
    /// For a certification, the region level at which the form was certified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::CertificationLevel>)]
    pub level: Option<String>,
    /// The identifier of the import that wrote this event, or that this event undoes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub import: Option<String>,
    /// True for the events of an import that was undone, and for the `correction` or `withdrawal` that undid them.
    /// Together they leave the form as it was. An absent field means false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub undone: bool,
}

/// A photo in a form's history.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct HistoryAttachment {
    /// SHA-256, hexadecimal.
    pub sha256: String,
    /// Download URL; null if the photo is withdrawn.
    #[schema(required)]
    pub url: Option<String>,
}

/// A photo of a form.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Attachment {
    /// SHA-256, hexadecimal.
    pub sha256: String,
    /// Media type, if known.
    #[schema(required, value_type = Option<sets::MediaType>)]
    pub media_type: Option<String>,
    /// Size in bytes, if known.
    #[schema(required)]
    pub size: Option<u64>,
    /// Page of the form, if known.
    #[schema(required)]
    pub page: Option<u32>,
    /// Download URL.
    pub url: String,
}
