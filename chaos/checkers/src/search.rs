//! Search: a query by name, code or number returns the matching region or station first.
//!
//! Invariant: once a process has answered a search, it must never again report that its search index is not ready.

use std::collections::BTreeSet;

use super::Violation;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Answer {
    /// The codes of the matches, best match first.
    Found(Vec<String>),
    /// The node has not built its search index yet.
    NotYet,
    /// The node refused the search for any other reason. Holds the HTTP status.
    Refused(u16),
}

/// The state shared by all searches of a run.
#[derive(Clone, Debug, Default)]
pub struct Search {
    /// Node ID and PID of each process that has answered a search.
    answered: BTreeSet<(u64, u32)>,
}

impl Search {
    /// Checks a node's answer to a search whose expected result is known.
    pub fn saw(
        &mut self,
        node: u64,
        process: u32,
        asked: &str,
        meant: &str,
        answer: &Answer,
    ) -> Option<Violation> {
        match answer {
            Answer::Found(codes) => {
                self.answered.insert((node, process));
                let first = codes.first().map(String::as_str);
                (first != Some(meant)).then(|| {
                    let (count, first) = (codes.len(), first.unwrap_or("nothing"));
                    format!("node {node}: {asked:?} means {meant} and finds {first} first, of {count}")
                })
            }
            Answer::NotYet => self.answered.contains(&(node, process)).then(|| {
                format!("node {node} has searched before and says it cannot look for {asked:?} yet")
            }),
            // A failed disk may cause a 5xx. A 4xx for an existing region is always wrong.
            Answer::Refused(status) => (400..500)
                .contains(status)
                .then(|| format!("node {node}: the search for {asked:?} is refused with {status}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(codes: &[&str]) -> Answer {
        Answer::Found(codes.iter().map(|code| (*code).to_owned()).collect())
    }

    #[test]
    fn expected_search_result_must_come_first() {
        let mut search = Search::default();
        let mut saw = |answer: &Answer| search.saw(1, 70, "bogor", "3201", answer);
        assert_eq!(saw(&found(&["3201", "32"])), None);
        assert!(saw(&found(&["32", "3201"])).unwrap().contains("finds 32 first"));
        assert!(saw(&found(&[])).unwrap().contains("finds nothing first"));
        assert!(saw(&Answer::Refused(404)).is_some());
        assert_eq!(saw(&Answer::Refused(500)), None);
    }

    #[test]
    fn search_index_may_be_missing_only_in_a_new_process() {
        let mut search = Search::default();
        let mut saw = |process, answer: &Answer| search.saw(1, process, "bogor", "3201", answer);
        assert_eq!(saw(70, &Answer::NotYet), None);
        assert_eq!(saw(70, &found(&["3201"])), None);
        assert!(saw(70, &Answer::NotYet).unwrap().contains("has searched before"));
        assert_eq!(saw(71, &Answer::NotYet), None);
    }
}
