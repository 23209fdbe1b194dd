//! Wire types for public complaints about a form, and for their answers.
//!
//! Invariant: no field identifies the author of a complaint. A request with such a field is refused as an unknown key.

use serde::{Deserialize, Serialize};
use tally::complaint::{
    COMPLAINT_ANSWER_BYTES_MAX, COMPLAINT_BYTES_MAX, Complaint, ComplaintAnswer, ComplaintKind,
    ComplaintReceipt, ComplaintVerdict, NewComplaint, text_allowed,
};
use tally::contest::Contest;
use tally::form::Field;
use tally::outcome::Outcome;
use tally::station::StationKind;
use utoipa::ToSchema;

use super::description::body;
use super::flags::pointer;
use super::outcome::unexpected;
use super::sets;
use super::text::time;
use crate::error::Problem;

/// Largest number allowed in a box on a form, across all kinds of station.
const COUNT_MAX: u32 = StationKind::Pos.count_max();

body! {
    /// Body of a complaint.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ComplaintBody {
        /// The contest.
        pub contest: String => text(),
        /// Revision the reporter saw.
        pub revision: u32 => count(u32::MAX),
        /// `wrong_number`, `unreadable_photo`, `wrong_station` or `other`.
        #[schema(value_type = sets::ComplaintKind)]
        pub kind: String =>
            parsed(ComplaintKind::parse, texts::complaint_kind_unknown()),
        /// JSON pointer of the box with the wrong number, if any.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub field: Option<String> => optional().text(),
        /// The number that the complainant reads on the paper form or its photo. Requires `field`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub read: Option<u32> => optional().count(COUNT_MAX),
        /// What is wrong, in one line of at most 500 bytes. Required if `kind` is `other`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub text: Option<String> => optional().text().unwrap_or_default(),
    }

    fn build(body) -> Option<ComplaintRequest> {
        if revision == Some(0) {
            body.get("revision").refuse(texts::complaint_revision_wrong());
        }
        if read.is_some() && field.is_none() {
            body.get("field").refuse(texts::complaint_box_missing());
        }
        if !text_allowed(&text, COMPLAINT_BYTES_MAX) {
            body.get("text").refuse(texts::complaint_text_wrong());
        } else if kind == Some(ComplaintKind::Other) && text.trim().is_empty() {
            body.get("text").refuse(texts::complaint_text_missing());
        }
        let complaint = NewComplaint { kind: kind?, field: None, read, text };
        Some(ComplaintRequest { contest: contest?, revision: revision?, field, complaint })
    }
}

body! {
    /// Body of a request that answers a complaint.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ComplaintAnswerBody {
        /// `accepted`, `declined` or `duplicate`.
        #[schema(value_type = sets::ComplaintVerdict)]
        pub verdict: String => parsed(ComplaintVerdict::parse, texts::verdict_unknown()),
        /// Public reason, one line of at most 1,000 bytes.
        pub text: String => text_if(
            answer_allowed,
            texts::verdict_text_wrong()
        ),
    }

    fn build(body) -> Option<(ComplaintVerdict, String)> {
        verdict.zip(text)
    }
}

/// Receipt for a complaint or an answer.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ComplaintTaken {
    /// The contest.
    pub contest: String,
    /// The station.
    pub station: String,
    /// Position among this form's complaints, from 1.
    pub number: u32,
    /// `open`, `accepted`, `declined` or `duplicate`.
    #[schema(value_type = sets::ComplaintState)]
    pub state: String,
    /// Log index of this write.
    pub index: u64,
    /// The Raft term of this write.
    pub term: u64,
    /// When the write was made, according to the leader's timestamp in the log.
    pub at: String,
    /// The node that proposed this write to Raft.
    pub node: u64,
}

/// Response of `/stations/{station}/complaints`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct StationComplaints {
    /// The station.
    pub station: String,
    /// Sorted by contest and number.
    pub complaints: Vec<ComplaintEntry>,
}

/// Response of `/complaints`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct WaitingComplaints {
    /// The queried region.
    pub region: String,
    /// Sorted by station, contest and number. More pages may follow even if this one is short or empty. A form's
    /// complaints are never split across pages, so a page may slightly exceed `limit`.
    pub complaints: Vec<WaitingComplaint>,
    /// Next-page cursor; null at the end.
    #[schema(required)]
    pub next: Option<String>,
}

/// An unanswered complaint and its station.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct WaitingComplaint {
    /// Code of the station.
    pub station: String,
    /// Name of the station.
    pub name: String,
    /// The complaint.
    pub complaint: ComplaintEntry,
}

/// A complaint about a form.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ComplaintEntry {
    /// The contest.
    pub contest: String,
    /// Position among this form's complaints, from 1.
    pub number: u32,
    /// Revision of the form that the complaint is about.
    pub revision: u32,
    /// `wrong_number`, `unreadable_photo`, `wrong_station` or `other`.
    #[schema(value_type = sets::ComplaintKind)]
    pub kind: String,
    /// JSON pointer of the disputed box.
    #[schema(required)]
    pub field: Option<String>,
    /// The number that the reporter read in that box.
    #[schema(required)]
    pub read: Option<u32>,
    /// In the reporter's words; may be empty. Until it is released, only auditors and the officials who may answer the
    /// complaint get it.
    pub text: String,
    /// `unreleased`, `released` or `withdrawn`. Absent if the reporter wrote no text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::TextState>)]
    pub text_state: Option<String>,
    /// When the complaint was filed: the timestamp of its Raft log entry.
    pub at: String,
    /// Log index.
    pub index: u64,
    /// The answer; null while open.
    #[schema(required)]
    pub answer: Option<ComplaintAnswered>,
}

/// The answer that was given to a complaint.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ComplaintAnswered {
    /// `accepted`, `declined` or `duplicate`.
    #[schema(value_type = sets::ComplaintVerdict)]
    pub verdict: String,
    /// The reason for the verdict.
    pub text: String,
    /// Role of the deciding account.
    #[schema(value_type = sets::AnsweringRole)]
    pub role: String,
    /// When the answer was given: the timestamp of its Raft log entry.
    pub at: String,
    /// Log index of the answer.
    pub index: u64,
}

/// A parsed complaint body whose contest is not resolved yet.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ComplaintRequest {
    /// The contest's identifier, as the client sent it.
    pub contest: String,
    /// Revision the reporter saw.
    pub revision: u32,
    /// JSON pointer to the form field that the complaint is about, if the reporter named one.
    field: Option<String>,
    /// The rest of the complaint.
    complaint: NewComplaint,
}

impl ComplaintRequest {
    /// Resolves the complaint against its contest. Returns a field error if the complaint refers to a box that the
    /// contest's form does not have.
    pub fn about(&self, contest: &Contest) -> Result<NewComplaint, Problem> {
        let Some(named) = &self.field else { return Ok(self.complaint.clone()) };
        let field = field_at(named, contest);
        let field = field.ok_or_else(|| Problem::invalid_field("/field", texts::complaint_box_unknown()))?;
        Ok(NewComplaint { field: Some(field), ..self.complaint.clone() })
    }
}

/// The box of the form that a JSON pointer refers to.
fn field_at(named: &str, contest: &Contest) -> Option<Field> {
    let fixed = (0_u16..).zip(Field::FIXED).map(|(number, _)| Field(number));
    let votes = (0..contest.options.len()).filter_map(Field::votes);
    fixed.chain(votes).find(|field| pointer(*field, contest) == named)
}

fn answer_allowed(text: &str) -> bool {
    !text.trim().is_empty() && text_allowed(text, COMPLAINT_ANSWER_BYTES_MAX)
}

impl From<&ComplaintReceipt> for ComplaintTaken {
    fn from(receipt: &ComplaintReceipt) -> Self {
        Self {
            contest: receipt.contest.to_string(),
            station: receipt.station.to_string(),
            number: receipt.number,
            state: receipt.verdict.map_or(sets::COMPLAINT_OPEN, ComplaintVerdict::name).to_owned(),
            index: receipt.index,
            term: receipt.term,
            at: time(receipt.at),
            node: receipt.node.0,
        }
    }
}

impl ComplaintEntry {
    /// The entry has an unreleased text only if `is_for_official`.
    pub fn of(number: u32, complaint: &Complaint, contest: &Contest, is_for_official: bool) -> Self {
        Self {
            contest: contest.id.to_string(),
            number,
            revision: complaint.revision,
            kind: complaint.kind.name().to_owned(),
            field: complaint.field.map(|field| pointer(field, contest)),
            read: complaint.read,
            text: if is_for_official { complaint.text.clone() } else { complaint.public_text().to_owned() },
            text_state: complaint.state_of_text().map(|state| state.name().to_owned()),
            at: time(complaint.at),
            index: complaint.index,
            answer: complaint.answer.as_ref().map(ComplaintAnswered::from),
        }
    }
}

impl From<&ComplaintAnswer> for ComplaintAnswered {
    fn from(answer: &ComplaintAnswer) -> Self {
        Self {
            verdict: answer.verdict.name().to_owned(),
            text: answer.text.clone(),
            role: answer.role.name().to_owned(),
            at: time(answer.at),
            index: answer.index,
        }
    }
}

/// Converts the outcome of filing or answering a complaint into a response.
pub fn taken(outcome: &Outcome) -> Result<ComplaintTaken, Problem> {
    match outcome {
        Outcome::Complained(receipt) => Ok(receipt.into()),
        Outcome::Refused(refusal) => Err(Problem::of_refusal(refusal)),
        Outcome::Tallied { .. }
        | Outcome::Defined { .. }
        | Outcome::SessionOpened { .. }
        | Outcome::Done
        | Outcome::NodeAllocated(_)
        | Outcome::LevelRaised(_) => Err(unexpected(outcome)),
    }
}
