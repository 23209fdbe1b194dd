//! Orders and numbers a contest's options as on the ballot paper.
//!
//! A party's own line comes first, then its candidates. Candidate numbers restart in each party, so they are prefixed
//! with the party's number.

use std::collections::BTreeMap;

use tally::contest;

use crate::dto::contests;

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

    /// Like [`Self::line`], with the party's name added. For lists that show candidates without a heading per party.
    pub fn line_with_party(&self) -> String {
        let party = self.option.party().filter(|party| *party != self.option.name());
        party.map_or_else(|| self.line(), |party| format!("{} ({party})", self.line()))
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
    let numbered = options.iter().enumerate();
    let mut choices: Vec<Choice<'_, O>> =
        numbered.map(|(position, option)| Choice { option, position, number: number(option) }).collect();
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
        assert_eq!(lines, ["1. Satu", "1.1. Ani (Satu)", "1.2. Cici (Satu)", "2. Dua", "2.1. Budi (Dua)"]);
    }

    #[test]
    fn candidate_number_omits_party_number_if_party_is_not_on_the_ballot() {
        let options = [option("Cici", 2, Some("Satu, Dua")), option("Ani", 1, None)];
        let lines: Vec<String> = ballot(&options).iter().map(Choice::line).collect();
        assert_eq!(lines, ["1. Ani", "2. Cici"]);
    }
}
