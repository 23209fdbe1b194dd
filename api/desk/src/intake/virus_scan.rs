//! Runs the virus scanner on an upload, and converts the result to the record that is stored.

use api_contract::error::{Code, Problem};
use api_reads::ports::{Content, Finding, Ports};
use tally::attachment::{ENGINE_BYTES_MAX, Scan, ScanResult};
use tally::ids::LogTime;

/// Scans an upload. It is refused if it is infected, or if the scanner gives no result.
pub(super) async fn scan(ports: &Ports, content: &dyn Content) -> Result<Scan, Problem> {
    let finding = ports.scanner.scan(content).await.map_err(|error| {
        tracing::error!(%error, "virus scan failed; uploads are refused until the scanner works");
        Problem::new(Code::ScannerUnavailable)
    })?;
    if let Some(found) = &finding.found {
        tracing::warn!(found, engine = finding.engine, "upload refused: the virus scanner found malware");
        return Err(Problem::new(Code::Infected));
    }
    Ok(scan_of(finding, ports.queries.now()))
}

pub(super) fn scan_of(finding: Finding, at: LogTime) -> Scan {
    let mut engine = finding.engine;
    engine.truncate(engine.floor_char_boundary(ENGINE_BYTES_MAX));
    let verdict = if finding.found.is_none() { ScanResult::Clean } else { ScanResult::Infected };
    Scan { at, engine, verdict }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_engine_name_is_truncated_at_a_char_boundary() {
        let finding = Finding { engine: "\u{e9}".repeat(80), found: None };
        let scan = scan_of(finding, LogTime(1));
        assert!(scan.is_clean() && scan.engine.len() <= ENGINE_BYTES_MAX, "{}", scan.engine.len());
    }
}
