//! Parses the requests of SMS providers, and formats the responses.
//!
//! Invariant: a request with a sender and a text is accepted even if its other fields are invalid. A refusal would
//! lose the message, because few providers retry a refused request.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use std::collections::BTreeMap;

use api_contract::dto::text::parse_time;
use base64::Engine as _;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::request::Parts;
use serde_json::{Value, json};

use super::messages::{Message, Place, SEGMENTS};
use super::sender::Sender;
use super::state::{Identity, Route};

/// The names that providers use for each field, in lower case. Earlier names in a list take precedence.
const SENDER_FIELDS: [&str; 4] = ["from", "sender", "msisdn", "phonenumber"];
const TEXT_FIELDS: [&str; 3] = ["text", "message", "body"];
const ID_FIELDS: [&str; 4] = ["messagesid", "messageid", "message_id", "id"];
const SENT_AT_FIELDS: [&str; 2] = ["sent_at", "receivedat"];
/// Time fields whose formats are not parsed. Their values are used only to distinguish messages.
const TIME_FIELDS: [&str; 3] = ["time", "timestamp", "message-timestamp"];
/// If a provider sends no id or time, duplicates are detected per time slot of this length: identical texts from one
/// sender in the same slot count as one message.
const REPEAT_PERIOD_MS: u64 = 60_000;
/// Maximum number of segments in one SMS message. Enough for the longest text that a node accepts, in UCS-2.
const SEGMENTS_MAX: usize = 32;

/// The format in which an HTTP response carries the answer to an SMS.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Format {
    /// `{"answer": ...}`.
    Json,
    /// The body is just the answer's text. Kannel expects this format.
    Plain,
    Twiml,
    /// The provider ignores the response's body.
    Silent,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum PostError {
    /// The request reports an event other than an incoming SMS, such as a delivery.
    OtherEvent,
    /// The request lacks the sender or the text.
    Incomplete,
}

#[derive(Default)]
struct Fields {
    /// Field values by lower-case name. If a name repeats, its first value is kept.
    texts: BTreeMap<String, String>,
    /// The user data header of the SMS, which is binary.
    udh: Vec<u8>,
}

impl Fields {
    fn add(&mut self, name: &str, value: String) {
        self.texts.entry(name.to_ascii_lowercase()).or_insert(value);
    }

    fn add_form(&mut self, form: &str) {
        for (name, value) in form.split('&').filter_map(|pair| pair.split_once('=')) {
            if name == "udh" {
                self.udh = unescape(value);
            }
            self.add(&text_of(&unescape(name)), text_of(&unescape(value)));
        }
    }

    fn add_object(&mut self, object: Option<&Value>) {
        for (name, value) in object.and_then(Value::as_object).into_iter().flatten() {
            if let Some(text) =
                value.as_str().map(str::to_owned).or_else(|| value.as_number().map(ToString::to_string))
            {
                self.add(name, text);
            }
        }
    }

    /// The value of the first field in `names` that is not empty.
    fn any(&self, names: &[&str]) -> Option<&str> {
        names
            .iter()
            .filter_map(|name| self.texts.get(*name))
            .map(String::as_str)
            .find(|value| !value.is_empty())
    }

    /// This segment's position in a concatenated SMS, read from Vonage's fields or from the user data header.
    fn segment(&self) -> Option<Place> {
        let field = |name: &str| self.any(&[name])?.parse::<u16>().ok();
        let named = || Some([field("concat-ref")?, field("concat-part")?, field("concat-total")?]);
        let [reference, number, count] = named().or_else(|| concatenation(&self.udh))?;
        let (group, number, count) = (format!("{SEGMENTS} {reference} {count}"), number.into(), count.into());
        (count <= SEGMENTS_MAX && (1..=count).contains(&number)).then_some(Place { group, number, count })
    }
}

/// Reads the reference number, segment number and segment count from a user data header (3GPP TS 23.040, 9.2.3.24.1 and
/// 9.2.3.24.8).
fn concatenation(udh: &[u8]) -> Option<[u16; 3]> {
    let mut elements = udh.get(1..)?;
    loop {
        match *elements {
            [0, 3, reference, count, number, ..] => return Some([reference, number, count].map(u16::from)),
            [8, 4, high, low, count, number, ..] => {
                return Some([u16::from_be_bytes([high, low]), number.into(), count.into()]);
            }
            [_, length, ref rest @ ..] => elements = rest.get(usize::from(length)..)?,
            _ => return None,
        }
    }
}

fn unescape(text: &str) -> Vec<u8> {
    percent_encoding::percent_decode_str(&text.replace('+', " ")).collect()
}

/// Decodes UTF-8 or UCS-2. Kannel forwards UCS-2 when its `mo-recode` option is off. The text counts as UCS-2 if any
/// byte pair is a zero followed by a non-zero byte.
fn text_of(bytes: &[u8]) -> String {
    if bytes.as_chunks().0.iter().any(|[high, low]| *high == 0 && *low != 0) {
        // A last odd byte is left out.
        encoding_rs::UTF_16BE
            .decode_without_bom_handling(bytes.as_chunks::<2>().0.as_flattened())
            .0
            .into_owned()
    } else {
        String::from_utf8_lossy(bytes).into_owned()
    }
}

fn header<'a>(head: &'a Parts, name: &str) -> Option<&'a str> {
    head.headers.get(name)?.to_str().ok()
}

/// Returns the tokens found in a request. A token can be a bearer token, the password of basic authentication, or the
/// query parameter `token`.
pub(super) fn tokens(head: &Parts) -> Vec<String> {
    let in_header = header(head, AUTHORIZATION.as_str()).and_then(|value| {
        let (scheme, credentials) = value.split_once(' ')?;
        if scheme.eq_ignore_ascii_case("basic") {
            let pair = base64::engine::general_purpose::STANDARD.decode(credentials.trim()).ok()?;
            return Some(String::from_utf8(pair).ok()?.split_once(':')?.1.to_owned());
        }
        scheme.eq_ignore_ascii_case("bearer").then(|| credentials.trim().to_owned())
    });
    let mut query = Fields::default();
    // A token has no spaces, so keep `+` literal instead of decoding it as a space.
    query.add_form(&head.uri.query().unwrap_or_default().replace('+', "%2B"));
    in_header.into_iter().chain(query.texts.remove("token")).collect()
}

/// Parses the fields of a request. Also returns a default response format, which depends on the type of the request
/// body.
fn fields(head: &Parts, body: &[u8]) -> (Fields, Format) {
    let (mut fields, text) = (Fields::default(), text_of(body));
    fields.add_form(head.uri.query().unwrap_or_default());
    let is_plain = header(head, CONTENT_TYPE.as_str()).is_some_and(|kind| kind.starts_with("text/plain"));
    let kannel_sender = header(head, "x-kannel-from");
    let object = serde_json::from_slice::<Value>(body).ok().filter(Value::is_object);
    if let Some(object) = object.filter(|_| kannel_sender.is_none()) {
        // The app "SMS Gateway for Android" nests the message under `payload`.
        fields.add_object(object.pointer("/payload/textMessage"));
        fields.add_object(object.get("payload"));
        fields.add_object(Some(&object));
        return (fields, Format::Json);
    }
    if is_plain || kannel_sender.is_some() {
        fields.add("from", kannel_sender.unwrap_or_default().to_owned());
        fields.add("time", header(head, "x-kannel-time").unwrap_or_default().to_owned());
        fields.add("text", text);
    } else {
        fields.add_form(&text);
    }
    (fields, Format::Plain)
}

pub(super) fn parse(head: &Parts, body: &[u8], now: u64) -> Result<(Message, Format), PostError> {
    let (fields, format) = fields(head, body);
    let has = |name: &str| fields.texts.contains_key(name);
    let event =
        fields.any(&["event"]).filter(|event| event.starts_with("sms:") || event.starts_with("system:"));
    if event.is_some_and(|event| event != "sms:received") {
        return Err(PostError::OtherEvent);
    }
    let text = fields.any(&TEXT_FIELDS).or_else(|| TEXT_FIELDS.into_iter().any(has).then_some(""));
    let (sender, text) =
        fields.any(&SENDER_FIELDS).map(Sender::parse).zip(text).ok_or(PostError::Incomplete)?;
    let is_vonage = has("msisdn") && has("message-timestamp");
    let format = if event.is_some() || is_vonage || fields.any(&["reply"]) == Some("none") {
        Format::Silent
    } else if has("messagesid") {
        Format::Twiml
    } else {
        format
    };
    let (sent_at, period) = (fields.any(&SENT_AT_FIELDS), (now / REPEAT_PERIOD_MS).to_string());
    let mark = fields.any(&ID_FIELDS).or(sent_at).or_else(|| fields.any(&TIME_FIELDS)).unwrap_or(&period);
    let segment = fields.segment();
    let source = segment
        .as_ref()
        .map_or_else(|| "http".to_owned(), |place| format!("{} {}", place.group, place.number));
    // Hash the sender and text too: a provider's counter can restart, so two messages can have the same id.
    let identity = Identity::of(&[&source, mark, sender.as_str(), text]);
    let sent_at = sent_at.and_then(parse_time).map(|at| at.0);
    let text = text.to_owned();
    Ok((Message { identity, route: Route::Http, sender, text, sent_at, segment }, format))
}

impl Format {
    /// The media type and body of the response.
    pub(super) fn body(self, answer: Option<&str>) -> (&'static str, String) {
        match self {
            Self::Json => ("application/json", json!({"answer": answer}).to_string()),
            Self::Plain | Self::Silent => {
                ("text/plain; charset=utf-8", answer.unwrap_or_default().to_owned())
            }
            Self::Twiml => {
                let escaped =
                    answer.map(|text| text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;"));
                let message = escaped.map(|text| format!("<Message>{text}</Message>")).unwrap_or_default();
                (
                    "text/xml",
                    format!(r#"<?xml version="1.0" encoding="UTF-8"?><Response>{message}</Response>"#),
                )
            }
        }
    }
}
