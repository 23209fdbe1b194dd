//! Distinguishes authenticated requests from anonymous ones on the `officer` listener.

use api_contract::routes::PublicCall;

use super::health;

/// Exempts a response from pacing, the rate limit for anonymous traffic. A response is exempt if its request had a
/// valid session or opened one, or if the node could not check the request's token.
#[derive(Clone, Copy)]
pub(super) struct PacingExemption;

pub(super) fn is_below(path: &str, root: &str) -> bool {
    path.strip_prefix(root).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Whether a path belongs to the API. API paths need a token, even if they match no route.
pub(super) fn is_guarded(path: &str) -> bool {
    path == const { PublicCall::GetOpenApi.route().path } || is_below(path, "/api/v1")
}

/// Whether a path is a public page. That is any path outside the API, the entry app's files, the back office and the
/// health check.
pub(super) fn is_public(path: &str) -> bool {
    !is_guarded(path) && !is_below(path, "/entri") && !is_below(path, "/meja") && path != health::READY
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_path_prefixes_match_only_whole_segments() {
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
