//! Wire type for rollout progress, which nodes receive and display.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tally::ids::LogTime;
use utoipa::ToSchema;

use super::description::{BodyField, body};
use super::text::time;

body! {
    /// Rollout progress; also the body of `PUT /cluster/rollout`, without `at`.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    pub struct Rollout {
        /// What is rolled out: a release, `settings`, `certificates`, or `back` for a rollback.
        pub goal: String => with(short_text),
        /// Nodes that are done.
        pub done: Vec<u64> => optional().with(nodes),
        /// The node that is being updated.
        #[schema(required)]
        pub current: Option<u64> => optional().node(),
        /// The rollout step that the `current` node is at.
        pub step: String => with(short_text),
        /// Nodes that the rollout has yet to update.
        pub waiting: Vec<u64> => optional().with(nodes),
        /// Why the rollout is halted.
        #[schema(required)]
        pub halted: Option<String> => optional().with(short_text),
        /// Time of this report.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub at: Option<String>,
    }

    fn build(body, now: LogTime) -> Option<Self> {
        if body.map()?.contains_key("at") {
            body.get("at").refuse(texts::key_unknown());
        }
        Some(Self { goal: goal?, done, current, step: step?, waiting, halted, at: Some(time(now)) })
    }
}

/// Size limit in bytes for each text in a rollout report.
pub const TEXT_BYTES_MAX: usize = 500;
/// Limit on nodes in a rollout report: more than any cluster has.
const ROLLOUT_NODES_MAX: usize = 64;

fn short_text(field: &BodyField<'_>) -> Option<String> {
    field.text_if(|text| text.len() <= TEXT_BYTES_MAX, texts::too_many_bytes(TEXT_BYTES_MAX))
}

fn nodes(list: &BodyField<'_>) -> Vec<u64> {
    let nodes: Option<Vec<u64>> = list.items().map(|node| node.value().and_then(Value::as_u64)).collect();
    let nodes = nodes.filter(|nodes| nodes.len() <= ROLLOUT_NODES_MAX);
    list.or_refuse(nodes, texts::too_many_nodes()).unwrap_or_default()
}
