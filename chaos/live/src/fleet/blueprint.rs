//! The configuration of a fleet, which is a test cluster of real processes.
//!
//! Invariant: anything not set here keeps the default of the program under test and of this machine.

use std::path::{Path, PathBuf};

use crate::bugs::InjectedBug;
use crate::{CommonArguments, RunError, country};

#[derive(Clone, Debug)]
pub(crate) struct Blueprint {
    /// The program under test.
    pub(crate) rakit: PathBuf,
    /// Binaries assigned round-robin to the initial nodes. The first binary also runs `rakit init`. If the list is
    /// empty, all nodes run the program under test.
    pub(crate) founders: Vec<PathBuf>,
    pub(crate) parent_dir: PathBuf,
    pub(crate) bug: Option<InjectedBug>,
    /// Whether to use disks that can lose power.
    pub(crate) power: bool,
    /// Number of initial nodes.
    pub(crate) nodes: usize,
    /// Whether peer traffic goes through proxies that can cut it.
    pub(crate) links: bool,
    /// Whether each node runs in its own network namespace.
    pub(crate) hosts: bool,
    pub(crate) stations: u64,
    /// Number of future nodes (guests) whose addresses are given to the officer clients at the start, before those
    /// nodes join.
    pub(crate) guests: usize,
    /// Environment variables that override every node's settings file.
    pub(crate) overrides: Vec<(String, String)>,
    /// Whether a node's ports stay open while it restarts.
    pub(crate) ports: Ports,
    /// The feature level at the start.
    pub(crate) level: u32,
}

/// Whether a node's ports stay open while it restarts.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Ports {
    Closed,
    /// The ports stay open, as with socket activation. New connections wait.
    Held,
}

impl Blueprint {
    /// Three nodes with default options.
    pub(crate) fn new(common: &CommonArguments) -> Result<Self, RunError> {
        Ok(Self {
            rakit: common.rakit()?,
            founders: Vec::new(),
            parent_dir: common.parent_dir(),
            bug: None,
            power: false,
            nodes: NODES,
            links: false,
            hosts: false,
            stations: country::STATIONS,
            guests: 0,
            overrides: Vec::new(),
            ports: Ports::Closed,
            level: tally::LEVEL_NEWEST,
        })
    }

    /// The binary that the node at `place` runs at its first start.
    pub(super) fn founder(&self, place: usize) -> &Path {
        let turn = place.checked_rem(self.founders.len());
        turn.and_then(|turn| self.founders.get(turn)).unwrap_or(&self.rakit)
    }
}

/// Default number of initial nodes.
pub(crate) const NODES: usize = 3;
