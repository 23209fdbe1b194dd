//! The node's single thread for decoding untrusted files.
//!
//! It handles one file at a time, which bounds the memory for pixels. It runs at low priority, so uploads do not slow
//! down reports. A decoder panic fails only that file.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use api_contract::error::{Code, Problem};
use api_http::limits::UPLOAD_TURN_MS_MAX;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

/// The same niceness as the public listener's threads.
const NICENESS: i32 = 10;

type Work = Box<dyn FnOnce() + Send>;

/// A handle to the decoder thread.
pub(super) struct DecoderThread {
    turns: Arc<Semaphore>,
    /// `None` if the thread failed to start. All uploads are then refused.
    queue: Option<mpsc::Sender<Work>>,
}

/// A permit to submit one file to the thread.
pub(super) struct DecoderPermit(OwnedSemaphorePermit);

impl DecoderThread {
    /// Starts the thread, which exits when this value is dropped.
    pub(super) fn start() -> Self {
        let (queue, mut works) = mpsc::channel::<Work>(1);
        let started = std::thread::Builder::new().name("photos".to_owned()).spawn(move || {
            // On Linux this affects only the calling thread.
            if rustix::process::setpriority_process(None, NICENESS).is_err() {
                tracing::warn!(niceness = NICENESS, "cannot lower the thread's priority");
            }
            while let Some(work) = works.blocking_recv() {
                work();
            }
        });
        if let Err(error) = &started {
            tracing::error!(%error, "cannot start the photo decoder thread; uploads are refused until the node restarts");
        }
        Self { turns: Arc::new(Semaphore::new(1)), queue: started.is_ok().then_some(queue) }
    }

    /// Waits for a permit; fails with 503 on timeout. The upload slots bound the number of waiters.
    pub(super) async fn turn(&self) -> Result<DecoderPermit, Problem> {
        let turn = Arc::clone(&self.turns).acquire_owned();
        let turn = tokio::time::timeout(Duration::from_millis(UPLOAD_TURN_MS_MAX), turn).await;
        turn.ok().and_then(Result::ok).map(DecoderPermit).ok_or_else(|| Problem::new(Code::Overloaded))
    }

    /// Runs `work` on the thread. The permit is released when the work ends, even if the caller gives up earlier.
    pub(super) async fn work<T: Send + 'static>(
        &self,
        turn: DecoderPermit,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let (reply, answer) = oneshot::channel();
        let work = Box::new(move || {
            let done = catch_unwind(AssertUnwindSafe(work));
            drop(turn.0);
            // The request may have been cancelled.
            drop(reply.send(done));
        });
        let overloaded = || Problem::new(Code::Overloaded);
        let queue = self.queue.as_ref().ok_or_else(overloaded)?;
        queue.try_send(work).map_err(|_| overloaded())?;
        let answer = tokio::time::timeout(Duration::from_millis(UPLOAD_TURN_MS_MAX), answer).await;
        match answer {
            Ok(Ok(Ok(done))) => Ok(done),
            Ok(Ok(Err(_panic))) => {
                tracing::error!("the decoder panicked on an upload; the file was refused");
                Err(Problem::invalid_form("", texts::upload_unreadable()))
            }
            Ok(Err(_)) | Err(_) => Err(overloaded()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_panic_ends_its_own_work_only() {
        let workshop = DecoderThread::start();
        let turn = workshop.turn().await.unwrap();
        let problem = workshop.work(turn, || assert!(std::env::args().count() == 0)).await.unwrap_err();
        assert_eq!(problem.code, Code::InvalidForm);
        let turn = workshop.turn().await.unwrap();
        assert_eq!(workshop.work(turn, || 7).await.unwrap(), 7);
    }
}
