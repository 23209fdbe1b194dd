//! `/lapor/{station}/{contest}`: the complaint page. It is served on `officer`, because `public` must not change state;
//! `public` only redirects to it.
//!
//! Invariant: the page files the same complaint as the API, under the same limits. An HTML form that this site did not
//! issue is refused.

use api_contract::conditions::is_local_address;
use api_contract::dto::cluster::Member;
use api_contract::dto::complaints;
use api_contract::error::{Code, Problem};
use api_contract::limits::COMPLAINT_BODY_BYTES_MAX;
use api_contract::routes::OfficerCall;
use api_desk::bodies::{BodyError, read_fields};
use api_desk::forgery::{cookie, foreign, proof_of, same, set_cookie};
use api_http::address::client_address;
use api_site::web::lapor::{ComplaintInput, ComplaintPageState, page};
use api_site::web::{Conditions, not_found};
use axum::Router;
use axum::extract::{Path, Query, Request, State};
use axum::http::header::RETRY_AFTER;
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri};
use axum::middleware::{Next, from_fn};
use axum::response::{Html, IntoResponse as _, Redirect, Response};
use axum::routing::get;
use serde_json::{Value, json};
use tally::command::RequestIdentity;
use tally::complaint::{COMPLAINT_BYTES_MAX, ComplaintKind, is_control};
use tally::ids::{ContestId, RequestKey};
use tally::region::StationCode;

use super::complaints::{file_complaint, parse_target};
use super::{HandlerState, precheck};

/// The CSRF cookie, which ties a submitted complaint to the page that was served. It is random for each browser and
/// holds no personal data.
const CSRF_COOKIE: &str = "__Host-rakit-lapor";

/// The routes of the complaint page, for the `officer` listener.
pub(super) fn pages(state: &HandlerState) -> Router {
    Router::new().route("/lapor/{station}/{contest}", get(show).post(send)).with_state(state.clone()).layer(
        from_fn(async |request: Request, next: Next| {
            api_desk::back_office::with_security_headers(next.run(request).await)
        }),
    )
}

/// Routes of the `public` listener that redirect to the complaint page on an `officer` listener. Station pages are
/// identical on all nodes, so they cannot link directly to one node's listener.
pub(super) fn redirects(state: &HandlerState) -> Router {
    Router::new().route("/lapor/{station}/{contest}", get(redirect)).with_state(state.clone())
}

async fn redirect(
    State(state): State<HandlerState>,
    Path((station, contest)): Path<(String, String)>,
) -> Response {
    let Some((station, contest)) = parse_target(&station, &contest) else {
        return not_found(&*state.ports().queries);
    };
    let ports = state.ports();
    let own = ports.queries.freshness().node;
    let status = ports.operations.status();
    let has_page = |member: &&Member| !member.officer_url.is_empty();
    let here = status.nodes.iter().find(|member| member.id == own.0 && has_page(member));
    // A read-only node has no officer listener and cannot serve the page, so it redirects to another member.
    let member = here.or_else(|| status.nodes.iter().find(|member| member.reachable && has_page(member)));
    let base = state.api.0.common_url.as_ref().or_else(|| member.map(|member| &member.officer_url));
    let Some(base) = base.map(|base| base.trim_end_matches('/')) else {
        return not_found(&*state.ports().queries);
    };
    Redirect::temporary(&format!("{base}/lapor/{station}/{contest}")).into_response()
}

async fn show(
    State(state): State<HandlerState>,
    Path((station, contest)): Path<(String, String)>,
    request: Request,
) -> Response {
    let Some(target) = parse_target(&station, &contest) else { return not_found(&*state.ports().queries) };
    let query = Query::<Vec<(String, String)>>::try_from_uri(request.uri()).ok();
    let query = ComplaintFields(query.map(|Query(pairs)| pairs).unwrap_or_default());
    let is_own = |number: &u32| {
        receipt(request.headers(), target, *number).is_some_and(|receipt| same(query.text("bukti"), &receipt))
    };
    let taken = query.text("nomor").parse().ok().filter(is_own);
    render_page(
        &state,
        target,
        request.headers(),
        ComplaintPageState { key: new_key(), taken, ..ComplaintPageState::default() },
    )
}

/// Shows that this browser has filed the complaint with this number. Only then does the page confirm it.
fn receipt(headers: &HeaderMap, (station, contest): (StationCode, ContestId), number: u32) -> Option<String> {
    cookie(headers, CSRF_COOKIE).map(|nonce| proof_of(&format!("{nonce} {station} {contest} {number}")))
}

fn new_key() -> String {
    uuid::Uuid::new_v4().hyphenated().to_string()
}

/// The start of the links to the public site: the `officer` listener has no photos or downloads for readers. If the site
/// knows only a local address and the page has a public one, a proxy serves both, and the links stay relative.
fn way_back(site_url: String, common_url: Option<&str>) -> String {
    let is_behind_proxy = is_local_address(&site_url) && common_url.is_some_and(|url| !is_local_address(url));
    if is_behind_proxy { String::new() } else { site_url }
}

/// Renders the page with the anti-forgery token that its form must send back.
fn render_page(
    state: &HandlerState,
    (station, contest): (StationCode, ContestId),
    headers: &HeaderMap,
    page_state: ComplaintPageState,
) -> Response {
    let nonce = cookie(headers, CSRF_COOKIE).filter(|token| token.len() >= 32).map(str::to_owned);
    let nonce = nonce.unwrap_or_else(|| uuid::Uuid::new_v4().simple().to_string());
    let queries = &state.ports().queries;
    let conditions = Conditions::of(queries.freshness());
    let rendered = queries.local().and_then(|view| match view.contest(&contest)? {
        Some(contest) => {
            let site_url = way_back(view.site_url(), state.api.0.common_url.as_deref());
            let page_state = ComplaintPageState { site_url, proof: proof_of(&nonce), ..page_state };
            page(&*view, &contest, station, page_state, conditions)
        }
        None => Ok(None),
    });
    match rendered {
        Ok(Some(text)) => {
            let mut response = Html(text).into_response();
            set_cookie(&mut response, CSRF_COOKIE, &nonce);
            response
        }
        Ok(None) => not_found(&*state.ports().queries),
        Err(error) => Problem::from(error).into_response(),
    }
}

struct ComplaintFields(Vec<(String, String)>);

impl ComplaintFields {
    async fn read(request: Request) -> Result<Self, Problem> {
        read_fields(request, COMPLAINT_BODY_BYTES_MAX).await.map(Self).map_err(|error| match error {
            BodyError::Overloaded => error.into(),
            BodyError::TooLarge | BodyError::Late | BodyError::Unreadable => {
                Problem::with_detail(Code::BadRequest, texts::complaint_unreadable())
            }
        })
    }

    fn text(&self, name: &str) -> &str {
        self.0.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.trim())
    }

    fn filled(&self) -> ComplaintInput {
        // A complaint must be a single line. Browsers send line breaks, and pasted text has invisible controls.
        let text =
            self.text("teks").replace(is_control, " ").split_whitespace().collect::<Vec<_>>().join(" ");
        let own = |name: &str| self.text(name).to_owned();
        ComplaintInput { kind: own("jenis"), field: own("kotak"), read: own("angka"), text }
    }

    /// The complaint as a JSON body for the API.
    fn body(&self, filled: &ComplaintInput, contest: ContestId) -> Value {
        let number = |text: &str| text.parse::<u32>().map_or_else(|_| Value::from(text), Value::from);
        let mut body = json!({
            "contest": contest.to_string(),
            "revision": number(self.text("revisi")),
            "kind": filled.kind,
            "text": filled.text,
        });
        if let Some(object) = body.as_object_mut() {
            if !filled.field.is_empty() {
                object.insert("field".to_owned(), Value::from(filled.field.as_str()));
            }
            if !filled.read.is_empty() {
                object.insert("read".to_owned(), number(&filled.read));
            }
        }
        body
    }
}

async fn send(
    State(state): State<HandlerState>,
    Path((station, contest)): Path<(String, String)>,
    request: Request,
) -> Response {
    let Some(target) = parse_target(&station, &contest) else { return not_found(&*state.ports().queries) };
    let address = client_address(request.extensions());
    let (headers, uri) = (request.headers().clone(), request.uri().clone());
    let sent = match ComplaintFields::read(request).await {
        Ok(sent) => sent,
        Err(problem) => {
            return render_refusal(&state, target, &headers, &ComplaintInput::default(), "", &problem);
        }
    };
    let filled = sent.filled();
    let key = uuid::Uuid::try_parse(sent.text("kunci")).ok();
    let Some(key) = key.filter(|_| csrf_valid(&sent, &headers, &uri)) else {
        let problem = Problem::with_detail(Code::Forbidden, texts::complaint_page_expired());
        return render_refusal(&state, target, &headers, &filled, "", &problem);
    };
    let body = sent.body(&filled, target.1);
    let complaint = match check_input(&filled).and_then(|()| complaints::ComplaintBody::parse(&body)) {
        Ok(complaint) => complaint,
        Err(problem) => return render_refusal(&state, target, &headers, &filled, "", &problem),
    };
    let path = OfficerCall::FileComplaint.route().path_with(&[&target.0.to_string()]);
    let fingerprint = precheck::fingerprint("POST", &path, None, &body);
    let identity = RequestIdentity { key: RequestKey(key.into_bytes()), fingerprint };
    match file_complaint(&state, &target.0.to_string(), &complaint, identity, address).await {
        Ok((taken, _)) => {
            let (number, receipt) =
                (taken.number, receipt(&headers, target, taken.number).unwrap_or_default());
            Redirect::to(&format!("/lapor/{}/{}?nomor={number}&bukti={receipt}", target.0, target.1))
                .into_response()
        }
        Err(problem) if problem.code == Code::StaleRevision => {
            let problem = Problem::with_detail(problem.code, texts::complaint_form_changed());
            render_refusal(&state, target, &headers, &filled, "", &problem)
        }
        Err(problem) => {
            // Reusing an idempotency key replays its stored outcome, so an edited complaint needs a new key. Reuse the
            // key only after a retryable failure.
            let kept = if problem.code.retryable() { sent.text("kunci") } else { "" };
            render_refusal(&state, target, &headers, &filled, kept, &problem)
        }
    }
}

/// Refuses input that says nothing or is too long, in words for a reader.
fn check_input(filled: &ComplaintInput) -> Result<(), Problem> {
    let ends = filled.text.char_indices().map(|(start, letter)| start + letter.len_utf8());
    let excess = ends.filter(|end| *end > COMPLAINT_BYTES_MAX).count();
    let names_nothing = filled.field.is_empty() && filled.text.is_empty();
    let message = if filled.kind.is_empty() {
        texts::complaint_kind_missing()
    } else if filled.kind == ComplaintKind::WrongNumber.name() && names_nothing {
        texts::complaint_number_unnamed()
    } else if excess > 0 {
        texts::complaint_too_long(excess)
    } else {
        return Ok(());
    };
    Err(Problem::with_detail(Code::BadRequest, message))
}

fn csrf_valid(sent: &ComplaintFields, headers: &HeaderMap, uri: &Uri) -> bool {
    let known = cookie(headers, CSRF_COOKIE).is_some_and(|nonce| same(sent.text("csrf"), &proof_of(nonce)));
    known && !foreign(headers, uri)
}

/// Renders the page again with the submitted values and the reason for the refusal.
fn render_refusal(
    state: &HandlerState,
    target: (StationCode, ContestId),
    headers: &HeaderMap,
    filled: &ComplaintInput,
    key: &str,
    problem: &Problem,
) -> Response {
    let detail = problem.detail.clone().unwrap_or_else(|| problem.code.advice(texts::Language::Indonesian));
    let places = problem.extra.errors.iter().flatten().map(|place| place.detail.as_str());
    let text: Vec<&str> = std::iter::once(detail.as_str()).chain(places).collect();
    let key = if key.is_empty() { new_key() } else { key.to_owned() };
    let page_state = ComplaintPageState {
        key,
        filled: filled.clone(),
        problem: Some(text.join(" ")),
        ..ComplaintPageState::default()
    };
    let mut response = render_page(state, target, headers, page_state);
    if response.status() == StatusCode::OK {
        *response.status_mut() = problem.code.status();
    }
    if let Some(seconds) = problem.retry_after_s {
        response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}
