//! The injected bugs in which a mirror site serves false files while the cluster stays honest.
//!
//! Invariant: none of these bugs changes the cluster or the state of a witness.

use serde_json::Value;
use tlog::key::SigningKey;
use tlog::tile::TileKind;

use super::forgery::{LogCopy, key_of};
use super::history::{History, first};
use super::mirror::{Files, Mirror};
use super::outsiders::rejected;
use crate::fleet::Fleet;
use crate::log_files::{self, file};
use crate::{RunError, country, harness, violation};

/// One line from each witness or verifier that detected the injected bug.
pub(super) type Verdicts = Result<Vec<String>, RunError>;

/// Starts a mirror of the first node that serves `files` in place of the node's own.
pub(super) async fn serve(fleet: &Fleet, files: Files) -> Result<Mirror, RunError> {
    Mirror::start(first(fleet)?, files).await
}

/// The keys of two of the three nodes.
pub(super) fn majority(fleet: &Fleet, log: &LogCopy) -> Result<[SigningKey; 2], RunError> {
    Ok([key_of(fleet, 0, &log.statement.origin)?, key_of(fleet, 1, &log.statement.origin)?])
}

/// Adds an empty witness list to `files`. The real list holds the witnesses' checkpoints, which would expose a forged
/// checkpoint.
fn without_witnesses(mut files: Files) -> Files {
    files.insert("/log/witnesses".to_owned(), br#"{"witnesses":[]}"#.into());
    files
}

/// Serves the files to a witness and to the verifier. Both must report a fault of this kind.
pub(super) async fn both_detect(fleet: &Fleet, history: &History, files: Files, kind: &str) -> Verdicts {
    let mirror = serve(fleet, files).await?;
    let (witness, verifier) = tokio::try_join!(
        history.behind.refuses(fleet, &mirror.url, kind),
        rejected(fleet, &mirror.url, kind)
    )?;
    Ok(vec![witness, verifier])
}

pub(super) async fn other_tree(fleet: &Fleet, history: &History) -> Verdicts {
    both_detect(fleet, history, history.late.forked().tiles()?, "tile").await
}

pub(super) async fn replaced_form(fleet: &Fleet, history: &History) -> Verdicts {
    let bundle = log_files::tiles(TileKind::Entries, history.late.statement.head.size).last();
    let path = format!("/log/{}", transparency::forms::path(bundle.ok_or_else(|| harness("an empty log"))?));
    let mut forms = file(&first(fleet)?, &path).await.map_err(violation)?.to_vec();
    // The last byte belongs to the vote count of the last option.
    *forms.last_mut().ok_or_else(|| violation("an empty bundle of forms"))? ^= 1;
    both_detect(fleet, history, Files::from([(path, forms)]), "form").await
}

pub(super) async fn wrong_total(fleet: &Fleet, history: &History) -> Verdicts {
    let path = format!("/api/v1/results/{}/0", country::CONTEST);
    let page = file(&first(fleet)?, &path).await.map_err(violation)?;
    let mut page: Value = serde_json::from_slice(&page).map_err(harness)?;
    let [option, ..] = country::OPTIONS;
    let votes = page.pointer_mut(&format!("/totals/votes/{option}")).ok_or_else(|| harness("no votes"))?;
    *votes = votes.as_u64().unwrap_or_default().saturating_add(1).into();
    let published =
        both_detect(fleet, history, Files::from([(path, page.to_string().into())]), "total").await?;
    let files = without_witnesses(history.late.with_other_totals().signed(&majority(fleet, &history.late)?)?);
    Ok([published, both_detect(fleet, history, files, "totals-root").await?].concat())
}

pub(super) async fn old_checkpoint(fleet: &Fleet, history: &History) -> Verdicts {
    // Sign the old checkpoint again. Ed25519 is deterministic, so the signatures equal those the nodes published.
    let mirror = serve(fleet, history.early.signed(&majority(fleet, &history.early)?)?).await?;
    Ok(vec![history.current.refuses(fleet, &mirror.url, "went-back").await?])
}

pub(super) async fn split_view(fleet: &Fleet, history: &History) -> Verdicts {
    let files = history.late.forked().signed(&majority(fleet, &history.late)?)?;
    let mirror = serve(fleet, files.clone()).await?;
    // The fork is consistent with everything that the witness `behind` has verified. Only a comparison with other
    // witnesses exposes the fork.
    let compared = history.behind.refuses(fleet, &mirror.url, "split-view").await?;
    let mirror = serve(fleet, without_witnesses(files)).await?;
    let alone = history.behind.refuses(fleet, &mirror.url, "split-view").await?;
    let alone = format!("with the other witnesses hidden, {alone}");
    Ok(vec![compared, alone, history.current.refuses(fleet, &mirror.url, "fork").await?])
}
