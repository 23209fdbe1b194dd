//! Reads the sites that a restored state has inherited.

use tally::row::{Row, RowKey};
use tally::sites::Sites;

use crate::engine::{Disk, OpenMode, Reader as _};
use crate::error::StoreError;
use crate::{codec, directory, keys};

/// The sites in the state on `disk`. No node may be running on it.
pub fn stored_sites<D: Disk>(disk: &D) -> Result<Sites, StoreError> {
    let rows = disk.open(&directory::current(disk)?, OpenMode::ReadOnly)?;
    let row = rows.get(&keys::row(&RowKey::Sites))?.map(|bytes| codec::decode_row(&RowKey::Sites, &bytes));
    let row = row.transpose().map_err(StoreError::damaged("Sites"))?;
    Ok(if let Some(Row::Sites(sites)) = row { sites } else { Sites::default() })
}
