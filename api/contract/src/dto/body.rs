//! Strict reading of JSON text, and its canonical form.
//!
//! Invariant: duplicate keys are always refused.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error as _, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Number, Value};

use crate::error::Problem;

/// A JSON value without duplicate keys.
struct Strict(Value);

impl<'de> Deserialize<'de> for Strict {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(StrictVisitor).map(Strict)
    }
}

struct StrictVisitor;

impl<'de> Visitor<'de> for StrictVisitor {
    type Value = Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(Value::Bool(value))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(Value::Number(value.into()))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(Value::Number(value.into()))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(Number::from_f64(value).map_or(Value::Null, Value::Number))
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(Value::String(value.to_owned()))
    }

    fn visit_string<E>(self, value: String) -> Result<Value, E> {
        Ok(Value::String(value))
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Value, A::Error> {
        let mut values = Vec::new();
        while let Some(Strict(value)) = access.next_element()? {
            values.push(value);
        }
        Ok(Value::Array(values))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Value, A::Error> {
        let mut map = Map::new();
        while let Some(key) = access.next_key::<String>()? {
            let Strict(value) = access.next_value()?;
            if map.contains_key(&key) {
                return Err(A::Error::custom(format_args!("kunci \"{key}\" muncul dua kali")));
            }
            map.insert(key, value);
        }
        Ok(Value::Object(map))
    }
}

/// Reads a whole JSON text. Duplicate keys, trailing text and nesting deeper than 128 are refused.
pub fn parse(bytes: &[u8]) -> Result<Value, Problem> {
    match serde_json::from_slice::<Strict>(bytes) {
        Ok(Strict(value)) => Ok(value),
        Err(error) => Err(Problem::invalid_field("", texts::json_invalid(&error))),
    }
}

/// Estimates the memory that [`parse`] needs for these bytes, without allocating. A short value such as `{"a":0}` takes
/// sixty times its text.
pub fn parsed_bytes(bytes: &[u8]) -> usize {
    /// A value with its key, and its part of the spare capacity of its container.
    const VALUE_BYTES: usize = 160;
    /// The smallest allocation of an object or a list.
    const CONTAINER_BYTES: usize = 192;
    let (mut total, mut in_string, mut is_escaped) = (bytes.len(), false, false);
    for byte in bytes {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' if in_string => is_escaped = true,
            b'"' => in_string = !in_string,
            _ if in_string => {}
            b',' => total += VALUE_BYTES,
            b'{' | b'[' => total += CONTAINER_BYTES + VALUE_BYTES,
            _ => {}
        }
    }
    total
}

/// Canonical JSON: keys in byte order, no white space. Equal bodies give equal text, unless they contain fractions or
/// numbers beyond 64 bits. No endpoint accepts such numbers.
pub fn canonical(value: &Value) -> String {
    let mut sorted = value.clone();
    sorted.sort_all_objects();
    sorted.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicate_keys_are_refused_at_any_depth() {
        for text in [r#"{"a":1,"a":1}"#, r#"{"a":[{"b":{"c":1,"c":2}}]}"#] {
            assert!(parse(text.as_bytes()).is_err(), "{text}");
        }
    }

    #[test]
    fn memory_estimate_counts_values_but_not_the_content_of_strings() {
        let overhead = |text: &str| parsed_bytes(text.as_bytes()) - text.len();
        assert_eq!(overhead(r#"["{[,\",{"]"#), overhead("[0]"));
        assert_eq!(overhead(r#"["\\",{},0]"#), overhead("[0,{},0]"));
        assert!(overhead("[0,0]") - overhead("[0]") >= 2 * size_of::<Value>());
    }

    #[test]
    fn malformed_json_is_refused() {
        let deep = "[".repeat(200);
        for text in ["", "{", "{}x", "nul", "\u{feff}{}", "{\"a\":1,}", deep.as_str()] {
            assert!(parse(text.as_bytes()).is_err(), "{text}");
        }
        assert!(parse(&[b'"', 0xff, b'"']).is_err(), "not UTF-8");
    }

    #[test]
    fn canonical_json_ignores_key_order_and_white_space() {
        let one = parse(br#"{ "b": [1, {"d":null,"c":"x\u0041"}], "a": true }"#).expect("JSON");
        let other = parse(br#"{"a":true,"b":[1,{"c":"xA","d":null}]}"#).expect("JSON");
        assert_eq!(canonical(&one), canonical(&other));
        assert_eq!(canonical(&one), r#"{"a":true,"b":[1,{"c":"xA","d":null}]}"#);
    }

    #[test]
    fn canonical_json_sorts_keys_by_unescaped_bytes() {
        let value = parse(br#"{"a":-1,"\u00e9":"\u0001","B":2,"9":3,"10":4,"\n":"\/"}"#).expect("JSON");
        let expected = "{\"\\n\":\"/\",\"10\":4,\"9\":3,\"B\":2,\"a\":-1,\"\u{e9}\":\"\\u0001\"}";
        assert_eq!(canonical(&value), expected);
    }
}
