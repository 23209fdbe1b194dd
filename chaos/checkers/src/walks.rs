//! Pagination: a walk follows the cursors from the first page to the last, across any nodes. It must get every item
//! that exists during the whole walk, and no item twice.
//!
//! Invariant: items added or removed during a walk may or may not appear. Codes always ascend.

use std::collections::BTreeSet;

use super::Violation;

/// One pass through all pages.
#[derive(Clone, Debug, Default)]
pub struct Walk {
    cursor: String,
    met: BTreeSet<String>,
}

impl Walk {
    /// Number of forms that the walk has met.
    pub fn form_count(&self) -> usize {
        self.met.len()
    }

    /// Checks a page of at most `limit` codes and its `next` cursor.
    pub fn page(&mut self, limit: u64, codes: &[String], next: Option<&str>) -> Option<Violation> {
        let mut violation = None;
        let count = codes.len() as u64;
        if count > limit {
            violation = Some(format!("{limit} were asked for, {count} came"));
        }
        for code in codes {
            if *code <= self.cursor {
                let cursor = &self.cursor;
                violation.get_or_insert_with(|| format!("{code} comes where the walk is at {cursor}"));
            }
            self.met.insert(code.clone());
            self.cursor.clone_from(code);
        }
        let Some(next) = next else { return violation };
        if *next < *self.cursor {
            let cursor = &self.cursor;
            violation.get_or_insert_with(|| format!("the walk is at {cursor} and shall go on at {next}"));
        }
        next.clone_into(&mut self.cursor);
        violation
    }

    /// Call after the last page. Checks that the pages included every item in `throughout`. These are the items that
    /// existed from the first page to the last.
    pub fn end<'c>(&self, mut throughout: impl Iterator<Item = &'c String>) -> Option<Violation> {
        let lost = throughout.find(|code| !self.met.contains(*code))?;
        Some(format!("{lost} is there throughout and was not met, {} others were", self.met.len()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn codes(codes: &[&str]) -> Vec<String> {
        codes.iter().map(|code| (*code).to_owned()).collect()
    }

    #[test]
    fn pagination_must_return_every_item() {
        let mut walk = Walk::default();
        assert_eq!(walk.page(2, &codes(&["a", "c"]), Some("c")), None);
        assert_eq!(walk.page(2, &[], Some("d")), None, "a page may be empty and go on");
        assert_eq!(walk.page(2, &codes(&["e"]), None), None);
        assert_eq!(walk.end(codes(&["a", "e"]).iter()), None);
        assert_eq!(walk.form_count(), 3);
        assert!(walk.end(codes(&["a", "b"]).iter()).unwrap().contains("b is there"));
    }

    #[test]
    fn repeated_unordered_or_oversized_page_is_detected() {
        let begun = || {
            let mut walk = Walk::default();
            assert_eq!(walk.page(9, &codes(&["b", "c"]), Some("c")), None);
            walk
        };
        assert!(begun().page(9, &codes(&["c", "d"]), None).is_some());
        assert!(begun().page(9, &codes(&["a"]), None).is_some());
        assert!(begun().page(9, &codes(&["e", "d"]), None).is_some());
        assert!(begun().page(9, &codes(&["e"]), Some("d")).is_some());
        assert!(begun().page(1, &codes(&["d", "e"]), None).unwrap().contains("1 were asked for"));
    }
}
