//! Compares a form from the input file with the stored form.
//!
//! Invariant: a correction refers to the revision that was compared. If the file lacks some parts of the form, the
//! correction copies them from the stored form. A new revote or recount copies nothing from the stored form. No number
//! of a stored revote or recount changes unless the row is marked and the operator says what the row is.

use api_contract::dto::batch::BatchItem;
use api_contract::dto::form::Form;
use api_contract::dto::stations::{HistoryEntry, TallyPage};
use api_loading::Change;
use node_setup::failure::Failure;
use node_setup::text;
use table::Cause;
use tally::station::CountKind;

use super::super::plan::RepeatedCount;
use super::super::summary::RowStatus;
use super::{Sender, Step, Submission, pointer};

const DIFFERENCES_MAX: usize = 12;
/// How a list of changes shows a box that is not known.
const UNKNOWN: &str = "-";

fn kind_of(entry: &HistoryEntry) -> CountKind {
    entry.count_kind.as_deref().and_then(CountKind::parse).unwrap_or_default()
}

/// Whether the station had the row's votes before, in a form that the row must not bring back. A correction may return
/// to an earlier revision of the current count. A count of a kind that the station never had may have any votes.
fn is_annulled(page: &TallyPage, submission: &Submission, repeated: Option<RepeatedCount>) -> bool {
    let history: Vec<&HistoryEntry> = page.history.iter().filter(|entry| !entry.undone).collect();
    if submission.irregular_kind().is_some_and(|kind| history.iter().all(|entry| kind_of(entry) != kind)) {
        return false;
    }
    let end = match repeated {
        Some(RepeatedCount::New) => history.len(),
        Some(RepeatedCount::Correction) | None => {
            history.iter().rposition(|entry| kind_of(entry).is_irregular()).unwrap_or(0)
        }
    };
    let mut earlier = history.iter().take(end).filter_map(|entry| entry.form.as_ref());
    earlier.any(|form| form.votes == submission.item.form.votes)
}

/// The reason why a row may not change numbers of the stored revote or recount, if there is one.
fn protection(
    page: &TallyPage,
    submission: &Submission,
    repeated: Option<RepeatedCount>,
    has_same_votes: bool,
) -> Option<Cause> {
    if !has_same_votes && is_annulled(page, submission, repeated) {
        return Some(text!(both:
            "berasal dari sebelum pemungutan atau penghitungan ulang yang tersimpan; hapus baris ini",
            "is from before a repeated vote or count that is stored; remove this row"
        ));
    }
    if submission.irregular_kind().is_none() {
        return Some(text!(both:
            "tidak bertanda, jadi mungkin dari sebelum pemungutan atau penghitungan ulang yang tersimpan; hapus baris ini, atau tandai di kolom psu dan pakai --repeated-count",
            "has no mark, so it may be from before a repeated vote or count that is stored; remove this row, or mark it in the column psu and use --repeated-count"
        ));
    }
    repeated.is_none().then(|| {
        text!(both:
            "berbeda dari pemungutan atau penghitungan ulang yang tersimpan; hapus baris ini jika lebih lama, atau pakai --corrections dengan --repeated-count correction (salah ketik) atau new (diulang lagi)",
            "differs from the repeated vote or count that is stored; remove this row if it is older, or use --corrections with --repeated-count correction (a typing error) or new (repeated once more)"
        )
    })
}

impl Sender<'_> {
    /// Compares a form with the stored one. If they differ and the import has a correction reason, the form is resent
    /// once, as a correction.
    pub(super) async fn compare(&self, mut submission: Submission) -> Result<Step, Failure> {
        let BatchItem { station, contest, .. } = &submission.item;
        let path = format!("stations/{station}/{contest}");
        let Some(page) = self.client.find_current::<TallyPage>(&path).await? else {
            return Ok(Step::Done(submission.without_station()));
        };
        let Some(stored) = &page.form else {
            submission.item.if_revision = 0;
            return Ok(Step::Again(submission.with_fresh_key()));
        };
        let (kind, repeated) = (submission.irregular_kind(), self.plan.repeated);
        let stored_kind = page.count_kind.as_deref().and_then(CountKind::parse);
        let mut completed = submission.item.form.clone();
        completed.complete_from(stored);
        let is_new_count =
            repeated == Some(RepeatedCount::New) && self.overwrites(&submission, &completed, stored);
        // Fill the row's missing parts from the stored form only if both describe the same paper form.
        let is_same_count = kind.is_none() || (kind == stored_kind && !is_new_count);
        if is_same_count {
            submission.item.form = completed;
        }
        submission.changes = self.differences(&submission, &submission.item.form, stored);
        if stored_kind.is_some()
            && self.overwrites(&submission, &submission.item.form, stored)
            && let Some(cause) =
                protection(&page, &submission, repeated, submission.item.form.votes == stored.votes)
        {
            return Ok(Step::Done(submission.stale(cause)));
        }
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
            (item.if_revision, item.reason, item.confirm) = (page.revision, Some(reason.clone()), Vec::new());
            return Ok(Step::Again(submission.with_fresh_key()));
        }
        let listed = submission.changes.iter().take(DIFFERENCES_MAX);
        let listed: Vec<String> =
            listed.map(|change| format!("{} {} -> {}", change.column, change.stored, change.new)).collect();
        let (listed, revision) = (listed.join(", "), page.revision);
        Ok(Step::Done(submission.stale(text!(both:
            "berbeda dari revisi {revision} yang tersimpan ({listed}); kirim sebagai koreksi dengan --corrections",
            "differs from the stored revision {revision} ({listed}); send it as a correction with --corrections"
        ))))
    }

    /// Whether `form` changes or drops a number of `stored`. Filling in an unknown box does neither.
    fn overwrites(&self, submission: &Submission, form: &Form, stored: &Form) -> bool {
        self.differences(submission, form, stored).iter().any(|change| change.stored != UNKNOWN)
    }

    fn differences(&self, submission: &Submission, form: &Form, stored: &Form) -> Vec<Change> {
        let forms = [stored, form].map(Form::by_box);
        let mut changes = Vec::new();
        for (position, name) in self.layout.box_names().enumerate() {
            let pointer = pointer(name);
            let [stored, new] = forms.each_ref().map(|form| {
                form.pointer(&pointer)
                    .and_then(serde_json::Value::as_u64)
                    .map_or(UNKNOWN.to_owned(), |count| count.to_string())
            });
            let column = submission.rows.first().map_or(name, |row| self.layout.column_name(row, position));
            Change::note(&mut changes, &submission.item.station, column, [&stored, &new]);
        }
        changes
    }
}

impl Submission {
    /// Refuses the row because of the form that is stored.
    fn stale(self, cause: Cause) -> super::Outcome {
        self.refused("stale-revision", vec!["R04".to_owned()], |row| row.fault(0, cause))
    }
}
