//! Streamed bodies, such as attachments and exports, for clients that may read slowly.
//!
//! Invariant: a download holds one slot and keeps one chunk in memory. It ends when the client has read the last byte
//! or falls below the minimum rate. So the size of a download bounds its duration.

use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use api_contract::error::Problem;
use api_contract::limits::{DOWNLOAD_MS_MAX, DOWNLOAD_PART_BYTES, UPLOAD_BYTES_MAX};
use api_reads::ports::Content;
use api_reads::slots::SlotPermit;
use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use futures_util::stream;
use http_body::{Body as _, Frame, SizeHint};
use tally::units;
use tokio::time::Instant;

use super::HandlerState;

/// Minimum download rate: a client must read this many bytes in each [`DOWNLOAD_MS_MAX`] period. That is about 1
/// Mbit/s.
const PACE_BYTES: u64 = 32 * 1024 * 1024;

// Even at the minimum rate, the largest attachment must download within one `DOWNLOAD_MS_MAX` period.
const _: () = assert!(UPLOAD_BYTES_MAX <= PACE_BYTES);

struct Download {
    content: Arc<dyn Content>,
    offset: u64,
    /// The next target offset. The download is aborted if it has not reached this offset by the time `ends`.
    due: u64,
    ends: Instant,
    _place: SlotPermit,
}

impl Download {
    fn new(content: Arc<dyn Content>, place: SlotPermit) -> Self {
        Self { content, offset: 0, due: PACE_BYTES, ends: next_check(), _place: place }
    }

    /// Advances the offset past a chunk. Once the offset reaches `due`, sets the next target offset and deadline.
    fn advance(&mut self, part: &Bytes) {
        self.offset += units::to_u64(part.len());
        if self.offset >= self.due {
            self.due = self.offset + PACE_BYTES;
            self.ends = next_check();
        }
    }
}

fn next_check() -> Instant {
    Instant::now() + Duration::from_millis(DOWNLOAD_MS_MAX)
}

pub(super) fn body(content: Arc<dyn Content>, place: SlotPermit) -> Body {
    Body::from_stream(stream::try_unfold(Download::new(content, place), async |mut download| {
        if Instant::now() >= download.ends {
            return Err(std::io::Error::from(std::io::ErrorKind::TimedOut));
        }
        let part = download.content.read(download.offset, DOWNLOAD_PART_BYTES).await;
        let part = part.map_err(|error| {
            tracing::error!(%error, "download aborted: could not read its content");
            std::io::Error::other(error)
        })?;
        if part.is_empty() {
            return Ok(None);
        }
        download.advance(&part);
        Ok(Some((part, download)))
    }))
}

/// Takes a download slot for a response larger than one chunk. The slots bound the memory and bandwidth that such
/// responses use.
pub(super) fn in_slot(
    state: &HandlerState,
    address: IpAddr,
    response: Response,
) -> Result<Response, Problem> {
    if response.body().size_hint().lower() <= units::to_u64(DOWNLOAD_PART_BYTES) {
        return Ok(response);
    }
    let slot = Arc::new(state.downloads().take(address)?);
    let mut response = response.map(|body| with_guard(body, Arc::clone(&slot)));
    response.extensions_mut().insert(DownloadSlot(slot));
    Ok(response)
}

/// A response's download slot. A layer that replaces the body, such as compression, attaches the slot to the new body.
#[derive(Clone)]
pub(super) struct DownloadSlot(pub(super) Arc<SlotPermit>);

/// Wraps `body` so that the guard (`kept`) lives until the client has read the last chunk. The body is sent in chunks.
/// If it were sent in one piece, the guard would be dropped at once, even for a slow client.
pub(super) fn with_guard(body: Body, kept: impl Send + Unpin + 'static) -> Body {
    Body::new(GuardedBody { body, rest: Bytes::new(), _kept: kept })
}

struct GuardedBody<T> {
    body: Body,
    /// Bytes read from the body but not yet passed on.
    rest: Bytes,
    _kept: T,
}

impl<T: Unpin> http_body::Body for GuardedBody<T> {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if self.rest.is_empty() {
            match ready!(Pin::new(&mut self.body).poll_frame(context))
                .map(|frame| frame.map(Frame::into_data))
            {
                Some(Ok(Ok(data))) => self.rest = data,
                Some(Ok(Err(other))) => return Poll::Ready(Some(Ok(other))),
                Some(Err(error)) => return Poll::Ready(Some(Err(error))),
                None => return Poll::Ready(None),
            }
        }
        let length = self.rest.len().min(DOWNLOAD_PART_BYTES);
        Poll::Ready(Some(Ok(Frame::data(self.rest.split_to(length)))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let rest = units::to_u64(self.rest.len());
        let body = self.body.size_hint();
        body.exact().map_or_else(SizeHint::default, |exact| SizeHint::with_exact(exact + rest))
    }
}

#[cfg(test)]
mod tests {
    use std::net::IpAddr;

    use futures_util::FutureExt as _;
    use futures_util::future::BoxFuture;
    use http_body_util::BodyExt as _;

    use super::*;
    use api_reads::ports::AttachmentError;
    use api_reads::slots::SlotPool;

    /// Test content that consists of the given number of zero bytes.
    struct Zeros(u64);

    impl Content for Zeros {
        fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
            let left = usize::try_from(self.0 - offset).unwrap();
            async move { Ok(Bytes::from(vec![0; length.min(left)])) }.boxed()
        }
    }

    /// Downloads `bytes`, reading one chunk every `every_ms`. Returns whether it finished and how long it took.
    async fn download(bytes: u64, every_ms: u64) -> (bool, Duration) {
        let place = SlotPool::new(1, 1).take(IpAddr::from([192, 0, 2, 1])).unwrap();
        let (mut body, began) = (body(Arc::new(Zeros(bytes)), place), Instant::now());
        while let Some(part) = body.frame().await {
            if part.is_err() {
                return (false, began.elapsed());
            }
            tokio::time::sleep(Duration::from_millis(every_ms)).await;
        }
        (true, began.elapsed())
    }

    #[tokio::test(start_paused = true)]
    async fn download_is_aborted_only_below_minimum_rate() {
        let once = Duration::from_millis(DOWNLOAD_MS_MAX);
        let (whole, lasted) = download(3 * PACE_BYTES, 500).await;
        assert!(whole && lasted > 2 * once, "{lasted:?}");
        for (bytes, every_ms) in [(3 * PACE_BYTES, 700), (UPLOAD_BYTES_MAX, 2_000)] {
            let (whole, lasted) = download(bytes, every_ms).await;
            assert!(!whole && lasted < once + Duration::from_secs(3), "{bytes}: {lasted:?}");
        }
    }

    #[tokio::test]
    async fn download_guard_is_held_until_the_last_chunk_is_read() {
        let kept = Arc::new(());
        let bytes: Vec<u8> = (0..=u8::MAX).cycle().take(2 * DOWNLOAD_PART_BYTES + 1).collect();
        let mut body = with_guard(Body::from(bytes.clone()), Arc::clone(&kept));
        assert_eq!(http_body::Body::size_hint(&body).exact(), Some(131_073), "it has its length");
        let mut taken = Vec::new();
        while !http_body::Body::is_end_stream(&body) {
            assert_eq!(Arc::strong_count(&kept), 2);
            let part = body.frame().await.unwrap().unwrap().into_data().unwrap();
            assert!(part.len() <= DOWNLOAD_PART_BYTES);
            taken.extend_from_slice(&part);
        }
        drop(body);
        assert!(taken == bytes && Arc::strong_count(&kept) == 1);
    }
}
