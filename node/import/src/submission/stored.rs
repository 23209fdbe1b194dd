//! Compares a form from the input file with the stored form.
//!
//! Invariant: a correction refers to the revision that was compared. If the file lacks some parts of the form, the
//! correction copies them from the stored form. A new revote or recount copies nothing from the stored form.

use api_contract::dto::batch::BatchItem;
use api_contract::dto::form::Form;
use api_contract::dto::stations::{HistoryEntry, TallyPage};
use api_contract::loading::Change;
use node_setup::failure::Failure;
use table::cause;
use tally::station::CountKind;

use super::super::feed::marks;
use super::super::summary::RowStatus;
use super::{Sender, Step, Submission, pointer};

const DIFFERENCES_MAX: usize = 12;

fn complete(form: &mut Form, stored: &Form) {
    form.registered = form.registered.or(stored.registered);
    form.turnout = form.turnout.or(stored.turnout);
    form.ballots = form.ballots.or(stored.ballots);
    form.disabled = form.disabled.or(stored.disabled);
    (form.valid, form.invalid, form.total) =
        (form.valid.or(stored.valid), form.invalid.or(stored.invalid), form.total.or(stored.total));
}

fn kind_of(entry: &HistoryEntry) -> CountKind {
    entry.count_kind.as_deref().and_then(CountKind::parse).unwrap_or_default()
}

/// Whether `form` repeats votes that a revote or another irregular count has annulled. Importing an old file must not
/// restore such votes. `kind` is the form's kind of irregular count, if any. If the station's history has no count of
/// that kind yet, the result is false.
fn is_annulled(page: &TallyPage, form: &Form, kind: Option<CountKind>) -> bool {
    if kind.is_some_and(|kind| page.history.iter().all(|entry| kind_of(entry) != kind)) {
        return false;
    }
    let last = page.history.iter().rposition(|entry| kind_of(entry).is_irregular());
    let earlier = page.history.iter().take(last.filter(|_| page.count_kind.is_some()).unwrap_or(0));
    earlier.filter_map(|entry| entry.form.as_ref()).any(|annulled| annulled.votes == form.votes)
}

impl Sender<'_> {
    /// Compares a form with the stored one. If they differ and the import has a correction reason, the form is resent
    /// once, as a correction.
    pub(super) async fn compare(&self, mut submission: Submission, freshness: &str) -> Result<Step, Failure> {
        let BatchItem { station, contest, .. } = &submission.item;
        let path = format!("/api/v1/stations/{station}/{contest}?consistency={freshness}");
        let Some(page) = self.client.find::<TallyPage>(&path).await? else {
            return Ok(Step::Done(submission.without_station()));
        };
        let Some(stored) = &page.value.form else { return Ok(Step::Again(submission.with_fresh_key())) };
        let kind = submission.irregular_kind();
        let stored_kind = page.value.history.iter().fold(None, |mark, entry| kind_of(entry).mark_after(mark));
        let same_votes = submission.item.form.votes == stored.votes;
        let is_called_regular =
            stored_kind.is_some() && submission.rows.first().is_some_and(marks::says_regular);
        if !same_votes && (is_called_regular || is_annulled(&page.value, &submission.item.form, kind)) {
            return Ok(Step::Done(submission.refused("stale-revision", vec!["R04".to_owned()], |row| {
                row.fault(
                    0,
                    cause!(
                        "berasal dari sebelum pemungutan atau penghitungan ulang yang tersimpan; hapus baris ini",
                        "is from before a repeated vote or count that is stored; remove this row"
                    ),
                )
            })));
        }
        let mut completed = submission.item.form.clone();
        complete(&mut completed, stored);
        // Fill the row's missing parts from the stored form only if both describe the same ballot count. If an
        // incomplete row has different votes, it may describe another revote or recount.
        let is_same_count =
            kind.is_none() || (kind == stored_kind && (same_votes || completed == submission.item.form));
        if is_same_count {
            submission.item.form = completed;
        }
        submission.changes = self.differences(&submission, stored);
        if is_same_count && kind.is_some() {
            // The row belongs to the revote or recount that is already stored. Send it as an ordinary correction, so
            // that the stored form keeps its photos.
            submission.item.count_kind = None;
        } else if let Some(kind) = kind {
            let names = [stored_kind.unwrap_or_default().name(), kind.name()];
            Change::note(&mut submission.changes, &submission.item.station, "count_kind", names);
        }
        if submission.changes.is_empty() {
            return Ok(Step::Done(submission.ended(RowStatus::Unchanged, Vec::new())));
        }
        if let (Some(reason), 0) = (&self.plan.correction_reason, submission.item.if_revision) {
            let item = &mut submission.item;
            (item.if_revision, item.reason, item.confirm) =
                (page.value.revision, Some(reason.clone()), Vec::new());
            return Ok(Step::Again(submission.with_fresh_key()));
        }
        let listed = submission.changes.iter().take(DIFFERENCES_MAX);
        let listed: Vec<String> =
            listed.map(|change| format!("{} {} -> {}", change.column, change.stored, change.new)).collect();
        let (listed, revision) = (listed.join(", "), page.value.revision);
        Ok(Step::Done(submission.refused("stale-revision", vec!["R04".to_owned()], |row| row.fault(0, cause!(
            "berbeda dari revisi {revision} yang tersimpan ({listed}); kirim sebagai koreksi dengan --corrections",
            "differs from the stored revision {revision} ({listed}); send it as a correction with --corrections"
        )))))
    }

    fn differences(&self, submission: &Submission, stored: &Form) -> Vec<Change> {
        let forms = [stored, &submission.item.form].map(|form| serde_json::json!(form));
        let mut changes = Vec::new();
        for (position, name) in self.layout.box_names().enumerate() {
            let pointer = pointer(name);
            let [stored, new] = forms.each_ref().map(|form| {
                form.pointer(&pointer)
                    .and_then(serde_json::Value::as_u64)
                    .map_or("-".to_owned(), |count| count.to_string())
            });
            let column = submission.rows.first().map_or(name, |row| self.layout.column_name(row, position));
            Change::note(&mut changes, &submission.item.station, column, [&stored, &new]);
        }
        changes
    }
}
