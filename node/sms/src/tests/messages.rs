//! Tests of duplicate messages, multipart messages, and the rules for which messages get an answer.

use super::{NOW, OFFICER, PARTS, TYPED, message, result};
use crate::backlog::Backlog;
use crate::messages::{Message, Messages};
use crate::state::{HOUR_MS, Route, State};

const MINUTE_MS: u64 = 60_000;

fn empty() -> Messages {
    Messages::new(State::default(), 3, false)
}

/// Passes a new message to `messages`, and simulates that a node returns a result with this `cause`. Returns whether an
/// answer to the sender was queued.
fn is_answered(messages: &mut Messages, sender: &str, cause: &str, now: u64) -> bool {
    let (id, before) = (messages.state().totals.received.to_string(), messages.state().answers.len());
    let number = messages.receive(message(&id, sender, TYPED), 0, now).unwrap();
    messages.decide(number, Some(result(cause)), false, now);
    messages.state().answers.len() > before
}

fn answers(messages: &Messages) -> Vec<&str> {
    messages.state().answers.values().map(|answer| answer.text.as_str()).collect()
}

#[test]
fn duplicate_message_is_ignored_for_two_days() {
    let mut messages = empty();
    for (hours, is_new) in [(0, true), (0, false), (47, false), (48, true)] {
        messages.expire(NOW + hours * HOUR_MS);
        assert_eq!(messages.receive(message("a", OFFICER, TYPED), 0, NOW).is_some(), is_new, "{hours}");
    }
}

#[test]
fn late_duplicate_part_gets_no_answer_or_reminder() {
    let mut messages = empty();
    assert_eq!(messages.receive(message("a", OFFICER, PARTS[1]), 0, NOW), None);
    assert_eq!(messages.receive(message("b", OFFICER, PARTS[1]), 0, NOW), None);
    let number = messages.receive(message("c", "081234567890", PARTS[0]), 0, NOW).unwrap();
    assert_eq!(messages.state().submissions[&number].texts, PARTS);
    messages.decide(number, Some(result("")), false, NOW);
    assert_eq!(messages.receive(message("d", OFFICER, PARTS[0]), 0, NOW), None);
    messages.remind(NOW + HOUR_MS);
    let report = messages.state().report(Backlog::default(), Backlog::default(), NOW);
    assert_eq!((answers(&messages), report.incomplete, report.accepted), (vec!["answer "], 0, 2));
    assert!(messages.receive(message("e", OFFICER, PARTS[1]), 0, NOW).is_some(), "the form was sent again");
}

#[test]
fn rejected_form_can_be_resent_with_parts_two_days_apart() {
    let mut messages = empty();
    messages.receive(message("a", OFFICER, PARTS[0]), 0, NOW);
    let number = messages.receive(message("b", OFFICER, PARTS[1]), 0, NOW).unwrap();
    messages.decide(number, Some(result("exists")), false, NOW);
    messages.receive(message("c", OFFICER, PARTS[0]), 0, NOW);
    messages.expire(NOW + 47 * HOUR_MS);
    assert!(messages.receive(message("d", OFFICER, PARTS[1]), 0, NOW + 47 * HOUR_MS).is_some());
}

#[test]
fn incomplete_form_gets_one_reminder_then_expires() {
    let mut messages = empty();
    messages.receive(message("a", OFFICER, PARTS[0]), 0, NOW);
    for (minutes, count) in [(9, 0), (10, 1), (30, 1)] {
        messages.remind(NOW + minutes * MINUTE_MS);
        assert_eq!(answers(&messages), vec![sms::answer::parts_missing(&[2], 2); count]);
    }
    assert_eq!(messages.state().rejections[0].cause, "incomplete");
    assert_eq!(messages.receive(message("b", "+6289900000001", PARTS[1]), 0, NOW), None, "another sender");
    messages.expire(NOW + 47 * HOUR_MS);
    assert!(messages.receive(message("c", OFFICER, PARTS[1]), 0, NOW).is_some());
    messages.expire(NOW + 48 * HOUR_MS);
    let state = messages.state();
    assert_eq!((state.groups.len(), state.totals.rejected), (0, 1));
}

#[test]
fn answers_to_unauthenticated_senders_are_rate_limited() {
    let mut messages = empty();
    for (hours, expected) in [(0, true), (0, false), (23, false), (24, true)] {
        assert_eq!(is_answered(&mut messages, OFFICER, "unknown", NOW + hours * HOUR_MS), expected);
    }
    let mut count = |cause, now| (0..9).filter(|_| is_answered(&mut messages, OFFICER, cause, now)).count();
    assert_eq!([count("code", NOW), count("code", NOW + HOUR_MS)], [5, 5]);
    assert_eq!([count("sum", NOW), count("", NOW)], [9, 9]);
    for machine in ["TELKOMSEL", "3636", "+6299388"] {
        assert!(!is_answered(&mut messages, machine, "", NOW), "{machine}");
    }
    assert!(messages.state().rejections.iter().all(|rejection| !rejection.text.contains("2729")));
}

#[test]
fn flood_from_one_sender_is_recorded_as_one_rejection() {
    let mut messages = empty();
    for waiting in 0..10 {
        messages.receive(message(&waiting.to_string(), OFFICER, &"\u{e9}".repeat(900)), waiting, NOW);
    }
    let report = messages.state().report(Backlog::default(), Backlog::default(), NOW + MINUTE_MS);
    assert_eq!((report.received, report.dropped, report.waiting, report.waiting_s), (10, 7, 3, 60));
    assert_eq!(report.rejections.iter().map(|rejection| &rejection.cause).collect::<Vec<_>>(), ["rate"]);
    assert_eq!(messages.state().submissions[&1].texts[0].len(), sms::TEXT_BYTES_MAX + 2);
}

#[test]
fn answer_is_returned_in_the_http_response_when_possible() {
    for (has_send_url, is_awaited, in_response) in
        [(true, true, true), (true, false, false), (false, false, true)]
    {
        let mut messages = Messages::new(State::default(), 3, has_send_url);
        let posted = Message { route: Route::Http, ..message("a", OFFICER, TYPED) };
        messages.receive(posted.clone(), 0, NOW);
        messages.decide(1, Some(result("")), is_awaited, NOW);
        for _ in 0..2 {
            assert_eq!(messages.deliver(&posted.identity, NOW).is_some(), in_response);
        }
        assert_eq!(
            (answers(&messages).is_empty(), messages.state().totals.answered),
            (in_response, in_response.into())
        );
    }
}
