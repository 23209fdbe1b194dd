//! `rakit level`: shows the active feature level and the levels each member supports, or raises the level.
//!
//! Invariant: the level rises step by step, only when every member supports it, and only after confirmation. It cannot be
//! lowered.

use std::time::Duration;

use api_contract::dto::cluster::KnownLevels;
use clap::{Args, Subcommand};
use node_client::client::CallError;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;

use crate::poller::{Answers, NodePoller};

/// Timeout of a request to raise the feature level. The request waits for a majority.
const RAISE_MAX: Duration = Duration::from_secs(15);

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct Arguments {
    #[command(flatten)]
    operator: Operator,
    #[command(subcommand)]
    verb: Option<Verb>,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Raise the feature level by one, when every member's release knows the next
    /// | Menaikkan tingkat fitur satu langkah, bila rilis semua anggota mengenal yang berikutnya
    Raise {
        /// Go on to the highest level that every member's release knows
        /// | Terus sampai tingkat tertinggi yang dikenal rilis semua anggota
        #[arg(long)]
        all: bool,
        /// Do not ask for confirmation
        /// | Tidak meminta konfirmasi
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        operator: Operator,
    },
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    match &arguments.verb {
        None => show(&arguments.operator, output),
        Some(Verb::Raise { all, yes, operator }) => raise(*all, *yes, operator, output),
    }
}

/// The active level and the members. Each member has its id and, if known, the levels that it supports.
struct Levels {
    active: u32,
    members: Vec<MemberLevels>,
}

/// The levels that a member's release supports, if it has reported them.
struct MemberLevels {
    id: u64,
    release: Option<String>,
    levels: Option<KnownLevels>,
}

impl Levels {
    /// Takes the active feature level from the node with the highest applied index.
    fn of(answers: &Answers) -> Result<Self, Failure> {
        let newest = answers.newest().ok_or_else(|| {
            Failure::unavailable(text!("tidak ada simpul yang menjawab", "no node answered"))
        })?;
        // A node always knows which feature levels it supports. It knows a peer's levels only after it has queried that
        // peer.
        let members = answers.members().into_iter().map(|(member, _)| MemberLevels {
            id: member.id,
            release: member.release.clone(),
            levels: member.levels,
        });
        Ok(Self { active: newest.level, members: members.collect() })
    }

    /// The highest feature level that all members support.
    fn possible(&self) -> u32 {
        let newest =
            self.members.iter().map(|member| member.levels.map_or(self.active, |levels| levels.newest));
        newest.min().unwrap_or(self.active)
    }

    /// The highest feature level that the cluster can be raised to, if any. Level 0 means that the cluster is not
    /// initialised yet, so its level cannot be raised.
    fn available(&self) -> Option<u32> {
        Some(self.possible()).filter(|possible| self.active > 0 && *possible > self.active)
    }

    /// Whether the active level is the newest one: neither this program nor any member is known to support a higher
    /// level.
    fn is_newest(&self) -> bool {
        let mut known = self.members.iter().filter_map(|member| member.levels);
        self.active >= tally::LEVEL_NEWEST && known.all(|levels| levels.newest <= self.active)
    }
}

/// The highest feature level that all members support. `None` unless it is above the cluster's current level.
pub(super) fn available(answers: &Answers) -> Option<u32> {
    Levels::of(answers).ok()?.available()
}

/// The line that `status` and `health` print when a higher level is available. It is not an alarm, because operators
/// normally wait a while after an upgrade before they raise the level.
pub(super) fn notice(level: u32) -> String {
    text!(
        "tingkat fitur {level} tersedia; bila rilis lama tidak diperlukan lagi: rakit level raise --all",
        "feature level {level} is available; once you do not need the older release: rakit level raise --all"
    )
}

fn show(operator: &Operator, output: &Output) -> Result<(), Failure> {
    let levels = block_on(async { Levels::of(&NodePoller::new(operator)?.poll().await) })?;
    let member = |MemberLevels { id, release, levels }: &MemberLevels| {
        json!({
            "id": id,
            "release": release,
            "oldest": levels.map(|levels| levels.oldest),
            "newest": levels.map(|levels| levels.newest),
        })
    };
    let members: Vec<_> = levels.members.iter().map(member).collect();
    let answer = json!({"level": levels.active, "possible": levels.possible(), "members": members});
    output.answer(&answer, || describe(&levels));
    Ok(())
}

fn describe(levels: &Levels) -> String {
    let (active, possible) = (levels.active, levels.possible());
    let mut lines = vec![text!("tingkat yang berlaku: {active}", "level in force: {active}")];
    for MemberLevels { id, release, levels } in &levels.members {
        let release = release.as_deref().unwrap_or("?");
        lines.push(match levels {
            Some(KnownLevels { oldest, newest }) => text!(
                "simpul {id}: rilis {release}, tingkat {oldest} sampai {newest}",
                "node {id}: release {release}, levels {oldest} to {newest}"
            ),
            None => text!("simpul {id}: belum diketahui", "node {id}: not known yet"),
        });
    }
    lines.push(if possible > active {
        text!(
            "semua mendukung {possible}; naikkan dengan rakit level raise",
            "all support {possible}; raise it with rakit level raise"
        )
    } else {
        text!("tidak ada yang dapat dinaikkan", "there is nothing to raise")
    });
    lines.join("\n")
}

fn raise(all: bool, yes: bool, operator: &Operator, output: &Output) -> Result<(), Failure> {
    let client = operator.any(RAISE_MAX)?;
    let levels = block_on(async { Levels::of(&NodePoller::new(operator)?.poll().await) })?;
    if levels.is_newest() {
        let level = levels.active;
        output.answer(&json!({"level": level}), || {
            text!(
                "tingkat {level} berlaku dan sudah yang terbaru",
                "level {level} is in force and is the newest"
            )
        });
        return Ok(());
    }
    // The addition cannot overflow, because a feature level above `active` exists.
    let next = levels.active + 1;
    let lacks = |member: &&MemberLevels| member.levels.is_none_or(|levels| levels.newest < next);
    if let Some(MemberLevels { id, levels, .. }) = levels.members.iter().find(lacks) {
        let newest = levels.map_or_else(|| "?".to_owned(), |levels| levels.newest.to_string());
        return Err(Failure::precondition(text!(
            "tingkat {next} belum didukung semua: simpul {id} mendukung sampai {newest}; perbarui atau keluarkan simpul itu",
            "level {next} is not supported by all: node {id} supports up to {newest}; upgrade that node or remove it"
        )));
    }
    let last = if all { levels.possible() } else { next };
    output.confirm(
        yes,
        &text!(
            "Setelah tingkat {last} berlaku, rilis lama tidak dapat dipakai lagi. Naikkan?",
            "Once level {last} is in force, older releases cannot be used any more. Raise it?"
        ),
    )?;
    let level = block_on(async {
        let mut level = levels.active;
        for step in next..=last {
            level = client.raise_level(step).await.map_err(CallError::from)?.value.level;
        }
        Ok(level)
    })?;
    output.answer(&json!({"level": level}), || text!("tingkat {level} berlaku", "level {level} is in force"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use tally::LEVEL_NEWEST;

    use super::*;

    fn cluster(active: u32, newest: [Option<u32>; 2]) -> Levels {
        let member = |newest: Option<u32>| MemberLevels {
            id: 1,
            release: None,
            levels: newest.map(|newest| KnownLevels { oldest: 1, newest }),
        };
        Levels { active, members: newest.map(member).into() }
    }

    #[test]
    fn feature_level_is_available_only_if_supported_by_all_members() {
        assert_eq!(cluster(1, [Some(8), Some(2)]).available(), Some(2));
        assert_eq!(cluster(2, [Some(8), Some(2)]).available(), None);
        assert_eq!(cluster(1, [Some(8), None]).available(), None);
        assert_eq!(cluster(0, [Some(8), Some(8)]).available(), None);
    }

    #[test]
    fn feature_level_is_not_newest_if_any_binary_supports_a_higher_level() {
        assert!(cluster(LEVEL_NEWEST, [Some(LEVEL_NEWEST), None]).is_newest());
        assert!(!cluster(LEVEL_NEWEST, [Some(LEVEL_NEWEST), Some(LEVEL_NEWEST + 1)]).is_newest());
        assert!(!cluster(2, [Some(2), Some(2)]).is_newest());
    }
}
