//! Tests of the saved series, and of their comparison with the stored sums.

use std::io;

use api_reads::fixture::{Country, ModelView, form, ppwp, station_codes};
use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tally::amendment::Amendment;
use tally::command::{Command, FormStep, Principal};
use tally::contest::ContestOption;
use tally::model::Model;
use tally::sample::{self, ADMIN};
use tally::station::Submission;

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
    let points = || trends.points(&*country.local().unwrap(), ppwp(), RegionCode::NATION).unwrap();
    is_read.then(|| points().iter().map(|point| point.votes[0]).collect())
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
    assert!(trends.history.lock().series.is_empty());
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
fn restarts_and_rebuilds_do_not_change_the_series() {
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
            assert_eq!(check::difference(&view, whole.ends()).unwrap(), None, "seed {seed}, index {index}");
            assert_eq!(
                rebuild::series(&view).unwrap().as_ref(),
                Some(&whole.series),
                "seed {seed}, index {index}"
            );
            restarted = History::decode(&restarted.encode()).unwrap();
            assert_eq!(restarted.advance(&view).unwrap(), None, "seed {seed}, index {index}");
            assert_eq!((restarted.index, &restarted.series), (index, &whole.series), "seed {seed}");
            points += whole.series.values().map(|series| series.points().len()).sum::<usize>();
        }
    }
    assert!(points > 1_000, "{points}");
}

/// A constituency of the DPR with two parties, and a candidate of `party`.
fn constituency(id: &str, party: &str) -> Contest {
    let line = |(order, (name, party)): (u32, (&str, &str))| ContestOption {
        party: Some(party.to_owned()),
        ..sample::option(&order.to_string(), name, order)
    };
    Contest {
        id: ContestId::parse(id).unwrap(),
        kind: "pdpr".to_owned(),
        regions: vec![sample::region("11")],
        options: (1..).zip([("A", "A"), ("B", "B"), ("Calon", party)]).map(line).collect(),
        ..sample::contest()
    }
}

fn amend(country: &Country, amendment: Amendment) {
    for level in country.local().unwrap().ledger().unwrap().level + 1..=amendment.level_required() {
        country.accept(Principal::System, Command::RaiseLevel { level });
    }
    country.accept(Principal::Operator, Command::Amend { amendment, reason: "SK".to_owned() });
}

/// Defines a contest, and reports a form with 10, 20 and 100 votes.
fn count_in(country: &Country, contest: Contest) {
    let submission = Submission { form: form([10, 20, 100]), ..Submission::default() };
    let report = FormStep::Report { submission }.on(contest.id, station_codes()[0]);
    country.accept(Principal::Operator, Command::DefineContest(contest));
    country.accept(ADMIN, report);
}

fn national(id: &str) -> Place {
    (ContestId::parse(id).unwrap(), RegionCode::NATION)
}

/// Reads the feed, and returns the newest votes of a series. The comparison with the sums must find no difference.
fn end_of(history: &mut History, country: &Country, place: Place) -> Vec<u64> {
    let view = country.local().unwrap();
    history.advance(&*view).unwrap();
    assert_eq!(check::difference(&*view, history.ends()).unwrap(), None);
    assert_eq!(rebuild::series(&*view).unwrap().as_ref(), Some(&history.series));
    history.series[&place].newest.votes.clone()
}

#[test]
fn rebuild_counts_a_moved_form_once_in_each_place() {
    let (country, mut history) = (country(&[100, 110]), History::default());
    let here = station_codes()[0];
    let there = sample::station(&format!("{}009", station_codes()[6].village()));
    for (station, to) in [(here, there), (there, here)] {
        amend(&country, Amendment::MoveStation { station, to });
        assert_eq!(end_of(&mut history, &country, national("ppwp"))[0], 210);
    }
}

#[test]
fn series_follow_a_candidate_to_the_corrected_party() {
    let (country, mut history) = (Country::new(), History::default());
    count_in(&country, constituency("pdpr-11", "A"));
    assert_eq!(end_of(&mut history, &country, national("pdpr")), [110, 20]);
    amend(&country, Amendment::CorrectContest(constituency("pdpr-11", "B")));
    assert_eq!(end_of(&mut history, &country, national("pdpr")), [10, 120]);
}

#[test]
fn votes_of_a_disqualified_candidate_follow_the_corrected_party_outside_an_election() {
    let (country, mut history) = (Country::new(), History::default());
    let contest = constituency("pdpr", "A");
    let place = (contest.id, contest.region());
    count_in(&country, contest);
    amend(
        &country,
        Amendment::SetDisqualified { contest: place.0, option: "3".to_owned(), disqualified: true },
    );
    assert_eq!(end_of(&mut history, &country, place), [110, 20, 0]);
    amend(&country, Amendment::CorrectContest(constituency("pdpr", "B")));
    assert_eq!(end_of(&mut history, &country, place), [10, 120, 0]);
}

#[test]
fn election_does_not_count_a_retired_contest_with_its_identifier() {
    let (country, mut history) = (Country::new(), History::default());
    count_in(&country, constituency("pdpr", "A"));
    amend(&country, Amendment::RetireContest { contest: national("pdpr").0, successor: None });
    count_in(&country, constituency("pdpr-11", "B"));
    assert_eq!(end_of(&mut history, &country, national("pdpr")), [10, 120]);
    assert!(history.prepare(&*country.local().unwrap()).unwrap() && history.index > 0);
}

async fn next_check(trends: &Trends) {
    let before = trends.checks.load(Ordering::Relaxed);
    let checked = async {
        while trends.checks.load(Ordering::Relaxed) == before {
            tokio::time::sleep(READ_INTERVAL).await;
        }
    };
    tokio::time::timeout(CHECK_INTERVAL_MAX, checked).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn damaged_series_are_found_rebuilt_and_counted() {
    let country = country(&[100, 110]);
    count_in(&country, constituency("pdpr-11", "A"));
    let contest = ContestId::parse("pdpr-11").unwrap();
    amend(&country, Amendment::SetDisqualified { contest, option: "2".to_owned(), disqualified: true });
    let (trends, _disk) = started(&country, None);
    next_check(&trends).await;
    let intact = trends.history.lock().encode();
    let damages: [fn(&mut BTreeMap<Place, Series>); 5] = [
        |series| series.get_mut(&national("ppwp")).unwrap().newest.votes[0] += 1,
        |series| series.get_mut(&national("pdpr")).unwrap().newest.votes.reverse(),
        |series| series.get_mut(&national("pdpr")).unwrap().newest.stations += 1,
        |series| drop(series.remove(&(ppwp(), sample::region("1101")))),
        |series| {
            let without_forms = series.entry((ppwp(), sample::region("12"))).or_default();
            without_forms.change(tally::ids::LogTime(1), None, Some(&[1]));
        },
    ];
    for (rebuilds, damage) in (1..).zip(damages) {
        damage(&mut trends.history.lock().series);
        next_check(&trends).await;
        next_check(&trends).await;
        assert_eq!(trends.rebuilds.load(Ordering::Relaxed), rebuilds);
        assert_eq!(trends.history.lock().encode(), intact);
    }
}

#[tokio::test(start_paused = true)]
async fn form_that_arrives_during_a_check_causes_no_rebuild() {
    let country = country(&[100]);
    let (trends, queries): (Arc<Trends>, Arc<dyn Queries>) = (Arc::default(), country.clone());
    for code in &station_codes()[1..4] {
        country.report_between(*code, form([110, 40, 20]));
        assert_eq!(trends.check(&queries).await, Verdict::Equal);
    }
    assert!(matches!(
        trends.points(&*country.local().unwrap(), ppwp(), RegionCode::NATION),
        Err(ReadError::Stale)
    ));
}
