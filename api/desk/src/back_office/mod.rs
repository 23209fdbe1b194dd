//! The back office at `/meja/`: server-rendered pages for reviewers, certifiers, admins and auditors. All work without
//! JavaScript.
//!
//! It has no privileges of its own. Every read and write is an in-process API call with the session's token. It hides
//! actions only for clarity; the API enforces permissions.

mod account_search;
mod accounts;
mod amendments;
mod audit;
mod audit_labels;
mod blocks;
mod card;
mod card_sheets;
mod certify;
mod commands;
mod complaints;
mod contests;
mod election;
mod exports;
mod failure;
mod file_post;
mod form;
mod form_details;
mod forms;
mod frame;
mod gateways;
mod home;
mod maintenance;
mod master;
mod new_count;
mod organiser;
mod paper;
mod places;
mod profile;
mod readiness;
mod reading;
mod recap;
mod resubmit;
mod session;
mod shown;
mod sign_in;
mod sms_codes;
mod state;
mod steps;
mod sums;
mod transport;
mod uploads;
mod urls;
mod visitor;
mod withdrawal;

use std::sync::Arc;

use api_contract::limits::BULK_BYTES_MAX;
use axum::Router;
use axum::extract::{DefaultBodyLimit, FromRequestParts as _, Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use tally::organiser::Organiser;

pub use api_loading::commands::Commands;
use failure::Failure;
pub use frame::with_security_headers;
pub use session::SESSION_COOKIE;
use state::BackOffice;
use visitor::Visitor;

/// Builds the back office routes on top of the API's `routes`.
pub fn router(
    routes: Router,
    is_demo: impl Fn() -> bool + Send + Sync + 'static,
    is_rehearsal: impl Fn() -> Option<bool> + Send + Sync + 'static,
    organiser: impl Fn() -> Option<Arc<Organiser>> + Send + Sync + 'static,
    commands: Option<Arc<dyn Commands>>,
) -> Router {
    let desk = BackOffice::new(routes, is_demo, is_rehearsal, organiser, commands);
    let with_files = DefaultBodyLimit::max(BULK_BYTES_MAX);
    Router::new()
        .route("/meja", get(async || Redirect::permanent("/meja/").into_response()))
        .route("/meja/", get(home::page))
        .route("/meja/masuk", get(sign_in::page).post(sign_in::sign_in))
        .route("/meja/keluar", post(sign_in::sign_out))
        .route("/meja/formulir", get(forms::list))
        .route("/meja/formulir/{contest}/{station}", get(form::page))
        .route("/meja/formulir/{contest}/{station}/langkah", post(form::step))
        .route("/meja/formulir/{contest}/{station}/baca", get(reading::page).post(reading::send))
        .route("/meja/formulir/{contest}/{station}/berikut", get(reading::next))
        .route("/meja/formulir/{contest}/{station}/ulang", get(new_count::page).post(new_count::send))
        .route("/meja/formulir/{contest}/{station}/koreksi", get(new_count::page).post(new_count::send))
        .route("/meja/formulir/{contest}/{station}/tarik", post(withdrawal::photo))
        .route("/meja/lampiran/{sha256}", get(form::attachment))
        .route("/meja/sahkan", get(certify::page).post(certify::send))
        .route("/meja/laporan", get(complaints::list))
        .route("/meja/laporan/{contest}/{station}/{number}", get(complaints::one).post(complaints::answer))
        .route("/meja/laporan/{contest}/{station}/{number}/tampilkan", post(complaints::release_text))
        .route("/meja/laporan/{contest}/{station}/{number}/tarik", post(complaints::withdraw_text))
        .route("/meja/rekap", get(recap::page))
        .route("/meja/akun", get(accounts::list).post(accounts::create))
        .route("/meja/akun/{name}", get(accounts::one).post(accounts::change))
        .route("/meja/sesi", get(accounts::sessions))
        .route("/meja/sms", get(gateways::page))
        .route("/meja/catatan", get(audit::page))
        .route("/meja/transaksi", get(audit::transaction))
        .route("/meja/perawatan", get(maintenance::page).post(maintenance::begin))
        .route("/meja/unggah", post(master::upload).layer(with_files))
        .route(election::PATH, get(election::page).post(election::send).layer(with_files))
        .route(card_sheets::PATH, get(card_sheets::page).post(card_sheets::send))
        .route(organiser::PATH, get(organiser::page).post(organiser::send).layer(with_files))
        .route(amendments::STATION_PATH, get(amendments::station_page).post(amendments::amend_station))
        .route(
            "/meja/ubah/pemilihan/{contest}",
            get(amendments::contest_page).post(amendments::amend_contest),
        )
        .route("/meja/profil", get(profile::page).post(profile::change))
        .route("/meja/{*rest}", get(async || Failure::not_found()))
        .with_state(desk.clone())
        .layer(from_fn_with_state(desk, seal))
}

/// Adds the security headers. Gives an error page the menu of the visitor, which the handler has consumed.
async fn seal(State(desk): State<BackOffice>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let mut response = next.run(Request::from_parts(parts.clone(), body)).await;
    if let Some(failure) =
        response.extensions_mut().remove::<Failure>().filter(|failure| failure.status.is_client_error())
        && let Ok(visitor) = Visitor::from_request_parts(&mut parts, &desk).await
    {
        response = failure.page(Some(&visitor));
    }
    with_security_headers(response)
}
