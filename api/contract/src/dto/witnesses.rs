//! Wire types for the witnesses of the transparency log.

use serde::{Deserialize, Serialize};
use tally::log::Witness;
use utoipa::ToSchema;

/// Body of `PUT /witnesses/{name}`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WitnessBody {
    /// The witness's verifier key.
    pub key: String,
}

/// A registered witness.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct WitnessEntry {
    /// Its public name.
    pub name: String,
    /// Its verifier key.
    pub key: String,
    /// The last checkpoint that this witness cosigned, in the signed note format.
    #[schema(required)]
    pub checkpoint: Option<String>,
}

impl From<&Witness> for WitnessEntry {
    fn from(witness: &Witness) -> Self {
        let checkpoint = witness.cosigned.as_ref().map(|cosigned| cosigned.note.clone());
        Self { name: witness.name.clone(), key: witness.key.clone(), checkpoint }
    }
}

/// Response of `GET /log/witnesses`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Witnesses {
    /// The witnesses, sorted by name.
    pub witnesses: Vec<WitnessEntry>,
}
