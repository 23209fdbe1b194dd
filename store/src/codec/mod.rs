//! Encoding: frames `{format byte, CRC-32C, body}`, and the stored type of every value.
//!
//! Invariant: a format byte permanently identifies one layout. Stored types (`v1`) are separate from the types that the
//! rules use. Fields are never added in place: a new layout gets a new format byte. No decoder panics or allocates more
//! than [`DECODED_BYTES_MAX`], whatever the input, and trailing bytes are refused. Only the `frame` module uses the
//! encoding library.

mod entry;
mod epoch;
mod extended;
mod frame;
#[cfg(test)]
mod golden;
pub(crate) mod group;
mod meta;
mod v1;

use bytes::Bytes;
use tally::account::Account;
use tally::command::Proposal;
use tally::complaint::Complaint;
use tally::organiser::{Organiser, Profile};
use tally::outcome::Answer;
use tally::region::Region;
use tally::removed::RemovedForm;
use tally::row::{Row, RowKey};
use tally::station::Station;
use tally::storage::StorageChoice;

pub(crate) use entry::decode_entry;
pub use entry::encode_entry;
#[cfg(any(test, fuzzing))]
pub(crate) use frame::framed;
pub use frame::{CodecError, DECODED_BYTES_MAX};
pub(crate) use meta::{
    AppliedRecord, LogPositions, Mark, decode_applied, decode_attachment_record, decode_attachment_totals,
    decode_backup, decode_identity, decode_log_batch, decode_log_id, decode_manifest, decode_mark,
    decode_sums, decode_vote, encode_applied, encode_attachment_record, encode_attachment_totals,
    encode_backup, encode_identity, encode_log_batch, encode_manifest, encode_mark, encode_sums,
};
#[cfg(any(test, fuzzing))]
pub(crate) use meta::{encode_log_id, encode_vote};

use extended::{
    row_format, seal_contest, seal_event, seal_extended, seal_ledger, unseal_contest, unseal_event,
    unseal_extended, unseal_ledger,
};
use frame::{Decode, Format, Stored, seal, unseal};

pub fn encode_proposal(proposal: &Proposal) -> Bytes {
    seal(Format::ProposalV1, &v1::ProposalV1::of(proposal)).into()
}

pub fn decode_proposal(bytes: &[u8]) -> Result<Proposal, CodecError> {
    unseal::<v1::ProposalV1>(Format::ProposalV1, bytes)?.restore()
}

pub fn encode_answers(answers: &[Answer]) -> Bytes {
    let stored = v1::AnswersV1 { answers: answers.iter().map(Stored::of).collect() };
    seal(Format::AnswersV1, &stored).into()
}

pub fn decode_answers(bytes: &[u8]) -> Result<Vec<Answer>, CodecError> {
    unseal::<v1::AnswersV1>(Format::AnswersV1, bytes)?.answers.into_iter().map(Stored::restore).collect()
}

pub fn encode_row(row: &Row) -> Vec<u8> {
    match row {
        Row::Ledger(row) => seal_ledger(row),
        Row::Region(row) => {
            seal_extended::<_, _, Option<v1::RegionCodeV1>>(v1::RegionV1::of(row), &row.successor)
        }
        Row::Station(row) => {
            seal_extended::<_, _, Option<v1::WithdrawalV1>>(v1::StationV1::of(row), &row.withdrawal)
        }
        Row::Contest(row) => seal_contest(row),
        Row::Account(row) => {
            seal_extended::<_, _, Option<v1::SmsKeyV1>>(v1::AccountV1::of(row), &row.sms_key)
        }
        Row::Username(row) | Row::Import(row) => seal(Format::RowV1, &row.0),
        Row::Session(row) => seal(Format::RowV1, &v1::SessionV1::of(row)),
        Row::Tally(row) | Row::SetAside(row) => seal(Format::RowV1, &v1::TallyV1::of(row)),
        Row::Event(row) => seal_event(row),
        Row::Aggregate(row) => seal(Format::RowV1, &v1::AggregateV1::of(row)),
        Row::Change(row) | Row::Attachment(row) | Row::Confirmation(row) | Row::Withdrawn(row) => {
            seal(Format::RowV1, &v1::ChangeV1::of(row))
        }
        Row::Request(row) => seal(Format::RowV1, &v1::RequestRecordV1::of(row)),
        Row::RequestQueue(row) => seal(Format::RowV1, &v1::QueuedRequestV1::of(row)),
        Row::Neighbourhood(row) => seal(Format::RowV1, &v1::NeighbourhoodV1::of(row)),
        Row::Audit(row) => seal(Format::RowV1, &v1::AuditRecordV1::of(row)),
        Row::Epoch(row) => epoch::seal_epoch(row),
        Row::Resent(row) => seal(Format::RowV1, &v1::ResentCountsV1::of(row)),
        Row::Complaint(row) => seal_extended::<_, _, u8>(v1::ComplaintV1::of(row), &row.text_state),
        Row::Complaints(row) => seal(Format::RowV1, &v1::ComplaintsV1::of(row)),
        Row::EarlierResult(row) => seal(Format::RowV1, &v1::EarlierResultV1::of(row)),
        Row::SeatPlan(row) => seal(Format::RowV1, &v1::SeatPlanV1::of(row)),
        Row::Amendment(row) => seal(Format::RowV1, &v1::AmendmentRecordV1::of(row)),
        Row::Log(row) => seal(Format::RowV1, &v1::LogStateV1::of(row)),
        Row::LogNode(row) => seal(Format::RowV1, &v1::LogNodeV1::of(row)),
        Row::Signatures(row) => seal(Format::RowV1, &v1::SignaturesV1::of(&**row)),
        Row::Storage(row) => {
            seal_extended::<_, _, Option<[u8; 16]>>(v1::StorageChoiceV1::of(row), &row.identity)
        }
        Row::Sites(row) => seal(Format::RowV1, &v1::SitesV1::of(row)),
        Row::Followers(row) => seal(Format::RowV1, &v1::FollowersV1::of(row)),
        Row::Contact(row) => seal(Format::RowV1, &v1::ContactV1::of(row)),
        Row::Organiser(row) => seal(Format::RowV1, &v1::OrganiserV1::of(&**row)),
        Row::Profiles(row) => seal(Format::RowV1, &row.iter().map(v1::ProfileV1::of).collect::<Vec<_>>()),
        Row::PastRegion(row) => seal(Format::RowV1, &Option::<v1::PastRegionV1>::of(row)),
        Row::PastStation(row) => seal(Format::RowV1, &Option::<v1::PastStationV1>::of(row)),
        Row::Confirmers(row) => seal(Format::RowV1, &Vec::<[u8; 8]>::of(row)),
        Row::Removed(row) => seal(Format::RowV1, &v1::RemovedFormV1::of(&**row)),
        Row::Node(row) => seal(Format::RowV1, &v1::NodeReleaseV1::of(row)),
    }
}

/// Checks the frame of a row without decoding its body.
pub(crate) fn check_row(bytes: &[u8]) -> Result<(), CodecError> {
    frame::check(row_format(bytes), bytes).map(|_| ())
}

pub fn decode_row(key: &RowKey, bytes: &[u8]) -> Result<Row, CodecError> {
    Ok(match key {
        RowKey::Ledger => Row::Ledger(unseal_ledger(bytes)?),
        RowKey::Region(_) => {
            Row::Region(unseal_extended::<Region, v1::RegionV1, _, Option<v1::RegionCodeV1>>(bytes, |row| {
                &mut row.successor
            })?)
        }
        RowKey::Station(_) => {
            Row::Station(unseal_extended::<Station, v1::StationV1, _, Option<v1::WithdrawalV1>>(
                bytes,
                |row| &mut row.withdrawal,
            )?)
        }
        RowKey::Contest(_) => Row::Contest(unseal_contest(bytes)?.into()),
        RowKey::Account(_) => {
            Row::Account(unseal_extended::<Account, v1::AccountV1, _, Option<v1::SmsKeyV1>>(bytes, |row| {
                &mut row.sms_key
            })?)
        }
        RowKey::Username(_) => Row::Username(row_v1::<u64, _>(bytes)?),
        RowKey::Session(_) => Row::Session(row_v1::<v1::SessionV1, _>(bytes)?),
        RowKey::Tally(..) => Row::Tally(row_v1::<v1::TallyV1, _>(bytes)?),
        RowKey::Event(..) => Row::Event(unseal_event(bytes)?),
        RowKey::Aggregate(..) => Row::Aggregate(row_v1::<v1::AggregateV1, _>(bytes)?),
        RowKey::Change(..) => Row::Change(row_v1::<v1::ChangeV1, _>(bytes)?),
        RowKey::Request(..) => Row::Request(row_v1::<v1::RequestRecordV1, _>(bytes)?),
        RowKey::RequestQueue(_) => Row::RequestQueue(row_v1::<v1::QueuedRequestV1, _>(bytes)?),
        RowKey::Attachment(_) => Row::Attachment(row_v1::<v1::ChangeV1, _>(bytes)?),
        RowKey::Neighbourhood(..) => Row::Neighbourhood(row_v1::<v1::NeighbourhoodV1, _>(bytes)?),
        RowKey::Audit(..) => Row::Audit(row_v1::<v1::AuditRecordV1, _>(bytes)?),
        RowKey::Epoch(_) => Row::Epoch(epoch::unseal_epoch(bytes)?),
        RowKey::Resent(_) => Row::Resent(row_v1::<v1::ResentCountsV1, _>(bytes)?),
        RowKey::EarlierResult(..) => Row::EarlierResult(row_v1::<v1::EarlierResultV1, _>(bytes)?),
        RowKey::SeatPlan(_) => Row::SeatPlan(row_v1::<v1::SeatPlanV1, _>(bytes)?),
        RowKey::Amendment(..) => Row::Amendment(row_v1::<v1::AmendmentRecordV1, _>(bytes)?),
        RowKey::SetAside(..) => Row::SetAside(row_v1::<v1::TallyV1, _>(bytes)?),
        RowKey::Log => Row::Log(row_v1::<v1::LogStateV1, _>(bytes)?),
        RowKey::LogNode(..) => Row::LogNode(row_v1::<v1::LogNodeV1, _>(bytes)?),
        RowKey::Signatures => {
            Row::Signatures(unseal::<v1::SignaturesV1>(Format::RowV1, bytes)?.restore()?.into())
        }
        RowKey::Storage => {
            Row::Storage(unseal_extended::<StorageChoice, v1::StorageChoiceV1, _, Option<[u8; 16]>>(
                bytes,
                |row| &mut row.identity,
            )?)
        }
        RowKey::Import(..) => Row::Import(row_v1::<u64, _>(bytes)?),
        RowKey::Sites => Row::Sites(row_v1::<v1::SitesV1, _>(bytes)?),
        RowKey::Followers => Row::Followers(row_v1::<v1::FollowersV1, _>(bytes)?),
        RowKey::Contact(..) => Row::Contact(row_v1::<v1::ContactV1, _>(bytes)?),
        RowKey::Organiser => Row::Organiser(row_v1::<v1::OrganiserV1, Organiser>(bytes)?.into()),
        RowKey::Profiles(_) => Row::Profiles(row_v1::<Vec<v1::ProfileV1>, Vec<Profile>>(bytes)?.into()),
        RowKey::PastRegion(..) => Row::PastRegion(row_v1::<Option<v1::PastRegionV1>, _>(bytes)?),
        RowKey::PastStation(..) => Row::PastStation(row_v1::<Option<v1::PastStationV1>, _>(bytes)?),
        RowKey::Confirmers(..) => Row::Confirmers(row_v1::<Vec<[u8; 8]>, _>(bytes)?),
        RowKey::Confirmation(..) => Row::Confirmation(row_v1::<v1::ChangeV1, _>(bytes)?),
        RowKey::Withdrawn(_) => Row::Withdrawn(row_v1::<v1::ChangeV1, _>(bytes)?),
        RowKey::Removed(_) => Row::Removed(row_v1::<v1::RemovedFormV1, RemovedForm>(bytes)?.into()),
        RowKey::Node(_) => Row::Node(row_v1::<v1::NodeReleaseV1, _>(bytes)?),
        RowKey::Complaint(..) => {
            Row::Complaint(unseal_extended::<Complaint, v1::ComplaintV1, _, u8>(bytes, |row| {
                &mut row.text_state
            })?)
        }
        RowKey::Complaints(..) => Row::Complaints(row_v1::<v1::ComplaintsV1, _>(bytes)?),
    })
}

/// Decodes a row that exists only in format 1. `S` is the row's stored type.
fn row_v1<S: Decode<()> + Stored<T>, T>(bytes: &[u8]) -> Result<T, CodecError> {
    unseal::<S>(Format::RowV1, bytes)?.restore()
}
