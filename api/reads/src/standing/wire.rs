//! Converts a standing to the types of the JSON API.

use api_contract::demo;
use api_contract::dto::results::{
    AsOf, FigureForms, Progress, ResultChild, ResultContestant, ResultRegionLine, ResultRule, ResultShares,
    ResultStationLine, ResultsPage, Totals,
};
use api_contract::limits::NEXT_POLL_MS;
use tally::aggregate;
use tally::contest::Contest;
use tally::station::TallyState;

use super::Standing;
use super::children::{Child, Place};
use super::contestants::Contestant;
use super::count::Count;
use super::score::Score;
use crate::notices::NoticeKind;
use crate::number::Share;

impl Standing {
    /// The standing as `/api/v1/results` shows it.
    pub fn into_page(self) -> ResultsPage {
        let as_of = self.as_of();
        let shares = self.count.shares.as_ref().map(ResultShares::of);
        let contestants = self.contestants().iter().map(|one| one.to_wire(self.count.score(one))).collect();
        let (progress, totals) = split_region(self.count, &self.contest);
        let rule = self.decision.map(|decision| ResultRule {
            id: decision.rule.id().to_owned(),
            sentences: decision.sentences(),
        });
        ResultsPage {
            short_form: self.contest.status.short_form,
            contest: self.contest.id.to_string(),
            region: self.region,
            as_of,
            progress,
            contestants,
            totals,
            shares,
            rule,
            children: self.children.into_iter().map(|child| line(child, &self.contest)).collect(),
            next_poll_ms: NEXT_POLL_MS,
        }
    }

    /// The version of the results, with all notices.
    pub fn as_of(&self) -> AsOf {
        AsOf {
            index: self.index,
            at: self.count.progress.0.updated_at.clone(),
            version: self.version,
            rehearsal: self.notices.has(NoticeKind::Rehearsal),
            demo: self.notices.has(NoticeKind::Demo).then(|| demo::NOTICE.to_owned()),
            notices: self.notices.to_wire(),
        }
    }

    /// The progress as JSON shows it.
    pub fn wire_progress(&self) -> Progress {
        progress(&self.count)
    }
}

impl Contestant {
    /// The contestant with its score, as JSON shows it.
    pub(crate) fn to_wire(&self, score: Score) -> ResultContestant {
        let head = &self.head;
        ResultContestant {
            id: head.option.id.clone(),
            number: head.number.clone(),
            name: head.option.name.clone(),
            short_name: head.label.short_name.clone(),
            votes: score.votes,
            votes_on_forms: (score.on_forms != score.votes).then_some(score.on_forms),
            share_basis_points: score.share().map(basis_points),
            candidates: self.candidates.iter().map(|line| line.option.id.clone()).collect(),
        }
    }
}

fn basis_points(share: Share) -> u64 {
    share.basis_points().unsigned_abs()
}

fn progress(count: &Count) -> Progress {
    Progress { counted_basis_points: count.progress.share().map(basis_points), ..count.progress.0.clone() }
}

fn split(count: Count) -> (Progress, Option<Totals>) {
    let forms = count.shares.and_then(|shares| FigureForms::of(&shares, count.progress.counted()));
    (progress(&count), count.totals.map(|totals| Totals { forms, ..totals }))
}

fn split_region(count: Count, contest: &Contest) -> (Progress, Totals) {
    let (progress, totals) = split(count);
    (progress, totals.unwrap_or_else(|| Totals::of(&aggregate::Totals::default(), contest)))
}

fn line(Child { name, place, count }: Child, contest: &Contest) -> ResultChild {
    let code = place.code();
    match place {
        Place::Region { version, .. } => {
            let (progress, totals) = split_region(count, contest);
            ResultChild::Region(ResultRegionLine { code, name, version, progress, totals })
        }
        Place::Station { state, revision, flags, count_kind, .. } => {
            ResultChild::Station(ResultStationLine {
                code,
                name,
                state: state.map_or("absent", TallyState::name).to_owned(),
                revision,
                flags,
                totals: split(count).1,
                count_kind: count_kind.map(|kind| kind.name().to_owned()),
            })
        }
    }
}
