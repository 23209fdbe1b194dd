//! Prints the OpenAPI document: `cargo run -p api --example openapi > api/openapi.json`.

use std::io::Write as _;

use serde_json::Value;

/// Each JSON value at this nesting depth, an operation or a schema, is printed on one line. More lines, or indentation,
/// would take the file over the project's size limit. `git diff --word-diff-regex='[^,]+'` shows a change.
const LINE_DEPTH: usize = 3;

fn format(value: &Value, depth: usize) -> String {
    let inner = |value| format(value, depth + 1);
    let (open, items, close): (_, Vec<String>, _) = match value {
        Value::Object(map) if depth < LINE_DEPTH && !map.is_empty() => {
            let member =
                |(name, value): (&String, _)| format!("{}:{}", Value::from(name.as_str()), inner(value));
            ('{', map.iter().map(member).collect(), '}')
        }
        Value::Array(items) if depth < LINE_DEPTH && items.iter().any(Value::is_object) => {
            ('[', items.iter().map(inner).collect(), ']')
        }
        Value::Null
        | Value::Bool(_)
        | Value::Number(_)
        | Value::String(_)
        | Value::Array(_)
        | Value::Object(_) => {
            return value.to_string();
        }
    };
    format!("{open}\n{}\n{close}", items.join(",\n"))
}

fn main() -> std::io::Result<()> {
    let document = api_contract::openapi::description()?;
    writeln!(std::io::stdout(), "{}", format(&document, 0))
}
