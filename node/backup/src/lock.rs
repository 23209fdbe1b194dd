//! The lock that protects the backups in a bucket. Without it, `prune` could remove a file that a new backup reuses.
//!
//! Invariant: a command writes its own lock object before it lists the other lock objects. If two commands race, at
//! least one therefore sees the other's lock. This avoids conditional writes, which some object stores lack.
//!
//! A lock object holds `1` and a newline. A key that cannot delete releases its lock by making the object empty.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use bucket::Bucket;
use bytes::Bytes;
use cluster::{Clock as _, SystemClock};
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::shutdown::Signals;
use node_setup::text;
use signal_hook::consts::{SIGINT, SIGTERM};

use crate::attachment_files::is_hexadecimal;

pub(crate) const LOCKS: &str = "locks";
/// A lock of this age, by the object store's clock, counts as abandoned by a killed command.
const STALE_S: i64 = 30 * 60;
/// The holder fails if it has not renewed the lock for this long. Shorter than `STALE_S`.
const HELD_MS_MAX: u64 = 20 * 60_000;
const RENEWAL_MS: u64 = 60_000;
const HELD: &[u8] = b"1\n";
/// Old locks that one command removes. More would take so long that its own lock could expire.
const REMOVALS_MAX: usize = 1_000;
/// Longest wait for the release after a signal. systemd kills a command 90 s after its SIGTERM.
const RELEASE_AFTER_SIGNAL_MAX: Duration = Duration::from_mins(1);

/// Whether this process holds no lock.
static IS_FREE: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| Arc::new(AtomicBool::new(true)));
/// Whether something ends the process on a signal that arrives after a lock was released.
static ARE_SIGNALS_HANDLED: AtomicBool = AtomicBool::new(false);

/// For a command that listens for SIGINT and SIGTERM itself. It calls [`wait_until_free`] before it exits.
pub(crate) fn leave_signals_to_caller() {
    ARE_SIGNALS_HANDLED.store(true, Ordering::SeqCst);
}

/// Waits until another thread has released its lock. After [`RELEASE_AFTER_SIGNAL_MAX`], the lock is left to expire.
pub(crate) async fn wait_until_free() {
    let began = tokio::time::Instant::now();
    while !IS_FREE.load(Ordering::SeqCst) && began.elapsed() < RELEASE_AFTER_SIGNAL_MAX {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

pub(crate) struct Lock<'a> {
    bucket: &'a Bucket,
    key: String,
    /// Wall time of the last renewal. Unlike an `Instant`, wall time advances while the machine sleeps.
    renewed_ms: u64,
}

impl<'a> Lock<'a> {
    /// Runs `work` while no other command changes these backups. SIGINT and SIGTERM cancel `work` and release the
    /// lock. A process holds one lock at a time.
    pub(crate) async fn hold<T>(
        bucket: &'a Bucket,
        work: impl AsyncFnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let key = format!("{LOCKS}/{}", uuid::Uuid::new_v4().simple());
        let mut lock = Self { bucket, key, renewed_ms: SystemClock.now().0 };
        let mut signals = Signals::listen()?;
        // Tokio never removes its signal handlers, so later steps of the command would ignore the signals.
        if !ARE_SIGNALS_HANDLED.swap(true, Ordering::SeqCst) {
            for signal in [SIGINT, SIGTERM] {
                signal_hook::flag::register_conditional_default(signal, Arc::clone(&IS_FREE))
                    .map_err(|error| Failure::failed(error.to_string()))?;
            }
        }
        IS_FREE.store(false, Ordering::SeqCst);
        let locked = async {
            let done = match lock.acquire().await {
                Ok(()) => work(&mut lock).await,
                Err(failure) => Err(failure),
            };
            (done, lock.release().await)
        };
        let ended = tokio::select! {
            biased;
            signal = signals.next() => Err(signal),
            ended = Box::pin(locked) => Ok(ended),
        };
        let (done, is_free) = match ended {
            Ok(ended) => ended,
            Err(signal) => {
                let stopped = Failure::unavailable(text!(
                    "dihentikan oleh {signal}; jalankan lagi",
                    "stopped by {signal}; run it again"
                ));
                let released = tokio::time::timeout(RELEASE_AFTER_SIGNAL_MAX, lock.release()).await;
                (Err(stopped), released.unwrap_or(false))
            }
        };
        IS_FREE.store(true, Ordering::SeqCst);
        if !is_free {
            let key = &lock.key;
            print_error(&text!(
                "peringatan: kunci {key} mungkin tertinggal; kunci itu habis sesudah 30 menit",
                "warning: the lock {key} may be left behind; it expires after 30 minutes"
            ));
        }
        done
    }

    /// Returns whether the lock is released.
    async fn release(&self) -> bool {
        self.bucket.remove(&self.key).await.is_ok()
            || self.bucket.upload_bytes(&self.key, Bytes::new()).await.is_ok()
    }

    async fn acquire(&self) -> Result<(), Failure> {
        self.bucket.upload_bytes(&self.key, HELD.into()).await?;
        let locks = self.bucket.entries(&format!("{LOCKS}/")).await?.files.into_iter();
        // Ignore files that are not named like locks: other programs may use the same folder.
        let locks = locks.filter(|file| is_hexadecimal(&file.name, 32));
        let (own, others): (Vec<_>, Vec<_>) =
            locks.map(|file| (format!("{LOCKS}/{}", file.name), file)).partition(|(key, _)| *key == self.key);
        let unlisted =
            || text!("penyimpanan tidak mendaftar objek baru", "the store does not list a new object");
        let (_, own) = own.first().ok_or_else(|| Failure::unavailable(unlisted()))?;
        let held = others.iter().find(|(_, file)| file.size > 0 && own.written_s - file.written_s < STALE_S);
        if let Some((key, _)) = held {
            return Err(Failure::precondition(text!(
                "`rakit backup` lain sedang berjalan; bila sudah mati, tunggu 30 menit atau hapus {key}",
                "another `rakit backup` is running; if it was killed, wait 30 minutes or delete {key}"
            )));
        }
        for (key, _) in others.iter().take(REMOVALS_MAX) {
            // Released and expired locks do no harm, so a key that cannot delete leaves them.
            if self.bucket.remove(key).await.is_err() {
                break;
            }
        }
        Ok(())
    }

    /// Renews the lock when due, and fails if it has expired. Call it before each change.
    pub(crate) async fn renew(&mut self) -> Result<(), Failure> {
        let now_ms = SystemClock.now().0;
        let age_ms = now_ms.abs_diff(self.renewed_ms);
        if age_ms > HELD_MS_MAX {
            return Err(Failure::unavailable(text!(
                "satu langkah makan waktu lebih dari 20 menit, jadi kuncinya habis; jalankan lagi",
                "one step took over 20 minutes, so the lock has expired; run it again"
            )));
        }
        if age_ms > RENEWAL_MS {
            self.bucket.upload_bytes(&self.key, HELD.into()).await?;
            self.renewed_ms = now_ms;
        }
        Ok(())
    }
}
