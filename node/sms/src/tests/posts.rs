//! Tests of the HTTP requests that SMS providers send. The fields come from each provider's documentation.

use http::request::Parts;
use http::{Request, StatusCode};
use serde_json::json;

use super::{NOW, OFFICER};
use crate::lanes::Attempt;
use crate::messages::Messages;
use crate::posts::{Format, PostError, parse, tokens};
use crate::send_url::SendOptions;
use crate::state::State;

fn head(query: &str, headers: &[(&str, &str)]) -> Parts {
    let request = Request::post(format!("/sms?{query}"));
    let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    request.body(()).unwrap().into_parts().0
}

#[test]
fn all_provider_formats_parse_to_the_same_message() {
    let own = json!({"id": "1", "from": OFFICER, "text": "1 & 2", "sent_at": "kemarin"}).to_string();
    let usual = json!({"Sender": 6_281_234_567_890_u64, "message": "1 & 2", "id": 7}).to_string();
    let payload = json!({"messageId": "m", "message": "1 & 2", "phoneNumber": OFFICER});
    let android = json!({"event": "sms:received", "id": "e", "payload": payload}).to_string();
    let twilio = "MessageSid=SM1&AccountSid=AC1&From=%2B6281234567890&To=%2B15550100&Body=1+%26+2&NumMedia=0";
    let vonage = "msisdn=6281234567890&to=1&messageId=0A&text=1+%26+2&message-timestamp=2024-02-14+08:30:00";
    let kannel = [("x-kannel-from", OFFICER), ("content-type", "text/plain")];
    for (head, body, format) in [
        (head("", &[]), own.as_str(), Format::Json),
        (head("", &[]), &usual, Format::Json),
        (head("reply=none", &[]), &usual, Format::Silent),
        (head("", &[]), &android, Format::Silent),
        (head("", &[]), twilio, Format::Twiml),
        (head(vonage, &[]), "", Format::Silent),
        (head("from=+6281234567890&text=1%20%26+2", &[]), "", Format::Plain),
        (head("", &kannel), "1 & 2", Format::Plain),
        (head("from=+6281234567890&text=%001%00+%00%26%00+%002", &[]), "", Format::Plain),
        (head("", &kannel), "\x001\0 \0&\0 \x002", Format::Plain),
    ] {
        let (message, found) = parse(&head, body.as_bytes(), NOW).unwrap();
        assert_eq!(
            (message.sender.as_str(), message.text.as_str(), found),
            (OFFICER, "1 & 2", format),
            "{body}"
        );
    }
}

#[test]
fn status_events_and_incomplete_requests_yield_no_message() {
    let error = |body: &[u8]| parse(&head("", &[]), body, NOW).unwrap_err();
    assert_eq!(error(br#"{"event": "sms:sent", "payload": {"phoneNumber": "1"}}"#), PostError::OtherEvent);
    for body in [&b""[..], b"[]", b"{\"from\": \"1\"", b"from=1", b"text=1&from=", b"\xff%=%f"] {
        assert_eq!(error(body), PostError::Incomplete);
    }
}

#[test]
fn message_identity_uses_provider_id_and_falls_back_to_time() {
    let message =
        |query: &str, now| parse(&head(&format!("{query}&from=1&text=a"), &[]), b"", now).unwrap().0;
    let is_same = |one, other, later| message(one, NOW).identity == message(other, NOW + later).identity;
    assert!(is_same("id=1&time=1", "id=1&time=2", 900_000) && is_same("time=1", "time=1", 900_000));
    assert!(
        !is_same("id=1", "id=2", 0) && !is_same("time=1", "time=2", 0) && !is_same("id=1", "id=1&text=b", 0)
    );
    assert!(is_same("", "", 1_000) && !is_same("", "", 60_000));
    assert_eq!(message("sent_at=2024-02-14T15:30:00%2B07:00", 0).sent_at, Some(NOW));
}

#[test]
fn token_is_read_from_authorization_header_or_query_string() {
    assert_eq!(tokens(&head("", &[("authorization", "bearer a+b")])), ["a+b"]);
    assert_eq!(tokens(&head("", &[("authorization", "Basic dTphK2I=")])), ["a+b"]);
    assert_eq!(tokens(&head("x=1&token=a+b", &[("authorization", "Basic !")])), ["a+b"]);
}

#[test]
fn answer_is_escaped_in_twiml_response() {
    assert!(
        Format::Twiml.body(Some("<a&")).1.ends_with("<Response><Message>&lt;a&amp;</Message></Response>")
    );
    assert!(Format::Twiml.body(None).1.ends_with("<Response></Response>"));
    assert_eq!(Format::Json.body(None).1, r#"{"answer":null}"#);
}

fn options(url: &str, body: Option<&str>) -> SendOptions {
    SendOptions { url: Some(url.to_owned()), body: body.map(str::to_owned), ..SendOptions::default() }
}

#[test]
fn answer_is_escaped_in_query_string_and_request_body() {
    let request =
        |url, body| options(url, body).parse().unwrap().unwrap().request("+62", "a&\"{to}").unwrap();
    let (places, escaped) = ("to={to}&text={text}", "to=%2B62&text=a%26%22%7Bto%7D");
    let get = request("http://127.0.0.1/?to={to}&text={text}", None);
    assert_eq!((get.method().as_str(), get.uri().query()), ("GET", Some(escaped)));
    let form = request("http://127.0.0.1/", Some(places));
    assert_eq!((form.method().as_str(), &**form.body()), ("POST", escaped.as_bytes()));
    let json = request("http://127.0.0.1/", Some(r#"{"to":["{to}"],"text":"{text}"}"#));
    assert_eq!(json.body(), r#"{"to":["+62"],"text":"a&\"{to}"}"#);
    assert_eq!(json.headers()["content-type"], "application/json");
}

#[test]
fn invalid_send_options_are_refused_without_leaking_secrets() {
    for options in [
        options("http://host/?to={to}", None),
        options("host/{to}{text}", None),
        options("http://user:secret@host/{to}{text}", None),
        options("http://host/", Some(r#"{"secret": {to}, "text": "{text}"}"#)),
        SendOptions { header: Some("secret".to_owned()), ..options("http://host/{to}{text}", None) },
    ] {
        assert!(options.parse().is_err_and(|failure| !failure.text.contains("secret")), "{options:?}");
    }
}

#[test]
fn provider_response_must_contain_expected_text() {
    let expect = Some(r#""status": "0""#.to_owned());
    let url =
        SendOptions { expect, ..options("http://127.0.0.1/{to}{text}", None) }.parse().unwrap().unwrap();
    assert!(matches!(url.classify(StatusCode::OK, br#"{"messages":[{"status":"0"}]}"#), Attempt::Done(())));
    assert!(matches!(url.classify(StatusCode::OK, br#"{"messages":[{"status":"9"}]}"#), Attempt::Invalid(_)));
    assert!(matches!(url.classify(StatusCode::BAD_GATEWAY, br#""status":"0""#), Attempt::Failed(_)));
}

#[test]
fn segments_of_one_message_are_joined_in_any_arrival_order() {
    let whole = |segments: &[(u32, &str, u64)]| {
        let mut messages = Messages::new(State::default(), 600, true);
        for (id, (number, text, later)) in segments.iter().enumerate() {
            let query =
                format!("id={id}&from=1&concat-ref=7&concat-total=3&concat-part={number}&text={text}");
            messages.receive(parse(&head(&query, &[]), b"", NOW).unwrap().0, 0, NOW + later);
        }
        messages.state().submissions.values().map(|submission| submission.texts.join("|")).collect::<Vec<_>>()
    };
    let (a, b, c) = ((1, "a", 0), (2, "b", 0), (3, "c", 0));
    for order in [[a, b, c], [a, c, b], [b, a, c], [b, c, a], [c, a, b], [c, b, a]] {
        assert_eq!(whole(&order), ["abc"]);
    }
    assert_eq!(whole(&[(1, "x", 0), (2, "y", 0), a, c, c, b]), ["abc"]);
    assert!(whole(&[a, b, (3, "c", 3_600_000)]).is_empty());
    for udh in ["%05%00%03%07%03%02", "%0A%01%02%00%00%08%04%00%07%03%02"] {
        let place =
            parse(&head(&format!("from=1&text=b&udh={udh}"), &[]), b"", NOW).unwrap().0.segment.unwrap();
        assert_eq!((place.group.as_str(), place.number, place.count), ("segments 7 3", 2, 3));
    }
    assert_eq!(whole(&[(4, "d", 0)]), ["d"], "an impossible place makes a plain message");
}
