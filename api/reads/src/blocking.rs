//! Runs slow work (milliseconds or more) on blocking threads, so that it does not delay other requests.
//!
//! Each kind of work has its own concurrency limit, and queued jobs hold no thread. One kind therefore cannot starve
//! another of threads.

use std::net::IpAddr;
use std::sync::Arc;

use api_contract::error::{Code, Problem};
use tokio::sync::Semaphore;

use crate::slots::SlotPool;

/// A bounded queue for one kind of blocking work. Clones share the limits.
#[derive(Clone)]
pub struct BlockingPool {
    slots: SlotPool,
    turns: Arc<Semaphore>,
}

impl BlockingPool {
    /// `slots` limits the total number of queued and running jobs. `at_once` limits the number of running jobs.
    pub fn new(slots: SlotPool, at_once: usize) -> Self {
        Self { slots, turns: Arc::new(Semaphore::new(at_once)) }
    }

    /// Queues `work` and returns its result. Fails with 429 if `address` has reached its per-address limit, and with
    /// 503 if the queue is full.
    pub async fn run<T: Send + 'static>(
        &self,
        address: IpAddr,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let place = self.slots.take(address)?;
        in_turn(&self.turns, move || {
            let _place = place;
            work()
        })
        .await
    }
}

/// Waits for one of `turns`, then runs `work` on a blocking thread. The turn is held until the work ends, even if the
/// caller stops waiting.
pub async fn in_turn<T: Send + 'static>(
    turns: &Arc<Semaphore>,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let turn = Arc::clone(turns).acquire_owned().await.map_err(|_| Problem::new(Code::Overloaded))?;
    let done = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        work()
    });
    done.await.map_err(|_| Problem::new(Code::Internal))
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[tokio::test]
    async fn queued_jobs_are_included_in_the_per_address_limit() {
        let address = IpAddr::from([192, 0, 2, 1]);
        let pool = BlockingPool::new(SlotPool::new(3, 3), 1);
        let (release, released) = mpsc::channel::<()>();
        let first = pool.run(address, move || released.recv().is_ok());
        let others = async {
            let mut second = Box::pin(pool.run(address, || ()));
            assert!(futures_util::poll!(&mut second).is_pending(), "one is at work");
            let mut third = Box::pin(pool.run(address, || ()));
            assert!(futures_util::poll!(&mut third).is_pending());
            let refused = pool.run(address, || ()).await.map_err(|problem| problem.code);
            assert_eq!(refused, Err(Code::TooManyRequests));
            // A cancelled request frees its slot.
            drop(second);
            release.send(()).unwrap();
            third.await.unwrap();
        };
        let (worked, ()) = tokio::join!(first, others);
        assert!(worked.unwrap());
    }
}
