//! Flagged forms that no client changes later. Every listing of flagged forms must contain them.
//!
//! Invariant: these forms are submitted before all others, at stations with no other writer. Once the last of them is
//! written, they all stay flagged.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;
use uuid::Uuid;

use crate::record::Record;
use crate::transport::HttpClient;
use crate::{RunError, country, harness};

/// Number of flagged forms. Their stations are numbered after all other stations, and each village has a few of them.
pub(super) const FLAGGED: u64 = 24;

#[derive(Clone, Debug, Default)]
pub(super) struct FlaggedStations {
    /// Codes of the stations that have a flagged form.
    pub(super) stations: BTreeSet<String>,
    /// The log index at which the last flagged form was written.
    pub(super) index: u64,
}

pub(super) async fn report(client: &HttpClient, record: &Record) -> Result<FlaggedStations, RunError> {
    let stations = (0..FLAGGED).map(|number| country::station(country::STATIONS + number));
    let stations: Vec<String> = stations.collect();
    let reported = stations.iter().map(|station| async {
        let mut body = country::body(record.next_form())?;
        // Make the ballot counts inconsistent by one, which breaks rule R13. Then confirm that the paper form has these
        // numbers.
        if let Some(ballots) = &mut body.form.ballots {
            ballots.unused -= 1;
        }
        body.confirm = vec!["R13".to_owned()];
        body.reason = Some("tertulis demikian di C.Hasil".to_owned());
        let answer = client.put_tally((country::CONTEST, station), 0, Uuid::new_v4(), &body).await;
        let answer = answer.map_err(harness)?.value;
        let flagged = answer.state == "reported" && !answer.flags.is_empty();
        if flagged { Ok(answer.receipt.index) } else { Err(harness("a form is not flagged")) }
    });
    let indexes = try_join_all(reported).await?;
    let index = indexes.into_iter().max().unwrap_or_default();
    Ok(FlaggedStations { stations: stations.into_iter().collect(), index })
}
