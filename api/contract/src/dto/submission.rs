//! The body of the PUT with which an officer submits a form.

use serde::{Deserialize, Serialize};
use tally::contest::Contest;
use tally::rules::{RuleId, RuleSet};
use tally::station::{CountKind, Submission};
use utoipa::ToSchema;

use super::description::body;
use super::form::{self, Form};
use super::sets;
use super::text::parse_time;

body! {
    /// Body of `PUT /tallies/{contest}/{station}`.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct TallyBody {
        /// The form.
        pub form: Form => with(|field| form::read(field, contest)),
        /// The officer confirms that the paper form itself breaks these rules. Listing `R31` means that the photos will
        /// be sent later.
        #[serde(default)]
        pub confirm: Vec<String> =>
            optional().list(|item| item.code(RuleId::parse, texts::not_a_rule("R07"))),
        /// The reason for this submission.
        #[serde(default)]
        pub reason: Option<String> => optional().text(),
        /// The SHA-256 hash of each photo, in hexadecimal.
        #[serde(default)]
        pub attachments: Vec<String> => optional().attachments(),
        /// When the officer read the paper form.
        #[serde(default)]
        pub observed_at: Option<String> => optional().parsed(parse_time, texts::not_a_time()),
        /// Kind of count.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<sets::CountKind>)]
        pub count_kind: Option<String> =>
            optional().one_of(CountKind::ALL, CountKind::name, texts::count_kind_unknown()),
    }

    fn build(body, contest: Option<&Contest>) -> Option<Submission> {
        Some(Submission {
            form: form?,
            confirm: confirm.into_iter().fold(RuleSet::default(), RuleSet::with),
            reason,
            attachments,
            // `holders` lists the nodes that store the photos. It is filled in later, before the command is proposed.
            holders: Vec::new(),
            observed_at,
            count_kind: count_kind.unwrap_or_default(),
        })
    }
}
