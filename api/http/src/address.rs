//! A client's address, and the grouping of addresses for per-address limits.

use std::convert::Infallible;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use axum_core::extract::FromRequestParts;
use http::request::Parts;

/// Request extension with the socket's peer address.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct RemoteAddress(pub SocketAddr);

/// Request extension with the client's address, resolved through trusted proxies.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ClientAddress(pub IpAddr);

impl<S: Sync> FromRequestParts<S> for ClientAddress {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(Self(client_address(&parts.extensions)))
    }
}

/// The request's [`ClientAddress`], or else the socket's peer address.
pub fn client_address(extensions: &http::Extensions) -> IpAddr {
    let client = extensions.get::<ClientAddress>().map(|address| address.0);
    let socket = extensions.get::<RemoteAddress>().map(|address| address.0.ip());
    client.or(socket).unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED))
}

/// The key of all per-address limits: an IPv4 address, or the /64 prefix of an IPv6 address, since one subscriber
/// controls a whole /64 (RFC 6177).
pub fn subscriber(address: IpAddr) -> IpAddr {
    const HOST_BITS: u32 = 64;
    match address.to_canonical() {
        IpAddr::V4(address) => IpAddr::V4(address),
        IpAddr::V6(address) => {
            let network = address.to_bits() >> HOST_BITS << HOST_BITS;
            IpAddr::V6(Ipv6Addr::from_bits(network))
        }
    }
}
