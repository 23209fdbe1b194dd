//! Wire types for batches: many forms in one request, each validated separately.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tally::contest::Contest;
use tally::ids::RequestKey;
use tally::station::Submission;
use utoipa::ToSchema;

use super::description::{self, BodyField, body};
use super::flags::Flag;
use super::form::Form;
use super::receipt::Receipt;
use super::sets;
use super::submission::TallyBody;
use crate::error::{Problem, ProblemBody};
use crate::limits::BATCH_ITEMS_MAX;

body! {
    /// Body of `POST /batches`.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct BatchBody {
        /// The forms, at most 500.
        pub items: Vec<BatchItem> => nullable().with(keys),
    }

    fn build(body) -> Option<Vec<RequestKey>> {
        items
    }
}

body! {
    /// One form of a batch.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct BatchItem {
        /// Its idempotency key, a UUID.
        pub key: String,
        /// The contest that the form belongs to.
        pub contest: String => text(),
        /// Code of the station.
        pub station: String => text(),
        /// The form revision that the caller last saw; 0 if the form is new.
        pub if_revision: u32 => count(u32::MAX),
        /// The form.
        pub form: Form,
        /// IDs of broken rules. By listing a rule, the officer confirms that the paper form itself breaks it.
        #[serde(default)]
        pub confirm: Vec<String>,
        /// The reason for this submission, as free text.
        #[serde(default)]
        pub reason: Option<String>,
        /// SHA-256 of photos, hexadecimal.
        #[serde(default)]
        pub attachments: Vec<String>,
        /// When the officer read the paper form.
        #[serde(default)]
        pub observed_at: Option<String>,
        /// Kind of count.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<sets::CountKind>)]
        pub count_kind: Option<String>,
    }

    fn build(item) -> Option<ItemTarget> {
        // `BatchBody` parses the `key` field. The remaining fields are parsed later, as a `TallyBody`, once the contest
        // is known.
        Some(ItemTarget { contest: contest?, station: station?, if_revision: if_revision? })
    }
}

/// Response to a batch.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct BatchResults {
    /// One result for each item, in order.
    pub results: Vec<BatchResult>,
}

/// The request header that makes the node fill in [`BatchResult::superseded`].
pub const CHECK_REPLAYS: &str = "rakit-check-replays";

/// The request header and its value (RFC 7240) that make the node leave out a refusal's proposals.
pub const MINIMAL: (&str, &str) = ("prefer", "return=minimal");

/// Result of one item: a receipt with state and flags, or a problem.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct BatchResult {
    /// The item's key.
    pub key: String,
    /// The HTTP status that a separate PUT of this item would have returned.
    pub status: u16,
    /// Proof of acceptance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<Receipt>,
    /// Current form state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<sets::FormState>)]
    pub state: Option<String>,
    /// The validation rules that the form breaks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flags: Option<Vec<Flag>>,
    /// True if this result is replayed for a repeated idempotency key, and the station's current form differs from the
    /// one in this result. Set only if the request has the `Rakit-Check-Replays` header.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub superseded: bool,
    /// Why the item was refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<ProblemBody>,
}

/// The part of an item that can be read without knowing its contest.
pub struct RawItem<'v> {
    /// The idempotency key as sent.
    pub key_text: String,
    pub key: RequestKey,
    pub value: &'v Value,
    /// JSON pointer of the item.
    pub pointer: String,
}

/// Identifies the form that a batch item creates or corrects.
pub struct ItemTarget {
    /// The contest ID as sent by the client.
    pub contest: String,
    /// The station code as sent by the client.
    pub station: String,
    /// Revision the caller saw.
    pub if_revision: u32,
}

/// Parses the list and each item's key. A malformed list fails the whole batch.
pub fn parse(value: &Value) -> Result<Vec<RawItem<'_>>, Problem> {
    let items = value.get("items").and_then(Value::as_array).into_iter().flatten();
    let items = items.zip(BatchBody::parse(value)?).enumerate().map(|(position, (value, key))| RawItem {
        key_text: value.get("key").and_then(Value::as_str).unwrap_or_default().to_owned(),
        key,
        value,
        pointer: format!("/items/{position}"),
    });
    Ok(items.collect())
}

fn keys(list: &BodyField<'_>) -> Option<Vec<RequestKey>> {
    let items = Some(list.items()).filter(|items| (1..=BATCH_ITEMS_MAX).contains(&items.len()));
    let items = list.or_refuse(items, texts::batch_size_wrong(BATCH_ITEMS_MAX))?;
    Some(items.filter_map(|item| item.get("key").code(parse_key, texts::item_key_wrong())).collect())
}

/// Parses an idempotency key. It must be a UUID in the usual form with hyphens.
pub fn parse_key(text: &str) -> Option<RequestKey> {
    if text.len() != 36 {
        return None;
    }
    uuid::Uuid::try_parse(text).ok().map(|uuid| RequestKey(uuid.into_bytes()))
}

impl RawItem<'_> {
    /// Parses the item. `find` looks up the item's contest. If the contest is unknown, the form is not parsed.
    pub fn parse(
        &self,
        find: impl FnOnce(&str) -> Option<Arc<Contest>>,
    ) -> Result<(ItemTarget, Submission), Problem> {
        description::parse(self.value, &self.pointer, |item| {
            let target = BatchItem::read(item)?;
            let submission = TallyBody::read_fields(item, find(&target.contest).as_deref())?;
            Some((target, submission))
        })
    }
}
