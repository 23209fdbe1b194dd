//! Messages about a cluster's health, in the operator's language.

use api_contract::conditions::{Condition, Severity};
use api_contract::dto::cluster::Cluster;
use node_setup::messages::language;
use node_setup::text;
use serde_json::{Value, json};

/// A condition as a line of text.
pub fn line(condition: &Condition) -> String {
    let text = condition.text(language());
    match condition.severity() {
        Severity::Fault | Severity::Warning => text,
        Severity::Notice => text!("catatan: {text}", "notice: {text}"),
    }
}

/// A condition in the output of `--json`.
pub fn json(condition: &Condition) -> Value {
    json!({
        "code": condition.code(),
        "severity": condition.severity().name(),
        "node": condition.node,
        "stops": condition.stops(),
        "text": condition.text(language()),
    })
}

/// Advice for the operator about a node that responds but is not a member; `None` for a member.
pub fn outsider(id: u64, cluster: &Cluster) -> Option<String> {
    if cluster.nodes.is_empty() {
        return Some(text!(
            "simpul {id} belum dihubungi klasternya; klaster baru menunggu simpul 1, yang mendirikannya",
            "node {id} has had no contact with its cluster; a new cluster waits for node 1, which founds it"
        ));
    }
    cluster.nodes.iter().all(|member| member.id != id).then(|| {
        text!(
            "simpul {id} berjalan tetapi bukan anggota; hentikan, lalu hapus dari proksi dan context.json",
            "node {id} runs and is not a member; stop it, and take it out of the proxies and context.json"
        )
    })
}

pub fn no_response() -> String {
    text!(
        "tidak ada simpul yang menjawab; periksa --cluster atau --ops",
        "no node answers; check --cluster or --ops"
    )
}
