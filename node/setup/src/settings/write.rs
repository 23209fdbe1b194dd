//! Makes new settings, and writes them as a file.
//!
//! Invariant: the file omits every key that has its default value. So a later release applies its own defaults, an
//! earlier release finds no unknown key, and a machine-dependent default is not copied to another machine.

use toml::{Table, Value};

use super::keys::KEYS;
use super::sections::{Listeners, Node, Settings, Tls};
use crate::failure::Failure;

/// Removes a dotted key, and any table that becomes empty as a result.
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
    /// Builds settings from the required sections. All other sections get their defaults.
    pub fn with_defaults(node: Node, listeners: Listeners, tls: Tls) -> Self {
        let (acme, timers, limits, log, scrub, attachments, scanner, sms, site, bucket, telemetry) =
            Default::default();
        Self {
            node,
            listeners,
            tls,
            acme,
            timers,
            limits,
            log,
            scrub,
            attachments,
            scanner,
            sms,
            site,
            bucket,
            telemetry,
        }
    }

    /// Returns the text of the shortest settings file that loads as these settings.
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
