//! Waits for conditions, and fails the test at the deadline.

use std::time::Duration;

use kit::wait::{PATIENCE, poll};
use reqwest::Client;

/// Polls until `ask` returns a value. Panics with `what` after [`PATIENCE`].
pub async fn until<T>(what: &str, ask: impl AsyncFnMut() -> Option<T>) -> T {
    until_within(PATIENCE, what, ask).await
}

pub async fn until_within<T>(patience: Duration, what: &str, ask: impl AsyncFnMut() -> Option<T>) -> T {
    poll(patience, ask).await.unwrap_or_else(|| panic!("waited {} s in vain for: {what}", patience.as_secs()))
}

/// Polls until a condition holds. Panics with `what` after [`PATIENCE`].
pub async fn until_true(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    until(what, async || holds().await.then_some(())).await;
}

/// Waits until the signed note at `url` has `signers` signatures. If `entries` is given, the note must also state that
/// log size. Callers should wait for all nodes' signatures, not just a quorum. A note with only a quorum can disappear
/// again while some node has yet to announce its key.
pub async fn signed_note(http: &Client, url: &str, signers: usize, entries: Option<usize>) {
    until(&format!("all signatures in {url}"), async || {
        let note = http.get(url).send().await.ok()?.text().await.ok()?;
        let size: usize = note.lines().nth(1)?.parse().ok()?;
        let signatures = note.lines().filter(|line| line.starts_with('\u{2014}')).count();
        (signatures == signers && entries.is_none_or(|entries| entries == size)).then_some(())
    })
    .await;
}
