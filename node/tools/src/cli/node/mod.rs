//! `rakit node`: membership changes.

mod invite;
mod list;
mod members;

use clap::{Args, Subcommand};
use node_client::operator::Operator;
use node_client::output::Output;
use node_setup::failure::Failure;

#[derive(Debug, Args)]
pub struct Arguments {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List the members with their addresses
    List(Operator),
    /// Invite one new node and wait until it has joined
    Invite(invite::Arguments),
    /// Let a learner vote once it has caught up
    Promote(OneNode),
    /// Remove a node from the cluster permanently
    Remove {
        #[command(flatten)]
        one: OneNode,
        /// Remove it even if fewer than three voters remain; needs --name
        #[arg(long, requires = "name")]
        force: bool,
        /// Name of the cluster
        #[arg(long, value_name = "NAME", requires = "force")]
        name: Option<String>,
    },
    /// Replace a node, dead or alive, with a learner that has caught up
    Replace {
        /// Number of the node to replace
        #[arg(value_name = "OLD", value_parser = clap::value_parser!(u64).range(1..))]
        old: u64,
        /// Number of the learner
        #[arg(value_name = "NEW", value_parser = clap::value_parser!(u64).range(1..))]
        new: u64,
        #[command(flatten)]
        operator: Operator,
    },
    /// Change a node's addresses in the cluster
    // Here `--officer` and `--public` are the new addresses.
    #[command(mut_arg("officer_urls", |arg| arg.long("officer-listener").hide(true)))]
    #[command(mut_arg("public_urls", |arg| arg.long("public-listener").hide(true)))]
    Move {
        #[command(flatten)]
        one: OneNode,
        #[command(flatten)]
        addresses: members::Addresses,
    },
    /// Drain a node: it transfers leadership and reports not ready
    Drain(OptionalNode),
    /// Use a drained node again
    Resume(OptionalNode),
    /// Transfer leadership to a given node, or to the best one
    Transfer(OptionalNode),
    /// Replace the key with which a node signs the log
    ReplaceKey(OptionalNode),
}

#[derive(Debug, Args)]
struct OneNode {
    /// Number of the node
    #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
    id: u64,
    #[command(flatten)]
    operator: Operator,
}

/// An optional node id and the connection flags. Without an id, the node is the one whose ops listener is given.
#[derive(Debug, Args)]
struct OptionalNode {
    /// Number of the node
    #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
    id: Option<u64>,
    #[command(flatten)]
    operator: Operator,
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    match &arguments.verb {
        Verb::List(operator) => list::run(operator, output),
        Verb::Invite(arguments) => invite::run(arguments, output),
        Verb::Promote(OneNode { id, operator }) => members::promote(*id, operator, output),
        Verb::Remove { one: OneNode { id, operator }, name, force: _ } => {
            members::remove(*id, name.as_deref(), operator, output)
        }
        Verb::Replace { old, new, operator } => members::replace(*old, *new, operator, output),
        Verb::Move { one: OneNode { id, operator }, addresses } => {
            members::move_to(*id, addresses, operator, output)
        }
        Verb::Drain(OptionalNode { id, operator }) => members::drain(*id, operator, output),
        Verb::Resume(OptionalNode { id, operator }) => members::resume(*id, operator, output),
        Verb::Transfer(OptionalNode { id, operator }) => members::transfer(*id, operator, output),
        Verb::ReplaceKey(OptionalNode { id, operator }) => members::replace_key(*id, operator, output),
    }
}
