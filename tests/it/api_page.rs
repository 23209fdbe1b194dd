//! Runs the examples of `docs/using/api.md` against a real cluster and compares the answers with those on the page.
//!
//! All `sh` blocks run in order in one Bash process. A block in any other language shows the expected output of the
//! preceding `sh` block, shortened. An `sse` block shows a stream that never ends, so its example must be the last.

use std::mem::discriminant;
use std::process::Stdio;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::releases;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{ChildStdout, Command};

/// Fields whose values differ between runs. Only their JSON type is compared.
const VOLATILE: [&str; 5] = ["token", "expires_at", "index", "next_after", "id"];
/// The line that the shell prints after each example.
const END: &str = "end of example";

#[derive(Default)]
struct Example<'a> {
    script: &'a str,
    answer: &'a str,
    streams: bool,
}

fn examples(page: &str) -> Vec<Example<'_>> {
    let mut examples = Vec::new();
    for block in page.split("```").skip(1).step_by(2) {
        let (kind, text) = block.split_once('\n').expect("a block has lines");
        if kind == "sh" {
            examples.push(Example { script: text, ..Example::default() });
        } else {
            let example = examples.last_mut().filter(|example| example.answer.is_empty());
            let example = example.unwrap_or_else(|| panic!("an answer without an example: {text}"));
            (example.answer, example.streams) = (text, kind == "sse");
        }
    }
    examples
}

/// Whether `actual` contains everything in `documented`. Objects may have more fields; arrays must have the same
/// length.
fn includes(actual: &Value, documented: &Value, name: &str) -> bool {
    match (actual, documented) {
        (Value::Object(actual), Value::Object(documented)) => documented
            .iter()
            .all(|(name, documented)| actual.get(name).is_some_and(|own| includes(own, documented, name))),
        (Value::Array(actual), Value::Array(documented)) => {
            actual.len() == documented.len()
                && actual.iter().zip(documented).all(|(own, documented)| includes(own, documented, name))
        }
        _ if VOLATILE.contains(&name) => discriminant(actual) == discriminant(documented),
        _ => actual == documented,
    }
}

/// Splits an answer into names and values: the status line, each header or event field, and the JSON body.
fn parts(answer: &str) -> Vec<(&str, Value)> {
    let body = if answer.starts_with('{') { Some(0) } else { answer.find("\n{") };
    let (head, body) = answer.split_at(body.unwrap_or(answer.len()));
    let lines = head.lines().map(str::trim).filter(|line| !line.is_empty());
    let fields = lines.map(|line| line.split_once(": ").unwrap_or(("status line", line)));
    let body = Some(("body", body.trim())).filter(|(_, text)| !text.is_empty());
    let value = |text: &str| serde_json::from_str(text).unwrap_or_else(|_| json!(text));
    fields.chain(body).map(|(name, text)| (name, value(text))).collect()
}

/// Whether `output` contains every part of the documented `answer`. If the page documents no answer, the output must be
/// empty.
fn agrees(output: &str, answer: &str) -> bool {
    let (actual, documented) = (parts(output), parts(answer));
    let present = |(name, documented): &(&str, Value)| {
        actual.iter().any(|(own, value)| own == name && includes(value, documented, name))
    };
    actual.is_empty() == documented.is_empty() && documented.iter().all(present)
}

/// Reads the shell's output until the example ends. Returns false if the shell exits first. If the example is an event
/// stream, pass its documented answer as `streamed`. Reading then stops once the output matches that answer.
async fn read(
    lines: &mut Lines<BufReader<ChildStdout>>,
    output: &mut String,
    streamed: Option<&str>,
) -> bool {
    while let Some(line) = lines.next_line().await.unwrap() {
        if line == END {
            return true;
        }
        output.extend([line.as_str(), "\n"]);
        if streamed.is_some_and(|answer| agrees(output, answer)) {
            return true;
        }
    }
    false
}

#[tokio::test]
#[ignore = "needs curl"]
async fn documented_api_examples_match_real_responses() {
    let cluster = Cluster::empty().await;
    let root = releases::folder().join("..");
    let mut page = std::fs::read_to_string(root.join("docs/using/api.md")).unwrap();
    let demo = cluster.file_path().parent().unwrap().display().to_string();
    for (documented, own) in [
        ("/tmp/rakit-api", &demo),
        ("https://127.0.0.1:8081", &cluster.nodes()[0].officer),
        ("http://127.0.0.1:8090", &cluster.nodes()[1].public),
    ] {
        assert!(page.contains(documented), "docs/using/api.md does not mention {documented}");
        page = page.replace(documented, own);
    }
    let examples = examples(&page);
    assert!(examples.len() >= 10, "only {} examples found: has the page's format changed?", examples.len());
    cluster.ready(0).await;
    cluster.ready(1).await;

    let mut shell = Command::new("bash");
    // The user's proxy and `.curlrc` must not affect curl.
    shell.arg("-eu").current_dir(root).env_clear().env("PATH", std::env::var_os("PATH").unwrap());
    shell.env("HOME", cluster.folder()).stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
    let mut shell = shell.spawn().expect("bash starts");
    let mut input = shell.stdin.take().unwrap();
    let mut lines = BufReader::new(shell.stdout.take().unwrap()).lines();
    for Example { script, answer, streams } in examples {
        // A streaming command never ends. Run it with `exec`, so that it replaces the shell and is killed when the
        // shell's handle is dropped.
        let typed = if streams { format!("exec {script}") } else { format!("{script}echo; echo {END}\n") };
        input.write_all(typed.as_bytes()).await.unwrap();
        let mut output = String::new();
        let read = read(&mut lines, &mut output, streams.then_some(answer));
        let finished = tokio::time::timeout(kit::wait::PATIENCE, read).await.unwrap_or(false);
        assert!(finished, "this example failed or hung:\n{script}\nit printed:\n{output}");
        assert!(agrees(&output, answer), "{script}\nthe page shows:\n{answer}\nit printed:\n{output}");
    }
}

#[test]
fn api_example_check_fails_on_a_mismatched_response() {
    let documented = "HTTP/2 201\nreplay: true\n\n{\"index\": 1,\n \"list\": [{\"votes\": 2}]}\n";
    let output =
        "HTTP/2 201 \nreplay: true\ndate: today\n\n{\"index\":7,\"list\":[{\"votes\":2,\"more\":3}]}\n";
    assert!(agrees(output, documented));
    for (right, wrong) in [
        ("201", "200"),
        ("replay", "other"),
        (":2", ":4"),
        ("votes", "suara"),
        ("}]", "},{}]"),
        (":7", ":null"),
    ] {
        assert!(!agrees(&output.replace(right, wrong), documented), "{wrong} in place of {right}");
    }
    assert!(!agrees(output, ""));
}
