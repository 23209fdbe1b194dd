//! Wire types for the actions on a submitted form: holds, releases, certifications, approvals and second readings.

use serde::{Deserialize, Serialize};
use tally::command::{ATTACHMENTS_MAX, REASON_BYTES_MAX};
use tally::contest::Contest;
use tally::ids::AttachmentId;
use tally::outcome::Outcome;
use tally::region::Level;
use utoipa::ToSchema;

use super::description::body;
use super::flags::{Subject, pointer};
use super::form::{self, Form};
use super::outcome::{refused, unexpected};
use super::receipt::Receipt;
use super::sets;
use crate::error::Problem;

body! {
    /// Body of a hold, a release, a certification or an approval.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct StepBody {
        /// The reason for this step. It must not be blank.
        pub reason: String => not_blank(REASON_BYTES_MAX, texts::reason_wrong()),
        /// Level of a certification: `district`, `regency`, `province` or `nation`. Defaults to the level of the
        /// account's scope. Steps other than certification ignore this field.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<sets::CertificationLevel>)]
        pub level: Option<String> =>
            optional().one_of(sets::CERTIFICATION_LEVELS, Level::name, texts::certification_level_unknown()),
    }

    fn build(body) -> Option<StepRequest> {
        Some(StepRequest { reason: reason?, level })
    }
}

body! {
    /// Body of a second reading.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ReviewBody {
        /// The values that the reviewer read.
        pub form: Form => with(|field| form::read(field, contest)),
    }

    fn build(body, contest: Option<&Contest>) -> Option<tally::form::Form> {
        form
    }
}

body! {
    /// Request body for adding photos to a stored form.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct PhotosBody {
        /// The SHA-256 hashes of all the form's photos, hexadecimal, in page order.
        pub attachments: Vec<String> => optional().attachments(),
    }

    fn build(body) -> Option<Vec<AttachmentId>> {
        if !(1..=ATTACHMENTS_MAX).contains(&attachments.len()) {
            body.get("attachments").refuse(texts::photo_count_wrong(ATTACHMENTS_MAX));
        }
        Some(attachments)
    }
}

body! {
    /// Body of a request that withdraws personal data.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct WithdrawalBody {
        /// The reason. Only the audit log shows it.
        pub reason: String => not_blank(REASON_BYTES_MAX, texts::reason_wrong()),
    }

    fn build(body) -> Option<String> {
        reason
    }
}

/// Response to a second reading.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Reviewed {
    /// The receipt.
    pub receipt: Receipt,
    /// `reviewed`, `disputed`, or `held` while the form is on hold.
    #[schema(value_type = sets::ReviewState)]
    pub state: String,
    /// JSON pointers to the form fields in which the two readings differ.
    pub differences: Vec<String>,
}

/// The parsed request body of a hold, release, certification or approval.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StepRequest {
    pub reason: String,
    /// The region level of a certification, if the request names one.
    pub level: Option<Level>,
}

/// Converts the outcome of a review (a second reading of a form) into the API response.
pub fn reviewed(outcome: &Outcome, subject: Subject<'_>) -> Result<Reviewed, Problem> {
    match outcome {
        Outcome::Tallied { receipt, state, differences, .. } => Ok(Reviewed {
            receipt: receipt.into(),
            state: state.name().to_owned(),
            differences: differences.iter().map(|field| pointer(*field, subject.contest)).collect(),
        }),
        Outcome::Refused(refusal) => Err(refused(refusal, subject)),
        Outcome::Defined { .. }
        | Outcome::SessionOpened { .. }
        | Outcome::Done
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_)
        | Outcome::Complained(_) => Err(unexpected(outcome)),
    }
}
