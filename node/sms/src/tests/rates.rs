//! Parsing of senders, and the order, rate limit and backoff of each sender's queue.

use super::OFFICER;
use crate::lanes::{Attempt, Lanes};
use crate::sender::Sender;

fn started(lanes: &mut Lanes, now: u64) -> Vec<u64> {
    std::iter::from_fn(|| lanes.start(now)).map(|(_, number)| number).collect()
}

/// Queues items 1 to 3 for the first sender, and item 4 for the second.
fn filled(rate: usize, in_flight_max: usize) -> (Lanes, Sender, Sender) {
    let (mut lanes, one, other) = (Lanes::new(rate, in_flight_max), Sender::parse("a"), Sender::parse("b"));
    for (number, sender) in (1..).zip([&one, &one, &one, &other]) {
        lanes.push(sender, number);
    }
    (lanes, one, other)
}

#[test]
fn phone_numbers_of_senders_are_normalised() {
    for text in [OFFICER, "081234567890", "6281234567890", "006281234567890", " 62 812-3456-7890"] {
        assert_eq!(Sender::parse(text).as_str(), OFFICER);
    }
    for (text, name) in [("+3636", "3636"), ("../a_b\n", "ab"), ("+62812345678x", "62812345678x"), ("", "")] {
        let sender = Sender::parse(text);
        assert_eq!((sender.as_str(), sender.is_phone()), (name, false));
    }
}

#[test]
fn queued_messages_respect_the_rate_limit_per_sender() {
    let (mut lanes, one, _) = filled(2, 8);
    assert_eq!(started(&mut lanes, 0), [1, 4]);
    lanes.finish(&one, &Attempt::Done(()), 0);
    assert_eq!(started(&mut lanes, 0), [2]);
    lanes.finish(&one, &Attempt::Done(()), 5);
    lanes.expire(599_999);
    assert!(started(&mut lanes, 599_999).is_empty());
    assert_eq!(started(&mut lanes, 600_000), [3]);
}

#[test]
fn throttled_sender_does_not_delay_others() {
    let (mut lanes, one, other) = filled(60, 1);
    assert_eq!(started(&mut lanes, 0), [1]);
    lanes.finish(&one, &Attempt::<()>::Throttled(9_000), 0);
    assert_eq!(started(&mut lanes, 0), [4]);
    lanes.finish(&other, &Attempt::Done(()), 0);
    assert!(started(&mut lanes, 8_999).is_empty());
    assert_eq!(started(&mut lanes, 9_000), [1]);
}

#[test]
fn retry_backoff_grows_exponentially_across_all_senders() {
    let (mut lanes, ..) = filled(60, 1);
    let (mut now, mut attempts) = (0, Vec::new());
    while attempts.len() < 8 {
        if let Some((sender, number)) = lanes.start(now) {
            lanes.finish(&sender, &Attempt::<()>::Failed(String::new()), now);
            attempts.push((now, number));
        }
        now += 50;
    }
    let expected =
        [0, 250, 750, 1_750, 3_750, 7_750, 12_750, 17_750].into_iter().zip([1, 4].into_iter().cycle());
    assert_eq!(attempts, expected.collect::<Vec<_>>());
}

#[tokio::test]
async fn panic_while_sending_is_a_failed_attempt() {
    let attempt = Attempt::<()>::run(async { panic!("test") }).await;
    assert!(matches!(attempt, Attempt::Failed(fault) if fault.contains("panicked")));
}
