//! Reads the sites that a restored state has inherited.

use tally::row::{Row, RowKey};
use tally::sites::Sites;

use crate::directory;
use crate::engine::{Disk, OpenMode};
use crate::error::StoreError;
use crate::machine::read_row;

/// The sites in the state on `disk`. No node may be running on it.
pub fn stored_sites<D: Disk>(disk: &D) -> Result<Sites, StoreError> {
    let rows = disk.open(&directory::current(disk)?, OpenMode::ReadOnly)?;
    let row = read_row(&rows, &RowKey::Sites)?;
    Ok(if let Some(Row::Sites(sites)) = row { sites } else { Sites::default() })
}
