//! The checkers: each module checks one promise of `docs/start/promises.md` or one feature. A checker takes
//! observations and returns a violation or nothing.
//!
//! Invariant: a checker has no access to nodes or clocks, so simulated and live runs share the same rules. If a checker
//! cannot decide whether a promise was kept, the result is reported as open, never as kept.
//!
//! Three modules are not checkers: [`count_history`] recomputes the totals that checkers compare with, and [`rng`] and
//! [`steps`] choose what the clients of simulated and live runs do.
//!
//! # Why features have checkers
//!
//! Ten checkers check features rather than replication: `audit`, `codes`, `events`, `files`, `photos`, `readings`,
//! `revocation`, `search`, `sirekap` and `walks`. They take about 2,000 lines with their tests, and their clients take
//! about 3,400 more: nearly a quarter of `chaos/`. The other checkers cannot replace them. Equal state hashes and a
//! linearizable history do not reveal a damaged photo, a truncated export, an event stream that goes backwards after a
//! reconnect, or a signed-out token that one node still accepts. Of the 20 bugs that `make chaos` injects into `live`
//! runs, 16 are caught by one of these ten and by no other checker. Most of the injected bugs alter what a client sees.
//! They show that a checker can detect such a violation, not how often the product commits one.

pub mod acknowledged;
pub mod age;
pub mod agreement;
pub mod audit;
pub mod codes;
pub mod count_history;
pub mod equality;
pub mod events;
pub mod exactly_once;
pub mod feed;
pub mod files;
pub mod level;
pub mod linearizability;
pub mod liveness;
pub mod log;
pub mod maintenance;
pub mod memory;
pub mod node_logs;
pub mod pages;
pub mod photos;
pub mod readings;
pub mod revocation;
pub mod rng;
pub mod rounds;
pub mod search;
pub mod session;
pub mod sirekap;
pub mod sms;
pub mod steps;
pub mod sums;
pub mod survivor;
pub mod walks;

/// A violation found by a checker, in one line.
pub type Violation = String;

/// Adds up counts that a node reported. It saturates, so that an absurd count causes a violation, not an overflow.
pub fn sum_reported(numbers: impl IntoIterator<Item = u64>) -> u64 {
    numbers.into_iter().fold(0, u64::saturating_add)
}

/// Each checker's name and the property it checks. A checker is named after its module, except that the checker in
/// [`node_logs`] is named `words`.
pub const ALL: [(&str, &str); 29] = [
    ("linearizability", "P3: writes and linearizable reads of a station are linearizable"),
    ("acknowledged", "P1: every node has every acknowledged write"),
    ("exactly_once", "P2: a request has one effect, however often it is retried"),
    ("session", "P4: with `min_index`, reads are monotonic and clients see their own writes"),
    ("age", "P4: an answer is never older than it says"),
    ("sums", "P5: a region is the sum of its children, down to the stations"),
    ("equality", "P6: one index, one state"),
    ("agreement", "one leader per term, matching logs, no committed entry changed or lost"),
    ("level", "the level and log time never go back"),
    ("feed", "the change feed delivers every change once, in log order"),
    ("log", "signed checkpoints form one history, with every acknowledged revision and the published sums"),
    ("pages", "one version of a region has one set of numbers, on pages and in data"),
    ("events", "events never go back on any node, and each has the numbers of its index"),
    ("search", "a search by name, code or station number returns the match first"),
    ("files", "an export file is complete and comes from one log index"),
    ("walks", "pagination returns every form that exists throughout, and none twice"),
    ("sirekap", "Sirekap-compatible files add up and match the count at some index"),
    ("survivor", "the last surviving node answers readers and reports the age of its data"),
    ("photos", "every node serves the photos that forms name, and none a refused file"),
    ("revocation", "a token works on every node until its session ends, and cannot write afterwards"),
    ("codes", "a one-time code opens sessions for only one attempt, which may retry"),
    ("readings", "second readings and certifications are permitted, are kept, and lead to the right state"),
    ("audit", "the audit log has each action on accounts and sessions, once and in order"),
    ("sms", "P12: a form by SMS counts once, with its own numbers and a true receipt"),
    ("memory", "a node's memory is bounded"),
    ("words", "nothing panics, and no error is logged without a cause"),
    ("maintenance", "P9: no request is rejected during a planned rolling restart"),
    ("rounds", "P9: an interrupted rollout resumes where it stopped, or rolls back"),
    ("liveness", "P10: after all faults end, there is a leader and all nodes catch up"),
];

#[cfg(test)]
mod tests {
    use super::ALL;

    #[test]
    fn every_checker_module_is_listed() {
        const NOT_CHECKERS: [&str; 4] = ["count_history.rs", "lib.rs", "rng.rs", "steps.rs"];
        // Read this variable at run time, not at build time, because several checkouts may share one target directory.
        let package = std::env::var("CARGO_MANIFEST_DIR").unwrap();
        let files = std::fs::read_dir(format!("{package}/src")).unwrap();
        let names = files.map(|file| file.unwrap().file_name().into_string().unwrap());
        let mut names: Vec<String> = names
            .filter(|name| !NOT_CHECKERS.contains(&name.as_str()))
            .map(|name| name.replace(".rs", "").replace("node_logs", "words"))
            .collect();
        names.sort_unstable();
        let mut listed: Vec<&str> = ALL.iter().map(|(name, _)| *name).collect();
        listed.sort_unstable();
        assert_eq!(names, listed);
    }
}
