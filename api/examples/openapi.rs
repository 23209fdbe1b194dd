//! Prints the OpenAPI document: `cargo run -p api --example openapi > api/openapi.json`.

use std::io::Write as _;

fn main() -> std::io::Result<()> {
    let text = serde_json::to_string_pretty(&api_contract::openapi::description())?;
    // One space for each level: with two, indentation is half of the file.
    text.lines().try_for_each(|line| {
        let depth = (line.len() - line.trim_start().len()) / 2;
        writeln!(std::io::stdout(), "{:depth$}{}", "", line.trim_start())
    })
}
