//! The parameters of the operations in the table of routes.
//!
//! Invariant: a parameter's schema allows exactly the values that its parser accepts. If the valid values depend on
//! stored data, as contest ids do, the schema describes only their syntax.

use tally::account::Role;
use tally::complaint::COMPLAINTS_MAX;
use tally::station::TallyState;

use crate::dto::joining::JoinStep;
use crate::dto::session::App;
use crate::limits::{CHANGES_WAIT_MS_MAX, LIST_MAX, PROFILE_S_MAX, SEARCH_LETTERS_MAX};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Place {
    Path,
    Query,
    Header,
}

#[derive(Clone, Copy, Debug)]
pub enum Values {
    Text,
    /// Text of at most this many characters.
    Letters(usize),
    Pattern(&'static str),
    OneOf(fn() -> Vec<&'static str>),
    Flag,
    /// A non-negative integer.
    Number,
    /// An integer within these bounds, both included.
    Range(u64, u64),
}

#[derive(Clone, Copy, Debug)]
pub struct Parameter {
    pub name: &'static str,
    pub place: Place,
    pub required: bool,
    /// Whether the example request includes this parameter. True for every required parameter.
    pub in_example: bool,
    pub values: Values,
    pub example: &'static str,
    pub description: &'static str,
}

/// A group of parameters. An operation accepts either all parameters of a group or none.
pub type Parameters = &'static [Parameter];

type Text = &'static str;

const fn query(name: Text, values: Values, example: Text, description: Text) -> Parameter {
    Parameter { name, place: Place::Query, required: false, in_example: false, values, example, description }
}

const fn header(name: Text, values: Values, example: Text, description: Text) -> Parameter {
    Parameter { place: Place::Header, ..query(name, values, example, description) }
}

const fn path(name: Text, values: Values, example: Text, description: Text) -> Parameter {
    Parameter { place: Place::Path, ..query(name, values, example, description).required() }
}

impl Parameter {
    const fn required(self) -> Self {
        Self { required: true, ..self.usual() }
    }

    const fn usual(self) -> Self {
        Self { in_example: true, ..self }
    }
}

const CONTEST_ID: Values = Values::Pattern("^[a-z0-9-]{1,24}$");
const REGION_CODE: Values = Values::Pattern("^(0|[0-9]{2}|[0-9]{4}|[0-9]{6}|[0-9]{10})$");
const PLACE_CODE: Values = Values::Pattern("^(0|[0-9]{2}|[0-9]{4}|[0-9]{6}|[0-9]{10}|[0-9]{13})$");
const FILE_NAME: Values = Values::Pattern(
    "^(0|[0-9]{2}|[0-9]{4}|[0-9]{6}|[0-9]{10})\\.(csv|xlsx|pdf|json|cdf\\.json|people\\.csv|people\\.xlsx|stations\\.csv)$",
);
const SEARCH_TEXT: Values = Values::Letters(SEARCH_LETTERS_MAX);
const IMPORT_ID: Values = Values::Pattern("^[0-9a-f]{16}$");
/// Not `format: uuid`: with that, generated clients put a UUID object into the header, and fail.
const UUID_TEXT: Values = Values::Pattern("^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$");
const UUID: &str = "8e03978e-40d5-43e8-bc93-6894a57f9324";
const SHA256: &str = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

/// The default definition of each path parameter.
#[rustfmt::skip]
pub(super) const PATH: Parameters = &[
    path("contest", CONTEST_ID, "ppwp", "Contest id."),
    path("region", REGION_CODE, "31", "Region code; 0 for the nation."),
    path("station", Values::Pattern("^[0-9]{13}$"), "3171011001001", "Station code."),
    path("place", PLACE_CODE, "3171011001", "Region or station code."),
    path("file", FILE_NAME, "31.csv", "Region code and the format's suffix."),
    path("sha256", Values::Pattern("^[0-9a-f]{64}$"), SHA256, "SHA-256 of the content."),
    path("number", Values::Range(1, COMPLAINTS_MAX as u64), "1", "The complaint's number on that form."),
    path("revision", Values::Pattern("^(latest|[0-9]+)$"), "latest", "Revision number, or latest."),
    path("witness", Values::Text, "pemantau", "The witness's name."),
    path("key", Values::Text, UUID, "The request's Idempotency-Key."),
    path("import", IMPORT_ID, "5f0c2a9e41d7b368", "Import id."),
    path("name", Values::Text, "petugas-gambir", "Account name."),
];

const LIMIT: Parameter = query("limit", Values::Range(1, LIST_MAX as u64), "20", "Maximum items of a page.");
const NEXT: Parameter = query("next", Values::Text, "", "The previous page's next.");
const CONTEST: Parameter = query("contest", CONTEST_ID, "ppwp", "Contest id.").required();
const REGION: Parameter = query("region", REGION_CODE, "31", "Region code; 0 for the nation.");
const IDEMPOTENCY_KEY: Parameter =
    header("Idempotency-Key", UUID_TEXT, UUID, "A new UUID for each change; the same one for a retry.");
const IF_MATCH: Parameter =
    header("If-Match", Values::Pattern("^\"[1-9][0-9]{0,8}\"$"), "\"1\"", "The form's current revision.");

/// Defines one constant for each named group of parameters.
macro_rules! groups {
    ($($name:ident: [$($parameter:expr),* $(,)?];)*) => {
        $(pub(super) const $name: Parameters = &[$($parameter),*];)*
    };
}

groups! {
    FRESHNESS: [
        query("consistency", Values::OneOf(|| vec!["local", "bounded", "linearizable"]), "local",
            "Freshness. Default: local at public, linearizable at officer."),
        query("max_age_ms", Values::Number, "5000", "Maximum age of the data. Required for bounded."),
        query("min_index", Values::Number, "1", "Wait until the node reaches this log index."),
    ];
    PAGING: [LIMIT, NEXT];
    CURSOR: [NEXT];
    OF_CONTEST: [CONTEST];
    IN_REGION: [REGION];
    OF_KIND: [query("kind", Values::Text, "pdpr", "Only contests of this kind.")];
    RETIRED: [query("retired", Values::Flag, "false", "The closed contests with forms, instead of the open ones.")];
    OF_ACCOUNT: [query("account", Values::Text, "petugas-gambir", "Account name. Default: the caller's.")];
    SEARCH: [query("q", SEARCH_TEXT, "gambir", "The name or code to find.").required(), LIMIT];
    FEED: [
        query("after", Values::Number, "0", "The previous response's next_after."),
        LIMIT,
        query("wait_ms", Values::Range(0, CHANGES_WAIT_MS_MAX), "0", "How long to wait for a change."),
        query("epoch", Values::Number, "1", "The previous response's epoch. An old one gets 410."),
    ];
    STREAM: [
        CONTEST,
        REGION.required(),
        header("Last-Event-ID", Values::Number, "1", "Id of the last received event."),
    ];
    TILE: [path("path", Values::Text, "0/000", "L/N or entries/N. Do not encode slashes.")];
    BUNDLE: [path("path", Values::Text, "000", "Bundle number N. Do not encode slashes.")];

    KEY: [IDEMPOTENCY_KEY.required()];
    OPTIONAL_KEY: [IDEMPOTENCY_KEY];
    REVISION: [IF_MATCH.usual()];
    PRECONDITION: [
        IF_MATCH,
        header("If-None-Match", Values::OneOf(|| vec!["*"]), "*", "For a first report.").usual(),
    ];
    SHOWN: [header("Rakit-Shown-Index", Values::Number, "4294967295",
        "The log index at which the form was read. If the form has a later event, the step gets 412.")];
    SAME_CODE: [query("same_code", Values::Flag, "true", "A retry in the same session gets the code again.")];
    AUDIT_FILTER: [
        query("forms", Values::Flag, "true", "Include the steps in the forms' histories."),
        query("account", Values::Text, "petugas-gambir", "Only what this account did, or what was done to it."),
        query("event", Values::Text, "signed_in", "Only this event."),
        query("until", Values::Number, "1000", "The last log index."),
    ];
    REPLAYS: [header("Rakit-Check-Replays", Values::Text, "true", "Mark replays that are superseded.")];
    MINIMAL: [header("Prefer", Values::Text, "return=minimal", "Leave out the proposals of refusals.")];
    OF_IMPORT: [header("Rakit-Import", IMPORT_ID, "5f0c2a9e41d7b368", "Import id, for a later undo.")];
    RESEND: [header("Rakit-Resend", Values::Text, "true", "Marks a resend after a restore.")];
    FORM_FILTER: [
        query("state", Values::OneOf(|| [&["absent"][..], &TallyState::ALL.map(TallyState::name)].concat()),
            "held", "Only forms in this state."),
        query("rule", Values::Text, "R07", "Only forms that break this rule."),
        query("flagged", Values::Flag, "true", "Only flagged forms."),
        query("approval_pending", Values::Flag, "true", "Only corrections that await approval."),
    ];
    APP: [query("app", Values::OneOf(|| App::ALL.map(App::name).into()), "entry",
        "The app that asks. A one-time code for the other app gets 403, and stays unused.")];
    ACCOUNT_FILTER: [
        query("q", SEARCH_TEXT, "petugas", "Prefix of the account name."),
        query("role", Values::OneOf(|| Role::ALL.map(Role::name).into()), "officer", "Only this role."),
        query("holder", SEARCH_TEXT, "siti", "Words in the name of the account's holder."),
        query("within", Values::Text, "31", "Only accounts whose scope lies in this region or station."),
    ];
    SMS_ORIGIN: [
        header("Sms-Sender", Values::Text, "pengirim-1", "Identifies the sender, to limit wrong codes."),
        header("Sms-Waited-Ms", Values::Number, "1500", "How long the message waited at the gateway."),
    ];
    JOIN_STEP: [
        header("Rakit-Join", Values::OneOf(|| [JoinStep::Asking, JoinStep::Installed].map(JoinStep::name).into()),
            "asking", "The new node's progress."),
    ];

    MEMBER: [path("id", Values::Text, "4", "Node number.")];
    INVITATION: [path("id", Values::Text, "0197f0c1d2e37a4b8c5d6e7f80910a1b", "Invitation id.")];
    BACKUP: [path("id", Values::Text, "cadangan-1", "Value of the header Rakit-Backup.")];
    WITNESS: [path("name", Values::Text, "pemantau", "The witness's name.")];
    FORCE: [query("force", Values::Text, "rakit", "The cluster's name, to proceed with too few voters.")];
    SITE_RISK: [query("accept_site_risk", Values::Flag, "true", "Proceed although the loss of a site then stops the count.")];
    AT_INDEX: [query("index", Values::Number, "1", "A remembered log index. Default: the newest state.")];
    STALE: [query("stale", Values::OneOf(|| vec!["allow"]), "allow", "Accept an unconfirmed state.")];
    LOG_AFTER: [query("after", Values::Number, "0", "Index of the caller's last entry.").required()];
    LOG_STORED: [
        query("cluster", Values::Pattern("^[0-9a-f]{32}$"), "0197f0c1d2e37a4b8c5d6e7f80910a1b", "Cluster id.")
            .required(),
        query("epoch", Values::Number, "1", "The log's epoch.").required(),
        query("time_ms", Values::Number, "0", "Log time that a restore would reach; 0 for none.").required(),
        query("name", Values::Text, "node-1", "The follower's name, which the cluster expects from then on."),
        query("behind_ms", Values::Number, "0", "Time since the follower last had the whole log."),
        query("photos_ms", Values::Number, "0", "How long it has lacked photos."),
        query("failure", Values::Text, "disk", "Why it fails."),
    ];
    DEVICE: [query("device", Values::Pattern("^[0-9a-f]{16}$"), "0197f0c1d2e37a4b", "Identifies the backup's disk.")];
    FOLLOWER: [query("name", Values::Text, "node-1", "Only this follower.")];
    RANGE: [header("Range", Values::Text, "bytes=0-", "One range of bytes.").required()];
    SECONDS: [query("seconds", Values::Range(1, PROFILE_S_MAX), "10", "Duration of the measurement.")];
}
