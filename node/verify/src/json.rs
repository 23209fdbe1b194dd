//! Parses JSON that must mean the same to every parser.
//!
//! Invariant: a key occurs only once in its object, and no key can be mistaken for another. If a key is repeated, some
//! parsers keep the first value and others keep the last. Go and .NET also match keys without regard to case.

use serde::Serialize;
use serde_json::Value;

/// Counts the keys in valid JSON text, including repeated ones, by counting the colons outside strings.
fn keys_written(bytes: &[u8]) -> usize {
    let (mut count, mut is_quoted, mut is_escaped) = (0, false, false);
    for byte in bytes {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_quoted = !is_quoted,
            b':' if !is_quoted => count += 1,
            _ => {}
        }
    }
    count
}

fn keys_kept(value: &Value) -> usize {
    match value {
        Value::Object(object) => object.len() + object.values().map(keys_kept).sum::<usize>(),
        Value::Array(items) => items.iter().map(keys_kept).sum(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => 0,
    }
}

/// Parses JSON; `None` if it is malformed or repeats a key.
pub(crate) fn parse(bytes: &[u8]) -> Option<Value> {
    serde_json::from_slice(bytes).ok().filter(|value| keys_kept(value) == keys_written(bytes))
}

/// Removes from `served` each key that `known` lacks, and adds its name to `unknown`.
fn remove_unknown(served: &mut Value, known: &Value, unknown: &mut Vec<String>) {
    match (served, known) {
        (Value::Object(served), Value::Object(known)) => served.retain(|key, value| {
            match known.get(key) {
                Some(known) => remove_unknown(value, known, unknown),
                None => unknown.push(key.clone()),
            }
            known.contains_key(key)
        }),
        (Value::Array(served), Value::Array(known)) => {
            for (served, known) in served.iter_mut().zip(known) {
                remove_unknown(served, known, unknown);
            }
        }
        _ => {}
    }
}

/// Lists the keys that `bytes` has and `parsed` lacks, such as keys added by a later release. Returns `None` if the
/// JSON is ambiguous, meaning that another parser could read different values from it.
pub(crate) fn unknown_keys(bytes: &[u8], parsed: &impl Serialize) -> Option<Vec<String>> {
    let mut unknown = Vec::new();
    // Fast path: if `parsed` serialises back to `bytes`, there are no unknown keys. An unaltered page always does.
    if serde_json::to_vec(parsed).ok()? == bytes {
        return Some(unknown);
    }
    let (mut served, known) = (parse(bytes)?, serde_json::to_value(parsed).ok()?);
    remove_unknown(&mut served, &known, &mut unknown);
    let is_plain = |key: &String| key.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    (served == known && unknown.iter().all(is_plain)).then_some(unknown)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ambiguous_json_keys_are_refused() {
        let parsed = json!({"name": "a\":\\", "rows": [{"valid": 1}]});
        let unknown = |rows: &str| {
            unknown_keys(format!(r#"{{"name": "a\":\\", "rows": [{rows}]}}"#).as_bytes(), &parsed)
        };
        assert_eq!(unknown(r#"{"valid": 1}"#), Some(Vec::new()));
        assert_eq!(unknown(r#"{"valid": 1, "new_field": 2}"#), Some(vec!["new_field".to_owned()]));
        for rows in [
            r#"{"valid": 2, "valid": 1}"#,
            r#"{"v\u0061lid": 2, "valid": 1}"#,
            r#"{"valid": 1, "Valid": 2}"#,
            "[1]",
            "{}",
        ] {
            assert_eq!(unknown(rows), None, "{rows}");
        }
    }
}
