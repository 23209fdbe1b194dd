//! Imports the forms of a table: checks the whole file first, then sends concurrent batches.
//!
//! Invariant: the summary counts each form that was read exactly once. Each refused form goes to the rejects file.

use std::collections::BTreeSet;

use api_loading::Change;
use futures_util::stream::{FuturesUnordered, StreamExt as _};
use indicatif::ProgressBar;
use node_client::client::Client;
use node_setup::failure::Failure;
use tally::contest::Contest;
use tally::region::StationCode;
use tokio::time::Instant;
use uuid::Uuid;

use super::feed::{Content, Entry, Feed, Survey};
use super::plan::Plan;
use super::rejects::{Reject, Rejects};
use super::submission::{Candidate, DigestPolicy, Outcome, Sender};
use super::summary::{RowStatus, Summary};

const BATCH_FORMS_MAX: usize = 500;
/// Maximum number of boxes (a form's numeric fields) in one batch. Without this limit, a batch of 500 forms with many
/// options would exceed the request size limit.
const BATCH_BOXES_MAX: usize = 50_000;

/// Reads the whole file, unless [`Feed::check`] has already made the survey. Malformed rows go to `rejects`.
pub fn survey(
    feed: &Feed<'_>,
    mut rejects: Option<&mut Rejects>,
    progress: &ProgressBar,
) -> Result<Survey, Failure> {
    if let Some(survey) = &feed.survey {
        return Ok(survey.clone());
    }
    let mut survey = Survey::default();
    for entry in feed.entries() {
        let Entry { rows, content } = entry?;
        survey.forms += 1;
        progress.inc(1);
        if let Content::Form(station, _) = content {
            survey.abroad.extend(station.abroad().then_some(station));
        } else if let (Content::Malformed(fault), Some(row), Some(rejects)) =
            (content, rows.first(), &mut rejects)
        {
            rejects.add_rows(&rows, Reject::of(row, &fault))?;
        }
    }
    Ok(survey)
}

/// Runs an import and collects the outcome of each form. The outcomes remain available if the import fails halfway.
pub struct Import<'i> {
    pub summary: Summary,
    /// The boxes that were changed by corrections. Only the first `CHANGES_MAX` are kept.
    pub changes: Vec<Change>,
    rejects: &'i mut Rejects,
    /// Counts the forms that have an outcome.
    progress: &'i ProgressBar,
    /// Stations whose stored form matches the file.
    stored: BTreeSet<StationCode>,
    /// The station of each row that duplicates an earlier row. A duplicate is counted as unchanged only if its station
    /// is in `stored`.
    repeated: Vec<StationCode>,
    /// The cells and causes of the rows that name no station. The terminal shows each once.
    unknown: BTreeSet<(Option<String>, String)>,
}

impl<'i> Import<'i> {
    pub fn new(rejects: &'i mut Rejects, progress: &'i ProgressBar) -> Self {
        let (summary, changes, stored, repeated, unknown) = Default::default();
        Self { summary, changes, rejects, progress, stored, repeated, unknown }
    }

    /// Sends all forms of a file.
    pub async fn run(
        &mut self,
        client: &Client,
        plan: &Plan,
        contest: &Contest,
        feed: &Feed<'_>,
    ) -> Result<(), Failure> {
        let layout = feed.layout;
        let status = client.status().await?;
        let keys = Uuid::new_v5(&Uuid::NAMESPACE_URL, format!("rakit://{}", status.value.cluster).as_bytes());
        let (before, digests) =
            (status.index.unwrap_or_default(), DigestPolicy::new(client, status.value.level).await?);
        let sender = &Sender { client, plan, contest, layout, keys, before, digests };
        let size =
            BATCH_BOXES_MAX.checked_div(layout.box_names().count()).unwrap_or(1).clamp(1, BATCH_FORMS_MAX);
        let mut entries = feed.entries();
        let (mut batches, mut failure, mut ended) = (FuturesUnordered::new(), None, false);
        let mut acknowledged = Instant::now();
        loop {
            while !ended && failure.is_none() && batches.len() < plan.in_flight {
                let mut batch = Vec::with_capacity(size);
                let began = Instant::now();
                match self.fill(&mut entries, sender, &mut batch, size) {
                    Ok(more) => ended = !more,
                    Err(error) => failure = Some(error),
                }
                // Reading and sorting the file is no wait for the cluster.
                acknowledged += began.elapsed();
                batches.push(sender.settle(batch));
            }
            // Even after a failure, wait for the batches in flight, so that the summary includes them.
            let Some(outcomes) = batches.next().await else {
                self.count_repeated();
                return failure.map_or(Ok(()), Err);
            };
            let gap = std::mem::replace(&mut acknowledged, Instant::now()).elapsed();
            self.summary.longest_gap_ms = self.summary.longest_gap_ms.max(tally::units::millis(gap));
            let counted = outcomes
                .and_then(|outcomes| outcomes.into_iter().try_for_each(|outcome| self.count(outcome)));
            failure = failure.or(counted.err());
        }
    }

    /// Fills a batch with forms, and records the outcome of rows that are not sent. Returns false at the end of the
    /// file.
    fn fill(
        &mut self,
        entries: &mut impl Iterator<Item = Result<Entry, Failure>>,
        sender: &Sender<'_>,
        batch: &mut Vec<Candidate>,
        size: usize,
    ) -> Result<bool, Failure> {
        while batch.len() < size {
            let Some(Entry { rows, content }) = entries.next().transpose()? else { return Ok(false) };
            let lacks_station = matches!(content, Content::WrongStation(_));
            let (code, rule, fault) = match content {
                Content::Form(station, form) => {
                    batch.push(Candidate::new(rows, station, form, sender.contest));
                    continue;
                }
                Content::WithoutVotes => {
                    self.count(Outcome::new(RowStatus::Skipped))?;
                    continue;
                }
                Content::Repeated(station) => {
                    self.repeated.push(station);
                    self.progress.inc(1);
                    continue;
                }
                Content::WrongStation(fault) => ("not-found", Some("R01"), fault),
                Content::WrongCount(fault) => ("invalid-form", Some("R03"), fault),
                Content::Held(fault) => ("held-at-source", None, fault),
                Content::Malformed(fault) => ("bad-request", None, fault),
            };
            let mut reject = rows.first().map(|row| Reject::of(row, &fault));
            if let Some(reject) = reject.as_mut().filter(|_| lacks_station) {
                reject.is_repeat = !self.unknown.insert((reject.value.clone(), reject.expected.clone()));
            }
            self.count(Outcome::refused(code, rule.into_iter().map(str::to_owned).collect(), rows, reject))?;
        }
        Ok(true)
    }

    fn count_repeated(&mut self) {
        for station in &self.repeated {
            let ending =
                if self.stored.contains(station) { RowStatus::Unchanged } else { RowStatus::Skipped };
            self.summary.count(ending, None, Vec::<String>::new());
        }
    }

    fn count(
        &mut self,
        Outcome { ending, stored, code, rules, reject, changes }: Outcome,
    ) -> Result<(), Failure> {
        self.stored.extend(stored);
        self.summary.count(ending, code.as_deref(), rules);
        self.progress.inc(1);
        for Change { key, column, stored, new } in changes {
            Change::note(&mut self.changes, &key, &column, [&stored, &new]);
        }
        reject.map_or(Ok(()), |(rows, reject)| self.rejects.add_rows(&rows, reject))
    }
}
