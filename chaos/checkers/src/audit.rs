//! The audit log has exactly one line for each acknowledged action, in time order, and no other lines. After a client
//! has read a line, that line never changes on any node.
//!
//! Invariant: an unanswered action has one line or none, and a refused action has none. Failed sign-ins are the
//! exception: they are logged, and one line can stand for several failures.

use std::collections::BTreeMap;

use super::{Violation, sum_reported};

/// The content of an audit log line, without its index.
#[derive(Clone, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct LineContent {
    pub actor: String,
    pub event: String,
    /// The account acted on.
    pub subject: String,
    pub detail: String,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Line {
    pub index: u64,
    pub content: LineContent,
    /// If the line records failed sign-ins, the number of failures that it covers.
    pub count: u64,
}

/// An action that was requested and may have taken effect.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Act {
    /// The expected content of the action's line in the audit log.
    pub content: LineContent,
    pub called_us: u64,
    /// When it was acknowledged; `None` if the outcome is unknown.
    pub ended_us: Option<u64>,
}

/// Compares audit lines with the requested actions. For the same set of accounts, `acts` must hold every action and
/// `lines` every audit line.
pub fn check(acts: &[Act], lines: &[Line]) -> Option<Violation> {
    let mut by_content: BTreeMap<&LineContent, (Vec<&Act>, Vec<&Line>)> = BTreeMap::new();
    for act in acts {
        by_content.entry(&act.content).or_default().0.push(act);
    }
    for line in lines {
        by_content.entry(&line.content).or_default().1.push(line);
    }
    let mut placed: Vec<(u64, &Act)> = Vec::new();
    for (content, (mut acts, lines)) in by_content {
        let known = acts.iter().filter(|act| act.ended_us.is_some()).count();
        if lines.len() < known {
            return Some(format!("{content:?} was acknowledged {known} times and has {} lines", lines.len()));
        }
        if lines.len() > acts.len() {
            return Some(format!("{content:?} was done {} times and has {} lines", acts.len(), lines.len()));
        }
        if known == acts.len() {
            acts.sort_unstable_by_key(|act| act.ended_us);
            placed.extend(lines.iter().map(|line| line.index).zip(acts));
        }
    }
    out_of_order(placed)
}

/// An action that ended before another was requested must come first in the log.
fn out_of_order(mut placed: Vec<(u64, &Act)>) -> Option<Violation> {
    placed.sort_by_key(|(index, _)| *index);
    let mut latest: Option<(u64, &Act)> = None;
    for (index, act) in placed {
        let before = latest.filter(|(_, before)| act.ended_us.is_some_and(|ended| ended < before.called_us));
        if let Some((place, before)) = before {
            return Some(format!(
                "{before:?} at {place} precedes {act:?} at {index}, which had already ended"
            ));
        }
        if latest.is_none_or(|(_, before)| before.called_us < act.called_us) {
            latest = Some((index, act));
        }
    }
    None
}

/// Checks that the lines one reader received are in log order.
pub fn goes_back(lines: &[Line]) -> Option<Violation> {
    let (before, after) =
        lines.iter().zip(lines.iter().skip(1)).find(|(one, next)| next.index < one.index)?;
    Some(format!("after {before:?} comes {after:?}"))
}

/// Checks that the lines read earlier are a prefix of the whole log.
pub fn begins_with(whole: &[Line], read: &[Line]) -> Option<Violation> {
    if whole.len() < read.len() {
        return Some(format!("{} lines were read, {} are there", read.len(), whole.len()));
    }
    let (is, was) = whole.iter().zip(read).find(|(is, was)| is != was)?;
    Some(format!("{was:?} was read where {is:?} is"))
}

/// Checks that the number of failed sign-ins logged for `name` is between `least` and `most`. The two bounds are equal
/// if no node failed.
pub fn sightings(name: &str, (least, most): (u64, u64), lines: &[Line]) -> Option<Violation> {
    let about = lines.iter().filter(|line| line.content.subject == name);
    let counted = sum_reported(about.map(|line| line.count));
    (counted < least || counted > most)
        .then(|| format!("{name} was seen {least} to {most} times, but the audit log counts {counted}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content(event: &str, subject: &str) -> LineContent {
        let word = str::to_owned;
        LineContent {
            actor: word("admin"),
            event: word(event),
            subject: word(subject),
            detail: String::new(),
        }
    }

    /// An action that starts at `10 * number` microseconds and lasts 5 microseconds.
    fn act(number: u64, event: &str, subject: &str) -> Act {
        let called_us = number * 10;
        Act { content: content(event, subject), called_us, ended_us: Some(called_us + 5) }
    }

    fn line(index: u64, event: &str, subject: &str) -> Line {
        Line { index, content: content(event, subject), count: 0 }
    }

    fn acts() -> [Act; 3] {
        [act(1, "account_created", "a"), act(2, "signed_in", "a"), act(3, "signed_in", "a")]
    }

    #[test]
    fn audit_log_with_one_line_per_action_passes() {
        let lines = [line(4, "account_created", "a"), line(5, "signed_in", "a"), line(9, "signed_in", "a")];
        assert_eq!(check(&acts(), &lines), None);
        assert_eq!((goes_back(&lines), begins_with(&lines, &lines[..2])), (None, None));
    }

    #[test]
    fn missing_duplicate_or_unexpected_line_is_detected() {
        let [one, two, three] =
            [line(4, "account_created", "a"), line(5, "signed_in", "a"), line(9, "signed_in", "a")];
        assert!(check(&acts(), &[one.clone(), two.clone()]).unwrap().contains("acknowledged 2 times"));
        let twice = [one.clone(), one.clone(), two.clone(), three.clone()];
        assert!(check(&acts(), &twice).unwrap().contains("has 2 lines"));
        let strange = [one, two, three, line(10, "sessions_ended", "a")];
        assert!(check(&acts(), &strange).unwrap().contains("done 0 times"));
    }

    #[test]
    fn unanswered_action_has_at_most_one_line() {
        let mut acts = acts();
        acts[0].ended_us = None;
        let lines = [line(5, "signed_in", "a"), line(9, "signed_in", "a")];
        assert_eq!(check(&acts, &lines), None);
        let made = line(20, "account_created", "a");
        assert_eq!(check(&acts, &[&lines[..], std::slice::from_ref(&made)].concat()), None);
        assert!(check(&acts, &[&lines[..], &[made.clone(), made]].concat()).is_some());
    }

    #[test]
    fn reordered_lines_are_detected() {
        let lines = [line(4, "signed_in", "a"), line(5, "signed_in", "a"), line(9, "account_created", "a")];
        assert!(check(&acts(), &lines).unwrap().contains("had already ended"));
        // Concurrent actions may appear in any order.
        let mut together = acts();
        for act in &mut together {
            act.ended_us = Some(99);
        }
        assert_eq!(check(&together, &lines), None);
        assert!(goes_back(&[line(5, "signed_in", "a"), line(4, "signed_in", "a")]).is_some());
        assert!(begins_with(&lines[..1], &lines).is_some());
        assert!(begins_with(&lines, &lines[1..2]).is_some());
    }

    #[test]
    fn failed_sign_in_count_must_be_in_range() {
        let seen = |count| Line { count, ..line(4, "sign_in_failed", "x") };
        let lines = [seen(2), seen(1), Line { count: 7, ..line(4, "sign_in_failed", "y") }];
        assert_eq!(sightings("x", (3, 3), &lines), None);
        assert_eq!(sightings("x", (0, 4), &lines), None);
        assert!(sightings("x", (4, 4), &lines).is_some());
        assert!(sightings("x", (0, 2), &lines).is_some());
    }
}
