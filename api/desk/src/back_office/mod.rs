//! The back office at `/meja/`: server-rendered pages for reviewers, certifiers, admins and auditors. All work without
//! JavaScript.
//!
//! It has no privileges of its own. Every read and write is an in-process API call with the session's token. It hides
//! actions only for clarity; the API enforces permissions.

mod account_search;
mod accounts;
mod audit;
mod audit_labels;
mod blocks;
mod card;
mod certify;
mod complaints;
mod contests;
mod exports;
mod failure;
mod form;
mod form_details;
mod forms;
mod frame;
mod gateways;
mod home;
mod maintenance;
mod master;
mod new_count;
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
use axum::extract::{DefaultBodyLimit, Request};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use tally::organiser::Organiser;

use failure::Failure;
pub use frame::with_security_headers;
pub use session::SESSION_COOKIE;
use state::BackOffice;

/// Builds the back office routes on top of the API's `routes`.
pub fn router(
    routes: Router,
    is_demo: impl Fn() -> bool + Send + Sync + 'static,
    is_rehearsal: impl Fn() -> Option<bool> + Send + Sync + 'static,
    organiser: impl Fn() -> Option<Arc<Organiser>> + Send + Sync + 'static,
) -> Router {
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
        .route("/meja/unggah", post(master::upload).layer(DefaultBodyLimit::max(BULK_BYTES_MAX)))
        .route("/meja/profil", get(profile::page).post(profile::change))
        .route("/meja/{*rest}", get(async || Failure::not_found()))
        .with_state(BackOffice::new(routes, is_demo, is_rehearsal, organiser))
        .layer(from_fn(seal))
}

async fn seal(request: Request, next: Next) -> Response {
    with_security_headers(next.run(request).await)
}
