//! Simulates hosts on one machine: a network namespace for each node and one for the clients (the hub), joined by a
//! bridge. The kernel drops packets to create partitions and loss.
//!
//! Invariant: nothing outside these namespaces is touched. A partition is silent, like a pulled cable: the sender gets
//! no reset.

mod forwarders;

use std::fs::File;
use std::os::fd::AsFd as _;

use kit::links::Pair;
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use self::forwarders::{PortForwarders, enter};
use crate::doctor::run;

/// IP address prefix of the simulated hosts. The clients' namespace (the hub) has the last address in this network.
const NETWORK: &str = "10.213.78";
const HUB: usize = 254;
/// The nftables rules of a host: drop all packets from peers in the set `cut`, and 20 % of packets from peers in
/// `lossy`.
const RULES: &str = "add table inet chaos
add set inet chaos cut { type ipv4_addr; }
add set inet chaos lossy { type ipv4_addr; }
add chain inet chaos input { type filter hook input priority -10; policy accept; }
add rule inet chaos input ip saddr @cut drop
add rule inet chaos input ip saddr @lossy numgen random mod 100 < 20 drop";

/// The namespaces and their bridge, deleted on drop.
pub(super) struct Hosts {
    tag: String,
    count: usize,
    /// This thread's original namespace.
    home: File,
    forwarders: Option<PortForwarders>,
}

fn address(number: usize) -> String {
    format!("{NETWORK}.{number}")
}

impl Hosts {
    /// Creates `count` hosts and moves this thread to the hub. The error names the capability that this machine lacks.
    pub(super) fn new(count: usize) -> Result<Self, String> {
        let home = File::open("/proc/thread-self/ns/net").map_err(|error| error.to_string())?;
        let hosts = Self { tag: format!("rkc{}", std::process::id()), count, home, forwarders: None };
        let hub = hosts.hub();
        run("ip", &["netns", "add", &hub])?;
        let in_hub = |args: &[&str]| run("ip", &[["-n", &hub].as_slice(), args].concat());
        in_hub(&["link", "add", "bridge", "type", "bridge"])?;
        in_hub(&["address", "add", &format!("{}/24", address(HUB)), "dev", "bridge"])?;
        in_hub(&["link", "set", "lo", "up"])?;
        in_hub(&["link", "set", "bridge", "up"])?;
        for place in 0..count {
            hosts.add(place)?;
        }
        enter(&hub)?;
        Ok(hosts)
    }

    fn hub(&self) -> String {
        format!("{}hub", self.tag)
    }

    fn add(&self, place: usize) -> Result<(), String> {
        let (hub, space, line) = (self.hub(), self.space(place), format!("line{place}"));
        let (own, peer) = (Self::address(place), ["type", "veth", "peer", "name", "eth0", "netns"]);
        run("ip", &["netns", "add", &space])?;
        run("ip", &[["-n", &hub, "link", "add", &line].as_slice(), &peer, &[&space]].concat())?;
        run("ip", &["-n", &hub, "link", "set", &line, "master", "bridge", "up"])?;
        run("ip", &["-n", &space, "address", "add", &format!("{own}/24"), "dev", "eth0"])?;
        run("ip", &["-n", &space, "link", "set", "eth0", "up"])?;
        run("ip", &["-n", &space, "link", "set", "lo", "up"])?;
        RULES.lines().try_for_each(|rule| self.rule(place, rule))
    }

    /// Changes a host's packet filter.
    fn rule(&self, place: usize, rule: &str) -> Result<(), String> {
        run("ip", &["netns", "exec", &self.space(place), "nft", rule]).map(drop)
    }

    /// Takes one port per host. Forwards that port from the clients' namespace (the hub) to the host's loopback
    /// address.
    pub(super) fn forward_ports(&mut self, ports: impl IntoIterator<Item = u16>) -> Result<(), String> {
        let spaces = (0..self.count).map(|place| self.space(place));
        self.forwarders = Some(PortForwarders::open(spaces.zip(ports).collect())?);
        Ok(())
    }

    pub(super) fn space(&self, place: usize) -> String {
        format!("{}n{place}", self.tag)
    }

    pub(super) fn address(place: usize) -> String {
        address(place + 1)
    }

    /// Drops packets in one direction for each (sender, receiver) pair. `set` says whether to drop all packets or one
    /// in five.
    pub(super) fn set(&self, pairs: &[Pair], set: Drops) -> Result<(), String> {
        for place in 0..self.count {
            let from: Vec<String> =
                pairs.iter().filter(|(_, to)| *to == place).map(|(from, _)| Self::address(*from)).collect();
            if !from.is_empty() {
                let name = match set {
                    Drops::All => "cut",
                    Drops::Some => "lossy",
                };
                self.rule(place, &format!("add element inet chaos {name} {{ {} }}", from.join(", ")))?;
            }
        }
        Ok(())
    }

    /// Stops dropping packets.
    pub(super) fn heal(&self) -> Result<(), String> {
        (0..self.count)
            .try_for_each(|place| self.rule(place, "flush set inet chaos cut; flush set inet chaos lossy"))
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Drops {
    All,
    /// One packet in five is dropped.
    Some,
}

impl Drop for Hosts {
    fn drop(&mut self) {
        self.forwarders = None;
        // If the thread cannot return to its original namespace, it stays in the hub's namespace. This is harmless: the
        // namespace still exists after its name is deleted below.
        move_into_link_name_space(self.home.as_fd(), Some(LinkNameSpaceType::Network)).ok();
        // Deleting a namespace also deletes its interfaces. The deletion fails only if the namespace was never created.
        for space in (0..self.count).map(|place| self.space(place)).chain([self.hub()]) {
            drop(run("ip", &["netns", "delete", &space]));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether one host reaches another. A refused connection counts as reached.
    fn reaches_within(hosts: &Hosts, from: usize, to: usize, seconds: &str) -> bool {
        let script = format!("exec 3<>/dev/tcp/{}/9", Hosts::address(to));
        let args = ["netns", "exec", &hosts.space(from), "timeout", seconds, "bash", "-c", &script];
        run("ip", &args).is_err_and(|why| why.contains("refused"))
    }

    /// The deadline is long because a busy machine starts `bash` slowly.
    fn reaches(hosts: &Hosts, from: usize, to: usize) -> bool {
        reaches_within(hosts, from, to, "20")
    }

    fn is_cut(hosts: &Hosts, from: usize, to: usize) -> bool {
        !reaches_within(hosts, from, to, "0.3")
    }

    #[test]
    #[ignore = "needs root, iproute2 and nftables"]
    fn partition_drops_packets_until_healed() {
        if kit::servers_are_required() {
            run("ip", &["-Version"]).unwrap();
            run("nft", &["--version"]).unwrap();
        }
        // Use a separate thread, so that a failure cannot leave other tests in the wrong namespace.
        let tried = std::thread::spawn(|| {
            let hosts = Hosts::new(3)?;
            assert!(reaches(&hosts, 0, 1) && reaches(&hosts, 2, 1));
            hosts.set(&[(0, 1)], Drops::All).unwrap();
            // A one-way cut drops host 0's replies too, so no connection between the two works in either direction.
            assert!(is_cut(&hosts, 0, 1) && is_cut(&hosts, 1, 0) && reaches(&hosts, 2, 1));
            hosts.heal().unwrap();
            assert!(reaches(&hosts, 0, 1));
            let (spaces, gone) = (hosts.space(0), hosts.hub());
            drop(hosts);
            let left = run("ip", &["netns", "list"]).unwrap();
            assert!(!left.contains(&spaces) && !left.contains(&gone), "{left}");
            Ok::<_, String>(())
        });
        match tried.join().unwrap() {
            Ok(()) => {}
            Err(why) => eprintln!("SKIPPED: {why}"),
        }
    }
}
