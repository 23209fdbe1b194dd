//! Size limits and timeouts of a listener.
//!
//! Every limit is finite.

use std::time::Duration;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Limits {
    /// Maximum open connections. Further ones are closed immediately.
    pub connections_max: usize,
    /// Maximum concurrent TLS handshakes. One address may run an eighth of them, but at least 8. Further handshakes
    /// wait up to [`Self::handshake_timeout`].
    pub handshakes_max: usize,
    /// Timeout for each setup step: the PROXY header, the first byte, the wait for a slot, and the handshake.
    pub handshake_timeout: Duration,
    /// Timeout from the first to the last byte of a request head.
    pub header_timeout: Duration,
    /// How long a connection may have no request in flight. Checked periodically, so the close can come later.
    pub idle_timeout: Duration,
    /// Timeout from receiving the request head until the response head is ready. It must exceed 30 s, the maximum
    /// duration of a long poll on `/changes`.
    pub request_timeout: Duration,
    /// Timeout from the request head to the last byte of the request body.
    pub body_timeout: Duration,
    /// Longer timeouts for the upload endpoints, if the listener has any.
    pub upload: Option<UploadLimits>,
    /// Timeout for a write that makes no progress.
    pub write_timeout: Duration,
    /// Size of an HTTP/1 connection's read and write buffers, in bytes. A request head can grow to twice this size
    /// before it is refused, because a single read can append this many bytes to an almost full buffer. An HTTP/2
    /// connection buffers up to four times this size.
    pub buffer_bytes_max: usize,
    /// Maximum concurrent streams per HTTP/2 connection.
    pub streams_max: u32,
    pub header_list_bytes_max: u32,
    /// Grace period at shutdown. Connections still open after it are aborted.
    pub shutdown_timeout: Duration,
}

/// Timeouts for endpoints that receive large bodies.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct UploadLimits {
    /// The endpoints' paths. Only POST requests match.
    pub paths: &'static [&'static str],
    /// Replaces [`Limits::body_timeout`].
    pub body_timeout: Duration,
    /// Replaces [`Limits::request_timeout`].
    pub request_timeout: Duration,
}

impl UploadLimits {
    /// The timeouts for photo uploads. They cover the transfer on the slowest supported link, the virus scan, the wait
    /// for the decoder thread, decoding, and replication to a majority. A load in the back office gets them too.
    const fn attachments() -> Self {
        Self {
            paths: &["/api/v1/attachments", "/meja/pemilihan", "/meja/kartu", "/meja/unggah"],
            // One second longer than the handler's timeout, so that the client gets the handler's error message.
            body_timeout: Duration::from_millis(UPLOAD_MS_MAX + 1_000),
            request_timeout: Duration::from_millis(UPLOAD_MS_MAX + 3 * UPLOAD_TURN_MS_MAX),
        }
    }
}

impl Limits {
    /// The limits that apply to a request with this method and path.
    #[must_use]
    pub fn of(&self, method: &http::Method, path: &str) -> Self {
        let upload =
            self.upload.filter(|upload| method == http::Method::POST && upload.paths.contains(&path));
        match upload {
            None => *self,
            Some(upload) => {
                Self { body_timeout: upload.body_timeout, request_timeout: upload.request_timeout, ..*self }
            }
        }
    }

    pub const fn public() -> Self {
        Self {
            connections_max: 8_192,
            handshakes_max: 256,
            handshake_timeout: Duration::from_secs(5),
            header_timeout: Duration::from_secs(10),
            idle_timeout: Duration::from_secs(30),
            request_timeout: Duration::from_secs(35),
            body_timeout: Duration::from_secs(10),
            upload: None,
            write_timeout: Duration::from_secs(30),
            buffer_bytes_max: 16 * 1024,
            streams_max: 64,
            header_list_bytes_max: 16 * 1024,
            shutdown_timeout: Duration::from_secs(5),
        }
    }

    /// Defaults for the officer listener. It allows fewer connections than the public listener, and more time for a
    /// request body: enough for a 4 MiB batch on a slow link.
    pub const fn officer() -> Self {
        Self {
            connections_max: 4_096,
            body_timeout: Duration::from_secs(30),
            upload: Some(UploadLimits::attachments()),
            idle_timeout: Duration::from_mins(1),
            buffer_bytes_max: 64 * 1024,
            shutdown_timeout: Duration::from_secs(10),
            ..Self::public()
        }
    }

    /// Defaults for a listener that serves readers and officers. It has the officers' timeouts, and the readers' small
    /// buffers.
    pub const fn origin() -> Self {
        Self { buffer_bytes_max: Self::public().buffer_bytes_max, ..Self::officer() }
    }

    /// Defaults for the ops listener, which serves a few operators who may upload master data.
    pub const fn ops() -> Self {
        Self {
            connections_max: 64,
            handshakes_max: 8,
            body_timeout: Duration::from_secs(30),
            buffer_bytes_max: 64 * 1024,
            ..Self::public()
        }
    }
}

/// Longest time an upload may take to arrive, in milliseconds.
pub const UPLOAD_MS_MAX: u64 = 120_000;

/// Timeout in milliseconds for one stage of processing an upload. It applies separately to the wait for a processing
/// permit, the wait for a decoder thread, and the decoding.
pub const UPLOAD_TURN_MS_MAX: u64 = 60_000;
