//! Probes partitions between two temporary network namespaces.

use super::command::run;
use super::probe::{Probe, ProbeResult, Scratch};

pub(super) const PROBES: &[Probe] = &[
    Probe { fault: "network namespaces", purpose: "several hosts on one machine", run: namespaces },
    Probe { fault: "nft set drop", purpose: "many cuts in one atomic step", run: nft },
];

const LEFT: &str = "10.213.77.1";
const RIGHT: &str = "10.213.77.2";

/// Two namespaces joined by a veth pair, deleted on drop.
struct Pair {
    left: String,
    right: String,
}

impl Pair {
    fn new(scratch: &Scratch) -> Result<Self, String> {
        let pair = Self { left: format!("{}l", scratch.tag), right: format!("{}r", scratch.tag) };
        let (left, right) = (pair.left.as_str(), pair.right.as_str());
        run("ip", &["netns", "add", left])?;
        run("ip", &["netns", "add", right])?;
        run(
            "ip",
            &["-n", left, "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", right],
        )?;
        for (space, address) in [(left, LEFT), (right, RIGHT)] {
            run("ip", &["-n", space, "address", "add", &format!("{address}/24"), "dev", "eth0"])?;
            run("ip", &["-n", space, "link", "set", "lo", "up"])?;
            run("ip", &["-n", space, "link", "set", "eth0", "up"])?;
        }
        Ok(pair)
    }

    fn on_left(&self, arguments: &[&str]) -> Result<String, String> {
        let mut all = vec!["netns", "exec", self.left.as_str()];
        all.extend(arguments);
        run("ip", &all)
    }

    /// Whether a TCP connection from the left namespace reaches the right one. A refused connection counts as
    /// reachable; a timeout does not.
    fn reachable(&self) -> bool {
        // Connect with bash, because ping and nc may not be installed.
        let script = format!("exec 3<>/dev/tcp/{RIGHT}/9");
        match self.on_left(&["timeout", "0.5", "bash", "-c", &script]) {
            Ok(_) => true,
            Err(why) => why.contains("refused"),
        }
    }
}

impl Drop for Pair {
    fn drop(&mut self) {
        // Deleting a namespace also deletes its interfaces. The command fails only if the namespace was never created.
        for space in [&self.left, &self.right] {
            drop(run("ip", &["netns", "delete", space]));
        }
    }
}

/// Creates two linked network namespaces and checks that one can reach the other.
fn connected(scratch: &Scratch) -> Result<Pair, String> {
    let pair = Pair::new(scratch)?;
    if pair.reachable() { Ok(pair) } else { Err("two joined namespaces do not reach each other".to_owned()) }
}

fn namespaces(scratch: &Scratch) -> ProbeResult {
    connected(scratch).map(|_pair| "two hosts joined and reached".to_owned())
}

fn nft(scratch: &Scratch) -> ProbeResult {
    let pair = connected(scratch)?;
    pair.on_left(&[
        "nft",
        "add table inet chaos; add set inet chaos cut { type ipv4_addr; }; \
         add chain inet chaos input { type filter hook input priority -10; }; \
         add rule inet chaos input ip saddr @cut drop",
    ])?;
    if !pair.reachable() {
        return Err("an empty set drops everything".to_owned());
    }
    pair.on_left(&["nft", "add", "element", "inet", "chaos", "cut", "{", RIGHT, "}"])?;
    if pair.reachable() { Err("packets still pass".to_owned()) } else { Ok("packets stop".to_owned()) }
}
