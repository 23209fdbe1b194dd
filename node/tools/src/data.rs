//! What the commands need of a node's stored data: creating its directory, and the stored form of a contest.
//!
//! The demo and the importer receive these functions as arguments, so that they compile without the store.

use std::path::Path;

use node_setup::failure::Failure;
use node_setup::tls::identity::NodeName;
use store::{Identity, StoreError};
use tally::contest::Contest;
use tally::row::Row;

/// The epoch of a cluster that has never been restored.
const FIRST_EPOCH: u64 = 1;

/// Initialises the data directory for a node in a new cluster. Returns the node's random incarnation identifier.
pub fn create(directory: &Path, name: NodeName) -> Result<[u8; 16], Failure> {
    let Identity { incarnation, .. } = identity(name, FIRST_EPOCH)?;
    create_incarnation(directory, name, FIRST_EPOCH, incarnation)?;
    Ok(incarnation)
}

/// Builds the `Identity` for a new data directory, with a random incarnation identifier.
pub fn identity(name: NodeName, epoch: u64) -> Result<Identity, Failure> {
    let mut incarnation = [0; 16];
    getrandom::fill(&mut incarnation).map_err(|error| Failure::failed(error.to_string()))?;
    Ok(Identity { cluster: name.cluster, epoch, node: name.node.0, incarnation, edge: name.edge })
}

/// Initialises a new node's data directory with the given incarnation identifier. For example, a joining node passes
/// the identifier that it sent to the cluster.
pub fn create_incarnation(
    directory: &Path,
    name: NodeName,
    epoch: u64,
    incarnation: [u8; 16],
) -> Result<(), Failure> {
    let identity = Identity { cluster: name.cluster, epoch, node: name.node.0, incarnation, edge: name.edge };
    store::create(directory, &identity).map(drop).map_err(|error| refused(&error))
}

/// The bytes that a node stores for a contest.
pub fn encode_contest(contest: Contest) -> Vec<u8> {
    store::codec::encode_row(&Row::Contest(contest.into()))
}

/// Turns a store error into a message for the operator.
pub fn refused(error: &StoreError) -> Failure {
    Failure::precondition(error.to_string())
}
