//! Keeps requests without an account from delaying forms on the `officer` listener (P8 in `docs/start/promises.md`).
//!
//! Invariant: a path runs on the officers' threads only if it needs an account or does a fixed amount of work. Every
//! response to a request without an account is paced.

use std::net::IpAddr;

use api_contract::error::{Code, Problem};
use api_contract::routes::PublicCall;
use api_http::Pacer;
use axum::response::{IntoResponse as _, Response};
use http_body::Body as _;
use tokio::task::JoinSet;

use super::{Api, health};

/// Marks the response to a request that had a valid session, or has opened one.
#[derive(Clone, Copy)]
pub(super) struct Authenticated;

fn is_below(path: &str, root: &str) -> bool {
    path.strip_prefix(root).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Whether a path belongs to the API, where even an unknown path needs a token.
pub(super) fn is_guarded(path: &str) -> bool {
    path == const { PublicCall::GetOpenApi.route().path } || is_below(path, "/api/v1")
}

/// Whether a path is a public page: not the API, the entry app's files, the back office or the health check.
pub(super) fn is_public(path: &str) -> bool {
    !is_guarded(path) && !is_below(path, "/entri") && !is_below(path, "/meja") && path != health::READY
}

/// Runs a handler on the readers' thread. Dropping the future cancels it.
pub(super) async fn on_readers(
    api: &Api,
    handler: impl Future<Output = Response> + Send + 'static,
) -> Response {
    let Some(readers) = &api.0.readers else { return handler.await };
    let mut task = JoinSet::new();
    task.spawn_on(handler, readers);
    // The task is cancelled if the readers' thread has stopped, which means that the node is stopping.
    task.join_next()
        .await
        .and_then(Result::ok)
        .unwrap_or_else(|| Problem::new(Code::Overloaded).into_response())
}

/// The pacing queue for a request. Health checks have their own queue. Otherwise they would time out behind large
/// pages, and a flood would take every node out of the officers' rotation.
pub(super) fn pacer(api: &Api, is_check: bool) -> &Pacer {
    if is_check { &api.0.health_checks } else { &api.0.anonymous }
}

/// Delays a response unless its request had a valid session.
pub(super) async fn paced(pacer: &Pacer, address: IpAddr, response: Response) -> Response {
    if response.extensions().get::<Authenticated>().is_none() {
        let bytes = response.body().size_hint().lower();
        pacer.wait(address, bytes).await;
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_that_only_resembles_reserved_prefix_is_public() {
        assert!(
            ["/", "/entri2/0", "/mejaku/0", "/api/v10", "/log/keys", "/lapor/1/ppwp"]
                .into_iter()
                .all(is_public)
        );
        assert!(
            !["/entri", "/entri/sw.js", "/meja/akun", "/api/v1", "/api/v1/me"].into_iter().any(is_public)
        );
    }
}
