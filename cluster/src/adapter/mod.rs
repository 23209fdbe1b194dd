//! openraft's traits, implemented on the store and the peer connections. The adapters are thin, to keep openraft
//! upgrades cheap.
//!
//! Invariant: adapters only convert and delegate. They contain no business rules.

mod catch_up;
pub(crate) mod entry;
pub(crate) mod log_store;
pub(crate) mod network;
pub(crate) mod snapshot;
pub(crate) mod state_machine;

use crate::types::TypeConfig;

/// The running Raft instance. Only the components that send commands to Raft get this handle.
pub(crate) type RaftHandle<E> = openraft::Raft<TypeConfig, state_machine::StateMachine<E>>;
