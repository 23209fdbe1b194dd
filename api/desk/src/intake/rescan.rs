//! Scans stored attachments again with the current virus signatures.
//!
//! Only one rescan runs at a time. It aborts if the scanner gives no result, because skipped attachments would appear
//! to be clean. It continues past a listed attachment that it cannot open, and fails at its end. Infected attachments
//! stay on disk but are not served.

use std::sync::Arc;

use api_contract::dto::attachments::Rescanned;
use api_contract::dto::text::time;
use api_reads::ports::{AttachmentError, AttachmentInfo, Finding, OpenAttachment, Ports};
use parking_lot::Mutex;
use tally::ids::{AttachmentId, hex};

use super::virus_scan::scan_of;

/// Number of attachments listed per batch.
const PAGE: usize = 256;
/// Maximum number of infected attachments listed in the report.
const FOUND_MAX: usize = 1_000;
/// The pass ends after this many consecutive unreadable attachments, because the whole storage is then failing.
const UNREADABLE_IN_A_ROW_MAX: u32 = 16;

/// The status of the running or most recent rescan.
#[derive(Default)]
pub struct Rescan {
    status: Mutex<Rescanned>,
}

impl Rescan {
    pub fn progress(&self, ports: &Ports) -> Rescanned {
        let mut status = self.status.lock().clone();
        if status.state.is_empty() {
            "never".clone_into(&mut status.state);
        }
        status.node = ports.queries.freshness().node.0;
        status
    }

    /// Starts a rescan unless one is already running. Returns the rescan's progress.
    pub fn begin(self: &Arc<Self>, ports: &Ports) -> Rescanned {
        let mut status = self.status.lock();
        if status.state != "running" {
            *status = Rescanned {
                state: "running".to_owned(),
                began_at: Some(time(ports.queries.now())),
                ..Rescanned::default()
            };
            let (rescan, ports) = (Arc::clone(self), ports.clone());
            tokio::spawn(async move { rescan.run(&ports).await });
        }
        drop(status);
        self.progress(ports)
    }

    async fn run(&self, ports: &Ports) {
        // The guard marks the pass as ended even after a panic.
        let mut end = PassGuard { rescan: self, ports, failure: Some("the rescan was aborted".to_owned()) };
        end.failure = self.pass(ports).await.err();
        match &end.failure {
            None => tracing::info!("attachment rescan finished"),
            Some(reason) => tracing::error!(reason, "attachment rescan did not finish; start it again"),
        }
    }

    async fn pass(&self, ports: &Ports) -> Result<(), String> {
        let (mut after, mut outcome, mut unreadable, mut in_a_row) = (None, Ok(()), 0_u64, 0);
        loop {
            let page = ports.attachments.list(after, PAGE).await.map_err(|error| error.to_string())?;
            let Some(last) = page.last() else { return outcome };
            after = Some(*last);
            for id in page {
                match ports.attachments.open(id).await {
                    Ok(attachment) => {
                        in_a_row = 0;
                        self.scan_one(ports, attachment).await?;
                    }
                    // Such an attachment is not served, and may have been deleted after it was listed.
                    Err(AttachmentError::Unknown | AttachmentError::Damaged) if is_unused(ports, id) => {}
                    Err(error) if in_a_row + 1 == UNREADABLE_IN_A_ROW_MAX => return Err(error.to_string()),
                    Err(error) => {
                        (unreadable, in_a_row) = (unreadable + 1, in_a_row + 1);
                        let last = hex(&id.0);
                        outcome = Err(format!(
                            "scanned all but {unreadable}; the last unreadable one is {last}: {error}"
                        ));
                    }
                }
            }
        }
    }

    async fn scan_one(&self, ports: &Ports, attachment: OpenAttachment) -> Result<(), String> {
        let OpenAttachment { info, content } = attachment;
        let finding = ports.scanner.scan(content.as_ref()).await.map_err(|error| error.to_string())?;
        if let Some(found) = &finding.found {
            let attachment = hex(&info.id.0);
            tracing::warn!(attachment, found, "a stored attachment is infected and will not be served");
        }
        self.note(&info, &finding);
        let scan = Some(scan_of(finding, ports.queries.now()));
        let noted = ports.attachments.rescanned(AttachmentInfo { scan, ..info }).await;
        noted.map_err(|error| error.to_string())
    }

    fn note(&self, info: &AttachmentInfo, finding: &Finding) {
        let mut status = self.status.lock();
        status.scanned += 1;
        status.bytes = status.bytes.saturating_add(info.size);
        status.engine = Some(finding.engine.clone());
        if finding.found.is_some() {
            status.infected += 1;
            if status.found.len() < FOUND_MAX {
                status.found.push(hex(&info.id.0));
            }
        }
    }
}

/// Whether this node knows that no form references the attachment.
fn is_unused(ports: &Ports, id: AttachmentId) -> bool {
    matches!(ports.queries.local().and_then(|view| view.attachment(id)), Ok(None))
}

/// A guard that records the outcome of a rescan when it is dropped.
struct PassGuard<'a> {
    rescan: &'a Rescan,
    ports: &'a Ports,
    failure: Option<String>,
}

impl Drop for PassGuard<'_> {
    fn drop(&mut self) {
        let mut status = self.rescan.status.lock();
        let state = if self.failure.is_some() { "failed" } else { "done" };
        state.clone_into(&mut status.state);
        status.failure = self.failure.take();
        status.ended_at = Some(time(self.ports.queries.now()));
    }
}
