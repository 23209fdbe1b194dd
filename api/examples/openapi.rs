//! Prints the OpenAPI document: `cargo run -p api --example openapi > api/openapi.json`.

use std::io::Write as _;

fn main() -> std::io::Result<()> {
    let text = serde_json::to_string_pretty(&api_contract::openapi::description())?;
    // Indent by one space per level. With two, indentation would be half of the file.
    text.lines().try_for_each(|line| {
        let depth = (line.len() - line.trim_start().len()) / 2;
        writeln!(std::io::stdout(), "{:depth$}{}", "", line.trim_start())
    })
}
