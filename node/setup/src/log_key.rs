//! Reads and writes a voter's key for the transparency log. The key is in `log.key`, and its checksum is in
//! `log.key.sha256`.
//!
//! Invariant: a new key is never stored with the checksum of an old key. Any 64 hexadecimal digits are a valid key, so
//! only the checksum detects damage.

use std::io;
use std::path::Path;

use sha2::{Digest as _, Sha256};
use tally::ids::hex;

use crate::durable::{self, Access};

pub const FILE: &str = "log.key";
const CHECKSUM_FILE: &str = "log.key.sha256";

/// The seed of an Ed25519 key.
pub type Seed = [u8; 32];

/// The content of the checksum file, in the format that `sha256sum --check` reads.
fn checksum_line(content: &[u8]) -> String {
    format!("{}  {FILE}\n", hex(&Sha256::digest(content)))
}

fn content_of(path: &Path) -> io::Result<Option<Vec<u8>>> {
    durable::read(path).map_err(|error| io::Error::other(format!("{}: {error}", path.display())))
}

/// The key of a data directory; `None` if it has none. Fails if it is damaged or cannot be read.
pub fn read(data: &Path) -> io::Result<Option<Seed>> {
    let path = data.join(FILE);
    let Some(content) = content_of(&path)? else { return Ok(None) };
    let checksum = content_of(&data.join(CHECKSUM_FILE))?;
    let seed =
        std::str::from_utf8(&content).ok().and_then(|text| api_contract::dto::text::parse_hex(text.trim()));
    let seed = seed.filter(|_| checksum.is_none_or(|line| line == checksum_line(&content).as_bytes()));
    let damaged = || io::Error::other(format!("{} is damaged; run `rakit node replace-key`", path.display()));
    seed.map(Some).ok_or_else(damaged)
}

/// Writes the key's checksum file if it is missing.
pub fn add_checksum(data: &Path) -> io::Result<()> {
    let path = data.join(CHECKSUM_FILE);
    if path.try_exists()? {
        return Ok(());
    }
    durable::write(&path, checksum_line(&std::fs::read(data.join(FILE))?).as_bytes(), Access::Owner)
}

/// Writes a new random key in place of the old one.
pub fn create(data: &Path) -> io::Result<Seed> {
    let mut seed = Seed::default();
    getrandom::fill(&mut seed).map_err(|error| io::Error::other(error.to_string()))?;
    durable::remove(&data.join(CHECKSUM_FILE))?;
    durable::write(&data.join(FILE), format!("{}\n", hex(&seed)).as_bytes(), Access::Owner)?;
    add_checksum(data).map(|()| seed)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn checksum_detects_damaged_log_key() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path();
        let put = |text: String| durable::write(&data.join(FILE), text.as_bytes(), Access::Owner).unwrap();
        assert_eq!(read(data).unwrap(), None);
        put("07".repeat(32) + "\n");
        assert_eq!(read(data).unwrap(), Some([7; 32]));
        add_checksum(data).unwrap();
        let golden = "ec603c42bdb4804149c45620d4c7cc5b7d2b60932e5a182c4a63e0b3b71da435  log.key\n";
        assert_eq!(std::fs::read_to_string(data.join(CHECKSUM_FILE)).unwrap(), golden);
        for damaged in ["07".repeat(15), "07".repeat(31) + "08\n"] {
            put(damaged);
            assert!(read(data).unwrap_err().to_string().contains("is damaged"));
        }
        let seed = create(data).unwrap();
        assert_eq!(read(data).unwrap(), Some(seed));
        assert_eq!(data.join(FILE).metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
}
