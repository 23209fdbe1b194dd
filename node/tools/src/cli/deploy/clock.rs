//! Makes a booting machine wait for its clock before the node starts.
//!
//! The node's unit is ordered after `time-sync.target`, which waits for nothing until a wait service is enabled.

use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;

use super::machine::{Access, Machine};

/// The first that a machine has is used. systemd's is reliable only with `systemd-timesyncd`.
const WAIT_UNITS: [&str; 3] =
    ["chrony-wait.service", "ntpsec-wait.service", "systemd-time-wait-sync.service"];
const DEADLINE: &str = "# Written by rakit-deploy. Without a time server, the node starts after this wait.\n\
    [Service]\nTimeoutStartSec=3min\n";

pub(super) fn set_up_wait(machine: &Machine, output: &Output) -> Result<(), Failure> {
    for unit in WAIT_UNITS {
        if !machine.succeeds(&["systemctl", "cat", unit])? {
            continue;
        }
        let drop_in = format!("/etc/systemd/system/{unit}.d/rakit.conf");
        if !machine.has(&drop_in)? {
            machine.write(&drop_in, Access::Everyone, DEADLINE)?;
        }
        // This also reloads the units.
        machine.run(&["systemctl", "enable", unit])?;
        if machine.succeeds(&["systemctl", "start", unit])? {
            return Ok(());
        }
        break;
    }
    let host = &machine.host;
    output.warn(&text!(
        "{host}: jamnya tidak tersinkron, sehingga waktu pada tanda terima dapat salah; pasang systemd-timesyncd atau chrony, lalu ulangi",
        "{host}: the clock is not synchronised, so receipts can have wrong times; install systemd-timesyncd or chrony, and repeat"
    ));
    Ok(())
}
