//! Writes settings as a file.
//!
//! Invariant: the file has no key with its default value. So a later release's defaults apply, an earlier release meets
//! no unknown key, and a default that depends on the machine is not copied from another one.

use toml::{Table, Value};

use super::keys::KEYS;
use super::sections::Settings;
use crate::failure::Failure;

/// Removes a dotted key, and a table that is then empty.
fn remove(table: &mut Table, key: &str) {
    let Some((section, rest)) = key.split_once('.') else { return drop(table.remove(key)) };
    if let Some(Value::Table(below)) = table.get_mut(section) {
        remove(below, rest);
        if below.is_empty() {
            table.remove(section);
        }
    }
}

impl Settings {
    /// The shortest file that gives these settings.
    pub fn to_file(&self) -> Result<String, Failure> {
        let failed = |error: toml::ser::Error| Failure::failed(error.to_string());
        let mut table = Table::try_from(self).map_err(failed)?;
        for key in KEYS {
            let mut shorter = table.clone();
            remove(&mut shorter, key);
            if shorter.clone().try_into::<Self>().is_ok_and(|same| same == *self) {
                table = shorter;
            }
        }
        let head = "# Other keys have their defaults. `rakit config show` prints them all.\n";
        Ok(head.to_owned() + &toml::to_string(&table).map_err(failed)?)
    }
}
