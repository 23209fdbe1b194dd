//! The JSON form of a message: a code and its values.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use texts::Message;
use utoipa::ToSchema;

/// A message as a code and values, so that a client can show it in its own language. Later releases may add new codes.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Cause {
    /// Stable code, such as `level_too_low`.
    pub code: String,
    /// The values in the message, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub values: BTreeMap<String, String>,
}

impl Cause {
    /// Converts a message to a cause. `None` if the message has no code.
    pub fn of(message: Message) -> Option<Self> {
        let code = message.code()?.to_owned();
        Some(Self {
            code,
            values: message.into_values().map(|(name, value)| (name.to_owned(), value)).collect(),
        })
    }

    /// Converts the cause to a message. `None` if this release does not know the cause's code.
    pub fn message(&self) -> Option<Message> {
        Message::from_code(&self.code, |name| self.values.get(name).cloned())
    }
}
