//! Compares the contests of a file with the stored ones, and sends the differences.
//!
//! Invariant: every contest is compared before the first one is sent.

use std::collections::BTreeSet;

use api_contract::dto::amendments::{AmendmentEntry, AmendmentsBody};
use api_contract::dto::catalog::ContestPage;
use api_contract::dto::contests;
use api_contract::dto::earlier::EarlierPage;
use api_contract::dto::master::Defined;
use api_contract::dto::results::ResultsPage;
use api_contract::routes::OfficerCall;
use api_loading::Change;
use api_loading::contests::check_numbers;
use indicatif::ProgressBar;
use node_client::client::Client;
use node_client::table_file::localised;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use tally::contest::Contest;
use tally::contest_changes::contest_changes;
use tally::ids::ContestId;

use super::contest_checks::{as_stored, validate};
use super::contest_corrections::{Correction, Marks, OptionKey, VotesFollow, check_earlier_day, correction};
use super::contest_matching::numbers;
use super::contest_names::renewed_name;
use super::contests::Spool;
use super::writer::Writer;

/// Contests are sent in parts, one request each. A part is sent once it reaches this many bytes.
const PART_BYTES: usize = 512 * 1024;
/// Maximum number of warnings that are kept.
const WARNINGS_MAX: usize = 100;

/// How the operator wants stored contests to be corrected.
#[derive(Clone, Copy)]
pub struct Corrections<'r> {
    pub reason: &'r str,
    pub votes_follow: Option<VotesFollow>,
    /// The operator says that the stored poll day was wrong, and the vote is the same.
    pub is_day_mistyped: bool,
}

/// A correction after which other options are disqualified than before.
struct MarkedCorrection {
    contest: contests::Contest,
    reinstated: Vec<String>,
    disqualified: Marks,
}

/// What an import of contests will write.
pub struct ContestPlan<'r> {
    corrections: Option<Corrections<'r>>,
    new: Spool,
    corrected: Spool,
    marked: Vec<MarkedCorrection>,
    unchanged: u64,
    pub changes: Vec<Change>,
    pub warnings: Vec<String>,
}

/// Whether the contest or its election is compared with an earlier election.
async fn has_earlier_results(client: &Client, page: &ContestPage) -> Result<bool, Failure> {
    for id in page.election.iter().chain([&page.contest.id]) {
        let earlier = client.find_current::<EarlierPage>(&format!("earlier-results/{id}/0")).await?;
        if earlier.is_some_and(|earlier| !earlier.results.is_empty()) {
            return Ok(true);
        }
    }
    Ok(false)
}

impl<'r> ContestPlan<'r> {
    /// Compares `file` with the cluster. Without `corrections`, a stored contest that differs is an error.
    pub async fn of(
        client: &Client,
        file: &Spool,
        key: OptionKey,
        corrections: Option<Corrections<'r>>,
    ) -> Result<Self, Failure> {
        file.check_regions(client).await?;
        let (new, corrected) = (file.empty_like()?, file.empty_like()?);
        let (marked, changes, warnings) = Default::default();
        let mut plan = Self { corrections, new, corrected, marked, unchanged: 0, changes, warnings };
        let mut seen = BTreeSet::new();
        for value in file.values()? {
            let value = value?;
            let contest = validate(&value, 0)?;
            let id = contest.id;
            if !seen.insert(id) {
                plan.unchanged += 1;
                continue;
            }
            let page = client.find_current::<ContestPage>(&format!("contests/{id}")).await?;
            if let Some(page) = page.filter(|page| page.election.as_deref() != Some(id.as_str())) {
                if contest_changes(&as_stored(&page.contest)?, &contest).is_empty() {
                    plan.unchanged += 1;
                } else {
                    plan.compare(client, &page, value, key).await?;
                }
            } else {
                check_numbers(&contest).map_err(|cause| Failure::failed(localised(&cause)))?;
                plan.new.push(&value)?;
            }
        }
        Ok(plan)
    }

    async fn compare(
        &mut self,
        client: &Client,
        page: &ContestPage,
        value: Value,
        key: OptionKey,
    ) -> Result<(), Failure> {
        let id = &page.contest.id;
        let Some(Corrections { votes_follow, is_day_mistyped, .. }) = self.corrections else {
            let Correction { before, mut after, .. } = correction(page, value, key, None, false)?;
            // The same files gave this contest a shorter name in release 0.4.0. Only a correction renames it.
            if key == OptionKey::Number && renewed_name(&page.contest).as_ref() == Some(&after.name) {
                after.name.clone_from(&before.name);
            }
            // An earlier release may have stored names and kinds that this one normalises.
            let cleaned = validate(&json!(page.contest), 0).unwrap_or(before);
            if let Some(change) = contest_changes(&cleaned, &after).first() {
                let field = &change.field;
                let [stored, new] =
                    [&change.before, &change.after].map(|value| value.as_deref().unwrap_or_default());
                return Err(Failure::failed(text!(
                    "{id}: sudah tersimpan dengan {field} lain ({stored:?}, di berkas {new:?}); koreksi dengan --corrections --reason TEKS",
                    "{id}: is stored with another {field} ({stored:?}, in the file {new:?}); correct it with --corrections --reason TEXT"
                )));
            }
            self.unchanged += 1;
            return Ok(());
        };
        let results = client.find_current::<ResultsPage>(&format!("results/{id}/0")).await?;
        let has_forms = results.is_some_and(|results| results.as_of.version > 0);
        let Correction { before, after, reinstated, disqualified, is_renumbered, warnings } =
            correction(page, value, key, votes_follow, has_forms)?;
        let differences = contest_changes(&before, &after);
        if differences.is_empty() {
            self.unchanged += 1;
            return Ok(());
        }
        if !is_day_mistyped {
            check_earlier_day(&before, &after)?;
        }
        let ballot = |contest: &Contest| {
            let ids = contest.options.iter().map(|option| option.id.clone());
            ids.zip(numbers(&contest.options)).collect::<BTreeSet<_>>()
        };
        if ballot(&before) != ballot(&after) {
            check_numbers(&after).map_err(|cause| Failure::failed(localised(&cause)))?;
        }
        for change in differences {
            let [before, after] = [change.before, change.after].map(Option::unwrap_or_default);
            Change::note(&mut self.changes, id, &change.field, [&before, &after]);
        }
        let statuses = reinstated.iter().map(|option| (option, ["disqualified", "active"]));
        for (option, values) in
            statuses.chain(disqualified.keys().map(|option| (option, ["active", "disqualified"])))
        {
            Change::note(&mut self.changes, id, &format!("options.{option}.status"), values);
        }
        self.warnings.extend(warnings);
        if is_renumbered && has_earlier_results(client, page).await? {
            self.warnings.push(text!(
                "{id}: hasil terdahulu dibandingkan menurut nomor urut; periksa nomor_sekarang, lalu jalankan lagi `rakit import earlier`",
                "{id}: earlier results are compared by ballot number; check nomor_sekarang, and run `rakit import earlier` again"
            ));
        }
        self.warnings.truncate(WARNINGS_MAX);
        let contest = contests::Contest::of(&after);
        if reinstated.is_empty() && disqualified.is_empty() {
            return self.corrected.push(&json!(contest));
        }
        self.marked.push(MarkedCorrection { contest, reinstated, disqualified });
        Ok(())
    }

    /// The contests as the import writes them.
    pub fn written(&self) -> Result<impl Iterator<Item = Result<Contest, Failure>>, Failure> {
        let marked = self.marked.iter().map(|marked| Ok(json!(marked.contest)));
        let values = self.corrected.values()?.chain(marked).chain(self.new.values()?);
        Ok(values.map(|value| validate(&value?, 0)))
    }

    /// Sends the corrections and the new contests. Safe to repeat.
    pub async fn send(&self, writer: Writer<'_>, progress: &ProgressBar) -> Result<Defined, Failure> {
        let mut defined = Defined { unchanged: self.unchanged, ..Defined::default() };
        let reason = self.corrections.map_or("", |corrections| corrections.reason);
        for marked in &self.marked {
            marked.send(writer, reason).await?;
            defined.changed += 1;
        }
        for part in self.corrected.parts(PART_BYTES)? {
            let entry = |definition| json!({ "action": "correct_contest", "definition": definition });
            let amendments: Vec<Value> = part?.into_iter().map(entry).collect();
            let body = json!({ "reason": reason, "amendments": amendments });
            defined.add(writer.define(OfficerCall::AmendMasterData, &body).await?);
            progress.set_position(defined.changed);
        }
        for part in self.new.parts(PART_BYTES)? {
            let part = part?;
            let answer = writer.define(OfficerCall::DefineContests, &json!({ "contests": part })).await;
            defined.add(answer.map_err(|failure| with_ids(failure, &part))?);
            progress.set_position(defined.changed + defined.created);
        }
        Ok(defined)
    }
}

impl MarkedCorrection {
    /// Corrects the contest and moves its disqualifications. They share a request, so that an interrupted import cannot
    /// store one without the other.
    async fn send(&self, writer: Writer<'_>, reason: &str) -> Result<(), Failure> {
        let contest = || self.contest.id.clone();
        let mut amendments = vec![AmendmentEntry::CorrectContest { definition: self.contest.clone() }];
        for option in self.reinstated.iter().cloned() {
            amendments.push(AmendmentEntry::ReinstateOption { contest: contest(), option });
        }
        for (option, reason) in self.disqualified.clone() {
            amendments.push(AmendmentEntry::DisqualifyOption {
                contest: contest(),
                option,
                reason: Some(reason),
            });
        }
        let body = AmendmentsBody { reason: reason.to_owned(), amendments };
        writer.define(OfficerCall::AmendMasterData, &body).await.map(drop)
    }
}

/// A node names a contest by its position in the request. The operator knows it by its identifier.
fn with_ids(mut failure: Failure, part: &[Value]) -> Failure {
    for (position, contest) in part.iter().enumerate().rev() {
        let id = contest.get("id").and_then(Value::as_str).and_then(ContestId::parse);
        let id = id.map(|id| id.to_string()).unwrap_or_default();
        failure.text = failure.text.replace(&format!("/contests/{position}"), &id);
    }
    failure
}
