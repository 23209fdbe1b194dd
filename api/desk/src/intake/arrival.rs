//! Receives an upload's body into a temporary file, where it stays until it is scanned.
//!
//! The upload has a deadline, a size limit and a minimum rate. Only one chunk is held in memory.

use std::time::Duration;

use api_contract::error::Problem;
use api_contract::limits::{UPLOAD_BYTES_MAX, UPLOAD_PACE_BYTES, UPLOAD_PACE_MS};
use api_http::limits::UPLOAD_MS_MAX;
use api_reads::ports::ScratchFile;
use api_reads::problems::too_large;
use axum::body::Body;
use bytes::{Bytes, BytesMut};
use http_body_util::BodyExt as _;
use tally::units;
use tokio::time::{Instant, timeout_at};

use super::slots::UploadSlot;

/// Size of the write buffer. It is small, because each of thousands of slow uploads has one.
const PART_BYTES: usize = 16 * 1024;

/// Enforces an upload's deadline and minimum rate.
struct UploadDeadline {
    ends: Instant,
    /// The end of the current rate window. `window_bytes` counts the bytes received in it.
    window_end: Instant,
    window_bytes: u64,
}

impl UploadDeadline {
    fn new() -> Self {
        let now = Instant::now();
        Self {
            ends: now + Duration::from_millis(UPLOAD_MS_MAX),
            window_end: now + Duration::from_millis(UPLOAD_PACE_MS),
            window_bytes: 0,
        }
    }

    /// Fails if the deadline has passed, or if too few bytes arrived in the rate window that has just ended.
    fn check(&mut self, now: Instant) -> Result<(), Problem> {
        if now >= self.ends {
            return Err(too_slow());
        }
        if now >= self.window_end {
            if self.window_bytes < UPLOAD_PACE_BYTES {
                return Err(too_slow());
            }
            self.window_end = now + Duration::from_millis(UPLOAD_PACE_MS);
            self.window_bytes = 0;
        }
        Ok(())
    }

    fn next_check(&self) -> Instant {
        self.window_end.min(self.ends)
    }
}

fn too_slow() -> Problem {
    Problem::invalid_field("", texts::upload_late())
}

/// Receives the whole body and returns its size in bytes.
pub(super) async fn receive(
    mut body: Body,
    slot: &mut UploadSlot,
    file: &mut dyn ScratchFile,
) -> Result<u64, Problem> {
    let mut pace = UploadDeadline::new();
    let mut size = 0_u64;
    let mut part = BytesMut::new();
    loop {
        let Ok(frame) = timeout_at(pace.next_check(), body.frame()).await else {
            pace.check(Instant::now())?;
            continue;
        };
        let Some(frame) = frame else { break };
        let frame = frame.map_err(|_| Problem::invalid_field("", texts::upload_cut()))?;
        let Ok(data) = frame.into_data() else { continue };
        let length = units::to_u64(data.len());
        size = slot.grow(length)?;
        if size > UPLOAD_BYTES_MAX {
            return Err(too_large());
        }
        pace.window_bytes += length;
        pace.check(Instant::now())?;
        part.extend_from_slice(&data);
        if part.len() >= PART_BYTES {
            file.write(part.split().freeze()).await?;
        }
    }
    file.write(Bytes::from(part)).await?;
    Ok(size)
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use futures_util::future::BoxFuture;
    use futures_util::stream;

    use super::*;
    use api_contract::error::Code;
    use api_reads::ports::{AttachmentError, Content};

    #[derive(Default)]
    struct Memory(Vec<u8>);

    impl Content for Memory {
        fn read(&self, _: u64, _: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
            async { Ok(Bytes::new()) }.boxed()
        }
    }

    impl ScratchFile for Memory {
        fn write(&mut self, bytes: Bytes) -> BoxFuture<'_, Result<(), AttachmentError>> {
            self.0.extend_from_slice(&bytes);
            async { Ok(()) }.boxed()
        }
    }

    /// Receives a body into `memory`, using an upload slot from a new pool.
    async fn receive_into(memory: &mut Memory, body: Body) -> Result<u64, Problem> {
        let mut slot = super::super::slots::UploadSlots::new(1).take(tally::ids::AccountId(1)).unwrap();
        receive(body, &mut slot, memory).await
    }

    /// A body that yields `bytes` every `every_ms` milliseconds.
    fn trickling_body(bytes: usize, every_ms: u64) -> Body {
        let drops = stream::unfold((), move |()| async move {
            tokio::time::sleep(Duration::from_millis(every_ms)).await;
            Some((Ok::<_, std::io::Error>(Bytes::from(vec![0; bytes])), ()))
        });
        Body::from_stream(drops)
    }

    #[tokio::test(start_paused = true)]
    async fn slow_or_stalled_upload_is_refused() {
        for (bytes, every_ms) in [(1, 100), (500, 1_000), (1_000_000, 40_000)] {
            let began = Instant::now();
            let problem =
                receive_into(&mut Memory::default(), trickling_body(bytes, every_ms)).await.unwrap_err();
            assert_eq!(problem.code, Code::BadRequest);
            assert!(began.elapsed() <= Duration::from_millis(UPLOAD_PACE_MS + 1), "{:?}", began.elapsed());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn endless_upload_hits_deadline_or_size_limit() {
        let began = Instant::now();
        let problem = receive_into(&mut Memory::default(), trickling_body(2_000, 1_000)).await.unwrap_err();
        assert_eq!(problem.code, Code::BadRequest);
        assert!(began.elapsed() <= Duration::from_millis(UPLOAD_MS_MAX + 1), "{:?}", began.elapsed());
        let problem = receive_into(&mut Memory::default(), trickling_body(1_000_000, 1)).await.unwrap_err();
        assert_eq!(problem.code, Code::TooLarge);
    }

    #[tokio::test]
    async fn received_file_equals_the_request_body() {
        let bytes: Vec<u8> = (0..700_000_u32).map(|place| place.to_le_bytes()[1]).collect();
        let mut memory = Memory::default();
        assert_eq!(receive_into(&mut memory, Body::from(bytes.clone())).await.unwrap(), 700_000);
        assert_eq!(memory.0, bytes);
    }
}
