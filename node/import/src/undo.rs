//! Gives an import of forms its identifier, and undoes an import page by page.
//!
//! Invariant: the cluster alone knows what an import wrote. The summary counts each of its forms exactly once.

use api_contract::dto::imports::{ImportedForm, ImportedForms, UndoBody, UndoStatus};
use indicatif::ProgressBar;
use node_client::client::Client;
use node_setup::failure::Failure;
use serde::Serialize;
use tally::ids::ImportId;
use uuid::Uuid;

/// Forms of one request: as many as in one batch of an import.
const PAGE_FORMS: usize = 500;

/// A random identifier for a new import.
pub fn new_id() -> ImportId {
    // Each half of a UUID has a few fixed bits, in other places.
    let (high, low) = Uuid::new_v4().as_u64_pair();
    ImportId((high ^ low).to_be_bytes())
}

/// What an undo has done, or would do. `forms` is the sum of the other counts and of the length of `left`.
#[derive(Debug, Default, Serialize)]
pub struct UndoSummary {
    /// The forms that the import wrote.
    pub forms: u64,
    /// Forms that are again what they were before the import.
    pub restored: u64,
    /// Forms whose station is missing again.
    pub removed: u64,
    /// Forms that an earlier run has undone.
    pub undone_before: u64,
    /// The forms that were left alone.
    pub left: Vec<ImportedForm>,
}

/// One run of an undo.
#[derive(Debug)]
pub struct Undo<'u> {
    client: &'u Client,
    import: ImportId,
    /// `None` in a dry run.
    body: Option<UndoBody>,
    /// The cluster's applied log index before this run.
    before: u64,
}

impl<'u> Undo<'u> {
    /// Without a `reason`, the run stores nothing.
    pub async fn new(client: &'u Client, import: ImportId, reason: Option<String>) -> Result<Self, Failure> {
        let status = client.status().await?;
        let body = reason.map(|reason| UndoBody { reason });
        Ok(Self { client, import, body, before: status.index.unwrap_or_default() })
    }

    /// Goes through all forms of the import. After a failure, `summary` has the pages that were finished.
    pub async fn run(&self, summary: &mut UndoSummary, progress: &ProgressBar) -> Result<(), Failure> {
        let mut cursor = Some(String::new());
        while let Some(after) = cursor {
            let page = self.page(&format!("limit={PAGE_FORMS}{after}")).await?;
            for form in page.forms {
                self.count(summary, form);
            }
            progress.set_position(summary.forms);
            cursor = page.next.map(|next| format!("&next={next}"));
        }
        Ok(())
    }

    async fn page(&self, query: &str) -> Result<ImportedForms, Failure> {
        let path = format!("/api/v1/imports/{}", self.import);
        let response = match &self.body {
            Some(body) => self.client.post(&format!("{path}/undo?{query}"), body, None).await,
            None => self.client.get(&format!("{path}?{query}")).await,
        };
        Ok(response?.value)
    }

    fn count(&self, summary: &mut UndoSummary, form: ImportedForm) {
        summary.forms += 1;
        // The log index also recognises this run's work after a lost response.
        let is_undone = form.status == UndoStatus::Undone;
        if is_undone && form.index <= self.before {
            summary.undone_before += 1;
        } else if !is_undone && (form.status != UndoStatus::Pending || self.body.is_some()) {
            summary.left.push(form);
        } else if form.created {
            summary.removed += 1;
        } else {
            summary.restored += 1;
        }
    }
}
