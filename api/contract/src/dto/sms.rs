//! Wire types for forms by SMS. `docs/reference/sms.md` explains the calls.

use serde::{Deserialize, Serialize};
use tally::ids::LogTime;
use utoipa::ToSchema;

use super::description::body;
use super::receipt::Receipt;
use super::text::parse_time;

/// Maximum number of phone numbers, for all SMS gateways together.
pub const SMS_NUMBERS_MAX: usize = 8;
/// Maximum number of rejected messages in one gateway report.
pub const REJECTIONS_MAX: usize = 500;
/// Maximum length of a rejected message's text, in bytes. It fits 160 characters of any kind.
pub const REJECTION_TEXT_BYTES_MAX: usize = 640;

/// Response of `GET /me/sms`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct OwnSms {
    /// The gateways' phone numbers; empty while SMS is off.
    pub numbers: Vec<String>,
    /// The key with which the entry app authenticates an SMS. Set only for an officer, and only while SMS is on.
    #[schema(required)]
    pub key: Option<SmsKey>,
}

/// What the entry app needs to write an SMS.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SmsKey {
    /// The numeric ID of the account.
    pub account: u64,
    /// Last day `secret` is valid, in days since 1970.
    pub expires_day: u32,
    /// The secret key for computing an SMS's MAC, in hexadecimal.
    pub secret: String,
}

body! {
    /// Body of `POST /sms`.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct SmsBody {
        /// The SMS texts: either one manually typed message, or all parts of a form that the entry app sent.
        pub parts: Vec<String> => list(|part| part.str().map(str::to_owned)),
        /// Send time, as the mobile network reports it.
        #[serde(default)]
        pub sent_at: Option<String> => optional().parsed(parse_time, texts::not_a_time()),
    }
    fn build(body) -> Option<(Vec<String>, Option<LogTime>)> {
        let parts = Some(parts).filter(|parts| !parts.is_empty());
        Some((body.or_refuse(parts, texts::sms_empty())?, sent_at))
    }
}

/// What became of a message.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum SmsOutcome {
    /// The form is stored.
    Accepted,
    /// The form is not stored.
    Rejected,
    /// The text is not a form.
    Unknown,
}

/// Response of `POST /sms`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SmsResult {
    /// What became of the message.
    pub outcome: SmsOutcome,
    /// Whether the message carried a valid MAC or SMS code.
    pub authenticated: bool,
    /// The reply; fits one SMS.
    pub answer: String,
    /// A stable code for why the message was not accepted; null if it was.
    #[schema(required)]
    pub cause: Option<String>,
    /// The station, if it is known.
    #[schema(required)]
    pub station: Option<String>,
    /// The receipt of an accepted form.
    #[schema(required)]
    pub receipt: Option<Receipt>,
    /// Whether the form had already been stored by an earlier request.
    pub replay: bool,
}

/// A message that was not accepted.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SmsRejection {
    /// When the gateway rejected the message, RFC 3339.
    pub at: String,
    /// The sender's phone number.
    pub sender: String,
    /// The message, with the SMS secret removed.
    pub text: String,
    /// A code from [`SmsResult::cause`], or one that the gateway defines.
    pub cause: String,
    /// The text that explains the rejection to the sender. It is recorded even if it was not sent.
    pub answer: String,
    /// The station, if it is known.
    #[schema(required)]
    pub station: Option<String>,
}

/// Body of `PUT /sms/gateway`. The totals count messages since the gateway's directory was created.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct GatewayReport {
    /// Messages that arrived.
    pub received: u64,
    /// Number of messages that carried an accepted form or a part of one.
    pub accepted: u64,
    /// Rejected messages.
    pub rejected: u64,
    /// Messages that are not forms.
    pub unknown: u64,
    /// Number of messages discarded because a limit was reached, plus answers that were discarded unsent.
    pub dropped: u64,
    /// Answers that were handed to the modem or provider.
    pub answered: u64,
    /// Number of messages that are waiting for the cluster, or are delayed by their sender's rate limit.
    pub waiting: u64,
    /// Age of the oldest delayed message, in seconds.
    pub waiting_s: u64,
    /// Number of received messages that are parts of a form whose other parts have not arrived.
    pub incomplete: u64,
    /// Answers that the modem or provider has not sent yet.
    pub answers_waiting: u64,
    /// Age of the oldest unsent answer, in seconds.
    pub answers_waiting_s: u64,
    /// The newest rejections, newest first; at most 500.
    pub rejections: Vec<SmsRejection>,
}

/// The last report of one gateway.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct GatewayEntry {
    /// The username of the gateway's account.
    pub username: String,
    /// When this node got the report, RFC 3339.
    pub reported_at: String,
    /// Seconds since `reported_at`.
    pub age_s: u64,
    /// The report. A regional admin sees only rejections for stations in the admin's scope.
    pub report: GatewayReport,
}

/// Response of `GET /sms/gateways`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Gateways {
    /// The gateways' phone numbers; empty while SMS is off.
    pub numbers: Vec<String>,
    /// The gateways that have reported since this node started, sorted by name.
    pub gateways: Vec<GatewayEntry>,
}
