//! Error responses to peer requests.

use http::StatusCode;

use crate::attachments::AttachmentFailure;
use crate::rpc::identity::IdentityError;
use crate::rpc::wire::WireError;

pub(super) struct Refusal(pub(super) StatusCode, pub(super) String);

impl Refusal {
    pub(super) fn unknown_route() -> Self {
        Self(StatusCode::NOT_FOUND, "this release does not know the request".into())
    }

    pub(super) fn bad(error: impl std::fmt::Display) -> Self {
        Self(StatusCode::BAD_REQUEST, error.to_string())
    }

    pub(super) fn unavailable(error: impl std::fmt::Display) -> Self {
        Self(StatusCode::SERVICE_UNAVAILABLE, error.to_string())
    }
}

impl From<IdentityError> for Refusal {
    fn from(error: IdentityError) -> Self {
        Self(StatusCode::FORBIDDEN, error.to_string())
    }
}

impl From<WireError> for Refusal {
    fn from(error: WireError) -> Self {
        Self::bad(error)
    }
}

impl From<AttachmentFailure> for Refusal {
    fn from(error: AttachmentFailure) -> Self {
        Self::bad(error)
    }
}
