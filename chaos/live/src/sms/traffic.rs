//! Generates a run's forms, and the arrival order of their messages, from the seed.
//!
//! Invariant: each station has its own phone, and sends one initial form and at most one correction. So the recipient
//! of an answer identifies the station.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::submission::TallyBody;
use chaos_checkers::rng::Rng;
use chaos_checkers::sms::{Delivery, RevisionId, SentForm, SmsHistory, receipt_code};
use jiff::Timestamp;
use uuid::Uuid;

use super::bugs::SmsBug;
use super::encoder::{AppKey, AppWrite, printed_code};
use super::network::{Arrival, DELAY_S_MAX, HOUR_S, MINUTE_S, NetworkFaults};
use super::paper::{Ballot, Paper, digest};
use super::register::{Register, Station};
use super::typing::{Message, one_of, typed};
use crate::{RunError, harness};

/// The first revision of every form is sent within this many seconds after vote counting begins.
const COUNTING_S: u64 = 4 * HOUR_S;
/// All messages of the first round have arrived by this time.
const END_S: u64 = COUNTING_S + HOUR_S + DELAY_S_MAX;
const UNKNOWN_TEXTS: [&str; 4] =
    ["Halo, ini nomor KPU?", "Selamat! Anda menang hadiah 100 juta.", "INFO", "Sisa pulsa Anda Rp 5.000"];

/// How an officer enters a form: in the entry app, or as a typed SMS.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Source {
    App,
    Typed,
}

/// One delivery in the generated traffic: an SMS, or a form sent over HTTP.
#[derive(Clone, Debug)]
pub(super) enum Event {
    Sms(Arrival),
    /// The form at this index in `Traffic::forms` is sent over HTTP.
    Online(usize),
}

/// A form and its messages, as the phone holds them.
pub(super) struct PhoneForm {
    paper: Paper,
    source: Source,
    /// The position of the village's officer in `Register::officers`.
    pub(super) village: usize,
    pub(super) key: Uuid,
    reason: Option<String>,
    sent_s: u64,
    gateway: usize,
    messages: Vec<Message>,
}

/// The forms and messages of a run.
pub(super) struct Traffic {
    /// The time at which vote counting began, in seconds since 1970.
    began_s: u64,
    /// The checker's records of the sent forms. `forms` has the phones' copies of the same forms, in the same order.
    pub(super) sent: Vec<SentForm>,
    pub(super) forms: Vec<PhoneForm>,
    /// The events of the first round of sending, each with its arrival time.
    events: Vec<(u64, Event)>,
    /// Forms that are sent online in the last round.
    pub(super) online_later: Vec<usize>,
    /// Number of messages of each kind that arrive at a gateway.
    pub(super) kinds: BTreeMap<&'static str, usize>,
    pub(super) faults: NetworkFaults,
    phones: u64,
    rng: Rng,
    bugs: Vec<SmsBug>,
}

impl Traffic {
    /// Generates random forms until the number of arriving messages is at least `messages`.
    pub(super) fn draw(
        register: &Register,
        messages: usize,
        seed: u64,
        bugs: &[SmsBug],
    ) -> Result<Self, RunError> {
        let now_s = u64::try_from(Timestamp::now().as_second()).map_err(harness)?;
        let mut traffic = Self {
            began_s: now_s - END_S,
            sent: Vec::new(),
            forms: Vec::new(),
            events: Vec::new(),
            online_later: Vec::new(),
            kinds: BTreeMap::new(),
            faults: NetworkFaults::default(),
            phones: 0,
            rng: Rng::of(seed, 0),
            bugs: bugs.to_vec(),
        };
        let mut stations = register.stations.iter();
        while traffic.kinds.values().sum::<usize>() < messages {
            let station = stations.next().ok_or_else(|| harness("too few stations for the messages"))?;
            let kind = traffic.rng.below(100);
            if kind >= 3 {
                traffic.officer(register, station)?;
            }
            // Half of the forgeries are for a station whose officer also sends a form.
            if kind < 6 {
                traffic.forger(register, station)?;
            }
            if kind >= 97 {
                traffic.stranger();
            }
        }
        Ok(traffic)
    }

    /// Converts seconds since vote counting began into a time stamp.
    pub(super) fn timestamp(&self, at_s: u64) -> Result<Timestamp, RunError> {
        Timestamp::from_second((self.began_s + at_s).try_into().map_err(harness)?).map_err(harness)
    }

    fn new_phone(&mut self) -> u64 {
        self.phones += 1;
        self.phones
    }

    fn new_form(&mut self, station: &Station, paper: Paper, source: Source) -> PhoneForm {
        let rng = &mut self.rng;
        // A `reason` text of varying length makes a council form take two, three or four messages.
        let reason = (paper.ballot == Ballot::Council && rng.coin())
            .then(|| "Dicocokkan dengan C.Hasil dan saksi. ".repeat(rng.index(6) + 1));
        PhoneForm {
            paper,
            source,
            village: station.village,
            key: Uuid::from_u64_pair(rng.next_u64(), rng.next_u64()),
            reason: reason.map(|reason| reason.trim_end().to_owned()),
            sent_s: rng.below(COUNTING_S),
            gateway: rng.index(2),
            messages: Vec::new(),
        }
    }

    fn officer(&mut self, register: &Register, station: &Station) -> Result<(), RunError> {
        let (ballot, source) = match self.rng.below(10) {
            0..4 => (Ballot::President, Source::App),
            4..6 => (Ballot::Council, Source::App),
            _ => (Ballot::President, Source::Typed),
        };
        let (paper, sender) = (Paper::random(ballot, &mut self.rng), self.new_phone());
        let first = self.new_form(station, paper.clone(), source);
        let (position, first_s) = (self.forms.len(), first.sent_s);
        let has_arrived = self.send(register, station, first, (1, sender, false))?;
        if source == Source::App && self.rng.percent(10) {
            self.events.push((self.rng.below(END_S), Event::Online(position)));
        }
        if source == Source::App && has_arrived && self.rng.percent(10) {
            self.online_later.push(position);
        }
        if self.rng.percent(15) {
            // A whole form from the app may replace a typed, partial form, but not the other way round.
            let source = if self.rng.percent(30) { Source::App } else { source };
            let recounted = paper.recounted(&mut self.rng);
            let mut correction = self.new_form(station, recounted, source);
            correction.sent_s = first_s + self.rng.between(MINUTE_S, 30 * MINUTE_S);
            correction.reason.get_or_insert_with(|| "Salah salin".to_owned());
            if source == Source::App && has_arrived && self.rng.percent(20) {
                self.online_later.push(self.forms.len());
            }
            self.send(register, station, correction, (2, sender, false))?;
        }
        Ok(())
    }

    fn forger(&mut self, register: &Register, station: &Station) -> Result<(), RunError> {
        let source = if self.rng.coin() { Source::App } else { Source::Typed };
        // No officer's form has this number of invalid votes, so the checker can recognise forged forms.
        let paper = Paper { invalid: 12, ..Paper::random(Ballot::President, &mut self.rng) };
        let (form, sender) = (self.new_form(station, paper, source), self.new_phone());
        self.send(register, station, form, (1, sender, true)).map(drop)
    }

    fn stranger(&mut self) {
        let (sender, gateway) = (self.new_phone(), self.rng.index(2));
        for _ in 0..self.rng.between(1, 3) {
            let message = Message::plain(one_of(&UNKNOWN_TEXTS, &mut self.rng).to_owned());
            let delivery = Delivery { gateway, sender, part: None, damaged: false, resent: false };
            let sent_s = self.rng.below(COUNTING_S);
            self.transmit("unknown texts", &message, (delivery, sent_s));
        }
    }

    /// Passes a message to the network. Returns whether an intact copy reaches the intended gateway.
    fn transmit(&mut self, kind: &'static str, message: &Message, intended: (Delivery, u64)) -> bool {
        let copies = self.faults.carry(message, intended, &mut self.rng);
        *self.kinds.entry(kind).or_default() += copies.len();
        let is_intact = |copy: &Delivery| !copy.damaged && copy.gateway == intended.0.gateway;
        let has_arrived = copies.iter().any(|(_, copy)| is_intact(&copy.delivery));
        self.events.extend(copies.into_iter().map(|(at_s, copy)| (at_s, Event::Sms(copy))));
        has_arrived
    }

    fn compose(
        &mut self,
        register: &Register,
        station: &Station,
        form: &PhoneForm,
        revision: u32,
        is_forged: bool,
    ) -> Result<Vec<Message>, RunError> {
        let officer = register.officers.get(station.village).ok_or_else(|| harness("no such officer"))?;
        let is_guessed = is_forged && !self.bugs.contains(&SmsBug::StolenSecret);
        if form.source == Source::Typed {
            let guess = is_guessed.then(|| printed_code(officer.key.account, &[0; 32])).transpose()?;
            let own = station.own_code.as_ref().filter(|_| !is_guessed);
            let code = guess.as_ref().or(own).unwrap_or(&officer.printed_code);
            let mut paper = form.paper.clone();
            if self.bugs.contains(&SmsBug::SwappedNumbers) && self.rng.percent(20) {
                paper.votes.reverse();
            }

            return Ok(vec![typed(code, &station.code, own.is_some(), &paper, revision > 1, &mut self.rng)]);
        }
        let write = AppWrite {
            key: form.key.into_bytes(),
            station: station.code.parse().map_err(harness)?,
            contest: form.paper.ballot.contest(),
            replaces: revision - 1,
            observed_at_ms: (self.began_s + form.sent_s) * 1_000,
            confirm: &[],
            boxes: form.paper.boxes()?,
            votes: form.paper.named_votes(),
            reason: form.reason.as_deref(),
        };
        let key = if is_guessed { AppKey { secret: [0; 32], ..officer.key } } else { officer.key };
        Ok(write.messages(&key)?.into_iter().map(Message::plain).collect())
    }

    /// Records a form and sends its messages. Returns whether every message reaches the intended gateway intact.
    fn send(
        &mut self,
        register: &Register,
        station: &Station,
        mut form: PhoneForm,
        (revision, sender, forged): (u32, u64, bool),
    ) -> Result<bool, RunError> {
        form.messages = self.compose(register, station, &form, revision, forged)?;
        let kind = match (form.source, form.messages.len()) {
            _ if forged => "forgeries",
            (Source::Typed, _) if revision > 1 => "typed corrections",
            (Source::Typed, _) => "typed forms",
            (Source::App, _) if revision > 1 => "app corrections",
            (Source::App, 1) => "app forms of 1 part",
            (Source::App, 2) => "app forms of 2 parts",
            (Source::App, 3) => "app forms of 3 parts",
            (Source::App, _) => "app forms of 4 parts",
        };
        let mut has_arrived = true;
        for (part, message) in form.messages.iter().enumerate() {
            let part = Some((self.forms.len(), part));
            let delivery = Delivery { gateway: form.gateway, sender, part, damaged: false, resent: false };
            has_arrived &= self.transmit(kind, message, (delivery, form.sent_s));
        }
        let paper = &form.paper;
        let numbers = if form.source == Source::App { paper.whole_form() } else { paper.partial_form() };
        let id = RevisionId {
            contest: paper.ballot.contest().to_owned(),
            station: station.code.clone(),
            revision,
        };
        self.sent.push(SentForm {
            id,
            digest: digest(&numbers)?,
            parts: form.messages.len(),
            sender,
            forged,
        });
        self.forms.push(form);
        Ok(has_arrived)
    }

    /// Removes and returns all generated events, in order of arrival. `second_round` returns the resends.
    pub(super) fn first_round(&mut self) -> Vec<Event> {
        self.events.sort_by_key(|(at_s, _)| *at_s);
        self.events.drain(..).map(|(_, event)| event).collect()
    }

    /// Returns the events of the second round: each correction that has no receipt yet is sent again, without network
    /// faults.
    pub(super) fn second_round(&self, history: &SmsHistory) -> Vec<Event> {
        let receipts: BTreeSet<&str> =
            history.answers.iter().filter_map(|answer| answer.receipt_code()).collect();
        let mut events = Vec::new();
        for (position, (sent, form)) in self.sent.iter().zip(&self.forms).enumerate() {
            if sent.id.revision == 1 || receipts.contains(receipt_code(&sent.id, &sent.digest).as_str()) {
                continue;
            }
            events.extend(form.messages.iter().enumerate().map(|(part, message)| {
                let (gateway, sender, part) = (form.gateway, sent.sender, Some((position, part)));
                let delivery = Delivery { gateway, sender, part, damaged: false, resent: true };
                Event::Sms(Arrival { delivery, text: message.text.clone(), sent_s: END_S })
            }));
        }
        events
    }

    /// Builds the HTTP request body that has the same content as the entry app's SMS messages for `form`.
    pub(super) fn body(&self, form: &PhoneForm) -> Result<TallyBody, RunError> {
        Ok(TallyBody {
            form: form.paper.whole_form(),
            confirm: Vec::new(),
            reason: form.reason.clone(),
            attachments: Vec::new(),
            observed_at: Some(format!("{:.3}", self.timestamp(form.sent_s)?)),
            count_kind: None,
        })
    }
}
