//! The lock that protects the backups in a bucket. Without it, `prune` could remove a file that a new backup reuses.
//!
//! Invariant: a command writes its own lock object before it lists the other lock objects. If two commands race, at
//! least one therefore sees the other's lock. This avoids conditional writes, which some object stores lack.

use bucket::Bucket;
use cluster::{Clock as _, SystemClock};
use node_client::transfer::upload;
use node_setup::failure::Failure;
use node_setup::text;

use crate::cli::recover::attachments::is_hexadecimal;

pub(super) const LOCKS: &str = "locks";
/// A lock of this age, by the object store's clock, counts as abandoned by a killed command.
const STALE_S: i64 = 30 * 60;
/// The holder fails if it has not renewed the lock for this long. Shorter than `STALE_S`.
const HELD_MS_MAX: u64 = 20 * 60_000;
const RENEWAL_MS: u64 = 60_000;

pub(super) struct Lock<'a> {
    bucket: &'a Bucket,
    key: String,
    /// Wall time of the last renewal. Unlike an `Instant`, wall time advances while the machine sleeps.
    renewed_ms: u64,
}

impl<'a> Lock<'a> {
    /// Runs `work` while no other command changes these backups.
    pub(super) async fn hold<T>(
        bucket: &'a Bucket,
        work: impl AsyncFnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let key = format!("{LOCKS}/{}", uuid::Uuid::new_v4().simple());
        let mut lock = Self { bucket, key, renewed_ms: SystemClock.now().0 };
        let done = match lock.acquire().await {
            Ok(()) => work(&mut lock).await,
            Err(failure) => Err(failure),
        };
        // Best effort: a lock that is not removed expires.
        drop(bucket.remove(&lock.key).await);
        done
    }

    async fn acquire(&self) -> Result<(), Failure> {
        upload(self.bucket, &self.key, b"1\n".as_slice()).await?;
        let locks = self.bucket.entries(&format!("{LOCKS}/")).await?.files.into_iter();
        // Ignore files that are not named like locks: other programs may use the same folder.
        let locks = locks.filter(|file| is_hexadecimal(&file.name, 32));
        let (own, others): (Vec<_>, Vec<_>) = locks
            .map(|file| (format!("{LOCKS}/{}", file.name), file.written_s))
            .partition(|(key, _)| *key == self.key);
        let unlisted =
            || text!("penyimpanan tidak mendaftar objek baru", "the store does not list a new object");
        let (_, now_s) = own.first().ok_or_else(|| Failure::unavailable(unlisted()))?;
        for (key, written_s) in others {
            if now_s - written_s < STALE_S {
                return Err(Failure::precondition(text!(
                    "`rakit backup` lain sedang berjalan; bila sudah mati, tunggu 30 menit atau hapus {key}",
                    "another `rakit backup` is running; if it was killed, wait 30 minutes or delete {key}"
                )));
            }
            self.bucket.remove(&key).await?;
        }
        Ok(())
    }

    /// Renews the lock when due, and fails if it has expired. Call it before each change.
    pub(super) async fn renew(&mut self) -> Result<(), Failure> {
        let now_ms = SystemClock.now().0;
        let age_ms = now_ms.abs_diff(self.renewed_ms);
        if age_ms > HELD_MS_MAX {
            return Err(Failure::unavailable(text!(
                "satu langkah makan waktu lebih dari 20 menit, jadi kuncinya habis; jalankan lagi",
                "one step took over 20 minutes, so the lock has expired; run it again"
            )));
        }
        if age_ms > RENEWAL_MS {
            upload(self.bucket, &self.key, b"1\n".as_slice()).await?;
            self.renewed_ms = now_ms;
        }
        Ok(())
    }
}
