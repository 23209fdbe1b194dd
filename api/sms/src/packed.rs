//! The bit encoding of a write from the entry app, with its MAC.
//!
//! Invariant: the encoding holds the whole request, so the same request sent later over HTTP counts as a retry.

use subtle::ConstantTimeEq as _;
use tally::calendar::Day;
use tally::form::{Ballots, Form, People, Turnout};
use tally::ids::{AccountId, ContestId, LogTime, RequestKey};
use tally::region::StationCode;
use tally::rules::{RuleId, RuleSet};
use tally::station::{CountKind, Submission};
use tally::units;

use crate::bits::{self, Reader, Writer};
use crate::part::{self, MAC_CHARACTERS, VERSION};
use crate::secret::hmac;

/// The orders (parameter k) of two exponential Golomb codes. `ACCOUNT_ORDER` is for the account number, and
/// `OPTIONS_ORDER` is for the number of options.
const ACCOUNT_ORDER: u32 = 20;
const OPTIONS_ORDER: u32 = 2;
const DAY_BITS: u32 = 16;
const STATION_BITS: u32 = 44;
const TIME_BITS: u32 = 42;
const RULE_BITS: u32 = 32;
/// Width in bits of a size field. Such a field stores a length, a bit width or the order of a Golomb code.
const SIZE_BITS: u32 = 5;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PackedWrite {
    pub account: AccountId,
    /// The last day on which the secret is valid.
    pub expires: Day,
    /// The write's `Idempotency-Key`.
    pub key: RequestKey,
    pub contest: ContestId,
    pub station: StationCode,
    /// The revision that this write replaces; 0 for a first form.
    pub revision: u32,
    /// The start of that revision's digest. After a restore, its number can belong to another form.
    pub base_digest: Option<[u8; 3]>,
    /// The form, without photos. Its votes are sorted by option identifier, compared bytewise.
    pub submission: Submission,
}

/// A decoded write whose MAC is not verified yet.
#[derive(Clone, Debug)]
pub struct SealedWrite {
    /// The write as decoded; not authenticated.
    pub write: PackedWrite,
    fields: String,
    mac: String,
}

/// The MAC covers the option identifiers, so that a phone with an outdated ballot cannot give votes to the wrong
/// options.
fn mac(secret: &[u8; 32], fields: &str, options: &[&str]) -> Option<String> {
    let mut options = options.to_vec();
    options.sort_unstable();
    let lines = options.iter().flat_map(|option| ["\n", option]);
    let parts: Vec<&[u8]> = [VERSION, fields].into_iter().chain(lines).map(str::as_bytes).collect();
    Some(bits::prefix(&hmac(secret, &parts)?, MAC_CHARACTERS))
}

/// Each rule with the position of its bit in the encoded `confirm` field.
fn rule_bits() -> impl Iterator<Item = (RuleId, u32)> {
    (1..=u8::MAX).filter_map(RuleId::new).zip((0..RULE_BITS).rev())
}

fn write_form(writer: &mut Writer, form: &Form) {
    // The entry app sends no lone totals, so the format has no place for them.
    let form = &Form { registered_total: None, turnout_total: None, ..form.clone() };
    let Form { registered, turnout, ballots, disabled, votes, valid, invalid, total, .. } = form;
    let parts = [registered.is_some(), turnout.is_some(), ballots.is_some(), disabled.is_some()];
    for known in parts.into_iter().chain([valid, invalid, total].map(Option::is_some)) {
        writer.flag(known);
    }
    let boxes =
        || form.boxes().filter(|(field, _)| field.option_position().is_none()).map(|(_, count)| count);
    let width = bits::width_of(boxes().max().unwrap_or(0).into());
    writer.number(width.into(), SIZE_BITS);
    boxes().for_each(|count| writer.number(count.into(), width));
    let write_votes = |writer: &mut Writer, order: u32| {
        for count in votes {
            writer.golomb((*count).into(), order);
        }
    };
    let length = |order: &u32| {
        let mut trial = Writer::default();
        write_votes(&mut trial, *order);
        trial.len()
    };
    let order = (0..1 << SIZE_BITS).min_by_key(length).unwrap_or(0);
    writer.golomb(units::to_u64(votes.len()), OPTIONS_ORDER);
    writer.number(order.into(), SIZE_BITS);
    write_votes(writer, order);
}

fn read_form(reader: &mut Reader) -> Option<Form> {
    let known: Vec<bool> = (0..7).map(|_| reader.flag()).collect::<Option<_>>()?;
    let [registered, turnout, ballots, disabled, valid, invalid, total] = known.try_into().ok()?;
    let width = reader.small(SIZE_BITS)?;
    // The fields below are read in the order in which they are listed, which matches the paper form. If the input ends
    // early, `count` returns 0 and a later read fails.
    let count = |reader: &mut Reader| reader.small(width).unwrap_or(0);
    let people =
        |reader: &mut Reader| People { male: count(reader), female: count(reader), total: count(reader) };
    let mut form = Form {
        registered: registered.then(|| people(reader)),
        turnout: turnout.then(|| Turnout {
            dpt: people(reader),
            dptb: people(reader),
            dpk: people(reader),
            total: people(reader),
        }),
        registered_total: None,
        turnout_total: None,
        ballots: ballots.then(|| Ballots {
            received: count(reader),
            used: count(reader),
            returned: count(reader),
            unused: count(reader),
        }),
        disabled: disabled.then(|| people(reader)),
        valid: valid.then(|| count(reader)),
        invalid: invalid.then(|| count(reader)),
        total: total.then(|| count(reader)),
        votes: Vec::new(),
    };
    let (options, order) = (reader.golomb(OPTIONS_ORDER)?, reader.small(SIZE_BITS)?);
    form.votes = (0..options).map(|_| u32::try_from(reader.golomb(order)?).ok()).collect::<Option<_>>()?;
    Some(form)
}

fn read_submission(reader: &mut Reader) -> Option<Submission> {
    let count_kind = if reader.flag()? { CountKind::Rehearsal } else { CountKind::default() };
    let observed_at = if reader.flag()? { Some(LogTime(reader.number(TIME_BITS)?)) } else { None };
    let rules = if reader.flag()? { reader.number(RULE_BITS)? } else { 0 };
    let confirm: RuleSet =
        rule_bits().filter(|(_, bit)| rules >> bit & 1 == 1).map(|(rule, _)| rule).collect();
    let form = read_form(reader)?;
    let reason = match reader.golomb(0)?.checked_sub(1) {
        Some(length) => Some(String::from_utf8(reader.bytes(length)?).ok()?),
        None => None,
    };
    Some(Submission { form, confirm, reason, observed_at, count_kind, ..Submission::default() })
}

impl PackedWrite {
    fn fields(&self) -> Option<String> {
        let Submission { form, confirm, reason, observed_at, count_kind, .. } = &self.submission;
        let mut writer = Writer::default();
        writer.golomb(self.account.0, ACCOUNT_ORDER);
        writer.number(self.expires.0.into(), DAY_BITS);
        writer.bytes(&self.key.0);
        writer.number(self.station.number(), STATION_BITS);
        writer.number(units::to_u64(self.contest.as_str().len()), SIZE_BITS);
        for character in self.contest.as_str().bytes() {
            writer.number(bits::value_of(character)?, 6);
        }
        writer.golomb(self.revision.into(), 0);
        writer.flag(*count_kind == CountKind::Rehearsal);
        writer.optional(observed_at.map(|at| at.0), TIME_BITS);
        let confirmed = rule_bits().filter(|(rule, _)| confirm.contains(*rule));
        writer.optional(confirmed.map(|(_, bit)| 1 << bit).reduce(|all, one| all | one), RULE_BITS);
        write_form(&mut writer, form);
        writer.golomb(reason.as_ref().map_or(0, |reason| units::to_u64(reason.len()) + 1), 0);
        writer.bytes(reason.as_deref().unwrap_or_default().as_bytes());
        self.base_digest.iter().for_each(|start| writer.bytes(start));
        Some(writer.into_text())
    }

    fn read(fields: &str) -> Option<Self> {
        let reader = &mut Reader::new(fields)?;
        let (account, expires) = (AccountId(reader.golomb(ACCOUNT_ORDER)?), Day(reader.small(DAY_BITS)?));
        let key = RequestKey(reader.bytes(16)?.try_into().ok()?);
        let station = StationCode::new(reader.number(STATION_BITS)?)?;
        let length = reader.number(SIZE_BITS)?;
        let name: String =
            (0..length).map(|_| bits::character_of(reader.number(6)?)).collect::<Option<_>>()?;
        let (contest, revision) = (ContestId::parse(&name)?, reader.golomb(0)?.try_into().ok()?);
        let submission = read_submission(reader)?;
        let base_digest = if reader.is_finished() { None } else { Some(reader.bytes(3)?.try_into().ok()?) };
        reader.is_finished().then_some(Self {
            account,
            expires,
            key,
            contest,
            station,
            revision,
            base_digest,
            submission,
        })
    }

    /// Encodes the write as SMS messages, given the contest's option identifiers. `None` if it needs more than four
    /// messages, or has a value that the format cannot hold.
    pub fn messages(&self, secret: &[u8; 32], options: &[&str]) -> Option<Vec<String>> {
        let fields = self.fields().filter(|fields| Self::read(fields).as_ref() == Some(self))?;
        part::split(&fields, &mac(secret, &fields, options)?)
    }
}

impl SealedWrite {
    /// Decodes the content that [`part::join`] returns.
    pub fn decode(content: &str) -> Option<Self> {
        let (fields, mac) = content.split_at_checked(content.len().checked_sub(MAC_CHARACTERS)?)?;
        Some(Self { write: PackedWrite::read(fields)?, fields: fields.to_owned(), mac: mac.to_owned() })
    }

    /// Verifies the MAC against the option identifiers in `options`. If it is valid, returns the write with its votes
    /// in the order of `options`.
    pub fn open(mut self, secret: &[u8; 32], options: &[&str]) -> Option<PackedWrite> {
        let is_right: bool = mac(secret, &self.fields, options)?.as_bytes().ct_eq(self.mac.as_bytes()).into();
        let mut sorted = options.to_vec();
        sorted.sort_unstable();
        let votes = &mut self.write.submission.form.votes;
        (is_right && votes.len() == options.len()).then_some(())?;
        let of_option = |option: &&str| votes.get(sorted.binary_search(option).ok()?).copied();
        *votes = options.iter().map(of_option).collect::<Option<_>>()?;
        Some(self.write)
    }
}
