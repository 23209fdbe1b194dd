//! Runs the site's JavaScript in Node.js.

use std::io::Write as _;
use std::process::{Command, Stdio};

use serde_json::Value;

const MAIN: &str = r#"
import { readFileSync } from "node:fs";
console.log(JSON.stringify(JSON.parse(readFileSync(0)).map(answer)));
"#;

/// Calls the function `answer` of `module` with each input. The module's imports are relative to the crate.
pub(super) fn answers(module: &str, inputs: &[Value]) -> Vec<Value> {
    let mut node = Command::new("node");
    node.args(["--input-type=module", "-e", &format!("{module}{MAIN}")]);
    node.current_dir(std::env::var("CARGO_MANIFEST_DIR").unwrap());
    let mut node = node.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    node.stdin.take().unwrap().write_all(&serde_json::to_vec(inputs).unwrap()).unwrap();
    let answers: Vec<Value> = serde_json::from_slice(&node.wait_with_output().unwrap().stdout).unwrap();
    assert_eq!(answers.len(), inputs.len());
    answers
}
