//! Reads the public pages of a demo.

use futures_util::{StreamExt as _, stream};
use reqwest::Client;
use serde_json::Value;
use tests::client::send;
use tests::wait;

use crate::demo::{SAMPLE_INTERVAL, START_MAX, text};

pub(crate) const TREND: &str = "/api/v1/trend/ppwp/0";
pub(crate) const READERS: usize = 8;

/// The public listener of a node.
pub(crate) struct Site<'a> {
    pub(crate) http: &'a Client,
    pub(crate) base: &'a str,
}

impl Site<'_> {
    pub(crate) async fn get(&self, path: &str) -> Option<String> {
        let answer = send(self.http.get(format!("{}{path}", self.base))).await.ok()?;
        (answer.status == 200).then_some(answer.text)
    }

    pub(crate) async fn json(&self, path: &str) -> Value {
        serde_json::from_str(&wait::until(path, async || self.get(path).await).await).expect("JSON")
    }

    /// For each region, returns the codes of its children. Children without stations are left out.
    pub(crate) async fn below(&self, regions: Vec<String>) -> Vec<Vec<String>> {
        let children = async |region| {
            let page = self.json(&format!("/api/v1/regions/{region}")).await;
            let children = page["children"].as_array().into_iter().flatten();
            children
                .filter(|child| child["stations"] != 0)
                .map(|child| text(&child["code"]).to_owned())
                .collect()
        };
        stream::iter(regions).map(children).buffered(READERS).collect().await
    }

    /// Fetches a signed note from the URL path `note`, and returns the log size that it states.
    pub(crate) async fn size(&self, note: &str) -> Option<u64> {
        self.get(note).await?.lines().nth(1)?.parse().ok()
    }

    /// Waits until the signed totals and the trends cover every log entry.
    pub(crate) async fn catch_up(&self) {
        wait::until_within(START_MAX, "totals and trends", async || {
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            let is_signed = self.size("/log/totals").await? == self.size("/log/checkpoint").await?;
            self.get(TREND).await.filter(|_| is_signed)
        })
        .await;
    }

    /// The timestamp in the signed checkpoint at `/log/totals`, in milliseconds.
    pub(crate) async fn totals_time(&self) -> Option<u64> {
        self.get("/log/totals").await?.lines().find_map(|line| line.strip_prefix("time ")?.parse().ok())
    }
}
