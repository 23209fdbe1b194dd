//! Checks that the totals on a results page equal the sum of its rows, one for each child region or station.
//!
//! Invariant: the publisher recomputes each page's sums from its rows.

use api_contract::dto::results::{Progress, ResultChild, ResultsPage, Totals};

#[derive(Default)]
struct Sums {
    votes: Vec<u64>,
    others: [u64; 5],
    progress: [u64; 5],
}

fn add<'n>(sums: &mut [u64], more: impl IntoIterator<Item = &'n u64>) -> Option<()> {
    for (sum, more) in sums.iter_mut().zip(more) {
        *sum = sum.checked_add(*more)?;
    }
    Some(())
}

fn options(totals: &Totals) -> impl Iterator<Item = &String> {
    totals.votes.0.iter().map(|(option, _)| option)
}

const fn others(totals: &Totals) -> [u64; 5] {
    [totals.valid, totals.invalid, totals.total, totals.registered, totals.turnout]
}

const fn counts(progress: &Progress) -> [u64; 5] {
    [progress.reported, progress.held, progress.flagged, progress.partial, progress.certified]
}

impl Sums {
    /// Adds a row's `totals` to the running sums. The row must list the same ballot options as `own`, the totals of the
    /// whole page.
    fn add_totals(&mut self, totals: &Totals, own: &Totals) -> Result<(), &'static str> {
        if !options(totals).eq(options(own)) {
            return Err("votes");
        }
        add(&mut self.votes, totals.votes.0.iter().map(|(_, votes)| votes)).ok_or("votes")?;
        add(&mut self.others, &others(totals)).ok_or("totals")
    }
}

/// Checks a page's sums against its rows. The error names the mismatch.
pub(super) fn check(page: &ResultsPage) -> Result<(), &'static str> {
    let mut sums = Sums { votes: vec![0; page.totals.votes.0.len()], ..Sums::default() };
    let mut stations = false;
    for child in &page.children {
        match child {
            ResultChild::Region(line) => {
                sums.add_totals(&line.totals, &page.totals)?;
                add(&mut sums.progress, &counts(&line.progress)).ok_or("progress")?;
            }
            ResultChild::Station(line) => {
                stations = true;
                if let Some(totals) = &line.totals {
                    sums.add_totals(totals, &page.totals)?;
                }
                let reported = u64::from(line.revision > 0);
                let held = u64::from(line.state == "held");
                add(&mut sums.progress, &[reported, held]).ok_or("progress")?;
            }
        }
    }
    let own = counts(&page.progress);
    // For stations, compare only `reported` and `held`. A station's row has no other progress counters.
    let own_count = if stations { 2 } else { own.len() };
    let progress = sums.progress.iter().zip(&own).take(own_count).all(|(sum, own)| sum == own);
    let votes = page.totals.votes.0.iter().map(|(_, votes)| votes).eq(&sums.votes);
    match (votes, sums.others == others(&page.totals), progress) {
        (false, _, _) => Err("votes"),
        (true, false, _) => Err("totals"),
        (true, true, false) => Err("progress"),
        (true, true, true) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page() -> ResultsPage {
        let totals = |votes: u64| {
            let all = votes + 1;
            serde_json::json!({"votes": {"1": votes, "2": 1}, "valid": all, "invalid": 0, "total": all,
                "registered": 9, "turnout": all})
        };
        let sum = serde_json::json!({"votes": {"1": 12, "2": 2}, "valid": 14, "invalid": 0, "total": 14,
            "registered": 18, "turnout": 14});
        let progress = |reported: u64| {
            serde_json::json!({"stations": 3, "reported": reported, "held": 0, "flagged": 0, "partial": 0,
                "certified": 0, "registered": null, "updated_at": null})
        };
        let row = |code: &str, votes: u64| {
            serde_json::json!({"code": code, "name": code, "version": 1, "progress": progress(1),
                "totals": totals(votes)})
        };
        let page = serde_json::json!({"contest": "ppwp",
            "region": {"code": "0", "name": "I", "level": "nation", "path": []},
            "as_of": {"index": 5, "at": null, "version": 2}, "progress": progress(2), "totals": sum,
            "children": [row("31", 5), row("32", 7)], "next_poll_ms": 15000});
        serde_json::from_value(page).expect("a page")
    }

    #[test]
    fn page_sums_must_match_rows() {
        let mut page = page();
        assert_eq!(check(&page), Ok(()));
        page.totals.votes.0[0].1 += 1;
        assert_eq!(check(&page), Err("votes"));
        page.totals.votes.0[0].1 -= 1;
        page.totals.registered -= 1;
        assert_eq!(check(&page), Err("totals"));
        page.totals.registered += 1;
        page.progress.reported += 1;
        assert_eq!(check(&page), Err("progress"));
    }

    #[test]
    fn overflowing_sum_of_rows_is_refused() {
        let mut page = page();
        let ResultChild::Region(line) = &mut page.children[0] else { panic!("no region") };
        line.totals.votes.0[0].1 = u64::MAX;
        page.totals.votes.0[0].1 = u64::MAX;
        assert_eq!(check(&page), Err("votes"));
    }
}
