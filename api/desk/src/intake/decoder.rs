//! Threads that decode untrusted files: at most one for each core, within a memory budget.
//!
//! They run at low priority, so uploads do not slow down the writes of forms. A decoder panic fails only its own file.

use std::num::NonZero;
use std::sync::Arc;
use std::time::Duration;

use api_contract::error::{Code, Problem};
use api_http::limits::UPLOAD_TURN_MS_MAX;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::timeout;

/// The `nice` value of decoder threads. The public listener's threads use the same value.
const NICENESS: i32 = 10;
/// Memory budget for all running decoders, and for their results until those are stored. One image of the largest
/// allowed size needs most of it.
const MEMORY_BYTES_MAX: u32 = 512 * 1024 * 1024;
const TURN_MAX: Duration = Duration::from_millis(UPLOAD_TURN_MS_MAX);

/// The threads and the memory that decoders share.
pub(super) struct Decoders {
    threads: Arc<Semaphore>,
    memory: Arc<Semaphore>,
}

/// Reserves one decoder thread, and memory, for one file.
pub(super) struct DecoderPermit([OwnedSemaphorePermit; 2]);

impl Default for Decoders {
    fn default() -> Self {
        Self::new(std::thread::available_parallelism().map_or(1, NonZero::get))
    }
}

impl Decoders {
    fn new(threads: usize) -> Self {
        let memory = Semaphore::new(MEMORY_BYTES_MAX as usize);
        Self { threads: Arc::new(Semaphore::new(threads)), memory: Arc::new(memory) }
    }

    /// Waits for a decoder thread and for `bytes` of memory; fails with 503 on timeout. A file that needs more than the
    /// whole memory budget is decoded while no other decoder runs.
    pub(super) async fn reserve(&self, bytes: u64) -> Result<DecoderPermit, Problem> {
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX).min(MEMORY_BYTES_MAX);
        let both = async {
            let memory = Arc::clone(&self.memory).acquire_many_owned(bytes).await.ok()?;
            Some(DecoderPermit([memory, Arc::clone(&self.threads).acquire_owned().await.ok()?]))
        };
        timeout(TURN_MAX, both).await.ok().flatten().ok_or_else(|| Problem::new(Code::Overloaded))
    }
}

impl DecoderPermit {
    /// Runs `work` on its own thread. Returns the result with the reserved memory. If the caller gives up, the memory
    /// is released when the work ends.
    pub(super) async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<(T, OwnedSemaphorePermit), Problem> {
        let (reply, answer) = oneshot::channel();
        let started = std::thread::Builder::new().name("photos".to_owned()).spawn(move || {
            // On Linux this affects only the calling thread.
            if rustix::process::setpriority_process(None, NICENESS).is_err() {
                tracing::debug!(niceness = NICENESS, "cannot lower the thread's priority");
            }
            let done = work();
            let [memory, thread] = self.0;
            drop(thread);
            // Ignore a failed send: it only means that the request was cancelled.
            drop(reply.send((done, memory)));
        });
        if let Err(error) = started {
            tracing::error!(%error, "cannot start a thread to decode an upload; check the limit of tasks");
            return Err(Problem::new(Code::Overloaded));
        }
        timeout(TURN_MAX, answer).await.map_err(|_| Problem::new(Code::Overloaded))?.map_err(|_| {
            tracing::error!("the decoder panicked on an upload; the file was refused");
            Problem::invalid_form("", texts::upload_unreadable())
        })
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn decoder_panic_fails_only_the_current_file() {
        let decoders = Decoders::new(1);
        let permit = decoders.reserve(u64::MAX).await.unwrap();
        let problem = permit.run(|| assert!(std::env::args().count() == 0)).await.unwrap_err();
        assert_eq!(problem.code, Code::InvalidForm);
        assert_eq!(decoders.reserve(u64::MAX).await.unwrap().run(|| 7).await.unwrap().0, 7);
    }

    #[tokio::test]
    async fn result_of_a_decoder_keeps_its_memory_but_not_its_thread() {
        let decoders = Decoders::new(1);
        let _result =
            decoders.reserve((MEMORY_BYTES_MAX - 1).into()).await.unwrap().run(|| ()).await.unwrap();
        assert!(decoders.reserve(2).now_or_never().is_none());
        assert!(decoders.reserve(1).now_or_never().is_some());
    }

    #[tokio::test]
    async fn decoder_lowers_only_its_own_priority() {
        let niceness = || rustix::process::getpriority_process(None).unwrap();
        let before = niceness();
        assert!(Decoders::new(1).reserve(1).await.unwrap().run(niceness).await.unwrap().0 >= 10);
        assert_eq!(niceness(), before);
    }

    #[tokio::test]
    async fn decoder_permits_are_limited_by_threads_and_memory() {
        let decoders = Decoders::new(2);
        let reserve = |bytes: u32| decoders.reserve(bytes.into()).now_or_never().map(Result::unwrap);
        let large = reserve(MEMORY_BYTES_MAX - 10).unwrap();
        assert!(reserve(11).is_none(), "no memory");
        let _small = reserve(5).unwrap();
        assert!(reserve(1).is_none(), "no thread");
        drop(large);
        assert!(reserve(11).is_some());
    }
}
