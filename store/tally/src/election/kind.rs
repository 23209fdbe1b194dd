//! The kinds of contests that are grouped into elections.

use crate::region::Level;

/// A kind of election that consists of many simultaneous contests, one per constituency.
#[derive(Debug, Eq, PartialEq)]
pub struct Kind {
    /// The value of `Contest::kind` in contests of this kind. It is also the identifier of their election.
    pub id: &'static str,
    /// Its name in Indonesian.
    pub name: &'static str,
    /// Each region of this level elects one council. `None` if the election has no party lists.
    pub council: Option<Level>,
}

/// All kinds, in the order in which stations count their ballots.
pub const KINDS: [Kind; 6] = [
    Kind { id: "pdpr", name: "DPR", council: Some(Level::Nation) },
    Kind { id: "pdpd", name: "DPD", council: None },
    Kind { id: "pdprdp", name: "DPRD Provinsi", council: Some(Level::Province) },
    Kind { id: "pdprdk", name: "DPRD Kabupaten/Kota", council: Some(Level::Regency) },
    Kind { id: "pkwkp", name: "Gubernur", council: None },
    Kind { id: "pkwkk", name: "Bupati/Wali Kota", council: None },
];

impl Kind {
    pub fn of(id: &str) -> Option<&'static Self> {
        KINDS.iter().find(|kind| kind.id == id)
    }
}
