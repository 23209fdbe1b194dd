//! Lists the attachments in a data directory, and carries them over into a new one. Attachments are not part of the
//! replicated state, so after a recovery only the surviving nodes have them.
//!
//! Invariant: the old data directories keep every attachment, and the new directory gets the same bytes under the same
//! name. Hard links are safe, because only the virus scan result in an attachment's file ever changes.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use node_setup::durable::{create_directory, link};
use rustix::fs::syncfs;

/// Attachment directory inside a data directory; see `docs/developing/data-format.md`.
pub(crate) const ATTACHMENTS: &str = "blobs";

/// Links or copies the attachments of an old data directory into a new one. Returns how many were added.
pub fn carry_over(old: &Path, new: &Path) -> io::Result<u64> {
    let (old, new) = (old.join(ATTACHMENTS), new.join(ATTACHMENTS));
    let mut taken = 0_u64;
    for shard in &shards(&old)? {
        let (from, to) = (old.join(shard), new.join(shard));
        create_directory(&to)?;
        for name in &names(&from)? {
            let place = to.join(name);
            if !place.exists() {
                link(&from.join(name), &place)?;
                taken += 1;
            }
        }
    }
    if taken > 0 {
        // One flush of the file system instead of one for each attachment.
        syncfs(File::open(&new)?)?;
    }
    Ok(taken)
}

/// The directories that hold attachments, below [`ATTACHMENTS`].
pub(crate) fn shards(attachments: &Path) -> io::Result<Vec<String>> {
    Ok(entries(attachments)?.into_iter().filter(|name| is_hexadecimal(name, 3)).collect())
}

pub(crate) fn names(shard: &Path) -> io::Result<Vec<String>> {
    Ok(entries(shard)?.into_iter().filter(|name| is_hexadecimal(name, 64)).collect())
}

/// The names of the entries in a directory; empty if the directory does not exist.
fn entries(directory: &Path) -> io::Result<Vec<String>> {
    let names = match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        names => names?,
    };
    names.filter_map(|entry| entry.map(|entry| entry.file_name().into_string().ok()).transpose()).collect()
}

pub(crate) fn is_hexadecimal(name: &str, length: usize) -> bool {
    name.len() == length && name.bytes().all(|digit| digit.is_ascii_hexdigit())
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "files of a node that is not there")]
mod tests {
    use super::*;

    #[test]
    fn recovery_keeps_attachments_from_all_surviving_nodes() {
        let folder = tempfile::tempdir().expect("a folder");
        let [one, other, new] = ["one", "other", "new"].map(|name| folder.path().join(name));
        let attachment = |data: &Path, digit: &str| {
            let shard = data.join(ATTACHMENTS).join(digit.repeat(3));
            fs::create_dir_all(&shard).expect("a directory");
            let place = shard.join(digit.repeat(64));
            fs::write(&place, digit).expect("a file");
            place
        };
        let (both, _) = (attachment(&one, "a"), attachment(&other, "a"));
        attachment(&other, "b");
        fs::create_dir_all(one.join("blobs/staging")).expect("a directory");
        fs::write(one.join("blobs/TOTALS"), "1").expect("a file");
        let taken =
            [&one, &other, &folder.path().join("none")].map(|old| carry_over(old, &new).expect("linked"));
        assert_eq!(taken, [1, 1, 0]);
        assert_eq!(entries(&new.join(ATTACHMENTS)).expect("there").len(), 2, "nothing but photos");
        for digit in ["a", "b"] {
            let place = new.join(ATTACHMENTS).join(digit.repeat(3)).join(digit.repeat(64));
            assert_eq!(fs::read_to_string(place).expect("a photo"), digit);
        }
        assert!(both.exists());
    }
}
