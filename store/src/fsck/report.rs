//! The report of `fsck`.

/// Maximum number of findings listed per check. The rest are only counted.
pub const FINDINGS_MAX: usize = 20;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Check {
    pub name: &'static str,
    /// Number of rows, entries or files checked.
    pub count: u64,
    pub wrong: u64,
    /// The first faults, one line each. At most [`FINDINGS_MAX`].
    pub findings: Vec<String>,
}

/// The results of all checks, in the order in which they ran.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Report {
    pub node: Option<u64>,
    /// The cluster id, hexadecimal.
    pub cluster: Option<String>,
    /// Index of the last entry in the state.
    pub applied: Option<u64>,
    /// Index of the last entry in the log.
    pub last: Option<u64>,
    /// State hash recomputed from the rows.
    pub hash: Option<u128>,
    pub checks: Vec<Check>,
}

impl Report {
    pub fn sound(&self) -> bool {
        self.checks.iter().all(|check| check.wrong == 0)
    }

    pub(super) fn add(&mut self, name: &'static str, findings: Findings) {
        let Findings { count, wrong, named } = findings;
        self.checks.push(Check { name, count, wrong, findings: named });
    }

    /// Records that a check could not run because of another fault.
    pub(super) fn failed(&mut self, name: &'static str, why: &str) {
        let mut findings = Findings::default();
        findings.wrong(why.to_owned());
        self.add(name, findings);
    }
}

#[derive(Default)]
pub(super) struct Findings {
    count: u64,
    wrong: u64,
    named: Vec<String>,
}

impl Findings {
    pub(super) fn count(&mut self) {
        self.count += 1;
    }

    pub(super) fn wrong(&mut self, what: String) {
        self.wrong += 1;
        if self.named.len() < FINDINGS_MAX {
            self.named.push(what);
        }
    }
}
