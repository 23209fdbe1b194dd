//! Finds the villages that a file names, for every importer.
//!
//! Invariant: a place gets a village only if the evidence fits no other. A spelling that the list lacks needs evidence from
//! the rest of the file, or the operator's answer. Anything else is a [`Doubt`], once for each name.

mod answers;
mod by_code;
mod by_name;
pub mod columns;
mod gazetteer;
mod name;
pub mod register;
mod resolution;
#[cfg(test)]
mod tests;

use tally::region::RegionCode;

pub use answers::Answers;
pub use gazetteer::Gazetteer;
pub use resolution::{Doubt, DoubtKind, Place, Resolution};

/// Finds the village of each place in `root`. A place with a code keeps it, if its names agree.
pub fn resolve(gazetteer: &Gazetteer, root: RegionCode, places: &[Place], answers: &Answers) -> Resolution {
    let mut resolution = Resolution::new(places.len());
    by_name::resolve(gazetteer, root, places, answers, &mut resolution);
    by_code::check(gazetteer, root, places, answers, &mut resolution);
    resolution
}
