//! Orders and numbers a contest's options as on the ballot paper.
//!
//! A party's own line comes first, then its candidates. Candidate numbers restart in each party, so they are prefixed
//! with the party's number.

use std::collections::BTreeMap;

use tally::contest;

use crate::dto::contests;

/// The label of the box for votes that name a party and none of its candidates.
pub const OWN_BOX: &str = "suara partai saja";

/// The data printed on the ballot for an option.
pub trait BallotOption {
    /// The option's number. A party's candidates are numbered within the party, other options across the whole ballot.
    fn order(&self) -> u32;
    fn name(&self) -> &str;
    fn party(&self) -> Option<&str>;
}

impl BallotOption for contest::ContestOption {
    fn order(&self) -> u32 {
        self.order
    }

    fn name(&self) -> &str {
        &self.name
    }

    fn party(&self) -> Option<&str> {
        self.party.as_deref()
    }
}

impl BallotOption for contests::ContestOption {
    fn order(&self) -> u32 {
        self.order
    }

    fn name(&self) -> &str {
        &self.name
    }

    fn party(&self) -> Option<&str> {
        self.party.as_deref()
    }
}

/// An option on a ballot, with its ballot number.
pub struct Choice<'a, O> {
    pub option: &'a O,
    /// The index in the contest's options.
    pub position: usize,
    /// Whether this is a party's line on a ballot that lists candidates. Its votes are only a part of the party's total.
    pub is_own_box: bool,
    /// `(party number, Some(candidate number))` for a party's candidate, otherwise `(option number, None)`.
    number: (u32, Option<u32>),
}

impl<O: BallotOption> Choice<'_, O> {
    /// The number: `2`, or `2.1` for the first candidate of party 2.
    pub fn number(&self) -> String {
        match self.number {
            (number, None) => number.to_string(),
            (party, Some(candidate)) => format!("{party}.{candidate}"),
        }
    }

    /// The ballot number and the name, formatted as `NUMBER. NAME`.
    pub fn line(&self) -> String {
        format!("{}. {}", self.number(), self.option.name())
    }

    /// The name to show beside the votes in this option's box. A party's own box is labelled as such.
    pub fn box_name(&self) -> String {
        let name = self.option.name();
        if self.is_own_box { format!("{name} ({OWN_BOX})") } else { name.to_owned() }
    }

    /// The number and [`Self::box_name`], with a candidate's party. For lists that have no heading per party.
    pub fn line_with_party(&self) -> String {
        let party = self.option.party().filter(|party| *party != self.option.name());
        let party = party.map(|party| format!(" ({party})")).unwrap_or_default();
        format!("{}. {}{party}", self.number(), self.box_name())
    }

    /// The heading of a party's total; `None` unless this is the party's own box.
    pub fn total_line(&self) -> Option<String> {
        self.is_own_box.then(|| format!("{} (jumlah suara partai dan calon)", self.line()))
    }
}

/// All options in ballot order.
pub fn ballot<O: BallotOption>(options: &[O]) -> Vec<Choice<'_, O>> {
    let own_lines = options.iter().filter(|option| option.party() == Some(option.name()));
    let parties: BTreeMap<&str, u32> = own_lines.map(|party| (party.name(), party.order())).collect();
    let number = |option: &O| {
        let party = option.party().filter(|party| *party != option.name());
        let party = party.and_then(|party| parties.get(party));
        party.map_or((option.order(), None), |party| (*party, Some(option.order())))
    };
    let has_lists = options.iter().any(|option| number(option).1.is_some());
    let choices = options.iter().enumerate().map(|(position, option)| {
        let is_own_box = has_lists && option.party() == Some(option.name());
        Choice { option, position, is_own_box, number: number(option) }
    });
    let mut choices: Vec<Choice<'_, O>> = choices.collect();
    choices.sort_by_key(|choice| choice.number);
    choices
}

#[cfg(test)]
mod tests {
    use super::*;

    fn option(name: &str, order: u32, party: Option<&str>) -> contest::ContestOption {
        let party = party.map(str::to_owned);
        contest::ContestOption { id: name.to_owned(), name: name.to_owned(), order, color: None, party }
    }

    #[test]
    fn candidates_are_listed_below_their_party() {
        let options = [
            option("Ani", 1, Some("Satu")),
            option("Dua", 2, Some("Dua")),
            option("Budi", 1, Some("Dua")),
            option("Satu", 1, Some("Satu")),
            option("Cici", 2, Some("Satu")),
        ];
        let lines: Vec<String> = ballot(&options).iter().map(Choice::line_with_party).collect();
        let (one, two) = ("1. Satu (suara partai saja)", "2. Dua (suara partai saja)");
        assert_eq!(lines, [one, "1.1. Ani (Satu)", "1.2. Cici (Satu)", two, "2.1. Budi (Dua)"]);
    }

    #[test]
    fn party_has_no_own_box_on_a_ballot_without_candidates() {
        let options = [option("Satu", 1, Some("Satu"))];
        let choice = &ballot(&options)[0];
        assert_eq!((choice.line_with_party(), choice.total_line()), ("1. Satu".to_owned(), None));
    }

    #[test]
    fn candidate_number_omits_party_number_if_party_is_not_on_the_ballot() {
        let options = [option("Cici", 2, Some("Satu, Dua")), option("Ani", 1, None)];
        let lines: Vec<String> = ballot(&options).iter().map(Choice::line).collect();
        assert_eq!(lines, ["1. Ani", "2. Cici"]);
    }
}
