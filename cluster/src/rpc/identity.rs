//! The identity header, which names the sender and the receiver of every request.
//!
//! Invariant: a request is served only if the cluster, the epoch, both node ids and both incarnations match.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use std::sync::atomic::{AtomicU64, Ordering};

use bytes::BytesMut;
use http::{HeaderMap, HeaderValue};
use tally::ids::{NodeId, unhex};

use super::wire::record::record;
use super::wire::{Field as _, Reader, WireError, Writer};
use crate::dial::PeerIdentity;

pub(crate) const HEADER: &str = "rakit-peer";
/// The response header in which a refusing node reports its epoch.
pub(crate) const EPOCH_HEADER: &str = "rakit-epoch";

record! {
    /// The content of the identity header.
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    struct Envelope {
        cluster: [u8; 16],
        epoch: u64,
        from: NodeId,
        from_incarnation: [u8; 16],
        from_edge: bool,
        to: NodeId,
        to_incarnation: [u8; 16],
    }
}

/// Why a request is refused before it is read.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub(crate) enum IdentityError {
    #[error("the request has no valid identity header")]
    Missing,
    #[error("the request is for another cluster")]
    Cluster,
    #[error(
        "the request is of epoch {theirs}, this node's is {ours}: one of the two histories was abandoned"
    )]
    Epoch { theirs: u64, ours: u64 },
    #[error("the certificate is of node {certificate}, the request says node {claimed}")]
    Certificate { certificate: u64, claimed: u64 },
    #[error("the certificate and the request differ about the role")]
    Role,
    #[error("the request is for node {wanted}, this is node {actual}")]
    Receiver { wanted: u64, actual: u64 },
    #[error("node {0} has another incarnation than the membership names: it lost its log; it must rejoin")]
    Incarnation(u64),
    #[error(
        "node {0} is not a member: it was removed or never added; numbers are never reused, so rejoin \
         with `rakit join --again`"
    )]
    NotAMember(u64),
    #[error("two machines run as node {0}; the one that is not at its address is a clone and stops")]
    Cloned(u64),
    #[error("an edge node may not do that")]
    EdgeForbidden,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct LocalIdentity {
    pub(crate) cluster: [u8; 16],
    pub(crate) epoch: u64,
    pub(crate) node: NodeId,
    pub(crate) incarnation: [u8; 16],
    pub(crate) edge: bool,
}

impl LocalIdentity {
    pub(crate) fn envelope(&self, to: NodeId, to_incarnation: [u8; 16]) -> Envelope {
        Envelope {
            cluster: self.cluster,
            epoch: self.epoch,
            from: self.node,
            from_incarnation: self.incarnation,
            from_edge: self.edge,
            to,
            to_incarnation,
        }
    }

    /// Checks a request's envelope against this node's identity and the sender's certificate. If the sender is a known
    /// member, also checks its incarnation.
    pub(crate) fn check(
        &self,
        envelope: &Envelope,
        certificate: &PeerIdentity,
        known_incarnation: Option<[u8; 16]>,
    ) -> Result<(), IdentityError> {
        if envelope.cluster != self.cluster || certificate.cluster != self.cluster {
            return Err(IdentityError::Cluster);
        }
        if envelope.epoch != self.epoch {
            return Err(IdentityError::Epoch { theirs: envelope.epoch, ours: self.epoch });
        }
        if envelope.from != certificate.node {
            return Err(IdentityError::Certificate {
                certificate: certificate.node.0,
                claimed: envelope.from.0,
            });
        }
        if envelope.from_edge != certificate.edge {
            return Err(IdentityError::Role);
        }
        if envelope.to != self.node {
            return Err(IdentityError::Receiver { wanted: envelope.to.0, actual: self.node.0 });
        }
        if envelope.to_incarnation != self.incarnation {
            return Err(IdentityError::Incarnation(self.node.0));
        }
        if known_incarnation.is_some_and(|known| known != envelope.from_incarnation) {
            return Err(IdentityError::Incarnation(envelope.from.0));
        }
        Ok(())
    }
}

/// The highest epoch that a voter of this cluster has reported. All lower epochs are obsolete, and a node that still
/// runs in a lower epoch must stop.
#[derive(Debug, Default)]
pub(crate) struct NewestEpoch(AtomicU64);

impl NewestEpoch {
    /// Records the epoch of a peer that has a voter's certificate for this cluster.
    pub(crate) fn record(&self, epoch: u64) {
        self.0.fetch_max(epoch, Ordering::Relaxed);
    }

    /// Records the peer's epoch from the headers of a response in which the peer refused a request.
    pub(crate) fn record_header(&self, headers: &HeaderMap) {
        if let Some(epoch) = headers.get(EPOCH_HEADER).and_then(|value| value.to_str().ok()?.parse().ok()) {
            self.record(epoch);
        }
    }

    /// The newest epoch that has been reported, if it is higher than this node's epoch, `own`.
    pub(crate) fn after(&self, own: u64) -> Option<u64> {
        Some(self.0.load(Ordering::Relaxed)).filter(|newest| *newest > own)
    }
}

impl Envelope {
    /// Encodes the envelope as hexadecimal digits.
    pub(crate) fn to_header(self) -> HeaderValue {
        let mut writer = Writer::new(BytesMut::with_capacity(80));
        writer.u8(1);
        self.write(&mut writer);
        let digits = tally::ids::hex(&writer.into_bytes());
        // Hex digits are always a valid header value, so the empty fallback is never used. If it were, the peer would
        // refuse the request.
        HeaderValue::from_str(&digits).unwrap_or_else(|_| HeaderValue::from_static(""))
    }

    pub(crate) fn from_header(value: &HeaderValue) -> Result<Self, IdentityError> {
        const DIGITS_MAX: usize = 512;
        let digits = Some(value.as_bytes()).filter(|digits| digits.len() <= DIGITS_MAX);
        let bytes = digits.and_then(unhex).ok_or(IdentityError::Missing)?;
        Self::decode(Reader::new(bytes.into())).map_err(|_| IdentityError::Missing)
    }

    fn decode(mut reader: Reader) -> Result<Self, WireError> {
        let format = reader.u8()?;
        if format != 1 {
            return Err(WireError::Format(format));
        }
        let envelope = Self::read(&mut reader)?;
        reader.end()?;
        Ok(envelope)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MYSELF: LocalIdentity =
        LocalIdentity { cluster: [1; 16], epoch: 2, node: NodeId(3), incarnation: [4; 16], edge: false };
    const SENDER: LocalIdentity =
        LocalIdentity { cluster: [1; 16], epoch: 2, node: NodeId(5), incarnation: [6; 16], edge: false };
    const CERTIFICATE: PeerIdentity = PeerIdentity { cluster: [1; 16], node: NodeId(5), edge: false };

    #[test]
    fn envelope_round_trips_through_header() {
        let envelope = SENDER.envelope(NodeId(3), [4; 16]);
        let header = envelope.to_header();
        assert_eq!(Envelope::from_header(&header), Ok(envelope));
        for broken in ["", "0", "zz", "01", "0201010101"] {
            let header = HeaderValue::from_static(broken);
            assert_eq!(Envelope::from_header(&header), Err(IdentityError::Missing), "{broken}");
        }
    }

    #[test]
    fn highest_epoch_from_valid_headers_is_remembered() {
        let newest = NewestEpoch::default();
        let said = |value: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(EPOCH_HEADER, HeaderValue::from_static(value));
            headers
        };
        newest.record_header(&HeaderMap::new());
        newest.record_header(&said("nonsense"));
        newest.record_header(&said("2"));
        assert_eq!((newest.after(1), newest.after(2)), (Some(2), None));
        newest.record_header(&said("1"));
        assert_eq!(newest.after(1), Some(2));
    }

    #[test]
    fn identity_check_rejects_each_mismatch() {
        let good = SENDER.envelope(NodeId(3), [4; 16]);
        assert_eq!(MYSELF.check(&good, &CERTIFICATE, Some([6; 16])), Ok(()));
        assert_eq!(MYSELF.check(&good, &CERTIFICATE, None), Ok(()));
        let refused = |envelope: Envelope, certificate: PeerIdentity| {
            MYSELF.check(&envelope, &certificate, Some([6; 16])).unwrap_err()
        };
        assert_eq!(refused(Envelope { cluster: [9; 16], ..good }, CERTIFICATE), IdentityError::Cluster);
        assert_eq!(refused(good, PeerIdentity { cluster: [9; 16], ..CERTIFICATE }), IdentityError::Cluster);
        assert_eq!(
            refused(Envelope { epoch: 1, ..good }, CERTIFICATE),
            IdentityError::Epoch { theirs: 1, ours: 2 }
        );
        assert_eq!(
            refused(good, PeerIdentity { node: NodeId(7), ..CERTIFICATE }),
            IdentityError::Certificate { certificate: 7, claimed: 5 }
        );
        assert_eq!(refused(good, PeerIdentity { edge: true, ..CERTIFICATE }), IdentityError::Role);
        assert_eq!(
            refused(Envelope { to: NodeId(8), ..good }, CERTIFICATE),
            IdentityError::Receiver { wanted: 8, actual: 3 }
        );
        assert_eq!(
            refused(Envelope { to_incarnation: [0; 16], ..good }, CERTIFICATE),
            IdentityError::Incarnation(3)
        );
        assert_eq!(MYSELF.check(&good, &CERTIFICATE, Some([0; 16])), Err(IdentityError::Incarnation(5)));
    }
}
