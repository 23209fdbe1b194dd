//! SSH tunnels to nodes of 0.5.0, whose peers' port serves no operators. They last until the upgrade has ended.

use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, Stdio};
use std::time::Duration;

use node_setup::context::Context;
use node_setup::failure::Failure;

use super::machine::Machine;
use super::within;

const OPENING_MAX: Duration = Duration::from_secs(30);

/// Dropping it closes the tunnel.
pub(super) struct Tunnel(Child);

impl Drop for Tunnel {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

/// Opens the tunnels that a context names and that are closed. A machine that SSH does not reach gets none.
pub(super) fn open(context: &Context) -> Vec<Tunnel> {
    let mut tunnels = Vec::new();
    for node in &context.nodes {
        let port = node.ops.strip_prefix("http://127.0.0.1:").and_then(|port| port.parse::<u16>().ok());
        let Some((port, host)) = port.zip(super::url_host(&node.officer)) else { continue };
        let (machine, is_open) =
            (Machine::new(&host), || TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok());
        if machine.is_local || is_open() {
            continue;
        }
        // Unlike `-N`, a command that reads this process's pipe also ends the tunnel if this process is killed.
        let mut ssh =
            machine.ssh(&["-o", "ExitOnForwardFailure=yes", "-L", &format!("{port}:127.0.0.1:8083")]);
        let Ok(mut ssh) = ssh.arg("cat").stdin(Stdio::piped()).stderr(Stdio::null()).spawn() else {
            continue;
        };
        let mut has_settled = || is_open() || !matches!(ssh.try_wait(), Ok(None));
        within(OPENING_MAX, || if has_settled() { Ok(()) } else { Err(Failure::failed("")) }).ok();
        tunnels.push(Tunnel(ssh));
    }
    tunnels
}
