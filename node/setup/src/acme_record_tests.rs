//! The schedule of orders, played in virtual time.

use super::*;

const AUTHORITY: &str = "https://acme.example/directory";

fn certificate(from_s: i64) -> Certificate {
    let validity = Validity { from_s, until_s: from_s + 90 * DAY_S };
    Certificate::new(AUTHORITY, "chain".to_owned(), "key".to_owned(), validity, from_s)
}

fn issued() -> Record {
    let mut record = Record { name: "hasil.example".to_owned(), ..Record::default() };
    record.order_succeeded(certificate(0), 0);
    record
}

/// Plays the leader against an authority that fails during `outage`. Returns the times of the orders.
fn orders(record: &mut Record, days: i64, outage: std::ops::Range<i64>, retry_after_s: i64) -> Vec<i64> {
    let mut times = Vec::new();
    for now_s in (0..days * DAY_S).step_by(60) {
        if record.due(AUTHORITY, now_s) != Some(Step::Order) {
            continue;
        }
        times.push(now_s);
        record.begin_order(AUTHORITY, now_s);
        if outage.contains(&now_s) {
            record.order_failed("503".to_owned(), now_s, retry_after_s);
        } else {
            record.order_succeeded(certificate(now_s), now_s);
        }
        assert_eq!(record.failure(now_s).is_some(), outage.contains(&now_s));
    }
    times
}

#[test]
fn certificate_is_renewed_with_a_third_of_its_life_left() {
    assert_eq!(orders(&mut Record::default(), 130, 0..0, 0), [0, 60 * DAY_S, 120 * DAY_S]);
}

#[test]
fn authority_that_fails_for_a_day_gets_five_orders_an_hour_and_delays_the_renewal_by_at_most_one_more() {
    let times = orders(&mut issued(), 90, 60 * DAY_S..61 * DAY_S, 0);
    assert!(times.windows(6).all(|six| six[5] - six[0] > HOUR_S), "{times:?}");
    assert!((61 * DAY_S..=61 * DAY_S + HOUR_S).contains(times.last().unwrap()), "{times:?}");
}

#[test]
fn name_that_never_validates_gets_four_orders_a_day() {
    let times = orders(&mut Record::default(), 10, 0..10 * DAY_S, 0);
    assert_eq!(times.iter().filter(|at_s| **at_s >= 9 * DAY_S).count(), 4);
}

#[test]
fn retry_after_is_obeyed_for_up_to_a_week() {
    assert_eq!(orders(&mut Record::default(), 10, 0..1, 2 * DAY_S), [0, 2 * DAY_S]);
    assert_eq!(orders(&mut Record::default(), 10, 0..1, 999 * DAY_S), [0, 7 * DAY_S]);
}

#[test]
fn unfinished_order_delays_the_next_one() {
    let mut record = Record::default();
    record.begin_order(AUTHORITY, 0);
    assert_eq!([59, 60].map(|now_s| record.due(AUTHORITY, now_s)), [None, Some(Step::Order)]);
}

#[test]
fn clock_that_was_a_year_ahead_neither_floods_the_authority_nor_stops_the_renewal() {
    let (mut record, wrong_s) = (issued(), 365 * DAY_S);
    record.begin_order(AUTHORITY, wrong_s);
    assert_eq!(record.due(AUTHORITY, 60 * DAY_S), Some(Step::Order));
    record.order_succeeded(certificate(DAY_S), wrong_s);
    assert_eq!(record.due(AUTHORITY, wrong_s + HOUR_S), None);
    assert_eq!(record.due(AUTHORITY, 61 * DAY_S), Some(Step::Order));
}

#[test]
fn certificate_after_a_deletion_outranks_the_copy_of_a_node_that_was_down() {
    let (mut old, mut new) = (issued(), Record::default());
    old.order_succeeded(certificate(60 * DAY_S), 60 * DAY_S);
    old.revision = 500;
    new.order_succeeded(certificate(61 * DAY_S), 61 * DAY_S);
    assert!(new.rank() > old.rank());
}

#[test]
fn another_authority_gets_an_order_at_once() {
    let mut record = issued();
    record.begin_order(AUTHORITY, 0);
    record.order_failed("429".to_owned(), 0, DAY_S);
    assert_eq!(record.due("https://other.example/directory", 1), Some(Step::Order));
}

#[test]
fn renewal_follows_the_window_of_the_authority() {
    let renew_at_s = |windows: &[(i64, i64)]| {
        let mut certificate = certificate(0);
        for (random, (start, end)) in (7..).zip(windows) {
            certificate.follow_window((start * DAY_S, end * DAY_S), 10 * DAY_S, random);
        }
        certificate.renew_at_s
    };
    assert_eq!(renew_at_s(&[(70, 72), (70, 72)]), 70 * DAY_S + 7, "the same window keeps its time");
    assert_eq!(renew_at_s(&[(70, 72), (1, 2)]), 10 * DAY_S, "a past window means now");
    assert_eq!(renew_at_s(&[(95, 96)]), 81 * DAY_S);
    assert_eq!(renew_at_s(&[(5, 5)]), 60 * DAY_S);
}

#[test]
fn only_the_first_order_after_a_window_names_the_replaced_certificate() {
    let mut record = issued();
    assert_eq!(record.replaced(AUTHORITY), None);
    record.certificate.as_mut().unwrap().follow_window((1, 2), 0, 0);
    assert!(record.replaced(AUTHORITY).is_some());
    record.begin_order(AUTHORITY, 2);
    assert_eq!(record.replaced(AUTHORITY), None);
}

#[test]
fn renewal_that_no_leader_attempts_is_a_failure() {
    assert_eq!(issued().failure(60 * DAY_S), None);
    assert!(issued().failure(60 * DAY_S + 2 * HOUR_S).unwrap().contains("every voter"));
}

#[test]
fn record_matches_golden_json() {
    let golden = concat!(
        r#"{"name":"hasil.example","issued_at_s":1,"revision":0,"account_key":"","key_authorization":"","certificate":{"#,
        r#""directory":"https://acme.example/directory","chain":"chain","key":"key","from_s":0,"until_s":7776000,"#,
        r#""renew_at_s":5184000,"window_s":null,"ask_window_at_s":21600},"attempts":{"#,
        r#""directory":"https://acme.example/directory","count":1,"next_at_s":65,"failure":null}}"#,
    );
    let mut record = issued();
    record.begin_order(AUTHORITY, 5);
    assert_eq!(serde_json::to_string(&record).unwrap(), golden);
    assert_eq!(serde_json::from_str::<Record>(golden).unwrap(), record);
}
