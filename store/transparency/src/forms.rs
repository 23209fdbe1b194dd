//! The unsigned files that a recount needs besides the log: bundles of forms, and each contest's options.
//!
//! Invariant: a form has exactly one encoding. Trust a form only after its digest has matched that of a log entry.

use std::collections::BTreeSet;

use tally::contest::{Contest, ContestOption, ContestStatus, OPTIONS_MAX};
use tally::digest::form_digest;
use tally::form::{Ballots, Form, People, Turnout};
use tally::ids::{ContestId, FormDigest};
use tlog::tile::{Tile, TileKind};

use crate::encoding::{put_varint, take_varint};

/// The path of the forms file for an entry bundle, such as `forms/x001/234.p/17`.
pub fn path(entries: Tile) -> String {
    Tile { kind: TileKind::Entries, ..entries }.path().replacen("tile/entries/", "forms/", 1)
}

pub fn parse_path(path: &str) -> Option<Tile> {
    Tile::parse(&format!("tile/entries/{}", path.strip_prefix("forms/")?))
}

/// Encodes a form as one item of a bundle of forms.
pub fn encode(form: &Form) -> Vec<u8> {
    let Form { registered, turnout, ballots, disabled, valid, invalid, total, votes, .. } = form;
    let [registered_total, turnout_total] = form.lone_totals();
    let parts = [
        registered.is_some(),
        turnout.is_some(),
        ballots.is_some(),
        disabled.is_some(),
        valid.is_some(),
        invalid.is_some(),
        total.is_some(),
        registered_total.is_some(),
        turnout_total.is_some(),
    ];
    let mut bytes = Vec::with_capacity(votes.len() + 64);
    put_varint(&mut bytes, parts.into_iter().rev().fold(0, |known, part| known << 1 | u64::from(part)));
    // `boxes` yields the form's numbers in the order of `parts`, followed by the votes. A lone total takes the place
    // of its part.
    form.boxes().for_each(|(_, number)| put_varint(&mut bytes, number.into()));
    bytes
}

fn count(bytes: &mut &[u8]) -> Option<u32> {
    take_varint(bytes)?.try_into().ok()
}

fn people(bytes: &mut &[u8]) -> Option<People> {
    Some(People { male: count(bytes)?, female: count(bytes)?, total: count(bytes)? })
}

fn turnout(bytes: &mut &[u8]) -> Option<Turnout> {
    Some(Turnout { dpt: people(bytes)?, dptb: people(bytes)?, dpk: people(bytes)?, total: people(bytes)? })
}

fn ballots(bytes: &mut &[u8]) -> Option<Ballots> {
    Some(Ballots {
        received: count(bytes)?,
        used: count(bytes)?,
        returned: count(bytes)?,
        unused: count(bytes)?,
    })
}

/// The inverse of [`encode`]; `None` for any other bytes.
pub fn decode(mut bytes: &[u8]) -> Option<Form> {
    let rest = &mut bytes;
    let known = take_varint(rest)?;
    let has = |bit: u64| known & bit != 0;
    if known >= 512 || (has(1) && has(128)) || (has(2) && has(256)) {
        return None;
    }
    let mut form = Form {
        registered: if has(1) { Some(people(rest)?) } else { None },
        registered_total: if has(128) { Some(count(rest)?) } else { None },
        turnout: if has(2) { Some(turnout(rest)?) } else { None },
        turnout_total: if has(256) { Some(count(rest)?) } else { None },
        ballots: if has(4) { Some(ballots(rest)?) } else { None },
        disabled: if has(8) { Some(people(rest)?) } else { None },
        valid: if has(16) { Some(count(rest)?) } else { None },
        invalid: if has(32) { Some(count(rest)?) } else { None },
        total: if has(64) { Some(count(rest)?) } else { None },
        votes: Vec::with_capacity(rest.len()),
    };
    while !rest.is_empty() {
        form.votes.push(count(rest)?);
    }
    (form.votes.len() <= OPTIONS_MAX).then_some(form)
}

/// The text of a contest's options file: one option ID on each line.
pub fn options_text(contest: &Contest) -> String {
    contest.options.iter().flat_map(|option| [option.id.as_str(), "\n"]).collect()
}

/// A contest's option identifiers, in the order of a form's votes.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Options(Contest);

impl Options {
    /// Parses the output of [`options_text`]. Refuses repeated IDs, and any character that could make two different
    /// forms have the same digest.
    pub fn parse(contest: ContestId, text: &str) -> Option<Self> {
        let ids: Vec<&str> = text.strip_suffix('\n')?.splitn(OPTIONS_MAX + 1, '\n').collect();
        let plain =
            |id: &&str| !id.is_empty() && !id.contains(|c: char| c.is_control() || c == '"' || c == '\\');
        let distinct = ids.iter().collect::<BTreeSet<_>>().len() == ids.len();
        let option = |id: &&str| ContestOption {
            id: (*id).to_owned(),
            name: String::new(),
            order: 0,
            color: None,
            party: None,
        };
        (distinct && ids.len() <= OPTIONS_MAX && ids.iter().all(plain)).then(|| {
            Self(Contest {
                id: contest,
                name: String::new(),
                kind: String::new(),
                regions: Vec::new(),
                partial_forms: true,
                photo_required: false,
                reason_required: false,
                poll_day: None,
                options: ids.iter().map(option).collect(),
                exemptions: Vec::new(),
                index: 0,
                status: ContestStatus::default(),
            })
        })
    }

    pub fn ids(&self) -> impl Iterator<Item = &str> {
        self.0.options.iter().map(|option| option.id.as_str())
    }

    /// The digest of a form; `None` unless the form has exactly one vote count for each option.
    pub fn digest(&self, form: &Form) -> Option<FormDigest> {
        (form.votes.len() == self.0.options.len()).then(|| form_digest(form, &self.0))
    }
}
