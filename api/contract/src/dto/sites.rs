//! Wire types for changing the sites of a cluster.

use serde::Serialize;
use tally::sites::{NAME_BYTES_MAX, PREFERRED_MAX, name_allowed};
use utoipa::ToSchema;

use super::description::{BodyField, body};

body! {
    /// Body of `PUT /cluster/members/{id}/site`.
    #[derive(Clone, Debug, Serialize, ToSchema)]
    pub struct SiteBody {
        /// The member's data centre: 1 to 63 of `a-z`, `0-9`, `.`, `_` and `-`. Null removes it.
        #[schema(required)]
        pub site: Option<String> => nullable().with(name),
    }

    fn build(body) -> Option<Self> {
        Some(Self { site })
    }
}

body! {
    /// Body of `PUT /cluster/preferred-sites`.
    #[derive(Clone, Debug, Serialize, ToSchema)]
    pub struct PreferredSitesBody {
        /// The sites that should lead, the best first. Each must have a voter.
        pub sites: Vec<String> => list_of(0..=PREFERRED_MAX, name, texts::too_many_sites(PREFERRED_MAX)),
    }

    fn build(body) -> Option<Self> {
        Some(Self { sites })
    }
}

pub(super) fn name(field: &BodyField<'_>) -> Option<String> {
    field.text_if(name_allowed, texts::site_name_wrong(NAME_BYTES_MAX))
}
