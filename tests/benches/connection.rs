//! A minimal client for requests with a body, over TLS, as HTTP/1.1 or HTTP/2. A general-purpose client would use more
//! CPU time than the servers that it measures.
//!
//! Invariant: one request is in flight at a time. Response headers of HTTP/2 are not decoded; callers check the body.

use std::io::{self, Write as _};
use std::sync::Arc;

use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::wire::whole;

/// Frame types and flags of RFC 9113, section 6.
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RESET: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GO_AWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;
const END_STREAM: u8 = 1;
const ACKNOWLEDGEMENT: u8 = 1;
const END_HEADERS: u8 = 4;
const FRAME_HEADER_BYTES: usize = 9;
/// The size of the HTTP/2 flow-control window. A connection receives fewer bytes than this in a run, so one window
/// update is enough.
const WINDOW_BYTES: u32 = 1 << 30;

#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum Protocol {
    Http1,
    Http2,
}

/// One request. Over HTTP/2 its body must fit into one frame of 16 KiB.
pub(crate) struct Request<'a> {
    pub(crate) method: &'a str,
    pub(crate) path: &'a str,
    pub(crate) headers: &'a [(&'a str, &'a str)],
    pub(crate) body: &'a [u8],
}

/// One keep-alive connection.
pub(crate) struct Connection {
    stream: TlsStream<TcpStream>,
    protocol: Protocol,
    next_stream: u32,
    output: Vec<u8>,
    input: Vec<u8>,
    body: Vec<u8>,
}

impl Connection {
    /// Connects to `https://ADDRESS:PORT`.
    pub(crate) async fn open(url: &str, authority_pem: &[u8], protocol: Protocol) -> Self {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(CertificateDer::pem_slice_iter(authority_pem).flatten());
        let mut config = ClientConfig::builder().with_root_certificates(roots).with_no_client_auth();
        let name: &[u8] = if protocol == Protocol::Http1 { b"http/1.1" } else { b"h2" };
        config.alpn_protocols = vec![name.to_vec()];
        let socket = TcpStream::connect(url.trim_start_matches("https://")).await.expect("a connection");
        socket.set_nodelay(true).expect("a socket option");
        let host = ServerName::from(socket.peer_addr().expect("a peer").ip());
        let stream = TlsConnector::from(Arc::new(config)).connect(host, socket).await.expect("a handshake");
        let mut output = Vec::new();
        if protocol == Protocol::Http2 {
            output.extend_from_slice(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
            frame(&mut output, SETTINGS, 0, 0, &[]);
            frame(&mut output, WINDOW_UPDATE, 0, 0, &WINDOW_BYTES.to_be_bytes());
        }
        Self { stream, protocol, next_stream: 1, output, input: Vec::new(), body: Vec::new() }
    }

    /// Sends a request and returns the body of its response.
    pub(crate) async fn send(&mut self, request: &Request<'_>) -> Result<&[u8], String> {
        self.body.clear();
        let sent = match self.protocol {
            Protocol::Http1 => self.http1(request).await,
            Protocol::Http2 => self.http2(request).await,
        };
        sent.map(|()| self.body.as_slice()).map_err(|error| error.to_string())
    }

    async fn http1(&mut self, request: &Request<'_>) -> io::Result<()> {
        let Request { method, path, headers, body } = request;
        write!(self.output, "{method} {path} HTTP/1.1\r\nhost: bench\r\ncontent-length: {}\r\n", body.len())?;
        for (name, value) in *headers {
            write!(self.output, "{name}: {value}\r\n")?;
        }
        self.output.extend_from_slice(b"\r\n");
        self.output.extend_from_slice(body);
        loop {
            self.exchange().await?;
            if let Some(answer) = whole(&self.input).filter(|answer| answer.bytes <= self.input.len()) {
                self.body.extend_from_slice(&self.input[answer.head_bytes..answer.bytes]);
                self.input.clear();
                return Ok(());
            }
        }
    }

    async fn http2(&mut self, request: &Request<'_>) -> io::Result<()> {
        let stream = self.next_stream;
        self.next_stream += 2;
        let target = [
            (":method", request.method),
            (":scheme", "https"),
            (":authority", "bench"),
            (":path", request.path),
        ];
        let mut block = Vec::with_capacity(512);
        for (name, value) in target.iter().chain(request.headers) {
            // Encode the header as an HPACK literal without indexing (RFC 7541, section 6.2.2).
            block.push(0);
            for text in [name, value] {
                block.push(
                    u8::try_from(text.len()).ok().filter(|length| *length < 127).expect("a short header"),
                );
                block.extend_from_slice(text.as_bytes());
            }
        }
        frame(&mut self.output, HEADERS, END_HEADERS, stream, &block);
        frame(&mut self.output, DATA, END_STREAM, stream, request.body);
        while !self.take_frames()? {
            self.exchange().await?;
        }
        Ok(())
    }

    /// Handles the complete frames that have arrived. Returns whether the response has ended.
    fn take_frames(&mut self) -> io::Result<bool> {
        while let Some(&[high, middle, low, kind, flags, ..]) = self.input.first_chunk::<FRAME_HEADER_BYTES>()
        {
            let length = usize::from(high) << 16 | usize::from(middle) << 8 | usize::from(low);
            let Some(payload) = self.input[FRAME_HEADER_BYTES..].get(..length) else { break };
            match kind {
                DATA => self.body.extend_from_slice(payload),
                SETTINGS if flags == 0 => frame(&mut self.output, SETTINGS, ACKNOWLEDGEMENT, 0, &[]),
                PING if flags == 0 => frame(&mut self.output, PING, ACKNOWLEDGEMENT, 0, payload),
                RESET | GO_AWAY => return Err(io::Error::other(format!("frame {kind}: {payload:?}"))),
                _ => {}
            }
            self.input.drain(..FRAME_HEADER_BYTES + length);
            if matches!(kind, DATA | HEADERS) && flags & END_STREAM != 0 {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Sends the pending output, then waits for more input.
    async fn exchange(&mut self) -> io::Result<()> {
        self.stream.write_all(&self.output).await?;
        self.stream.flush().await?;
        self.output.clear();
        self.input.reserve(4_096);
        if self.stream.read_buf(&mut self.input).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(())
    }
}

fn frame(output: &mut Vec<u8>, kind: u8, flags: u8, stream: u32, payload: &[u8]) {
    output.extend_from_slice(&u32::try_from(payload.len()).expect("a small frame").to_be_bytes()[1..]);
    output.extend_from_slice(&[kind, flags]);
    output.extend_from_slice(&stream.to_be_bytes());
    output.extend_from_slice(payload);
}
