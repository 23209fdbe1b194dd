//! The only `ioctl` of this crate: shuts down an ext4 file system to simulate a power loss.
//!
//! Contains unsafe code and is listed in `ARCHITECTURE.md` for that.

use std::os::fd::AsFd;

use rustix::ioctl::{Opcode, Setter, ioctl};

/// `FS_IOC_SHUTDOWN`, `_IOR('X', 125, u32)`.
const SHUTDOWN: Opcode = 0x8004_587d;
/// Flag for the shutdown `ioctl`: do not flush the data or the journal before shutting down.
const NO_LOG_FLUSH: u32 = 2;

/// Shuts down the file system that contains `folder`. Unflushed writes are lost.
///
/// # Errors
/// When the file system does not support the call, or the caller lacks the privilege.
pub(crate) fn without_flush(folder: impl AsFd) -> rustix::io::Result<()> {
    #[expect(unsafe_code, reason = "the kernel reads one u32 through the pointer, which outlives the call")]
    unsafe {
        ioctl(folder, Setter::<SHUTDOWN, u32>::new(NO_LOG_FLUSH))
    }
}
