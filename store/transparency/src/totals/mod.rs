//! Commitments to the totals: a Merkle sum tree over regions and stations.
//!
//! Invariant: the tree depends only on the log's entries up to one index, never on the stored sums. So a node and a
//! recount from files reach the same root.

mod proof;
mod saved;
mod state;
mod table;
mod tree;

pub use self::proof::{HEADER, ProvenTotals, TotalsProof};
pub use self::saved::SavedTree;
pub use self::state::{Advance, SignedTotals};
pub use self::table::{Sums, TableRow};
pub use self::tree::TotalsTree;
pub(crate) use self::tree::{district_of, villages};
