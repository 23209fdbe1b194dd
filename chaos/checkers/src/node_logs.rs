//! Checks the nodes' logs: nothing panics, and every `ERROR` line has a known cause.
//!
//! Invariant: an error line is a violation unless `CAUSES` links it to a fault that the run injected.

use super::Violation;

/// An error line that a fault explains.
struct Cause {
    /// Text that the error line must contain.
    text: &'static str,
    /// Substring of the fault's name.
    fault: &'static str,
}

/// All allowed errors. Kills, pauses, leadership transfers and network faults are routine and must not log errors.
const CAUSES: &[Cause] = &[
    // If the disk fails before the process is killed, the node logs its first failed flush and exits.
    Cause { text: "the disk failed; this process ends now", fault: "power loss" },
    Cause { text: "the state could not be flushed", fault: "power loss" },
    // After a power loss, a read may fail before any flush does. The node then sends the client to another node.
    Cause { text: "the store could not be read", fault: "power loss" },
    // A node scans all its data after each start. A simulated power loss makes the disk fail, and this scan can hit the
    // failure before a flush does.
    Cause { text: "the data could not be read to its end", fault: "power loss" },
    // Components not listed above can also hit the failed disk, and then log the I/O error.
    Cause { text: "Input/output error", fault: "power loss" },
    // A full disk causes the same errors as a power loss.
    Cause { text: "the disk failed; this process ends now", fault: "full disk" },
    Cause { text: "the state could not be flushed", fault: "full disk" },
    // Operations in progress also report the full disk. Both the failed write (before the flush) and the Raft call that
    // issued the write log this error.
    Cause { text: "No space left on device", fault: "full disk" },
    // Photos are stored on the disk that failed, so uploads fail too. The client is sent to another node.
    Cause { text: "the attachment store failed", fault: "power loss" },
    Cause { text: "the attachment store failed", fault: "full disk" },
    Cause { text: "an attachment could not be read to its end", fault: "power loss" },
    // The `hangs` fault makes the disk block writes without returning an error.
    Cause { text: "the disk failed; this process ends now", fault: "hangs" },
    Cause { text: "a log write timed out", fault: "hangs" },
    // The node may read its certificate files while they are being replaced, and find that they do not match. The
    // replacement is complete by the node's next poll.
    Cause { text: "new certificates are not used", fault: "new authority" },
    Cause { text: "the bucket fails", fault: "store" },
    // A node with a skewed clock must warn the operator.
    Cause { text: "this node's clock is wrong", fault: "clock" },
];

/// Reports a node's log lines that no fault of the run explains.
pub fn check(node: u64, lines: &str, faults: &[&str]) -> Option<Violation> {
    let mut wrong = lines.lines().filter(|line| is_wrong(line, faults));
    let first = wrong.next()?;
    let more = wrong.count();
    Some(format!("node {node} wrote: {first} (and {more} more such lines)"))
}

fn is_wrong(line: &str, faults: &[&str]) -> bool {
    if line.contains("panicked") {
        return true;
    }
    // A line begins with its time and its level.
    let is_error = line.split_whitespace().nth(1) == Some("ERROR");
    let happened = |fault: &str| faults.iter().any(|name| name.contains(fault));
    is_error && !CAUSES.iter().any(|cause| line.contains(cause.text) && happened(cause.fault))
}

#[cfg(test)]
mod tests {
    use super::*;

    const CALM: &str = "2026-01-01T00:00:00.000000Z  INFO node: ready
2026-01-01T00:00:01.000000Z  WARN cluster::rpc: an ERROR of the peer
Error: not one of ours
";

    #[test]
    fn log_without_errors_passes() {
        assert_eq!(check(1, CALM, &[]), None);
    }

    #[test]
    fn panic_is_violation_under_any_fault() {
        let panic = "thread 'tokio-runtime-worker' panicked at store/src/log/mod.rs:10:5:";
        assert!(check(1, &format!("{CALM}{panic}"), &["power loss of one"]).is_some());
        let caught = "2026-01-01T00:00:02.000000Z ERROR api::routes::envelope: a handler panicked request=7";
        assert!(check(1, caught, &["power loss of one"]).is_some());
    }

    #[test]
    fn error_line_is_violation_unless_an_injected_fault_explains_it() {
        let error = "2026-01-01T00:00:02.000000Z ERROR cluster::equality: the state of a node differs\n";
        let violation = check(2, &format!("{error}{CALM}{error}"), &["disk of the leader hangs"]).unwrap();
        assert!(violation.contains("node 2") && violation.contains("1 more"), "{violation}");
        let error =
            "2026-01-01T00:00:02.000000Z ERROR cluster::watchdog: a log write timed out; this node exits\n";
        assert!(check(2, error, &["kill of one", "power loss of all"]).is_some());
        assert_eq!(check(2, error, &["kill of one", "disk of the leader hangs"]), None);
        let error = "2026-01-01T00:00:02.000000Z ERROR store::machine::verify: the data could not be read to its end\n";
        assert!(check(2, error, &["disk of the leader hangs"]).is_some());
        assert_eq!(check(2, error, &["power loss of all"]), None);
        let damaged = |why: &str| {
            format!("2026-01-01T00:00:02.000000Z ERROR cluster::housekeeping: this node stops why={why}\n")
        };
        assert!(check(2, &damaged("Input/output error"), &["disk of the leader hangs"]).is_some());
        assert_eq!(check(2, &damaged("Input/output error"), &["power loss of all"]), None);
        assert!(check(2, &damaged("Corruption: block checksum mismatch"), &["power loss of all"]).is_some());
        let error = "2026-01-01T00:00:02.000000Z ERROR cluster::apply: this node stops error=No space left on device\n";
        assert!(check(2, error, &["power loss of all"]).is_some());
        assert_eq!(check(2, error, &["full disk of one"]), None);
    }
}
