//! The request types of the peer protocol, their URIs, and which peers may send them.
//!
//! Invariant: a URI never changes, because nodes of different releases share a cluster.

/// The scheme and authority of every peer request.
const ORIGIN: &str = "https://rakit";

/// A type of peer request. `docs/developing/peer-protocol.md` describes each.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Route {
    Append,
    Heartbeat,
    Vote,
    PreVote,
    Transfer,
    Fenced,
    Hello,
    ReadIndex,
    Forward,
    ForwardStream,
    Change,
    Points,
    Sums,
    Secret,
    Report,
    SnapshotOffer,
    SnapshotStream,
    SnapshotFinish,
    AttachmentHold,
    AttachmentRead,
    AttachmentCheck,
    AttachmentLacking,
}

impl Route {
    const ALL: [Self; 22] = [
        Self::Append,
        Self::Heartbeat,
        Self::Vote,
        Self::PreVote,
        Self::Transfer,
        Self::Fenced,
        Self::Hello,
        Self::ReadIndex,
        Self::Forward,
        Self::ForwardStream,
        Self::Change,
        Self::Points,
        Self::Sums,
        Self::Secret,
        Self::Report,
        Self::SnapshotOffer,
        Self::SnapshotStream,
        Self::SnapshotFinish,
        Self::AttachmentHold,
        Self::AttachmentRead,
        Self::AttachmentCheck,
        Self::AttachmentLacking,
    ];

    /// The route of a request path, or `None` if this release does not know it.
    pub(crate) fn of_path(path: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|route| route.uri().strip_prefix(ORIGIN) == Some(path))
    }

    pub(crate) const fn uri(self) -> &'static str {
        match self {
            Self::Append => "https://rakit/peer/1/append",
            Self::Heartbeat => "https://rakit/peer/1/heartbeat",
            Self::Vote => "https://rakit/peer/1/vote",
            Self::PreVote => "https://rakit/peer/1/pre-vote",
            Self::Transfer => "https://rakit/peer/1/transfer",
            Self::Fenced => "https://rakit/peer/1/fenced",
            Self::Hello => "https://rakit/peer/1/hello",
            Self::ReadIndex => "https://rakit/peer/1/read-index",
            Self::Forward => "https://rakit/peer/1/forward",
            Self::ForwardStream => "https://rakit/peer/1/forward-stream",
            Self::Change => "https://rakit/peer/1/change",
            Self::Points => "https://rakit/peer/1/points",
            Self::Sums => "https://rakit/peer/1/sums",
            Self::Secret => "https://rakit/peer/1/secret",
            Self::Report => "https://rakit/peer/1/report",
            Self::SnapshotOffer => "https://rakit/peer/1/snapshot/offer",
            Self::SnapshotStream => "https://rakit/peer/1/snapshot/stream",
            Self::SnapshotFinish => "https://rakit/peer/1/snapshot/finish",
            Self::AttachmentHold => "https://rakit/peer/1/blob/hold",
            Self::AttachmentRead => "https://rakit/peer/1/blob/read",
            Self::AttachmentCheck => "https://rakit/peer/1/blob/check",
            Self::AttachmentLacking => "https://rakit/peer/1/blob/lacking",
        }
    }

    /// Whether an edge may send this request. An edge may read, fetch attachments, send greetings and compare state
    /// hashes. It may not vote, forward writes, change the membership or lead.
    pub(crate) const fn is_open_to_edges(self) -> bool {
        matches!(self, Self::ReadIndex | Self::Hello | Self::Points | Self::Sums | Self::AttachmentRead)
    }

    /// Whether the leader refuses this request from a node that is not a member.
    pub(crate) const fn is_for_members_only(self) -> bool {
        matches!(self, Self::Hello | Self::Forward | Self::ForwardStream | Self::Change | Self::ReadIndex)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_route_round_trips_through_its_path() {
        for route in Route::ALL {
            assert_eq!(Route::of_path(http::Uri::from_static(route.uri()).path()), Some(route));
        }
        assert_eq!(Route::of_path("/peer/1/snapshot/"), None);
    }
}
