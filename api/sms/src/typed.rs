//! Parses a form that an officer typed on any phone.
//!
//! Invariant: the parser repairs only unambiguous typos. The check digit protects the printed code, and the typed total
//! protects all vote counts.

use tally::contest::Contest;
use tally::form::Form;
use tally::ids::AccountId;

use crate::answer::Rejection;
use crate::secret::{ACCOUNT_DIGITS, CODE_DIGITS, damm};

/// The kinds of contest that a typed SMS can report, each with the words that name it. Replies use the first word.
pub const BALLOTS: [(&str, &[&str]); 4] = [
    ("ppwp", &["PRESIDEN", "PRES", "PILPRES", "PPWP"]),
    ("pdpd", &["DPD"]),
    ("pkwkp", &["GUBERNUR", "GUB", "PILGUB"]),
    ("pkwkk", &["BUPATI", "WALIKOTA", "PILBUP", "PILWALI", "PILWALKOT"]),
];
/// A text with fewer digits than this is not treated as a form.
const DIGITS_MIN: usize = 12;

/// The word that replies use for a kind of contest. `None` if a typed SMS cannot report that kind.
pub fn ballot_word(kind: &str) -> Option<&'static str> {
    BALLOTS.iter().find(|(known, _)| *known == kind)?.1.first().copied()
}

/// A parsed message that an officer typed. The officer's printed code is not verified yet, except for its check digit.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct TypedMessage {
    /// The digits of the printed code.
    pub code: String,
    /// The kind of contest, if the message names one.
    pub ballot: Option<&'static str>,
    /// The digits after `TPS`.
    pub station: Option<String>,
    /// The revision that this message replaces; 0 for a first form.
    pub revision: u32,
    pub rehearsal: bool,
    /// The first invalid word in the message. A word is invalid if it is unknown or conflicts with an earlier word.
    pub wrong_word: Option<String>,
    numbers: Vec<String>,
    /// Whether the 16 digits of `code` are followed by more digits without a separator.
    code_overruns: bool,
}

/// The digits of an uppercase token, if it is a number. Reads O as 0, and I and L as 1.
fn digits_of(token: &str) -> Option<String> {
    // Officers fill the empty boxes of the paper form with X, so ignore any leading X.
    let rest = token.trim_start_matches('X');
    if matches!(rest, "" | "NOL" | "NIHIL") {
        return Some("0".to_owned());
    }
    let digits = rest.replace('O', "0").replace(['I', 'L'], "1");
    let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
    // Do not read a token as a number if it has I or L but no digit: it may be a word or a Roman numeral.
    let is_meant = rest.bytes().any(|byte| byte.is_ascii_digit()) || rest.bytes().all(|byte| byte == b'O');
    (is_number && is_meant).then_some(digits)
}

impl TypedMessage {
    fn scan(text: &str) -> Self {
        let (mut message, capitals) = (Self::default(), text.to_uppercase());
        for token in capitals.split(|character: char| !character.is_alphanumeric()) {
            if token.is_empty() {
                continue;
            }
            match digits_of(token) {
                Some(digits) => message.number(&digits),
                None if message.word(token) => {}
                None => drop(message.wrong_word.get_or_insert_with(|| token.to_owned())),
            }
        }
        if message.station.take_if(|digits| digits.is_empty()).is_some() {
            message.wrong_word.get_or_insert_with(|| "TPS".to_owned());
        }
        message
    }

    fn number(&mut self, digits: &str) {
        if let Some(station) = self.station.as_mut().filter(|station| station.is_empty()) {
            return station.push_str(digits);
        }
        let missing = CODE_DIGITS - self.code.len();
        let (of_code, rest) = digits.split_at_checked(missing).unwrap_or((digits, ""));
        self.code.push_str(of_code);
        if !rest.is_empty() {
            self.code_overruns |= missing > 0;
            self.numbers.push(rest.to_owned());
        }
    }

    /// Consumes a keyword and any digits attached to it, as in `TPS87`. Returns `false` if the keyword is invalid at
    /// this point in the message.
    fn word(&mut self, token: &str) -> bool {
        let word = token.trim_end_matches(|character: char| character.is_ascii_digit());
        let digits = token.strip_prefix(word).unwrap_or_default();
        let ballot = BALLOTS.iter().find(|(_, words)| words.contains(&word)).map(|(kind, _)| *kind);
        match word {
            "RALAT" if self.revision == 0 => {
                self.revision = if digits.is_empty() { 1 } else { digits.parse().unwrap_or(0) };
                return self.revision > 0;
            }
            "TPS" if self.station.is_none() => self.station = Some(String::new()),
            "UJI" => self.rehearsal = true,
            "RAKIT" | "KODE" => {}
            _ if ballot.is_some() && self.ballot.is_none() => self.ballot = ballot,
            _ => return false,
        }
        self.number(digits);
        true
    }

    fn is_meant_as_form(text: &str) -> bool {
        text.bytes().filter(u8::is_ascii_digit).count() >= DIGITS_MIN
    }

    /// Parses a typed SMS. Returns the account number, which is part of the SMS code in the text, and the message.
    pub fn parse(text: &str) -> Result<(AccountId, Self), Rejection> {
        if !Self::is_meant_as_form(text) {
            return Err(Rejection::Unknown);
        }
        let message = Self::scan(text);
        let is_whole = message.code.len() == CODE_DIGITS;
        let account = message.code.get(..ACCOUNT_DIGITS).and_then(|digits| digits.parse().ok());
        match account.filter(|_| is_whole && damm(&message.code) == Some(0)) {
            Some(account) => Ok((AccountId(account), message)),
            None if is_whole && !message.code_overruns => Err(Rejection::CodeTypo),
            None => Err(Rejection::CodeLength),
        }
    }

    /// Builds a partial form for `contest`. Fails if the typed numbers do not fit the contest's ballot or do not add
    /// up.
    pub fn form(&self, contest: &Contest, count_max: u32) -> Result<Form, Rejection> {
        let options = contest.options.len();
        let count = Rejection::Count { options, found: self.numbers.len() };
        let parse = |digits: &String| {
            let number = digits.parse::<u32>().ok().filter(|number| *number <= count_max);
            number.ok_or_else(|| Rejection::TooLarge { digits: digits.clone(), count_max })
        };
        let numbers = self.numbers.iter().map(parse).collect::<Result<Vec<u32>, _>>()?;
        let (typed, &[invalid, total]) =
            numbers.split_last_chunk().filter(|(typed, _)| typed.len() == options).ok_or(count)?;
        let valid = typed.iter().try_fold(0_u32, |sum, votes| sum.checked_add(*votes));
        let Some(valid) = valid.filter(|valid| valid.checked_add(invalid) == Some(total)) else {
            return Err(Rejection::Sum { votes: typed.to_vec(), invalid, total });
        };
        let mut placed: Vec<(usize, u32)> =
            paper_order(contest).into_iter().zip(typed.iter().copied()).collect();
        placed.sort_unstable();
        let votes = placed.into_iter().map(|(_, votes)| votes).collect();
        Ok(Form { votes, valid: Some(valid), invalid: Some(invalid), total: Some(total), ..Form::default() })
    }
}

/// The indexes into `contest.options`, sorted by ballot number.
pub fn paper_order(contest: &Contest) -> Vec<usize> {
    let mut positions: Vec<usize> = (0..contest.options.len()).collect();
    positions.sort_by_key(|position| contest.options.get(*position).map(|option| option.order));
    positions
}

/// Masks the secret digits of the printed code, at any position in the text.
pub(crate) fn masked(text: &str) -> String {
    if !TypedMessage::is_meant_as_form(text) {
        return text.to_owned();
    }
    let message = TypedMessage::scan(text);
    let is_read = damm(&message.code) == Some(0) && message.wrong_word.is_none();
    let hide = |character: char| if character.is_numeric() { '*' } else { character };
    if !is_read {
        // The code was not recognised, so any digit may be part of the secret. Hide them all.
        return text.chars().map(hide).collect();
    }
    let words = [
        message.code.get(..ACCOUNT_DIGITS).map(|account| format!("{account}*********")),
        message.rehearsal.then(|| "UJI".to_owned()),
        (message.revision > 0).then(|| format!("RALAT{}", message.revision)),
        message.ballot.and_then(ballot_word).map(str::to_owned),
        message.station.map(|digits| format!("TPS {digits}")),
    ];
    // Hide any number with more than three digits. It may be part of the printed code, if the officer typed that code
    // twice or at the end of the message.
    let shown = |digits: String| if digits.len() > 3 { digits.chars().map(hide).collect() } else { digits };
    words.into_iter().flatten().chain(message.numbers.into_iter().map(shown)).collect::<Vec<_>>().join(" ")
}
