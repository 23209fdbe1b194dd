//! How a contest stands in a region: the one value from which every [`Outlet`] shows results.
//!
//! Invariant: a [`Standing`] comes from one view, so a region's numbers are the sums of its children's. Its types decide
//! what is true to say, and an outlet only arranges the texts. [`Progress`] counts only the forms in the sums, a
//! [`Figure`] comes with its basis, and [`Notices`] cannot lose a notice.

mod children;
mod contestants;
mod count;
mod figure;
mod headline;
mod outlet;
mod progress;
mod score;
mod wire;

use std::sync::{Arc, OnceLock};

use api_contract::dto::results::ResultRegion;
use api_contract::words;
use tally::contest::Contest;
use tally::election::Constituency;
use tally::ids::LogTime;
use tally::organiser::{Organiser, Profile};
use tally::region::RegionCode;

pub use self::children::{Child, Place};
pub use self::contestants::{BallotLine, Contestant};
pub use self::count::Count;
pub use self::figure::{Figure, Phrase};
pub use self::headline::Headline;
pub use self::outlet::Outlet;
pub use self::progress::Progress;
pub use self::score::Score;
use crate::closed::ContestView;
use crate::deciding::{self, Decision};
use crate::notices::{NoticeKind, Notices};
use crate::ports::{ReadError, StateView};
use crate::regions::path_above;
use crate::{elections, electorate};

#[derive(Debug)]
pub struct Standing {
    contest: Contest,
    code: RegionCode,
    region: ResultRegion,
    index: u64,
    version: u64,
    updated_at: Option<LogTime>,
    count: Count,
    children: Vec<Child>,
    decision: Option<Decision>,
    notices: Notices,
    organiser: Arc<Organiser>,
    profiles: Arc<[Profile]>,
    /// The region's constituencies, if `contest` is an election's summary.
    constituencies: Option<Vec<Arc<Constituency>>>,
    /// Built on first use, because some outlets need no names.
    lines: OnceLock<Vec<BallotLine>>,
    contestants: OnceLock<Vec<Contestant>>,
}

impl Standing {
    /// Reads what `outlet` shows of a contest, or of an election's summary. `None` if there is no such region, or the
    /// contest is not held there. If the outlet shows figures, the first read may scan all forms: use a blocking thread.
    pub fn read(
        view: &dyn StateView,
        outlet: Outlet,
        contest: &Contest,
        code: RegionCode,
    ) -> Result<Option<Self>, ReadError> {
        let view = &*ContestView::of(view, contest);
        if !elections::held_in(view, contest, code) {
            return Ok(None);
        }
        let Some(region) = view.region(code)? else { return Ok(None) };
        let parts = outlet.parts();
        let sums = elections::aggregate(view, &contest.id, code)?;
        let election = view.catalog().election(&contest.id);
        let partial = electorate::partial_count(view, contest)?;
        let notices = Notices::with_coverage(view, contest, code, partial.as_deref())?;
        let has_rule = parts.rule && partial.is_none();
        Ok(Some(Self {
            contest: contest.clone(),
            code,
            index: sums.as_ref().map_or(0, |sums| sums.index),
            version: sums.as_ref().map_or(0, |sums| sums.version),
            updated_at: sums.as_ref().map(|sums| sums.updated_at),
            count: children::count(view, parts, contest, &region, sums.as_ref())?,
            children: if parts.children { children::read(view, parts, contest, code)? } else { Vec::new() },
            decision: if has_rule { deciding::read(view, contest, code)? } else { None },
            notices,
            organiser: view.organiser()?,
            profiles: view.profiles(&contest.id)?,
            constituencies: election.map(|election| election.constituencies_in(code).to_vec()),
            lines: OnceLock::new(),
            contestants: OnceLock::new(),
            region: ResultRegion {
                code: code.to_string(),
                name: region.name,
                level: code.level().name().to_owned(),
                path: path_above(view, code)?,
            },
        }))
    }

    pub const fn contest(&self) -> &Contest {
        &self.contest
    }

    pub const fn code(&self) -> RegionCode {
        self.code
    }

    pub const fn region(&self) -> &ResultRegion {
        &self.region
    }

    /// The log index of the last change to the region's results; 0 before the first form.
    pub const fn index(&self) -> u64 {
        self.index
    }

    /// The number of changes to the region's results.
    pub const fn version(&self) -> u64 {
        self.version
    }

    /// The time of the last change; `None` before the first form.
    pub const fn updated_at(&self) -> Option<LogTime> {
        self.updated_at
    }

    /// The count of the whole region.
    pub const fn count(&self) -> &Count {
        &self.count
    }

    pub const fn progress(&self) -> &Progress {
        self.count.progress()
    }

    /// The direct children by code; empty if the outlet shows none.
    pub fn children(&self) -> &[Child] {
        &self.children
    }

    /// A child's name. A region gets its code if a sibling has the same name, and a station the kind of an irregular
    /// count.
    pub fn label(&self, child: &Child) -> String {
        let namesakes = self.children.iter().filter(|other| other.name.eq_ignore_ascii_case(&child.name));
        match child.place {
            Place::Region { code, .. } if namesakes.count() > 1 => format!("{} ({code})", child.name),
            Place::Station { count_kind: Some(kind), .. } => {
                format!("{} ({})", child.name, words::count_kind(kind))
            }
            Place::Region { .. } | Place::Station { .. } => child.name.clone(),
        }
    }

    /// The rule that decides the contest; `None` if no single rule applies, the count is partial, or the outlet shows none.
    pub const fn decision(&self) -> Option<&Decision> {
        self.decision.as_ref()
    }

    /// The sentences that name the deciding rule, and say how the leader stands against it.
    pub fn rule_sentences(&self) -> Vec<String> {
        self.decision.as_ref().map(Decision::sentences).unwrap_or_default()
    }

    pub const fn notices(&self) -> &Notices {
        &self.notices
    }

    pub const fn organiser(&self) -> &Arc<Organiser> {
        &self.organiser
    }

    /// The region's constituencies; `None` unless the standing is that of a whole election.
    pub fn constituencies(&self) -> Option<&[Arc<Constituency>]> {
        self.constituencies.as_deref()
    }

    /// All lines of the ballot, in its order.
    pub fn lines(&self) -> &[BallotLine] {
        self.lines.get_or_init(|| contestants::lines(&self.contest, &self.profiles))
    }

    /// The parties or candidates that run in the region, in ballot order.
    pub fn contestants(&self) -> &[Contestant] {
        self.contestants.get_or_init(|| {
            let mut all = contestants::group(self.lines());
            if let Some(parts) = &self.constituencies {
                all.retain(|party| parts.iter().any(|part| part.has_party(party.head.position)));
            }
            all
        })
    }

    /// The contestants with the most votes in `count`, which is the region's or a child's. They are several in a tie,
    /// and none before the first vote.
    pub fn leaders(&self, count: &Count) -> Vec<&Contestant> {
        headline::leaders(self.contestants(), count)
    }

    /// The sentence that says who leads; `None` before the first vote.
    pub fn headline(&self) -> Option<Headline> {
        Headline::of(self.contestants(), &self.count, self.notices.has(NoticeKind::Partial))
    }
}
