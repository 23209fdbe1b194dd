//! The faults of a live scenario: against nodes, their machines, the network and the object store.
//!
//! Invariant: each fault is undone before its function returns: links are healed, disks have power and space, clocks
//! are correct, and processes are ready.

mod authority;
mod bucket;
mod interrupted;
mod kind;
mod machines;
mod mishaps;
mod network;
mod releases;
mod rollouts;

use std::time::Duration;

use chaos_checkers::rng::Rng;

pub(crate) use self::authority::replace as replace_authority;
use self::interrupted::interrupted;
use self::kind::Targets;
pub(super) use self::kind::{BucketFault, Kind, Needs, PlannedFault};
use self::network::LinkFault;
pub(super) use self::network::{heal, slow_down};
pub(super) use self::releases::Releases;
pub(crate) use self::rollouts::roll_out_settings;
use super::watch::Silence;
use crate::fleet::Fleet;
use crate::{Fault, RunError, nemesis};

impl PlannedFault {
    /// Chooses targets, duration and variant.
    pub(super) async fn plan(kind: Kind, fleet: &Fleet, rng: &mut Rng) -> Result<Self, RunError> {
        let count = fleet.members().len();
        let any = rng.index(count);
        let (hold, first_variant) = (Duration::from_millis(rng.between(700, 2_500)), rng.coin());
        let nodes = match kind.traits().targets {
            Targets::Leader => vec![fleet.require_leader().await?],
            Targets::One => vec![any],
            Targets::All => (0..count).collect(),
            Targets::Most => (0..count).filter(|node| *node != any).collect(),
            Targets::Around => (0..count).cycle().skip(any).take(count).collect(),
            Targets::Minority => {
                let leader = fleet.require_leader().await?;
                let mut others: Vec<usize> = (0..count).filter(|node| *node != leader).collect();
                rng.shuffle(&mut others);
                others.truncate((count - 3) / 2);
                others.push(leader);
                others
            }
        };
        let details = Rng::new(rng.next_u64());
        Ok(Self { kind, nodes, hold, first_variant, details })
    }

    /// Injects the fault, keeps it active for its duration, and undoes it. `silence` records which nodes are
    /// unreachable.
    pub(super) async fn run(
        &self,
        fleet: &mut Fleet,
        silence: &Silence,
        releases: &Releases<'_>,
    ) -> Result<(), RunError> {
        match self.kind {
            Kind::KillLeader | Kind::KillOne | Kind::KillAll => machines::kill(self, fleet).await,
            Kind::KillMost => machines::leave_one(self, fleet, silence).await,
            Kind::PauseLeader | Kind::PauseOne => nemesis::pause::inject(fleet, &self.nodes, self.hold).await,
            Kind::HandOver => fleet.transfer_leadership().await,
            Kind::RollOut => rollouts::settings(fleet, releases).await,
            Kind::Upgrade => rollouts::upgrade(fleet, releases).await,
            Kind::CutRollOut
            | Kind::CutUpgrade
            | Kind::BadRollOut
            | Kind::KillInRollOut
            | Kind::FillInRollOut
            | Kind::FillStateFile => interrupted(self, fleet, releases).await,
            Kind::NewAuthority => authority::replace(fleet).await,
            Kind::Bucket(kind) => bucket::inject(kind, self, fleet).await,
            Kind::PowerOne => machines::crash(self, fleet, Fault::CutOne).await,
            Kind::PowerAll => machines::crash(self, fleet, Fault::CutAll).await,
            Kind::FillOne => machines::crash(self, fleet, Fault::FillOne).await,
            Kind::HangLeader => machines::crash(self, fleet, Fault::HangLeader).await,
            Kind::SkewOne | Kind::SkewLeader => machines::skew(self, fleet).await,
            Kind::Flap => network::flap(self, fleet).await,
            Kind::Reset => network::reset(self, fleet),
            Kind::CutLeader | Kind::CutOne | Kind::CutMinority => {
                let silence = (self.kind != Kind::CutMinority).then_some(silence);
                network::inject(self, fleet, LinkFault::Cut, silence).await
            }
            Kind::MuteLeader => network::inject(self, fleet, LinkFault::Mute, None).await,
            Kind::DeafenLeader => network::inject(self, fleet, LinkFault::Deafen, None).await,
            Kind::Bridge => network::inject(self, fleet, LinkFault::Bridge, None).await,
            Kind::Ring => network::inject(self, fleet, LinkFault::Ring, None).await,
            Kind::Slow => network::inject(self, fleet, LinkFault::Slow, None).await,
            Kind::Thin => network::inject(self, fleet, LinkFault::Thin, None).await,
            Kind::Lossy => network::inject(self, fleet, LinkFault::Lose, None).await,
        }
    }
}
