//! P12: a form sent by SMS is counted exactly once.
//!
//! Invariant: the checker knows what each gateway received, not how the gateway parsed it. A form must be stored if an
//! intact copy of each part reached one gateway. It may be stored if only damaged copies arrived, because a typed
//! message survives some damage. A stored form always has the numbers that its officer sent.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use super::Violation;

/// Number of digest digits in a receipt code.
const RECEIPT_DIGITS: usize = 12;

/// One revision of a station's form in one contest.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct RevisionId {
    pub contest: String,
    pub station: String,
    /// The revision, from 1.
    pub revision: u32,
}

/// A form that a phone has sent.
#[derive(Clone, Debug)]
pub struct SentForm {
    /// The revision that the form becomes if it is stored.
    pub id: RevisionId,
    /// The digest of the form's numbers, in hexadecimal.
    pub digest: String,
    /// The number of messages that the form is split into.
    pub parts: usize,
    pub sender: u64,
    /// Whether the form is a forgery: its MAC or code is wrong.
    pub forged: bool,
}

/// A message that a gateway received.
#[derive(Clone, Copy, Debug)]
pub struct Delivery {
    pub gateway: usize,
    pub sender: u64,
    /// The position of the form in `SmsHistory::forms`, and the part number. `None` if the text is not a form.
    pub part: Option<(usize, usize)>,
    /// Whether the message was altered in transit.
    pub damaged: bool,
    /// Whether this message is part of a correction that is sent for the second time. That happens only after the
    /// gateways have forwarded revision 1 of every form.
    pub resent: bool,
}

/// A reply that a gateway sent by SMS.
#[derive(Clone, Debug)]
pub struct SmsAnswer {
    pub gateway: usize,
    pub recipient: u64,
    pub text: String,
}

impl SmsAnswer {
    /// The receipt code, if the answer accepts a form.
    pub fn receipt_code(&self) -> Option<&str> {
        self.text.strip_prefix("DITERIMA")?.rsplit([' ', '/']).next()
    }
}

/// A form that was also sent over HTTP, with the same idempotency key as its SMS.
#[derive(Clone, Debug)]
pub struct OnlineWrite {
    /// The position of the form in `SmsHistory::forms`.
    pub form: usize,
    /// The receipt as (revision, log index, digest), or the refusal if the write was refused.
    pub receipt: Result<(u32, u64, String), String>,
}

/// A revision in the change feed.
#[derive(Clone, Debug)]
pub struct StoredForm {
    pub id: RevisionId,
    pub index: u64,
    /// The digest of the form's numbers, in hexadecimal.
    pub digest: String,
    /// Its votes in ballot order, then the invalid votes.
    pub counts: Vec<u64>,
}

/// The totals of a region, as one node serves them.
#[derive(Clone, Debug)]
pub struct RegionTotals {
    pub node: u64,
    pub contest: String,
    /// The region's code, which is a prefix of its stations' codes. Empty for the nation.
    pub region: String,
    /// Stations with a form.
    pub reported: u64,
    /// Votes in ballot order, then the invalid votes.
    pub counts: Vec<u64>,
}

#[derive(Clone, Debug, Default)]
pub struct SmsHistory {
    /// The forms that officers and forgers sent.
    pub forms: Vec<SentForm>,
    pub deliveries: Vec<Delivery>,
    /// The writes over HTTP.
    pub online: Vec<OnlineWrite>,
    pub answers: Vec<SmsAnswer>,
    /// The whole change feed.
    pub stored: Vec<StoredForm>,
    /// The final totals.
    pub totals: Vec<RegionTotals>,
}

/// The receipt code that an SMS answer uses to confirm a revision.
pub fn receipt_code(id: &RevisionId, digest: &str) -> String {
    let digits: String = digest.chars().take(RECEIPT_DIGITS).collect();
    format!("{}-{}-{}", id.station, id.revision, digits.to_uppercase())
}

/// For each kind of violation: how often it occurred, and the first case.
#[derive(Default)]
struct Findings(BTreeMap<&'static str, (u64, String)>);

impl Findings {
    fn add(&mut self, kind: &'static str, detail: String) {
        let (count, _) = self.0.entry(kind).or_insert((0, detail));
        *count += 1;
    }
}

type Revisions<'h> = BTreeMap<&'h RevisionId, &'h StoredForm>;

impl SmsHistory {
    /// Returns each (form, gateway) pair where the gateway received every part of the form. Ignores deliveries for
    /// which `chosen` returns `false`.
    fn complete(&self, chosen: impl Fn(&Delivery, &SentForm) -> bool) -> BTreeSet<(usize, usize)> {
        let mut parts: BTreeMap<(usize, usize), BTreeSet<usize>> = BTreeMap::new();
        for delivery in &self.deliveries {
            if let Some((form, part)) = delivery.part
                && self.forms.get(form).is_some_and(|sent| chosen(delivery, sent))
            {
                parts.entry((form, delivery.gateway)).or_default().insert(part);
            }
        }
        parts.retain(|(form, _), parts| self.forms.get(*form).is_some_and(|sent| sent.parts == parts.len()));
        parts.into_keys().collect()
    }

    /// Returns the (form, gateway) pairs for which the gateway must forward the form and send a receipt. A correction
    /// counts only once it has been resent, because it may be rejected if it arrives before revision 1.
    fn due(&self, stored: &Revisions<'_>) -> BTreeSet<(usize, usize)> {
        self.complete(|delivery, form| {
            let before = || RevisionId { revision: form.id.revision - 1, ..form.id.clone() };
            let is_in_turn = form.id.revision == 1 || (delivery.resent && stored.contains_key(&before()));
            !delivery.damaged && !form.forged && is_in_turn
        })
    }

    fn check_stored(&self, findings: &mut Findings) -> Revisions<'_> {
        let arrived = self.complete(|_, _| true).into_iter().map(|(form, _)| form);
        let arrived: BTreeSet<usize> = arrived.chain(self.online.iter().map(|write| write.form)).collect();
        let (mut honest, mut forged) = (BTreeMap::new(), BTreeSet::new());
        for (position, form) in self.forms.iter().enumerate() {
            if form.forged {
                forged.insert((&form.id, &form.digest));
            } else {
                honest.insert(&form.id, (form, arrived.contains(&position)));
            }
        }
        let (mut stored, mut contents) = (Revisions::new(), BTreeSet::new());
        for form in &self.stored {
            let is_new = contents.insert((&form.id.contest, &form.id.station, &form.digest));
            let is_repeated = stored.insert(&form.id, form).is_some() || !is_new;
            let kind = match honest.get(&form.id) {
                _ if is_repeated => "counted twice",
                Some((sent, true)) if sent.digest == form.digest => continue,
                _ if forged.contains(&(&form.id, &form.digest)) => "forged form stored",
                Some((_, true)) => "wrong numbers",
                Some((_, false)) | None => "stored without a message",
            };
            findings.add(kind, format!("{:?} at index {}", form.id, form.index));
        }
        stored
    }

    fn check_due(&self, stored: &Revisions<'_>, findings: &mut Findings) {
        let receipts: BTreeSet<(usize, u64, &str)> = self
            .answers
            .iter()
            .filter_map(|answer| Some((answer.gateway, answer.recipient, answer.receipt_code()?)))
            .collect();
        for (form, gateway) in self.due(stored) {
            let Some(SentForm { id, digest, sender, .. }) = self.forms.get(form) else { continue };
            let detail = || format!("{id:?} from phone {sender} reached gateway {gateway}");
            if !stored.contains_key(id) {
                findings.add("lost form", detail());
            } else if !receipts.contains(&(gateway, *sender, &receipt_code(id, digest))) {
                findings.add("no receipt", detail());
            }
        }
    }

    fn check_online(&self, stored: &Revisions<'_>, findings: &mut Findings) {
        for OnlineWrite { form, receipt } in &self.online {
            let Some(SentForm { id, digest, .. }) = self.forms.get(*form) else { continue };
            let expected = stored.get(id).map(|stored| (id.revision, stored.index, digest.clone()));
            if expected.is_none() || receipt.as_ref().ok() != expected.as_ref() {
                findings.add("other receipt online", format!("{id:?} got {receipt:?}, not {expected:?}"));
            }
        }
    }

    /// Checks that each receipt is for a stored revision, and went to the phone that sent that revision.
    fn check_receipts(&self, stored: &Revisions<'_>, findings: &mut Findings) {
        let is_stored = |form: &&SentForm| stored.get(&form.id).is_some_and(|it| it.digest == form.digest);
        let forms = self.forms.iter().filter(|form| !form.forged).filter(is_stored);
        let valid: BTreeSet<_> =
            forms.map(|form| (form.sender, receipt_code(&form.id, &form.digest))).collect();
        for answer in &self.answers {
            if answer.receipt_code().is_some_and(|code| !valid.contains(&(answer.recipient, code.to_owned())))
            {
                findings.add("false receipt", format!("{answer:?}"));
            }
        }
    }

    /// For each phone and gateway, checks that the gateway's replies fit the messages that the phone sent.
    fn check_answers(&self, findings: &mut Findings) {
        type Exchange<'a> = (Vec<&'a Delivery>, Vec<&'a str>);
        let mut exchanges: BTreeMap<(usize, u64), Exchange<'_>> = BTreeMap::new();
        for delivery in &self.deliveries {
            exchanges.entry((delivery.gateway, delivery.sender)).or_default().0.push(delivery);
        }
        for answer in &self.answers {
            exchanges.entry((answer.gateway, answer.recipient)).or_default().1.push(&answer.text);
        }
        let may_be_rejected = |delivery: &&&Delivery| {
            let form = delivery.part.and_then(|(form, _)| self.forms.get(form));
            delivery.damaged || form.is_none_or(|form| form.forged || form.id.revision > 1)
        };
        for ((gateway, phone), (messages, answers)) in &exchanges {
            let is_stranger = messages.iter().all(|delivery| delivery.part.is_none());
            let rejections = answers.iter().filter(|text| text.starts_with("DITOLAK")).count();
            let kind = if answers.len() > messages.len() {
                "answered twice"
            } else if is_stranger && answers.len() != 1 {
                "not one answer to an unknown sender"
            } else if rejections > messages.iter().filter(may_be_rejected).count() {
                "valid form rejected"
            } else {
                continue;
            };
            let count = messages.len();
            findings
                .add(kind, format!("phone {phone} sent {count} to gateway {gateway} and got {answers:?}"));
        }
    }

    fn check_totals(&self, stored: &Revisions<'_>, findings: &mut Findings) {
        // Revisions are in ascending order, so the map keeps the newest.
        let newest: BTreeMap<(&str, &str), &StoredForm> =
            stored.iter().map(|(id, form)| ((id.contest.as_str(), id.station.as_str()), *form)).collect();
        for totals in &self.totals {
            let RegionTotals { node, contest, region, .. } = totals;
            let (mut reported, mut counts) = (0_u64, vec![0_u64; totals.counts.len()]);
            let is_inside =
                |form: &&&StoredForm| form.id.contest == *contest && form.id.station.starts_with(region);
            for form in newest.values().filter(is_inside) {
                reported += 1;
                for (sum, count) in counts.iter_mut().zip(&form.counts) {
                    *sum = sum.saturating_add(*count);
                }
            }
            if (reported, &counts) != (totals.reported, &totals.counts) {
                let detail = format!("node {node} serves {totals:?}; {reported} forms add up to {counts:?}");
                findings.add("wrong totals", detail);
            }
        }
    }
}

/// One line for each kind of violation, with its first case.
pub fn check(history: &SmsHistory) -> Vec<Violation> {
    let mut findings = Findings::default();
    let stored = history.check_stored(&mut findings);
    history.check_due(&stored, &mut findings);
    history.check_online(&stored, &mut findings);
    history.check_receipts(&stored, &mut findings);
    history.check_answers(&mut findings);
    history.check_totals(&stored, &mut findings);
    findings.0.into_iter().map(|(kind, (count, first))| format!("{kind} ({count}): {first}")).collect()
}
