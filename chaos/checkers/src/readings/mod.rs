//! Checks second readings and certification. Each acknowledged step on a form must be in every node's history, must be
//! permitted for its account, and must have the effect that the model predicts. No author reviews their own form.
//! Certification does not change a form's content.
//!
//! Invariant: an unanswered step may be missing from the history, or appear at any position. A refusal must be correct
//! for some state that the form had between the request and the answer.

pub mod life;

use std::collections::BTreeSet;

use self::life::{Form, FormAction, FormStepRequest, LargeChangeRule, Refusal, next};
use super::Violation;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum StepOutcome {
    Done {
        /// The state of the form after the step.
        state: String,
        revision: u32,
        index: u64,
    },
    /// The step was refused with this error code.
    Refused(String),
    Unknown,
}

/// One request to act on a station's form, with its start time, end time and outcome.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Step {
    pub asked: FormStepRequest,
    pub called_us: u64,
    pub ended_us: u64,
    pub outcome: StepOutcome,
}

/// An event of a form's history, as a node shows it.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Entry {
    pub kind: String,
    /// The form's revision after the event.
    pub revision: u32,
    /// The form's content after the event, represented by a single number.
    pub value: u64,
    /// For a review: the content that the reviewer entered, represented by a single number.
    pub reading: Option<u64>,
    /// For a certification: the region level at which the form was certified.
    pub level: Option<String>,
    pub index: u64,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct NodeForm {
    pub state: String,
    pub revision: u32,
    pub value: u64,
    /// The form's history, oldest entry first.
    pub history: Vec<Entry>,
}

/// Checks all requests (`steps`) for one form against a node's copy of that form and its history.
pub fn check(steps: &[Step], held: &NodeForm, large: LargeChangeRule) -> Option<Violation> {
    let matched = match MatchedHistory::of(steps, held, large) {
        Ok(matched) => matched,
        Err(violation) => return Some(violation),
    };
    matched.lost(steps).or_else(|| matched.ends(held)).or_else(|| matched.order(steps)).or_else(|| {
        let mut refused = steps.iter().filter_map(|step| match &step.outcome {
            StepOutcome::Refused(code) => Some((step, code.as_str())),
            StepOutcome::Done { .. } | StepOutcome::Unknown => None,
        });
        refused.find_map(|(step, code)| matched.refused(steps, step, code, large))
    })
}

/// A form's history, with each event matched to the request (`Step`) that caused it.
struct MatchedHistory {
    /// The form before the first event and after each event.
    forms: Vec<Option<Form>>,
    /// For each event in the history, the index of the `Step` that caused it.
    taken: Vec<usize>,
}

impl MatchedHistory {
    fn of(steps: &[Step], held: &NodeForm, large: LargeChangeRule) -> Result<Self, Violation> {
        let mut matched = Self { forms: vec![None], taken: Vec::new() };
        let mut left: BTreeSet<usize> = (0..steps.len()).collect();
        for entry in &held.history {
            let before = matched.forms.last().copied().flatten();
            let of = |at: &usize| steps.get(*at).map(|step| (*at, step));
            let matching: Vec<(usize, &Step)> =
                left.iter().filter_map(of).filter(|(_, step)| is_acknowledged_as(step, entry)).collect();
            let made = |step: &Step| made(before.as_ref(), step, entry, large);
            let known = matching.iter().find_map(|(at, step)| Some((*at, made(step).ok()?)));
            let (at, form) = match (known, matching.first()) {
                (Some(found), _) => found,
                (None, Some((_, step))) => {
                    return Err(made(step).err().unwrap_or_default());
                }
                (None, None) => {
                    let mut unknown =
                        left.iter().filter_map(of).filter(|(_, step)| step.outcome == StepOutcome::Unknown);
                    let found = unknown.find_map(|(at, step)| Some((at, made(step).ok()?)));
                    found.ok_or_else(|| {
                        format!("{entry:?} is in the history, but no permitted step matches it")
                    })?
                }
            };
            left.remove(&at);
            matched.forms.push(Some(form));
            matched.taken.push(at);
        }
        Ok(matched)
    }

    /// Finds an acknowledged step that the history lacks.
    fn lost(&self, steps: &[Step]) -> Option<Violation> {
        let mut done =
            steps.iter().enumerate().filter(|(_, step)| matches!(step.outcome, StepOutcome::Done { .. }));
        let (_, step) = done.find(|(at, _)| !self.taken.contains(at))?;
        Some(format!("{:?} was acknowledged ({:?}) and is lost", step.asked, step.outcome))
    }

    /// Checks that the form on the node matches the form that results from the last step.
    fn ends(&self, held: &NodeForm) -> Option<Violation> {
        let form = self.forms.last().copied().flatten();
        let should = form.as_ref().map_or(("absent", 0, 0), |form| (form.state(), form.revision, form.value));
        let shown = (held.state.as_str(), held.revision, held.value);
        (shown != should).then(|| format!("the form is shown as {shown:?}, its steps make {should:?}"))
    }

    /// Checks real-time order: if step A ended before step B was requested, A must precede B in the history.
    fn order(&self, steps: &[Step]) -> Option<Violation> {
        let mut latest: Option<&Step> = None;
        for step in self.taken.iter().filter_map(|at| steps.get(*at)) {
            if let Some(before) = latest.filter(|before| step.ended_us < before.called_us)
                && step.outcome != StepOutcome::Unknown
            {
                return Some(format!("{:?} stands before {:?}, which had ended", before.asked, step.asked));
            }
            if latest.is_none_or(|before| before.called_us < step.called_us) {
                latest = Some(step);
            }
        }
        None
    }

    /// Checks a refused request. The refusal must be correct for at least one state that the form had while the request
    /// ran. Otherwise returns a violation.
    fn refused(
        &self,
        steps: &[Step],
        refused: &Step,
        code: &str,
        large: LargeChangeRule,
    ) -> Option<Violation> {
        let taken = || self.taken.iter().map(|at| steps.get(*at));
        let ended = |step: &Step| step.outcome != StepOutcome::Unknown && step.ended_us < refused.called_us;
        let first = taken().rposition(|step| step.is_some_and(ended)).map_or(0, |at| at + 1);
        let begun = |step: &Step| step.called_us > refused.ended_us;
        let last = taken().position(|step| step.is_some_and(begun)).unwrap_or(self.taken.len());
        let stood = self.forms.get(first..=last.max(first)).unwrap_or_default();
        let explains = |form: &Option<Form>| {
            next(form.as_ref(), &refused.asked, large).err().is_some_and(|why| why.code() == code)
        };
        // A reviewer can read each revision only once, whatever the outcome of that reading.
        let has_read = |step: Option<&Step>| {
            let asked = step.map(|step| (step.asked.by, step.asked.seen, step.asked.action));
            asked.is_some_and(|(by, seen, action)| {
                by == refused.asked.by
                    && matches!(action, FormAction::Read { .. })
                    && (seen..=seen.saturating_add(1)).contains(&refused.asked.seen)
            })
        };
        let again = code == Refusal::SamePerson.code()
            && matches!(refused.asked.action, FormAction::Read { .. })
            && taken().take(last).any(has_read);
        let is_below_level = refused.asked.needs_level_11() && code == Refusal::Forbidden.code();
        (!again && !is_below_level && !stood.iter().any(explains))
            .then(|| format!("{:?} was refused ({code}), and the form was {stood:?}", refused.asked))
    }
}

/// Whether `step` can have caused `entry`. The step must be acknowledged with the entry's log index, and its action
/// must fit the entry's kind.
fn is_acknowledged_as(step: &Step, entry: &Entry) -> bool {
    let kinds: &[&str] = match step.asked.action {
        FormAction::Write { .. } => &["report", "correction"],
        FormAction::Read { .. } => &["review", "correction"],
        FormAction::Hold => &["hold"],
        FormAction::Release => &["release"],
        FormAction::Approve => &["approval"],
        FormAction::Certify(_) => &["certification"],
    };
    matches!(step.outcome, StepOutcome::Done { index, .. } if index == entry.index)
        && kinds.contains(&entry.kind.as_str())
}

/// Applies `step` to the model and returns the new form. Fails if the model refuses the step, or if the new form
/// contradicts `entry` or the step's response.
fn made(
    before: Option<&Form>,
    step: &Step,
    entry: &Entry,
    large: LargeChangeRule,
) -> Result<Form, Violation> {
    let asked = &step.asked;
    let (form, kind) = next(before, asked, large).map_err(|refusal| match (refusal, asked.action) {
        (Refusal::SamePerson, FormAction::Read { .. }) => {
            format!("person {} read a form a second time that they wrote or read: {asked:?}", asked.by)
        }
        _ => format!("{asked:?} was taken at {}, and is not allowed ({refusal:?}): {before:?}", entry.index),
    })?;
    let read =
        if let (FormAction::Read { value }, "review") = (asked.action, kind) { Some(value) } else { None };
    let level = if let FormAction::Certify(level) = asked.action { Some(level.name()) } else { None };
    let should = (kind, form.revision, form.value, read, level);
    let shown = (entry.kind.as_str(), entry.revision, entry.value, entry.reading, entry.level.as_deref());
    if shown != should {
        return Err(format!("{asked:?} is {shown:?} in the history and should be {should:?}"));
    }
    match &step.outcome {
        StepOutcome::Done { state, revision, .. }
            if (state.as_str(), *revision) != (form.state(), form.revision) =>
        {
            Err(format!(
                "{asked:?} was answered {state} at {revision}, it makes {} at {}",
                form.state(),
                form.revision
            ))
        }
        StepOutcome::Done { .. } | StepOutcome::Refused(_) | StepOutcome::Unknown => Ok(form),
    }
}

#[cfg(test)]
mod tests;
