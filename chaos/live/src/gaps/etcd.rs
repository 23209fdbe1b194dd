//! Measures how long writes to etcd stall after its leader is killed, for comparison with Rakit. Both measurements use
//! the same kills, the same client and the same number of writers.

use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use api_contract::client::Call;
use futures_util::future::{try_join, try_join_all};
use http::Method;
use kit::etcd::{Etcd, MEMBERS, Timers};
use serde_json::json;

use crate::fleet::settings_of;
use crate::officers::OFFICERS;
use crate::record::{self, Record, WriteOutcome};
use crate::transport::{HttpClient, HttpTransport};
use crate::window::{Window, progress};
use crate::{RunError, harness, say};

/// Timeout of one attempt. It is short, because an etcd member that forwards a put to a dead leader blocks for 5 s plus
/// two election timeouts.
const ATTEMPT_MS: u64 = 1_000;
/// Length of each encoded value written to etcd. It is chosen to match the size of a form.
const VALUE_LETTERS: usize = 900;

/// Kills the leader repeatedly under load. For each kill, returns the longest gap between acknowledged writes.
pub(super) async fn kills(count: u32, timers: Timers, parent: &Path) -> Result<Vec<Duration>, RunError> {
    let mut etcd = Etcd::start(parent, timers).await.map_err(harness)?;
    let transport = Arc::new(HttpTransport::new(&etcd.authority)?);
    // Each client starts at a different member, as the officers do.
    let client = |first: usize| {
        let urls = (0..MEMBERS).cycle().skip(first).take(MEMBERS).map(|member| etcd.url(member));
        HttpClient::new(Arc::clone(&transport), settings_of(urls.collect(), 30_000, ATTEMPT_MS))
    };
    let clients: Vec<HttpClient> = (0..MEMBERS).map(client).collect();
    let (record, stop) = (Record::new(), Cell::new(false));
    let writers = (0..OFFICERS).zip(clients.iter().cycle());
    let writers = writers.map(|(writer, client)| write(client, &record, writer, &stop));
    let killing = async {
        let mut gaps = Vec::new();
        for number in 1..=count {
            progress(&record, AROUND).await?;
            let leader = etcd.leader().await.map_err(harness)?;
            let window = Window::open(&record);
            etcd.kill(leader);
            progress(&record, AROUND).await?;
            let gap = window.close().gap;
            let Timers { heartbeat_ms, election_ms } = timers;
            say(&format!("etcd {heartbeat_ms}/{election_ms}, kill {number}/{count}: {} ms", gap.as_millis()));
            gaps.push(gap);
            etcd.start_members(&[leader]).await.map_err(harness)?;
        }
        stop.set(true);
        Ok(gaps)
    };
    Ok(try_join(try_join_all(writers), killing).await?.1)
}

async fn write(client: &HttpClient, record: &Record, writer: u64, stop: &Cell<bool>) -> Result<(), RunError> {
    let value = "0123456789ab".repeat(VALUE_LETTERS / 12);
    let mut turn: u64 = 0;
    while !stop.get() {
        turn = turn.wrapping_add(1);
        let key = format!("{writer:04}{:04}", turn % 300);
        let call = Call::new(Method::POST, "/v3/kv/put").with_json(&json!({ "key": key, "value": value }));
        let put = record::Call { client: String::new(), station: writer, called_us: record.now_us() };
        if client.send(&call.map_err(harness)?).await.is_ok() {
            // Revision and log index are dummies, because only the times of puts are used.
            record.wrote(&put, 0, turn, WriteOutcome::Accepted(0, 0));
        }
    }
    Ok(())
}

/// Number of acknowledged writes to wait for before and after each kill or leadership transfer.
pub(super) const AROUND: u64 = 30;
