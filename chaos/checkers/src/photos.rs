//! Photos of forms: every node serves each photo of an acknowledged form byte for byte. No node serves a refused file.
//!
//! Invariant: a photo is identified by the SHA-256 of the received bytes, never by the name that an answer claims.

use std::collections::{BTreeMap, BTreeSet};

use super::Violation;

/// SHA-256 of a photo's bytes, hexadecimal.
pub type Name = String;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum PhotoAnswer {
    /// Not found.
    Nothing,
    /// The node returned content. Holds the hash of that content.
    Bytes(Name),
    /// The node did not answer or asked for a retry. Holds the reason.
    NoAnswer(String),
}

/// The expected state of every uploaded file.
#[derive(Clone, Debug, Default)]
pub struct Photos {
    /// For each photo, the station and revision of the form that refers to it.
    named: BTreeMap<Name, (u64, u32)>,
    refused: BTreeSet<Name>,
}

impl Photos {
    /// Records that an acknowledged form refers to this photo.
    pub fn named(&mut self, name: Name, place: (u64, u32)) {
        self.named.entry(name).or_insert(place);
    }

    /// Records a file that was refused or must be refused.
    pub fn refused(&mut self, name: Name) {
        self.refused.insert(name);
    }

    /// Checks an accepted upload. Returns a violation if the file should have been refused.
    pub fn check_upload(&self, name: &str) -> Option<Violation> {
        self.refused.contains(name).then(|| format!("an infected file was accepted as {name}"))
    }

    /// The photos that every node must serve.
    pub fn all_named(&self) -> impl Iterator<Item = &Name> {
        self.named.keys()
    }

    /// The files that no node may serve.
    pub fn all_refused(&self) -> impl Iterator<Item = &Name> {
        self.refused.iter()
    }

    /// Checks a node's answer to a photo request during the load phase. The request's `min_index` must be at least the
    /// log index of the form that refers to the photo. `NoAnswer` is not a violation.
    pub fn check_under_load(&self, node: u64, name: &str, shown: &PhotoAnswer) -> Option<Violation> {
        match shown {
            PhotoAnswer::NoAnswer(_) => None,
            PhotoAnswer::Nothing | PhotoAnswer::Bytes(_) => self.at_rest(node, name, shown),
        }
    }

    /// Checks an answer after the cluster has settled. The node must answer.
    pub fn at_rest(&self, node: u64, name: &str, shown: &PhotoAnswer) -> Option<Violation> {
        if self.refused.contains(name) {
            let served = matches!(shown, PhotoAnswer::Bytes(_));
            return served.then(|| format!("node {node} serves {name}, which was refused"));
        }
        let (station, revision) = self.named.get(name)?;
        let form = format!("revision {revision} of station {station} names {name}");
        match shown {
            PhotoAnswer::Bytes(found) if found == name => None,
            PhotoAnswer::Bytes(found) => Some(format!("{form}: node {node} serves other bytes, {found}")),
            PhotoAnswer::Nothing => Some(format!("{form}: node {node} has nothing of that name")),
            PhotoAnswer::NoAnswer(why) => Some(format!("{form}: node {node} does not serve it: {why}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn photos() -> Photos {
        let mut photos = Photos::default();
        photos.named("aa".to_owned(), (7, 2));
        photos.refused("bb".to_owned());
        photos
    }

    #[test]
    fn acknowledged_attachment_must_be_served_unchanged() {
        let photos = photos();
        assert_eq!(photos.at_rest(1, "aa", &PhotoAnswer::Bytes("aa".to_owned())), None);
        let wrong = [
            PhotoAnswer::Bytes("cc".to_owned()),
            PhotoAnswer::Nothing,
            PhotoAnswer::NoAnswer("503".to_owned()),
        ];
        for shown in wrong {
            let violation = photos.at_rest(2, "aa", &shown).unwrap();
            assert!(violation.contains("station 7") && violation.contains("node 2"), "{violation}");
        }
        assert_eq!(
            photos.check_under_load(2, "aa", &PhotoAnswer::NoAnswer("503".to_owned())),
            None,
            "under load it may wait"
        );
        assert!(photos.check_under_load(2, "aa", &PhotoAnswer::Nothing).is_some());
    }

    #[test]
    fn refused_attachment_must_not_be_served() {
        let photos = photos();
        for shown in [PhotoAnswer::Nothing, PhotoAnswer::NoAnswer("503".to_owned())] {
            assert_eq!(photos.at_rest(1, "bb", &shown), None);
        }
        assert!(photos.at_rest(3, "bb", &PhotoAnswer::Bytes("bb".to_owned())).unwrap().contains("node 3"));
    }

    #[test]
    fn accepted_infected_upload_is_detected() {
        let photos = photos();
        assert!(photos.check_upload("bb").unwrap().contains("bb"));
        assert_eq!(photos.check_upload("aa"), None);
    }
}
