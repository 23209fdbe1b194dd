//! The exact errors for malformed bodies of every call. `bad_bodies.txt` has the requests and their answers.
//!
//! In that file, a call (`listener METHOD path`) is followed by bodies (`> JSON`), and each body by its answer. `LONG`
//! stands for a text of 5,000 bytes. The order of errors is no part of the contract, so they are sorted.

mod budget;

use serde_json::Value;

use super::world::{World, call, uuid};

const TABLE: &str = include_str!("bad_bodies.txt");

/// Formats a problem's status, code and field errors as lines of `bad_bodies.txt`.
fn lines(problem: &Value) -> Vec<String> {
    let errors = problem["errors"].as_array().into_iter().flatten();
    let mut lines: Vec<String> = errors
        .map(|error| format!("    {} {}", error["pointer"], error["detail"].as_str().expect("a text")))
        .collect();
    lines.sort();
    lines.insert(0, format!("  {} {}", problem["status"], problem["code"].as_str().unwrap_or("-")));
    lines
}

#[tokio::test]
async fn malformed_bodies_get_the_errors_listed_in_bad_bodies_txt() {
    let world = World::new().await;
    let pdpr = serde_json::from_str(include_str!("../../../docs/contests/pdpr.json")).expect("JSON");
    world.define("contests", &pdpr).await;
    let bearer = format!("Bearer {}", world.token("admin").await);
    let mut actual = Vec::new();
    let mut target = Vec::new();
    for line in TABLE.lines().filter(|line| !line.starts_with(' ')) {
        actual.push(line.to_owned());
        let Some(body) = line.strip_prefix("> ") else {
            target = line.split(' ').collect();
            continue;
        };
        let body = serde_json::from_str(&body.replace("LONG", &"x".repeat(5_000))).expect(line);
        let router = if target[0] == "ops" { &world.ops } else { &world.officer };
        let key = uuid();
        let headers = [("authorization", &*bearer), ("idempotency-key", &key), ("if-match", "\"1\"")];
        let reply = call(router, target[1], &format!("/api/v1{}", target[2]), &headers, Some(&body)).await;
        match reply.body["results"].as_array() {
            Some(results) => actual.extend(results.iter().flat_map(|result| lines(&result["problem"]))),
            None => actual.extend(lines(&reply.body)),
        }
    }
    let actual = actual.join("\n");
    let difference = TABLE.lines().zip(actual.lines()).find(|(expected, actual)| expected != actual);
    assert!(TABLE.trim_end() == actual, "first difference: {difference:?}; the table would be:\n{actual}\n");
}
