//! Turns an SMS into an officer's write: authenticates the message, and finds its station and contest.
//!
//! Invariant: nothing about the state is revealed before the MAC or code is verified.

use std::sync::Arc;

use api_contract::dto::form::Form;
use api_contract::dto::submission::TallyBody;
use api_contract::dto::text::time;
use api_contract::error::{Code, Problem};
use api_contract::routes::OfficerCall;
use api_reads::ports::StateView;
use parking_lot::Mutex;
use sms::answer::Rejection;
use sms::packed::{PackedWrite, SealedWrite};
use sms::part::{self, Part, PartError};
use sms::typed::{TypedMessage, ballot_word};
use tally::account::{Account, Scope};
use tally::calendar::local_hour;
use tally::command::RequestIdentity;
use tally::contest::Contest;
use tally::ids::{AccountId, LogTime};
use tally::region::{Level, StationCode};
use tally::rules::RuleId;
use tally::station::{CountKind, Submission};

use super::{MessageError, SmsState, day_of};
use crate::routes::precheck::{self, Precondition};
use crate::throttle::Windows;

/// The window of the limits below, in milliseconds.
const WINDOW_MS: u64 = 10 * 60 * 1_000;
/// Limit on wrong codes per window for one account from one sender. At this rate, guessing the eight secret digits
/// takes 95 years on average.
const SENDER_WRONG_CODES_MAX: u32 = 10;
/// Limit on wrong codes per window for one account, summed over all senders. It is needed because a sender's phone
/// number can be forged. At this rate, guessing the code takes a year on average.
const WRONG_CODES_MAX: u32 = 1_000;
/// Maximum authenticated messages per window. Station accounts and regional accounts have separate limits.
const STATION_MESSAGES_MAX: u32 = 60;
const REGION_MESSAGES_MAX: u32 = 600;
/// The `reason` stored with every form that an officer types by hand into an SMS. The form's public history shows this
/// text.
pub(super) const TYPED_REASON: &str = "Diketik petugas dan dikirim lewat SMS.";
const WHOLE_FORM_FOLLOWS: &str = " Formulir lengkap menyusul.";

/// An authenticated write.
pub(super) struct SmsWrite {
    pub(super) account: Account,
    pub(super) contest: Arc<Contest>,
    pub(super) station: StationCode,
    /// The revision that this write replaces; 0 for a first form.
    pub(super) revision: u32,
    /// The start of that revision's digest, if the message has it.
    pub(super) base_digest: Option<[u8; 3]>,
    pub(super) submission: Submission,
    /// The idempotency key and fingerprint. A hand-typed message has none: its duplicates are stopped by the revision
    /// check, and its refusals are not stored.
    pub(super) request: Option<RequestIdentity>,
}

/// The context that is needed to interpret one SMS message.
pub(super) struct Reader<'a> {
    pub(super) sms: &'a SmsState,
    pub(super) view: &'a dyn StateView,
    pub(super) now: LogTime,
    pub(super) sent_at: Option<LogTime>,
    /// The sender's phone number; empty if the gateway does not report it.
    pub(super) sender: &'a str,
}

/// The idempotency key and fingerprint that the same write would have over HTTP.
fn identity(write: &PackedWrite, contest: &Contest) -> Result<RequestIdentity, Problem> {
    let Submission { form, confirm, reason, observed_at, count_kind, .. } = &write.submission;
    let rules = (1..=u8::MAX).filter_map(RuleId::new).filter(|rule| confirm.contains(*rule));
    let body = TallyBody {
        form: Form::of(form, contest),
        confirm: rules.map(|rule| rule.to_string()).collect(),
        reason: reason.clone(),
        attachments: Vec::new(),
        observed_at: observed_at.map(time),
        count_kind: (*count_kind == CountKind::Rehearsal).then(|| count_kind.name().to_owned()),
    };
    let body = serde_json::to_value(body).map_err(|_| Problem::new(Code::Internal))?;
    let expected =
        if write.revision == 0 { Precondition::Absent } else { Precondition::Revision(write.revision) };
    let path = OfficerCall::PutTally.route().path_with(&[write.contest.as_str(), &write.station.to_string()]);
    Ok(RequestIdentity {
        key: write.key,
        fingerprint: precheck::fingerprint("PUT", &path, Some(expected), &body),
    })
}

/// Determines which station a hand-typed message is about. Uses the account's scope and the `digits` that follow the
/// keyword `TPS`.
fn typed_station(scope: Scope, digits: Option<&str>) -> Result<StationCode, Rejection> {
    let village = match (scope, digits) {
        (Scope::Station(own), None) => return Ok(own),
        (Scope::Region(_), None) => return Err(Rejection::StationMissing),
        (Scope::Station(own), Some(_)) => Some(own.village()),
        (Scope::Region(region), Some(_)) => Some(region).filter(|region| region.level() == Level::Village),
    };
    let digits = digits.unwrap_or_default();
    let station = match (StationCode::parse(digits), village) {
        (Some(station), _) => Some(station),
        (None, Some(village)) => StationCode::parse(&format!("{village}{digits:0>3}")),
        (None, None) => return Err(Rejection::StationMissing),
    };
    station.filter(|station| scope.covers(*station)).ok_or(Rejection::Station)
}

impl Reader<'_> {
    pub(super) fn read(&self, texts: &[String]) -> Result<SmsWrite, MessageError> {
        if texts.iter().any(|text| text.len() > sms::TEXT_BYTES_MAX) {
            return Err(Rejection::Unknown.into());
        }
        let write = match (texts.iter().map(|text| Part::parse(text)).collect(), texts) {
            (Ok(parts), _) => self.packed(parts),
            (Err(PartError::OtherText), [text]) => self.typed(text),
            (Err(_), _) => Err(Rejection::Damaged.into()),
        }?;
        if !write.account.scope.covers(write.station) {
            return Err(Rejection::Station.into());
        }
        Ok(write)
    }

    /// Adds one to an account's message count in `table`. Fails with 429 if the count for the current window has
    /// already reached `count_max`.
    fn count(
        &self,
        table: &Mutex<Windows>,
        kind: &str,
        account: AccountId,
        count_max: u32,
    ) -> Result<(), Problem> {
        let mut rates = table.lock();
        let cell = rates.cell(&[kind, &account.0.to_string()]).ok_or_else(|| Problem::new(Code::Internal))?;
        let window = cell.at(self.now, WINDOW_MS);
        if window.count >= count_max {
            let problem = Problem::with_detail(Code::TooManyRequests, texts::sms_rate_exceeded());
            return Err(Problem { retry_after_s: Some(window.ends_in_s(self.now, WINDOW_MS)), ..problem });
        }
        *cell = window.incremented();
        Ok(())
    }

    fn count_right(&self, account: &Account) -> Result<(), Problem> {
        let of_station = matches!(account.scope, Scope::Station(_));
        self.count(
            &self.sms.rates,
            "right",
            account.id,
            if of_station { STATION_MESSAGES_MAX } else { REGION_MESSAGES_MAX },
        )
    }

    /// Returns the account if `code` matches its printed SMS code. The rate limit also blocks correct codes; otherwise
    /// it would not stop guessing.
    fn account_with(&self, id: AccountId, code: &str) -> Result<Account, MessageError> {
        let account = self.view.account(id)?.filter(|account| sms::secret::is_code_of(account, code));
        let (of_sender, of_all) = ((&self.sms.senders, self.sender), (&self.sms.rates, "wrong"));
        self.count(of_sender.0, of_sender.1, id, SENDER_WRONG_CODES_MAX)?;
        self.count(of_all.0, of_all.1, id, WRONG_CODES_MAX)?;
        let account = account.ok_or(Rejection::Code)?;
        for (table, kind) in [of_sender, of_all] {
            let mut rates = table.lock();
            if let Some(cell) = rates.cell(&[kind, &id.0.to_string()]) {
                *cell = cell.decremented();
            }
        }
        Ok(account)
    }

    fn packed(&self, parts: Vec<Part>) -> Result<SmsWrite, MessageError> {
        let sealed =
            part::join(parts).and_then(|content| SealedWrite::decode(&content)).ok_or(Rejection::Damaged)?;
        let PackedWrite { account, expires, contest, .. } = sealed.write;
        let (account, contest) =
            self.view.account(account)?.zip(self.view.contest(&contest)?).ok_or(Rejection::Key)?;
        let options: Vec<&str> = contest.options.iter().map(|option| option.id.as_str()).collect();
        let secret = sms::secret::of_app(&account, expires).filter(|_| day_of(self.now) <= expires);
        let write = secret.and_then(|secret| sealed.open(&secret, &options)).ok_or(Rejection::Key)?;
        self.count_right(&account)?;
        let request = Some(identity(&write, &contest)?);
        let PackedWrite { station, revision, base_digest, submission, .. } = write;
        Ok(SmsWrite { account, contest, station, revision, base_digest, submission, request })
    }

    /// Finds the contest that a hand-typed message refers to. If there are two voting rounds, picks the latest round
    /// whose polling day is not in the future.
    fn typed_contest(&self, station: StationCode, kind: Option<&str>) -> Result<Arc<Contest>, Rejection> {
        let mut contests = self.view.catalog().contests_at(station);
        contests.retain(|contest| ballot_word(&contest.kind).is_some() && !contest.status.retired);
        let mut words: Vec<&str> = contests.iter().filter_map(|contest| ballot_word(&contest.kind)).collect();
        words.sort_unstable();
        words.dedup();
        let only = contests.first().filter(|_| words.len() == 1).map(|contest| contest.kind.as_str());
        let kind = kind.or(only).unwrap_or("ppwp");
        contests.retain(|contest| contest.kind == kind);
        if contests.len() > 1 {
            let today = day_of(self.sent_at.unwrap_or(self.now).min(self.now));
            let days = contests.iter().filter_map(|contest| contest.poll_day);
            let latest = days.filter(|day| *day <= today).max();
            contests.retain(|contest| contest.poll_day.is_none() || contest.poll_day == latest);
        }
        match contests.as_slice() {
            [contest] => Ok(Arc::clone(contest)),
            // The station has this kind of ballot, but no contest or several contests match. A ballot keyword would not
            // help the officer, so the rejection suggests none.
            _ if ballot_word(kind).is_some_and(|word| words.contains(&word)) => {
                Err(Rejection::Ballot(Vec::new()))
            }
            _ => Err(Rejection::Ballot(words)),
        }
    }

    fn typed(&self, text: &str) -> Result<SmsWrite, MessageError> {
        let (id, message) = TypedMessage::parse(text)?;
        let account = self.account_with(id, &message.code)?;
        self.count_right(&account)?;
        let station = typed_station(account.scope, message.station.as_deref());
        if let Some(word) = message.wrong_word {
            return Err(MessageError::Rejected(Rejection::Word(word), station.ok()));
        }
        let station = self.view.station(station?)?.ok_or(Rejection::Station)?;
        let rejected = MessageError::at(station.code);
        let master_data = self.view.ledger()?.master_data;
        if !message.rehearsal
            && master_data.rehearsal.is_some()
            && !master_data.phases.poll_has_begun(self.now)
        {
            return Err(rejected(Rejection::RehearsalRuns));
        }
        let contest = self.typed_contest(station.code, message.ballot).map_err(&rejected)?;
        let poll_begins = contest.poll_day.and_then(|day| local_hour(station.code, day, 0));
        if !message.rehearsal && poll_begins.is_some_and(|begin| self.sent_at.unwrap_or(self.now) < begin) {
            return Err(rejected(Rejection::BeforePoll));
        }
        let outlook = if contest.status.short_form { "" } else { WHOLE_FORM_FOLLOWS };
        let submission = Submission {
            form: message.form(&contest, station.kind.count_max()).map_err(&rejected)?,
            reason: Some([TYPED_REASON, outlook].concat()),
            observed_at: self.sent_at,
            count_kind: if message.rehearsal { CountKind::Rehearsal } else { CountKind::default() },
            ..Submission::default()
        };
        Ok(SmsWrite {
            account,
            contest,
            station: station.code,
            revision: message.revision,
            base_digest: None,
            submission,
            request: None,
        })
    }
}
