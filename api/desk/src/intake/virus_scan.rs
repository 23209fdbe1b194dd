//! Runs the virus scanner on an upload, and builds the stored record of a scan.

use api_contract::error::{Code, Problem};
use api_reads::ports::{AttachmentScan, Content, Finding, Scanner};
use tally::ids::LogTime;

/// Maximum stored length of the scanner's name and signature version, in bytes.
const ENGINE_BYTES_MAX: usize = 100;

/// Runs the virus scanner. If it gives no result, the upload is refused.
pub(super) async fn scan(scanner: &dyn Scanner, content: &dyn Content) -> Result<Finding, Problem> {
    scanner.scan(content).await.map_err(|error| {
        tracing::error!(%error, "virus scan failed; uploads are refused until the scanner works");
        Problem::new(Code::ScannerUnavailable)
    })
}

pub(super) fn clean_scan(finding: Finding, at: LogTime) -> Result<AttachmentScan, Problem> {
    if let Some(found) = &finding.found {
        tracing::warn!(found, engine = finding.engine, "upload refused: the virus scanner found malware");
        return Err(Problem::new(Code::Infected));
    }
    Ok(scan_of(finding, at))
}

/// The stored record of a virus scan.
pub(super) fn scan_of(finding: Finding, at: LogTime) -> AttachmentScan {
    let mut engine = finding.engine;
    while engine.len() > ENGINE_BYTES_MAX {
        engine.pop();
    }
    AttachmentScan { at, engine, clean: finding.found.is_none() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_engine_name_is_truncated_at_a_char_boundary() {
        let finding = Finding { engine: "\u{e9}".repeat(80), found: None };
        let scan = scan_of(finding, LogTime(1));
        assert!(scan.clean && scan.engine.len() <= ENGINE_BYTES_MAX, "{}", scan.engine.len());
    }
}
