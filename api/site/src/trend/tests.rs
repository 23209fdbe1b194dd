//! Tests of the saved series.

use std::io;
use std::sync::atomic::Ordering;

use api_reads::fixture::{Country, ModelView, form, ppwp, station_codes};
use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tally::model::Model;

use super::*;

/// A fake disk that holds one node's saved series.
struct Disk(watch::Sender<Option<Bytes>>);

impl DerivedFiles for Disk {
    fn read(&self, _name: &str) -> io::Result<Option<Bytes>> {
        Ok(self.0.borrow().clone())
    }

    fn write(&self, _name: &str, bytes: &[u8]) -> io::Result<()> {
        self.0.send_replace(Some(Bytes::copy_from_slice(bytes)));
        Ok(())
    }
}

/// A country with one form per number in `votes`. Each form gives that many votes to the first option.
fn country(votes: &[u32]) -> Arc<Country> {
    let country = Country::new();
    station_codes()
        .into_iter()
        .zip(votes)
        .for_each(|(code, votes)| country.report(code, form([*votes, 40, 20])));
    country
}

fn file_of(country: &Country) -> Vec<u8> {
    let mut history = History::default();
    history.advance(&*country.local().unwrap()).unwrap();
    history.encode()
}

fn started(country: &Arc<Country>, file: Option<Vec<u8>>) -> (Arc<Trends>, Arc<Disk>) {
    let (trends, disk) =
        (Arc::new(Trends::default()), Arc::new(Disk(watch::channel(file.map(Bytes::from)).0)));
    tokio::spawn(Arc::clone(&trends).keep(country.clone(), disk.clone()));
    (trends, disk)
}

/// Returns the first option's votes at each point of the national series. `None` if the series has not caught up with
/// the change feed.
async fn line(trends: &Arc<Trends>, country: &Arc<Country>) -> Option<Vec<u64>> {
    let queries: Arc<dyn Queries> = country.clone();
    let is_read = trends.reach(&queries, country.freshness().index).await;
    is_read.then(|| trends.points(ppwp(), RegionCode::NATION).iter().map(|point| point.votes[0]).collect())
}

#[tokio::test(start_paused = true)]
async fn background_task_saves_series_only_after_new_events() {
    let country = country(&[100, 110]);
    let (_trends, disk) = started(&country, None);
    let mut saves = disk.0.subscribe();
    saves.wait_for(Option::is_some).await.unwrap();
    assert_eq!(disk.read(FILE).unwrap().unwrap(), file_of(&country));
    assert!(tokio::time::timeout(SAVE_INTERVAL * 3, saves.changed()).await.is_err());
    country.report(station_codes()[9], form([120, 40, 20]));
    saves.changed().await.unwrap();
    assert_eq!(disk.read(FILE).unwrap().unwrap(), file_of(&country));
}

#[tokio::test(start_paused = true)]
async fn series_file_is_reused_only_if_consistent_with_stored_totals() {
    let current = country(&[100, 110, 120]);
    let mut damaged = file_of(&country(&[110, 100]));
    damaged[70] ^= 1;
    let from_feed = [100, 210, 330];
    let cases = [
        // This file has the right sums, but its first two forms are swapped. The change feed would give 100 as the
        // first point, so a first point of 110 proves that the file was used.
        (file_of(&country(&[110, 100])), [110, 210, 330]),
        (damaged, from_feed),
        (file_of(&country(&[110, 101])), from_feed),
        (file_of(&country(&[110, 100, 120, 130])), from_feed),
        (Vec::new(), from_feed),
    ];
    for (file, expected) in cases {
        assert_eq!(line(&started(&current, Some(file)).0, &current).await.unwrap(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn saved_series_are_not_served_until_the_node_catches_up() {
    let recovering = country(&[100]);
    recovering.leader_age_ms.store(-1, Ordering::Relaxed);
    let (trends, _disk) = started(&recovering, Some(file_of(&country(&[110, 100]))));
    assert_eq!(line(&trends, &recovering).await, None);
    recovering.report(station_codes()[1], form([110, 40, 20]));
    assert_eq!(line(&trends, &recovering).await.unwrap(), [110, 210]);
}

#[tokio::test(start_paused = true)]
async fn quarantine_discards_the_series() {
    let country = country(&[100, 110]);
    let (trends, _disk) = started(&country, None);
    assert_eq!(line(&trends, &country).await.unwrap(), [100, 210]);
    country.withheld.store(true, Ordering::Relaxed);
    trends.index.subscribe().wait_for(|index| *index == 0).await.unwrap();
    assert_eq!(trends.points(ppwp(), RegionCode::NATION), []);
    country.withheld.store(false, Ordering::Relaxed);
    assert_eq!(line(&trends, &country).await.unwrap(), [100, 210]);
}

#[test]
fn series_file_format_is_stable_and_detects_corruption() {
    let file = file_of(&country(&[100]));
    assert_eq!(tally::ids::hex(&file), include_str!("trends.hex").split_whitespace().collect::<String>());
    assert_eq!(History::decode(&file).unwrap().encode(), file);
    for place in 0..file.len() {
        let mut changed = file.clone();
        changed[place] ^= 1 << (place % 8);
        assert!(History::decode(&changed).is_none() && History::decode(&file[..place]).is_none(), "{place}");
    }
}

/// The random logs include amendments, rehearsals and elections. A restart is simulated after every eighth entry.
#[test]
fn restarts_do_not_change_the_series() {
    let mut points = 0;
    for seed in 0..64_u32 {
        let block = |number: u32| Sha256::digest([seed, number].map(u32::to_be_bytes).concat());
        let script: Vec<u8> = (0..48).flat_map(block).collect();
        let (mut model, mut restarted) = (Model::default(), History::default());
        for (index, proposal) in (1..).zip(tally::fuzzing::history(tally::LEVEL_NEWEST, &script)) {
            model.apply(&proposal, index, 3).unwrap();
            if index % 8 != 0 {
                continue;
            }
            let (view, mut whole) = (ModelView::new(model.rows().clone(), index, 0, ""), History::default());
            whole.advance(&view).unwrap();
            // Skip the check while a rehearsal's forms are being removed, which takes several entries.
            if model.ledger().master_data.clearing() {
                continue;
            }
            assert!(whole.has_sums_of(&view).unwrap(), "seed {seed}, index {index}: {whole:?}");
            restarted = History::decode(&restarted.encode()).unwrap();
            restarted.advance(&view).unwrap();
            assert_eq!((restarted.index, &restarted.series), (index, &whole.series), "seed {seed}");
            points += whole.series.values().map(|series| series.points().len()).sum::<usize>();
        }
    }
    assert!(points > 1_000, "{points}");
}
