//! Lets only one follower write to a place.
//!
//! In a directory, the lease is a file lock. In a bucket, it is an object `locks/follower-ID` that its holder keeps
//! writing. Invariant: as with [`crate::lock`], a follower writes its own object before it lists the others.

use std::time::Duration;

use bucket::Bucket;
use bytes::Bytes;
use node_setup::failure::Failure;
use node_setup::text;
use store::RocksDisk;
use store::engine::Disk;
use tokio::time::Instant;

use crate::lock::LOCKS;
use crate::log_files::LOG;
use crate::place::Place;

const PREFIX: &str = "follower-";
const RENEWAL: Duration = Duration::from_secs(4);
/// A lease of this age, by the store's clock, has lost its holder.
const EXPIRY_S: i64 = 15;
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Lease {
    place: Place,
    key: String,
    file: Option<<RocksDisk as Disk>::Lock>,
    renewed_at: Option<Instant>,
}

impl Lease {
    /// Waits for the lease of a killed follower to expire. Fails if another follower is alive.
    pub(crate) async fn acquire(place: &Place) -> Result<Self, Failure> {
        let key = format!("{LOCKS}/{PREFIX}{}", uuid::Uuid::new_v4().simple());
        let mut lease = Self { place: place.shared(), key, file: None, renewed_at: None };
        let Some(bucket) = place.bucket.clone() else { return lease.renew().await.map(|()| lease) };
        // An empty object claims nothing, and shows the store's time.
        let first = lease.rival(&bucket, Bytes::new()).await?;
        let mut rival = first;
        while rival.is_some() && rival == first {
            tokio::time::sleep(POLL_INTERVAL).await;
            rival = lease.rival(&bucket, Bytes::new()).await?;
        }
        if rival.is_some() {
            lease.release().await;
            return Err(lease.taken());
        }
        lease.renew().await.map(|()| lease)
    }

    fn taken(&self) -> Failure {
        let shown = self.place.name.display();
        Failure::unavailable(text!(
            "{shown}: `rakit backup follow` lain sudah menulis ke sini",
            "{shown}: another `rakit backup follow` already writes here"
        ))
    }

    /// Writes the own object. Returns when another valid lease was last written.
    async fn rival(&self, bucket: &Bucket, content: Bytes) -> Result<Option<i64>, Failure> {
        bucket.upload_bytes(&self.key, content).await?;
        let mut leases = bucket.entries(&format!("{LOCKS}/")).await?.files;
        leases.retain(|file| file.name.starts_with(PREFIX));
        let (own, others): (Vec<_>, Vec<_>) =
            leases.into_iter().partition(|file| self.key.ends_with(&file.name));
        let now_s = own.first().map_or(i64::MIN, |own| own.written_s);
        let is_valid = |written_s: &i64| now_s.saturating_sub(*written_s) < EXPIRY_S;
        Ok(others.iter().filter(|file| file.size > 0).map(|file| file.written_s).filter(is_valid).max())
    }

    /// Call it before each write. Fails if another follower has the lease.
    pub(crate) async fn renew(&mut self) -> Result<(), Failure> {
        let Some(bucket) = self.place.bucket.clone() else { return self.lock_directory() };
        if self.renewed_at.is_some_and(|at| at.elapsed() < RENEWAL) {
            return Ok(());
        }
        let began = Instant::now();
        if self.rival(&bucket, Bytes::from_static(b"1\n")).await?.is_some() {
            // Step back, so that the other one goes on.
            bucket.upload_bytes(&self.key, Bytes::new()).await?;
            return Err(self.taken());
        }
        self.renewed_at = Some(began);
        Ok(())
    }

    /// Locks again if the lock's file has vanished with the rest of the directory.
    fn lock_directory(&mut self) -> Result<(), Failure> {
        let folder = self.place.dir().join(LOG);
        if self.file.is_some() && folder.join("LOCK").exists() {
            return Ok(());
        }
        self.file = None;
        // These faults can pass, and systemd would not restart the unit after a failed precondition.
        let failed = |error| Failure::unavailable(format!("{}: {error}", folder.display()));
        self.place.create().map_err(failed)?;
        self.file = RocksDisk::new(&folder).lock().map_err(failed)?;
        if self.file.is_some() { Ok(()) } else { Err(self.taken()) }
    }

    pub(crate) async fn release(&self) {
        if let Some(bucket) = &self.place.bucket
            && bucket.remove(&self.key).await.is_err()
        {
            // A key that cannot delete empties it. If that fails too, the lease expires.
            drop(bucket.upload_bytes(&self.key, Bytes::new()).await);
        }
    }
}
