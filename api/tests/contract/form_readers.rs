//! A submitted form takes one of two paths. The fast path skips the router and uses the `PlainBody` JSON parser. The
//! normal path uses the router and the general parser. Both paths must give the same response and store the same rows.

use std::process::Command;

use api_contract::dto::plain::PlainBody;
use serde_json::{Value, json};

use super::world::{Reply, STATION, WITHOUT_SHORT_PATH, World, form, raw, uuid};

#[test]
fn write_api_tests_pass_with_the_fast_path_disabled() {
    let modules = ["bad_bodies::", "bad_input::", "batches::", "idempotency::", "statuses::"];
    let mut tests = Command::new(std::env::current_exe().unwrap());
    let output = tests.args(modules).env(WITHOUT_SHORT_PATH, "1").output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && modules.iter().all(|module| printed.contains(module)), "{printed}");
}

/// Collects the JSON pointer of every value in the tree.
fn pointers(value: &Value, own: &str, found: &mut Vec<String>) {
    found.push(own.to_owned());
    for (key, member) in value.as_object().into_iter().flatten() {
        pointers(member, &format!("{own}/{key}"), found);
    }
    for (place, item) in value.as_array().into_iter().flatten().enumerate() {
        pointers(item, &format!("{own}/{place}"), found);
    }
}

/// Variants of the body: each value in turn is replaced, omitted or duplicated, and the whole text is reformatted.
fn variants(body: &Value) -> Vec<String> {
    let values = [
        "null",
        "0",
        "7",
        "-0",
        "-1",
        "7.0",
        "7e0",
        "9999",
        "100000",
        "4294967296",
        "true",
        "[]",
        "{}",
        "[1,2,3]",
        r#""""#,
        r#""7""#,
        r#""R07""#,
        r#""a\nb""#,
        r#""\u0061""#,
        "\"\u{e9}\u{7f}\u{2028}\"",
    ];
    let mut places = Vec::new();
    pointers(body, "", &mut places);
    // All male/female/total groups on the form use the same parser, so skip most of them.
    places.retain(|place| {
        !["/turnout/dp", "/turnout/total/", "/disabled/"].iter().any(|row| place.contains(row))
    });
    let mut texts = vec![format!("{body:#}"), format!("{body} x"), format!("\u{feff}{body}")];
    for place in &places[1..] {
        let mut marked = body.clone();
        let old = std::mem::replace(marked.pointer_mut(place).unwrap(), "HERE".into());
        let (parent, key) = place.rsplit_once('/').unwrap();
        let more =
            [format!("{old},\"{key}\":{old}"), format!("{old},\"{key}\":null"), format!("{old},\"x\":1")];
        // The parser has a separate path for votes in ballot order, so also test the reverse order.
        let reversed =
            old.as_object().map(|members| members.clone().into_iter().rev().collect::<Value>().to_string());
        let values = values.into_iter().chain(more.iter().chain(&reversed).map(String::as_str));
        texts.extend(values.map(|value| marked.to_string().replace("\"HERE\"", value)));
        if let Some(object) = marked.pointer_mut(parent).unwrap().as_object_mut() {
            object.remove(key);
            texts.push(marked.to_string());
        }
    }
    texts
}

/// The response for comparison, without the request ID and content length, which may differ between requests.
fn comparable(reply: &Reply) -> (u16, Vec<String>, String) {
    let id = reply.header("request-id");
    let headers = reply.headers.iter().map(|(name, value)| format!("{name}: {value:?}").replace(id, ""));
    let mut headers: Vec<String> = headers.filter(|line| !line.starts_with("content-length")).collect();
    headers.sort();
    (reply.status, headers, reply.text.replace(id, ""))
}

async fn compare(method: &str, path: &str, body: &Value, is_plain: impl Fn(&[u8]) -> bool) {
    let world = World::new().await;
    let bearer = format!("Bearer {}", world.token("petugas").await);
    let key = uuid();
    let headers = [
        ("authorization", &*bearer),
        ("content-type", "application/json"),
        ("idempotency-key", &key),
        ("if-none-match", "*"),
    ];
    let (mut plain, mut stored) = (0, 0);
    for text in variants(body) {
        // The fast parser accepts no escapes, so an escape sequence forces the general parser. Pad the unescaped text
        // to the same length, so that both parsers report errors at the same column.
        let escaped = text.replace(r#""100025""#, r#""\u003100025""#);
        let text = text.replace(r#""100025""#, r#""100025"     "#);
        assert!(!is_plain(escaped.as_bytes()) || !text.contains("100025"), "{escaped}");
        let [first, second] = [(); 2].map(|()| World::over(world.node.copy()));
        let by_plain = raw(&first.officer, method, path, &headers, text.clone().into()).await;
        let by_general =
            raw(&api::officer_router(&second.api), method, path, &headers, escaped.clone().into()).await;
        assert_eq!(comparable(&by_plain), comparable(&by_general), "{text}");
        // The stored rows include the request's fingerprint, so this compares the fingerprints too.
        assert!(first.node.rows() == second.node.rows(), "{text}");
        plain += usize::from(escaped != text && is_plain(text.as_bytes()));
        stored += first.node.remembered() - world.node.remembered();
    }
    assert!(plain > 50 && stored > 50, "{plain} plain bodies, {stored} stored");
}

fn submission() -> Value {
    json!({
        "form": form(), "confirm": ["R16", "R07"], "reason": "sesuai formulir", "attachments": [],
        "observed_at": "2024-02-14T15:00:00+07:00", "count_kind": "recount"
    })
}

#[tokio::test]
async fn form_variants_get_same_response_from_both_json_parsers() {
    let path = format!("/api/v1/tallies/ppwp/{STATION}");
    compare("PUT", &path, &submission(), |bytes| PlainBody::of_put(bytes).is_some()).await;
}

#[tokio::test]
async fn batch_variants_get_same_response_from_both_json_parsers() {
    let mut item = submission();
    let target = json!({"key": uuid(), "contest": "ppwp", "station": STATION, "if_revision": 0});
    item.as_object_mut().unwrap().extend(target.as_object().unwrap().clone());
    compare("POST", "/api/v1/batches", &json!({"items": [item]}), |bytes| {
        PlainBody::of_batch(bytes).is_some()
    })
    .await;
}
