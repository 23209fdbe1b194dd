//! Finds the real client address behind trusted proxies, from the PROXY protocol or `X-Forwarded-For`.
//!
//! Only configured proxies are trusted. From any other peer, a PROXY header is a protocol error and `X-Forwarded-For`
//! is ignored. `X-Forwarded-For` is read from right to left, up to the first address that is not a proxy. Entries
//! further left come from the client and may be forged.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::str::FromStr as _;

use http::HeaderMap;
use ipnet::IpNet;
use ppp::{v1, v2};
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;

/// Bytes needed to distinguish PROXY versions 1 and 2 (section 2 of the specification).
const BEGIN_BYTES: usize = 8;
/// Maximum length of a version 1 header, including CRLF.
const LINE_BYTES_MAX: usize = 107;
/// Length of the fixed part of a PROXY version 2 header.
const FIXED_BYTES: usize = 16;
/// Maximum length of the variable part of a version 2 header: addresses and TLVs.
const REST_BYTES_MAX: usize = 2_048;

/// The trusted proxies of a listener.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Proxies {
    networks: Vec<IpNet>,
    /// Whether connections from these proxies start with a PROXY header.
    headers: bool,
}

impl Proxies {
    /// Parses the proxies' addresses (`192.0.2.1`) and networks (`10.0.0.0/8`). If `headers` is true, every connection
    /// from these proxies must start with a PROXY header of version 1 or 2. On failure, returns the first invalid
    /// entry.
    pub fn parse<'a>(texts: impl IntoIterator<Item = &'a str>, headers: bool) -> Result<Self, &'a str> {
        let network = |text: &'a str| {
            let single = text.parse::<IpAddr>().map(IpNet::from);
            single.or_else(|_| text.parse::<IpNet>()).map_err(|_| text)
        };
        let networks: Result<Vec<IpNet>, &str> = texts.into_iter().map(network).collect();
        Ok(Self { networks: networks?, headers })
    }

    pub fn contains(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        self.networks.iter().any(|network| network.contains(&address))
    }

    /// Returns the client address of a new connection: the socket's peer, or the source in a proxy's PROXY header.
    /// Consumes the header and nothing after it.
    pub(super) async fn read_client_address(
        &self,
        connection: &mut TcpStream,
        remote: SocketAddr,
    ) -> io::Result<SocketAddr> {
        if !self.headers || !self.contains(remote.ip()) {
            return Ok(remote);
        }
        let mut begin = [0; BEGIN_BYTES];
        connection.read_exact(&mut begin).await?;
        let named = if begin.starts_with(v1::PROTOCOL_PREFIX.as_bytes()) {
            read_v1_header(connection, &begin).await?
        } else {
            read_v2_header(connection, begin).await?
        };
        // Fall back to the peer's address if the header has no client address, as in a proxy's health check.
        Ok(named.unwrap_or(remote))
    }

    /// Returns the client address of a request. If trusted proxies put one in `X-Forwarded-For`, returns that address.
    /// Otherwise returns `connection`.
    pub(super) fn client(&self, connection: IpAddr, headers: &HeaderMap) -> IpAddr {
        let mut client = connection.to_canonical();
        let forwarded_for = headers.get_all("x-forwarded-for").iter().rev();
        // Split as bytes, so that invalid UTF-8 from the client cannot hide the entries that proxies appended.
        let forwarded_for = forwarded_for.flat_map(|value| value.as_bytes().rsplit(|byte| *byte == b','));
        for part in forwarded_for {
            if !self.contains(client) {
                break;
            }
            let text = std::str::from_utf8(part).unwrap_or_default();
            let Some(before) = parse_forwarded(text.trim()) else { break };
            client = before.to_canonical();
        }
        client
    }
}

/// Parses one `X-Forwarded-For` entry. Some proxies include the port.
fn parse_forwarded(text: &str) -> Option<IpAddr> {
    let address = IpAddr::from_str(text).ok();
    address.or_else(|| SocketAddr::from_str(text).ok().map(|socket| socket.ip()))
}

fn invalid_data(error: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error.to_string())
}

/// Reads the rest of a PROXY protocol v1 header, which is one line of text.
async fn read_v1_header(connection: &mut TcpStream, begin: &[u8]) -> io::Result<Option<SocketAddr>> {
    let mut header = begin.to_vec();
    let mut peeked = [0; LINE_BYTES_MAX];
    while !header.ends_with(b"\n") {
        let space_left = LINE_BYTES_MAX - header.len();
        let (space, _) = peeked.split_at_mut(space_left);
        let available = connection.peek(space).await?;
        let line_end = space.iter().take(available).position(|byte| *byte == b'\n');
        let (part, _) = space.split_at_mut(line_end.map_or(available, |end| end + 1));
        if part.is_empty() {
            return Err(invalid_data("unterminated PROXY header"));
        }
        // Consume the peeked bytes; this cannot block.
        connection.read_exact(part).await?;
        header.extend_from_slice(part);
    }
    let header = v1::Header::try_from(header.as_slice()).map_err(invalid_data)?;
    Ok(match header.addresses {
        v1::Addresses::Tcp4(named) => Some((named.source_address, named.source_port).into()),
        v1::Addresses::Tcp6(named) => Some((named.source_address, named.source_port).into()),
        v1::Addresses::Unknown => None,
    })
}

/// Reads the rest of a version 2 header: the fixed part, then the variable part whose length it gives.
async fn read_v2_header(
    connection: &mut TcpStream,
    begin: [u8; BEGIN_BYTES],
) -> io::Result<Option<SocketAddr>> {
    let mut fixed = [0; FIXED_BYTES];
    let (start, unread) = fixed.split_at_mut(BEGIN_BYTES);
    start.copy_from_slice(&begin);
    connection.read_exact(unread).await?;
    if !fixed.starts_with(v2::PROTOCOL_PREFIX) {
        return Err(invalid_data("missing PROXY header from a trusted proxy"));
    }
    let [.., high, low] = fixed;
    let rest_bytes = usize::from(u16::from_be_bytes([high, low]));
    if rest_bytes > REST_BYTES_MAX {
        return Err(invalid_data("PROXY header is too long"));
    }
    let mut rest = vec![0; rest_bytes];
    connection.read_exact(&mut rest).await?;
    let header = [fixed.as_slice(), rest.as_slice()].concat();
    let header = v2::Header::try_from(header.as_slice()).map_err(invalid_data)?;
    Ok(match (header.command, header.addresses) {
        (v2::Command::Local, _) | (_, v2::Addresses::Unspecified | v2::Addresses::Unix(_)) => None,
        (v2::Command::Proxy, v2::Addresses::IPv4(named)) => {
            Some((named.source_address, named.source_port).into())
        }
        (v2::Command::Proxy, v2::Addresses::IPv6(named)) => {
            Some((named.source_address, named.source_port).into())
        }
    })
}

#[cfg(test)]
#[path = "proxies_tests.rs"]
mod tests;
