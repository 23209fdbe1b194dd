//! Tests of pages that fail with an error or a panic.

use api_reads::fixture::RowFault;
use tally::row::RowKey;

use super::super::failures::RETRY_ROUNDS;
use super::*;

const BROKEN: &str = "/api/v1/results/ppwp/11";
const INTACT: &str = "/api/v1/results/ppwp/12";

fn is_broken(key: &RowKey) -> bool {
    matches!(key, RowKey::Aggregate(_, region) if region.to_string() == "11")
}

const FAULTS: [RowFault; 2] = [
    |key| if is_broken(key) { Err(ReadError::Store("damaged".to_owned())) } else { Ok(()) },
    |key| {
        assert!(!is_broken(key));
        Ok(())
    },
];

#[tokio::test]
async fn failing_top_page_blocks_neither_readiness_nor_other_pages() {
    for fault in FAULTS {
        let fixture = fixture();
        *fixture.country.fault.lock() = Some(fault);
        fixture.publisher.round().unwrap();
        assert!(fixture.publisher.ready() && fixture.fast_head(INTACT).is_some());
        let failures = fixture.publisher.page_failures();
        assert!(failures > 0 && fixture.publisher.failing_pages() > 0);
        fixture.publisher.round().unwrap();
        assert_eq!(fixture.publisher.page_failures(), failures, "the next attempt waits");
        assert!(fixture.get(BROKEN).await.status.is_server_error());
        assert_eq!(fixture.publisher.page_failures(), failures + 1);

        *fixture.country.fault.lock() = None;
        for _ in 0..2 * RETRY_ROUNDS {
            fixture.publisher.round().unwrap();
        }
        assert!(fixture.fast_head(BROKEN).is_some());
        assert_eq!(fixture.publisher.failing_pages(), 0);
    }
}

#[tokio::test]
async fn page_or_stream_that_starts_to_fail_is_dropped_while_others_follow_changes() {
    for fault in FAULTS {
        let fixture = rendered();
        let follow = async |code| {
            fixture.publisher.follow(ppwp(), RegionCode::parse(code).unwrap()).await.unwrap().unwrap().2
        };
        let (broken, mut intact) = (follow("11").await, follow("12").await);
        intact.mark_unchanged();
        let before = fixture.get(INTACT).await.body;
        for code in ["1101011001002", "1201011001002"] {
            fixture.country.report(station(code), form([10, 20, 30]));
        }
        *fixture.country.fault.lock() = Some(fault);
        fixture.get(BROKEN).await;
        fixture.publisher.round().unwrap();
        assert!(fixture.fast_head(INTACT).is_some() && fixture.get(INTACT).await.body != before);
        assert_eq!(fixture.fast_head(BROKEN), None, "outdated results are not served");
        assert!(intact.has_changed().unwrap() && broken.has_changed().is_err());
    }
}

#[test]
fn node_on_which_every_page_fails_is_not_ready() {
    let fixture = fixture();
    *fixture.country.fault.lock() = Some(|_| Err(ReadError::Store("damaged".to_owned())));
    fixture.publisher.round().unwrap();
    assert!(!fixture.publisher.ready());
}

#[test]
fn ready_node_is_not_ready_while_every_page_fails() {
    let fixture = rendered();
    fixture.country.report(station("1101011001002"), form([10, 20, 30]));
    api_reads::ports::Queries::mark_dirty(&*fixture.country);
    *fixture.country.fault.lock() = Some(|_| Err(ReadError::Store("damaged".to_owned())));
    fixture.publisher.round().unwrap();
    assert!(!fixture.publisher.ready());
    *fixture.country.fault.lock() = None;
    for _ in 0..2 * RETRY_ROUNDS {
        fixture.publisher.round().unwrap();
    }
    assert!(fixture.publisher.ready());
}

#[test]
fn round_without_time_renders_until_one_page_is_cached() {
    let fixture = fixture();
    // The national pages are rendered first.
    *fixture.country.fault.lock() = Some(|key| {
        let is_national = matches!(key, RowKey::Aggregate(_, region) if region.to_string() == "0");
        if is_national { Err(ReadError::Store("damaged".to_owned())) } else { Ok(()) }
    });
    fixture.publisher.round_while(&mut || false).unwrap();
    assert!(fixture.publisher.ready() && fixture.publisher.failing_pages() > 0);
    assert_eq!(fixture.publisher.kept().0, 1);
}
