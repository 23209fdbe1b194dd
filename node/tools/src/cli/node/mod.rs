//! `rakit node`: membership changes.

pub(super) mod invite;
mod list;
pub(super) mod members;
pub(super) mod sites;

use std::time::Duration;

use clap::{Args, Subcommand};
use node_client::operator::Operator;
use node_client::output::Output;
use node_setup::failure::Failure;

use self::sites::SiteRisk;

/// Timeout of a membership change, which waits up to thirty seconds for a learner to catch up.
const CHANGE_MAX: Duration = Duration::from_secs(40);

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// List the members with their addresses
    /// | Menampilkan anggota beserta alamatnya
    List(Operator),
    /// Invite one new node and wait until it has joined
    /// | Mengundang satu simpul baru dan menunggu sampai ia bergabung
    Invite(invite::Arguments),
    /// Let a learner vote once it has caught up
    /// | Memberi hak suara kepada simpul belajar yang sudah menyusul
    Promote {
        #[command(flatten)]
        one: OneNode,
        #[command(flatten)]
        risk: SiteRisk,
    },
    /// Remove a node from the cluster permanently
    /// | Mengeluarkan simpul dari klaster untuk selamanya
    Remove {
        #[command(flatten)]
        one: OneNode,
        /// Remove it even if fewer than three voters remain; needs --name
        /// | Melakukannya walau tersisa kurang dari tiga anggota penuh; perlu --name
        #[arg(long, requires = "name")]
        force: bool,
        /// Name of the cluster
        /// | Nama klaster
        #[arg(long, value_name = "NAME", requires = "force")]
        name: Option<String>,
        #[command(flatten)]
        risk: SiteRisk,
    },
    /// Replace a node, dead or alive, with a learner that has caught up
    /// | Memberi hak suara kepada simpul belajar di tempat simpul lain, mati atau hidup
    Replace {
        /// Number of the node to replace
        /// | Nomor simpul yang diganti
        #[arg(value_name = "OLD", value_parser = clap::value_parser!(u64).range(1..))]
        old: u64,
        /// Number of the learner
        /// | Nomor simpul belajar
        #[arg(value_name = "NEW", value_parser = clap::value_parser!(u64).range(1..))]
        new: u64,
        #[command(flatten)]
        risk: SiteRisk,
        #[command(flatten)]
        operator: Operator,
    },
    /// Change a node's addresses in the cluster
    /// | Mengubah alamat simpul di klaster
    // In `move`, `--officer` and `--public` give the node's new addresses. The connection flags with the same names are
    // therefore renamed.
    #[command(mut_arg("officer_urls", |arg| arg.long("officer-listener").hide(true)))]
    #[command(mut_arg("public_urls", |arg| arg.long("public-listener").hide(true)))]
    Move {
        #[command(flatten)]
        one: OneNode,
        #[command(flatten)]
        addresses: members::Addresses,
    },
    /// Name the site (data centre) of a node
    /// | Menetapkan lokasi (pusat data) simpul
    Site(sites::SiteArguments),
    /// Name the sites that should lead
    /// | Menetapkan lokasi yang sebaiknya memimpin
    Prefer(sites::PreferArguments),
    /// Drain a node: it transfers leadership and reports not ready
    /// | Mengosongkan simpul: menyerahkan kepemimpinan dan menyatakan diri tidak siap
    Drain(OptionalNode),
    /// Use a drained node again
    /// | Memakai lagi simpul yang diistirahatkan
    Resume(OptionalNode),
    /// Transfer leadership to a given node, or to the best one
    /// | Menyerahkan kepemimpinan kepada satu simpul, atau yang terbaik
    Transfer(OptionalNode),
    /// Replace the key with which a node signs the log
    /// | Mengganti kunci yang dipakai simpul untuk menandatangani log
    ReplaceKey(OptionalNode),
}

#[derive(Debug, Args)]
pub(super) struct OneNode {
    /// Number of the node
    /// | Nomor simpul
    #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
    id: u64,
    #[command(flatten)]
    operator: Operator,
}

/// An optional node id and the connection flags. If the id is omitted, `transfer` lets the leader choose its successor,
/// and the other subcommands act on the node that they connect to.
#[derive(Debug, Args)]
pub(super) struct OptionalNode {
    /// Number of the node
    /// | Nomor simpul
    #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
    id: Option<u64>,
    #[command(flatten)]
    operator: Operator,
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::List(operator) => list::run(operator, output),
        Verb::Invite(arguments) => invite::run(arguments, output),
        Verb::Promote { one: OneNode { id, operator }, risk } => {
            members::promote(*id, *risk, operator, output)
        }
        Verb::Remove { one: OneNode { id, operator }, name, risk, force: _ } => {
            members::remove(*id, name.as_deref(), *risk, operator, output)
        }
        Verb::Replace { old, new, risk, operator } => members::replace(*old, *new, *risk, operator, output),
        Verb::Move { one: OneNode { id, operator }, addresses } => {
            members::move_to(*id, addresses, operator, output)
        }
        Verb::Site(arguments) => sites::set(arguments, output),
        Verb::Prefer(arguments) => sites::prefer(arguments, output),
        Verb::Drain(OptionalNode { id, operator }) => members::drain(*id, operator, output),
        Verb::Resume(OptionalNode { id, operator }) => members::resume(*id, operator, output),
        Verb::Transfer(OptionalNode { id, operator }) => members::transfer(*id, operator, output),
        Verb::ReplaceKey(OptionalNode { id, operator }) => members::replace_key(*id, operator, output),
    }
}
