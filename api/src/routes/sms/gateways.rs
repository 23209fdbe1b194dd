//! The reports of SMS gateways, for metrics and the back office.
//!
//! Invariant: a node keeps the last report of each gateway in memory only. Phone numbers never enter the replicated
//! state.

use std::collections::BTreeMap;

use api_contract::dto::sms::{
    GatewayEntry, GatewayReport, Gateways, REJECTION_TEXT_BYTES_MAX, REJECTIONS_MAX, SmsRejection,
};
use api_contract::dto::text::time;
use api_contract::error::Problem;
use api_contract::limits::BULK_BYTES_MAX;
use api_reads::exposition::Exposition;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use parking_lot::Mutex;
use tally::account::{Role, Scope};
use tally::ids::LogTime;
use tally::region::{RegionCode, StationCode};

use super::only_gateways;
use crate::auth::Caller;
use crate::routes::accounts::may_list;
use crate::routes::{HandlerState, json, precheck};

/// Maximum number of gateways whose reports a node keeps. At the limit, a report from a new gateway evicts the oldest
/// report.
const GATEWAYS_MAX: usize = 64;

/// The last report of each gateway and the time of that report, keyed by the gateway's account name.
#[derive(Default)]
pub(in crate::routes) struct Reports(Mutex<BTreeMap<String, (LogTime, GatewayReport)>>);

/// Name, help text and accessor of a metric.
type Metric = (&'static str, &'static str, fn(&GatewayReport) -> u64);

const METRICS: [Metric; 11] = [
    ("rakit_sms_received_total", "Messages that a gateway received", |report| report.received),
    ("rakit_sms_accepted_total", "Messages of accepted forms", |report| report.accepted),
    ("rakit_sms_rejected_total", "Messages that were rejected", |report| report.rejected),
    ("rakit_sms_unknown_total", "Messages that are no form", |report| report.unknown),
    ("rakit_sms_dropped_total", "Messages that a limit discarded", |report| report.dropped),
    ("rakit_sms_answered_total", "Answers handed to the modem or provider", |report| report.answered),
    ("rakit_sms_waiting", "Messages that wait for the cluster or their sender's rate", |report| {
        report.waiting
    }),
    ("rakit_sms_waiting_seconds", "Age of the oldest waiting message", |report| report.waiting_s),
    ("rakit_sms_incomplete", "Messages that wait for their other parts", |report| report.incomplete),
    ("rakit_sms_answers_waiting", "Answers that are not sent yet", |report| report.answers_waiting),
    ("rakit_sms_answers_waiting_seconds", "Age of the oldest unsent answer", |report| {
        report.answers_waiting_s
    }),
];

const fn age_s(at: LogTime, now: LogTime) -> u64 {
    now.0.saturating_sub(at.0) / 1_000
}

impl Reports {
    pub(in crate::routes) fn expose(&self, now: LogTime, figures: &mut Exposition) {
        let reports = self.0.lock();
        for (name, help, value) in METRICS {
            let mut family = if name.ends_with("_total") {
                figures.counter(name, help)
            } else {
                figures.gauge(name, help)
            };
            for (gateway, (_, report)) in reports.iter() {
                family.of(&[("gateway", gateway)], value(report));
            }
        }
        let mut ages = figures.gauge("rakit_sms_report_age_seconds", "Time since a gateway's last report");
        for (gateway, (at, _)) in reports.iter() {
            ages.of(&[("gateway", gateway)], age_s(*at, now));
        }
    }
}

fn is_short(rejection: &SmsRejection) -> bool {
    let SmsRejection { at, sender, text, cause, answer, station } = rejection;
    [at, sender, text, cause, answer]
        .into_iter()
        .chain(station)
        .all(|text| text.len() <= REJECTION_TEXT_BYTES_MAX)
}

pub(in crate::routes) async fn report(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
    request: Request,
) -> Result<Response, Problem> {
    only_gateways(&caller)?;
    let (head, body) = request.into_parts();
    let report: GatewayReport = serde_json::from_value(precheck::body(&head, body, BULK_BYTES_MAX).await?)
        .map_err(|_| Problem::invalid_field("", texts::gateway_report_wrong()))?;
    if report.rejections.len() > REJECTIONS_MAX || !report.rejections.iter().all(is_short) {
        return Err(Problem::invalid_field("/rejections", texts::gateway_report_too_large()));
    }
    let mut reports = state.api.0.sms.reports.0.lock();
    reports.insert(caller.account.username, (state.ports().queries.now(), report));
    if reports.len() > GATEWAYS_MAX
        && let Some(oldest) = reports.iter().min_by_key(|(_, (at, _))| *at).map(|(name, _)| name.clone())
    {
        reports.remove(&oldest);
    }
    Ok(StatusCode::NO_CONTENT.into_response())
}

pub(in crate::routes) async fn list(
    State(state): State<HandlerState>,
    Extension(caller): Extension<Caller>,
) -> Result<Response, Problem> {
    may_list(&caller)?;
    let (sms, queries, account) = (&state.api.0.sms, &state.ports().queries, &caller.account);
    let sees_all = account.role == Role::Auditor || account.scope == Scope::Region(RegionCode::NATION);
    let is_visible = |rejection: &SmsRejection| {
        let station = rejection.station.as_deref().and_then(StationCode::parse);
        sees_all || station.is_some_and(|station| account.scope.covers(station))
    };
    let entry = |(username, (at, report)): (&String, &(LogTime, GatewayReport))| {
        let mut report = report.clone();
        report.rejections.retain(is_visible);
        GatewayEntry {
            username: username.clone(),
            reported_at: time(*at),
            age_s: age_s(*at, queries.now()),
            report,
        }
    };
    let gateways = sms.reports.0.lock().iter().map(entry).collect();
    let numbers = sms.numbers.clone();
    json(StatusCode::OK, &Gateways { numbers, gateways })
}
