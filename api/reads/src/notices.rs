//! The notices that must appear wherever results appear.
//!
//! Invariant: a [`Notices`] starts with the notice that the result is not official, and no notice can be removed from it.
//! An outlet with little space prints [`Notices::brief`], which shortens each notice but omits none.

use std::collections::BTreeMap;

use api_contract::ballot::ballot;
use api_contract::demo;
use api_contract::dto::amendments::withdrawal_message;
use api_contract::dto::results::ResultNotice;
use api_contract::dto::text::grouped;
use tally::contest::Contest;
use tally::disqualification::Recipient;
use tally::region::RegionCode;
use tally::station::Station;

use crate::closed::ContestView;
use crate::elections;
use crate::ports::{ReadError, StateView};

/// Maximum disqualifications that are given with their reasons. `/api/v1/contests` has all of them.
const DISQUALIFICATIONS_MAX: usize = 10;
/// Maximum disqualifications that the brief text names. Above it, the text gives their number.
const BRIEF_DISQUALIFICATIONS_MAX: usize = 3;

const VOID: &str = "Suaranya tidak dihitung untuk persentase, ambang batas, dan kursi.";

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum NoticeKind {
    Unofficial,
    Demo,
    Rehearsal,
    /// The register has only a part of the contest's voters.
    Partial,
    /// The contest is retired.
    Closed,
    Disqualified,
    /// The region is dissolved.
    Dissolved,
    /// The station is withdrawn.
    Withdrawn,
}

impl NoticeKind {
    /// The name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unofficial => "unofficial",
            Self::Demo => "demo",
            Self::Rehearsal => "rehearsal",
            Self::Partial => "partial",
            Self::Closed => "closed",
            Self::Disqualified => "disqualified",
            Self::Dissolved => "dissolved",
            Self::Withdrawn => "withdrawn",
        }
    }

    /// Whether the notice is about this contest or place, and not about the whole site.
    pub const fn is_amendment(self) -> bool {
        match self {
            Self::Unofficial | Self::Demo | Self::Rehearsal => false,
            Self::Partial | Self::Closed | Self::Disqualified | Self::Dissolved | Self::Withdrawn => true,
        }
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Notice {
    pub kind: NoticeKind,
    /// Whole sentences, in Indonesian.
    pub text: String,
    /// The path of the page that replaces this one.
    pub successor: Option<String>,
}

/// All notices of one contest in one place.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Notices {
    all: Vec<Notice>,
    brief: String,
}

impl Notices {
    /// The notices of a page that belongs to no contest.
    pub fn of_site(is_demo: bool) -> Self {
        let mut notices = Self { all: Vec::new(), brief: String::new() };
        notices.add(NoticeKind::Unofficial, "Hasil sementara, bukan hasil resmi.", None);
        if is_demo {
            notices.add(NoticeKind::Demo, demo::NOTICE, None);
        }
        notices
    }

    /// The notices of a contest, or of an election's summary, at a station of a village.
    pub fn read(view: &dyn StateView, contest: &Contest, village: RegionCode) -> Result<Self, ReadError> {
        Self::with_coverage(view, contest, village, None)
    }

    /// The same for a region's sums. `partial` is the notice of a partial count.
    pub(crate) fn with_coverage(
        view: &dyn StateView,
        contest: &Contest,
        region: RegionCode,
        partial: Option<&str>,
    ) -> Result<Self, ReadError> {
        let view = &*ContestView::of(view, contest);
        let ledger = view.ledger()?;
        let mut notices = Self::of_site(demo::notice(&ledger).is_some());
        if ledger.master_data.rehearsal.is_some() {
            notices.add(
                NoticeKind::Rehearsal,
                "LATIHAN. Angka ini bukan hasil pemilu dan akan dihapus.",
                None,
            );
        }
        if let Some(text) = partial {
            notices.add(NoticeKind::Partial, text, None);
        }
        if contest.status.retired {
            let successor = contest.status.successor.map(|id| view.contest(&id)).transpose()?.flatten();
            let address = successor.map(|contest| format!("/{}/{}", contest.id, contest.region()));
            let sums = view.aggregate(&contest.id, RegionCode::NATION)?.unwrap_or_default();
            let [certified, forms] = [sums.certified, sums.reported].map(grouped);
            let replaced = if address.is_some() { " Ada pemilihan yang menggantikannya." } else { "" };
            let closed = format!(
                "Pemilihan ini sudah ditutup.{replaced} Di seluruh wilayahnya, {certified} dari {forms} formulir disahkan."
            );
            let text = format!("{closed} Formulirnya tetap dapat dibaca.");
            notices.all.push(Notice { kind: NoticeKind::Closed, text, successor: address });
            notices.add_brief(&closed);
        }
        notices.add_disqualifications(disqualifications(view, contest, region));
        if let Some(successor) = view.region(region)?.and_then(|region| region.successor) {
            let address = contest.held_in(successor).then(|| format!("/{}/{successor}", contest.id));
            let text = format!("Wilayah ini sudah dialihkan ke wilayah {successor}.");
            notices.add(NoticeKind::Dissolved, &text, address);
        }
        Ok(notices)
    }

    /// Adds the notice of another contest's partial count, for a file that shows that contest's votes too.
    pub(crate) fn add_partial_count_of(&mut self, other: &Self) {
        for notice in other.all.iter().filter(|notice| notice.kind == NoticeKind::Partial) {
            let place = self.all.iter().take_while(|own| !own.kind.is_amendment()).count();
            self.all.insert(place, notice.clone());
            self.add_brief(&notice.text);
        }
    }

    /// Adds a notice if the station is withdrawn.
    pub fn add_station(&mut self, station: &Station) {
        if let Some(withdrawal) = station.withdrawal {
            let successor = withdrawal.successor().map(|code| format!("/tps/{code}"));
            self.add(NoticeKind::Withdrawn, &withdrawal_message(withdrawal).indonesian(), successor);
        }
    }

    pub fn all(&self) -> &[Notice] {
        &self.all
    }

    pub fn has(&self, kind: NoticeKind) -> bool {
        self.all.iter().any(|notice| notice.kind == kind)
    }

    pub fn is_closed(&self) -> bool {
        self.has(NoticeKind::Closed)
    }

    /// Whether any notice reports a change to the contest or the place.
    pub fn has_amendment(&self) -> bool {
        self.all.iter().any(|notice| notice.kind.is_amendment())
    }

    /// Every notice in a few words, as one line. It holds no reason that an operator typed.
    pub fn brief(&self) -> &str {
        &self.brief
    }

    /// The notices as JSON shows them.
    pub fn to_wire(&self) -> Vec<ResultNotice> {
        let wire = |notice: &Notice| ResultNotice {
            kind: notice.kind.name().to_owned(),
            text: notice.text.clone(),
            successor: notice.successor.clone(),
        };
        self.all.iter().map(wire).collect()
    }

    fn add(&mut self, kind: NoticeKind, text: &str, successor: Option<String>) {
        self.all.push(Notice { kind, text: text.to_owned(), successor });
        self.add_brief(text);
    }

    fn add_brief(&mut self, text: &str) {
        if !self.brief.is_empty() {
            self.brief.push(' ');
        }
        self.brief.push_str(text);
    }

    fn add_disqualifications(&mut self, all: Vec<Disqualification>) {
        if all.len() > BRIEF_DISQUALIFICATIONS_MAX {
            self.add_brief(&format!("Ada {} peserta yang dibatalkan.", all.len()));
        } else {
            for one in &all {
                self.add_brief(&one.brief);
            }
        }
        let more = all.len().saturating_sub(DISQUALIFICATIONS_MAX);
        let rest =
            (more > 0).then(|| format!("Ada {more} pembatalan lain; semuanya ada di /api/v1/contests."));
        let texts = all.into_iter().take(DISQUALIFICATIONS_MAX).map(|one| one.text).chain(rest);
        self.all.extend(texts.map(|text| Notice { kind: NoticeKind::Disqualified, text, successor: None }));
    }
}

struct Disqualification {
    /// The option, what happens to its votes, and the reason.
    text: String,
    brief: String,
}

/// The disqualified options of one contest. `place` is empty, or says where they are disqualified.
fn of_contest(contest: &Contest, place: &str) -> Vec<Disqualification> {
    if !contest.has_disqualified() {
        return Vec::new();
    }
    let recipients = contest.recipients();
    let marked = ballot(&contest.options).into_iter().filter_map(|choice| {
        let reason = &contest.disqualification(&choice.option.id)?.reason;
        let to_party = matches!(recipients.get(choice.position), Some(Recipient::Party(_)));
        let effect = if to_party { "Suaranya dihitung untuk partainya." } else { VOID };
        let somewhere = if place.is_empty() { "" } else { " di 1 dapil" };
        Some(Disqualification {
            text: format!("Nomor {} dibatalkan{place}. {effect} Alasan: {reason}", choice.line()),
            brief: format!("Nomor {} dibatalkan{somewhere}.", choice.number()),
        })
    });
    marked.collect()
}

/// The disqualified options. An election between parties lists only parties, because a candidate's votes stay with the
/// party.
fn disqualifications(view: &dyn StateView, contest: &Contest, region: RegionCode) -> Vec<Disqualification> {
    let mut all = of_contest(contest, "");
    if let Some(election) = view.catalog().election(&contest.id).filter(|_| contest.options.is_empty()) {
        let marked = election.constituencies_in(region).iter().filter(|part| part.contest.has_disqualified());
        all.extend(marked.flat_map(|part| of_contest(&part.contest, &format!(" di {}", part.contest.name))));
    }
    let mut parties: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for part in elections::with_disqualified(view, contest, region) {
        for line in part.contest.options.iter().filter(|option| option.is_party()) {
            if let Some(mark) = part.contest.disqualification(&line.id) {
                parties.entry((line.order, &line.name, &mark.reason)).or_default().push(&part.contest.name);
            }
        }
    }
    for ((number, name, reason), parts) in parties {
        let several = format!("{} dapil", parts.len());
        let place = if let [only] = parts[..] { only } else { &several };
        all.push(Disqualification {
            text: format!("Nomor {number}. {name} dibatalkan di {place}. {VOID} Alasan: {reason}"),
            brief: format!("Nomor {number} dibatalkan di {several}."),
        });
    }
    all
}
