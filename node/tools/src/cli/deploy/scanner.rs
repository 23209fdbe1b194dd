//! Sets up and starts `clamd`. `docs/operating/photos.md` explains its settings.

use std::time::Duration;

use api_contract::client::Call;
use api_contract::dto::readiness::Readiness;
use api_contract::routes::OfficerCall;
use node_client::client::CallError;
use node_client::operator::{OperatorClient, block_on};
use node_setup::failure::Failure;
use node_setup::text;

use super::machine::{Access, Machine};
use super::{packages, within};

pub(super) const PACKAGES: [&str; 2] = ["clamav-daemon", "clamav-freshclam"];
const SETTINGS_FILE: &str = "/etc/clamav/clamd.conf";
const UNIT: &str = "clamav-daemon.service";
const DOWNLOAD_MAX: Duration = Duration::from_mins(10);
/// Longest wait for the scanner to load its signatures. Debian's unit allows as much.
const LOADING_MAX: Duration = Duration::from_mins(7);

/// Starts the scanner, or restarts it with new settings. Returns once the machine's `node` has made a trial scan.
pub(super) fn start(machine: &Machine, node: &OperatorClient) -> Result<(), Failure> {
    let host = &machine.host;
    let old = machine.run(&["cat", SETTINGS_FILE])?;
    let version = packages::installed(machine, PACKAGES[0])?.unwrap_or_default();
    let knows_fuzzy_hash = machine.succeeds(&["dpkg", "--compare-versions", &version, "ge", "1.4"])?;
    let new = with_settings(&old, knows_fuzzy_hash);
    if new != old {
        // Stop first, so that an interrupted run leaves no scanner with the old settings.
        machine.run(&["systemctl", "stop", "clamav-daemon.socket", UNIT])?;
        machine.write(SETTINGS_FILE, Access::Everyone, &new)?;
    }
    machine.run(&["systemctl", "enable", UNIT])?;
    // The unit's conditions skip the start until the signatures have arrived.
    within(DOWNLOAD_MAX, || {
        if machine.succeeds(&["systemctl", "start", UNIT])?
            && machine.succeeds(&["systemctl", "is-active", UNIT])?
        {
            return Ok(());
        }
        Err(Failure::failed(text!(
            "{host}: tanda virus belum terunduh; lihat `journalctl -u clamav-freshclam`, lalu ulangi",
            "{host}: the virus signatures have not arrived; see `journalctl -u clamav-freshclam`, and repeat"
        )))
    })?;
    within(LOADING_MAX, || {
        let call = Call::of(OfficerCall::GetElectionReadiness, &[]);
        let answer = block_on(async { Ok(node.call::<Readiness>(&call).await.map_err(CallError::from)?) })?;
        let Some(cause) = answer.value.scan_failure else { return Ok(()) };
        Err(Failure::failed(text!(
            "{host}: clamd tidak menjawab ({cause}); lihat `journalctl -u clamav-daemon`, lalu ulangi",
            "{host}: clamd does not answer ({cause}); see `journalctl -u clamav-daemon`, and repeat"
        )))
    })
}

/// Adds the settings that the file lacks. An operator's own value stays.
fn with_settings(file: &str, knows_fuzzy_hash: bool) -> String {
    let mut wanted = vec![("AlertExceedsMax", "yes"), ("ConcurrentDatabaseReload", "no")];
    if knows_fuzzy_hash {
        wanted.push(("ScanImageFuzzyHash", "no"));
    }
    wanted.retain(|(key, _)| file.lines().all(|line| line.split_whitespace().next() != Some(key)));
    let added = wanted.iter().map(|(key, value)| format!("{key} {value}"));
    file.lines().map(str::to_owned).chain(added).map(|line| line + "\n").collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_settings_are_added_once_and_own_values_stay() {
        let once = with_settings("#AlertExceedsMax no\n ConcurrentDatabaseReload\tyes", true);
        let expected = "#AlertExceedsMax no\n ConcurrentDatabaseReload\tyes\nAlertExceedsMax yes\nScanImageFuzzyHash no\n";
        assert_eq!([&once, &with_settings(&once, true)], [expected; 2]);
        assert_eq!(with_settings("", false), "AlertExceedsMax yes\nConcurrentDatabaseReload no\n");
    }
}
